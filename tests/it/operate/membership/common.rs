//! A second member with a vote on settings.

use tests::membership::ADMIN;
use tests::user::User;

pub(super) const SECOND_ADMIN: &str = "--key second.priv";

/// Raises the approval threshold, so that every change also needs the vote of [`SECOND_ADMIN`].
pub(super) fn require_two_votes(user: &User) {
    user.ok("dgt keygen second --key-dir .");
    for setting in ["authorized_keys=$(cat net/keys/admin.pub),$(cat second.pub)", "approval_threshold=2"] {
        user.ok(&format!("dgt proposal create sawtooth.settings.vote.{setting} {ADMIN}"));
    }
}
