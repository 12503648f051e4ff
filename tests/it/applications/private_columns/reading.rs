//! A read sees one block, and says when it is incomplete. `DGT_PRIVATE_SUMS` sets how many sums each holder computes
//! beside a writer (default 20). It makes a tenth as many exports.

use std::collections::BTreeMap;
use std::sync::mpsc::{TryRecvError, channel};

use dgt_client::{Error, SealedPut};
use tests::measure::number_from_env;
use tests::process::{self, children};
use tests::user::{assert_says, assert_says_all};
use tests::wait::{now_ms, until};
use txfamilies::container::Value;

use super::common::{MARKER, Members, PURGE, sealed};

const ACCOUNTS: usize = 300;

/// The status, the headers and the body of the answer to a GET, or to a query that asks for CSV.
fn ask(members: &Members, path: &str, sql: Option<&str>) -> String {
    let token = members.at(0).read(members.network.home(0).path().join("keys/own-token").to_str().unwrap());
    let bearer = format!("Bearer {}", token.split_whitespace().last().unwrap());
    let agent: ureq::Agent = ureq::Agent::config_builder().http_status_as_error(false).build().into();
    let url = format!("{}{path}", members.network.client(0).url());
    let answer = match sql {
        Some(sql) => agent.post(url).header("Authorization", bearer).header("Accept", "text/csv").send(sql),
        None => agent.get(url).header("Authorization", bearer).call(),
    };
    let (head, mut body) = answer.unwrap().into_parts();
    let headers = String::from_iter(
        head.headers.iter().map(|(name, it)| format!("{name}: {}\n", it.to_str().unwrap())),
    );
    format!("{}\n{headers}{}", head.status, body.read_to_string().unwrap())
}

#[test]
fn sums_and_exports_are_constant_on_both_holders_while_amounts_move() {
    let members = Members::start(4);
    members
        .at(0)
        .ok("dgt container create acc 'id LONG PRIMARY KEY, bal LONG PRIVATE' --holder m1.pub --key m0.priv");
    let container = members.definition(0, "acc");
    let put = |balances: &[i64], ids: &[usize]| {
        let rows = ids.iter().map(|id| vec![Value::Integer(*id as i64), Value::Integer(balances[*id])]);
        members.commit(&SealedPut::new(&container, rows.collect(), now_ms()).unwrap());
    };
    let mut balances = [100; ACCOUNTS];
    put(&balances, &Vec::from_iter(0..ACCOUNTS));
    members.network.wait_same_head();
    let (sums, total) = (number_from_env("DGT_PRIVATE_SUMS", 20_u64), 100 * ACCOUNTS as i64);
    let holders = [0, 1].map(|node| (members.client(node), members.at(node)));
    let read = |node: usize| {
        let ((client, user), mut heights) = (&holders[node], Vec::new());
        for round in 0..sums {
            let sum = client.private_query("SELECT sum(bal) FROM acc", &[]).unwrap();
            assert_eq!((sum.rows[0][0].as_i64(), sum.unreadable_rows), (Some(total), Some(0)), "node {node}");
            heights.push(sum.height);
            if round % 10 == 5 {
                let exported = user.ok("dgt container export acc --private");
                let amounts = exported
                    .lines()
                    .skip(1)
                    .map(|line| line.split_once(',').unwrap().1.parse::<i64>().unwrap());
                assert_eq!(amounts.sum::<i64>(), total, "node {node}");
            }
        }
        assert!(heights.first() < heights.last(), "nothing was written meanwhile");
    };
    let (reading, readers) = channel::<()>();
    std::thread::scope(|scope| {
        for (node, reading) in [reading.clone(), reading].into_iter().enumerate() {
            scope.spawn(move || (read(node), reading));
        }
        // The last row changes with every block, and an export reads it last.
        for other in (0..ACCOUNTS - 1).cycle().step_by(7) {
            if readers.try_recv() == Err(TryRecvError::Disconnected) {
                break;
            }
            balances[other] -= 3;
            balances[ACCOUNTS - 1] += 3;
            put(&balances, &[other, ACCOUNTS - 1]);
        }
    });
}

