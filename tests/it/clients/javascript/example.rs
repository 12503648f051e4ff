//! The web application in `api/javascript/example`. With `DGT_SCREENSHOTS=`, its pictures are saved in
//! `target/screenshots`.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::json;
use tests::chromium::Chromium;
use tests::node::Home;
use tests::page::Page;
use tests::user::User;
use tests::wait::wait;
use tests::workspace;

use super::common::{MARKUP, QUIET_AMOUNT, deploy_token, eval, install, open};

struct Server(Child);

impl Server {
    /// Runs the command of the example's README, with other ports. Returns the page's URL.
    fn start(user: &User, node_url: &str) -> (Self, String) {
        let [command] = Page::read("api/javascript/example/README.md").commands("serve");
        let command = format!("{} {node_url} 0", command.replace("api/javascript", "app"));
        let mut server = Self(user.command(&command).stdout(Stdio::piped()).spawn().unwrap());
        let greeting = BufReader::new(server.0.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        (server, greeting.replace("Open ", ""))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn see(tab: &mut Chromium, words: &str) {
    wait(words, || {
        let text = eval(tab, r"document.body.innerText.replace(/\s+/g, ' ')").as_str().unwrap().to_owned();
        if text.contains(words) { Ok(()) } else { Err(text) }
    });
}

fn pay(tab: &mut Chromium, to: &str, amount: &str) {
    submit(tab, "pay", [("to", to), ("amount", amount)]);
}

fn submit(tab: &mut Chromium, form: &str, fields: [(&str, &str); 2]) {
    for (name, value) in fields {
        eval(tab, &format!("document.forms.{form}.{name}.value = '{value}'"));
    }
    eval(tab, &format!("document.forms.{form}[2].click()"));
}

fn save_picture(tab: &mut Chromium, name: &str) {
    if !std::env::var("DGT_SCREENSHOTS").is_ok_and(|text| name.contains(&text)) {
        return;
    }
    let metrics = json!({"width": 1100, "height": 720, "deviceScaleFactor": 1, "mobile": false});
    tab.call("Emulation.setDeviceMetricsOverride", &metrics);
    let picture = tab.call("Page.captureScreenshot", &json!({}));
    let folder = workspace::target_dir().join("screenshots");
    std::fs::create_dir_all(&folder).unwrap();
    let png = BASE64_STANDARD.decode(picture["data"].as_str().unwrap()).unwrap();
    std::fs::write(folder.join(name), png).unwrap();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Node.js, npm, Chromium and the WebAssembly target"]
    fn the_example_signs_in_the_browser_follows_the_table_and_asks_for_enrolment() {
        let node = Home::new().start();
        let user = node.operator();
        install(&user, false);
        deploy_token(&user, "");
        let (_server, url) = Server::start(&user, node.client().url());
        let payee = "1".repeat(64);
        let mut chromium = Chromium::start();
        let tab = &mut chromium;
        tab.call("Runtime.enable", &json!({}));

        open(tab, &url);
        see(tab, "Balance 1000000");
        let key = eval(tab, "document.querySelector('#key').textContent").as_str().unwrap().to_owned();
        pay(tab, &payee, "25");
        see(tab, "Paid 25.");
        see(tab, &format!("{payee} 1000025 {MARKUP} {key} 999975"));
        pay(tab, &payee, "18446744073709551615");
        see(tab, "The signer has only 999975");

        open(tab, &url);
        see(tab, &format!("Key {key} Balance 999975"));

        let call = |amount| {
            format!(
                r#"dgt contract call token '{{"transfer": {{"to": "{key}", "amount": {amount}}}}}' --no-key"#
            )
        };
        user.ok(&call(QUIET_AMOUNT));
        see(tab, &format!("{key} {} {MARKUP}", 999_975 + QUIET_AMOUNT));
        user.ok(&call(1));
        see(tab, &format!("contract/token/paid to={key} amount=1 memo={MARKUP}"));
        assert_eq!(eval(tab, "document.querySelectorAll('img, b').length"), 0);
        save_picture(tab, "javascript-example.png");

        user.ok("cp $DGT_HOME/keys/admin.* .
        dgt member set alpha --no-nodes --key admin.priv
        dgt proposal create sawtooth.identity.allowed_keys=$(cat admin.pub) --key admin.priv
        dgt identity policy create members 'PERMIT_KEY member:*' --key admin.priv
        dgt identity role create transactor members --key admin.priv");
        open(tab, &url);
        see(tab, "Ask to be enrolled");
        submit(tab, "ask", [("member", "Alpha"), ("label", "teller-7")]);
        see(tab, "one of the names [alpha]");
        submit(tab, "ask", [("member", "alpha"), ("label", "teller-7")]);
        see(tab, &format!("dgt-request teller-7 {key}"));
        save_picture(tab, "javascript-enrolment.png");
        let folder = json!({"behavior": "allow", "downloadPath": user.file("downloads")});
        tab.call_browser("Browser.setDownloadBehavior", &folder);
        eval(tab, "document.querySelector('#saving a').click()");
        user.wait_for("cat downloads/teller-7.request", "dgt-request");
        user.ok("dgt member enrol downloads/teller-7.request --key admin.priv");
        see(tab, &format!("Token Your wallet Key {key} Balance {}", 999_976 + QUIET_AMOUNT));
        pay(tab, &payee, "7");
        see(tab, "Paid 7.");
        assert_eq!(tab.events.iter().find(|event| event["method"] == "Runtime.exceptionThrown"), None);
    }

    #[test]
    #[ignore = "needs Node.js, npm and curl"]
    fn a_request_that_announces_trailers_is_passed_on() {
        let home = Home::new();
        let (node, user) = (home.start(), home.user());
        install(&user, false);
        let (_server, url) = Server::start(&user, node.client().url());
        let answer = user.ok(&format!("curl -fsS -H 'Trailer: x' {url}node/blocks"));
        assert!(answer.contains("header_signature"), "{answer}");
    }

    /// A browser runs nothing if one module is missing.
    #[test]
    #[ignore = "needs Node.js, npm and curl"]
    fn the_server_has_each_module_of_the_client() {
        let home = Home::new();
        let user = home.user();
        install(&user, false);
        let (_server, url) = Server::start(&user, "http://127.0.0.1:1");
        let modules = user.ok("find app/node_modules/dgt-client/src -name '*.js' -printf '%P\\n'");
        assert!(modules.contains("index.js"), "{modules}");
        for module in modules.lines() {
            user.ok(&format!(
                "curl -fsS {url}dgt-client/{module} | cmp - app/node_modules/dgt-client/src/{module}"
            ));
        }
    }
}
