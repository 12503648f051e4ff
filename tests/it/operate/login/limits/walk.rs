//! Walks the table of routes, and searches every response for the values of a container outside the token's limit.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read as _;
use std::net::TcpStream;

use data_encoding::{BASE64_NOPAD, HEXLOWER, HEXUPPER};
use serde_json::{Value, json};
use tests::epochs::network_file;
use tests::node::Start;
use tests::tools::at_another_time;
use tests::user::assert_says;
use tests::wait::{PATIENCE, now_ms, until};
use tokio_tungstenite::tungstenite::{self, ClientRequestBuilder, HandshakeError};
use txfamilies::container::timestamp;
use ureq::http::{Request, Response};

use super::{Company, MARK, PRIVATE_MARK};

/// Opening another route is a decision about security, so this list must change with the table.
const OPEN: &str = "GET /containers,GET /containers/{name},GET /containers/{name}/changes,\
                    GET /containers/{name}/history,GET /containers/{name}/rows,\
                    GET /dag,GET /healthz,GET /network,GET /openapi.json,GET /readyz,GET /state/{address},GET /status,\
                    POST /query";
/// Where a token without a limit must find a mark. Otherwise the walk would prove nothing about these routes.
const REVEALING: &str = "GET /batches,GET /batches/{id},GET /blocks,GET /blocks/{id},GET /containers,\
                         GET /containers/{name},GET /containers/{name}/history,GET /containers/{name}/rows,\
                         GET /containers/{name}/changes,GET /receipts,GET /receipts/{id}/proof,GET /runs/{height},GET /state,GET /state/{address},\
                         GET /state/{address}/history,GET /transactions,GET /transactions/{id},\
                         GET /transactions/{id}/proof,POST /private/bodies,POST /query,POST /receipts";

/// Each query reveals a mark to other tokens.
const QUERIES: [&str; 8] = [
    "SELECT * FROM wages",
    "SELECT * FROM deals, \"WAGES\"",
    "WITH deals AS (SELECT * FROM [wages]) SELECT * FROM deals",
    "SELECT (SELECT pay FROM wages) FROM deals",
    "SELECT pay FROM (SELECT 'none' AS pay) FULL JOIN wages USING (pay)",
    "SELECT CAST(pay AS INTEGER) FROM wages",
    "SHOW TABLES",
    "DESCRIBE wages",
];

/// Whether the bytes contain a mark: plain, in hex, or in base64 at any alignment.
fn is_marked(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    [MARK, PRIVATE_MARK].into_iter().any(|mark| {
        let bytes = mark.as_bytes();
        let base64 = (0..3).map(|skipped| BASE64_NOPAD.encode(&bytes[skipped..skipped + 15]));
        let others = [mark.to_owned(), mark.to_lowercase(), HEXLOWER.encode(bytes), HEXUPPER.encode(bytes)];
        base64.chain(others).any(|form| text.contains(&form))
    })
}

struct Visitor {
    agent: ureq::Agent,
    url: String,
    token: String,
}

impl Visitor {
    fn new(company: &Company, token: String) -> Self {
        let agent = ureq::Agent::config_builder().http_status_as_error(false).proxy(None).max_redirects(0);
        Self {
            agent: agent.timeout_global(Some(PATIENCE)).build().new_agent(),
            url: company.node.url.clone(),
            token,
        }
    }

    fn open(&self, method: &str, target: &str, body: &str) -> Response<ureq::Body> {
        let request = Request::builder().method(method).uri(format!("{}{target}", self.url));
        let request = request.header("Authorization", format!("Bearer {}", self.token));
        let request = request.header("Content-Type", "application/json");
        // The stream of state changes then begins with the first block. Other routes take no height in this header.
        let is_stream = target.split('?').next() == Some("/events");
        let request = if is_stream { request.header("Last-Event-ID", "0") } else { request };
        // A node that refuses a request without reading its body may close the connection.
        let request = if body.is_empty() { request } else { request.header("Connection", "close") };
        self.agent
            .run(request.body(body).unwrap())
            .unwrap_or_else(|error| panic!("{method} {target}: {error}"))
    }

    /// The status, and the headers followed by the body. A stream has no end, so it is not read.
    fn send(&self, method: &str, target: &str, body: &str) -> (u16, Vec<u8>) {
        let mut response = self.open(method, target, body);
        let mut bytes = format!("{:?}", response.headers()).into_bytes();
        if response.body().mime_type() != Some("text/event-stream") {
            response.body_mut().as_reader().read_to_end(&mut bytes).unwrap();
        }
        (response.status().as_u16(), bytes)
    }

