//! Sawtooth's clients and transaction processors, unchanged. The scripts in `python` use its SDK.

mod component_port;
mod processors;
mod python_sdk;
