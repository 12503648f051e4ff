//! The questions and answers that holders exchange on their links.

use api::{BodyCounts, Holdings, RowVersion, U64};
use bytes::Bytes;
use ledger_types::Address;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use txfamilies::container::limits::ROWS_PER_TRANSACTION;

use super::records::Record;

/// The most rows in a question.
pub(super) const ROWS: usize = ROWS_PER_TRANSACTION;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Bodies = 0,
    Report = 2,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Question {
    pub(super) purpose: Purpose,
    /// The asker's newest block, or the one that a client reads there. The other node may be a moment behind.
    pub(super) height: u64,
    /// The address of the definition.
    pub(super) container: Address,
    /// A question for no bodies only says that the container is being read at `height`.
    pub(super) rows: Vec<RowVersion>,
}

/// It has no `Debug`, so that bodies cannot end up in a log.
pub(super) enum Answer {
    Refused(Refusal),
    /// For the first rows, or all of them.
    Bodies(Vec<Option<Bytes>>),
    /// With the address of the record of the member for whom the node holds values.
    Report(Address, Holdings),
}

/// A peer sends no text, so none of its words reach a log or a terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refusal {
    #[error("that node is not ready")]
    NotReady,
    #[error(
        "that node does not hold this container. On that node, check the setting private.member and the output \
         of `dgt status`"
    )]
    NotHolder,
    #[error(
        "this node is not registered for a member that holds the container. Register this node with `dgt member set`. \
         If it is registered, run `dgt private status` on that node, which shows why it excludes this node's member"
    )]
    NotListed,
    #[error("that node's private store is unavailable; run `dgt status` there")]
    Unavailable,
}

impl Record for Question {
    fn write(&self, out: &mut Encoder) {
        out.u8(self.purpose as u8).u64(self.height).raw(&self.container.0).u32(self.rows.len() as u32);
        self.rows.iter().for_each(|row| row.write(out));
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            purpose: match input.u8("purpose")? {
                0 => Purpose::Bodies,
                _ => Purpose::Report,
            },
            height: input.u64("height")?,
            container: Address::read(input)?,
            rows: list(input, RowVersion::read)?,
        })
    }
}

impl Record for Answer {
    fn write(&self, out: &mut Encoder) {
        match self {
            Self::Refused(refusal) => _ = out.u8(0).u8(*refusal as u8),
            Self::Bodies(bodies) => {
                out.u8(1).u32(bodies.len() as u32);
                bodies.iter().for_each(|body| _ = out.bytes(body.as_deref().unwrap_or_default()));
            }
            Self::Report(
                member,
                Holdings { counts, declined, declines_rows, has_rows, height, purged_height },
            ) => {
                out.u8(if *declined == 0 { 2 } else { 3 }).raw(&member.0).u64(height.0).u64(purged_height.0);
                has_rows.write(out);
                counts.write(out);
                if *declined > 0 {
                    declines_rows.write(out.u64(*declined));
                }
            }
        }
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        let body = |input: &mut Decoder| Ok(Some(input.bytes("body")?).filter(|body| !body.is_empty()));
        Ok(match input.u8("kind")? {
            0 => {
                let known = [Refusal::NotReady, Refusal::NotHolder, Refusal::NotListed];
                Self::Refused(
                    known.get(usize::from(input.u8("refusal")?)).copied().unwrap_or(Refusal::Unavailable),
                )
            }
            1 => Self::Bodies(list(input, body)?),
            kind @ (2 | 3) => Self::Report(
                Address::read(input)?,
                Holdings {
                    height: U64(input.u64("height")?),
                    purged_height: U64(input.u64("height")?),
                    has_rows: bool::read(input)?,
                    counts: BodyCounts::read(input)?,
                    declined: if kind == 3 { input.u64("count")? } else { 0 },
                    declines_rows: kind == 3 && bool::read(input)?,
                },
            ),
            _ => return input.bad("kind"),
        })
    }
}

impl Answer {
    /// A node without a private store answers with nothing.
    pub(super) fn of_peer(bytes: Bytes) -> Self {
        let otherwise = if bytes.is_empty() { Refusal::NotHolder } else { Refusal::Unavailable };
        Self::decode(bytes).unwrap_or(Self::Refused(otherwise))
    }
}

fn list<T>(
    input: &mut Decoder,
    item: impl Fn(&mut Decoder) -> Result<T, CodecError>,
) -> Result<Vec<T>, CodecError> {
    match input.count(1, "rows")? {
        count @ ..=ROWS => (0..count).map(|_| item(input)).collect(),
        _ => input.bad("number of rows"),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{Address, Answer, Purpose, Question, ROWS, Record as _, RowVersion};

    #[test]
    fn a_question_has_a_limit_on_its_rows() {
        let row = RowVersion { address: Address([1; 35]), commitment: ledger_types::Hash([2; 32]) };
        let of = |rows| Question {
            purpose: Purpose::Report,
            height: 7,
            container: Address([3; 35]),
            rows: vec![row; rows],
        };
        assert_eq!(Question::decode(of(ROWS).encode().into()), Ok(of(ROWS)));
        assert!(Question::decode(of(ROWS + 1).encode().into()).is_err());
    }

    proptest! {
        #[test]
        fn any_bytes_are_an_answer_of_bounded_size(kind in 0..4u8, rest in prop::collection::vec(0..3u8, 0..80)) {
            let bytes = [&[kind], &rest[..]].concat();
            prop_assert!(Answer::of_peer(bytes.clone().into()).encode().len() <= bytes.len().max(2));
        }
    }
}
