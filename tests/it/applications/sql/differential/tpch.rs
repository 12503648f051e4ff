//! The tables of TPC-H, with few rows. Each column has so few distinct values that every query finds something.

use super::answers::Engines;
use super::fixed::{check_answered, parse};
use super::tables::Table;
use super::{Random, pick};

const SUPPLIERS: u64 = 24;
const PARTS: u64 = 80;
const CUSTOMERS: u64 = 60;
const ORDERS: u64 = 400;

const REGIONS: [&str; 4] = ["0|AMERICA", "1|ASIA", "2|EUROPE", "3|MIDDLE EAST"];
const NATIONS: [&str; 8] = [
    "0|BRAZIL|0",
    "1|CANADA|0",
    "2|INDIA|1",
    "3|JAPAN|1",
    "4|FRANCE|2",
    "5|GERMANY|2",
    "6|SAUDI ARABIA|3",
    "7|EGYPT|3",
];

pub(crate) fn check(engines: &impl Engines) {
    let cases = parse(include_str!("tpch.sql"));
    assert_eq!(cases.len(), 22);
    check_answered(engines, &cases, "both must give the same rows, and at least one");
}

pub(crate) fn tables() -> Vec<Table> {
    // With other rows, a query might find nothing.
    let random = &mut Random::new(1);
    let (orders, line_items) = orders(random);
    vec![
        Table::new("region", "r_regionkey INTEGER, r_name STRING", REGIONS),
        Table::new("nation", "n_nationkey INTEGER, n_name STRING, n_regionkey INTEGER", NATIONS),
        suppliers(random),
        parts(random),
        offers(random),
        customers(random),
        orders,
        line_items,
    ]
}

fn suppliers(random: &mut Random) -> Table {
    let columns = "s_suppkey LONG, s_name STRING, s_address STRING, s_nationkey INTEGER, s_phone STRING, \
        s_acctbal DECIMAL(15,2), s_comment STRING";
    let rows = (1..=SUPPLIERS).map(|key| {
        let (nation, balance) = (key % 8, amount(random, 9_999));
        let comment = pick(random, &["prompt", "careful", "customer complaints", "Customer sent Complaints"]);
        format!("{key}|Supplier#{key:09}|{key} Mill Lane|{nation}|1{nation}-555-{key:04}|{balance}|{comment}")
    });
    Table::new("supplier", columns, rows)
}

fn parts(random: &mut Random) -> Table {
    let columns = "p_partkey LONG, p_name STRING, p_mfgr STRING, p_brand STRING, p_type STRING, p_size INTEGER, \
        p_container STRING";
    let types =
        ["ECONOMY ANODIZED STEEL", "PROMO PLATED BRASS", "MEDIUM POLISHED TIN", "SMALL BRUSHED BRASS"];
    let rows = (1..=PARTS).map(|key| {
        let name = pick(random, &["forest green", "forest ivory", "lime green", "navy plum"]);
        let (brand, kind) = (pick(random, &[12, 23, 34, 45]), pick(random, &types));
        let size = pick(random, &[3, 9, 15, 15, 49]);
        let container = pick(random, &["SM BOX", "MED BOX", "LG CASE"]);
        format!("{key}|{name}|Manufacturer#{}|Brand#{brand}|{kind}|{size}|{container}", brand / 10)
    });
    Table::new("part", columns, rows)
}

/// Each part has four suppliers.
fn supplier_of(part: u64, number: u64) -> u64 {
    (part + number * 7) % SUPPLIERS + 1
}

fn offers(random: &mut Random) -> Table {
    let columns = "ps_partkey LONG, ps_suppkey LONG, ps_availqty INTEGER, ps_supplycost DECIMAL(15,2)";
    let mut rows = Vec::new();
    for part in 1..=PARTS {
        for number in 0..4 {
            let (available, cost) = (random.below(1..100), amount(random, 999));
            rows.push(format!("{part}|{}|{available}|{cost}", supplier_of(part, number)));
        }
    }
    Table { key_length: 2, ..Table::new("partsupp", columns, rows) }
}

