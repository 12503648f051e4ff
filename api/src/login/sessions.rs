//! Remembers valid tokens for a moment, and checks them again while their requests last.
//!
//! A token that is removed or expires therefore works for at most [`TRUSTED`] + [`RECHECK`] + [`PATIENCE`]. A request
//! that is running then has another half second to end.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use ledger_types::Hash;
use ledger_types::hash::sha256;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};

use crate::grants::{KnownClient, ReadScope, Rights};
use crate::node::clients::{ClientDirectory, LoginError};

/// How long the directory's answer is used, from the moment that it was asked.
const TRUSTED: Duration = Duration::from_secs(1);
/// How often the token of a stream is checked.
const RECHECK: Duration = Duration::from_secs(1);
/// How long a check may take. After that, the request is refused or cut off.
const PATIENCE: Duration = Duration::from_secs(2);
/// How long a request waits for the directory to fetch an identity provider's keys.
const FETCH_PATIENCE: Duration = Duration::from_secs(6);
/// How many checks run at once, so that invalid tokens cannot take all threads. Tokens that were valid have as many
/// slots of their own.
const CONCURRENT: usize = 2;
/// How many valid tokens are remembered.
const REMEMBERED: usize = 4096;

pub(super) struct Sessions {
    clients: Arc<dyn ClientDirectory>,
    /// By the token's hash, with the time at which the directory was asked.
    valid: Mutex<HashMap<Hash, (Instant, KnownClient)>>,
    slots_of_known: Arc<Semaphore>,
    slots_of_unknown: Arc<Semaphore>,
}

impl Sessions {
    pub(super) fn new(clients: Arc<dyn ClientDirectory>) -> Self {
        let slots = || Arc::new(Semaphore::new(CONCURRENT));
        Self { clients, valid: Mutex::default(), slots_of_known: slots(), slots_of_unknown: slots() }
    }

    pub(super) async fn identify(&self, token: &str) -> Result<KnownClient, LoginError> {
        match self.check(token).await {
            // This wait holds no slot, so it delays no other client.
            Err(LoginError::Pending(mut fetch)) => {
                let _ = timeout(FETCH_PATIENCE, fetch.changed()).await;
                self.check(token).await
            }
            answer => answer,
        }
    }

    async fn check(&self, token: &str) -> Result<KnownClient, LoginError> {
        let hash = sha256(&[token.as_bytes()]);
        match self.trusted(&hash) {
            Some(client) => Ok(client),
            None => timeout(PATIENCE, self.ask(token, hash)).await.unwrap_or_else(|_| Err(busy())),
        }
    }

    /// Ends when the token is not known to have the rights in all of `granted` any more, and returns why.
    pub(super) async fn until_revoked(
        self: Arc<Self>,
        token: String,
        rights: Rights,
        granted: ReadScope,
    ) -> LoginError {
        loop {
            sleep(RECHECK).await;
            let client = match self.check(&token).await {
                Ok(client) => client,
                Err(error) => return error,
            };
            if !client.scope(rights).is_some_and(|scope| scope.includes(&granted)) {
                return LoginError::Refused("the token has lost a right while the request waited".to_owned());
            }
        }
    }

    fn trusted(&self, hash: &Hash) -> Option<KnownClient> {
        let valid = self.valid.lock();
        valid.get(hash).filter(|(asked, _)| asked.elapsed() < TRUSTED).map(|(_, client)| client.clone())
    }

    async fn ask(&self, token: &str, hash: Hash) -> Result<KnownClient, LoginError> {
        let is_known = self.valid.lock().contains_key(&hash);
        let slots = if is_known { &self.slots_of_known } else { &self.slots_of_unknown };
        let slot = Arc::clone(slots).acquire_owned().await.map_err(|_closed| busy())?;
        // Another request with this token may have been ahead in the queue.
        if let Some(client) = self.trusted(&hash) {
            return Ok(client);
        }
        let (clients, token, asked) = (Arc::clone(&self.clients), token.to_owned(), Instant::now());
        let checking = tokio::task::spawn_blocking(move || {
            let _slot = slot;
            clients.identify(&token)
        });
        let answer = checking.await.map_err(|_panic| busy())?;
        let mut valid = self.valid.lock();
        if valid.len() >= REMEMBERED {
            valid.retain(|_, (asked, _)| asked.elapsed() < TRUSTED + RECHECK + PATIENCE);
        }
        match &answer {
            // Some identity providers give a valid token to anybody.
            Ok(client) if !client.grants.is_empty() && valid.len() < REMEMBERED => {
                valid.insert(hash, (asked, client.clone()))
            }
            _ => valid.remove(&hash),
        };
        answer
    }
}

fn busy() -> LoginError {
    LoginError::Unavailable("the check took too long".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grants::{ClientRole, Grant};

    /// Knows every token, like a public identity provider, but gives a role only to `teller`.
    struct PublicProvider;

    impl ClientDirectory for PublicProvider {
        fn identify(&self, token: &str) -> Result<KnownClient, LoginError> {
            let grants =
                Vec::from_iter((token == "teller").then_some(Grant::unlimited(ClientRole::Read, false)));
            Ok(KnownClient { name: token.to_owned(), grants, claimed: None })
        }

        fn guards_all(&self) -> bool {
            true
        }
    }

    #[tokio::test]
    async fn tokens_without_a_role_take_neither_the_memory_nor_the_slots_of_clients() {
        let sessions = Sessions::new(Arc::new(PublicProvider));
        for token in ["stranger", "teller"] {
            assert_eq!(sessions.identify(token).await.unwrap().name, token);
        }
        assert!(sessions.valid.lock().values().map(|(_, client)| &client.name).eq(["teller"]));
    }
}
