//! The requests, responses and error codes of a dgt node's REST interface.
#![forbid(unsafe_code)]
