//! `/simulate`: what a transaction would do.

use std::sync::Arc;

use axum::extract::{Request, State};
use dgt_api_types::{SimulatedRejection, SimulationRequest, U64};
use ledger::execute::{Draft, Invalid, Simulation, SimulationError, Simulator};
use ledger_types::{AddressPrefix, limits};

use crate::audit::AuditNote;
use crate::error::{ApiError, ApiResult, ErrorKind};
use crate::shared::ApiContext;
use crate::{body, envelope, shapes};

/// Room for the largest payload in base64, even from a JSON writer that escapes slashes.
const BODY_BYTES: usize = 2 * limits::PAYLOAD_BYTES;

/// `POST /simulate`. It only reads, so a node that refuses batches serves it, too.
pub(crate) async fn simulate(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let body = body::read_up_to(&shared, &parts.headers, body, BODY_BYTES).await?;
    let turn = shared.simulation_slot().await?;
    let note = AuditNote::of(&parts.extensions);
    shared
        .heavy(move |shared| {
            let _turn = turn;
            let draft = parse(&body.bytes).map_err(|it| ApiError::echo(ErrorKind::SimulationInvalid, &it))?;
            drop(body);
            note.detail(&format!("{} {}", draft.family, draft.version));
            let simulator = Simulator {
                reader: &shared.api.reader,
                registry: &*shared.api.families,
                network_id: shared.api.description.lineage.current(),
                now_ms: shared.api.status.status().time_ms,
            };
            match simulator.run(&draft) {
                Ok(simulation) => Ok(envelope::data(shape(simulation), None)),
                Err(SimulationError::External) => Err(ApiError::echo(ErrorKind::NotSimulated, &draft.family)),
                Err(SimulationError::Store(error)) => Err(error.into()),
            }
        })
        .await
}

/// The content type is not needed, so that a plain `curl -d` works.
fn parse(body: &[u8]) -> Result<Draft, String> {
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
    Ok(Draft { family, version, payload: payload.0, signer })
}

fn shape(simulation: Simulation) -> dgt_api_types::Simulation {
    let Simulation { head, time_ms, verdict, fuel, reads, writes, inputs, outputs } = simulation;
    let texts = |prefixes: Vec<AddressPrefix>| prefixes.iter().map(ToString::to_string).collect();
    let ((data, events, state_changes), rejection) = match verdict.map(shapes::receipt) {
        Ok(receipt) => ((receipt.data, receipt.events, receipt.state_changes), None),
        Err(Invalid { reason, message, detail }) => {
            (Default::default(), Some(SimulatedRejection { detail, message, reason: reason as u16 }))
        }
    };
    dgt_api_types::Simulation {
        data,
        events,
        fuel,
        head: head.id,
        inputs: texts(inputs),
        outputs: texts(outputs),
        reads: Vec::from_iter(reads),
        rejection,
        state_changes,
        time_ms: U64(time_ms),
        writes: Vec::from_iter(writes),
    }
}
