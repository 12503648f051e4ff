//! A holder chooses whose values it stores (P9).

use serde_json::{Value, json};
use tests::faults::mount::Mount;
use tests::user::{assert_says, assert_says_all};

use super::common::{MARKER, Members, PURGE, STORE};

/// Restarts the node 1 with this `private.accept`.
fn accept(members: &mut Members, list: &str) {
    members.network.stop(1);
    members.network.start_with(1, &["--set", &format!("private.accept={list}")]);
    members.network.wait_ready();
    members.network.wait_linked();
}

/// Some columns of the first line of `dgt private usage` on the node 1.
fn usage<const N: usize>(members: &Members, flags: &str, columns: [&str; N]) -> Value {
    let lines = members.at(1).json(&format!("dgt private usage {flags}"));
    json!(columns.map(|column| &lines[0][column])[..])
}

#[test]
fn declined_rows_are_visible_to_everybody_and_are_fetched_once_accepted() {
    let mut members = Members::voting(2);
    members.create("deals", 0, "--holder m1.pub");
    accept(&mut members, "*=0");
    let (writer, holder) = (members.at(0).clone(), members.at(1).clone());
    let put = writer.run(&format!("dgt container put deals id=D-1 note={MARKER} --key m0.priv"));
    assert_says(&put.stdout, "held by: m0\n");
    assert_says_all(&put.failed(5), &["m1 (it declines to store the values)", "add --copies 1"]);
    assert_says(
        &writer.run("dgt container put deals id=D-2 note=x --key m0.priv --copies 2").failed(5),
        "it declines",
    );
    holder.wait_for("dgt status", "rows: 0 ok, 2 missing, 0 invalid; 2 of the missing rows are declined");
    let reports = writer.json("dgt private status deals");
    assert_eq!(
        json!([reports[1]["member"], reports[1]["missing"], reports[1]["declined"]]),
        json!(["m1", 2, 2])
    );

    members.wait_counts(1, [0, 0, 0]);
    assert_eq!(members.note(1, "D-1"), (Value::Null, "declined".into()));
    let query = "dgt query --private --strict=false -F csv 'SELECT _private, count(note), count(*) FROM deals GROUP BY 1'";
    let asked = holder.run(query);
    assert_says(&asked.stderr, "declines");
    assert_says(&asked.ok(), "\ndeclined,0,2\n");
    for incomplete in [&format!("{query} --complete"), "dgt container export deals --private"] {
        holder.fails(incomplete);
    }
    let columns = ["container", "member", "declined", "missing", "declines"];
    assert_eq!(usage(&members, "--containers", columns), json!(["deals", "m0", 2, 0, "setting"]));
    assert_says_all(
        &members.network.client(1).metrics(),
        &["rows{status=\"declined\"} 2", "rows{status=\"missing\"} 0", "dgt_private_trouble 0"],
    );
    holder.ok("dgt backup create $DGT_HOME/backup/night --strict");

    // The cost stays with the writer.
    writer
        .ok("dgt container alter deals --owner m1.pub --holder m0.pub --writer m0.pub --key m0.priv --force");
    assert_says(
        &writer.run("dgt container put deals id=D-3 note=x --key m0.priv --copies 2").failed(5),
        "it declines",
    );
    members.network.wait_same_head();
    holder.ok("dgt container put deals id=own note=x --key m1.priv --copies 2");
    assert_eq!(members.marked_files(1), [""; 0]);

    accept(&mut members, "*");
    members.wait_counts(1, [4, 0, 0]);
    assert_eq!(members.note(1, "D-1"), (MARKER.into(), "ok".into()));
    // A setting erases nothing.
    accept(&mut members, "*=0");
    members.wait_counts(1, [4, 0, 0]);
}

#[test]
fn a_limit_stays_with_the_member_that_had_the_name() {
    let mut members = Members::voting(2);
    members.create("deals", 0, "--holder m1.pub");
    accept(&mut members, "m9=1kB, *");
    members.at(1).wait_for("dgt status", "private.accept lists m9");
    assert_says(
        &members.at(0).run("dgt container put deals id=D-0 note=x --key m0.priv --copies 2").failed(5),
        "it declines",
    );
    accept(&mut members, "M0=2kB, *");
    members.wait_counts(1, [1, 0, 0]);
    members.at(0).ok("dgt member set renamed --node c1-1 --key m0.priv");
    members.network.wait_same_head();
    accept(&mut members, "m0=2kB, *");
    let rows = (1..=5).map(|row| (format!("D-{row}"), "x".repeat(1_000)));
    members.commit(&super::common::sealed(&members.definition(0, "deals"), rows));
    members.wait_counts(1, [3, 0, 0]);
    let columns = ["member", "stored", "declined", "declines"];
    assert_eq!(usage(&members, "", columns), json!(["renamed", 3, 3, "setting"]));
    let bytes = usage(&members, "", ["bytes"])[0].as_u64().unwrap();
    assert!((2_000..2_200).contains(&bytes), "{bytes}");

    // What is erased makes room for what was declined.
    members
        .at(0)
        .ok("for id in D-0 D-1 D-2 D-3; do dgt container delete deals $id --force --key m0.priv; done");
    members.wait_counts(1, [2, 0, 0]);
    members.at(1).wait_for("dgt private usage -F csv", ",2,0,0,0,");
    members.at(0).ok("dgt container drop deals --force --key m0.priv");
    members.wait_counts(1, [0, 0, 0]);
    assert_eq!(members.at(1).json("dgt private usage"), json!([]));
}

#[test]
#[ignore = "needs root"]
fn foreign_values_leave_room_for_the_holders_own_writes_and_a_purge() {
    let mut members = Members::voting(2);
    members.create("deals", 0, "--holder m1.pub");
    members.create("own", 1, "");
    members.network.stop(1);
    let holder = members.at(1).clone();
    // 1 GiB and 4 MiB.
    let _disk = Mount::over(&members.file("disk"), &["-t", "tmpfs", "-o", "size=1028m", "dgt-test"]);
    holder.ok(&format!("mv $DGT_HOME/data/{STORE} disk; ln -s $PWD/disk/{STORE} $DGT_HOME/data"));
    members.network.start_node(1);
    members.network.wait_ready();
    members.network.wait_linked();
    holder.ok("head -c 3000000 /dev/urandom > scan");
    members.at(0).ok(
        "for id in 1 2 3; do dgt container put deals id=$id contract=@scan --copies 1 --key m0.priv; done",
    );
    holder.ok("dgt container put own id=1 note=x --key m1.priv --wait 5");
    holder.ok(PURGE);
    holder.wait_for("dgt private usage -F csv", ",0,0,0,0,3,room");
    holder.wait_for("dgt doctor || true", "for lack of disk space");

    holder.ok("mount -o remount,size=3g disk");
    members.wait_counts(1, [4, 0, 0]);
}
