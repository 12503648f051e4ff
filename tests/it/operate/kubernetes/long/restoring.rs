//! A node that loses its release or its claims.

use tests::doctor;
use tests::kubernetes::Kubernetes;
use tests::user::{assert_says, assert_says_all};

use crate::operate::kubernetes::consortium::Consortium;
use crate::operate::kubernetes::pages;

#[test]
#[ignore = "needs Kubernetes; timed"]
fn a_node_votes_after_rotation_reinstallation_and_the_loss_of_its_claims() {
    let cluster = Kubernetes::start();
    let network = Consortium::of_four(&cluster);
    network.fill_wallets();
    let alpha = &network.companies[0];
    alpha.run(&pages::runbook("rotate").replace("docker compose exec -T a1", "kubectl exec a1-0 --"));
    network.commit_without_last("rotated");

    alpha.run("helm uninstall a1; kubectl wait --for delete pod/a1-0 --timeout 2m; helm install a1 ./chart -f a1.yaml");
    alpha.connect();
    alpha.wait_ready();
    assert_says(&alpha.run("kubectl logs a1-0 -c keys"), "the bundle is outdated");
    network.commit_without_last("reinstalled");

    let lose_claims = pages::kubernetes("without-a-set");
    alpha.run(&lose_claims);
    alpha.wait_for("kubectl exec a1-0 -- dgt bgt show reinstalled --strict=false", "reinstalled 1");
    alpha.wait_for("kubectl exec a1-0 -- dgt healthcheck", "vote key");
    alpha.wait_not_ready();

    alpha.run(&pages::runbook("replace-secret"));
    alpha.run(&lose_claims);
    alpha.log_in();
    network.commit_without_last("restored");
    assert_says(&alpha.run("kubectl exec a1-0 -- dgt next-start"), "nothing is declared");
    cluster.stop();
}

#[test]
#[ignore = "needs Kubernetes; timed"]
fn a_job_restores_a_set_of_the_cronjob_and_backs_up_only_a_stopped_node() {
    let cluster = Kubernetes::start();
    // Alone, the node cannot get its blocks from anywhere else.
    let network = Consortium::found(&cluster, &["alpha"], 1);
    network.fill_wallets();
    let alpha = &network.companies[0];
    alpha.run("kubectl exec a1-0 -- dgt client add teller --role read");
    // The cluster has one machine, so the backup's pod must be able to run beside the node.
    alpha.run(&format!("cat >> own.yaml <<END\n{}END\nstart", pages::kubernetes("apart")));
    alpha.wait_ready();
    let log = alpha.run(&pages::backup("helm-back-up"));
    let set = log.lines().find_map(|line| line.strip_prefix("/backups/")?.strip_suffix(": created")).unwrap();
    assert_eq!(std::fs::read_dir(alpha.claim("a1-data").join("backup")).unwrap().count(), 0);

    // Get around the chart's own refusal.
    alpha.run(
        "helm template a1 ./chart -f a1.yaml -s templates/job.yaml --set 'stopped=true,job.args={backup,create,/backups/x}' |
           kubectl create -f -
         kubectl wait job/a1-job-1 --for condition=Failed --timeout 2m",
    );
    assert_says(&alpha.run("kubectl logs job/a1-job-1; kubectl delete job a1-job-1"), "is the node running?");

    alpha.run("stop");
    let [list_sets, create_set, verify_set] = pages::jobs("sets");
    assert_says(&alpha.run(&create_set), "/backups/cold: created");
    assert_says(&alpha.run(&verify_set), "complete and unchanged");
    assert_says(&alpha.run(&list_sets), set);
    let failed = alpha.try_on("a1", "job backup,verify,/backups/x");
    assert!(failed.code == Some(1) && failed.stdout.contains("not a backup:"), "{failed:?}");

    let old = alpha.claim("a1-data");
    alpha.run("stop; helm uninstall a1; kubectl delete pvc a1-data a1-keys; kubectl delete secret a1");
    // The only node starts on a new machine only if its operator vouches for the files.
    let restore =
        pages::backup("helm-restore").replace("SET", &format!("{set}\njob next-start,--trust-vote-store"));
    let restored = alpha.run(&restore);
    assert_says_all(&restored, &["/dgt/data: restored", "etc/clients.toml was restored"]);
    assert!(!restored.contains("warning: "), "{restored}");
    assert_ne!(alpha.claim("a1-data"), old);
    alpha.connect();
    alpha.wait_ready();
    assert_says(&alpha.run("kubectl exec a1-0 -- dgt client list"), "teller");

    assert_says(&alpha.run(&pages::backup("helm-replace").replace("SET", set)), "/dgt/data: restored");
    alpha.wait_for("kubectl exec a1-0 -- dgt healthcheck", "as the only validator");
    let [doctor] = pages::jobs("doctor");
    alpha.run("stop");
    // As the report notes, a Job takes its words joined by commas.
    let shell = |line: &str| {
        let answer = if line.starts_with("job ") { ",--answer," } else { " --answer " };
        alpha.run(&line.replace(" --answer ", answer))
    };
    let advised = doctor::follow(shell, &doctor, &["ran-since-backup=yes"]);
    assert_says(&advised[0], "job rollback,");
    alpha.pin_new_id();
    alpha.run("dgt bgt trans alice bob 70");
    assert_says(&alpha.run("dgt bgt show bob"), "bob 100");
    alpha.check_health();
    cluster.stop();
}
