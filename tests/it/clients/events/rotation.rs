//! What administrators do to the file of `--append`, while the command runs and while it does not.

use std::cell::Cell;
use std::sync::atomic::AtomicBool;
use std::thread::scope;

use dgt_client::api::EventBlock;
use tests::client::Client;
use tests::page::Page;
use tests::processors::Processor;
use tests::testnet::Testnet;
use tests::tools;
use tests::user::{User, assert_says};
use tests::wait::until;

use super::common::{Stop, emit_until, emitting, with_notes};

const APPEND: &str = "dgt contract events notes --append log";

/// Each leaves the file's lines in `log` and `kept`, or removes some that must be written again. Then the command says
/// these words.
const HABITS: [(&str, &str); 14] = [
    ("mv log log.1; cat log.1 >> kept", "is now empty; continuing"),
    ("mv log log.1; touch log; gzip log.1; zcat log.1.gz >> kept; rm log.1.gz", "is now empty; continuing"),
    ("cat log >> kept; rm log", "is now empty; continuing"),
    ("cat log >> kept; : > log", "emptied in place"),
    // The last line came between the copy and the truncation.
    ("head -n -1 log > log.1; : > log; cat log.1 >> kept", "is now empty; continuing"),
    ("rm log.1 .log.position", ""),
    (r"sed -i 's/$/\r/' log", ""),
    (r"{ printf '\xef\xbb\xbf'; tail -n 1 log; } > new; head -n -1 log >> kept; mv new log", ""),
    ("truncate -s -1 log", ""),
    ("sed -i '$d' log", "written again"),
    ("head -n -1 log > new; cat new > log", "written again"),
    ("echo >> log; printf '# checked' >> log", "text that is not an event"),
    ("truncate -s -100 log", "written again"),
    ("cat log >> kept; echo > log", "emptied in place"),
];

struct Subscriber {
    network: Testnet,
    user: User,
    emitted: Cell<usize>,
}

impl Subscriber {
    fn start() -> Self {
        let network = with_notes(1);
        let user = network.user();
        user.ok("touch kept");
        Self { network, user, emitted: Cell::new(0) }
    }

    fn emit(&self) {
        let number = self.emitted.replace(self.emitted.get() + 1);
        self.network.commit(0, &emitting(&[&number.to_string()]));
    }

    fn all(&self) -> Vec<String> {
        (0..self.emitted.get()).map(|it| it.to_string()).collect()
    }

    fn stored(&self) -> Vec<String> {
        texts(&self.user.run("cat kept log").stdout)
    }

    /// Accepts that events may be missing, and returns the standard error.
    #[track_caller]
    fn once(&self, words: &str) -> String {
        self.user.ok(&format!("{APPEND} --once --strict=false {words} 2>&1"))
    }
}

/// The data of the events in these lines.
fn texts(lines: &str) -> Vec<String> {
    let blocks =
        lines.lines().map(|line| serde_json::from_str::<EventBlock>(line.trim_start_matches('\u{feff}')));
    let events = blocks.flatten().flat_map(|block| block.events);
    events.map(|it| String::from_utf8(it.event.data.0.to_vec()).unwrap()).collect()
}

#[track_caller]
fn assert_told(said: &str, (habit, words): (&str, &str)) {
    assert!(said.contains(words) && said.is_empty() == words.is_empty(), "{habit}: {said}");
}

#[test]
#[ignore = "slow"]
fn between_runs_no_habit_loses_or_repeats_an_event() {
    let subscriber = Subscriber::start();
    subscriber.emit();
    assert_eq!(subscriber.once("--from 0"), "");
    for (habit, words) in HABITS {
        subscriber.user.ok(habit);
        subscriber.emit();
        subscriber.emit();
        let said = subscriber.once("");
        assert_eq!(subscriber.stored(), subscriber.all(), "{habit}");
        assert_told(&said, (habit, words));
    }
    assert_says(&subscriber.user.read("kept"), "\n# checked\n");
}

