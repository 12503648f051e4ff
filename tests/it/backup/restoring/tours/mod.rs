//! The manual's recipes beyond the drill, on the full site. Each tour runs many of them on one copy of it.

mod recovery;
mod long {
    mod backup;
    mod compose;
    mod moving;
    mod off_machine;
    mod volumes;
}

use tests::docker::compose_program;
use tests::full_site::{Company, DEALS, FullSite};
use tests::page::Page;
use tests::sites::network_id;
use tests::user::assert_says;

/// A private value that only beta holds, so that nothing but its own files can bring it back.
const OWN: &str = "only-here";

/// The reference page on backups, as [`read`] names it.
const BACKUPS: &str = "../reference/backups";

fn read(page: &str) -> Page {
    Page::read(format!("docs/operate/{page}.md"))
}

/// The commands in a page's code block with this name.
#[track_caller]
fn lines<const N: usize>(page: &str, name: &str) -> [String; N] {
    read(page).commands(name)
}

/// The first code in a section's text or tables that begins with these words.
#[track_caller]
fn quoted(page: &str, heading: &str, beginning: &str) -> String {
    let text = read(page).section(heading).prose();
    let found = text.split('`').skip(1).step_by(2).find(|code| code.starts_with(beginning));
    found.unwrap_or_else(|| panic!("no `{beginning}` in {page}.md, {heading}")).to_owned()
}

/// Replaces whole words, and so never a part of an id.
fn fill(script: &str, placeholders: &[(&str, &str)]) -> String {
    let ends_word = |letter: char| !letter.is_alphanumeric() && letter != '_';
    let fill_word = |part: &str| {
        let word = part.trim_end_matches(ends_word);
        let found = placeholders.iter().find(|(name, _)| *name == word);
        format!("{}{}", found.map_or(word, |(_, value)| value), &part[word.len()..])
    };
    let filled: String = script.split_inclusive(ends_word).map(fill_word).collect();
    filled
        .replace("docker compose", "docker-compose")
        .replace("docker-compose ", &format!("{} ", compose_program()))
}

/// Runs a script for alpha as this company, and returns its standard output.
#[track_caller]
fn run(company: &Company, script: &str, placeholders: &[(&str, &str)]) -> String {
    let names = [("alpha", company.name()), ("a1", company.node())];
    company.user().ok(&fill(script, &[placeholders, &names].concat()))
}

/// Like [`run`], in the folder of the Compose project.
#[track_caller]
fn in_site(company: &Company, script: &str, placeholders: &[(&str, &str)]) -> String {
    run(company, &format!("cd site\n{script}"), placeholders)
}

/// Follows "Back up under Compose" for the first time, and returns the path of the backup as seen from `site`.
fn back_up_with_compose(company: &Company) -> String {
    let page = read("backup");
    in_site(company, &(page.block("compose-token") + &page.block("compose-back-up")), &[]);
    in_site(company, "ls -d ../backups/*", &[]).trim().to_owned()
}

/// The id of the network in the administrator's file.
fn id_of(company: &Company) -> String {
    network_id(&company.user().ok("dgt genesis show network.toml"))
}

/// The height and the id of the newest block, once all nodes have it.
fn head(site: &FullSite) -> (String, String) {
    site.wait_same_head();
    let head = site.alpha.client().head().unwrap();
    (head.block_num.0.to_string(), head.id.to_string())
}

/// The node votes, takes the teller's token, commits a call of the contract, and has the deals if it is a holder.
#[track_caller]
fn takes_part(company: &Company) {
    company.user().wait_for("dgt status", ", votes\n");
    company.wait_ready();
    company.client().head().unwrap();
    // A node that lacks few blocks is ready, even if they are all that there are.
    company.user().wait_for("dgt contract list", "board");
    assert_says(
        &company.user().ok("dgt contract call board '\"here\"' --no-key --show-batches"),
        "COMMITTED",
    );
    for (_, terms) in DEALS.iter().filter(|_| company.name() != "delta") {
        company.user().wait_for("dgt container rows deals --private", terms);
    }
}

fn write_own_value(site: &FullSite) {
    site.beta.user().ok(&format!(
        "dgt container create own 'id LONG PRIMARY KEY, note STRING PRIVATE' --key beta/admin.priv
         dgt container put own id=1 note={OWN} --key beta/admin.priv"
    ));
}

#[track_caller]
fn has_own_value(site: &FullSite) {
    site.beta.user().wait_for("dgt container rows own --private", OWN);
}

/// Gamma and delta accept the open proposal that has these words.
fn accept(site: &FullSite, words: &str) {
    let [list, vote] = lines("runbook", "vote");
    for company in [&site.gamma, &site.delta] {
        company.user().wait_for(&list, words);
        let listed = company.user().ok(&format!("{list} -F csv"));
        let id = listed.lines().nth(1).unwrap().split(',').next().unwrap();
        run(company, &format!("cd alpha; {vote}"), &[("PROPOSAL", id)]);
    }
}

/// Loses the machine of a node in a folder, and restores a set on an empty one. The node is left stopped.
fn come_back(company: &Company, set: &str) {
    company.lose_machine();
    let [import, restore, _] = lines("recovery", "come-back");
    run(company, &format!("{}\n{restore}", import.replace("node.keys", "alpha/a1.keys")), &[("SET", set)]);
}
