//! The keys that vote on settings. They also issue the coin, appoint its officers and decide claims.

use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS};

use super::names::AccountId;
use crate::settings::authorized_keys;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voters {
    pub members: Vec<AccountId>,
    /// How many votes change a setting.
    pub needed: usize,
}

impl Voters {
    pub fn read<E>(mut setting: impl FnMut(&str) -> Result<Option<String>, E>) -> Result<Self, E> {
        let keys = setting(AUTHORIZED_KEYS)?.unwrap_or_default();
        let needed = setting(APPROVAL_THRESHOLD)?.map_or(1, |text| text.parse().unwrap_or(usize::MAX));
        Ok(Self { needed, members: authorized_keys(&keys).map(AccountId::of_text).collect() })
    }
}
