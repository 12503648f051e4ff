//! Describes a scenario in words: the network, then one line per planned event.

use std::fmt;

use super::clients::Client;
use super::clock::ClockPlan;
use super::imports::Import;
use super::limits::{LimitedNode, Limits};
use super::membership::{BoundaryFault, Harm, PlannedChange};
use super::network::Delay;
use super::processors::ProcessorFault;
use super::record::stamp;
use super::scenario::{Load, Mishap, Scenario, Slowness, Trouble};
use super::summary::shape_name;

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shape = shape_name(&self.shape);
        let model = self.model.name();
        let seed = self.seed;
        let delta_ms = self.timing.delta_ms;
        let drill = self.drill.map_or(String::new(), |drill| format!(", {} drill", drill.name()));
        writeln!(f, "seed {seed}: network {shape}, model {model}, expected delay {delta_ms} ms{drill}")?;
        let mut events = self.events();
        events.sort_by_key(|(at_ms, _)| *at_ms);
        events.iter().try_for_each(|(at_ms, event)| writeln!(f, "{} {event}", stamp(*at_ms)))
    }
}

impl Scenario {
    /// The planned events with their times.
    fn events(&self) -> Vec<(u64, String)> {
        let name = |(node, place): (usize, _)| {
            if self.has_changes() { format!("n{node} ({place})") } else { format!("{place}") }
        };
        let names: Vec<String> = self.places().into_iter().enumerate().map(name).collect();
        let named = |set: u64| {
            let chosen = names.iter().enumerate().filter(|(node, _)| set >> node & 1 == 1);
            chosen.map(|(_, name)| name.as_str()).collect::<Vec<_>>().join(" ")
        };
        let network = &self.network;
        let mut events = vec![
            (0, format!("clients submit {}", load(&self.load))),
            (0, slowness(&self.slowness)),
            (0, format!("messages take {}", delay(&network.calm))),
            (self.heal_ms, "all faults end".into()),
        ];
        if self.timing.relays {
            let bad = self.arbitrators.map(|bad| format!("; {:?} ones: {}", bad.neglect, named(bad.nodes)));
            events.push((0, format!("arbitrators relay{}", bad.unwrap_or_default())));
        }
        if self.timing.compacts {
            events.push((0, "runs are compact".into()));
        }
        if let Some(linger_ms) = self.timing.linger_ms {
            events.push((0, format!("leaders linger for up to {linger_ms} ms")));
        }
        if let Some(flood) = &self.flood {
            events.push((
                0,
                format!("a client posts {:?} batches every {} ms, for ever", flood.flaws, flood.every_ms),
            ));
        }
        if let Some(external) = &self.external {
            events.push((
                0,
                format!("a client posts an external batch every {} ms, for ever", external.every_ms),
            ));
        }
        for ProcessorFault { nodes, family, defect, begin_ms, end_ms } in self.processor_faults() {
            let until = end_ms.map_or("for good".to_owned(), |end_ms| format!("until {end_ms} ms"));
            let nodes = named(*nodes);
            events.push((
                *begin_ms,
                format!("the processors for family {family} on {nodes} are {defect:?} {until}"),
            ));
        }
        for Client { list, cost_ms, keys, nodes, begin_ms, every_ms, rounds, is_waiting } in &self.clients {
            let rounds = rounds.map_or("for ever".to_owned(), |rounds| format!("{rounds} times"));
            let what = format!("{list:?} of {cost_ms} ms each to {}", named(*nodes));
            let pace = if *is_waiting { "after each verdict, within" } else { "every" };
            events.push((*begin_ms, format!("{keys} keys post {what} {pace} {every_ms} ms, {rounds}")));
        }
        events.extend(self.redefined_ms.map(|at_ms| (at_ms, "all families get new definitions".into())));
        if self.message_us > 0 {
            events.push((0, format!("a node needs {} microseconds for each message", self.message_us)));
        }
        if network.duplicate_permille > 0 {
            events.push((0, format!("{} arrive twice", share(network.duplicate_permille))));
        }
        if network.bad != network.calm {
            events.push((network.begin_ms, format!("messages take {}", delay(&network.bad))));
        }
        if network.loss_permille > 0 {
            events.push((network.begin_ms, format!("{} are lost", share(network.loss_permille))));
        }
        for cut in &network.cuts {
            let from = named(cut.from);
            let to = named(cut.to);
            let lasts_ms = cut.end_ms.saturating_sub(cut.begin_ms);
            events
                .push((cut.begin_ms, format!("messages from {from} to {to} are dropped for {lasts_ms} ms")));
        }
        for (name, clock) in names.iter().zip(&self.clocks) {
            events.extend(clock_errors(name, clock));
        }
        for role in &self.cast {
            events.push((
                role.begin_ms,
                format!("{} becomes faulty: {}", names[role.node], role.casting.name()),
            ));
        }
        for mishap in &self.mishaps {
            events.push((mishap.at_ms, format!("{} {}", names[mishap.node], happens(mishap))));
        }
        events.extend(self.limits.iter().flat_map(|limits| limits_events(limits, &names)));
        events.extend(self.membership_events(named));
        events
    }

