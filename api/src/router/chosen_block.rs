//! Lets a request name its block by a height, a day or an instant, wherever it can choose one.
//!
//! The request is rewritten before its handler sees it, so handlers know only ids and heights, and the links in an answer
//! name the block that was found. `at`, the commands' word, is a second name for `head`.
//!
//! An instant is *settled* once no block can be added at or before it, so that a response for it never changes. A later
//! block proves that. An idle network makes none, so there all of this must hold, in this order:
//!
//! 1. The node's own clock is [`SETTLED_AFTER_MS`] past the instant. This also spares the next steps for today's date.
//! 2. So are the clocks of a quorum. It has a validator with a correct clock in common with the voters of any block.
//! 3. The node then confirms that it has every final block, and is ready.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::Uri;
use axum::middleware::Next;
use ledger_types::BlockId;

use super::position::Positions;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::query::Query;
use crate::reading::committed::{ensure_header_kept, header_at};
use crate::reading::moment::{Moment, Place, Settler, before_first_block, still_open};
use crate::reading::shared::ApiContext;
use crate::route_types::{Parameter, is_limited};

/// An idle network makes no block that would settle an instant. But its validators refuse a block whose time is more than
/// a few views ago (SPEC 3.5 V2), which is far less than this.
const SETTLED_AFTER_MS: u64 = 15 * 60_000;

#[derive(Clone)]
pub(super) struct Chooser {
    pub(super) shared: Arc<ApiContext>,
    pub(super) positions: Arc<Positions>,
    pub(super) parameters: &'static [Parameter],
    /// Whether an error omits the cause of the node's trouble.
    pub(super) hides_cause: bool,
}

pub(super) async fn resolve(State(chooser): State<Chooser>, mut request: Request, next: Next) -> ApiResult {
    let chooser = Chooser { hides_cause: is_limited(&request), ..chooser };
    if let Some(uri) = chooser.rewritten(request.uri()).await? {
        *request.uri_mut() = uri;
    }
    let Some(elsewhere) = chooser.parameters.iter().find_map(Parameter::past_elsewhere) else {
        return Ok(next.run(request).await);
    };
    let chosen: Option<BlockId> = Query::of(request.uri()).head()?;
    let check = || match chosen.is_none_or(|id| id == chooser.shared.api.reader.head().id) {
        true => Ok(()),
        false => Err(ApiError::with_reason(ErrorKind::PastNotServed, elsewhere)),
    };
    check()?;
    let response = next.run(request).await;
    // A block may have been committed meanwhile.
    check().map(|()| response)
}

impl Chooser {
    pub(super) fn into_settler(self) -> Settler {
        Arc::new(move |instant_ms| {
            let chooser = self.clone();
            Box::pin(async move { chooser.last_block(instant_ms).await })
        })
    }

    /// `None` if the request has nothing but ids.
    async fn rewritten(&self, uri: &Uri) -> ApiResult<Option<Uri>> {
        let original = Query::of(uri);
        let given = self.without_at(original.clone())?;
        self.check_period(&given)?;
        let (mut query, mut path) = (given.clone(), uri.path().to_owned());
        for parameter in self.parameters {
            let (name, text) = match parameter.block_name() {
                Some(name) => (name, given.get(name)),
                // The block is the second segment, as in `/blocks/{id}/certificate`.
                None if *parameter == Parameter::PathBlock => ("", uri.path().split('/').nth(2)),
                None => continue,
            };
            let Some(text) = text else { continue };
            let decoded = if name.is_empty() { decoded(text) } else { text.to_owned() };
            let moment = match decoded.parse() {
                Ok(moment) => moment,
                Err(problem) if Moment::looks_like_time(&decoded) => {
                    return Err(ApiError::with_reason(ErrorKind::InstantInvalid, problem));
                }
                // The handler has Sawtooth's error for it.
                Err(_) => continue,
            };
            match self.translated(*parameter, moment).await? {
                Some(found) if name.is_empty() => path = path.replacen(text, &found, 1),
                Some(found) => query.set(name, found),
                None => {}
            }
        }
        if query == original && path == uri.path() {
            return Ok(None);
        }
        let encoded = query.percent_encoded();
        let pairs = Vec::from_iter(encoded.iter().map(|(name, value)| format!("{name}={value}")));
        let uri = format!("{path}?{}", pairs.join("&")).parse();
        uri.map(Some).map_err(|_| ApiError::with_reason(ErrorKind::InstantInvalid, "the URL is too long"))
    }

