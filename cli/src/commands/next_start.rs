//! `dgt next-start`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::{ArgGroup, Args};
use consensus::store::Operator;

use crate::recovery::merged_load::refuse_merged_load;
use dgt::home::Home;
use dgt::home::declared_start::DeclaredStart;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("declaration").args(["restored", "trust_vote_store", "cancel"]))]
pub(super) struct NextStart {
    /// Declare that the vote store was restored, lost or damaged, as `dgt start --restored` does.
    #[arg(long)]
    restored: bool,
    /// Trust the vote store as it is now, as `dgt start --trust-vote-store` does. If the store is missing votes, this
    /// node may sign conflicting ones.
    #[arg(long)]
    trust_vote_store: bool,
    /// Cancel the declaration, so that the next start is an ordinary one.
    #[arg(long)]
    cancel: bool,
    /// The folder of the stopped node.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
}

impl NextStart {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let home = Home::new(&self.home)?;
        if self.trust_vote_store {
            refuse_merged_load(&home)?;
        }
        let flags = [
            (self.restored, Operator::Restored),
            (self.trust_vote_store, Operator::Trusts),
            (self.cancel, Operator::Silent),
        ];
        if let Some((_, operator)) = flags.into_iter().find(|(is_given, _)| *is_given) {
            DeclaredStart::write(&home, operator)?;
        }
        let effect = match DeclaredStart::read(&home)? {
            DeclaredStart::Nothing => "nothing is declared",
            DeclaredStart::Restored => "the next start applies --restored",
            DeclaredStart::Trusts => "the next start applies --trust-vote-store",
            DeclaredStart::Void => {
                "--trust-vote-store was declared for other files, so the next start ignores it"
            }
        };
        Ok(writeln!(out, "{}: {effect}", home.path().display())?)
    }
}
