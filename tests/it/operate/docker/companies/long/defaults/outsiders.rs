//! What a stranger on another machine, and another user of a company's machine, can do.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt as _;

use ledger_types::proto::client::BatchList;
use prost::Message as _;
use tests::binary;
use tests::client::Outcome;
use tests::docker::{Project, Release, docker, host_address, image, try_docker};
use tests::load::{set, signed_by};
use tests::node::{self, Home};
use tests::user::{User, assert_says};

use crate::operate::docker::companies::company::Company;

/// The id of the other user, and of that user's group.
const NOBODY: u32 = 65_534;
/// What curl prints as the status if there is no HTTP response.
const NO_RESPONSE: &str = "000";

fn words(command: &str) -> Vec<OsString> {
    command.split(' ').map(OsString::from).collect()
}

fn http_status(user: &User, arguments: &str) -> String {
    user.run(&format!("curl -s -o /dev/null --max-time 10 -w '%{{http_code}}' {arguments}")).stdout
}

/// The stranger uses the network of a Docker container that belongs to none of the companies' projects.
pub(super) fn check_stranger(companies: &[Company]) {
    // Dropping the project removes the container that has its label.
    let project = Project::new(&node::folder(), "unused.yml");
    let label = format!("--label=com.docker.compose.project={}", project.name());
    let container =
        docker(&["run", "--detach", &label, "--env=DGT_API_PUBLISHED=127.0.0.1", image(Release::This)]);
    let pid = docker(&["inspect", "--format", "{{.State.Pid}}", &container]);
    let stranger = Home::new().user().under(words(&format!("nsenter --net=/proc/{pid}/ns/net")));
    for company in companies {
        stranger_reaches_only_the_port_for_peers(&stranger, company);
        stranger_reads_and_writes_nothing(&stranger, company);
    }
}

/// The ports that the company's container publishes, each at the host's public address.
fn public_addresses(company: &Company) -> BTreeSet<String> {
    let published = docker(&["port", &company.container()]);
    published.lines().map(|line| format!("{}:{}", host_address(), line.rsplit(':').next().unwrap())).collect()
}

fn stranger_reaches_only_the_port_for_peers(stranger: &User, company: &Company) {
    let mut addresses = public_addresses(company);
    assert_eq!(addresses.len(), 2, "{addresses:?}");
    addresses.retain(|address| {
        stranger.run(&format!("timeout 10 bash -c ': < /dev/tcp/{}'", address.replace(':', "/"))).code
            == Some(0)
    });
    assert_eq!(addresses, BTreeSet::from([company.address(0)]));
}

fn stranger_reads_and_writes_nothing(stranger: &User, company: &Company) {
    let batch = signed_by("stranger", &[set("stranger", 1)]);
    let ids = [batch.header_signature.clone()];
    stranger.save("batches", BatchList { batches: vec![batch], ..BatchList::default() }.encode_to_vec());
    let post = "-H Content-Type:application/octet-stream --data-binary @batches";
    for address in public_addresses(company) {
        assert_eq!(http_status(stranger, &format!("http://{address}/blocks")), NO_RESPONSE);
        assert_eq!(http_status(stranger, &format!("{post} http://{address}/batches")), NO_RESPONSE);
    }
    assert_eq!(company.client(0).try_outcomes(&ids, 0).unwrap(), [Outcome::Unknown]);
}

/// The user has a default key that nobody has enrolled.
pub(super) fn check_other_user(company: &Company) {
    let home = Home::new();
    let program = home.scratch("dgt");
    binary::copy_to(&program);
    home.user().ok(&format!("chown -R {NOBODY}:{NOBODY} ."));
    let wrapper = words(&format!("setpriv --reuid={NOBODY} --regid={NOBODY} --clear-groups"));
    let user = home.user().using(&program).asking(&company.client(0)).under(wrapper);

    user.refused("dgt container create notes 'id LONG PRIMARY KEY'", "no member has enrolled it");
    user_cannot_use_the_admin_port(&user, company);
    user_cannot_read_data_or_keys(&user, company);
    a_foreign_host_is_refused(&user, company);
}

fn container_address(company: &Company) -> String {
    let format = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}";
    docker(&["inspect", "--format", format, &company.container()])
}

fn user_cannot_use_the_admin_port(user: &User, company: &Company) {
    let address = container_address(company);
    assert_eq!(http_status(user, &format!("http://{address}:8108/healthz")), "200");
    assert_eq!(http_status(user, &format!("http://{address}:8115/backups")), NO_RESPONSE);

    // A process that shares the container's network reaches the port, but has no token.
    let (id, network) =
        (format!("--user={NOBODY}:{NOBODY}"), format!("--network=container:{}", company.container()));
    let url = "--url=http://127.0.0.1:8115";
    let listed = try_docker(&["run", "--rm", &id, &network, image(Release::This), "backup", "list", url]);
    assert_says(&listed.failed(1), "token");
}

fn user_cannot_read_data_or_keys(user: &User, company: &Company) {
    // A node builds its SQL file only once the ledger has a container.
    company.run(
        "dgt container create invoices 'id LONG PRIMARY KEY, customer STRING' --key ../alpha/admin.priv
         dgt container put invoices id=1 customer=Meier-4711 --key ../alpha/admin.priv",
    );
    company.wait_for("dgt query 'SELECT * FROM invoices'", "Meier-4711");
    company.run("chmod 755 ~");
    user.ok(&format!("cat '{}'", company.file("site/docker-compose.yml").display()));
    let keys = ["admin.priv".to_owned(), format!("{}.keys", company.nodes[0])];
    let keys = keys.map(|name| company.file(company.name).join(name));
    let data = company.data();
    for file in keys.into_iter().chain(["block-01.lmdb", "query.sqlite"].map(|name| data.join(name))) {
        assert!(file.exists(), "{}", file.display());
        user.refused(&format!("LC_ALL=C cat '{}'", file.display()), "Permission denied");
    }
    // Docker's own folder hides a volume, but not a folder of the host that is mounted in its place.
    assert_eq!(data.metadata().unwrap().permissions().mode() & 0o777, 0o700);
}

/// After DNS rebinding, a browser sends the name of the web page's site.
fn a_foreign_host_is_refused(user: &User, company: &Company) {
    for url in [company.client(0).url().to_owned(), format!("http://{}:8108", container_address(company))] {
        assert_eq!(http_status(user, &format!("{url}/blocks")), "200");
        let status = http_status(user, &format!("-H Host:other.example {url}/blocks"));
        assert!(status.starts_with('4'), "{url}: {status}");
    }
}
