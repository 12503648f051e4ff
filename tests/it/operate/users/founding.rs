//! The network file of a closed network.

use tests::node::Home;
use tests::sites::network_id;
use tests::user::{User, assert_says, assert_says_all};

fn founded(home: &Home) -> (User, String) {
    let user = home.user();
    let id = network_id(&user.ok("dgt member init alpha --node a1=alpha.example:8101 > /dev/null
         dgt member init beta --node b1=beta.example:8101 > /dev/null
         dgt genesis new --member alpha.pub beta.pub"));
    (user, id)
}

#[test]
fn the_id_covers_the_members_and_a_company_checks_its_own_record() {
    let home = Home::new();
    let (user, id) = founded(&home);
    let shown = user.ok("dgt genesis show network.toml");
    assert_says_all(
        &shown,
        &[&id, "of alpha, which runs a1", "writers     only the members and their users"],
    );
    user.ok(&format!("dgt deploy compose alpha --network network.toml --network-id {id} --out site"));

    let text = user.read("network.toml");
    let swapped = |one: &str, other: &str| text.replace(one, "\0").replace(other, one).replace('\0', other);
    for (changed, error) in [
        (text.replace("closed = true\n", ""), None),
        (swapped("[\"a1\"]", "[\"b1\"]"), Some("lets b1 get the private values of alpha")),
        (
            swapped("\"alpha\"", "\"beta\""),
            Some("lists the admin key of alpha under another member name, beta"),
        ),
    ] {
        user.save("changed.toml", changed);
        let other = network_id(&user.ok("dgt genesis show changed.toml"));
        assert_ne!(other, id);
        let deploy =
            format!("dgt deploy compose alpha --network changed.toml --network-id {other} --out other");
        error.into_iter().for_each(|error| user.refused(&deploy, error));
    }
}

#[test]
fn members_that_cannot_be_recorded_are_refused_with_the_cause() {
    let home = Home::new();
    let (user, _) = founded(&home);
    let text = user.read("network.toml");
    for (old, new, error) in [
        ("protocol = 8", "protocol = 3", "need settings.protocol = 4"),
        ("protocol = 8", "protocol = 3", "dgt genesis new --open"),
        ("name = \"beta\"", "name = \"A1pha\"", "looks like the name of another member"),
        ("name = \"beta\"", "name = \"be/ta\"", "use 1 to 64 characters"),
        ("[\"b1\"]", "[\"a1\"]", "the node \"a1\" is listed twice"),
        ("[\"b1\"]", "[\"b2\"]", "not the name of a validator"),
    ] {
        user.save("changed.toml", text.replace(old, new));
        user.refused("dgt genesis show changed.toml", error);
    }
    user.ok("dgt member init a1pha --node x1=x.example:8101");
    user.refused("dgt genesis new --member alpha.pub a1pha.pub --out alike.toml", "add --open");
}

#[test]
fn a_company_without_an_authorized_key_is_no_member_and_the_network_stays_closed() {
    let home = Home::new();
    let (user, _) = founded(&home);
    let created = user.ok(
        "dgt genesis new --member alpha.pub beta.pub --authorized-key $(cat beta/admin.pub) --out b.toml",
    );
    assert_says_all(&created, &["alpha only runs nodes", "only the members and their users"]);
    let shown = user.ok("dgt genesis show b.toml");
    assert_says(&shown, "of beta, which runs b1");
    assert!(!shown.contains("of alpha"), "{shown}");
}
