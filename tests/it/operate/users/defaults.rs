//! What protects four companies that have founded their network without a flag, and what `dgt doctor` reports otherwise.

use tests::relaunched::{Consortium, Partner};
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};

/// Alpha proposes a setting, and gamma and delta accept it.
fn agree(consortium: &Consortium, setting: &str) {
    consortium.alpha.as_admin(&format!("dgt proposal create {setting} --force"));
    for partner in [&consortium.gamma, &consortium.delta] {
        consortium.wait_same_head();
        partner.as_admin(
            "dgt proposal vote $(dgt proposal list -F csv | tail -n 1 | cut -d, -f1) accept --force",
        );
    }
    consortium.wait_same_head();
}

fn doctor(partner: &Partner) -> String {
    partner.user().run("dgt doctor").stdout
}

#[test]
fn neither_a_stranger_nor_a_former_member_writes_and_the_latter_gets_no_new_private_values() {
    let mut consortium = Consortium::create("");
    for partner in consortium.partners() {
        let id = partner.user().read(&format!("{}/admin.pub", partner.name));
        partner.home.configure("private.member", format!("'{}'", id.trim()));
    }
    consortium.start_all();
    let Consortium { alpha, beta, .. } = &consortium;
    alpha.user().ok("dgt keygen stranger --key-dir .");
    alpha.user().refused("dgt bgt set a 1 --key stranger.priv", "no member has enrolled it");
    assert_says(&alpha.user().ok("dgt member budget"), "10GB/day");
    assert_says_all(&doctor(alpha), &["ok       writers", "ok       budgets"]);

    let columns = "'id STRING PRIMARY KEY, price LONG PRIVATE'";
    alpha.as_admin(&format!("dgt container create deals {columns} --holder beta --holder gamma"));
    alpha.as_admin(&format!("dgt container create pair {columns} --holder beta"));
    alpha.as_admin("dgt container put deals id=D-1 price=111111 --copies 3");
    agree(
        &consortium,
        "sawtooth.settings.vote.authorized_keys=$(cat {alpha,gamma,delta}/admin.pub | paste -sd,)",
    );

    assert_says(&alpha.as_admin("dgt container put deals id=D-2 price=950000"), "held by: alpha, gamma\n");
    assert_says(&alpha.as_admin("dgt container put pair id=P-1 price=950000"), "held by: alpha\n");
    assert_says(&alpha.user().ok("dgt private status deals"), "has left the network");
    consortium.wait_same_head();
    // The read makes beta's node request the missing value from the other holders at once.
    let rows = beta.user().ok("dgt container rows deals --private --strict=false");
    assert!(rows.contains("111111") && rows.contains("missing") && !rows.contains("950000"), "{rows}");
    beta.user().refused("dgt bgt set a 1 --key beta/admin.priv", "is not permitted");
    let through_beta = beta.user().run("dgt container put deals id=D-3 price=7 --key alpha/admin.priv");
    assert_says(&through_beta.stderr, "nothing was sent");
}

#[test]
fn doctor_reports_an_open_consortium_without_a_budget_unless_the_members_have_decided_so() {
    let consortium = Consortium::start();
    let decided = ["ok       writers  any key, as the members have decided", "ok       budgets"];
    assert_says_all(&doctor(&consortium.alpha), &decided);

    // The settings are then those of a network that 0.6.0 has founded without flags.
    agree(&consortium, "dgt.open=");
    agree(&consortium, "dgt.budget=");
    let report = consortium.alpha.user().run("dgt doctor");
    assert_eq!(report.code, Some(1), "{report:?}");
    assert_says_all(&report.stdout, &["error    writers", "users.md#closing-a-running-network"]);
    assert_says_all(&report.stdout, &["error    budgets", "dgt member budget set --default"]);
}

#[test]
fn doctor_accepts_an_open_test_network_of_several_members() {
    let network = Testnet::start(1, 2);
    network.user().ok("dgt keygen second --key-dir .
         keys=$(cat net/keys/admin.pub second.pub | paste -sd,)
         dgt proposal create sawtooth.settings.vote.authorized_keys=$keys --key net/keys/admin.priv");
    assert_says(&network.home(0).on_folder("doctor").ok(), "errors: 0");
}
