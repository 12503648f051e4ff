//! What Helm makes of the chart, without a cluster.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tests::admin::Administered;
use tests::binary::{Ran, run};
use tests::kubernetes::helm;
use tests::node::{Home, names};
use tests::page::Page;
use tests::user::assert_says;
use tests::{stopped, workspace};

use super::pages;

/// Runs `helm WORDS CHART` with the required values, and with `values`.
fn helm_with(words: &str, values: &Value) -> Ran {
    helm_with_text(words, &values.to_string())
}

/// Like [`helm_with`], for values in YAML.
fn helm_with_text(words: &str, values: &str) -> Ran {
    let home = Home::new();
    let required = json!({
        "member": "alpha", "advertise": "dgt.alpha.example:30101", "network": "text",
        "api": {"login": true, "certificates": "generated"},
    });
    let mut helm = helm();
    helm.args(words.split(' ')).arg(workspace::root().join("docker/chart")).env("HOME", home.scratch(""));
    for (name, values) in [("required.json", required.to_string().as_str()), ("own.yaml", values)] {
        std::fs::write(home.scratch(name), values).unwrap();
        helm.arg("--values").arg(home.scratch(name));
    }
    run(&mut helm)
}

/// The JSON that follows `before` in a line of the output.
pub(super) fn text_after(output: &str, before: &str) -> String {
    serde_json::from_str(output.lines().find_map(|line| line.trim().strip_prefix(before)).unwrap()).unwrap()
}

#[test]
#[ignore = "needs Helm"]
fn the_chart_passes_the_lints_and_has_this_version() {
    let everything = json!({
        "join": "https://dgt.beta.example:8108", "memberService": true, "disruptionBudget": {"minAvailable": 3},
        "image": {"pullSecrets": ["pull"]}, "trustedCertificates": "text", "podAnnotations": {"a": "b"},
        "joinSecret": "source",
        "peerService": {"type": "NodePort"}, "api": {"tlsSecret": "tls", "login": true, "jwt": {"issuer": "i"}},
        "storage": {"data": {"existingClaim": "old"}, "keys": {"storageClass": "encrypted"}},
        "stopped": true, "job": {"args": ["verify"]}, "podSecurityContext": null,
        "extraEnv": [{"name": "A", "value": "b"}], "extraContainers": [{"name": "extra", "image": "extra"}],
        "extraVolumes": [{"name": "extra", "emptyDir": {}}], "extraVolumeMounts": [{"name": "extra", "mountPath": "/e"}],
    });
    // With --reuse-values, a release has none of the values that were added since.
    for values in [json!({}), json!({"ipv6": null}), everything] {
        helm_with("lint --strict", &values).ok();
        let output = helm_with("template a1", &values).ok();
        assert_eq!(text_after(&output, "image: "), format!("dgt:{}", env!("CARGO_PKG_VERSION")));
        assert!(!output.contains("kind: Secret") && !output.contains("helm.sh/hook"));
    }
}

#[test]
#[ignore = "needs Helm"]
fn no_pod_lets_velero_copy_the_keys_and_all_ports_can_have_ipv6() {
    let excludes = "backup.velero.io/backup-volumes-excludes";
    let values = json!({"ipv6": true, "podAnnotations": {excludes: "tmp"}, "stopped": true, "job": {"args": ["verify"]}});
    let output = helm_with("template a1", &values).ok();
    let pods = Vec::from_iter(output.split("\n---").filter(|object| object.contains("mountPath: /dgt/keys")));
    let lists = pods.iter().map(|pod| text_after(pod, &format!("{excludes:?}: ")));
    assert_eq!(Vec::from_iter(lists), ["keys,tmp", "keys"]);
    assert_eq!(text_after(&output, "dgt.toml: ").matches("\"[::]:81").count(), 3);
}

