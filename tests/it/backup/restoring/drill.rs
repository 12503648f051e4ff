//! The drill, by the manual's recipes on the full site: one company loses its machine, and then all do.

use tests::docker::compose_program;
use tests::full_site::{Company, DEALS, Form, FullSite};
use tests::page::Page;
use tests::user::assert_says;

/// The scripts of one way to keep a node.
struct Recipes {
    back_up: String,
    /// Leaves the node stopped.
    restore: String,
    /// Leaves the new network file in the administrator's folder.
    roll_back: String,
    trust: String,
}

fn block(page: &str, name: &str) -> String {
    Page::read(format!("docs/{page}.md")).block(name)
}

/// The recipe's last command starts the node, which is left to the site.
fn without_start(recipe: &str) -> String {
    let [import, restore, _start] = Vec::from_iter(recipe.lines())[..] else {
        panic!("not three commands: {recipe}")
    };
    format!("{import}\n{restore}")
}

impl Recipes {
    fn in_folders() -> Self {
        Self {
            back_up: block("reference/backups", "back-up"),
            restore: without_start(&block("operate/recovery", "come-back"))
                .replace("SET", "$(ls -d sets/* | tail -1)"),
            roll_back: "dgt rollback --to-height HEIGHT --to-block BLOCK; cp node/etc/network.toml ."
                .to_owned(),
            trust: "dgt next-start --trust-vote-store".to_owned(),
        }
    }

    fn with_compose() -> Self {
        let restore = without_start(&block("operate/backup", "compose-restore"));
        let back_up = ["compose-token", "compose-back-up"].map(|name| block("operate/backup", name)).concat();
        Self {
            back_up: format!("cd site\n{back_up}"),
            restore: format!("cp network.toml site; cd site\n{}", restore.replace("SET", "../backups/*")),
            roll_back: format!("cd site\n{}\ncp network.toml ..", block("operate/runbook", "roll-back")),
            trust: format!("cd site\n{}", block("operate/runbook", "trust")),
        }
    }

    fn with_compose_and_stock_tools() -> Self {
        let [dump, load] = ["dump", "restore-dumps"].map(|name| block("operate/lmdb-tools", name));
        let sets = Self::with_compose();
        let (import, _) = sets.restore.rsplit_once('\n').unwrap();
        let restore = format!("{import}\n{}", load.replace("DUMPS", "../dumps/a1-*.tar"));
        Self { back_up: format!("cd site\n{dump}"), restore, ..sets }
    }
}

/// Runs a script for alpha as another company. Only a rollback has a reason to warn.
fn run(company: &Company, script: &str) -> String {
    let script = script.replace("alpha", company.name()).replace("a1", company.node());
    let script =
        script.replace("docker compose", "docker-compose").replace("docker-compose", compose_program());
    let ran = company.user().run(&script);
    assert!(
        script.contains(" rollback ") || !ran.stderr.contains("warning: "),
        "{}: {ran:?}",
        company.name()
    );
    ran.ok()
}

/// The digests of blocks, receipts, state and ids of a stopped node.
fn digests(company: &Company) -> Vec<String> {
    let printed = company.on_node("digest").ok();
    let lines = printed.lines().filter(|line| !line.contains("consensus") && !line.contains("private"));
    let digests = Vec::from_iter(lines.map(str::to_owned));
    assert!(digests.len() >= 4, "{printed}");
    digests
}

/// Each request needs the node's certificate and a token, and a commit needs the company's node to vote.
fn is_as_before(site: &FullSite, notice: &str) {
    site.start_all();
    site.wait_same_head();
    site.beta.user().wait_for("dgt container rows own --private", "only-here");
    for holder in [&site.alpha, &site.beta, &site.gamma] {
        DEALS
            .iter()
            .for_each(|(_, terms)| drop(holder.user().wait_for("dgt container rows deals --private", terms)));
    }
    site.gamma.stop();
    assert_says(
        &site.beta.user().ok(&format!("dgt contract call board '\"{notice}\"' --no-key --show-batches")),
        "COMMITTED",
    );
    site.start_all();
    site.wait_same_head();
}

fn drill(form: Form, recipes: &Recipes) {
    let site = FullSite::start(form);
    let FullSite { alpha, beta, gamma, delta, .. } = &site;
    let back_up = |company: &Company| {
        site.wait_same_head();
        run(company, &recipes.back_up);
        site.start_all();
    };
    beta.user()
        .ok("dgt container create own 'id LONG PRIMARY KEY, note STRING PRIVATE' --key beta/admin.priv
                    dgt container put own id=1 note=only-here --key beta/admin.priv");
    back_up(delta);
    back_up(beta);
    beta.stop();
    let before = digests(beta);
    beta.lose_machine();
    run(beta, &recipes.restore);
    assert_eq!(digests(beta), before);
    is_as_before(&site, "one is back");

    // The sets of beta and delta are now older than these.
    back_up(gamma);
    back_up(alpha);
    let head = alpha.client().head().unwrap();
    alpha.stop();
    let before = digests(alpha);
    site.companies().into_iter().for_each(Company::lose_machine);
    run(alpha, &recipes.restore);
    assert_eq!(digests(alpha), before);
    let roll_back = recipes.roll_back.replace("HEIGHT", &head.block_num.0.to_string());
    run(alpha, &roll_back.replace("BLOCK", &head.id.to_string()));
    alpha.pin_network("network.toml");
    for company in [beta, gamma, delta] {
        company.user().save("network.toml", alpha.user().read("network.toml"));
        company.pin_network("network.toml");
        run(company, &recipes.restore);
        run(company, &recipes.trust);
    }
    site.start_all();
    site.wait_same_head();
    assert_eq!(delta.client().head().unwrap().id, head.id);
    is_as_before(&site, "all are back");
}

#[test]
fn the_second_day_needs_two_pages_besides_the_runbook_and_backups() {
    let runbook = Page::read("docs/operate/runbook.md");
    let headings = ["The login", "Key bundles", "Restoring", "If all", "Upgrading"];
    let text = headings.map(|heading| runbook.section(heading).prose()).concat()
        + &Page::read("docs/operate/backup.md").section("Compose").prose();
    let targets = text.split("](").skip(1).filter_map(|link| link.split([')', '#']).next());
    let pages = std::collections::BTreeSet::from_iter(
        targets.filter(|page| !["", "runbook.md", "backup.md"].contains(page)),
    );
    assert!((1..=2).contains(&pages.len()), "{pages:?}");
}

mod long {
    #[test]
    #[ignore = "needs Docker, root, openssl and ssh-agent"]
    fn with_compose_one_and_then_all_come_back_from_sets() {
        super::drill(super::Form::Compose, &super::Recipes::with_compose());
    }

    #[test]
    #[ignore = "needs Docker, root, the LMDB tools, openssl and ssh-agent"]
    fn with_compose_one_and_then_all_come_back_from_stock_dumps() {
        tests::tools::require("mdb_dump");
        super::drill(super::Form::Compose, &super::Recipes::with_compose_and_stock_tools());
    }

    #[test]
    #[ignore = "needs openssl and ssh-agent"]
    fn in_folders_one_and_then_all_come_back_from_sets() {
        super::drill(super::Form::Folders, &super::Recipes::in_folders());
    }
}
