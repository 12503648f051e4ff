//! `/simulate`: what a transaction would do.

use std::sync::Arc;

use axum::extract::{Request, State};
use dgt_api_types::{SimulatedRejection, SimulationRequest, U64};
use ledger::execute::{Draft, Invalid, Simulation, SimulationError, Simulator};
use ledger_types::acting::Actor;
use ledger_types::{AddressPrefix, limits};
use txfamilies::dec;

use crate::body;
use crate::http::audit::AuditNote;
use crate::http::call::Call;
use crate::http::claimant::Claimant;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::shapes;
use crate::reading::shared::ApiContext;

/// Room for the largest payload in base64, even from a JSON writer that escapes slashes.
const BODY_BYTES: usize = 2 * limits::PAYLOAD_BYTES;
/// A body up to this size takes microseconds to parse, which is less than handing it to a blocking thread.
const INLINE_BODY_BYTES: usize = 8 * 1024;

/// `POST /simulate`. It only reads, so a node that refuses batches serves it, too.
pub(crate) async fn simulate(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let actor = Call::of(&parts).query.get("as").map(str::parse).transpose();
    let actor = actor.map_err(|reason| ApiError::echo(ErrorKind::SignerInvalid, reason))?;
    let mut body = body::read_up_to(&shared, &parts.headers, body, BODY_BYTES).await?;
    // The memory that is reserved for the body now covers the draft.
    let bytes = std::mem::take(&mut body.bytes);
    let is_small = bytes.len() <= INLINE_BODY_BYTES;
    let parse = move |_: &ApiContext| {
        parse(&bytes, actor).map_err(|it| ApiError::echo(ErrorKind::SimulationInvalid, &it))
    };
    let draft = if is_small { parse(&shared)? } else { Arc::clone(&shared).heavy(parse).await? };
    AuditNote::of(&parts.extensions).detail(&format!("{} {}", draft.family, draft.version));
    let claimant = Claimant::of(&parts.extensions).part(draft.family.clone()).part(draft.signer.to_string());
    let turn = shared.simulation_slot(claimant).await?;
    let context = Arc::clone(&shared);
    shared
        .blocking((turn, body), move |shared| {
            // The status takes locks that consensus needs, so a thread of low priority must not ask for it.
            let now_ms = shared.api.status.time_ms();
            let result = shared.simulating.run(move || run(&context, &draft, now_ms));
            result.map_err(|_| ErrorKind::SimulationsBusy)?
        })
        .await
}

fn run(shared: &ApiContext, draft: &Draft, now_ms: u64) -> ApiResult {
    let simulator = Simulator {
        reader: &shared.api.reader,
        registry: &*shared.api.families,
        network_id: shared.api.description.lineage.current(),
        now_ms,
    };
    match simulator.run(draft) {
        Ok(simulation) => {
            let ignored_fields = dec::ignored_fields(&draft.family, &draft.version, &draft.payload);
            Ok(envelope::data(shape(simulation, ignored_fields), None))
        }
        Err(SimulationError::External) => Err(ApiError::echo(ErrorKind::NotSimulated, &draft.family)),
        Err(SimulationError::Store(error)) => Err(error.into()),
    }
}

/// The content type is not needed, so that a plain `curl -d` works.
fn parse(body: &[u8], actor: Option<Actor>) -> Result<Draft, String> {
    let text = str::from_utf8(body).map_err(|_| "the body is not UTF-8")?.trim_start_matches('\u{feff}');
    let SimulationRequest { family, payload, signer, version } =
        serde_json::from_str(text).map_err(|error| error.to_string())?;
    for (field, bytes, limit) in [
        ("family", family.len(), limits::FAMILY_NAME_BYTES),
        ("version", version.len(), limits::FAMILY_VERSION_BYTES),
        ("payload", payload.0.len(), limits::PAYLOAD_BYTES),
    ] {
        if bytes > limit {
            return Err(format!("the {field} has {bytes} bytes, but the limit is {limit}"));
        }
    }
    let signer = signer
        .parse()
        .map_err(|_| "the signer must be a public key of 64 or 66 lower-case hex characters")?;
    Ok(Draft { family, version, payload: payload.0, signer, actor })
}

fn shape(simulation: Simulation, ignored_fields: Vec<String>) -> dgt_api_types::Simulation {
    let Simulation {
        head,
        time_ms,
        verdict,
        fuel,
        needs_deadline,
        reads,
        writes,
        inputs,
        outputs,
        may_declare_all,
    } = simulation;
    let texts = |prefixes: Vec<AddressPrefix>| prefixes.iter().map(ToString::to_string).collect();
    let ((data, events, state_changes), rejection) = match verdict.map(shapes::receipt) {
        Ok(receipt) => ((receipt.data, receipt.events, receipt.state_changes), None),
        Err(Invalid { reason, message, detail }) => {
            let rejection_code = Some(dgt_api_types::RejectionCode::of(reason, &message));
            (
                Default::default(),
                Some(SimulatedRejection { detail, message, reason: reason as u16, rejection_code }),
            )
        }
    };
    dgt_api_types::Simulation {
        data,
        events,
        fuel,
        head: head.id,
        ignored_fields,
        inputs: texts(inputs),
        may_declare_all,
        needs_deadline,
        outputs: texts(outputs),
        reads: Vec::from_iter(reads),
        rejection,
        state_changes,
        time_ms: U64(time_ms),
        writes: Vec::from_iter(writes),
    }
}
