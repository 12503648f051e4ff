//! Characters (Byzantine strategies) that run an honest core to follow the chain, but tamper with its outgoing
//! messages.

use bytes::Bytes;
use consensus::Message;
use ledger_types::ValidatorId;

use super::face::{Clock, Face, Word};
use super::{Character, Stage};

/// Tampers with the outgoing messages of an honest core.
pub(super) trait Twist {
    fn name(&self) -> &'static str;

    /// Decides what to send in place of one of the core's outgoing messages.
    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word);

    /// Handles a received message, after the core has handled it.
    fn on_heard(&mut self, _stage: &mut Stage<'_>, _face: &Face, _from: ValidatorId, _message: &Message) {}

    /// Called at every tick.
    fn on_time(&mut self, _stage: &mut Stage<'_>, _face: &Face) {}
}

/// A [`Character`] that combines a [`Twist`] with an honest core. The core is created at the first message or tick.
pub(super) struct Twisted<T> {
    twist: T,
    face: Option<Face>,
}

impl<T: Twist> Twisted<T> {
    pub(super) fn new(twist: T) -> Self {
        Self { twist, face: None }
    }
}

impl<T: Twist> Character for Twisted<T> {
    fn name(&self) -> &'static str {
        self.twist.name()
    }

    fn on_message(&mut self, stage: &mut Stage<'_>, from: ValidatorId, bytes: &Bytes) {
        let Ok(message) = Message::decode(bytes.clone()) else { return };
        let face = self.face.get_or_insert_with(|| Face::new(stage, Clock::Behind));
        let words = face.hear(stage, from, message.clone());
        self.twist.on_heard(stage, face, from, &message);
        for word in words {
            self.twist.on_word(stage, face, word);
        }
    }

    fn on_tick(&mut self, stage: &mut Stage<'_>) {
        let face = self.face.get_or_insert_with(|| Face::new(stage, Clock::Behind));
        for word in face.tick(stage) {
            self.twist.on_word(stage, face, word);
        }
        self.twist.on_time(stage, face);
    }
}

/// Sends a message unchanged, as an honest validator would.
pub(super) fn say(stage: &mut Stage<'_>, face: &Face, word: &Word) {
    let (to, message) = match word {
        Word::Say(to, message) => (stage.audience(*to), Some(message.clone())),
        Word::Entries(to, block, indices) => (vec![*to], face.entries(*block, indices).map(Message::Entries)),
        Word::Run(to, from_height) => {
            (vec![*to], face.run(*from_height).map(|run| Message::Run(Box::new(run))))
        }
    };
    if let Some(message) = message {
        stage.send(&to, &message);
    }
}
