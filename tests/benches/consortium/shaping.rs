//! The options that put a network behind slow links.

use clap::Args;
use tests::lab::Links;

#[derive(Clone, Copy, Debug, Args)]
#[command(next_help_heading = "Slow links (need root)")]
pub(crate) struct Shaping {
    /// The rate of each uplink; 0 for no limit [default: 0, for the part `import` 20]
    #[arg(long, value_name = "MBIT_PER_S")]
    mbit: Option<f64>,
    /// The delay in each direction [default: 0, for the part `import` 20]
    #[arg(long)]
    delay_ms: Option<f64>,
    /// The share of packets that are lost
    #[arg(long)]
    loss_percent: Option<f64>,
    /// Links within a cluster are fast, and its nodes share one uplink
    #[arg(long = "per-cluster")]
    is_per_cluster: bool,
    /// Short for --per-cluster --delay-ms
    #[arg(long, conflicts_with = "delay_ms")]
    between_ms: Option<f64>,
}

impl Shaping {
    /// `None` if the network is to run on loopback.
    pub(crate) fn links(self) -> Option<Links> {
        let links = self.or(Links { mbit: 0.0, delay_ms: 0.0, ..Links::SLOW });
        [links.mbit, links.delay_ms, links.loss_percent].iter().any(|number| *number > 0.0).then_some(links)
    }

    pub(crate) fn or(self, default: Links) -> Links {
        Links {
            mbit: self.mbit.unwrap_or(default.mbit),
            delay_ms: self.delay_ms.or(self.between_ms).unwrap_or(default.delay_ms),
            loss_percent: self.loss_percent.unwrap_or(default.loss_percent),
            is_per_cluster: self.is_per_cluster || self.between_ms.is_some(),
        }
    }

    /// The options that give another process the same [`Self::links`], each after a space.
    pub(crate) fn words(self) -> String {
        self.links().map_or_else(String::new, |Links { mbit, delay_ms, loss_percent, is_per_cluster }| {
            let layout = if is_per_cluster { " --per-cluster" } else { "" };
            format!(" --mbit {mbit} --delay-ms {delay_ms} --loss-percent {loss_percent}{layout}")
        })
    }
}