fn customers(random: &mut Random) -> Table {
    let columns = "c_custkey LONG, c_name STRING, c_address STRING, c_nationkey INTEGER, c_phone STRING, \
        c_acctbal DECIMAL(15,2), c_mktsegment STRING, c_comment STRING";
    let rows = (1..=CUSTOMERS).map(|key| {
        let (nation, sign, balance) = (key % 8, pick(random, &["", "", "", "-"]), amount(random, 9_999));
        let segment = pick(random, &["BUILDING", "MACHINERY"]);
        let contact = format!("{key} Quay Street|{nation}|1{nation}-556-{key:04}");
        format!("{key}|Customer#{key:09}|{contact}|{sign}{balance}|{segment}|regular")
    });
    Table::new("customer", columns, rows)
}

/// The orders, and their line items. The last third of the customers has none.
fn orders(random: &mut Random) -> (Table, Table) {
    let (mut orders, mut items) = (Vec::new(), Vec::new());
    for key in 1..=ORDERS {
        let (customer, day) = (random.below(1..CUSTOMERS * 2 / 3), random.below(0..4 * DAYS_IN_YEAR));
        let (status, total) = (pick(random, &["F", "F", "O", "P"]), amount(random, 400_000));
        let priority = pick(random, &["1-URGENT", "2-HIGH", "3-MEDIUM", "5-LOW"]);
        let comment = pick(random, &["none", "Special Requests", "special packing requests"]);
        orders.push(format!("{key}|{customer}|{status}|{total}|{}|{priority}|0|{comment}", date(day)));
        for number in 1..=random.below(1..8) {
            items.push(format!("{key}|{number}|{}", line_item(random, day)));
        }
    }
    let order_columns = "o_orderkey LONG, o_custkey LONG, o_orderstatus STRING, o_totalprice DECIMAL(15,2), \
        o_orderdate TIMESTAMP, o_orderpriority STRING, o_shippriority INTEGER, o_comment STRING";
    let item_columns = "l_orderkey LONG, l_linenumber INTEGER, l_partkey LONG, l_suppkey LONG, \
        l_quantity DECIMAL(15,2), l_extendedprice DECIMAL(15,2), l_discount DECIMAL(15,2), l_tax DECIMAL(15,2), \
        l_returnflag STRING, l_linestatus STRING, l_shipdate TIMESTAMP, l_commitdate TIMESTAMP, \
        l_receiptdate TIMESTAMP, l_shipinstruct STRING, l_shipmode STRING";
    let items = Table::new("lineitem", item_columns, items).indexed(&["l_partkey", "l_shipdate"]);
    (Table::new("orders", order_columns, orders).indexed(&["o_orderdate"]), Table { key_length: 2, ..items })
}

fn line_item(random: &mut Random, ordered: u64) -> String {
    let part = random.below(1..PARTS + 1);
    let supplier = supplier_of(part, random.below(0..4));
    let (quantity, price) = (random.below(1..51), amount(random, 90_000));
    let (discount, tax) = (random.below(0..11), random.below(0..9));
    let (flag, status) = (pick(random, &["A", "N", "R"]), pick(random, &["F", "O"]));
    let shipped = ordered + random.below(1..120);
    let dates = [shipped, ordered + random.below(30..90), shipped + random.below(1..30)].map(date).join("|");
    let instruction = pick(random, &["DELIVER IN PERSON", "COLLECT COD"]);
    let mode = pick(random, &["AIR", "AIR REG", "MAIL", "SHIP"]);
    format!(
        "{part}|{supplier}|{quantity}|{price}|0.{discount:02}|0.{tax:02}|{flag}|{status}|{dates}|{instruction}|{mode}"
    )
}

fn amount(random: &mut Random, limit: u64) -> String {
    format!("{}.{:02}", random.below(1..limit), random.below(0..100))
}

/// Only the first 28 days of each month are used.
const DAYS_IN_YEAR: u64 = 12 * 28;

fn date(day: u64) -> String {
    format!("{}-{:02}-{:02}", 1993 + day / DAYS_IN_YEAR, day / 28 % 12 + 1, day % 28 + 1)
}
