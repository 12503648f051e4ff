//! What the operator has answered, with `--answer NAME=VALUE` or at a terminal.

use std::collections::BTreeMap;
use std::str::FromStr;

use dgt_client::url::masked;
use ledger_types::{NetworkId, Rollback};
use thiserror::Error;

use crate::joining::node_url;
use dgt::config::parse_endpoint;

pub(super) const NONE: &str = "none";
pub(super) const NEW: &str = "new";
const YES_OR_NO: &[&str] = &["yes", "no"];

/// A fact that no file and no peer can supply. As an error, it means that the decision needs this answer first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Topic {
    Address,
    Backup,
    Block,
    Bundle,
    DiskImage,
    Grown,
    Incremental,
    Name,
    Network,
    NetworkId,
    NewNetworkId,
    NewerBundle,
    OnlyThisNode,
    Others,
    Peer,
    Ran,
    RanSinceBackup,
    Rebuild,
    RecentBlock,
    Relaunch,
}

/// Each topic's name, the placeholder of its free-form value if it takes one, and its fixed choices.
const TOPICS: [(Topic, &str, Option<&str>, &[&str]); 20] = [
    (Topic::Address, "address", Some("HOST:PORT"), &[]),
    (Topic::Backup, "backup", Some("BACKUP"), &[NONE, NEW]),
    (Topic::Block, "block", Some("HEIGHT:ID"), &[NONE]),
    (Topic::Bundle, "bundle", Some("FILE"), &[NONE, NEW]),
    (Topic::DiskImage, "disk-image", None, YES_OR_NO),
    (Topic::Grown, "grown", None, YES_OR_NO),
    (Topic::Incremental, "incremental", None, YES_OR_NO),
    (Topic::Name, "name", Some("NAME"), &[]),
    (Topic::Network, "network", Some("FILE"), &[NONE]),
    (Topic::NetworkId, "network-id", Some("ID"), &[]),
    (Topic::NewNetworkId, "new-network-id", Some("ID"), &[NONE]),
    (Topic::NewerBundle, "newer-bundle", Some("FILE"), &[NONE]),
    (Topic::OnlyThisNode, "only-this-node", None, YES_OR_NO),
    (Topic::Others, "others", None, &["down", "running", "gone"]),
    (Topic::Peer, "peer", Some("URL"), &[NONE]),
    (Topic::Ran, "ran", None, YES_OR_NO),
    (Topic::RanSinceBackup, "ran-since-backup", None, YES_OR_NO),
    (Topic::Rebuild, "rebuild", None, YES_OR_NO),
    (Topic::RecentBlock, "recent-block", Some("ID"), &[]),
    (Topic::Relaunch, "relaunch", Some("FLAGS"), &[NONE]),
];

impl Topic {
    fn form(self) -> (&'static str, Option<&'static str>, &'static [&'static str]) {
        let (_, name, placeholder, choices) = TOPICS[self as usize];
        (name, placeholder, choices)
    }

    pub(super) fn name(self) -> &'static str {
        self.form().0
    }

    /// The placeholder, if any, and then the fixed choices.
    pub(super) fn choices(self) -> Vec<&'static str> {
        let (_, placeholder, choices) = self.form();
        placeholder.into_iter().chain(choices.iter().copied()).collect()
    }

    pub(super) fn answer(self, text: &str) -> Result<Answer, AnswerError> {
        let (name, placeholder, choices) = self.form();
        let is_free_form = || match self {
            Self::Address => parse_endpoint(text).is_ok(),
            Self::Block => block_in(text).is_some(),
            Self::NetworkId | Self::NewNetworkId => text.parse::<NetworkId>().is_ok(),
            Self::Peer => node_url(text).is_ok(),
            Self::RecentBlock => text.parse::<ledger_types::BlockId>().is_ok(),
            Self::Relaunch => text.starts_with("--"),
            // The value becomes an argument of a command, which must not take it for a flag.
            _ => !text.is_empty() && !text.starts_with('-'),
        };
        let is_valid = choices.contains(&text) || placeholder.is_some() && is_free_form();
        if !is_valid || text.contains(char::is_control) {
            return Err(AnswerError::Value { name, choices: self.choices().join(" or ") });
        }
        Ok(Answer { topic: self, value: text.to_owned() })
    }
}

