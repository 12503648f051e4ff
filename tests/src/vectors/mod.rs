//! Reads the vectors of the released protocols, `tests/vectors/protocol-N`. Their READMEs explain the notation.

mod cbor;
mod placeholders;
mod script;
mod transactions;

use std::path::PathBuf;

use genesis::NetworkFile;
use ledger_types::{NetworkId, PrivateKey};
pub use script::{Block, Script};

use crate::refusals::Step;
use crate::wait::now_ms;
use crate::workspace;

/// The files whose first part a running network can take, in the order in which it must.
const FOR_RUNNING: [&str; 16] = [
    "topology",
    "identity",
    "xcert",
    "dec",
    "payloads",
    "run_payloads",
    "container",
    "conditions",
    "values",
    "private",
    "contracts",
    "external",
    "tables",
    "users",
    "governance",
    "nonces",
];
/// The line that ends that part.
const ONLY_IN_PROCESS: &str = "# Only in process";

fn folder(protocol: u64) -> PathBuf {
    workspace::root().join(format!("tests/vectors/protocol-{protocol}"))
}

/// The names of a protocol's chains.
pub fn names(protocol: u64) -> Vec<String> {
    let files = std::fs::read_dir(folder(protocol)).unwrap().map(|file| file.unwrap().file_name());
    files.filter_map(|file| Some(file.to_str()?.strip_suffix(".txt")?.to_owned())).collect()
}

/// The text of a protocol's own file, if it has one of this name.
pub fn file(protocol: u64, name: &str) -> Option<String> {
    std::fs::read_to_string(folder(protocol).join(name).with_extension("txt")).ok()
}

/// The lines of a chain. If the protocol before has a chain of this name, the file lists only the lines that differ.
pub fn lines(protocol: u64, name: &str) -> Vec<String> {
    let own = file(protocol, name).unwrap_or_else(|| panic!("protocol {protocol} has no chain {name}"));
    if file(protocol - 1, name).is_none() {
        return own.lines().map(str::to_owned).collect();
    }
    let mut lines = lines(protocol - 1, name);
    for difference in own.lines().filter(|line| !line.starts_with('#')) {
        let (number, new) = difference.split_once(' ').unwrap();
        let line = &mut lines[number.parse::<usize>().unwrap() - 1];
        *line = match new.starts_with("=> ") {
            true => format!("{} {new}", line.split_once(" => ").unwrap().0),
            false => new.to_owned(),
        };
    }
    lines
}

/// The network of all chains, if it begins with this protocol.
pub fn network(protocol: u64, admin: &PrivateKey) -> NetworkFile {
    let text = std::fs::read_to_string(folder(2).join("network.toml")).unwrap();
    let text = text.replace("\nprotocol = 2\n", &format!("\nprotocol = {protocol}\n"));
    NetworkFile::parse(&placeholders::expand(&Script::new(admin, NetworkId::ZERO, 0), &text)).unwrap()
}

/// Returns batches of all but the first families, for a running network of this protocol on which `admin` is the only
/// voter and no coin has been issued. Submit them in order, one at a time, and within an hour, because dec commands
/// carry the time of this call. They permit all families, and change neither the committee, the voters nor anyone's
/// permissions.
pub fn steps(protocol: u64, admin: &PrivateKey, network_id: NetworkId) -> Vec<Step> {
    let mut script = Script::new(admin, network_id, now_ms());
    let chains = FOR_RUNNING.into_iter().filter(|name| file(protocol, name).is_some());
    let shared = chains.flat_map(|name| {
        lines(protocol, name).into_iter().take_while(|line| !line.starts_with(ONLY_IN_PROCESS))
    });
    let permit_all = "admin settings propose sawtooth.validator.transaction_families [] => committed";
    let step = |line: String| {
        let block = script.read(&line)?;
        let [batch] = block.batches.try_into().unwrap();
        Some(Step { batch, is_refused: !block.result.starts_with("committed") })
    };
    [permit_all.to_owned()].into_iter().chain(shared).filter_map(step).collect()
}
