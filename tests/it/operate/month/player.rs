//! Gives each request to the model and to a client, and fails if their outcomes differ.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use tests::key_service::KeyService;
use tests::random::Random;

use super::clients::{Attempt, Clients, Reply, Via};
use super::coverage::Coverage;
use super::founding;
use super::model::{Model, WEEK};
use super::request::{Action, COMPANIES, Company, HOLDERS, Job, Outcome, Person, Request, Write};
use super::site::Site;

const TIMEOUT_SECONDS: u64 = 30;
/// For an attempt that is expected to fail, so that the client soon gives up.
const SHORT_TIMEOUT_SECONDS: u64 = 2;
const MOST_ATTEMPTS: usize = 8;

/// What is killed during a request.
#[derive(Clone, Copy, Debug)]
pub(super) enum Victim {
    Node(Company),
    /// The gateway of makers and clerks. It is restarted at once.
    Gateway,
}

/// A request that somebody may send again.
#[derive(Clone)]
pub(super) struct Sent {
    /// The kind of business that it belongs to.
    pub(super) topic: &'static str,
    pub(super) request: Request,
    pub(super) at: Timestamp,
}

pub(super) struct Player {
    pub(super) clients: Clients,
    pub(super) site: Site,
    pub(super) model: Model,
    pub(super) random: Random,
    pub(super) coverage: Coverage,
    pub(super) sent: Vec<Sent>,
    /// The company whose job runs wild today. Its staff only pay.
    pub(super) wild: Option<Company>,
    /// The clients take turns with each kind of request and each outcome, so every client meets every outcome.
    turns: BTreeMap<(&'static str, &'static str, Outcome), usize>,
    ids: u64,
}

impl Player {
    /// Founds the consortium at `now`.
    pub(super) fn start(seed: u64, now: Timestamp) -> Self {
        let mut site = Site::start(now);
        let mut model = Model::default();
        model.begin_day(now);
        let key_service = KeyService::new(&site.user(Company::Alpha));
        let names = founding::found(&site, &mut model);
        Self {
            clients: Clients::start(&mut site, names, key_service),
            site,
            model,
            random: Random::new(seed),
            coverage: Coverage::default(),
            sent: Vec::new(),
            wild: None,
            turns: BTreeMap::new(),
            ids: 0,
        }
    }

    pub(super) fn begin_day(&mut self, now: Timestamp) {
        self.site.clock.set(now);
        self.clients.set_clocks(now);
        self.model.begin_day(now);
    }

    /// A new transfer id or key of 8 bytes, as the shop needs it.
    pub(super) fn new_id(&mut self) -> String {
        self.ids += 1;
        format!("id-{:05}", self.ids)
    }