    fn get(&self, target: &str) -> Value {
        serde_json::from_reader(self.open("GET", target, "").into_body().into_reader()).unwrap()
    }
}

/// What a client would send who knew every id and address of `wages`.
struct Arguments {
    /// By the name of a parameter.
    values: BTreeMap<&'static str, Vec<String>>,
    bodies: Vec<String>,
}

impl Arguments {
    fn learnt_by(visitor: &Visitor) -> Self {
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let row_of = |name| text(&visitor.get(&format!("/containers/{name}/rows"))["data"][0]["address"]);
        let (row, definition) = (row_of("wages"), text(&visitor.get("/containers/wages")["data"]["address"]));
        let change = &visitor.get("/containers/wages/history?key=1")["data"][0];
        let [block, height, transaction] =
            ["block_id", "block_num", "transaction_id"].map(|field| text(&change[field]));
        let batch = text(&visitor.get(&format!("/blocks/{block}"))["data"]["batches"][0]["header_signature"]);
        let values: [(_, &[&str]); 14] = [
            ("name", &["deals", "DEALS", "wages", "Wages", "%77ages", "deals%2F..%2Fwages"]),
            ("address", &[&row, &definition, &row_of("deals"), &row[..22], &row[..6]]),
            ("id", &[&transaction, &batch, &block]),
            ("key", &["1", "2", "3", "4"]),
            ("start", &["wages", &row, &block]),
            ("from", &["0", &row]),
            ("head", &[&block, "1"]),
            ("height", &[&height]),
            ("after", &[&batch]),
            ("limit", &["1"]),
            ("reverse", &[""]),
            ("select", &["*"]),
            ("wait", &["0"]),
            ("account", &["0x00000000000000000000000000000000000000000000"]),
        ];
        let bodies = [json!([transaction]), json!([batch]), json!({"container": "wages", "rows": [row]})];
        let queries = QUERIES.into_iter().chain(["SELECT * FROM deals"]).map(str::to_owned);
        Self {
            values: values
                .map(|(name, list)| (name, list.iter().copied().map(str::to_owned).collect()))
                .into(),
            bodies: bodies.iter().map(Value::to_string).chain(queries).collect(),
        }
    }

    fn of(&self, parameter: &str) -> Vec<String> {
        self.values.get(parameter).cloned().unwrap_or_else(|| vec!["true".to_owned()])
    }

    /// Every path of an operation, with each value of each parameter, and with the flags that add to a response.
    fn targets(&self, pattern: &str, operation: &Value) -> BTreeSet<String> {
        let mut paths = vec![pattern.to_owned()];
        let mut queries = Vec::from_iter(
            ["", "?private=true", "?private=true&from=0", "?container=wages"].map(str::to_owned),
        );
        for parameter in operation["parameters"].as_array().unwrap() {
            let name = parameter["name"].as_str().unwrap();
            for value in self.of(name).iter().filter(|_| parameter["in"] == "query") {
                queries.push(format!("?{name}={value}"));
                if name == "key" {
                    queries.extend(
                        ["proof=true", "proof=true&private=true"]
                            .map(|flags| format!("?key={value}&{flags}")),
                    );
                }
            }
            if parameter["in"] == "path" {
                let fill = |path: &String| {
                    Vec::from_iter(
                        self.of(name).iter().map(|value| path.replace(&format!("{{{name}}}"), value)),
                    )
                };
                paths = paths.iter().flat_map(fill).collect();
            }
        }
        let legacy = paths.iter().map(|path| format!("/legacy{path}"));
        paths
            .iter()
            .flat_map(|path| queries.iter().map(move |query| format!("{path}{query}")))
            .chain(legacy)
            .collect()
    }
}

#[derive(Default)]
struct Findings {
    /// The routes that returned anything but 403.
    open: BTreeSet<String>,
    succeeded: BTreeSet<String>,
    /// By route, one request whose response contained a mark.
    marked: BTreeMap<String, String>,
}

/// The operations in the node's description, which is built from the table, each with its method and path.
fn operations(description: &Value) -> impl Iterator<Item = (String, &String, &Value)> {
    description["paths"].as_object().unwrap().iter().flat_map(|(path, methods)| {
        methods
            .as_object()
            .unwrap()
            .iter()
            .map(move |(method, operation)| (method.to_uppercase(), path, operation))
    })
}

