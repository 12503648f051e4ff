//! Reads the two inputs that verification needs: a node's response, and the network file to check it against.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use dgt_client::api::Epoch;
use dgt_client::proof::Anchor;
use ledger_types::NetworkId;
use serde_json::Value;

use crate::connection::client::typed;
use crate::output::printable;
use dgt::home::Home;
use dgt::home::network_file::read_network_text;
use dgt::text_file::{read_text, read_text_file};

/// The maximum size of a response.
const ANSWER_BYTES: u64 = 64 << 20;

/// The name of the JSON field that contains the network file.
pub(super) const NETWORK: &str = "network";
/// In a transaction's proof, the field that contains the proof of the receipt.
pub(super) const RECEIPT: &str = "receipt";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Certificate,
    Proof,
}

#[derive(Debug, Args)]
pub(crate) struct Source {
    /// A file with the node's response, or - for standard input.
    #[arg(default_value = "-")]
    file: PathBuf,
    /// The trusted network file [default: etc/network.toml in $DGT_HOME, else in dgt_clust/c1/dgt1].
    #[arg(long, value_name = "FILE")]
    network: Option<PathBuf>,
    /// The trusted network id. The network file embedded in the output of `dgt transaction proof` must match this id.
    #[arg(long, value_name = "ID")]
    network_id: Option<NetworkId>,
    /// A response from GET /network that supplies epochs missing from the proof. Repeat the flag for each page, in
    /// order.
    #[arg(long, value_name = "FILE")]
    epochs: Vec<PathBuf>,
}

impl Source {
    /// Returns the JSON document and the trust anchor. The document's `data` field contains the proof or certificate.
    pub(crate) fn read(&self, wanted: Kind) -> Result<(Value, Anchor)> {
        let name = self.file.display();
        let answer = read_json(&self.file)?;
        match &answer["data"] {
            Value::Object(found) if wanted == Kind::Certificate && found.contains_key("block") => {
                bail!("{name} is a proof: use `dgt verify-proof`")
            }
            Value::Object(found) if wanted == Kind::Proof && found.contains_key("certificate") => {
                bail!("{name} is a certificate: use `dgt verify-certificate`")
            }
            Value::Object(_) => {}
            _ if answer["tid"].is_string() => {
                bail!("{name} is not a proof: add --proof to `dgt dec transfer`")
            }
            _ => bail!("{name} is not a response from a node: it has no field `data`"),
        }
        let mut anchor = self.anchor(answer[NETWORK].as_str())?;
        for path in &self.epochs {
            let page = &read_json(path)?["data"];
            ensure!(page["epochs"].is_array(), "{} is not a GET /network response", path.display());
            let epochs: Vec<Epoch> = typed(&page["epochs"]).with_context(|| path.display().to_string())?;
            anchor.follow(&epochs).with_context(|| path.display().to_string())?;
        }
        Ok((answer, anchor))
    }

    /// Builds the trust anchor. A network file embedded in the response is used only if it matches `--network-id`.
    fn anchor(&self, enclosed: Option<&str>) -> Result<Anchor> {
        let network = match &self.network {
            Some(given) => given.clone(),
            None => Home::or_default(None)?.network_file(),
        };
        let anchor = match (self.network_id, enclosed) {
            (Some(_), Some(text)) => {
                Anchor::with_file(text).context("invalid network file in the response")?
            }
            (None, Some(_)) if !network.exists() => {
                bail!("specify the network that you trust with --network-id ID or --network FILE")
            }
            (_, None) if !network.exists() => bail!(
                "the network file {} does not exist, and the proof contains no network file either. Give the path of \
                 the network file with --network FILE",
                network.display()
            ),
            _ => Anchor::with_file(&read_network_text(&network)?)
                .with_context(|| network.display().to_string())?,
        };
        let found = anchor.network_id();
        let wanted = self.network_id;
        ensure!(
            wanted.is_none_or(|wanted| wanted == found),
            "the network file belongs to network {found}, which is not the network that you trust. Do not copy the \
             id from this message: confirm the right id with the members"
        );
        Ok(anchor)
    }
}

fn read_json(path: &Path) -> Result<Value> {
    let text = match path == Path::new("-") {
        true => read_text(std::io::stdin(), ANSWER_BYTES).context("reading standard input")?,
        false => read_text_file(path)?,
    };
    let document: Value =
        serde_json::from_str(&text).with_context(|| format!("{} is not JSON", path.display()))?;
    let error = &document["error"];
    if let Some(message) = error["message"].as_str().filter(|_| document["data"].is_null()) {
        let code = error["code"].as_u64().map(|code| format!(" {code}")).unwrap_or_default();
        bail!("{} contains the node's error{code}: {}", path.display(), printable(message));
    }
    Ok(document)
}