#[test]
fn a_replaced_value_stays_readable_at_its_block_until_a_purge() {
    let members = Members::with_deals(4, "--holder m1.pub");
    members.put("D-1", MARKER);
    let old = members.network.wait_same_head();
    members.wait_counts(1, [1, 0, 0]);
    let rows = format!("dgt container rows deals D-1 --private --strict=false --head {}", old.id);
    assert_says(&members.at(0).ok(&rows), MARKER);
    members.at(0).ok("dgt container delete deals D-1 --key m0.priv");
    [0, 1].into_iter().for_each(|node| members.wait_counts(node, [0, 0, 0]));
    assert_says(&members.at(0).ok(&rows), MARKER);
    assert_says(&members.at(0).ok(&format!("{rows} --proof")), MARKER);

    members.at(0).ok(PURGE);
    assert_says(&members.at(0).ok(&rows), "missing");
    assert_says(&members.at(1).ok(&rows), MARKER);
}

#[test]
fn a_node_reports_no_purge_while_it_keeps_a_value_for_a_reader() {
    let mut members = Members::with_deals(1, "");
    members.network.stop(0);
    members.at(0).ok("printf '[private]\\npurge_hours = 0\\n' >> $DGT_HOME/etc/dgt.toml");
    members.network.start_node(0);
    members.network.wait_ready();
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
    let old = members.network.client(0).head();
    let rows = format!("dgt container rows deals --private --strict=false --head {}", old.id);
    members.at(0).ok(&format!("{rows}; dgt container delete deals D-1 --key m0.priv"));
    until("no file has the value", || members.marked_files(0), Vec::is_empty);
    members.put("D-2", "later");
    members.wait_counts(0, [1, 0, 0]);
    let purged =
        || members.client(0).holder_reports("deals", &[]).unwrap()[0].holding.unwrap().purged_height.0;
    assert_says(&members.at(0).ok(&rows), MARKER);
    assert!(purged() <= old.height);
    members.at(0).ok(PURGE);
    assert!(purged() > old.height);
}

#[test]
fn a_purge_ends_a_query_that_has_an_erased_value() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    // It has no end as long as it sees the row.
    let endless = "WITH RECURSIVE n(i) AS (SELECT count(note) FROM deals UNION ALL SELECT i FROM n WHERE i > 0) SELECT max(i) FROM n";
    let (client, node) = (members.client(0), members.network.pids()[0]);
    std::thread::scope(|scope| {
        let query = scope.spawn(|| client.private_query(endless, &[]).unwrap());
        let requests = || worker_requests(node).values().sum::<u64>();
        until("the worker has asked for the body", requests, |requests| *requests > 0);
        members.at(0).ok(&format!("dgt container delete deals D-1 --key m0.priv; {PURGE}"));
        assert_eq!(query.join().unwrap().rows, [[0]]);
    });
}

