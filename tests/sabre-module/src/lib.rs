//! Keeps notes, with the unmodified SDK of Sawtooth Sabre. A payload is `put ADDRESS TEXT` or `move ADDRESS ADDRESS`.
//! Neither overwrites a note.

use sabre_sdk::{ApplyError, TpProcessRequest, TransactionContext, WasmPtr, execute_entrypoint};

fn apply(request: &TpProcessRequest, context: &mut dyn TransactionContext) -> Result<bool, ApplyError> {
    let invalid = |text: &str| ApplyError::InvalidTransaction(text.into());
    let payload = String::from_utf8_lossy(request.get_payload());
    match Vec::from_iter(payload.splitn(3, ' '))[..] {
        ["put", address, text] => {
            if context.get_state_entry(address)?.is_some() {
                return Err(invalid("the address is taken"));
            }
            context.set_state_entry(address.into(), text.into())?;
            context.add_event("put".into(), Vec::new(), &[])?;
        }
        ["move", from, to] => {
            let found = context.get_state_entries(&[to.into(), from.into()])?;
            let [(address, text)] = &found[..] else { return Ok(false) };
            if address != from {
                return Ok(false);
            }
            context.set_state_entry(to.into(), text.clone())?;
            let deleted = context.delete_state_entry(from)?.ok_or_else(|| invalid("nothing was deleted"))?;
            let attributes = vec![
                ("from".into(), deleted),
                ("signer".into(), request.get_header().get_signer_public_key().into()),
                ("transaction".into(), request.get_signature()),
            ];
            context.add_event("moved".into(), attributes, text)?;
        }
        _ => return Err(invalid("unknown command")),
    }
    Ok(true)
}

/// # Safety
/// The arguments must be the host's pointers.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn entrypoint(payload: WasmPtr, signer: WasmPtr, signature: WasmPtr) -> i32 {
    unsafe { execute_entrypoint(payload, signer, signature, apply) }
}
