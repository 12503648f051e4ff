//! Tests the Debian packages: those in the folder `DGT_PACKAGES`, or else ones that have the binaries under test.

mod release;

use std::path::PathBuf;
use std::process::Command;

use tests::binary::{self, run};
use tests::node::Home;
use tests::workspace;

/// The folder that contains the packages under test.
pub(super) fn packages(home: &Home) -> PathBuf {
    if let Some(given) = std::env::var_os("DGT_PACKAGES") {
        return given.into();
    }
    let mut build = Command::new(workspace::root().join("packaging/deb"));
    // Compressing an unoptimized binary would take a minute.
    build.env("DPKG_DEB_COMPRESSOR_TYPE", "none");
    run(build.arg("--binary").arg(binary::dgt()).arg(home.scratch(""))).ok();
    home.scratch("")
}

mod long {
    use std::ffi::OsString;
    use std::process::Command;

    use tests::binary::run;
    use tests::node::Home;
    use tests::page::Page;
    use tests::{tools, workspace};

    use super::packages;

    /// Only the module `myhostname` knows the peers' name here. The two nodes need each other to commit.
    const SET_UP: &str = "\
$ cat /etc/debian_version
13...
$ grep ^hosts: /etc/nsswitch.conf
hosts: ... myhostname...
$ apt-get install --yes /packages/dgt_*.deb
$ dpkg --status dgt
Depends: passwd, libc6 (>= 2...), libgcc-s1
$ dgt testnet create --nodes 2 --out net && cd net
$ sed -i '/^peers/s/127.0.0.1/peer.localhost/' dgt_clust/c1/*/etc/dgt.toml
$ dgt config show --home dgt_clust/c1/dgt1
network.peers ...c1-2=peer.localhost:8102...
$ dgt testnet up .
";

    #[test]
    #[ignore = "needs Debian 13, iproute2 and root"]
    fn on_debian_13_peers_have_host_names_and_the_readme_works() {
        tools::require_root();
        tools::require("ip");
        let home = Home::new();
        let enter = workspace::root().join("tests/it/operate/debian/enter.sh");
        let wrapper = [enter, tools::installed("debian-13.tar"), packages(&home)].map(OsString::from);
        let example = Page::read("README.md").block("example");
        home.user().under(wrapper.into()).follow(&format!("{SET_UP}{example}"));
    }

    #[test]
    #[ignore = "needs iproute2 and root"]
    fn removing_the_package_keeps_the_ledger() {
        tools::require_root();
        tools::require("ip");
        let home = Home::new();
        let folder = home.scratch("machine");
        std::fs::create_dir(&folder).unwrap();
        let packages = packages(&home);
        let user = home.user().with("PACKAGES", &packages);
        let checked = user.ok(r#"cd "$PACKAGES" && sha256sum --check *.deb.sha256"#);
        assert_eq!(checked.matches(".deb: OK").count(), 2, "{checked}");
        for (name, library) in [("dgt", "libsqlite3-sys"), ("dgt-hsm", "cryptoki")] {
            for file in ["NOTICES.txt", "bom.cdx.json"] {
                let unpack = format!(r#"dpkg-deb --fsys-tarfile "$PACKAGES"/{name}_*.deb"#);
                let text = user.ok(&format!("{unpack} | tar -xO ./usr/share/doc/{name}/{file}"));
                assert!(text.contains(library) && !text.contains("proptest"), "{file} of {name}");
            }
        }
        let life = workspace::root().join("tests/it/operate/debian/life.sh");
        let ran =
            run(Command::new("unshare").args(["--mount", "--net", "sh"]).args([&life, &folder, &packages]));
        let output = ran.clone().ok();
        let has = |line: &str| assert!(output.lines().any(|it| it == line), "missing line {line:?}: {ran:?}");
        has(&format!("dgt {}", env!("CARGO_PKG_VERSION")));
        has(&format!("dgt-hsm {}", env!("CARGO_PKG_VERSION")));
        has("kept: /etc/dgt-hsm/pin of dgt-hsm");
        has("a node cannot read the keys of a gateway");
        has("a gateway cannot read the keys of a node");
        has("kept: /etc/dgt-gateway/shop/app.priv of dgt-gateway");
        has("removed: no dgt, 5 files");
        has("To delete them for good: rm -r /var/lib/dgt && userdel dgt");
        has("purged: no settings, 5 files");
        assert!(
            output.lines().last().unwrap().contains("100"),
            "the wallet did not survive the reinstallation: {ran:?}"
        );
    }
}
