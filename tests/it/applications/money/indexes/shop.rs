//! A shop's holds, and the tokens and items of an account, in REST, the Rust wallet and the command.

use dgt_client::api::ErrorKind;
use serde_json::{Value, json};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::schema;
use tests::testnet::Testnet;
use tests::user::User;
use txfamilies::dec::{AccountId, Order, Quantity, Settlement, TokenKind};

use super::{define, hold, item, list, order, person, through_the_index};

/// More than the response for an account contains.
const MANY: usize = 1_001;

fn with_coin(network: &Testnet) -> Payer {
    let admin = Payer::voter_of(network);
    let setup = [admin.gives(emission(admin.account)), admin.gives(payout(admin.account, 10_000))];
    network.client(0).commit(&batches(setup)[0]);
    admin
}

fn rows(user: &User, command: &str) -> Vec<String> {
    let mut rows =
        Vec::from_iter(user.ok(&format!("dgt dec {command} -F csv")).lines().skip(1).map(str::to_owned));
    rows.sort();
    rows
}

fn assert_described(network: &Testnet, route: &str, path: &str) {
    let document = network.client(0).get("/openapi.json");
    let described =
        &document["paths"][route]["get"]["responses"]["200"]["content"]["application/json"]["schema"];
    assert!(described.is_object(), "{route}");
    schema::check(&document, described, &network.client(0).get(path), route);
}

fn reader(network: &Testnet) -> dgt_client::Client {
    dgt_client::Client::new(network.client(0).url()).unwrap()
}

fn wallet_of(network: &Testnet, name: &str) -> dgt_client::Wallet {
    dgt_client::Wallet::new(reader(network).signer(&person(name).key).unwrap())
}

/// Mints three items and burns one. Returns their holders.
fn with_items(network: &Testnet, admin: &Payer) -> [Payer; 2] {
    let [ann, ben] = ["ann", "ben"].map(person);
    let token = || "VCU".parse().unwrap();
    let mint = |name, to: &Payer| {
        admin.gives(Order::TokenMint { token: token(), to: to.account, quantity: item(name) }.into())
    };
    let setup = [
        admin.gives(define("VCU", TokenKind::Unique).into()),
        mint("LOT-1", &ann),
        mint("=a&b ä", &ben),
        mint("LOT-3", &ben),
        ben.gives(Order::TokenBurn { token: token(), quantity: item("LOT-3") }.into()),
    ];
    network.client(0).commit(&batches(setup)[0]);
    [ann, ben]
}

fn check_commands(network: &Testnet, admin: &Payer, [ann, ben]: &[Payer; 2]) {
    let (user, ann, ben) = (network.user(), ann.account, ben.account);
    let [of_ann, of_ben] = [format!("VCU,LOT-1,{ann}"), format!("VCU,'=a&b ä,{ben}")];
    assert_eq!(rows(&user, "token items VCU"), [&of_ben, &of_ann, "VCU,LOT-3,"]);
    assert_eq!(rows(&user, &format!("token items VCU --holder {ann}")), [of_ann]);
    assert_eq!(rows(&user, "token items VCU --item '=a&b ä'"), [of_ben.as_str()]);
    assert_eq!(rows(&user, "token items VCU --item LOT-4"), [""; 0]);
    assert_eq!(rows(&user, &format!("account items {ben}")), [of_ben]);
    assert_eq!(rows(&user, &format!("account tokens {ben}")), ["VCU,unique,1"]);
    let holds = [hold("for-ann", ann, Some(ben)), hold("for-ben", ben, None)];
    network.client(0).commit(&batches(holds.map(|hold| admin.gives(hold.into())))[0]);
    let incoming = rows(&user, &format!("account holds {ben} --incoming"));
    assert!(matches!(&incoming[..], [only] if only.starts_with("for-ben,1,")), "{incoming:?}");
    assert_eq!(rows(&user, &format!("account holds {}", admin.account)).len(), 2);
}

