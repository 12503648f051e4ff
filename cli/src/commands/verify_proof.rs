//! `dgt verify-proof`.

use std::io::Write;

use anyhow::Result;
use clap::Args;

use crate::outcome::{Outcome, Report, WithReport as _};
use crate::output::{DocumentStyle, print_document};
use crate::proof::labels::{false_label_of_proof, refuse_label};
use crate::proof::unvoted::AcceptUnvoted;
use crate::proof::{Kind, Source, is_sealed, may_be_mere_approval, note_limits, proven_with_block};

#[derive(Debug, Args)]
pub(crate) struct VerifyProof {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
    #[command(flatten)]
    style: DocumentStyle,
}

impl VerifyProof {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let (document, mut anchor) = self.source.read(Kind::Proof)?;
        let (mut claim, block) = proven_with_block(&mut anchor, &document)?;
        self.unvoted.check(&block.unvoted, &anchor.genesis().lineage)?;
        refuse_label(false_label_of_proof(&document, &block))?;
        note_limits(&claim);
        let mut report = Report::default();
        if may_be_mere_approval(&claim) {
            claim["valid"] = false.into();
            report = Report::of(Outcome::AwaitingApproval);
        } else if is_sealed(&claim) {
            report = Report::of(Outcome::Incomplete);
        }
        print_document(out, self.style.format, &claim).map(Report::from).with_report(report)
    }
}