#[test]
fn every_form_of_an_incomplete_result_fails_unless_it_is_accepted() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    let sql = "SELECT count(note) FROM deals";
    let token = dgt_client::Credentials::file(members.network.home(0).path().join("keys/own-token"));
    let builder = dgt_client::Client::builder(members.network.client(0).url());
    let complete = builder.credentials(token).no_proxy().build().unwrap();
    assert_says_all(
        &ask(&members, "/query?private=true&complete=true", Some(sql)),
        &["200 OK", "dgt-unreadable-rows: 0"],
    );
    assert_eq!(complete.private_rows("deals").map(Result::unwrap).count(), 1);

    let withheld = sealed(&members.definition(0, "deals"), [("D-2".to_owned(), MARKER.to_owned())]);
    members.network.commit(0, &members.sign(0, &withheld));
    assert_says_all(
        &ask(&members, "/query?private=true&complete=false", Some(sql)),
        &["200 OK", "dgt-unreadable-rows: 1", "\n1\n"],
    );
    let row = format!("of deals, written by {}", members.key(0).public_key());
    assert_says_all(&ask(&members, "/query?private=true", Some(sql)), &["409 Conflict", "D-2", &row]);
    let refusal = members.at(0).fails(&format!("dgt query --private '{sql}'"));
    assert_says_all(&refusal, &["D-2", &row, "--strict=false"]);
    for (path, more) in [("/query", Some(sql)), ("/containers/deals/rows", None)] {
        let answer = ask(&members, &format!("{path}?private=true&complete=true"), more);
        assert_says_all(&answer, &["409 Conflict", "\"code\": 146", "invalid is: 1"]);
    }
    for format in ["default", "csv", "json", "yaml"] {
        for command in [format!("dgt query '{sql}'"), "dgt container rows deals".to_owned()] {
            let command = format!("{command} --private -F {format}");
            members.at(0).refused(&command, "are missing or invalid");
            let command = format!("{command} --strict=false");
            let ran = members.at(0).run(&command);
            assert_says(&ran.stderr, "warning: the private values of 1 row are missing");
            ran.ok();
            members.at(0).refused(&format!("{command} --complete"), "are missing or invalid");
        }
    }
    let errors = [
        complete.private_query(sql, &[]).err(),
        complete.private_row("deals", "D-2").err(),
        complete.private_rows("deals").find_map(Result::err),
    ];
    assert!(
        errors.iter().all(|it| matches!(it, Some(Error::Incomplete { unreadable_rows: 1 }))),
        "{errors:?}"
    );
    assert!(complete.private_row("deals", "D-1").is_ok());
}

/// How often each SQL worker of a node has written to it, by process id.
fn worker_requests(node: i32) -> BTreeMap<i32, u64> {
    children(node).filter_map(|worker| Some((worker.pid, process::io(worker.pid)?.syscw))).collect()
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn private_sql_answers_like_public_sql_in_any_order_and_with_few_requests() {
        let members = Members::start(1);
        members.at(0).ok("for table in 'open ' 'shut PRIVATE'; do
            set -- $table
            dgt container create $1 \"id STRING PRIMARY KEY, rank LONG, v LONG ${2-}, paid BOOL ${2-}, fee DECIMAL(6,2) ${2-}\" \\
                --index rank --key m0.priv
            seq 3000 | awk 'BEGIN { print \"id,rank,v,paid,fee\" }
                { print \"invoice-\" $1 \",\" $1 * 7 % 3001 \",\" $1 % 1000 \",\" $1 % 2 \",\" $1 % 50 \".50\" }' |
                dgt container import $1 - --key m0.priv
        done");
        let (client, node) = (members.client(0), members.network.pids()[0]);
        for sql in [
            "SELECT id, v FROM T ORDER BY id DESC",
            "SELECT id, v, paid FROM T WHERE rank > 10 ORDER BY rank",
            "SELECT sum(a.v - b.v), sum(b.fee) FROM T a JOIN T b USING (id)",
            "SELECT a.id, b.id, b.paid, b.fee FROM T a JOIN T b ON a.v = b.v + 1 ORDER BY 1, 2",
            "SELECT count(*), count(b.id), sum(b.fee) FROM T a LEFT JOIN T b ON a.v = b.v + 500",
            "SELECT sum((SELECT max(b.v) FROM T b WHERE b.fee = a.fee)) FROM T a WHERE a.rank < 300",
        ] {
            let public = client.query(&sql.replace(" T ", " open "), &[]).unwrap();
            let before = worker_requests(node);
            let private = client.complete().private_query(&sql.replace(" T ", " shut "), &[]).unwrap();
            // The client sends a slow query a second time, and the worker of the copy that loses is killed.
            let added =
                worker_requests(node).into_iter().map(|(pid, count)| count - before.get(&pid).unwrap_or(&0));
            assert!(added.sum::<u64>() < 100, "{sql}");
            assert!(private.rows == public.rows && !public.rows.is_empty(), "{sql}");
        }
    }
}
