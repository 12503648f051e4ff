//! `dgt verify-certificate`.

use std::io::Write;

use anyhow::Result;
use clap::Args;
use serde_json::json;

use crate::output::{DocumentStyle, print_document};
use crate::proof::labels::{false_label_of_certificate, refuse_label};
use crate::proof::unvoted::{AcceptUnvoted, add_unvoted};
use crate::proof::{Kind, Source, final_block};
use dgt::clock::utc;

#[derive(Debug, Args)]
pub(crate) struct VerifyCertificate {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
    #[command(flatten)]
    style: DocumentStyle,
}

impl VerifyCertificate {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (document, mut anchor) = self.source.read(Kind::Certificate)?;
        let found = final_block(&mut anchor, &document["data"])?;
        self.unvoted.check(&found.unvoted, &anchor.genesis().lineage)?;
        refuse_label(false_label_of_certificate(&document, &found))?;
        let mut document = json!({
            "block_id": found.header.id().to_string(),
            "block_num": found.header.height,
            "epoch": found.header.epoch,
            "network_id": anchor.network_id().to_string(),
            "signers": found.signers,
            "state_root": found.header.state_root.to_string(),
            "time": utc(found.header.time_ms),
            "valid": true,
        });
        add_unvoted(&mut document, &found.unvoted);
        print_document(out, self.style.format, &document)
    }
}