    fn membership_events(&self, named: impl Fn(u64) -> String) -> Vec<(u64, String)> {
        let plan = &self.membership;
        let mut events =
            Vec::from_iter((plan.dead != 0).then(|| (0, format!("{} never starts", named(plan.dead)))));
        for (epoch, PlannedChange { at_ms, roster }) in (0..).zip(&plan.changes) {
            let next = epoch + 1;
            let nodes = named(roster.nodes());
            let rule = roster.rule;
            events.push((*at_ms, format!("members agree on epoch {next}: {nodes}, quorum by {rule:?}")));
            for BoundaryFault { moment, delay_ms, harm, .. } in
                plan.faults.iter().filter(|it| it.epoch == epoch)
            {
                let harm = match *harm {
                    Harm::Node { node, trouble, down_ms } => format!(
                        "{} {}",
                        named(1 << node),
                        happens(&Mishap { at_ms: 0, node, trouble, down_ms })
                    ),
                    Harm::Cut { from, to, lasts_ms } => {
                        format!(
                            "messages from {} to {} are dropped for {lasts_ms} ms",
                            named(from),
                            named(to)
                        )
                    }
                    Harm::Rollback { offset } => format!("rollback to {offset:+} blocks from the boundary"),
                };
                events.push((*at_ms, format!("  {delay_ms} ms after {moment:?}: {harm}")));
            }
        }
        events
    }
}

fn limits_events(
    Limits { nodes, room_kib, imports, outage, situation }: &Limits,
    names: &[String],
) -> Vec<(u64, String)> {
    let mut events = vec![(0, format!("the pools have {room_kib} KiB"))];
    for (name, LimitedNode { up_kbit, down_kbit, delay_ms, manner }) in names.iter().zip(nodes) {
        events.push((
            0,
            format!("{name} has {up_kbit} kbit/s up, {down_kbit} down and {delay_ms} ms; {manner:?}"),
        ));
    }
    events.extend(
        situation.map(|it| (0, format!("the capacity is {} bytes/s, for {} ms", it.capacity, it.end_ms))),
    );
    events.extend(outage.map(|it| {
        (it.begin_ms, format!("the lines of the nodes {:#b} stall until {} ms", it.nodes, it.end_ms))
    }));
    for Import { node, again, begin_ms, every_ms, rounds, large, kib, small, is_chained, is_rejected } in
        imports
    {
        let to =
            names[*node].clone() + &again.map_or(String::new(), |again| format!(" and {}", names[again]));
        let what = format!("a list of {large} batches of {kib} KiB and then {small} small ones");
        let chained = if *is_chained { "; each depends on the last" } else { "" };
        let rejected = if *is_rejected { "; all are invalid" } else { "" };
        events.push((
            *begin_ms,
            format!("a client posts {what} to {to}, {rounds} times, {every_ms} ms apart{chained}{rejected}"),
        ));
    }
    events
}

