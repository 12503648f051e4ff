//! What `dgt-hsm` refuses before it reaches a device. The tests with SoftHSM are in `tests/it/operate/hsm`, and rely on this
//! file: it makes cargo build the program.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::process::Command;

/// Returns the exit code and standard error.
fn start_with(pin: Option<&[u8]>) -> (i32, String) {
    let folder = tempfile::tempdir().unwrap();
    pin.inspect(|pin| std::fs::write(folder.path().join("pin"), pin).unwrap());
    let arguments =
        "--module ./missing.so --token dgt --pin-file pin --key vote --socket vote.sock".split(' ');
    let program = env!("CARGO_BIN_EXE_dgt-hsm");
    let ended = Command::new(program).current_dir(&folder).args(arguments).output().unwrap();
    (ended.status.code().unwrap(), String::from_utf8(ended.stderr).unwrap())
}

#[test]
fn a_doubtful_pin_file_never_uses_up_a_try() {
    for (pin, words) in [
        (None, "reading pin: No such file"),
        (Some(&b" \n"[..]), "must contain exactly one line"),
        (Some(b"# test PIN\n1234\n"), "must contain exactly one line"),
        (Some(b"\xff\xfe1\x002\x00"), "save the file as UTF-8"),
        (Some(&[b'1'; 5000]), "too large"),
    ] {
        let (code, error) = start_with(pin);
        assert!(code == 78 && error.contains(words), "{code}: {error}");
    }
}

#[test]
fn a_missing_library_is_named() {
    let (code, error) = start_with(Some("\u{feff}test-pin\r\n".as_bytes()));
    assert!(code == 1 && error.contains("loading ./missing.so"), "{code}: {error}");
}
