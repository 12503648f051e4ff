//! Chooses steps at random. A seed gives the same steps as long as the nodes react in the same way.

use tests::random::Random;

use super::fleet::Fleet;
use super::step::{Action, Feature, Features, Keys, Nodes, Scenario, Step, Way};

/// A node that no peer can serve says so after 30 s, and one whose peer has a full disk may take as long.
const SLOW: [Feature; 3] = [Feature::Pruning, Feature::Snapshots, Feature::Disks];

/// A scenario without steps. It has [`SLOW`] features only if the administrator `has_time`.
pub(super) fn network(random: &mut Random, has_time: bool) -> Scenario {
    let founders = pick(random, &[1, 1, 2, 3, 4, 4, 4, 4]);
    let offered = Feature::WORDS.into_iter().map(|it| it.0).filter(|it| has_time || !SLOW.contains(it));
    let mut features: Features = offered.filter(|_| random.once_in(2)).collect();
    if features.contains(&Feature::Pruning) {
        features.insert(Feature::SmallFiles);
    }
    Scenario { name: String::new(), founders, features, steps: Vec::new() }
}

/// A few steps that belong together, such as stop, restore and start. Steps that were drawn one by one would rarely
/// get that far. The rules may forbid some of them.
pub(super) fn chore(random: &mut Random, fleet: &Fleet) -> Vec<Step> {
    let none = Nodes::new();
    if fleet.sound() != fleet.members && random.once_in(3) {
        return vec![Action::Mend.on(&none)];
    }
    let features = Vec::from_iter(fleet.outfit.features.iter().copied());
    if random.index(features.len() + 5) < features.len() {
        let feature = pick(random, &features);
        return chore_for(random, fleet, feature);
    }
    let (nodes, one) = (some_of(random, &fleet.members), one_of(random, &fleet.members));
    let way = pick(random, &Way::ALL);
    let by_hand = pick(random, &[Way::Loop, Way::MdbDump, Way::DgtDump, Way::Cp]);
    match random.below(0..20) {
        0..4 => back_up(random, fleet, way),
        4..10 => restore(random, fleet),
        10 => while_down(random, &nodes, []),
        11 => {
            let delete = pick(random, &[Action::Empty, Action::Wipe]);
            while_down(random, &nodes, [delete])
        }
        12 => while_down(random, &nodes, [Action::Reload(by_hand)]),
        13 => while_down(random, &nodes, [Action::Move(by_hand)]),
        14 | 15 => {
            let first = fleet.machines.keys().last().unwrap() + 1;
            vec![Action::Add.on(&(first..first + pick(random, &[1, 1, 2, 3])).collect())]
        }
        16 => vec![Action::Remove.on(&one)],
        17 => vec![Action::Rotate.on(&one)],
        18 => {
            let roll_back = Action::RollBack(random.index(fleet.landmarks.len())).on(&none);
            vec![Action::Stop.on(&fleet.members), roll_back, Action::Mend.on(&none)]
        }
        _ => vec![Action::Start.on(&(&nodes - &fleet.running()))],
    }
}

