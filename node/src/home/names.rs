//! The two names of a validator: its id, such as `c1-2`, and its name in the network file.

use ledger_types::{Topology, ValidatorId};

/// Finds a validator by id or name. If the text is one validator's id and another's name, the id wins.
pub fn find(topology: &Topology, name: &str) -> Option<ValidatorId> {
    let mut validators = topology.validators();
    let at = validators.find(|(id, _)| id.to_string() == name);
    at.or_else(|| topology.validators().find(|(_, validator)| validator.name == name)).map(|(id, _)| id)
}

/// A validator as people should see it: `a2 (place c1-2)`, or only the name if the two are the same. The name comes
/// first, because commands take the name, and one validator's place may be another's name.
pub fn with_place(name: &str, place: &str) -> String {
    match name == place {
        true => place.to_owned(),
        false => format!("{} (place {place})", name.escape_debug()),
    }
}

/// [`with_place`] for a validator of `topology`.
pub fn both(topology: &Topology, id: ValidatorId) -> String {
    let place = id.to_string();
    with_place(topology.validator(id).map_or(&place, |validator| &validator.name), &place)
}

/// [`both`] for several validators, separated by commas.
pub fn list(topology: &Topology, ids: impl Iterator<Item = ValidatorId>) -> String {
    ids.map(|id| both(topology, id)).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use ledger_types::topology::{Cluster, NetKey, Validator};
    use ledger_types::{Topology, ValidatorId, VoteKey};

    use super::{both, find};

    fn named(names: &[&str]) -> Topology {
        let validator = |(index, name): (u8, &&str)| Validator {
            name: (*name).to_owned(),
            vote_key: VoteKey([index; 32]),
            net_key: NetKey([100 + index; 32]),
            delegate: true,
        };
        let validators = (1u8..).zip(names).map(validator).collect();
        Topology::new(vec![Cluster { name: "a".to_owned(), validators }]).unwrap()
    }

    #[test]
    fn a_validator_is_found_by_id_and_by_name() {
        let topology = named(&["a1", "a2", "c1-1"]);
        let id = |node| ValidatorId { cluster: 0, node };
        assert_eq!([find(&topology, "a2"), find(&topology, "c1-2")], [Some(id(1)); 2]);
        assert_eq!(find(&topology, "c1-1"), Some(id(0)), "an id must take precedence over a name");
        assert_eq!([find(&topology, "a9"), find(&topology, "c1-9"), find(&topology, "")], [None; 3]);
        assert_eq!(
            [both(&topology, id(1)), both(&topology, id(2))],
            ["a2 (place c1-2)", "c1-1 (place c1-3)"]
        );
        assert_eq!(both(&named(&["c1-1"]), id(0)), "c1-1");
    }
}
