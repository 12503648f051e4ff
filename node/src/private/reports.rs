//! Collects the reports of all holders' nodes on a container, once or until there are enough copies.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::{BodyCounts, Copies, HolderReport, Holdings, PrivateError, U64, member_record, unless_imitation};
use futures_util::future::join_all;
use futures_util::stream::{FuturesUnordered, StreamExt as _};
use ledger::store::StoreError;
use ledger_types::topology::NetKey;
use ledger_types::{Address, Protocol, Rule, setting};
use tokio::time::{sleep, timeout};
use txfamilies::container::Definition;
use txfamilies::member;

use super::answers::Answers;
use super::chain::ChainView;
use super::former::{Exclusion, exclusion};
use super::holder::Holder;
use super::wire::{Answer, Purpose, Question, Refusal};

const PATIENCE: Duration = Duration::from_secs(3);
/// The pause before a node is asked again is a quarter of the time so far, within these bounds.
const SHORTEST_PAUSE: Duration = Duration::from_millis(2);
const LONGEST_PAUSE: Duration = Duration::from_millis(250);
const NO_NODE: &str = "the member has no registered node; register one with `dgt member set`";
const NO_RESPONSE_YET: &str = "that node has not responded yet";
const HAS_LEFT: &str =
    "that member has left the network. It gets no new values, but may keep those that it has";
const MAY_HAVE_LEFT: &str = "that holder gets no values from this node, which lacks the history that shows whether the \
    holder was voted out. Enrol the holder's key as a user with `dgt member enrol`, or remove the holder with `dgt \
    container alter --drop-holder`";

/// A report that is still empty, unless its trouble is known in advance.
struct Asked {
    report: HolderReport,
    node: Option<NetKey>,
    /// The block that dropped the member from the holders.
    dropped: Option<u64>,
}

/// The result of one request for a node's report.
enum Polled {
    Report(HolderReport),
    /// The node cannot be asked now.
    Busy,
    /// Rows were named, but none of them exists at this height.
    NothingToCopy(u64),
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
    let reports = asked.into_iter().map(|Asked { report, node, dropped }| async move {
        let report = fill(answers, question, report, node).await;
        match dropped {
            Some(height) => unless_purged(report, height),
            None => Some(report),
        }
    });
    Ok(join_all(reports).await.into_iter().flatten().collect())
}

/// Asks each node on its own, so that a slow one delays nothing once the others have enough copies.
pub(super) async fn await_copies(
    answers: &Answers,
    subject: Arc<(Definition, Vec<Address>)>,
    wanted: Option<usize>,
    patience: Duration,
) -> Result<Vec<HolderReport>, PrivateError> {
    let (began, named) = (Instant::now(), Arc::clone(&subject));
    let find_nodes =
        move |holder: &Holder| prepare(holder, &named.0, &[], false).map_err(|error| holder.failed(&error));
    let (_, asked) = answers.holder.blocking(find_nodes).await?;
    let (mut reports, mut open) = (Vec::new(), FuturesUnordered::new());
    for (at, one) in asked.iter().enumerate() {
        let unknown = if one.node.is_some() { NO_RESPONSE_YET } else { NO_NODE };
        let trouble = one.report.trouble.as_deref().unwrap_or(unknown);
        reports.push(HolderReport { trouble: Some(trouble.to_owned()), ..one.report.clone() });
        open.push(poll(answers, Arc::clone(&subject), (at, one), Duration::ZERO));
    }
    while !Copies::of(&reports, wanted).is_final {
        let Some(polled) = open.next().await else { break };
        let (at, polled) = polled?;
        match polled {
            Polled::Report(report) => reports[at] = report,
            Polled::Busy => {}
            Polled::NothingToCopy(height) => {
                return Ok(reports.into_iter().map(|report| lacking_nothing(report, height)).collect());
            }
        }
        if reports[at].may_confirm_later() && began.elapsed() < patience {
            let pause = (began.elapsed() / 4).clamp(SHORTEST_PAUSE, LONGEST_PAUSE);
            open.push(poll(answers, Arc::clone(&subject), (at, &asked[at]), pause));
        }
    }
    Ok(reports)
}

/// The report on rows that no longer exist. No node was asked, so it has no counts.
fn lacking_nothing(report: HolderReport, height: u64) -> HolderReport {
    let holding = Holdings {
        counts: BodyCounts::default(),
        declined: 0,
        declines_rows: false,
        has_rows: true,
        height: U64(height),
        purged_height: U64(0),
    };
    HolderReport { holding: Some(holding), is_lasting: false, trouble: None, ..report }
}

