//! A hurried user's mistakes publish nothing and erase nothing.

use dgt_client::SealedPut;
use ledger_types::hash::sha256;
use serde_json::json;
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;
use txfamilies::container::{Payload, Value, Verb};

use super::common::{MARKER, Members, STORE};

#[test]
fn commands_refuse_what_cannot_be_undone() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.at(0).ok("dgt keygen m9 --key-dir .; dgt container export deals --private -o deals.csv");
    let columns = ["id", "note"].map(|name| json!({"columnName": name, "type": "string"}));
    let export = json!({"container": "deals", "containerFile": "grid.csv", "columnSet": columns, "rowKeySet": ["id"], "version": "5.6.0"});
    members.at(0).save("grid_properties.json", export.to_string());
    members.at(0).save("grid.csv", format!("\"$\",\"deals\"\nD-2,{MARKER}\n"));
    members.at(0).save("cell.csv", format!("id,note,contract\n\"D-2,note={MARKER}\",,\n"));
    let head = members.network.client(0).head();
    let stranger = members.key(9).public_key().to_string();
    for (command, words) in [
        ("container import dealz deals.csv --create --key m0.priv", "the column note is private in deals"),
        ("container import dealz deals.csv --create --key m9.priv", "the column note is private in deals"),
        ("container import dealz deals.csv --create --dry-run --key m0.priv", "note is private in deals"),
        ("container import dealz deals.csv --key m0.priv", "no container dealz; did you mean deals?\n"),
        ("container import deals cell.csv --key m0.priv", "line 2, id: this text would be public for ever"),
        ("container put deals id=D-2,note=secret --key m0.priv", "it contains \"note=\""),
        ("container put deals 'id=D-2 note=secret' contract=00 --merge --key m0.priv", "or add --publish"),
        ("container alter deals --holder m9.pub --drop-holder m9.pub --key m0.priv", "name the same key"),
        ("container import dealz grid_properties.json --key m0.priv", "the column note is private in deals"),
        ("container import grid_properties.json --key m0.priv", "deals exists and has private columns"),
        ("container put deals id=D-2 contract=deals.csv --key m0.priv", "as @FILE"),
        ("container alter deals --holder m9.pub --key m0.priv", "is not in `dgt member list`"),
        (
            "container create more 'id LONG PRIMARY KEY, x LONG PRIVATE' --holder m9.pub --key m0.priv",
            "member set",
        ),
        ("container alter deals --rename note=memo --key m0.priv", "note is a private column"),
        ("member set m0 --no-nodes --key m9.priv", "has already recorded that name"),
        ("member set m9 --node c1-1 --key m9.priv", "has already recorded one of these nodes"),
    ] {
        let said = members.at(0).fails(&format!("dgt {command}"));
        assert_says(&said, words);
        assert!(!said.contains(&stranger), "a key that is no member's may be a private one: {said}");
    }
    let refusal = members.at(0).run("dgt member set m0 --node c1-1 m0.pub --key m0.priv").failed(2);
    assert_says(&refusal, "no validator has the net key");
    let refusal = members.at(0).run("dgt container put deals id=D-1 contract=00 --key m0.priv").failed(2);
    assert_says(&refusal, "Add --merge to keep those values");
    members.at(0).save("changed.csv", "id,note\nD-1,confidential\n");
    let refusal = members.at(0).run("dgt container import deals changed.csv --key m0.priv").failed(2);
    assert_says_all(&refusal, &[r#"the key ("D-1")"#, "in the column note", "--merge"]);
    assert!(!refusal.contains(MARKER) && !refusal.contains("confidential"), "{refusal}");
    members.at(0).refused(
        "unset DGT_HOME; dgt container import dealz deals.csv --create --key m0.priv",
        "the column note is private in deals",
    );
    assert_eq!(members.network.client(0).head(), head);
    assert_eq!(members.marked_files(0), [STORE]);
    members.at(0).ok("dgt container put deals id=D-1 contract=00 --replace --key m0.priv");
    assert_eq!(members.note(0, "D-1"), (serde_json::Value::Null, "ok".into()));
    let seal = |id: &str| {
        let row = vec![Value::Text(id.to_owned()), Value::Null, Value::Null];
        SealedPut::new(&members.definition(0, "deals"), vec![row], 0).is_ok()
    };
    assert_eq!(["D-2,note=x", "2024|0017"].map(seal), [false, false]);
    members.at(0).ok("dgt container put deals id=D-2,note=x --publish --key m0.priv");

    members.at(0).ok("dgt member set m0 --no-nodes --key m0.priv");
    members.at(0).refused("dgt container put deals id=D-4 note=x --key m0.priv", "nothing was sent");
}

#[test]
fn an_export_has_no_name_until_it_is_complete() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    // The node is stopped, so the command waits with its file open.
    members.network.pause(0);
    members.at(0).ok("mkdir out");
    let mut export =
        members.at(0).command("exec dgt container export deals --private -o out/deals.csv").spawn().unwrap();
    let has_file = || members.at(0).run(&format!("ls -l /proc/{}/fd", export.id())).stdout;
    until("the command has its file", has_file, |open| open.contains("/out/"));
    export.kill().and_then(|()| export.wait()).unwrap();
    members.network.resume(0);
    assert_eq!(members.at(0).ok("ls -A out"), "");
    let saved = "dgt container export deals --private -o out/deals.csv; stat -c '%a %n' out/*; cat out/*";
    assert_says_all(&members.at(0).ok(saved), &["600 out/deals.csv", MARKER]);
}

