//! Each node records, day by day, how the validators have served.

use std::collections::BTreeMap;

use tests::load::batch;
use tests::testnet::Testnet;
use tests::wait::until;

/// A node's sums over all days, by the validator's name and the field.
#[derive(Debug)]
struct Record(BTreeMap<(String, String), u64>);

impl Record {
    fn of(network: &Testnet, node: usize) -> Self {
        let yesterday = &dgt::clock::utc(tests::wait::now_ms() - 86_400_000)[..10];
        let usage = network.client(node).get(&format!("/usage?from={yesterday}"));
        let mut sums = BTreeMap::new();
        for day in usage["data"]["validators"].as_array().unwrap() {
            for (field, count) in day["service"].as_object().unwrap() {
                let key = (day["name"].as_str().unwrap().to_owned(), field.clone());
                *sums.entry(key).or_default() += count.as_u64().unwrap();
            }
        }
        Self(sums)
    }

    fn get(&self, validator: &str, field: &str) -> u64 {
        self.0.get(&(validator.to_owned(), field.to_owned())).copied().unwrap_or(0)
    }

    fn assert_healthy(&self, validator: &str) {
        let faults = ["lost_views", "missed_views", "unlinked_ms"].map(|field| self.get(validator, field));
        assert!(faults == [0; 3] && self.get(validator, "led_views") > 0, "{validator}: {self:?}");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "timed; mostly idle"]
    fn an_outage_is_recorded_across_a_restart_and_blames_nobody_else() {
        let mut network = Testnet::start(1, 4);
        let mut batches = (0..).map(|number| batch(&format!("b{number}")));
        let mut write_until =
            |network: &Testnet, node: usize, what: &str, is_done: &dyn Fn(&Record) -> bool| {
                let write = || {
                    network.commit(0, &batches.next().unwrap());
                    Record::of(network, node)
                };
                until(what, write, is_done)
            };
        let names = ["c1-1", "c1-2", "c1-3", "c1-4"];
        let have_all_led = |record: &Record| names.iter().all(|name| record.get(name, "led_views") > 1);
        let healthy = write_until(&network, 0, "all have led", &have_all_led);
        names.iter().for_each(|name| healthy.assert_healthy(name));

        network.stop(3);
        let before = write_until(&network, 0, "the outage is recorded", &|record| {
            ["lost_views", "missed_views", "unlinked_ms"].iter().all(|field| record.get("c1-4", field) > 0)
        });
        network.start_node(3);
        let observed = Record::of(&network, 3).get("c1-1", "observed_views");
        let returned = write_until(&network, 3, "the returned node observes", &|record| {
            record.get("c1-1", "observed_views") > observed + 4
        });
        names[..3].iter().for_each(|name| returned.assert_healthy(name));

        network.stop(0);
        network.start_node(0);
        let after = Record::of(&network, 0);
        assert!(before.0.iter().all(|(key, count)| after.0[key] >= *count), "{before:?} {after:?}");
        names[..3].iter().for_each(|name| after.assert_healthy(name));
        assert!(returned.get("c1-1", "observed_ms") > 0);
        assert!(after.get("c1-4", "unlinked_ms") < after.get("c1-4", "observed_ms"));
    }
}
