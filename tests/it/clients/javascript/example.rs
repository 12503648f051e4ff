//! The web application in `api/javascript/example`. With `DGT_SCREENSHOTS=`, its picture is saved in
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

const PICTURE: &str = "javascript-example.png";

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

#[test]
#[ignore = "needs Node.js, npm, Chromium and the WebAssembly target"]
fn the_example_signs_in_the_browser_and_follows_the_table() {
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
        format!(r#"dgt contract call token '{{"transfer": {{"to": "{key}", "amount": {amount}}}}}'"#)
    };
    user.ok(&call(QUIET_AMOUNT));
    see(tab, &format!("{key} {} {MARKUP}", 999_975 + QUIET_AMOUNT));
    user.ok(&call(1));
    see(tab, &format!("contract/token/paid to={key} amount=1 memo={MARKUP}"));
    assert_eq!(eval(tab, "document.querySelectorAll('img, b').length"), 0);
    assert_eq!(tab.events.iter().find(|event| event["method"] == "Runtime.exceptionThrown"), None);

    if std::env::var("DGT_SCREENSHOTS").is_ok_and(|text| PICTURE.contains(&text)) {
        save_picture(tab);
    }
}

fn see(tab: &mut Chromium, words: &str) {
    wait(words, || {
        let text = eval(tab, r"document.body.innerText.replace(/\s+/g, ' ')").as_str().unwrap().to_owned();
        if text.contains(words) { Ok(()) } else { Err(text) }
    });
}

fn pay(tab: &mut Chromium, to: &str, amount: &str) {
    let form = "const form = document.forms[0]";
    eval(
        tab,
        &format!("{{ {form}; form.to.value = '{to}'; form.amount.value = '{amount}'; form[2].click() }}"),
    );
}

fn save_picture(tab: &mut Chromium) {
    let metrics = json!({"width": 1100, "height": 720, "deviceScaleFactor": 1, "mobile": false});
    tab.call("Emulation.setDeviceMetricsOverride", &metrics);
    let picture = tab.call("Page.captureScreenshot", &json!({}));
    let folder = workspace::target_dir().join("screenshots");
    std::fs::create_dir_all(&folder).unwrap();
    let png = BASE64_STANDARD.decode(picture["data"].as_str().unwrap()).unwrap();
    std::fs::write(folder.join(PICTURE), png).unwrap();
}