#[test]
fn a_mistyped_member_is_reported_and_can_be_corrected() {
    let mut members = Members::start(1);
    members.at(0).ok("dgt keygen m9 --key-dir .");
    for (member, expected) in
        [(9, Some("the key in private.member is not that of a registered member")), (0, None)]
    {
        let key = members.key(member).public_key().to_string();
        members.network.stop(0);
        members.network.run_under(0, vec!["env".into(), format!("DGT_PRIVATE_MEMBER={key}").into()]);
        members.network.start_node(0);
        let state = || members.client(0).status().unwrap().node.private.unwrap();
        let state = until("the store is that member's", state, |it| it.member.as_ref() == Some(&key));
        assert_eq!(state.trouble.as_deref().and_then(|it| it.split(';').next()), expected);
    }
    members.create("deals", 0, "");
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
}

#[test]
fn a_strangers_look_alikes_stop_no_script() {
    let members = Members::start(1);
    let stranger = "dgt keygen m9 --key-dir .
        dgt member set m0 --node c1-1 --key m9.priv --force
        dgt container create bait 'id STRING PRIMARY KEY, note STRING PRIVATE' --writer m0.pub --key m9.priv";
    members.at(0).ok(stranger);
    members.at(0).save("notes.csv", "id,note\nN-1,for all\n");
    let import = members.at(0).run("dgt container import notes notes.csv --create --key m0.priv");
    assert_says(&import.stderr, "note: the column note is private in bait");
    assert_says(&import.ok(), "notes: created");
    members.at(0).ok("dgt member set m0 --node c1-1 --key m0.priv");
}

#[test]
fn an_alteration_names_the_definition_that_it_was_made_from() {
    let members = Members::with_deals(1, "");
    let stored = members.client(0).state(&members.definition(0, "deals").name.address()).unwrap().unwrap();
    members.at(0).ok("dgt container alter deals --writer '*' --key m0.priv");
    let newest = members.network.client(0).get("/transactions?limit=1");
    let payload = data_encoding::BASE64.decode(newest["data"][0]["payload"].as_str().unwrap().as_bytes());
    let Verb::Alter(alteration) = Payload::decode(&payload.unwrap()).unwrap().verb else {
        panic!("an alter")
    };
    assert_eq!(alteration.was, Some(sha256(&[&stored])));
}

#[test]
fn a_put_into_an_insert_only_container_can_be_repeated() {
    let members = Members::with_deals(1, "--insert-only");
    let put = |note| members.at(0).run(&format!("dgt container put deals id=D-1 note={note} --key m0.priv"));
    assert_says(&put("first").ok(), "wrote 1 row to deals");
    assert_says(&put("first").ok(), "the row exists with these values\nheld by: m0");
    assert_says(&put("second").failed(1), "a different row with this key exists");
}

