//! Lists what a gateway offers: its routes, settings, error codes and metrics.

use tests::client::Client;
use tests::gateway::Gateway;
use tests::node::Home;
use tests::user::User;

use super::routes::{described, members};
use super::{Lines, known_keys, metrics, read, source, words_in_tables};

/// The tags of the routes that a gateway does not relay.
const OWN_TAGS: [&str; 2] = ["Writes", "Gateway"];

pub(super) fn offered() -> Lines {
    let home = Home::new();
    let (node, user) = (home.start(), home.user());
    let mut gateway = Gateway::start(&user, &[node.client().url()], "");
    let caller = gateway.app();
    let mut lines = routes(&Client::new(&gateway.url()));

    // Some metrics exist only after a write, and others only with TLS.
    caller.delete("/writes?key=a");
    let mut scrapes = caller.get("/metrics").text;
    let pair = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    user.save("tls.crt", pair.cert.pem());
    user.save("tls.key", pair.signing_key.serialize_pem());
    let [certificate, key] = ["tls.crt", "tls.key"].map(|name| user.file(name).display().to_string());
    gateway.restart_with(&format!("--tls-certificate '{certificate}' --tls-key '{key}'"));
    let secure = Client::insecure(&gateway.url().replace("http:", "https:"), Some(caller.token()));
    scrapes += &secure.wait_for("/metrics", "dgt_gateway_node_ready{");
    lines.extend(scrapes.lines().flat_map(metrics::facts));

    lines.extend(settings(&user));
    lines.extend(codes());
    lines
}

/// The fields of a relayed route are those of the node, which has its own list.
fn routes(gateway: &Client) -> Lines {
    let description = tests::schema::as_sent(gateway.get("/openapi.json"));
    let mut lines = Lines::new();
    for (path, operations) in members(&description["paths"]) {
        for (method, operation) in members(operations) {
            let route = format!("{path} {}", method.to_uppercase());
            if OWN_TAGS.iter().any(|tag| operation["tags"][0] == *tag) {
                lines.extend(described(&description, operation, &route));
            }
            lines.insert(route);
        }
    }
    lines
}

fn settings(user: &User) -> Lines {
    let mut lines = Lines::new();
    for table in ["[]", "[log]", "[[caller]]"] {
        // A key that resembles a known one would get a suggestion instead of the list.
        user.save("gateway.toml", format!("{}\nno_such_setting = 0\n", table.replace("[]", "")));
        let refusal = user.fails("dgt gateway caller list .");
        lines.extend(known_keys(&refusal).map(|key| format!("gateway.toml {table} {key}")));
    }
    lines
}

/// The numbers of the gateway's own errors with their statuses, and the codes of its outcomes.
fn codes() -> Lines {
    let page = read(&source("docs/reference/gateway.md"));
    let rows = page.lines().filter_map(|line| line.strip_prefix("| "));
    let rows = rows.filter(|row| row.starts_with(|first: char| first.is_ascii_digit()));
    let errors = rows.map(|row| format!("error {}", Vec::from_iter(row.split(" | ").take(2)).join(" ")));

    let page = read(&source("docs/reference/gateway-api.md"));
    let section = page.split("\n## ").find(|section| section.starts_with("Codes")).unwrap();
    errors.chain(words_in_tables(section).iter().map(|code| format!("outcome {code}"))).collect()
}
