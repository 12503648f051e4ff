//! Measures the peak throughput of a closed network, whose signers are all users, relative to an open one.

use ledger_types::signature::Curve;
use tests::load::fresh;
use tests::measure::{Figures, Output, Shape, Stand, at_most, number_from_env};
use tests::users::{enrolment, terms};

use super::{Full, Kind, prepare, runs};

const USERS: u32 = 10_000;
const CLOSE: &str =
    "dgt proposal create sawtooth.identity.allowed_keys=$(cat net/keys/admin.pub) --key net/keys/admin.priv
                     dgt identity policy create members 'PERMIT_KEY member:*' --key net/keys/admin.priv
                     dgt identity role create transactor members --key net/keys/admin.priv";

pub(super) fn measure(full: &Full, shape: Shape, output: &mut Output) {
    for &curve in &full.curves {
        let signing = format!("--curve {} --signers {USERS}", Curve::from(curve));
        let mut stand = prepare(shape, full.shaping.links(), None);
        enrol(&mut stand, &signing);
        for &batch_size in &full.batch_sizes {
            let kind = Kind { shape, curve, batch_size };
            let per_second = at_most(full.ceiling(kind, output), shape.all_nodes(), batch_size);
            let words = format!("{signing} --batch-size {batch_size} {}", kind.window(1));
            // The two take turns, so that a change in the machine's speed affects both.
            let pair = |_| [false, true].map(|is_closed| run(&mut stand, is_closed, &words, per_second));
            let (open, closed): (Vec<_>, Vec<_>) = (0..runs()).map(pair).map(<(_, _)>::from).unzip();
            let [open, closed] = [("open", open), ("closed", closed)].map(|(what, runs)| {
                let setting =
                    [("what", what.to_owned()), ("shape", shape.to_string()), ("pace", words.clone())];
                output
                    .show(&format!("{shape} {what}, {words}"), &setting, &runs)
                    .median("committed_per_second")
            });
            println!(
                "  {shape}, batches of {batch_size}: open {open:.0} /s, closed {closed:.0} /s, ratio {:.2}\n",
                closed / open
            );
        }
    }
}

fn enrol(stand: &mut Stand, signing: &str) {
    stand.begin();
    let signers = stand.signers(signing);
    let network = stand.network();
    let admin = network.admin_key();
    let member = (network.lineage(0).current(), admin.public_key());
    let enrol = |(user, number)| {
        enrolment(member, user, 1, terms(&format!("u{number}"), &["teller"], None)).transaction()
    };
    for some in Vec::from_iter(signers.iter().zip(0..).map(enrol)).chunks(500) {
        network.commit(0, &fresh(&admin, some.to_vec()));
    }
    stand.lay_aside();
}

fn run(stand: &mut Stand, is_closed: bool, words: &str, per_second: f64) -> Figures {
    stand.begin();
    if is_closed {
        let replacements = (0..number_from_env("DGT_BENCH_REPLACED", 0_u32))
            .map(|old| format!("\ndgt member replace-key admin-{}.priv --key admin-{old}.priv", old + 1));
        let replacements = String::from_iter(replacements);
        stand.network().user().ok(&format!("{CLOSE}\ncp net/keys/admin.priv admin-0.priv{replacements}"));
        stand.network().wait_same_head();
    }
    stand.measure(words, per_second)
}
