//! Tests how `dgt` guides someone who does not know its commands yet.

use tests::node::Home;
use tests::user::{assert_says, assert_says_all};

/// The entries below a heading of a help text, without the lines that continue them.
#[track_caller]
fn below<'a>(help: &'a str, heading: &str) -> Vec<&'a str> {
    assert_says(help, heading);
    let lines = help.lines().skip_while(|line| *line != heading).skip(1).take_while(|line| !line.is_empty());
    lines.filter_map(|line| line.strip_prefix("  ")).filter(|line| !line.starts_with(' ')).collect()
}

/// The commands that are listed below a heading.
#[track_caller]
fn names<'a>(help: &'a str, heading: &str) -> Vec<&'a str> {
    below(help, heading).into_iter().filter_map(|line| line.split("  ").next()).collect()
}

/// What a command that is refused as invalid usage says.
#[track_caller]
fn usage_error(home: &Home, command: &str) -> String {
    let ran = home.user().run(command);
    assert_eq!(ran.stdout, "", "{command}");
    ran.failed(2)
}

#[test]
fn without_arguments_dgt_shows_first_steps_that_work() {
    let home = Home::new();
    let front = usage_error(&home, "dgt");
    assert_says_all(&front, &["Usage: dgt [OPTIONS] <COMMAND>", "`dgt --help` lists all commands"]);
    assert!(front.lines().count() <= 30 && !front.contains("next-start"), "{front}");
    let [start, create, put, query] = below(&front, "To begin:")[..] else { panic!("{front}") };
    assert_eq!(start.split('#').next().unwrap().trim(), "dgt start");
    let node = home.start();
    assert_says(&node.user().ok(create), "created the container");
    assert_says(&node.user().ok(put), "wrote 1 row");
    assert_says(&node.user().ok(query), "Bolt");
    node.stop();
}

#[test]
fn the_dozen_common_commands_have_examples() {
    let home = Home::new();
    let user = home.user();
    let front = usage_error(&home, "dgt");
    let common = names(&front, "Common commands:");
    assert_eq!(common.len(), 12, "{front}");
    for command in common {
        let help = user.ok(&format!("dgt {command} --help"));
        let examples = below(&help, "Examples:");
        assert!(examples.iter().any(|line| line.starts_with(&format!("dgt {command}"))), "{help}");
    }
    assert_says(&user.ok("dgt dec --help"), "An account is given as");
}

/// The headings and long flags in a command's help, in their order.
fn outline(home: &Home, command: &str) -> String {
    let help = home.user().ok(&format!("dgt {command} --help"));
    let items = help.lines().filter_map(|line| match line.len() - line.trim_start().len() {
        0 => line.ends_with(':').then_some(line),
        1..=6 if line.trim_start().starts_with('-') => {
            line.split([' ', '[']).find(|word| word.starts_with("--"))
        }
        _ => None,
    });
    Vec::from_iter(items).join(" ")
}

#[test]
fn shared_flags_follow_a_commands_own_under_their_headings() {
    let home = Home::new();
    assert_eq!(
        outline(&home, "dec send"),
        "Arguments: Options: --without-call --by --tid --once --now Key and signing: --key --as --valid \
         Waiting: --wait --for-approval Output: --format --show-batches \
         Connection and login: --url --home --network-id --fresh General: --strict --help Examples:"
    );
    // This command inherits its connection from `dgt block`, and its `--key` is no key file.
    assert_eq!(
        outline(&home, "block show"),
        "Arguments: Options: --key Output: --format Connection and login: --url --home --network-id --fresh \
         General: --strict --help"
    );
    let page = home.user().ok("dgt man pages > /dev/null; cat pages/dgt-dec-send.1");
    assert_says_all(&page, &["KEY AND SIGNING", "Examples:"]);
}

#[test]
fn a_command_that_only_opens_files_has_no_flags_for_ports() {
    let home = Home::new();
    assert_says(
        &outline(&home, "prune"),
        "Node folder: --home --config Node settings: --map-gib --set General:",
    );
    assert_says(&outline(&home, "start"), "Node settings: --api --admin --component --follow");
    assert_says(
        &usage_error(&home, "dgt prune --before 1 --no-archive --api 127.0.0.1:1"),
        "unexpected argument '--api'",
    );
    home.user().refused("dgt prune --before 1 --no-archive --map-gib 1", "is not a node's folder");
}

#[test]
fn a_guessed_word_is_an_error_that_leads_to_the_right_command() {
    let home = Home::new();
    for (guess, command) in [
        ("restore", "backup restore"),
        ("table", "container"),
        ("pay", "dec send"),
        ("sql", "query"),
        ("SELECT", "query"),
        ("vote", "proposal vote"),
        ("user", "member enrol"),
        ("token", "dec token"),
        ("token", "client add"),
        ("deploy contract", "contract deploy"),
        ("dec pay", "dec send"),
        ("dec status", "dec transfer"),
    ] {
        let unknown = format!("error: unrecognized subcommand '{}'", guess.rsplit(' ').next().unwrap());
        for line in [format!("dgt {guess}"), format!("dgt {guess} more --flag"), format!("dgt help {guess}")]
        {
            let error = usage_error(&home, &line);
            assert_says_all(&error, &[&unknown, &format!("`dgt {command}`"), "Usage:"]);
            assert!(!error.contains("similar"), "{line}: {error}");
        }
    }
}

#[test]
fn other_unknown_words_get_no_tip_and_a_typo_gets_the_similar_command() {
    let home = Home::new();
    assert_says_all(&usage_error(&home, "dgt bakup"), &["similar", "'backup'"]);
    assert_says_all(&usage_error(&home, "dgt backup restor"), &["similar", "'restore'"]);
    // A guess counts only in its own place.
    for line in ["dgt xyzzy", "dgt block pay", "dgt help block pay"] {
        let error = usage_error(&home, line);
        assert!(!error.contains("`dgt "), "{line}: {error}");
    }
}

#[test]
fn neighbouring_commands_say_how_they_differ() {
    let user = Home::new().user();
    for set in [
        "config settings",
        "keygen keys",
        "operator client identity member",
        "backup snapshot archive dump export",
    ] {
        for command in set.split(' ') {
            let help = user.ok(&format!("dgt {command} --help"));
            let similar = names(&help, "Similar commands:");
            assert!(set.split(' ').all(|other| similar.contains(&other)), "{help}");
        }
    }
    assert_says_all(&user.ok("dgt man pages; cat pages/dgt-backup.1"), &["Examples:", "Similar commands:"]);
}
