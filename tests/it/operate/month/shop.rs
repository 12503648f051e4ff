//! The contract `shop`. It outputs the item of the call before, so its outputs show a call that ran twice or not at all.
//! If a call names a hold, the contract takes the hold's coins.

use serde_json::{Value, json};
use tests::notes;

/// The fields have fixed lengths, so the contract needs no parser: `item` has 6 digits, and the hold's name 8 bytes.
pub(super) fn payload(item: u64, hold_and_payer: Option<(&str, &str)>) -> Value {
    match hold_and_payer {
        None => json!({"buy": item}),
        Some((hold, payer)) => json!({"buy": item, "hold": hold, "payer": payer}),
    }
}

/// `account` is the contract's own.
pub(super) fn module(account: &str) -> Vec<u8> {
    let (hold, payer) = ("H".repeat(8), "P".repeat(46));
    let call = payload(123_456, Some((&hold, &payer))).to_string().into_bytes();
    let release = release(&hold, &payer, account);
    let find = |bytes: &[u8], text: &str| bytes.windows(text.len()).position(|part| part == text.as_bytes());
    // The call is at 100 in memory, and the command for dec at 400.
    let [item_from, hold_from, payer_from] =
        ["123456", &hold, &payer].map(|text| 100 + find(&call, text).unwrap());
    let [hold_to, payer_to, time_to] =
        [hold.as_str(), &payer, "TIME"].map(|text| 400 + find(&release, text).unwrap());
    let escaped = Vec::from_iter(release.iter().map(|byte| format!("\\{byte:02x}"))).concat();
    let (call_length, release_length) = (call.len(), release.len());
    notes::module(&format!(
        r#"(module
          (import "dgt1" "input" (func $input (param i32) (result i32)))
          (import "dgt1" "take" (func $take (param i32)))
          (import "dgt1" "time" (func $time (result i64)))
          (import "dgt1" "get" (func $get (param i32) (result i32)))
          (import "dgt1" "set" (func $set (param i32 i32 i32)))
          (import "dgt1" "output" (func $output (param i32 i32)))
          (import "dgt1" "call" (func $call (param i32 i32 i32 i32) (result i32)))
          (memory 1)
          ;; The address of the last item: the contract's default prefix, and then zeros.
          (data (i32.const 0) "\fd\84\a3")
          (data (i32.const 40) "dec")
          (data (i32.const 400) "{escaped}")

          (func (export "apply") (local $length i32) (local $seconds i32)
            (if (i32.ge_s (call $get (i32.const 0)) (i32.const 0)) (then
              (call $take (i32.const 50))
              (call $output (i32.const 50) (i32.const 6))))
            (local.set $length (call $input (i32.const 0)))
            (call $take (i32.const 100))
            (call $set (i32.const 0) (i32.const {item_from}) (i32.const 6))
            (if (i32.ne (local.get $length) (i32.const {call_length})) (then (return)))
            (memory.copy (i32.const {hold_to}) (i32.const {hold_from}) (i32.const 8))
            (memory.copy (i32.const {payer_to}) (i32.const {payer_from}) (i32.const 46))
            ;; CBOR is big-endian.
            (local.set $seconds (i32.wrap_i64 (i64.div_u (call $time) (i64.const 1000))))
            (i32.store (i32.const {time_to})
              (i32.or
                (i32.and (i32.rotl (local.get $seconds) (i32.const 8)) (i32.const 0x00ff00ff))
                (i32.and (i32.rotr (local.get $seconds) (i32.const 8)) (i32.const 0xff00ff00))))
            (drop (call $call (i32.const 40) (i32.const 3) (i32.const 400) (i32.const {release_length})))))"#
    ))
}

/// dec's command `release` in CBOR. `TIME` stands for the four bytes of the timestamp.
fn release(hold: &str, payer: &str, payee: &str) -> Vec<u8> {
    let text = |text: &str| match u8::try_from(text.len()).unwrap() {
        length @ ..24 => [&[0x60 + length], text.as_bytes()].concat(),
        length => [&[0x78, length], text.as_bytes()].concat(),
    };
    let reference =
        |name, group| [vec![0x83], text(name), text(group), text("did:notary:30563010:000000000")].concat();
    let command = [
        [vec![0xa4], text("Name"), reference(hold, "holds")].concat(),
        [text("To"), vec![0x81], reference(payee, "accounts")].concat(),
        [text("Value"), vec![0xa2], text("release"), vec![0xa1], text("payer"), text(payer)].concat(),
        [text("timestamp"), b"\x1aTIME".to_vec(), text("Verb"), text("release")].concat(),
    ]
    .concat();
    let length = u16::try_from(command.len()).unwrap().to_be_bytes();
    [vec![0xa1], text("val"), vec![0x59], length.to_vec(), command].concat()
}
