//! The harness's full site has all that it promises. Other tests rely on that without looking.

use dgt_client::{Client, Request};
use tests::full_site::{Company, DEALS, Form, FullSite, NOTICE};
use tests::user::assert_says;

#[test]
#[ignore = "needs openssl and ssh-agent"]
fn in_folders_every_feature_is_on_and_a_holder_is_restored() {
    tour(&FullSite::start(Form::Folders));
}

fn tour(site: &FullSite) {
    for company in site.companies() {
        needs_tls_and_a_token(company);
    }
    has_private_values_on_holders_only(site);
    has_closed_files_and_bases(site);
    assert_says(&site.gamma.on_node("peer list").ok(), site.beta.node());
    assert_says(&site.gamma.on_node(&format!("log --url {}", site.gamma.admin_url())).ok(), "info");
    assert_says(&post(&site.delta, "by-delta"), NOTICE);
    site.wait_same_head();

    // Only the backup can bring back values that have no other holder.
    let FullSite { beta, gamma, agent, .. } = site;
    beta.user()
        .ok("dgt container create own 'id LONG PRIMARY KEY, note STRING PRIVATE' --key beta/admin.priv
                    dgt container put own id=1 note=only-here --key beta/admin.priv");
    beta.stop();
    beta.back_up("monday");
    beta.lose_machine();

    // Without beta, each block needs gamma's vote.
    assert_says(&post(gamma, "by-gamma"), "by-delta");
    agent.stop();
    gamma.user().wait_for("dgt status", "the agent at");
    agent.start();

    beta.restore("monday");
    site.start_all();
    site.wait_same_head();
    assert_says(&beta.user().ok("dgt container rows own --private"), "only-here");
    assert_says(&post(beta, "by-beta"), "by-gamma");
}

/// Calls the contract, and returns what the command prints once the call is committed.
fn post(company: &Company, notice: &str) -> String {
    let printed =
        company.user().ok(&format!("dgt contract call board '\"{notice}\"' --no-key --show-batches"));
    assert_says(&printed, "COMMITTED");
    printed
}

fn needs_tls_and_a_token(company: &Company) {
    let (user, url) = (company.user(), company.url());
    assert_says(&user.ok("dgt status"), company.node());
    user.refused("unset DGT_HOME; SSL_CERT_FILE=/dev/null dgt status", "invalid peer certificate");
    let status = |url: &str| {
        let stranger = Client::builder(url).no_proxy().danger_accept_any_certificate().build().unwrap();
        stranger.send(&Request::get("/status")).ok().map(|response| response.status.as_u16())
    };
    assert_eq!(status(&url), Some(401));
    assert_eq!(status(&url.replace("https", "http")), None);
}

fn has_private_values_on_holders_only(site: &FullSite) {
    for (company, is_holder) in site.companies().into_iter().zip([true, true, true, false]) {
        let (user, data) = (company.user(), company.home().data());
        for (id, terms) in DEALS {
            assert_says(&user.ok("dgt container rows deals"), id);
            let shown = user.run("dgt container rows deals --private");
            assert_eq!(shown.stdout.contains(terms), is_holder, "{}: {shown:?}", company.name());
            let files = user.run(&format!("cd '{}'; grep -rl {terms}", data.display())).stdout;
            assert_eq!(files, if is_holder { "private-01.lmdb\n" } else { "" }, "{}", company.name());
        }
    }
}

fn has_closed_files_and_bases(site: &FullSite) {
    for (company, has_base) in site.companies().into_iter().zip([false, true, false, true]) {
        let data = company.home().data();
        assert_says(&company.user().ok(&format!("ls '{}'/block-*", data.display())), ".filter");
        let status = company.client().call::<serde_json::Value>(&Request::get("/status")).unwrap();
        assert_eq!(status["data"]["node"]["base"].is_string(), has_base, "{status}");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Docker, root, openssl and ssh-agent"]
    fn with_compose_every_feature_is_on_and_a_holder_is_restored() {
        tour(&FullSite::start(Form::Compose));
    }

    #[test]
    #[ignore = "needs openssl and ssh-agent"]
    fn two_copies_run_at_once_and_share_only_their_past() {
        let sites = [FullSite::start(Form::Folders), FullSite::start(Form::Folders)];
        let [first, second] = sites.each_ref().map(|site| site.alpha.client().head().unwrap().id);
        assert_eq!(first, second);
        for site in &sites {
            assert_says(&post(&site.alpha, "new"), NOTICE);
        }
    }
}
