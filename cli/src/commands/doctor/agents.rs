//! Checks the agent that has the node's vote key.

use std::time::Duration;

use super::report::{Finding, Report};
use dgt::home::Home;
use dgt::home::vote_keys::VoteKeys;
use dgt_client::AgentKey;

/// A block waits for four signatures, one after the other.
const SLOW: Duration = Duration::from_millis(10);

/// Retired keys are left out, because their agents may be switched off.
pub(super) fn examine(report: &mut Report, home: &Home) {
    // The check of the keys reports files that cannot be read.
    let Ok(keys) = VoteKeys::read(home) else { return };
    let consequences = ["the node cannot vote", "the unfinished rotation in vote.next.priv cannot succeed"];
    for (key, consequence) in [keys.current(), keys.next()].into_iter().zip(consequences) {
        let Some(key) = key.and_then(|key| key.private.agent()) else { continue };
        let (subject, finding) = of(key, consequence);
        report.add("agent", subject, Vec::from_iter(finding));
    }
}

fn of(key: &AgentKey, consequence: &str) -> (String, Option<Finding>) {
    let socket = key.socket().display();
    match key.signing_time() {
        Ok(took) => {
            let took_ms = took.as_secs_f64() * 1e3;
            let slow = (took > SLOW).then(|| {
                Finding::warning(
                    format!(
                        "the vote key takes {took_ms:.0} ms for a signature. This slows the node down, because each \
                         block needs four signatures from this key"
                    ),
                    "use a faster or nearer device, or one that fewer programs share",
                )
            });
            (format!("{socket}, {took_ms:.1} ms per signature"), slow)
        }
        Err(error) => {
            let what = format!("{consequence}: {error}");
            (socket.to_string(), Some(Finding::error(what, "see docs/operate/hsm.md, Failures")))
        }
    }
}
