//! The messages of the ssh-agent protocol.

use agent::{AgentAnswer, AgentRequest, OfferedKey, read_frame};

/// What `dgt-hsm` reads from a client, and what `dgt` reads from an agent.
pub fn agent_message(mut input: &[u8]) -> bool {
    let Ok(message) = read_frame(&mut input) else { return false };
    let (request, answer) = (AgentRequest::decode(&message), AgentAnswer::decode(&message));
    if let Some(request) = request {
        assert_eq!(AgentRequest::decode(&request.frame()[4..]), Some(request));
    }
    if let Some(answer) = &answer {
        assert_eq!(AgentAnswer::decode(&answer.frame()[4..]).as_ref(), Some(answer));
    }
    request.is_some() || answer.is_some()
}

pub(super) fn valid_messages() -> Vec<Vec<u8>> {
    let keys = [Some([1; 32]), None].map(|ed25519| OfferedKey { ed25519, comment: "vote".to_owned() });
    vec![
        AgentRequest::List.frame(),
        AgentRequest::Sign { key: [1; 32], message: b"message" }.frame(),
        AgentAnswer::Failure.frame(),
        AgentAnswer::Keys(keys.into()).frame(),
        AgentAnswer::Signature([2; 64]).frame(),
    ]
}
