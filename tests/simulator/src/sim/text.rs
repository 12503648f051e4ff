//! Serializes scenarios, so that a scenario can be replayed even after a code change alters what its seed generates.

use std::str::FromStr;

use super::clients::{Client, PROBE};
use super::roster::Roster;
use super::scenario::{Model, Scenario, Trouble};
use crate::byzantine::Casting;

impl Scenario {
    /// Serializes the scenario as a single line of JSON.
    pub fn to_text(&self) -> String {
        serde_json::to_string(self).expect("a scenario always serializes")
    }

    /// Checks that the scenario is consistent, and that a correct implementation can be expected to pass it.
    pub(super) fn check(&self) -> Result<(), String> {
        let size = self.size();
        if size > 64 {
            return Err("at most 64 nodes can be simulated".into());
        }
        let named = self.troubles().map(|(node, _)| node).chain(self.cast.iter().map(|it| it.node));
        if self.clocks.len() != size || named.into_iter().any(|node| node >= size) {
            return Err(format!(
                "`clocks`, `mishaps` or `cast` is inconsistent with a network of {size} nodes"
            ));
        }
        self.check_committees()?;
        self.check_limits()?;
        let has_forger = self.cast.iter().any(|role| role.casting == Casting::RecordForger);
        if (self.external.is_some() || has_forger) && self.timing.processor_ms == 0 {
            return Err("external families and forged records need `processor_ms`".into());
        }
        if self.clients.len() > PROBE || !self.clients.iter().all(Client::is_valid) {
            return Err("there are too many clients, or one has too many keys or an odd cost".into());
        }
        let mut callees = self.clients.iter().flat_map(|client| &client.list);
        if self.external.is_none() && callees.any(|callee| !callee.families().is_empty()) {
            return Err("a client of an external family needs `external`".into());
        }
        if self.model != Model::Beyond && !self.is_safe() {
            return Err(format!("more faulty validators than {} allows", self.model.name()));
        }
        if self.drill.is_some() && !self.suits_drill() {
            return Err(
                "a drill allows at most 8 nodes, and a quorum must remain when any one node is down".into()
            );
        }
        // A node that is restored from a copy taken while it was running cannot detect at startup that its files are
        // out of date.
        let is_hot = |node| self.mishaps.iter().any(|it| it.node == node && it.trouble == Trouble::Copied);
        if (0..size).any(|node| is_hot(node) && self.liars() >> node & 1 == 0) {
            return Err("a running honest node's files may be copied only for a machine rollback".into());
        }
        Ok(())
    }

    fn check_committees(&self) -> Result<(), String> {
        let rosters = self.rosters();
        let seats = || rosters.iter().flat_map(Roster::seats);
        if seats().any(|(_, seat)| seat.node >= self.size()) {
            return Err(format!("`changes` refers to an unknown node: there are only {} nodes", self.size()));
        }
        let places = self.places();
        if seats().any(|(place, seat)| places[seat.node] != place) {
            return Err("a node must have the same place in every committee".into());
        }
        if self.has_changes() && self.model == Model::Beyond {
            return Err("committee changes require a model that stays within the fault bounds".into());
        }
        rosters.iter().try_for_each(|roster| {
            roster.topology(self.signatures).map(drop).map_err(|error| error.to_string())
        })
    }
}

impl FromStr for Scenario {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let scenario: Self = serde_json::from_str(text).map_err(|error| error.to_string())?;
        scenario.check()?;
        Ok(scenario)
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Family, Model, Role, Scenario, Share};

    #[test]
    fn every_drawn_scenario_can_be_read_from_its_text() {
        for seed in 0..4_000 {
            let family = Family { changes: seed >= 2_000, links: Share::Drawn, ..Family::default() };
            let scenario = Scenario::draw(seed, &family);
            assert_eq!(scenario.to_text().parse(), Ok(scenario), "seed {seed}");
        }
    }

    #[test]
    fn scenarios_that_a_correct_network_may_fail_are_refused() {
        let family = Family { shape: Some(vec![4]), model: Some(Model::M1), ..Family::calm() };
        let scenario = Scenario::draw(0, &family);
        let second = Role { node: 3 - scenario.cast[0].node, ..scenario.cast[0].clone() };
        let crowded = Scenario { cast: vec![scenario.cast[0].clone(), second], ..scenario.clone() };
        let refused = Err("more faulty validators than m1 allows".into());
        assert_eq!(crowded.to_text().parse::<Scenario>(), refused);
        let narrow = Scenario { shape: vec![3], ..scenario };
        let refused = Err("`clocks`, `mishaps` or `cast` is inconsistent with a network of 3 nodes".into());
        assert_eq!(narrow.to_text().parse::<Scenario>(), refused);
    }
}