fn block_in(text: &str) -> Option<Rollback> {
    let (height, block) = text.split_once(':')?;
    Some(Rollback { height: height.parse().ok()?, block: block.parse().ok()? })
}

#[derive(Debug, Error)]
pub(crate) enum AnswerError {
    #[error("expected NAME=VALUE, where NAME is one of {}", TOPICS.map(|(_, name, ..)| name).join(", "))]
    Name,
    #[error("the answer to {name} must be {choices}")]
    Value { name: &'static str, choices: String },
}

/// One valid answer.
#[derive(Clone, Debug)]
pub(crate) struct Answer {
    topic: Topic,
    value: String,
}

impl FromStr for Answer {
    type Err = AnswerError;

    fn from_str(text: &str) -> Result<Self, AnswerError> {
        let (name, value) = text.split_once('=').ok_or(AnswerError::Name)?;
        let (topic, ..) = TOPICS.iter().find(|(_, known, ..)| *known == name).ok_or(AnswerError::Name)?;
        topic.answer(value)
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Answers(BTreeMap<Topic, String>);

impl Answers {
    /// Of two answers to one question, the later one counts.
    pub(super) fn of(given: &[Answer]) -> Self {
        Self(given.iter().map(|answer| (answer.topic, answer.value.clone())).collect())
    }

    pub(super) fn set(&mut self, answer: Answer) {
        self.0.insert(answer.topic, answer.value);
    }

    pub(super) fn is(&self, topic: Topic, value: &str) -> bool {
        self.word(topic) == Ok(value)
    }

    pub(super) fn word(&self, topic: Topic) -> Result<&str, Topic> {
        self.0.get(&topic).map(String::as_str).ok_or(topic)
    }

    pub(super) fn is_yes(&self, topic: Topic) -> Result<bool, Topic> {
        Ok(self.word(topic)? == "yes")
    }

    /// The free-form value, or `None` if the answer is one of the fixed choices.
    pub(super) fn value(&self, topic: Topic) -> Result<Option<&str>, Topic> {
        Ok(Some(self.word(topic)?).filter(|word| !topic.form().2.contains(word)))
    }

    /// Like [`Self::value`], where no answer is needed.
    pub(super) fn offered(&self, topic: Topic) -> Option<&str> {
        self.value(topic).ok()?
    }

    pub(super) fn block(&self) -> Result<Option<Rollback>, Topic> {
        Ok(self.value(Topic::Block)?.and_then(block_in))
    }

    pub(super) fn affirm(&mut self, topic: Topic) {
        self.0.insert(topic, "yes".to_owned());
    }

    pub(super) fn forget(&mut self, topics: &[Topic]) {
        self.0.retain(|topic, _| !topics.contains(topic));
        // Both answers describe the same restored files.
        if topics.contains(&Topic::RanSinceBackup) {
            self.0.remove(&Topic::Incremental);
        }
    }

    /// The arguments that repeat these answers.
    pub(super) fn arguments(&self) -> Vec<String> {
        let shown =
            |topic: Topic, value: &str| if topic == Topic::Peer { masked(value) } else { value.to_owned() };
        self.0
            .iter()
            .flat_map(|(topic, value)| {
                ["--answer".to_owned(), format!("{}={}", topic.name(), shown(*topic, value))]
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::TOPICS;

    #[test]
    fn the_table_lists_the_topics_in_their_order() {
        assert!(TOPICS.iter().enumerate().all(|(index, (topic, ..))| *topic as usize == index));
    }
}
