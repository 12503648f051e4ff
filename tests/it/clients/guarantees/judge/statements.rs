//! An accountant who asks for statements for periods that have just ended or will end soon. A statement
//! that a node has given must be the same at the end of the run.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tests::binary::Ran;
use tests::random::Random;
use tests::user::User;
use tests::wait::{now_ms, until};
use txfamilies::dec::AccountId;

/// The periods end so many seconds from now. The last is still open when the run ends, but not by a fast clock.
const ENDS_IN: [i64; 3] = [3_600, 2, -3];

struct Statement {
    node: String,
    /// In seconds since 1970.
    end: u64,
    printed: String,
}

pub(super) struct Statements {
    user: User,
    account: AccountId,
    /// The account exists from this second on.
    opened: u64,
    given: Mutex<Vec<Statement>>,
}

impl Statements {
    pub(super) fn new(user: User, account: AccountId) -> Self {
        Self { user, account, opened: now_ms().div_ceil(1_000), given: Mutex::default() }
    }

    /// Asks the node `fast`, and one of all `nodes`, in turn.
    pub(super) fn work(&self, fast: &str, nodes: &[String], mut random: Random, is_over: &AtomicBool) {
        while !is_over.load(Ordering::Relaxed) {
            for node in [fast, &nodes[random.index(nodes.len())]] {
                for seconds in ENDS_IN {
                    let end = (now_ms() / 1_000).saturating_add_signed(seconds).max(self.opened);
                    if let Ran { code: Some(0), stdout: printed, .. } = self.ask(node, end) {
                        self.given.lock().push(Statement { node: node.to_owned(), end, printed });
                    }
                }
                std::thread::sleep(Duration::from_millis(random.below(200..1_000)));
            }
        }
    }

    fn ask(&self, node: &str, end: u64) -> Ran {
        // With its milliseconds, not even a day's last second is a doubt.
        let to = format!("$(date -u -d @{end} +%FT%T.999Z)");
        self.user.run(&format!("dgt dec statement {} --to {to} --url {node} -F json", self.account))
    }

    /// Waits until a node has given a statement that ends after this time.
    pub(super) fn await_one_from(&self, node: &str, since_ms: u64) {
        let is_wanted = |given: &Statement| given.node == node && given.end * 1_000 >= since_ms;
        let look = || self.given.lock().iter().any(is_wanted);
        until(&format!("{node} has given a statement"), look, |is_given| *is_given);
    }

    /// Asks a node with the right clock and all blocks for each statement again, and returns what is wrong.
    pub(super) fn audit(&self, node: &str) -> Vec<String> {
        let fault_in = |Statement { node: first_node, end, printed }: &Statement| {
            let again = self.ask(node, *end);
            (again.stdout != *printed).then(|| {
                format!("{first_node} closed the period to {end} with {printed}, but it is now {again:?}")
            })
        };
        self.given.lock().iter().filter_map(fault_in).collect()
    }
}