    /// Renames `at` to the parameter by which this route chooses its block.
    fn without_at(&self, mut query: Query) -> ApiResult<Query> {
        let mut names = self.parameters.iter().filter_map(Parameter::block_name);
        if let Some(name) = names.find(|name| ["head", "height"].contains(name))
            && let Some(at) = query.remove("at")
        {
            if query.get(name).is_some_and(|other| other != at) {
                let reason = format_args!("'at' is another name for '{name}'; give only one of them");
                return Err(ApiError::with_reason(ErrorKind::InstantInvalid, reason));
            }
            query.set(name, at);
        }
        Ok(query)
    }

    /// The handler gets only the period's blocks. If none lies between the two times, they do not show the mistake.
    fn check_period(&self, query: &Query) -> ApiResult<()> {
        let moment = |text: Option<&str>| text?.parse::<Moment>().ok();
        if self.parameters.contains(&Parameter::LastBlock)
            && let Some(first) = moment(query.get("from"))
            && let Some(last) = moment(query.get("to").or(query.get("head")))
            && first.is_later_than(&last)
        {
            return Err(ErrorKind::PeriodInvalid.into());
        }
        Ok(())
    }

    /// The moment as the handler takes it, unless it has that form already.
    async fn translated(&self, parameter: Parameter, moment: Moment) -> ApiResult<Option<String>> {
        let reader = &self.shared.api.reader;
        let takes_height = matches!(parameter, Parameter::Height | Parameter::FirstBlock(_));
        let height = match moment {
            Moment::Height(_) if takes_height => return Ok(None),
            Moment::Id(_) if !takes_height => return Ok(None),
            Moment::Id(id) => reader.height_of(&id)?.ok_or(ErrorKind::BlockNotFound)?,
            Moment::Height(height) if height > reader.head().height => {
                return Err(ApiError::invalid_height(&height.to_string()));
            }
            Moment::Height(height) => height,
            Moment::Time(span) if matches!(parameter, Parameter::FirstBlock(_)) => {
                self.last_block(span.start() - 1).await?.map_or(0, |height| height + 1)
            }
            Moment::Time(span) => {
                self.last_block(*span.end()).await?.ok_or_else(|| before_first_block(reader))?
            }
        };
        if takes_height {
            return Ok(Some(height.to_string()));
        }
        ensure_header_kept(reader, height)?;
        Ok(Some(header_at(reader, height)?.id().to_string()))
    }

    /// The height of the last block at or before an instant, of all that the chain will ever have.
    async fn last_block(&self, instant_ms: i64) -> ApiResult<Option<u64>> {
        let find = || Arc::clone(&self.shared).heavy(move |shared| Place::of(&shared.api.reader, instant_ms));
        let (reader, status) = (&self.shared.api.reader, &self.shared.api.status);
        let place = find().await?;
        let needed_ms = instant_ms.max(0).cast_unsigned().saturating_add(SETTLED_AFTER_MS);
        let height = match place {
            Place::Open(height) if status.time_ms() >= needed_ms => height,
            place => return place.settled(reader),
        };
        // A validator reports no time while a block is open, so a network that has become busy must end the wait.
        let later_block = async {
            let mut height = height;
            loop {
                self.positions.reach(height + 1).await;
                match find().await? {
                    Place::Open(newest) => height = newest,
                    place => return place.settled(reader),
                }
            }
        };
        let idle = tokio::select! {
            idle = self.confirm_idle(needed_ms) => idle,
            settled = later_block => return settled,
        };
        match (find().await?, idle) {
            (Place::Open(height), Ok(())) => Ok(Some(height)),
            (Place::Open(height), Err(cause)) => {
                Err(still_open(reader, height, (!self.hides_cause).then_some(&cause)))
            }
            (place, _) => place.settled(reader),
        }
    }

    /// Steps 2 and 3. The error is a sentence about the cause.
    async fn confirm_idle(&self, needed_ms: u64) -> Result<(), String> {
        let quorum_ms = self.shared.quorum_time_ms().await.map_err(|error| error.to_string())?;
        if quorum_ms < needed_ms {
            return Err("The validators' clocks are not yet 15 minutes past that instant, although this node's clock is"
                .to_owned());
        }
        self.positions.ensure_current().await.map_err(|error| error.to_string())
    }
}

/// A segment of a path. The name of a zone has a slash, which must be encoded there.
fn decoded(segment: &str) -> String {
    percent_encoding::percent_decode_str(segment).decode_utf8_lossy().into_owned()
}