/// Returns `at` with the result.
async fn poll(
    answers: &Answers,
    subject: Arc<(Definition, Vec<Address>)>,
    (at, asked): (usize, &Asked),
    pause: Duration,
) -> Result<(usize, Polled), PrivateError> {
    sleep(pause).await;
    let names_rows = !subject.1.is_empty();
    // Another write may have replaced a row, whose earlier version no node will confirm.
    let newest = move |holder: &Holder| {
        let chain = ChainView::at_head(&holder.reader).map_err(|error| holder.failed(&error))?;
        question_about(chain, &subject.0, &subject.1).map_err(|error| holder.failed(&error))
    };
    let question = answers.holder.blocking(newest).await?;
    // A question without rows would be about the whole container.
    if names_rows && question.rows.is_empty() {
        return Ok((at, Polled::NothingToCopy(question.height)));
    }
    // Waiting writers must leave room for the questions that fetch values.
    if asked.node.is_some_and(|node| answers.holder.links.has_many_questions(&node)) {
        return Ok((at, Polled::Busy));
    }
    Ok((at, Polled::Report(fill(answers, &question, asked.report.clone(), asked.node).await)))
}

async fn fill(
    answers: &Answers,
    question: &Question,
    report: HolderReport,
    node: Option<NetKey>,
) -> HolderReport {
    if report.trouble.is_some() {
        return report;
    }
    let holder = &answers.holder;
    let answer = match node {
        None => Err(NO_NODE),
        Some(_) if node == holder.net_key => Ok(answers.to(None, question.clone()).await),
        Some(node) if !holder.links.is_up(&node) => Err("there is no link to that node"),
        Some(node) => timeout(PATIENCE, holder.ask(&node, question))
            .await
            .ok()
            .flatten()
            .ok_or("that node does not respond"),
    };
    let is_lasting =
        matches!(answer, Ok(Answer::Report(..) | Answer::Refused(Refusal::NotHolder | Refusal::NotListed)));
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
    HolderReport { is_lasting, trouble: Some(trouble), ..report }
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
        let can_be_excluded = dropped.is_none() && record.is_some();
        let excluded = if can_be_excluded { exclusion(chain, &member, holder.setting)? } else { None };
        // A former member is no copy, and writers must not wait for it. Only an overview of the holders lists it.
        if excluded == Some(Exclusion::HasLeft) {
            if with_dropped {
                let (member, trouble) = (member.to_string(), Some(HAS_LEFT.to_owned()));
                let report = HolderReport {
                    holding: None,
                    is_lasting: true,
                    member,
                    member_name,
                    node: None,
                    trouble,
                };
                asked.push(Asked { report, node: None, dropped });
            }
            continue;
        }
        let mut nodes = record.as_ref().map(|record| record.nodes.clone()).unwrap_or_default();
        // This node speaks only for its own member, whoever else lists it.
        nodes.retain(|node| Some(*node) != holder.net_key);
        nodes.extend(holder.net_key.filter(|_| holder.setting == Some(member)));
        // A role that owns the container, or did, has no record. Writers would wait for its report in vain. But a
        // voter without a record is a holder whose copy is missing.
        if has_roles && record.is_none() && nodes.is_empty() && !chain.voters()?.0.contains(&member) {
            continue;
        }
        // Such a holder may never have left, so a writer must learn that its copy is missing.
        let trouble = if excluded == Some(Exclusion::MayHaveLeft) { Some(MAY_HAVE_LEFT) } else { None };
        for node in nodes.iter().copied().map(Some).chain(nodes.is_empty().then_some(None)) {
            let (member, member_name) = (member.to_string(), member_name.clone());
            let (is_lasting, trouble) = (trouble.is_some(), trouble.map(str::to_owned));
            let report = HolderReport {
                holding: None,
                is_lasting,
                member,
                member_name,
                node: node.map(name_of),
                trouble,
            };
            asked.push(Asked { report, node, dropped });
        }
    }
    Ok((question_about(chain, container, rows)?, asked))
}

fn question_about(
    chain: ChainView<'_>,
    container: &Definition,
    rows: &[Address],
) -> Result<Question, StoreError> {
    let rows =
        rows.iter().filter_map(|row| chain.row(container, *row).transpose()).collect::<Result<_, _>>()?;
    Ok(Question { purpose: Purpose::Report, height: chain.height, container: container.name.address(), rows })
}