#[test]
#[ignore = "slow"]
fn while_it_runs_no_habit_loses_or_repeats_an_event() {
    let subscriber = Subscriber::start();
    let user = &subscriber.user;
    let _running =
        Processor::start(&mut user.command(&format!("exec {APPEND} --strict=false --from 0 2>> said")));
    let catch_up = |habit| {
        subscriber.emit();
        subscriber.emit();
        until(habit, || subscriber.stored(), |stored| *stored == subscriber.all());
        // Until the position is stored, the command has not finished with the last line.
        user.wait_for(r#"grep -F "$(tail -n 1 log | grep -o '"position":"[^"]*"')" .log.position"#, "");
    };
    catch_up("the start");
    for (habit, words) in HABITS {
        user.ok(&format!(": > said; {habit}"));
        catch_up(habit);
        assert_told(&user.read("said"), (habit, words));
        assert_eq!(user.read("said").contains("was deleted"), habit.ends_with("rm log"), "{habit}");
    }
}

#[test]
#[ignore = "slow"]
fn a_file_without_a_position_says_so_and_obeys_its_flags() {
    let subscriber = Subscriber::start();
    let user = &subscriber.user;
    subscriber.emit();
    assert_says(&subscriber.once(""), "log has no stored position");
    assert_says(
        &user.ok(&format!("rm log .log.position; {APPEND} --once --strict=false 2>> log; cat log")),
        "block_id",
    );
    for loss in ["rm .log.position", "echo damaged > .log.position"] {
        user.ok(&format!("rm log; {loss}"));
        assert_says(&subscriber.once(""), "log has no stored position");
    }

    user.ok("rm log");
    assert_says(&user.run(&format!("{APPEND} --once --from 0")).failed(2), "leave out --from");
    assert_eq!(subscriber.once("--from 0 --force"), "");
    assert_eq!(subscriber.stored(), ["0"]);
    user.ok("rm log");
    assert_says(&subscriber.once("other"), "log has no stored position");

    // As after a reset of the network, which keeps its id.
    user.ok(r#"rm log; sed -i 's/"position":"/&9/' .log.position"#);
    assert_says(&subscriber.once("other"), "dgt cannot resume there");

    user.ok("rm log");
    let other = with_notes(1);
    assert_says(&subscriber.once(&format!("other --url {}", other.client(0).url())), "had the position");

    user.ok("rm log .log.position; mkdir .log.position");
    assert_says(&subscriber.once("--from 0"), "cannot write .log.position");
    user.ok("gzip log; mv log.gz log");
    user.refused(APPEND, "something other than events");
}

#[test]
#[ignore = "slow"]
fn it_refuses_to_go_on_where_events_may_be_missing() {
    let subscriber = Subscriber::start();
    let (user, append) = (&subscriber.user, format!("{APPEND} --once"));
    subscriber.emit();
    user.refused(&append, "log has no stored position");
    assert_eq!(user.ok(&format!("{append} --from 0 2>&1")), "");
    user.ok(": > log");
    // A supervisor's restart must not hide the gap.
    for _ in 0..2 {
        user.refused(&append, "log was emptied in place");
    }
    user.ok(&format!("{append} --from 0 --force"));
    assert_eq!(subscriber.stored(), ["0"]);
}

#[test]
#[ignore = "needs logrotate"]
fn logrotate_and_kills_under_load_skip_no_event() {
    tools::require("logrotate");
    let Subscriber { network, user, .. } = Subscriber::start();
    let page = Page::read("docs/build/events.md");
    let here = |text: &str| text.replace("/var/log/token/", user.file("").to_str().unwrap());
    let [first, service] = page.commands("append").map(|line| here(&line).replace("token", "notes"));
    // With `copytruncate`, dgt cannot always rule out a gap.
    let service = format!("{service} --strict=false");
    let rules = here(&page.block("logrotate"));
    user.save("rename", &rules);
    user.save("copy", rules.replace('}', "copytruncate\n}"));
    user.ok(&format!("chmod go-w . rename copy; {first}"));

    let (is_over, client) = (AtomicBool::new(false), Client::new(network.client(0).url()));
    let await_lines = || user.wait_for("test -s events.jsonl || { cat said; false; }", "");
    let emitted = scope(|threads| {
        let load = threads.spawn(|| emit_until(&is_over, &client));
        let stop = Stop(&is_over);
        let rotate = |rules| {
            let logrotate = tools::find("logrotate").unwrap();
            user.ok(&format!("{} --force --state state {rules}", logrotate.display()))
        };
        for (running, stopped) in [("rename", "copy"), ("copy", "rename")] {
            let service = Processor::start(&mut user.command(&format!("exec {service} 2>> said")));
            await_lines();
            rotate(running);
            await_lines();
            drop(service);
            rotate(stopped);
        }
        drop(stop);
        load.join().unwrap()
    });
    assert!(!emitted.is_empty());

    user.ok(&format!("{service} --once"));
    let lines = user.ok("zcat -f $(ls -r events.jsonl*) | uniq");
    let emitted = Vec::from_iter(emitted.into_iter().map(|(_, text)| text));
    assert_eq!(texts(&lines), emitted, "{}", user.read("said"));
}

mod long {
    use tests::released::PREVIOUS;

    use super::{APPEND, Subscriber};

    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_and_this_one_continue_each_others_file() {
        let subscriber = Subscriber::start();
        let then = subscriber.user.clone().using(&PREVIOUS.dgt());
        for _ in 0..2 {
            subscriber.emit();
            then.ok(&format!("{APPEND} --from 0 --once"));
            assert_eq!(subscriber.once(""), "");
        }
        subscriber.user.ok("mv log kept");
        subscriber.emit();
        subscriber.once("");
        assert_eq!(subscriber.stored(), subscriber.all());
    }
}
