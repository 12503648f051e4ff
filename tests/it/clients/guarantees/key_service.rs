//! The libraries sign through a key service: each plays the [office's scenarios](super::office) in `key-service.json`.
//!
//! In a [scenario](super::suite) with `key_service`, the driver signs with the service's key in place of `m0.priv`, and
//! `service.pub` contains the public key. A step's `failing` lists the signatures that fail, counted from 1 at the start
//! of that step.

use super::bank::Bank;
use super::office;

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the libraries' tools and OpenSSL"]
    fn all_libraries_pay_once_with_a_key_service() {
        office::all_play(&Bank::under_protocol_7(), "key-service.json");
    }
}