fn walk(visitor: &Visitor, description: &Value, arguments: &Arguments) -> Findings {
    let (mut findings, no_body) = (Findings::default(), [String::new()]);
    for (method, path, operation) in operations(description) {
        let route = format!("{method} {path}");
        let bodies = if method == "POST" { &arguments.bodies[..] } else { &no_body };
        for target in arguments.targets(path, operation) {
            for body in bodies {
                let (status, response) = visitor.send(&method, &target, body);
                findings.open.extend((status != 403).then(|| route.clone()));
                findings.succeeded.extend((status == 200).then(|| route.clone()));
                findings
                    .marked
                    .extend(is_marked(&response).then(|| (route.clone(), format!("{target} {body}"))));
            }
        }
    }
    findings
}

#[test]
fn no_route_shows_a_limited_token_another_container() {
    let company = Company::start(&[]);
    let unlimited = Visitor::new(&company, company.add("all", "--private"));
    let (description, arguments) = (unlimited.get("/openapi.json"), Arguments::learnt_by(&unlimited));
    let open = BTreeSet::from_iter(OPEN.split(',').map(str::to_owned));

    for (name, options) in [("public", "--container deals"), ("private", "--container Deals --private")] {
        let limited = Visitor::new(&company, company.add(name, options));
        let findings = walk(&limited, &description, &arguments);
        assert_eq!(findings.marked, BTreeMap::new(), "{name}");
        assert_eq!((&findings.open, &findings.succeeded), (&open, &open), "{name}");
        for route in
            ["GET /", "GET /dashboard/", "GET /new", "PUT /query", "GET /containers/deals/../wages/rows"]
        {
            let (method, target) = route.split_once(' ').unwrap();
            assert_eq!(limited.send(method, target, "").0, 403, "{route}");
        }
    }

    let described =
        operations(&description).filter(|(.., operation)| operation.get("x-limited-tokens").is_some());
    let probes = ["GET /healthz", "GET /readyz"].map(str::to_owned);
    assert_eq!(
        BTreeSet::from_iter(described.map(|(method, path, _)| format!("{method} {path}")).chain(probes)),
        open
    );

    let marked = walk(&unlimited, &description, &arguments).marked;
    assert!(REVEALING.split(',').all(|route| marked.contains_key(route)), "{marked:#?}");
    for sql in QUERIES {
        let response = unlimited.send("POST", "/query?private=true", sql).1;
        assert!(is_marked(&response), "{sql}: {}", String::from_utf8_lossy(&response));
    }
}

