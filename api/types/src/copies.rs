//! Decides from the holders' reports whether private values have enough copies. The node, the Rust client and the
//! commands share this rule, and the other clients get its result from the node.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::private::HolderReport;

/// With fewer copies, one failed disk loses the values.
const DEFAULT_COPIES: usize = 2;

/// The response to `POST /private/reports`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct HolderReports {
    /// Only if the request has `wait` or `copies`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copies: Option<Copies>,
    pub data: Vec<HolderReport>,
}

/// Whether enough nodes store the private values of some rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Copies {
    /// Whether waiting is over: there are enough copies, or no other holder will store the values.
    pub is_final: bool,
    /// Which copies are missing, and why. Null if there are enough.
    pub shortfall: Option<String>,
}

impl Copies {
    /// `wanted` is a number of holders. The default is two holders, or two nodes if only one holder has nodes, and several.
    pub fn of(reports: &[HolderReport], wanted: Option<usize>) -> Self {
        let nodes: Vec<_> = reports.iter().filter(|report| report.node.is_some()).collect();
        let members: BTreeSet<_> = nodes.iter().map(|report| &report.member).collect();
        let counts_nodes = wanted.is_none() && members.len() == 1 && nodes.len() > 1;
        // The only node of an only holder has stored the values before it accepted the batch.
        let required = wanted.unwrap_or(if reports.len() > 1 { DEFAULT_COPIES } else { 0 });
        let mut best_reports = BTreeMap::new();
        for report in reports {
            let place = if counts_nodes { report.node.as_ref() } else { Some(&report.member) };
            let best = best_reports.entry(place).or_insert(report);
            if (report.has_rows(), report.may_confirm_later()) > (best.has_rows(), best.may_confirm_later()) {
                *best = report;
            }
        }
        let (have, lack): (Vec<&HolderReport>, Vec<&HolderReport>) =
            best_reports.into_values().partition(|report| report.has_rows());
        if have.len() >= required {
            return Self { is_final: true, shortfall: None };
        }
        let unit = if counts_nodes { "nodes" } else { "holders" };
        let mut sentences = vec![format!(
            "only {} of {required} {unit} have confirmed that they store the private values",
            have.len()
        )];
        for report in &lack {
            let name = if counts_nodes && report.node.is_some() {
                report.node.as_ref()
            } else {
                report.member_name.as_ref()
            };
            sentences.push(format!(
                "Not confirmed: {} ({})",
                name.unwrap_or(&report.member),
                report.obstacle()
            ));
        }
        let is_final = !lack.iter().any(|report| report.may_confirm_later());
        Self { is_final, shortfall: Some(sentences.join(". ")) }
    }
}

impl HolderReport {
    fn has_rows(&self) -> bool {
        self.holding.is_some_and(|holding| holding.has_rows)
    }

    /// Whether the node has not confirmed the rows, but may still do so.
    pub fn may_confirm_later(&self) -> bool {
        self.node.is_some()
            && !self.is_lasting
            && self.holding.is_none_or(|holding| !holding.has_rows && !holding.declines_rows)
    }

    /// Why the node has not confirmed the rows.
    pub fn obstacle(&self) -> &str {
        match (&self.trouble, self.holding) {
            (Some(trouble), _) => trouble.as_str(),
            (None, Some(holding)) if holding.declines_rows => "it declines to store the values",
            (None, Some(holding)) if holding.counts.missing == 0 && holding.counts.invalid > 0 => {
                "some of its rows are invalid"
            }
            (None, _) => "some rows are missing",
        }
    }
}
