//! A contract that uses every function of its host. These tests check `TestHost`. tests/it/applications/contracts/tutorial.rs makes
//! this file the `lib.rs` of a project, so that `dgt contract test` compares the module with it.

use std::hint::black_box;

use dgt_contract_sdk::{Address, Host, Key, Result, Table, contract, reject};

const NOTES: Table<String> = Table::new(7);
const FOREIGN: Address = Address([0xee; 35]);

/// The first test vector of RFC 8032, whose message is empty.
const KEY: &str = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
const SIGNATURE: &[u8] = b"\xe5\x56\x43\x00\xc3\x60\xac\x72\x90\x86\xe2\xcc\x80\x6e\x82\x8a\x84\x87\x7f\x1e\xb8\xe5\xd9\x74\
    \xd8\x73\xe0\x65\x22\x49\x01\x55\x5f\xb8\x82\x15\x90\xa3\x3b\xac\xc6\x1e\x39\x70\x1c\xf9\xb4\x6b\xd2\x5b\xf5\xf0\x59\x5b\
    \xbe\x24\x65\x51\x41\x43\x8e\x7a\x10\x0b";

contract!(apply);

fn apply(host: &mut impl Host, command: String) -> Result {
    NOTES.set(host, "last", &command)?;
    match command.as_str() {
        "facts" => {
            host.answer(&(host.signer(), host.contract_key(), host.transaction_id(), host.network_id()))?;
            host.output(&[&host.sha256(b"a")[..], &host.sha512(b"b"), &host.keccak256(b"c")].concat());
            let key: Key = KEY.parse()?;
            let verified = [&b""[..], b"other"].map(|message| host.verify(&key, message, SIGNATURE));
            host.answer(&(host.version(), host.time_ms(), host.setting("a.b"), host.setting("c"), verified))?;
        }
        "forget" => {
            NOTES.delete(host, "last");
            host.emit("forgot", &[("z", "ü"), ("a", "")], b"\0data");
        }
        "call" => {
            let events = host.call("dec", b"payload");
            host.answer(&(events[0].attribute("amount"), host.get(&FOREIGN)))?;
        }
        "trespass" => host.set(&FOREIGN, b""),
        "forge" => host.emit("note", &[("text", "a\0signer\0b")], b""),
        "ramble" => reject!("x{}", "é".repeat(1_000)),
        "overflow" => host.answer(&(black_box(u8::MAX) + 1))?,
        "width" => host.answer(&usize::BITS)?,
        "stack" => use_stack(),
        "unlisted" => drop(host.call("container", b"")),
        _ => reject!("No such command"),
    }
    Ok(())
}

#[inline(never)]
fn use_stack() {
    black_box([0_u8; 40_000]);
}

#[cfg(test)]
mod tests {
    use dgt_contract_sdk::{Event, Host, Key, Receipt, Result, TestHost, json};

    use super::{FOREIGN, KEY, NOTES, SIGNATURE, apply};

    #[track_caller]
    fn send(host: &mut TestHost, command: &str) -> Result<Receipt> {
        host.send(&TestHost::key("signer"), command)
    }

    #[test]
    fn a_contract_sees_what_the_test_has_set() {
        let mut host = TestHost::new(apply);
        host.set_version("2");
        host.set_time_ms(1 << 40);
        host.set_setting("a.b", "value");
        host.set_writes(&["abcdef0123456789", "eeeeee"]);
        host.accept_signature(&KEY.parse().unwrap(), b"", SIGNATURE);
        let seen = send(&mut host, "facts").unwrap().answer::<(String, u64, String, (), [bool; 2])>();
        assert_eq!(seen, ("2".into(), 1 << 40, "value".into(), (), [true, false]));
        let address = "abcdef012345678907ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b980";
        assert_eq!(NOTES.address(&host, "a").to_string(), address);
        send(&mut host, "trespass").unwrap();

        let events = send(&mut host, "forget").unwrap().events;
        assert_eq!((events[0].kind.as_str(), events[0].attribute("z")), ("forgot", Some("ü")));
        assert_eq!(NOTES.get(&host, "last"), Ok(None));
    }

    #[test]
    fn a_rejection_changes_nothing() {
        let mut host = TestHost::new(apply);
        host.on_call("dec", |_, _| Err("No such hold".into()));
        for (command, words) in [
            ("call", "No such hold"),
            ("trespass", "may not write eeee"),
            ("forge", "contains NUL"),
            ("overflow", "with overflow"),
        ] {
            assert!(send(&mut host, command).unwrap_err().message().contains(words), "{command}");
        }
        assert_eq!(send(&mut host, "ramble").unwrap_err().message().len(), 1_023);
        let error = host.send(&TestHost::key("signer"), json!({})).unwrap_err();
        assert!(error.message().starts_with("Invalid payload: "));
        assert_eq!(NOTES.get(&host, "last"), Ok(None));
    }

    #[test]
    fn a_script_plays_the_called_family() {
        let mut host = TestHost::new(apply);
        host.on_call("dec", |host, payload| {
            host.set(&FOREIGN, &payload[..1]);
            Ok(vec![Event::new("dec/balance", &[("amount", "5")])])
        });
        let receipt = send(&mut host, "call").unwrap();
        assert_eq!(receipt.answer::<(String, Vec<u8>)>(), ("5".into(), b"p".into()));
        assert_eq!(receipt.calls, [("dec".into(), b"payload".into())]);
    }

    #[test]
    fn a_key_has_one_spelling() {
        for text in [&KEY.to_uppercase(), &KEY[1..], &format!("0x{KEY}"), ""] {
            assert!(text.parse::<Key>().is_err(), "{text}");
        }
    }

    /// `dgt contract test` must report each of these.
    #[test]
    fn some_mistakes_show_only_on_the_module() {
        for command in ["width", "stack", "unlisted"] {
            send(&mut TestHost::new(apply), command).unwrap();
        }
    }
}