#[test]
fn a_script_publishes_nothing_by_a_slip() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    let user = members.at(0);
    user.save("unsplit.csv", "id,note\nD-2,a\n\"D-3,950000\",\n");
    user.save("deals.csv", "ID,No te\nD-2,950000\n");
    let columns = "'ref STRING PRIMARY KEY, memo STRING, price LONG PRIVATE, terms STRING PRIVATE'";
    user.ok(&format!("dgt container create offers {columns} --key m0.priv"));
    user.ok("dgt container put offers ref=O-1 'memo=Smith, net 30' price=1 --key m0.priv");
    user.ok("dgt container put offers 'ref=Lot 2' 'memo=Smith, Ann' --key m0.priv");
    let head = members.network.client(0).head();
    for (command, words) in [
        ("import deals unsplit.csv", "private values into public columns"),
        ("import deals unsplit.csv --dry-run", "private values into public columns"),
        ("import dealz deals.csv --create", "note is private in deals"),
        ("put deals id=D-2,950000", "several values"),
        ("put deals id=D-2,950000 --strict=false", "several values"),
        ("put offers ref=O-3,950000 terms=a", "looks like a value of price"),
        ("put offers 'ref=O-3;950000' terms=a", "looks like a value of price"),
        ("put offers ref=O-3,prise=950000 terms=a", "looks like a value of price"),
        ("put offers ref=O-3 memo=a,950000", "looks like a value of price"),
    ] {
        let refusal = user.run(&format!("dgt container {command} --key m0.priv")).failed(2);
        assert_says_all(&refusal, &[words, "add --publish"]);
    }
    assert_eq!(members.network.client(0).head(), head);
    user.ok("dgt container import dealz deals.csv --create --publish --key m0.priv");
}

#[test]
fn a_member_that_hands_its_container_to_its_own_role_stays_a_holder() {
    let members = Members::with_deals(2, "--holder m1.pub");
    members.put("D-1", MARKER);
    members.wait_counts(1, [1, 0, 0]);
    let user = members.at(0);
    user.ok(
        "dgt proposal create sawtooth.settings.vote.authorized_keys=$(cat m0.pub) --key net/keys/admin.priv",
    );
    user.ok("dgt keygen clerk --key-dir . && dgt member enrol clerk.priv --role dealer --key m0.priv");
    user.ok("dgt container alter deals --owner member:m0:dealer --key m0.priv");
    assert!(members.definition(0, "deals").is_holder(&members.key(0).public_key()));
    assert_eq!(members.note(0, "D-1").0, MARKER);

    let dropped = user.run("dgt container alter deals --drop-holder m1.pub --as dealer --key clerk.priv");
    assert_says(&dropped.stderr, "this drops the holder m1");
    dropped.ok();

    members.create("loans", 0, "--holder m1.pub");
    members.create("leases", 0, "--holder m1.pub");
    let gift = |name: &str| format!("dgt container alter {name} --owner m1.pub --key m0.priv --strict");
    // The first try may come before m1's node has seen the container.
    user.wait_for(&format!("{} 2>&1", gift("loans")), "m0 is a holder only because it owns the container");
    user.ok(&format!("{} --holder m0.pub", gift("leases")));
    assert!(members.definition(0, "leases").is_holder(&members.key(0).public_key()));
}

