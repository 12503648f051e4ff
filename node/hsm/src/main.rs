//! Offers the keys of a PKCS#11 token on a Unix socket, as an ssh-agent would (docs/operate/hsm.md).
//!
//! It is a program of its own, because it loads the vendor's library, whose faults must not end a node. It repairs
//! nothing: once the device cannot sign it exits, and its service manager starts it again.
#![forbid(unsafe_code)]
#![allow(clippy::disallowed_methods, reason = "the list in clippy.toml is for the node's own code")]

mod key;
mod pin;
mod server;
mod token;
mod watchdog;

use std::convert::Infallible;
use std::io::{Write as _, stderr};
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::Parser;
use data_encoding::HEXLOWER;

use pin::PinProblem;
use token::Token;
use watchdog::Watchdog;

/// The exit code after which the program must not be restarted. It is `EX_CONFIG` of sysexits.h.
const PIN_PROBLEM: u8 = 78;

/// Offers Ed25519 and secp256k1 keys of a PKCS#11 token to dgt.
#[derive(Parser)]
#[command(
    version,
    after_help = "Exit codes: 1 after an error of the device, 2 for wrong arguments, 78 for a problem with the PIN.\nNever \
         restart dgt-hsm automatically after 78: retrying a wrong PIN can lock a token that does not report its last \
         try."
)]
struct Arguments {
    /// The vendor's PKCS#11 library.
    #[arg(long, value_name = "FILE")]
    module: PathBuf,
    /// The label of the token.
    #[arg(long, value_name = "LABEL")]
    token: String,
    /// The file that contains the user's PIN.
    #[arg(long, value_name = "FILE")]
    pin_file: PathBuf,
    /// The label of a key pair to offer. Can be repeated, but a vote key must be Ed25519, and needs a socket of its
    /// own.
    #[arg(long, value_name = "LABEL", required = true)]
    key: Vec<String>,
    /// The socket to create. This user and its group can connect, and then sign anything.
    #[arg(long, value_name = "FILE")]
    socket: PathBuf,
}

fn main() -> ExitCode {
    let Err(error) = run(&Arguments::parse());
    // `eprintln!` would panic if the log is full, and that exit code would have a wrong PIN repeated.
    let _ = writeln!(stderr(), "error: {error:#}");
    if error.is::<PinProblem>() { ExitCode::from(PIN_PROBLEM) } else { ExitCode::FAILURE }
}

fn run(arguments: &Arguments) -> Result<Infallible> {
    let Arguments { module, token, pin_file, key, socket } = arguments;
    let (pin, turn) = pin::read(pin_file)?;
    // Before the library is loaded, because its threads would share the changed umask.
    let listener = server::listen(socket)?;
    let watchdog = Watchdog::start().context("starting a thread")?;
    let token = watchdog.watch(|| Token::open(module, token, &pin, key))?;
    drop((pin, turn));
    for key in token.keys() {
        let _ = writeln!(stderr(), "key {}: {}", key.label, HEXLOWER.encode(key.public.bytes()));
    }
    let _ = writeln!(stderr(), "listening on {}", socket.display());
    server::serve(listener, &token, &watchdog)
}