fn chore_for(random: &mut Random, fleet: &Fleet, feature: Feature) -> Vec<Step> {
    let (nodes, one) = (some_of(random, &fleet.members), one_of(random, &fleet.members));
    let none = Nodes::new();
    match feature {
        Feature::Private => {
            let [key, other] = [(); 2].map(|()| format!("deal{}", random.below(0..3)));
            let erase = pick(random, &[Action::Put(other.clone()), Action::Delete(other)]);
            let steps = [Action::Put(key).on(&one), erase.on(&one), Action::Purge.on(&nodes)];
            steps[..=random.index(steps.len())].into()
        }
        Feature::Contract => vec![Action::Call.on(&one)],
        Feature::Owners => {
            vec![Action::ReplaceKey.on(&one), Action::Count.on(&one_of(random, &fleet.members))]
        }
        // Only the recipe brings tokens and certificates back.
        Feature::Login => {
            let name = new_name(random);
            let keep = Action::BackUp(name.clone(), Way::Recipe).on(&nodes);
            [vec![keep], while_down(random, &nodes, [Action::Restore(name)])].concat()
        }
        Feature::Agent => vec![Action::RestartAgent.on(&none)],
        Feature::KeepVersions | Feature::SmallFiles => vec![Action::Fill.on(&none)],
        Feature::Pruning => {
            let dump = Action::BackUp(new_name(random), Way::Loop);
            let actions = pick(random, &[vec![Action::Prune], vec![dump, Action::Prune, Action::PutBack]]);
            [vec![Action::Fill.on(&none), Action::Archive.on(&none)], while_down(random, &nodes, actions)]
                .concat()
        }
        Feature::Snapshots if random.once_in(3) => vec![Action::SaveSnapshot.on(&nodes)],
        Feature::Snapshots => {
            let install = pick(random, &[Action::Install, Action::Install, Action::InstallSaved]);
            let empty = random.once_in(2).then_some(Action::Empty);
            while_down(random, &one, empty.into_iter().chain([install]))
        }
        Feature::Archive => vec![Action::Archive.on(&none)],
        Feature::Replica => vec![Action::Follow.on(&none)],
        Feature::Disks => vec![Action::FillDisk.on(&nodes)],
    }
}

fn new_name(random: &mut Random) -> String {
    format!("copy{}", random.below(0..100_000))
}

/// Saves data and keys under one name.
fn back_up(random: &mut Random, fleet: &Fleet, way: Way) -> Vec<Step> {
    let nodes = if random.once_in(3) { some_of(random, &fleet.members) } else { fleet.members.clone() };
    let name = new_name(random);
    let keys = pick(random, &[Keys::All, Keys::Careful]);
    let actions = [Action::BackUp(name.clone(), way), Action::SaveKeys(name, keys)];
    match way.is_set() && random.once_in(2) {
        true => actions.map(|action| action.on(&nodes)).into(),
        false => while_down(random, &nodes, actions),
    }
}

/// Restores data, keys or both, which need not be of the same age.
fn restore(random: &mut Random, fleet: &Fleet) -> Vec<Step> {
    if fleet.copies.is_empty() {
        return Vec::new();
    }
    let [copy, other] = [(); 2].map(|()| pick(random, &fleet.copies));
    let nodes = some_of(random, &(&copy.nodes & &fleet.members));
    let (data, keys) = (Action::Restore(copy.name.clone()), Action::RestoreKeys(copy.name));
    let actions = match random.below(0..10) {
        0 | 1 => vec![data],
        2..5 => vec![data, keys],
        5 => vec![data, Action::RestoreKeys(other.name)],
        6 => vec![Action::Empty, keys],
        7 | 8 => vec![Action::Wipe, data],
        _ => vec![Action::Empty, keys, Action::Join],
    };
    while_down(random, &nodes, actions)
}

/// Stops or kills nodes, acts on them, and usually remembers to start them.
fn while_down(random: &mut Random, nodes: &Nodes, actions: impl IntoIterator<Item = Action>) -> Vec<Step> {
    let stop = if random.once_in(3) { Action::Kill } else { Action::Stop };
    let start = (!random.once_in(5)).then_some(Action::Start);
    [stop].into_iter().chain(actions).chain(start).map(|action| action.on(nodes)).collect()
}

/// One node, all but one, all, or any number of them.
fn some_of(random: &mut Random, nodes: &Nodes) -> Nodes {
    let any = random.index(nodes.len() + 1);
    let count = pick(random, &[1, 1, any, nodes.len().saturating_sub(1), nodes.len()]).max(1);
    let mut shuffled = Vec::from_iter(nodes.iter().copied());
    shuffled.sort_by_cached_key(|_| random.draw());
    shuffled.into_iter().take(count).collect()
}

fn one_of(random: &mut Random, nodes: &Nodes) -> Nodes {
    [pick(random, &Vec::from_iter(nodes.iter().copied()))].into()
}

fn pick<T: Clone>(random: &mut Random, choices: &[T]) -> T {
    choices[random.index(choices.len())].clone()
}
