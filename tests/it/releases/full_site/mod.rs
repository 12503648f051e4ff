//! Upgrades the full site of the previous release. Its users keep that release's commands and libraries, and write all
//! the time.

mod back_office;

mod long {
    use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

    use parking_lot::FairMutex;
    use tests::binary;
    use tests::full_site::{Company, DEALS, FullSite};
    use tests::load::key;
    use tests::released::{PREVIOUS, Released};
    use tests::user::{assert_says, assert_says_all};
    use tests::wait::until;

    use super::back_office::BackOffice;

    const COIN: &str = r#"name = "DEC"
total = 100000
decimals = 2
foundation_share = 0
minting_share = 0
burns = 0
limit = 0
spend_period = 0
admin = "id.pub"
consortium = "consortium.pub"
issuers = { needed = 1, members = ["id.pub"] }
signers = { needed = 1, members = ["id.pub"] }
"#;

    /// The users of the three holders take turns.
    struct Load<'a> {
        site: &'a FullSite,
        /// The company whose node is restarting. It is locked during a round.
        away: FairMutex<Option<&'static str>>,
        rounds: AtomicUsize,
        is_over: AtomicBool,
    }

    impl Load<'_> {
        fn run(&self) {
            for company in self.site.companies()[..3].iter().cycle() {
                let away = self.away.lock();
                if self.is_over.load(Ordering::SeqCst) {
                    return;
                }
                if *away != Some(company.name()) {
                    let round = self.rounds.load(Ordering::SeqCst);
                    company.user().ok(&format!(
                        "dgt container put tills id={round}
                         dgt contract call board '\"{round}\"' --idempotency-key round-{round}
                         dgt dec send consortium.pub 1 --tid round-{round}
                         dgt container put deals id=R-{round} terms=of-round-{round} --copies 2 --wait 120"
                    ));
                    self.rounds.fetch_add(1, Ordering::SeqCst);
                }
            }
        }

        /// Waits until each holder has written once more.
        fn go_on(&self) {
            let rounds = || self.rounds.load(Ordering::SeqCst);
            let enough = rounds() + 3;
            until("the users write", rounds, |rounds| *rounds >= enough);
        }

        fn switch_all_to(&self, release: Option<Released>, office: &mut BackOffice) {
            for company in self.site.companies() {
                company.user().wait_for("dgt healthcheck --spare && echo spared", "spared");
                *self.away.lock() = Some(company.name());
                company.switch_to(release);
                *self.away.lock() = None;
                self.go_on();
                office.go_on();
            }
            office.switch_to(release);
            office.go_on();
        }
    }

    /// Gives each holder a user who may write to `tills` and `deals`, and has coins.
    fn hire_tellers(site: &FullSite) {
        let holders = &site.companies()[..3];
        let by = |company: &Company, command: &str| {
            company.user().ok(&format!("{command} --key {}/admin.priv", company.name()));
            site.wait_same_head();
        };
        let consortium = key(ledger_types::signature::Curve::Ed25519, "consortium").public_key();
        for company in holders {
            let (user, name) = (company.user(), company.name());
            user.save("coin.toml", COIN);
            user.save("id.pub", site.alpha.user().read("alpha/admin.pub"));
            user.save("consortium.pub", consortium.to_string());
            by(company, "dgt dec emission coin.toml");
            by(
                company,
                &format!(
                    "dgt member request {name} teller-7 > request; dgt member enrol request --role teller"
                ),
            );
        }
        for company in holders {
            let teller = company.user().read(".dgt/keys/default.pub");
            by(
                &site.alpha,
                &format!(
                    "dgt dec payout sale 10000 --to $(dgt dec account id {teller}) --tid {}",
                    company.name()
                ),
            );
        }
        by(&site.alpha, "dgt container create tills 'id LONG PRIMARY KEY' --writer 'member:*:teller'");
        by(&site.alpha, "dgt container alter deals --writer 'member:*:teller'");
    }

    /// Alpha's teller rejects an id, pays a run and writes a row with a key. Retries with today's commands change nothing.
    fn retry_across_releases(site: &FullSite) {
        let released = site.alpha.user().clone().using(&PREVIOUS.dgt());
        let teller = site.alpha.user().clone().using(binary::dgt());
        teller.ok("dgt keygen ann --key-dir .; dgt keygen bob --key-dir .");
        teller.save("wages.csv", "to,amount,id\nann.pub,7,wage-1\nbob.pub,11,wage-2\n");
        assert_eq!(released.json("dgt dec reject mistake --reason 'wrong payee'")["void"], true);
        for (user, outcome) in [(&released, "committed"), (&teller, "already_done")] {
            for write in [
                "dgt dec run wages.csv --tid wages",
                "dgt container put tills id=-1 --idempotency-key opening",
            ] {
                assert_eq!(user.json(write)["outcome"], outcome, "{write}");
            }
        }

        teller.fails("dgt dec send ann.pub 7 --tid mistake");
        assert_says(&teller.ok("dgt dec send ann.pub 7 --tid wage-1"), "already paid");
        assert_eq!(teller.ok("dgt dec balance ann.pub; dgt dec balance bob.pub"), "7\n11\n");
    }

    #[test]
    #[ignore = "needs the previous release, OpenSSL, ssh-agent, nginx, PostgreSQL, Python and Node.js"]
    fn it_is_upgraded_goes_back_and_is_upgraded_again() {
        let site = &FullSite::start_with(PREVIOUS);
        let FullSite { alpha, beta, gamma, .. } = site;
        hire_tellers(site);
        let mut office = BackOffice::open(site);
        let from = alpha.client().head().unwrap().block_num.0;
        let load = Load { site, away: FairMutex::new(None), rounds: 0.into(), is_over: false.into() };
        std::thread::scope(|scope| {
            scope.spawn(|| load.run());
            let upgrading = scope.spawn(|| {
                for release in [None, Some(PREVIOUS), None] {
                    load.switch_all_to(release, &mut office);
                }
                retry_across_releases(site);
                // The back office may have open orders.
                let replace =
                    "dgt member replace-key alpha/second.priv --key alpha/admin.priv || test $? = 5";
                assert_says(&alpha.user().clone().using(binary::dgt()).ok(replace), "applied");
                load.go_on();
                office.go_on();
            });
            let upgraded = upgrading.join();
            load.is_over.store(true, Ordering::SeqCst);
            upgraded.unwrap();
        });

        let rounds = load.rounds.into_inner();
        println!("{rounds} rounds of four writes");
        let payments = office.stop_paying();
        println!("{payments} payments by the back office");
        site.wait_same_head();
        office.check_balances();
        let replica = office.close(&alpha.client().head().unwrap().id.to_string(), payments);
        site.wait_same_head();
        let auditor = alpha.user().clone().using(binary::dgt());
        assert_eq!(auditor.ok("dgt dec balance consortium.pub"), format!("{rounds}\n"));
        auditor.ok("dgt dec supply --check");
        for holder in [alpha, beta, gamma] {
            let values = Vec::from_iter((0..rounds).map(|round| format!("of-round-{round},ok")));
            let words = Vec::from_iter(values.iter().map(String::as_str).chain(DEALS.map(|deal| deal.1)));
            let read = "dgt container rows deals --private --complete -F csv";
            assert_says_all(&holder.user().wait_for(read, words[rounds - 1]), &words);
        }
        site.stop_all();
        let digests = site.companies().map(|company| {
            let user = company.user().clone().using(binary::dgt());
            user.ok("dgt verify");
            user.ok(&format!("cd node; dgt digest data --from {from} --state"))
        });
        assert!(digests.iter().all(|it| *it == digests[0]) && !digests[0].is_empty(), "{digests:#?}");
        let script = format!("cd '{}'; dgt digest data --from {from} --state", replica.path().display());
        assert_eq!(replica.user().ok(&script), digests[0]);
    }
}
