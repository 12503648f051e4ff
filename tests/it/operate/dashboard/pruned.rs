//! Tests the dashboard of a node with a base.

use tests::money::{Payer, batches, emission, payout};
use tests::node::Home;
use tests::pruning::{KEPT_BLOCKS, PRUNE_ALL, Past, add_blocks, close_pair, installed, start};
use txfamilies::intkey;

use crate::operate::dashboard::browser::Browser;

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn each_page_says_where_the_history_ends() {
        let mut network = start(1);
        let (client, admin) = (network.client(0).clone(), Payer::voter_of(&network));
        let past = Past::commit(&client);
        client.commit(
            &batches([admin.gives(emission(admin.account)), admin.gives(payout(admin.account, 5))])[0],
        );
        let base = close_pair(&client);
        add_blocks(&client, KEPT_BLOCKS);
        network.stop(0);
        network.home(0).on_folder(PRUNE_ALL).ok();
        network.start_node(0);

        let mut browser = Browser::start();
        browser.open(client.url());
        browser.go("").see(&format!("only the blocks above its base, block {base}"));
        let end = format!("This node no longer has the blocks up to {base}.");
        for list in ["blocks", "transactions"] {
            browser.go(list).click(if list == "blocks" { "Older" } else { "Next" }).see(&end);
        }
        browser.go(&format!("value/{}", intkey::address("old"))).see(&end);
        browser.go(&format!("account/{}", admin.account)).see(&end);
        browser.requests_may_fail = true;
        browser.go("blocks?at=2020-01-01").see(&end);
        browser.go(&format!("block/{base}")).see(&end);
        browser.go("block/1").see("History Not Kept");
        browser.go(&format!("transaction/{}", past.transaction())).see("History Not Kept");
        browser
            .go(&format!("batch/{}", past.batch.header_signature))
            .see("no longer has the block with the batch");

        // After an installation, the head is the base.
        browser.leave();
        let home = Home::new();
        let node = installed(&home, &network);
        let head = client.head().height;
        browser.open(node.client().url());
        browser.go("").see(&format!("only the blocks above its base, block {head}"));
        for page in ["blocks", "transactions", &format!("value/{}", intkey::address("old"))] {
            browser.go(page).see(&format!("This node no longer has the blocks up to {head}."));
        }
    }
}