#[test]
#[ignore = "needs Helm"]
fn mistakes_in_the_values_are_named() {
    for (values, words) in [
        (json!({"advertise": ""}), "`advertise` is missing"),
        (json!({"advertise": "dgt.alpha.example"}), "advertise"),
        (json!({"member": ""}), "`member` is missing"),
        (json!({"network": ""}), "`network` is missing"),
        (json!({"node": "A_1"}), "node"),
        (json!({"stoped": true}), "stoped"),
        (json!({"stopped": "false"}), "stopped"),
        (json!({"backup": {"keep": 0}}), "keep"),
        (json!({"backup": {"fullEvery": "monthly"}}), "fullEvery"),
        (json!({"job": {"args": ["verify"]}}), "needs `stopped=true`"),
        (json!({"api": {"login": null}}), "api.login is not set"),
        (json!({"api": {"certificates": ""}}), "needs `api.tlsSecret`"),
        (json!({"api": {"login": false, "jwt": {"issuer": "i"}}}), "needs `api.login`"),
        (json!({"settings": {"api": {"address": "0.0.0.0:1"}}}), "api.address, which is set already"),
    ] {
        assert_says(&helm_with("template a1", &values).failed(1), words);
    }
}

#[test]
#[ignore = "needs Helm"]
fn only_an_explicit_value_turns_the_login_off() {
    for (values, expected) in [
        ("{}", "true"),
        ("api: {login: false}", "false"),
        ("{api: {login: false}, settings: {api.login: true}}", "true"),
        // Helm takes only the last of two equal keys.
        ("api: {tlsSecret: tls, login: true}\napi: {type: LoadBalancer}", "true"),
    ] {
        let settings = text_after(&helm_with_text("template a1", values).ok(), "dgt.toml: ");
        let login = settings.lines().find_map(|line| line.strip_prefix(r#""api.login" = "#));
        assert_eq!(login, Some(expected), "{values}");
    }
}

#[test]
#[ignore = "needs Helm"]
fn a_component_port_beyond_loopback_needs_its_own_setting() {
    let render = |settings: Value| helm_with("template a1", &json!({"settings": settings}));
    for address in ["tcp://0.0.0.0:4004", "[::]:4004"] {
        assert_says(&render(json!({"component.address": address})).failed(1), "component.exposed");
        render(json!({"component": {"address": address, "exposed": true}})).ok();
    }
    for address in ["tcp://127.0.0.1:4004", "[::1]:4004", ""] {
        render(json!({"component.address": address})).ok();
    }
}

#[test]
#[ignore = "needs Helm"]
fn only_the_node_and_its_job_get_the_rest_key_and_the_token_for_joining() {
    let pods = pods_with(&pages::kubernetes("join-values"));
    for words in ["key: api.key", "key: credentials", "DGT_CREDENTIALS"] {
        assert_eq!(having(&pods, words), ["job", "node"], "{words}");
    }

    let pods = pods_with(&pages::kubernetes("own-certificate-values"));
    assert_eq!(having(&pods, "secretName: \"a1-tls\""), ["job", "node"]);
    assert!(having(&pods, "key: api.key").is_empty());
}

#[test]
#[ignore = "needs Helm"]
fn text_reaches_the_node_unchanged() {
    let text = "a: \"b\" {{ .Release.Name }} <$(HOME)> #\\ Müller 𝄞";
    let settings =
        json!({"log.audit": text, "api": {"limits": {"body_bytes": 20_000_000}, "dashboard": false}});
    let network = format!("{text}\r\n---\n");
    let values = json!({"network": network, "settings": settings, "stopped": true, "job": {"args": [text, 12_345_678]}});
    let output = helm_with("template a1", &values).ok();
    assert_eq!(text_after(&output, "network.toml: "), network);
    let arguments = Vec::from_iter(output.lines().filter_map(|line| line.trim().strip_prefix("- \"")));
    let arguments =
        arguments.iter().map(|rest| serde_json::from_str::<String>(&format!("\"{rest}")).unwrap());
    assert_eq!(Vec::from_iter(arguments), [&text.replace('$', "$$"), "12345678"]);

    let home = Home::new();
    std::fs::write(home.scratch("dgt.toml"), text_after(&output, "dgt.toml: ")).unwrap();
    let shown = dgt::config::file_values(&home.scratch("dgt.toml")).unwrap();
    let names = ["log.audit", "api.limits.body_bytes", "api.dashboard", "network.advertise"];
    assert_eq!(names.map(|name| &shown[name]), [text, "20000000", "false", "dgt.alpha.example:30101"]);
}

#[test]
#[ignore = "needs Helm"]
fn the_manuals_issuer_reaches_the_node_and_only_its_pod_gets_a_token() {
    let page = Page::read("docs/operate/identity-providers.md");
    let output = helm_with_text("template a1", &page.block("helm")).ok();
    let home = Home::new();
    let issuers = |settings: &str| {
        std::fs::write(home.scratch("dgt.toml"), settings).unwrap();
        dgt::config::file_values(&home.scratch("dgt.toml")).unwrap()["api.jwt.issuers"].clone()
    };
    assert_eq!(issuers(&text_after(&output, "dgt.toml: ")), issuers(&page.block("kubernetes")));
    let with_token = |output: &str| {
        let objects =
            output.split("\n---").filter(|object| object.contains("automountServiceAccountToken: true"));
        Vec::from_iter(objects.map(|object| object.contains("\nkind: StatefulSet")))
    };
    assert_eq!(with_token(&output), [true]);
    assert!(with_token(&helm_with("template a1", &json!({})).ok()).is_empty());

    // Helm would drop a null, and the row would then allow the whole ledger.
    for slip in ["containers: null", "containers: []", "container: [trades]"] {
        let values = page.block("helm").replace("role: write", &format!("role: read, {slip}"));
        assert_says(&helm_with_text("template a1", &values).failed(1), "container");
    }
}

#[test]
#[ignore = "needs Helm"]
fn the_cronjob_makes_incremental_sets_only_if_the_values_say_so() {
    let cronjob = |values: &str| helm_with_text("template a1 -s templates/backup.yaml", values).ok();
    let arguments = |cronjob: &str| {
        let lines = cronjob.lines().map(str::trim).skip_while(|line| *line != "args:").skip(1);
        Vec::from_iter(lines.map_while(|line| line.strip_prefix("- "))).join(" ")
    };
    // With --reuse-values, a release has none of the values that were added since.
    for values in ["{}", "backup: {incremental: null, fullEvery: null, deadlineSeconds: null}"] {
        let cronjob = cronjob(values);
        assert!(arguments(&cronjob).ends_with("--compress --fetch=/backups --keep=7"), "{cronjob}");
        assert_says(&cronjob, "activeDeadlineSeconds: 72000\n");
    }
    assert_says(&cronjob("backup: {deadlineSeconds: 2000000}"), "activeDeadlineSeconds: 2000000\n");

    let site = Administered::start();
    site.home.user().save("token", site.add("cron", "backup"));
    let command =
        arguments(&cronjob(&format!("{}\n  keep: 1", pages::backup("helm-incremental").trim_end())))
            .replace("https://a1:8115", &site.admin)
            .replace("/etc/dgt/backup/backup.token", "token")
            .replace("/backups", "sets");
    assert_says(&command, "--trust-linked");
    let night = |pod: &str| site.home.user().ok(&format!("dgt {}", command.replace("$(POD)", pod)));
    night("monday");
    stopped::fill(&site.node, "");
    assert_says(&night("tuesday"), "later blocks are in runs");
    assert_eq!(names(&site.home.scratch("sets")), ["tuesday"]);
    site.home.user().ok("dgt backup verify sets/tuesday");
}

#[test]
fn every_helm_command_of_the_manual_passes_the_sites_own_values() {
    let mut count = 0;
    for page in ["kubernetes", "four-companies", "runbook", "backup"] {
        for command in
            Page::read(format!("docs/operate/{page}.md")).text.lines().filter(|it| it.contains(" ./chart "))
        {
            assert_says(command, "-f a1.yaml -f own.yaml");
            count += 1;
        }
    }
    assert!(count >= 7, "{count}");
}

#[test]
#[ignore = "needs Helm"]
fn every_new_claim_has_a_pod_that_starts_with_the_release() {
    for values in [
        json!({}),
        json!({"backup": {"schedule": ""}}),
        json!({"stopped": true, "job": {"args": ["verify"]}}),
    ] {
        let output = helm_with("template a1", &values).ok();
        let starts_at_once =
            |object: &&str| object.contains("\nkind: StatefulSet") || object.contains("\nkind: Job");
        let pods = String::from_iter(output.split("\n---").filter(starts_at_once));
        for claim in ["a1-data", "a1-keys"] {
            assert_says(&pods, &format!("claimName: {claim:?}"));
        }
        // Two pods on different machines could not both mount it.
        assert_eq!(pods.matches("claimName: \"a1-backups\"").count(), 1, "{values}");
    }
    assert!(!helm_with("template a1 --is-upgrade", &json!({})).ok().contains("first-use"));
}

#[test]
#[ignore = "needs Helm and promtool"]
fn the_alert_for_an_uninstalled_node_ends_once_the_node_is_retired() {
    let values = |rules: bool| json!({"monitoring": {"podMonitor": true, "rules": rules, "retired": ["a2", "test/a3"]}});
    let template = "template a1 --namespace live -s templates/monitoring.yaml";
    assert_says(&helm_with(template, &values(false)).failed(1), "the release that has `monitoring.rules`");
    let output = helm_with(template, &values(true)).ok();
    assert_says(&output, r#"{targetLabel: namespace, replacement: "live"}"#);

    let gone = [("live", "a2"), ("live", "a3"), ("test", "a3")].map(|(namespace, node)| {
        json!({"series": format!(r#"up{{job="dgt",namespace="{namespace}",instance="{node}"}}"#), "values": "1 stale"})
    });
    let check = json!({
        "expr": "max by (namespace, instance) (ALERTS)", "eval_time": "5m",
        "exp_samples": [{"labels": r#"{namespace="live",instance="a3"}"#, "value": 1}],
    });
    let test = json!({"interval": "1m", "input_series": gone, "promql_expr_test": [check]});
    tests::tools::require("promtool");
    let user = Home::new().user();
    user.save("alerts.yml", output.lines().find_map(|line| line.strip_prefix("spec: ")).unwrap());
    user.save("test.yml", json!({"rule_files": ["alerts.yml"], "tests": [test]}).to_string());
    user.ok("promtool test rules test.yml");
}

/// The object of this kind that the values add for a gateway.
fn gateway_object(kind: &str, values: &Value) -> String {
    let output = helm_with("template a1 -s templates/gateway.yaml", values).ok();
    let object = output.split("---").find(|object| object.contains(&format!("\nkind: {kind}\n")));
    object.unwrap_or_else(|| panic!("no {kind} in {output}")).to_owned()
}

#[test]
#[ignore = "needs Helm"]
fn a_gateway_changes_no_other_object_and_shares_no_secret_with_the_node() {
    let without = helm_with("template a1", &json!({})).ok();
    assert!(!without.contains("gateway"), "{without}");
    // With --reuse-values, a release has none of the values that were added since.
    assert_eq!(helm_with("template a1", &json!({"gateway": null})).ok(), without);

    let values =
        json!({"gateway": {"enabled": true, "tlsSecret": "tls", "podMonitor": {"secret": "scrape"}}});
    helm_with("lint --strict", &values).ok();
    let with = helm_with("template a1", &values).ok();
    let others = |output: &str| {
        let objects = output.split("---\n").filter(|object| !object.contains("templates/gateway.yaml"));
        Vec::from_iter(objects.map(|object| object.trim().to_owned()))
    };
    assert_eq!(others(&with), others(&without));

    let pods = gateway_object("Deployment", &values);
    assert_eq!(pods.matches("secretName").count(), 2);
    assert!(!pods.contains("claimName") && !pods.contains("component: node"), "{pods}");
    for words in
        ["replicas: 2", "secretName: \"a1-gateway\"", "\"--url=https://a1-api:8108\"", "Token: false"]
    {
        assert_says(&pods, words);
    }
    assert_says(&gateway_object("PodMonitor", &values), "replacement: dgt-gateway");
}

#[test]
#[ignore = "needs Helm"]
fn the_gateway_follows_the_nodes_values_and_an_empty_list_admits_nobody() {
    let gateway =
        |name: &str, value: Value| json!({"gateway": {"enabled": true, "tlsSecret": "tls", name: value}});
    let policy = |peers: Value| gateway_object("NetworkPolicy", &gateway("allowFrom", peers));
    assert!(!policy(json!([])).contains("ingress:"));
    assert_says(&policy(Value::Null), r#"from: [{"podSelector":{}}]"#);
    assert_says(&policy(json!([{"ipBlock": {"cidr": "10.1.0.0/16"}}])), r#"from: [{"ipBlock""#);

    let mut values = gateway("replicas", json!(0));
    values["api"] = json!({"tlsSecret": "api"});
    values["memberService"] = json!(true);
    values["ipv6"] = json!(true);
    values["trustedCertificates"] = json!("text");
    let pods = gateway_object("Deployment", &values);
    for words in ["replicas: 0", "--url=https://alpha-ready:8108", "--listen=[::]:8090", "SSL_CERT_DIR"] {
        assert_says(&pods, words);
    }

    for (values, words) in [
        (json!({"gateway": {"enabled": true}}), "needs `gateway.tlsSecret`"),
        (gateway("secret", json!("a1")), "must not be the node's Secret"),
        (gateway("urls", json!(["a1-api:8108"])), "urls"),
        // Kubernetes would drop the misspelt key, and an empty selector matches everything.
        (gateway("allowFrom", json!([{"namespaceSelector": {"matchLabel": {"a": "b"}}}])), "matchLabel"),
    ] {
        assert_says(&helm_with("template a1", &values).failed(1), words);
    }
}

/// The objects that contain a pod, by the pod's component: `node`, `job`, `first-use`, `backup` and `gateway`.
fn pods_with(values: &str) -> BTreeMap<String, String> {
    let mut pods = BTreeMap::new();
    for job in ["", " --set stopped=true,job.args={verify}"] {
        let words = format!("template a1 --set gateway.enabled=true,gateway.tlsSecret=tls{job}");
        let output = helm_with_text(&words, values).ok();
        for (_, pod) in output.split("\n---").filter_map(|object| object.split_once("  template:\n")) {
            let component =
                pod.lines().find_map(|line| line.trim().strip_prefix("app.kubernetes.io/component: "));
            pods.insert(component.unwrap().to_owned(), pod.to_owned());
        }
    }
    assert_eq!(pods.len(), 5, "{:?}", pods.keys());
    pods
}

/// The components whose pods contain these words.
fn having<'a>(pods: &'a BTreeMap<String, String>, words: &str) -> Vec<&'a str> {
    pods.iter().filter(|(_, pod)| pod.contains(words)).map(|(component, _)| component.as_str()).collect()
}

#[test]
#[ignore = "needs Helm"]
fn the_rule_that_keeps_nodes_apart_blocks_no_other_pod() {
    let zone = "  nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}";
    let values = format!("{}{zone}\n", pages::kubernetes("apart"));
    let pods = pods_with(&values);
    assert_eq!(having(&pods, "podAntiAffinity"), ["job", "node"]);
    assert_eq!(having(&pods, "nodeAffinity").len(), 5);
    // The CronJob cannot lock the node's folder, because its pod does not mount the folder.
    assert_eq!(having(&pods, "a1-data"), ["job", "node"]);

    let own = "backup: {affinity: {podAffinity: {}}}\ngateway: {affinity: {podAntiAffinity: {}}}";
    let pods = pods_with(&format!("{values}{own}"));
    assert_eq!(having(&pods, "podAffinity"), ["backup", "first-use"]);
    assert_eq!(having(&pods, "podAntiAffinity"), ["gateway", "job", "node"]);
    assert_eq!(having(&pods, "nodeAffinity"), ["job", "node"]);
}

#[test]
#[ignore = "needs Helm"]
fn pods_get_labels_a_priority_a_service_account_and_rules_for_spreading() {
    let spread = |key: &str| json!({"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "DoNotSchedule"});
    let mut values = json!({
        "podLabels": {"team": "ledger", "tier": "1"}, "priorityClassName": "high", "serviceAccountName": "dgt",
        "topologySpreadConstraints": [spread("rack")],
    });
    let pods = pods_with(&values.to_string());
    for words in [r#""tier": "1""#, r#"priorityClassName: "high""#, r#"serviceAccountName: "dgt""#] {
        assert_eq!(having(&pods, words).len(), 5, "{words}");
    }
    assert_eq!(having(&pods, "\"rack\""), ["job", "node"]);
    assert_eq!(having(&pods, r#""app.kubernetes.io/part-of":"alpha"}},"maxSkew""#), ["job", "node"]);
    assert_eq!(having(&pods, "ScheduleAnyway"), ["gateway"]);
    assert_eq!(having(&pods, "automountServiceAccountToken: false").len(), 5);

    values["topologySpreadConstraints"][0]["labelSelector"] = json!({"matchLabels": {"team": "ledger"}});
    values["gateway"] = json!({
        "podLabels": {"tier": "2"}, "priorityClassName": "low", "serviceAccountName": "signer",
        "topologySpreadConstraints": [spread("room")],
    });
    let pods = pods_with(&values.to_string());
    for words in [r#""tier": "2""#, "\"low\"", "\"signer\"", "\"room\"", r#"component":"gateway""#] {
        assert_eq!(having(&pods, words), ["gateway"], "{words}");
    }
    assert_eq!(having(&pods, r#""team": "ledger""#).len(), 5);
    assert_eq!(having(&pods, r#"{"matchLabels":{"team":"ledger"}}"#), ["job", "node"]);

    // With --reuse-values, a release has none of the values that were added since.
    let older = "{podLabels: null, priorityClassName: null, serviceAccountName: null, topologySpreadConstraints: null}";
    assert_eq!(pods_with(older), pods_with("{}"));
    let taken = json!({"podLabels": {"app.kubernetes.io/component": "ledger"}});
    assert_says(&helm_with("template a1", &taken).failed(1), "must not contain app.kubernetes.io/component");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Helm and promtool"]
    fn the_chart_has_the_alerts_and_a_pod_monitor_only_on_request() {
        for values in ["{}", "monitoring: null"] {
            assert!(!helm_with_text("template a1", values).ok().contains("monitoring.coreos.com"));
        }
        let output =
            helm_with_text("template a1 -s templates/monitoring.yaml", &pages::kubernetes("monitoring")).ok();
        assert_says(&output, "kind: PodMonitor");
        assert_eq!(output.matches(r#""release":"prometheus""#).count(), 2);

        tests::tools::require("promtool");
        let user = Home::new().user();
        user.save(
            "alerts.yml",
            output.lines().find_map(|line| line.strip_prefix("spec: {")).map(|it| format!("{{{it}")).unwrap(),
        );
        std::fs::copy(
            workspace::root().join("docker/monitoring/alerts_days_test.yml"),
            user.file("test.yml"),
        )
        .unwrap();
        user.ok("promtool test rules test.yml");
    }
}