    pub(super) fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.random.index(items.len())].clone()
    }

    /// The company's present checker.
    pub(super) fn checker(&self, company: Company) -> Person {
        let first = Person { company, job: Job::Checker };
        if self.model.leavers.contains(&first) { Person { company, job: Job::Successor } } else { first }
    }

    /// Sends a request through the client whose turn it is.
    pub(super) fn ask(&mut self, request: &Request) -> Outcome {
        let vias = Via::all_for(request);
        let first = self.random.index(12);
        let expected = self.model.clone().apply(request);
        let turn = self.turns.entry((request.kind(), request.by.role(), expected)).or_insert(first);
        *turn += 1;
        let via = vias[*turn % vias.len()];
        self.ask_via(via, request)
    }

    /// Like [`Self::ask`], and keeps the request for retries.
    pub(super) fn ask_and_keep(&mut self, topic: &'static str, request: &Request) {
        self.ask(request);
        self.keep(topic, request);
    }

    pub(super) fn keep(&mut self, topic: &'static str, request: &Request) {
        self.sent.push(Sent { topic, request: request.clone(), at: self.model.now });
    }

    pub(super) fn ask_via(&mut self, via: Via, request: &Request) -> Outcome {
        self.settle(via, request, None)
    }

    /// Kills a process at a random moment of the first attempt.
    pub(super) fn ask_and_kill(&mut self, via: Via, request: &Request, victim: Victim) {
        let delay = Duration::from_millis(self.random.below(0..250));
        let attempt = self.attempt(request, SHORT_TIMEOUT_SECONDS);
        let (site, clients) = (&mut self.site, &mut self.clients);
        let (nodes, gateway) = (&mut site.nodes, &mut site.gateways[0]);
        let first = std::thread::scope(|scope| {
            scope.spawn(|| {
                std::thread::sleep(delay);
                match victim {
                    Victim::Node(company) => drop(nodes.remove(&company).unwrap().kill()),
                    Victim::Gateway => gateway.restart(),
                }
            });
            clients.send(via, &attempt)
        });
        self.settle(via, request, Some(first));
    }

    /// Makes one attempt that must fail in this way. The model books nothing.
    pub(super) fn ask_in_vain(&mut self, via: Via, request: &Request, expected: Outcome) {
        let timeout = if expected == Outcome::Unknown { SHORT_TIMEOUT_SECONDS } else { TIMEOUT_SECONDS };
        let attempt = self.attempt(request, timeout);
        let reply = self.clients.send(via, &attempt);
        assert_eq!(reply.outcome, expected, "{}: {via:?}: {request:?}: {}", self.model.today(), reply.text);
    }

    /// Repeats a request blindly until its outcome is known, and compares that outcome with the model's.
    fn settle(&mut self, via: Via, request: &Request, mut first: Option<Reply>) -> Outcome {
        // A client that fails over after a kill may find its own first attempt.
        let mut may_be_repeat = first.is_some();
        let expected = self.model.apply(request);
        // The Rust client makes sure that a row erases nothing that it has not seen.
        let is_row = matches!(request.action, Action::Write(Write::Price { .. } | Write::Deal { .. }));
        if is_row && expected == Outcome::Done && matches!(via, Via::Command | Via::Gateway) {
            self.model.count_condition(request.by.company);
        }
        let timeout = if expected == Outcome::OverBudget { SHORT_TIMEOUT_SECONDS } else { TIMEOUT_SECONDS };
        let today = self.model.today();
        let mut attempts = 0;
        let reply = loop {
            let reply = first.take().unwrap_or_else(|| {
                // An approval cannot be repeated once its order has left the list of pending orders.
                let again = self.model.order_behind(request).filter(|_| attempts > 0);
                let via = if again.is_some() { Via::Command } else { via };
                let attempt = self.attempt(again.as_ref().unwrap_or(request), timeout);
                self.clients.send(via, &attempt)
            });
            self.model.count_attempt(request, may_be_repeat);
            attempts += 1;
            if reply.outcome != Outcome::Unknown || attempts == MOST_ATTEMPTS {
                break reply;
            }
            eprintln!("{today}: {via:?}: {} is unknown: {}", request.id, reply.text);
            may_be_repeat = true;
        };
        eprintln!(
            "{today}: {via:?}: {} {} by {}: {:?}",
            request.kind(),
            request.id,
            request.by.name(),
            reply.outcome
        );
        let is_hidden = may_be_repeat && (expected, reply.outcome) == (Outcome::Done, Outcome::Repeat);
        assert!(
            reply.outcome == expected || is_hidden,
            "{today}: the model predicts {expected:?}, but {via:?} reports {:?} for {request:?}: {}",
            reply.outcome,
            reply.text
        );
        if matches!(request.action, Action::Write(Write::Call { .. }))
            && matches!(expected, Outcome::Done | Outcome::Repeat)
        {
            assert_eq!(
                reply.output,
                self.model.output(request),
                "{today}: the output of {request:?}: {}",
                reply.text
            );
        }
        if matches!(expected, Outcome::Done | Outcome::Pending | Outcome::Closed | Outcome::TooLate) {
            self.site.wait_level();
        }
        self.coverage.note(format!("{} is {expected:?} at {via:?}", request.kind()));
        expected
    }

    /// Staff use their company's node, and the others if that is down.
    fn attempt<'a>(&self, request: &'a Request, timeout_seconds: u64) -> Attempt<'a> {
        let mut nodes = if request.is_private() { HOLDERS.to_vec() } else { COMPANIES.to_vec() };
        nodes.retain(|company| !self.model.departed.contains(company));
        nodes.sort_by_key(|company| *company != request.by.company);
        let running = nodes.iter().find(|company| self.site.nodes.contains_key(company)).unwrap();
        Attempt {
            request,
            user: self.site.user(*running),
            urls: nodes.iter().map(|company| self.site.client(*company).url().to_owned()).collect(),
            timeout_seconds,
        }
    }

    /// Whether a request is so old that only a permanent record can recognize it.
    pub(super) fn is_old(&self, sent: &Sent) -> bool {
        self.model.now.duration_since(sent.at) > WEEK
    }
}
