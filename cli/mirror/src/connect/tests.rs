//! Covers cases that the tests in `tests/it/applications/mirror` cannot. Those tests compare the feed with psql over real
//! connections, so they must avoid the default addresses.

use super::conninfo;
use super::parameters::ConnectionParameters;
use super::servers::DatabaseServer;

fn servers(argument: &str, host_variable: Option<&str>) -> Vec<DatabaseServer> {
    let variable = |name: &str| host_variable.filter(|_| name == "PGHOST").map(str::to_owned);
    DatabaseServer::list(&ConnectionParameters::gather(argument, &variable, "/nonexistent".into()).unwrap())
        .unwrap()
}

#[test]
fn missing_and_empty_values_stand_for_the_defaults() {
    for (argument, variable, expected) in [
        ("", None, "/var/run/postgresql:5432"),
        ("postgresql://", Some("a"), "a:5432"),
        ("host=''", Some("a"), "/var/run/postgresql:5432"),
        ("host=a, port=,7", None, "a:5432 /var/run/postgresql:7"),
        ("postgresql://[::1],b:7", None, "[::1]:5432 b:7"),
        ("hostaddr=192.0.2.1", None, "192.0.2.1:5432"),
    ] {
        let found: Vec<String> = servers(argument, variable).iter().map(ToString::to_string).collect();
        assert_eq!(found.join(" "), expected, "{argument}");
    }
}

#[test]
fn a_debian_cluster_is_refused_unless_the_parameters_override_it() {
    for (argument, cluster, host, missing) in [
        ("bank", "15/test", None, Some("port=")),
        ("host=localhost", "15/test", None, Some("port=")),
        ("port=5433", "15/db.example:5433", None, Some("host=")),
        ("port=5433", "15/test", None, None),
        ("postgresql://db.example:5433/bank", "15/db.example:5433", None, None),
        ("bank", "15/test", Some("db.example"), None),
    ] {
        let variable = |name: &str| match name {
            "PGCLUSTER" => Some(cluster.to_owned()),
            "PGHOST" => host.map(str::to_owned),
            _ => None,
        };
        match (ConnectionParameters::gather(argument, &variable, "/nonexistent".into()), missing) {
            (Err(error), Some(missing)) => assert!(error.to_string().contains(missing), "{error}"),
            (gathered, _) => assert!(gathered.is_ok() && missing.is_none(), "{argument} with {cluster}"),
        }
    }
}

#[test]
fn only_the_default_socket_is_localhost_in_the_password_file() {
    assert_eq!(servers("", None)[0].host_in_password_file(), "localhost");
    assert_eq!(servers("host=/tmp", None)[0].host_in_password_file(), "/tmp");
}

#[test]
fn errors_about_truncated_arguments_do_not_show_the_password() {
    for whole in
        ["postgres://é:secret%41@[::1]:5,ü/d%C3%A9?port=1&user=x", r"password='secret\' é' host = \ü"]
    {
        assert!(conninfo::parse(whole).is_ok());
        let errors: Vec<_> =
            whole.char_indices().filter_map(|(end, _)| conninfo::parse(&whole[..end]).err()).collect();
        assert!(!errors.is_empty() && !format!("{errors:?}").contains("secret"), "{errors:?}");
    }
}
