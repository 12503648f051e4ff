//! Installs the package, deploys the tutorial's contract, and opens pages.

use serde_json::{Value, json};
use tests::chromium::Chromium;
use tests::user::User;
use tests::{tools, wasm, workspace};

/// What the deployed contract writes into a row and an event.
pub(crate) const MARKUP: &str = "<img src=x onerror=alert(1)><b>bold</b>";
/// A transfer of this amount emits no event of the contract's own, as in the first half of the tutorial.
pub(crate) const QUIET_AMOUNT: u64 = 99;

const TAKE: &str = "match call {
    Call::Buy { hold } => dgt_contract_sdk::dec::take(host, &hold).and_then(|paid| host.answer(&paid.to_string())),
";

/// Packs a copy of `api/javascript`, and installs it without a registry in the folder `app`, beside copies of its tests
/// and its example. Only `with_types` does `npm` run `tsc`, which takes seconds.
pub(crate) fn install(user: &User, with_types: bool) {
    ["node", "npm", "tsc"].into_iter().for_each(tools::require);
    user.copy(workspace::root().join("api/javascript"), "source");
    user.ok(&format!(
        r#"export npm_config_offline=true npm_config_update_notifier=false npm_config_audit=false
        rm -rf source/declarations
        mkdir app
        cp -r source/test source/example app
        cd source
        npm pack --ignore-scripts={} --pack-destination ../app >&2
        cd ../app
        echo '{{"type": "module"}}' >package.json
        npm install ./dgt-client-*.tgz"#,
        !with_types
    ));
}

/// Deploys the tutorial's contract `token`. A build takes longer than these tests, so they share one for each source.
pub(crate) fn deploy_token(user: &User, options: &str) {
    let user = wasm::equip(user.clone());
    user.ok("dgt contract new javascript_token");
    user.save("javascript_token/src/lib.rs", token_source());
    user.ok(&format!(
        r#"hash=$(find javascript_token -type f | sort | xargs cat | sha256sum | cut -c1-16)
        export module=$CARGO_TARGET_DIR/javascript-$hash.wasm
        mkdir -p "$CARGO_TARGET_DIR"
        flock "$CARGO_TARGET_DIR/javascript.lock" bash -c '[ -f "$module" ] ||
            {{ dgt contract build javascript_token --output built.wasm && mv built.wasm "$module"; }}'
        dgt contract deploy "$module" --name token {options}"#
    ));
}

/// The template with the tutorial's event, a column of text, and a call that takes a hold.
fn token_source() -> String {
    let credit = format!(
        r#"if amount != {QUIET_AMOUNT} {{
            let text = amount.to_string();
            host.emit("paid", &[("to", payee.owner.as_str()), ("amount", &text), ("memo", {MARKUP:?})], b"");
        }}
        Wallet {{ memo: {MARKUP:?}.into(), balance: payee.balance"#
    );
    let edits = [
        ("    balance: u64,\n", "    balance: u64,\n    memo: String,\n"),
        ("balance: OPENING_BALANCE }", "balance: OPENING_BALANCE, memo: String::new() }"),
        ("Wallet { balance: payee.balance", &credit),
        ("enum Call {\n", "enum Call {\n    Buy { hold: String },\n"),
        ("    match call {\n", TAKE),
    ];
    let template = workspace::root().join("txfamilies/contracts/template/src/lib.rs");
    edits.iter().fold(std::fs::read_to_string(template).unwrap(), |source, (old, new)| {
        assert!(source.contains(old), "the template lacks {old}");
        source.replace(old, new)
    })
}

/// Opens a page, and waits until its scripts have begun.
pub(crate) fn open(chromium: &mut Chromium, url: &str) {
    chromium.call("Page.navigate", &json!({"url": url}));
    eval(chromium, "document.readyState == 'complete' || new Promise(it => addEventListener('load', it))");
}

#[track_caller]
pub(crate) fn eval(chromium: &mut Chromium, expression: &str) -> Value {
    let params = json!({"expression": expression, "awaitPromise": true, "returnByValue": true});
    let mut answer = chromium.call("Runtime.evaluate", &params);
    assert!(answer["exceptionDetails"].is_null(), "{expression:.200}: {}", answer["result"]);
    answer["result"]["value"].take()
}
