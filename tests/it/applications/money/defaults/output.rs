//! What a person reads after a payment.

use ledger_types::BatchId;
use tests::client::Outcome;
use tests::user::assert_says;

use super::SEND;
use crate::applications::money::bank::Bank;

fn has_batch_id(text: &str) -> bool {
    text.split(|letter: char| !letter.is_ascii_hexdigit()).any(|word| word.parse::<BatchId>().is_ok())
}

#[test]
fn a_payment_prints_one_line_and_its_batch_only_on_request() {
    let bank = Bank::new();
    let (send, node) = (format!("{SEND} --tid rent"), bank.0.client(0));
    let first = bank.run(&send);
    assert_eq!(first.stderr, "");
    assert_eq!(bank.named(&first.ok()), "paid 10 from <alice> to <bob>, transfer id rent\n");

    let paid = bank.0.user().json(&send);
    let time = paid["executed"].as_str().unwrap();
    let retry = bank.run(&send);
    assert_eq!(retry.stderr, "");
    assert_eq!(
        bank.named(&retry.ok()),
        format!("already paid at {time}: 10 from <alice> to <bob>, transfer id rent\n")
    );

    let rejection = bank.refuses("dgt dec send bob.pub 5000 --tid much --key alice.priv");
    assert!(rejection.starts_with("error: rejected: ") && !has_batch_id(&rejection), "{rejection}");
    let pending = bank.exits(4, "dgt dec payout sale 1 --to bob.pub --tid P --key bank1.priv");
    assert!(!has_batch_id(&pending), "{pending}");
    assert_says(&pending, "If you expect that, add --for-approval");

    let shown = bank.prints(&format!("{SEND} --tid shown --show-batches"));
    let batch =
        shown.strip_prefix("paid 10 from <alice> to <bob>, transfer id shown\nCOMMITTED ").expect(&shown);
    assert_eq!(node.outcome(batch.trim_end()), Outcome::Committed);
    let quick = bank.prints(&format!("{SEND} --tid quick --wait 0"));
    assert_eq!(node.outcome(quick.strip_prefix("PENDING ").expect(&quick).trim_end()), Outcome::Committed);
}