#[test]
fn a_merge_reads_again_if_the_row_changes_before_its_private_values_are_read() {
    let members = Members::with_deals(1, "");
    members.put("D-1", "first");
    let (node, user) = (members.network.client(0).url().to_owned(), members.at(0));
    let row = members.definition(0, "deals").row_address(&[Value::Text("D-1".into())]).to_string();
    let (rival, once) = (user.clone(), std::sync::Once::new());
    let token = user.ok("dgt client add clerk --role write --private");
    let url = tests::front::serve(move |mut request| {
        if request.target().starts_with("/private/bodies")
            && String::from_utf8_lossy(&request.body).contains(&row)
        {
            once.call_once(|| {
                drop(rival.ok("dgt container put deals id=D-1 note=second --merge --key m0.priv"));
            });
        }
        request.head = format!("{}\r\nauthorization: Bearer {}\r\n", request.head.trim_end(), token.trim());
        request.pass_to(&node)
    });
    user.ok(&format!("dgt container put deals id=D-1 contract=00 --merge --key m0.priv --url {url}"));
    assert_says(&user.ok("dgt container rows deals --private -F csv"), ",second,00,");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs script"]
    fn a_possible_slip_stops_a_script_and_prompts_a_person() {
        let members = Members::with_deals(1, "");
        let user = members.at(0);
        user.save("cell.csv", "id,note\nD-1,a\n\"D-2,x\",\n\"D-3,y\",\n");
        user.save("spaced.csv", "ID,No te\nD-2,x\n");
        user.save("cells.csv", "\"id,note\"\n\"D-2,x\"\n");
        for (command, words) in [
            ("put deals 'id=2024|0017'", "several values"),
            ("put deals id=CN=gw1,O=Bank", "to write it anyway, add --publish"),
            ("put deals 'id=https://shop.example/list?foot_note=1' contract=00", "it contains \"note=\""),
            (
                "import deals cell.csv --set contract=00",
                "2 rows may put private values into public columns; line 3, id",
            ),
            ("import spaced spaced.csv --create", "note is private in deals"),
            ("import cells cells.csv --create", "note is private in deals"),
        ] {
            let (command, head) =
                (format!("dgt container {command} --key m0.priv"), members.network.client(0).head());
            assert_says_all(&user.at_terminal(&command, "n\n").stdout, &[words, "[y/N]", "cancelled"]);
            assert_eq!(members.network.client(0).head(), head);
            assert_says(&user.run(&command).failed(2), words);
            user.ok(&format!("{command} --publish"));
        }
        assert_eq!(user.ok("dgt container rows deals -F csv | tail -n +2 | wc -l"), "6\n");
        let meant = user.run("dgt container put deals 'id=2024|0018' --publish --key m0.priv");
        assert_eq!((meant.code, meant.stderr.as_str()), (Some(0), ""));
    }

    #[test]
    #[ignore = "needs script"]
    fn an_erasure_says_what_it_erases_and_asks_a_person_but_not_a_script() {
        let members = Members::start(1);
        let user = members.at(0);
        user.ok("day() { date -u -d \"$1 days ago\" +%F; }
        printf 'at,note\\n%s,a\\n%s,b\\n%s,c\\n%s,d\\n' $(day 9) $(day 8) $(day 7) $(day -1) > visits.csv");
        let create = "dgt container create visits 'at TIMESTAMP PRIMARY KEY, note STRING PRIVATE' --keep 6M --key m0.priv";
        assert_says(&user.run(create).stderr, "at the age of 6 months");
        user.ok("dgt container import visits visits.csv --key m0.priv");
        let first = user.read("visits.csv").lines().nth(1).unwrap()[..10].to_owned();
        for (command, words) in [
            (format!("put visits at={first} note=y"), "the old private values of 1 row of visits"),
            (format!("delete visits {first}"), "the private values of 1 row of visits"),
            ("drop visits".to_owned(), "the private values of 3 rows of visits"),
        ] {
            let (command, head) =
                (format!("dgt container {command} --key m0.priv"), members.network.client(0).head());
            assert_says_all(&user.at_terminal(&command, "n\n").stdout, &[words, "Erase them?", "cancelled"]);
            assert_eq!(members.network.client(0).head(), head);
            let ran = user.run(&command);
            assert_eq!((ran.code, ran.stderr.as_str()), (Some(0), ""), "{command}");
        }
        members.create("deals", 0, "");
        let quiet = [
            "put deals id=D-1 note=a",
            "put deals id=D-1 note=a",
            "put deals id=D-1 note=b --replace",
            "delete deals D-1 --force",
            "drop deals --force",
        ];
        for command in quiet {
            assert_eq!(user.run(&format!("dgt container {command} --key m0.priv")).stderr, "", "{command}");
        }
    }
}
