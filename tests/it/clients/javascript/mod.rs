//! The JavaScript client in `api/javascript` and its example, as a user gets them: from `npm pack`.

mod common;
mod example;
mod package;
