//! `dgt verify-proof`.

use std::io::Write;

use anyhow::Result;
use clap::Args;

use crate::output::{DocumentStyle, print_document};
use crate::proof::{Kind, Source, proven_document, warn_unless_executed};

#[derive(Debug, Args)]
pub(crate) struct VerifyProof {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    style: DocumentStyle,
}

impl VerifyProof {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (document, mut anchor) = self.source.read(Kind::Proof)?;
        let claim = proven_document(&mut anchor, &document)?;
        warn_unless_executed(&claim)?;
        print_document(out, self.style.format, &claim)
    }
}
