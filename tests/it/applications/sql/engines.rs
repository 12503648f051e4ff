//! A real node and a real PostgreSQL with the same tables.

use dgt_client::Request;
use query::{AnswerLimits, FILE_NAME};
use serde_json::Value as Json;
use tests::node::{Home, Node};
use tests::postgres::{Postgres, SUPERUSER};
use tests::tables::{act, batch, index};
use txfamilies::container::{TableOptions, Value, Verb};

use super::differential::{Answer, Engines, Rows, Table};

/// Creates and fills containers, and waits until queries can read them.
pub(super) fn load(node: &Node, tables: &[Table]) {
    for table in tables {
        let schema = query::parse_columns(&table.definition()).unwrap();
        let parse = |row: &Vec<Option<String>>| {
            let values = row.iter().zip(schema.columns()).map(|(text, column)| match text {
                Some(text) => column.kind.parse(text).unwrap(),
                None => Value::Null,
            });
            values.collect()
        };
        let mut creation = vec![act(table.name, Verb::Create(schema.clone(), TableOptions::default()))];
        if !table.indexes.is_empty() {
            creation.push(index(table.name, table.indexes));
        }
        node.client().commit(&batch(&creation));
        for rows in table.rows.chunks(1_000) {
            node.client().commit(&batch(&[act(table.name, Verb::Put(rows.iter().map(parse).collect()))]));
        }
        let count = rows_of(node, &format!("SELECT count(*) FROM {}", table.name), &[]);
        assert_eq!(count, [[Json::from(table.rows.len())]]);
    }
}

/// The rows of a query that must succeed.
pub(super) fn rows_of(node: &Node, sql: &str, parameters: &[Json]) -> Vec<Vec<Json>> {
    match post(node, sql, parameters) {
        Answer::Rows(answer) => answer.rows,
        Answer::Refusal(message) => panic!("{sql}: {message}"),
    }
}

fn post(node: &Node, sql: &str, parameters: &[Json]) -> Answer {
    let client = dgt_client::Client::builder(node.client().url()).build().unwrap();
    let response = client.send(&Request::sql(sql, parameters)).unwrap();
    let body: Json = serde_json::from_slice(&response.body).unwrap();
    if !response.status.is_success() {
        assert!(response.status.is_client_error(), "{sql}: {body}");
        return Answer::Refusal(body["error"]["message"].as_str().unwrap().to_owned());
    }
    let types = body["types"].as_array().unwrap().iter();
    let types = types.map(|name| name.as_str().unwrap_or_default().to_owned()).collect();
    Answer::Rows(Rows { types, rows: serde_json::from_value(body["rows"].clone()).unwrap() })
}

/// Asks dgt over REST.
pub(super) struct Servers {
    node: Node,
    home: Home,
    postgres: Postgres,
}

impl Servers {
    pub(super) fn with(tables: &[Table]) -> Self {
        let postgres = Postgres::start();
        postgres.psql(SUPERUSER, &tables.iter().map(Table::script).collect::<String>());
        let home = Home::new();
        let node = super::start(&home, &[]);
        load(&node, tables);
        Self { node, home, postgres }
    }
}

impl Engines for Servers {
    fn dgt(&self, sql: &str, parameters: &[Json]) -> Answer {
        post(&self.node, sql, parameters)
    }

    fn psql(&self, script: &str) -> String {
        self.postgres.psql(SUPERUSER, script)
    }
}

/// Reads the node's SQL file in this process, which saves starting a worker for each of thousands of queries.
pub(super) struct WithoutWorkers(pub(super) Servers);

impl Engines for WithoutWorkers {
    fn dgt(&self, sql: &str, parameters: &[Json]) -> Answer {
        let limits = AnswerLimits { rows: 10_000, bytes: 8 << 20 };
        match query::select(&self.0.home.data().join(FILE_NAME), sql, parameters, limits) {
            Ok(result) => {
                let types = result.types.iter().map(|name| name.unwrap_or_default().to_owned()).collect();
                Answer::Rows(Rows { types, rows: result.rows })
            }
            Err(error) => Answer::Refusal(error.to_string()),
        }
    }

    fn psql(&self, script: &str) -> String {
        self.0.psql(script)
    }
}
