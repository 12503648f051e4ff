//! Removes parts of a scenario while keeping the rest consistent.

use std::ops::Range;

use super::membership::Membership;
use super::scenario::Scenario;

impl Scenario {
    /// Ends all faults no later than `end_ms`, and drops the faults planned for later.
    pub(super) fn heal_by(&mut self, end_ms: u64) {
        self.heal_ms = self.heal_ms.min(end_ms);
        self.mishaps.retain(|mishap| mishap.at_ms < end_ms);
        self.network.begin_ms = self.network.begin_ms.min(end_ms);
        self.network.cuts.retain(|cut| cut.begin_ms < end_ms);
        self.cast.retain(|role| role.begin_ms < end_ms);
        // Later clock jumps are not dropped, because some of them correct the clock when the faults end. Move them to
        // `end_ms` instead.
        for (at_ms, _) in self.clocks.iter_mut().flat_map(|clock| &mut clock.jumps) {
            *at_ms = end_ms.min(*at_ms);
        }
    }

    pub(super) fn remove_clusters(&mut self, range: Range<usize>) {
        let first: usize = self.shape[..range.start].iter().sum();
        let count: usize = self.shape[range].iter().sum();
        self.remove_nodes(first..first + count);
    }

    /// Removes nodes and their planned faults, and renumbers the remaining nodes.
    pub(super) fn remove_nodes(&mut self, range: Range<usize>) {
        // Later committees are derived from the first one, so remove nodes only if no committee changes are planned.
        if self.membership == Membership::default() {
            range.rev().for_each(|node| self.remove_node(node));
        }
    }

    fn remove_node(&mut self, node: usize) {
        let mut end = 0;
        let cluster = self.shape.iter_mut().find(|size| {
            end += **size;
            node < end
        });
        *cluster.expect("every node should belong to a cluster") -= 1;
        self.shape.retain(|size| *size > 0);
        self.clocks.remove(node);
        self.mishaps.retain(|mishap| mishap.node != node);
        self.cast.retain(|role| role.node != node);
        let planned = self.mishaps.iter_mut().map(|mishap| &mut mishap.node);
        for other in planned.chain(self.cast.iter_mut().map(|role| &mut role.node)) {
            *other -= usize::from(*other > node);
        }
        for fault in self.external.iter_mut().flat_map(|external| &mut external.faults) {
            fault.nodes = without_bit(fault.nodes, node);
        }
        for client in &mut self.clients {
            client.nodes = without_bit(client.nodes, node);
        }
        if let Some(limits) = &mut self.limits {
            limits.nodes.remove(node);
            limits.imports.retain(|import| import.node != node);
            for import in &mut limits.imports {
                import.node -= usize::from(import.node > node);
                import.again = import.again.filter(|it| *it != node).map(|it| it - usize::from(it > node));
            }
        }
        if let Some(bad) = &mut self.arbitrators {
            bad.nodes = without_bit(bad.nodes, node);
        }
        for cut in &mut self.network.cuts {
            (cut.from, cut.to) = (without_bit(cut.from, node), without_bit(cut.to, node));
        }
    }
}

/// Removes one bit and moves the higher ones down.
fn without_bit(set: u64, bit: usize) -> u64 {
    let lower = (1 << bit) - 1;
    set & lower | set >> 1 & !lower
}

#[cfg(test)]
mod tests {
    use super::super::network::Cut;
    use super::super::scenario::{Mishap, Trouble};
    use super::super::{Family, Scenario};

    #[test]
    fn the_nodes_after_a_removed_one_keep_their_faults() {
        let family = Family { shape: Some(vec![1, 4, 2]), ..Family::calm() };
        let mut scenario = Scenario::draw(0, &family);
        let mishap = |node| Mishap { at_ms: 10, node, trouble: Trouble::Killed, down_ms: 5 };
        let cut = |from, to| Cut { from, to, begin_ms: 10, end_ms: 20 };
        scenario.mishaps = vec![mishap(1), mishap(2), mishap(6)];
        scenario.network.cuts = vec![cut(0b100_0110, 0b011_1001)];
        let mut expected = scenario.clone();
        scenario.remove_nodes(2..3);
        expected.shape = vec![1, 3, 2];
        expected.clocks.remove(2);
        expected.mishaps = vec![mishap(1), mishap(5)];
        expected.network.cuts = vec![cut(0b10_0010, 0b01_1101)];
        assert_eq!(scenario, expected);
        scenario.remove_clusters(0..2);
        assert_eq!((scenario.shape, scenario.mishaps), (vec![2], vec![mishap(1)]));
        assert_eq!(scenario.network.cuts, vec![cut(0b10, 0b01)]);
    }
}