fn share(permille: u64) -> String {
    format!("{permille} of 1,000 messages")
}

fn load(load: &Load) -> String {
    let Load { batches, every_ms, reach_permille, is_gossiped } = load;
    let forwarded = if *is_gossiped { "" } else { "; nodes do not forward batches" };
    format!(
        "{batches} batches, up to {every_ms} ms apart, each to {reach_permille} of 1,000 nodes{forwarded}"
    )
}

fn slowness(slowness: &Slowness) -> String {
    let Slowness { sync_ms, slow_permille, slow_sync_ms, execution_ms, chain_sync_ms } = slowness;
    let slow = match slow_permille {
        0 => String::new(),
        _ => {
            format!("; {slow_permille} in 1,000 executions and vote store syncs take up to {slow_sync_ms} ms")
        }
    };
    format!(
        "votes are synced within {sync_ms} ms; blocks are executed within {execution_ms} ms and synced within \
         {chain_sync_ms} ms{slow}"
    )
}

fn delay(delay: &Delay) -> String {
    let Delay { least_ms, usual_ms, slow_permille, most_ms } = delay;
    let slow = match slow_permille {
        0 => String::new(),
        _ => format!(", {} up to {most_ms} ms", share(*slow_permille)),
    };
    format!("{least_ms} to {usual_ms} ms{slow}")
}

fn clock_errors(name: &str, clock: &ClockPlan) -> Vec<(u64, String)> {
    let first = Some((0, clock.skew_ms)).filter(|(_, error_ms)| *error_ms != 0);
    let errors = first.into_iter().chain(clock.jumps.iter().copied());
    let error = |(at_ms, error_ms)| (at_ms, format!("the clock of {name} is {error_ms} ms ahead"));
    let drift =
        (clock.rate_ppm != 0).then(|| (0, format!("the clock of {name} runs {} ppm fast", clock.rate_ppm)));
    errors.map(error).chain(drift).collect()
}

/// Describes a node fault as a phrase that follows the node's name.
fn happens(mishap: &Mishap) -> String {
    let down_ms = mishap.down_ms;
    match mishap.trouble {
        Trouble::Killed => format!("is killed, down for {down_ms} ms"),
        Trouble::PowerLost => format!("loses power, down for {down_ms} ms"),
        Trouble::NoRoom => "finds its disk full at its next write".into(),
        Trouble::SyncFails => "hits an I/O error at its next sync".into(),
        Trouble::BitFlips => format!("suffers a bit flip in a record and loses power, down for {down_ms} ms"),
        Trouble::Copied => "has its files copied while it runs".into(),
        Trouble::CopiedAtRest => format!("is stopped and has its files copied, down for {down_ms} ms"),
        Trouble::Restored => format!("has its files restored from the copy, down for {down_ms} ms"),
        Trouble::RestoredWithKeys => {
            format!("has its files and keys restored from the copy, down for {down_ms} ms")
        }
        Trouble::Moved => format!("moves to another machine with all its files, down for {down_ms} ms"),
        Trouble::VotesRestored => format!("has its vote store restored from the copy, down for {down_ms} ms"),
        Trouble::BlocksRestored => {
            format!("has its block store restored from the copy, down for {down_ms} ms")
        }
        Trouble::RestoredElsewhere => {
            format!("is restored onto a new machine from the copy, down for {down_ms} ms")
        }
        Trouble::MachineRolledBack => {
            format!("has its whole machine rolled back to the copy, down for {down_ms} ms")
        }
        Trouble::Destroyed => "is gone for good".to_owned(),
        Trouble::FileLost => format!("is killed and loses `vote-generation`, down for {down_ms} ms"),
    }
}
