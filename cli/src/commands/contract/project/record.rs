//! What a project's tests write down. The SDK defines it.

include!("../../../../../txfamilies/contracts/sdk/src/test_host/record.rs");