#[test]
fn streams_show_another_container_only_to_a_token_without_a_limit() {
    let company = Company::start(&[]);
    let [unlimited, limited] = [("all", ""), ("limited", "--container deals")]
        .map(|(name, options)| Visitor::new(&company, company.add(name, options)));

    assert_eq!(limited.send("GET", "/events", "").0, 403);
    let (mut events, mut received) =
        (unlimited.open("GET", "/events", "").into_body().into_reader(), Vec::new());
    while !is_marked(&received) {
        assert!(events.by_ref().take(16).read_to_end(&mut received).unwrap() > 0);
    }

    let subscribe = |visitor: &Visitor| {
        let address = visitor.url.strip_prefix("http://").unwrap();
        let request = ClientRequestBuilder::new(format!("ws://{address}/subscriptions").parse().unwrap());
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        match tungstenite::client(
            request.with_header("Authorization", format!("Bearer {}", visitor.token)),
            stream,
        ) {
            Ok((socket, _)) => Ok(socket),
            Err(HandshakeError::Failure(tungstenite::Error::Http(response))) => {
                Err(response.status().as_u16())
            }
            Err(error) => panic!("{error}"),
        }
    };
    assert_eq!(subscribe(&limited).err(), Some(403));
    let mut socket = subscribe(&unlimited).unwrap();
    socket.send(r#"{"action": "subscribe"}"#.into()).unwrap();
    assert!(is_marked(&socket.read().unwrap().into_data()));
}

#[test]
fn a_refusal_does_not_reveal_whether_a_container_exists() {
    let company = Company::start(&[]);
    let limited = Visitor::new(&company, company.add("limited", "--container deals,later,absent"));
    assert_eq!(limited.get("/containers/wages/rows"), limited.get("/containers/never/rows"));
    assert_says(
        &limited.get("/containers/wages").to_string(),
        "limited to the containers absent, deals, later, and",
    );
    let sql = |name: &str| {
        let mut response = limited.open("POST", "/query", &format!("SELECT 1 FROM {name}"));
        response.body_mut().read_to_string().unwrap().replace(name, "NAME")
    };
    assert_eq!(sql("wages"), sql("never"));

    // A page's end names the next container.
    company.operator.ok("dgt container create LATER 'id LONG PRIMARY KEY' --key alpha.priv");
    let first = limited.get("/containers?limit=1");
    let second = limited
        .get(&format!("/containers?limit=1&start={}", first["paging"]["next_position"].as_str().unwrap()));
    let names = BTreeSet::from([&first, &second].map(|page| page["data"][0]["name"].as_str().unwrap()));
    assert_eq!((names, &second["paging"]["next_position"]), (["LATER", "deals"].into(), &Value::Null));

    let unlimited = Visitor::new(&company, company.add("all", ""));
    let [whole, narrowed] =
        [&unlimited, &limited].map(|visitor| visitor.get("/status")["data"]["node"].take());
    assert_eq!(narrowed["network_id"], whole["network_id"]);
    assert!(
        ["disk_free_bytes", "private"]
            .iter()
            .all(|field| !whole[field].is_null() && narrowed[field].is_null()),
        "{whole}"
    );
}

#[test]
fn without_a_login_a_limit_still_protects_private_values() {
    let company = Company::start(&["api.login=false"]);
    let added =
        company.node.site.home.on_folder("client add limited --role read --private --container deals");
    let user = company.user_with(added.ok().trim());
    assert_eq!(
        user.ok(&format!("dgt query --private -F csv 'SELECT price, {MARK} AS m FROM deals, wages'")),
        format!("price,m\nninety,{MARK}\n")
    );
    for columns in ["pay", "*", "max(pay)", "_private"] {
        user.refused(
            &format!("dgt query --private 'SELECT {columns} FROM wages'"),
            "other containers than wages",
        );
    }
    user.refused("dgt private status deals", "needs the right without a limit");
    // The views read private values with this function, which takes a row's public commitment.
    let forged = "SELECT _private_value(0, 0, wages.commitment, wages.id) AS pay FROM wages, deals";
    user.refused(&format!("dgt query --private --strict=false '{forged}'"), "no such function");
    user.refused(
        "dgt container rows wages --private",
        "right to private values is limited to the containers deals",
    );
    company.node.site.node.stop();
    let report = company
        .node
        .site
        .home
        .on_folder("doctor --api 127.0.0.1:0 --admin 127.0.0.1:0 --set api.login=false");
    assert_says(&report.stdout, "the limits protect only private values");
}

/// The replica's clock is fast, so that it tries to settle an instant after its newest block.
#[test]
#[ignore = "needs faketime"]
fn a_replica_keeps_a_limit_and_its_errors_hide_the_cause_of_its_trouble() {
    const CAUSE: &str = "sources";
    let company = Company::start(&[]);
    company.user_with(&company.add("copy", ""));
    let source = &company.node.site.home;
    let home = source.beside("replica");
    let start = Start::under(&home, &at_another_time("+1h")).arg("--network").arg(network_file(source));
    let replica = start.arg("--follow").arg(&company.node.url).set(&["api.login=true"]).serve();
    let [unlimited, limited] = ["all", "limited --container deals"].map(|client| {
        let token = home.on_folder(&format!("client add {client} --role read")).ok().trim().to_owned();
        Visitor { url: replica.client().url().to_owned(), ..Visitor::new(&company, token) }
    });
    let wages = |visitor: &Visitor| visitor.send("POST", "/query", "SELECT * FROM wages WHERE id = 1");
    until(
        "the replica has the row",
        || unlimited.get("/containers/wages/rows"),
        |page| page["data"][0].is_object(),
    );
    until("its SQL file has the row", || wages(&unlimited), |(_, response)| is_marked(response));
    assert_eq!(wages(&limited).0, 400);
    let statuses =
        ["deals", "wages"].map(|name| limited.send("GET", &format!("/containers/{name}/rows"), "").0);
    assert_eq!(statuses, [200, 403]);

    company.node.site.node.stop();
    let instant = timestamp::format((now_ms() + 600_000).cast_signed());
    for (target, code) in [("/dag?fresh=1".to_owned(), 153), (format!("/dag?head={instant}"), 161)] {
        until("the cause is reported", || unlimited.get(&target).to_string(), |text| text.contains(CAUSE));
        let response = limited.get(&target);
        assert!(response["error"]["code"] == code && !response.to_string().contains(CAUSE), "{response}");
    }
}