#[test]
fn o7_routes_name_the_holder_of_each_item() {
    let network = Testnet::start(1, 1);
    let (admin, client) = (with_coin(&network), network.client(0));
    let holders = with_items(&network, &admin);
    let [ann, ben] = holders.each_ref().map(|holder| holder.account.to_string());
    let shape = |item: &str, holder: Option<&str>| json!({"holder": holder, "item": item, "token": "VCU"});
    let mut all = list(client, "/dec/tokens/VCU/items?limit=1");
    all.sort_by_key(|item: &Value| item["item"].to_string());
    assert_eq!(all, [shape("=a&b ä", Some(&ben)), shape("LOT-1", Some(&ann)), shape("LOT-3", None)]);
    assert_eq!(list(client, &format!("/dec/accounts/{ben}/items")), all[..1]);
    assert_eq!(list(client, &format!("/dec/tokens/VCU/items?holder={ann}")), all[1..2]);
    assert_eq!(list(client, &format!("/dec/tokens/VCU/items?holder={ben}&item=LOT-1")), all[..0]);
    let by_name = client.get("/dec/tokens/VCU/items?item=%3Da%26b%20%C3%A4");
    assert_eq!(list(client, by_name["link"].as_str().unwrap().strip_prefix(client.url()).unwrap()), all[..1]);
    assert_described(&network, "/dec/tokens/{token}/items", "/dec/tokens/VCU/items");
    for (path, kind) in [
        ("tokens/VCU/items?item=", ErrorKind::ItemNameInvalid),
        ("tokens/VCU/items?holder=ann", ErrorKind::AccountInvalid),
        ("tokens/VCU/items?start=00", ErrorKind::PagingInvalid),
        ("tokens/GOLD/items", ErrorKind::TokenNotFound),
        ("accounts/ann/items", ErrorKind::AccountInvalid),
        ("holds?payee=", ErrorKind::AccountInvalid),
    ] {
        assert_eq!(
            client.try_get(&format!("/dec/{path}")).unwrap().json()["error"]["code"],
            kind.code(),
            "{path}"
        );
    }

    let (wallet, token) = (wallet_of(&network, "ann"), "VCU".parse().unwrap());
    assert_eq!(Vec::from_iter(wallet.items().map(|item| item.unwrap().item)), ["LOT-1"]);
    let holder = |name: &str| {
        reader(&network).token_item(&token, &name.parse().unwrap()).unwrap().map(|item| item.holder)
    };
    assert_eq!(["LOT-1", "LOT-3", "LOT-4"].map(holder), [Some(Some(ann)), Some(None), None]);
    check_commands(&network, &admin, &holders);
}

#[test]
fn defining_a_token_without_a_coin_says_how_to_get_one() {
    let network = Testnet::start(1, 1);
    let (user, key) = (network.user(), "--key net/keys/admin.priv");
    let define = format!("dgt dec token define VCU --unique {key}");
    let advice = "dgt dec emission --name COIN --total 1";
    user.refused(&define, advice);
    user.ok(&format!("{advice} {key}; {define}"));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn o6_more_than_1000_holds_and_tokens_are_all_listed() {
        let network = Testnet::start(1, 1);
        let (admin, shop, client, user) =
            (with_coin(&network), person("shop"), network.client(0), network.user());
        let (buyer, other) = (admin.account, AccountId::of_text("another shop"));
        let own = |tid: String, instruction: Order| order(&admin, buyer, &tid, instruction);
        let mut orders = vec![own("other".into(), hold("other", other, None))];
        for number in 0..MANY {
            let token = format!("TOKEN{number}");
            let quantity = Quantity::Amount(5.into());
            orders.extend([
                admin.gives(hold(&format!("order-{number}"), shop.account, None).into()),
                admin.gives(define(&token, TokenKind::Fungible { decimals: 0 }).into()),
                admin.gives(
                    Order::TokenMint { token: token.parse().unwrap(), to: shop.account, quantity }.into(),
                ),
            ]);
        }
        commit_everywhere(&network, &batches(orders));

        let incoming = rows(&user, &format!("account holds {} --incoming", shop.account));
        assert_eq!(incoming.len(), MANY);
        assert!(incoming[0].starts_with("order-0,1,"), "{}", incoming[0]);
        assert!(incoming[0].ends_with(&format!(",{buyer},{},", shop.account)), "{}", incoming[0]);
        assert_eq!(rows(&user, &format!("account holds {buyer}")).len(), MANY + 1);
        let tokens = rows(&user, &format!("account tokens {}", shop.account));
        assert_eq!((tokens.len(), tokens[0].as_str()), (MANY, "TOKEN0,fungible,5"));
        user.refused(&format!("dgt dec account show {buyer}"), "use `dgt dec account holds`");
        let wallet = wallet_of(&network, "shop");
        assert_eq!(wallet.incoming_holds().map(Result::unwrap).count(), MANY);
        assert_eq!(wallet.holds().count(), 0);
        assert_eq!(wallet.holdings().map(Result::unwrap).count(), MANY);
        assert_described(&network, "/dec/holds", "/dec/holds");
        assert_described(
            &network,
            "/dec/accounts/{account}/holdings",
            &format!("/dec/accounts/{}/holdings", shop.account),
        );
        assert_described(
            &network,
            "/dec/accounts/{account}/records",
            &format!("/dec/accounts/{buyer}/records"),
        );

        // Neither the holds of others nor those that are settled cost a list anything.
        let cost = |payee: AccountId, open: usize| {
            through_the_index(client, || {
                assert_eq!(list(client, &format!("/dec/holds?payee={payee}")).len(), open);
            })
        };
        assert_eq!(cost(other, 1), 1);
        let refunds = (1..MANY).map(|number| {
            let name = format!("order-{number}").parse().unwrap();
            let refund = Order::Settle {
                how: Settlement::Refund,
                name,
                payer: buyer,
                payee: shop.account,
                made_by: None,
            };
            shop.gives(refund.into())
        });
        commit_everywhere(&network, &batches(refunds));
        cost(shop.account, 1);
        assert_eq!(cost(shop.account, 1), 1);
    }
}
