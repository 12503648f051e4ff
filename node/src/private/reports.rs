//! Collects the reports of all holders' nodes on a container.

use std::collections::BTreeMap;
use std::time::Duration;

use api::{HolderReport, PrivateError, member_record, unless_imitation};
use futures_util::future::join_all;
use ledger::store::StoreError;
use ledger_types::topology::NetKey;
use ledger_types::{Address, Protocol, Rule, setting};
use tokio::time::timeout;
use txfamilies::container::Definition;
use txfamilies::member;

use super::answers::Answers;
use super::chain::ChainView;
use super::former::has_left;
use super::holder::Holder;
use super::wire::{Answer, Purpose, Question, Refusal};

const PATIENCE: Duration = Duration::from_secs(3);
const HAS_LEFT: &str =
    "that member has left the network. It gets no new values, but may keep those that it has";

/// A report that is still empty, unless its trouble is known in advance.
struct Asked {
    report: HolderReport,
    node: Option<NetKey>,
    /// The block that dropped the member from the holders.
    dropped: Option<u64>,
}

pub(super) async fn collect(
    answers: &Answers,
    container: Definition,
    rows: Vec<Address>,
    with_dropped: bool,
) -> Result<Vec<HolderReport>, PrivateError> {
    let holder = &answers.holder;
    let prepare = move |holder: &Holder| {
        prepare(holder, &container, &rows, with_dropped).map_err(|error| holder.failed(&error))
    };
    let (question, asked) = holder.blocking(prepare).await?;
    let question = &question;
    let fill = |report: HolderReport, node: Option<NetKey>| async move {
        if report.trouble.is_some() {
            return report;
        }
        let answer = match node {
            None => Err("the member has no registered node; register one with `dgt member set`"),
            Some(_) if node == holder.net_key => Ok(answers.to(None, question.clone()).await),
            Some(node) if !holder.links.is_up(&node) => Err("there is no link to that node"),
            Some(node) => timeout(PATIENCE, holder.ask(&node, question))
                .await
                .ok()
                .flatten()
                .ok_or("that node does not respond"),
        };
        let trouble = match answer {
            Ok(Answer::Report(of, holding))
                if report.member.parse().is_ok_and(|key| member::address(&key) == of) =>
            {
                return HolderReport { holding: Some(holding), ..report };
            }
            Ok(Answer::Report(..)) => {
                "that node holds values for another member; check its setting private.member".to_owned()
            }
            Ok(Answer::Refused(refusal)) => refusal.to_string(),
            Ok(Answer::Bodies(_)) => Refusal::Unavailable.to_string(),
            Err(trouble) => trouble.to_owned(),
        };
        HolderReport { trouble: Some(trouble), ..report }
    };
    let reports = asked.into_iter().map(|Asked { report, node, dropped }| async move {
        let report = fill(report, node).await;
        match dropped {
            Some(height) => unless_purged(report, height),
            None => Some(report),
        }
    });
    Ok(join_all(reports).await.into_iter().flatten().collect())
}

/// The report on a holder that was dropped at `height`, while its node's file may have the values.
fn unless_purged(report: HolderReport, height: u64) -> Option<HolderReport> {
    let why = match report.holding.map(|it| it.purged_height.0) {
        Some(purged) if purged >= height => return None,
        Some(purged) => format!("has purged only up to block {purged}"),
        None => format!("has not reported a purge: {}", report.trouble.as_deref().unwrap_or_default()),
    };
    Some(HolderReport {
        holding: None,
        trouble: Some(format!("dropped in block {height}, and {why}")),
        ..report
    })
}

fn prepare(
    holder: &Holder,
    container: &Definition,
    rows: &[Address],
    with_dropped: bool,
) -> Result<(Question, Vec<Asked>), StoreError> {
    let chain = ChainView::at_head(&holder.reader)?;
    let rows =
        rows.iter().filter_map(|row| chain.row(container, *row).transpose()).collect::<Result<_, _>>()?;
    let epoch = holder.epochs.current();
    let name_of = |node: NetKey| {
        let validator = epoch.topology.validators().find(|(_, it)| it.net_key == node);
        validator.map_or_else(|| node.to_string(), |(_, it)| it.name.clone())
    };
    let protocol = holder.reader.state(&setting::address(setting::PROTOCOL), chain.height)?;
    let has_roles = Protocol::read(protocol.as_deref()).is_ok_and(|it| it.has(Rule::ActingForRoles));
    let (names, mut asked) = (holder.names.at_head(&holder.reader)?, Vec::new());
    let dropped = if with_dropped { chain.dropped_holders(container)? } else { BTreeMap::new() };
    for member in container.holders().into_iter().chain(dropped.keys().copied()) {
        let dropped = dropped.get(&member).copied();
        let record = member_record(&holder.reader, &member)?;
        let member_name = record.as_ref().and_then(|record| unless_imitation(record, &names));
        // A former member is no copy, and writers must not wait for it. Only an overview of the holders lists it.
        if dropped.is_none() && record.is_some() && has_left(chain, &member)? {
            if with_dropped {
                let (member, trouble) = (member.to_string(), Some(HAS_LEFT.to_owned()));
                let report = HolderReport { holding: None, member, member_name, node: None, trouble };
                asked.push(Asked { report, node: None, dropped });
            }
            continue;
        }
        let mut nodes = record.as_ref().map(|record| record.nodes.clone()).unwrap_or_default();
        // This node speaks only for its own member, whoever else lists it.
        nodes.retain(|node| Some(*node) != holder.net_key);
        nodes.extend(holder.net_key.filter(|_| holder.setting == Some(member)));
        // A role that owns the container, or did, has no record. Writers would wait for its report in vain.
        if has_roles && record.is_none() && nodes.is_empty() {
            continue;
        }
        for node in nodes.iter().copied().map(Some).chain(nodes.is_empty().then_some(None)) {
            let (member, member_name) = (member.to_string(), member_name.clone());
            let report =
                HolderReport { holding: None, member, member_name, node: node.map(name_of), trouble: None };
            asked.push(Asked { report, node, dropped });
        }
    }
    Ok((
        Question {
            purpose: Purpose::Report,
            height: chain.height,
            container: container.name.address(),
            rows,
        },
        asked,
    ))
}
