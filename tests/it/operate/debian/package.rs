//! Tests the Debian packages, which are built from the binaries under test.

use std::os::unix::fs::PermissionsExt as _;

use tests::node::Home;
use tests::user::assert_says_all;
use tests::workspace;

#[test]
fn a_static_binary_is_not_built_with_a_glibc_that_cannot_resolve_names() {
    let home = Home::new();
    let tool = |name: &str, script: &str| {
        let path = home.scratch(name);
        std::fs::write(&path, format!("#!/bin/sh\n{script}\n")).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    };
    let user = home.user().with_programs(home.scratch("")).with("ROOT", workspace::root());
    let build = |glibc: &str| {
        tool("getconf", &format!("echo glibc {glibc}"));
        user.run(r#""$ROOT/packaging/binary" ~/dgt"#)
    };
    tool("cargo", "echo the build begins >&2; exit 3");
    assert_says_all(&build("2.31").failed(1), &["glibc 2.31 is too old", "--in-container"]);
    for new_enough in ["2.34", "2.36", "2.100"] {
        assert_eq!(build(new_enough).failed(3), "the build begins\n");
    }
}

mod long {
    use std::path::Path;
    use std::process::Command;

    use tests::binary::{self, run};
    use tests::tools;

    use super::{Home, workspace};

    fn build(folder: &Path) {
        let mut build = Command::new(workspace::root().join("packaging/deb"));
        // Compressing an unoptimized binary would take a minute.
        build.env("DPKG_DEB_COMPRESSOR_TYPE", "none");
        run(build.arg("--binary").arg(binary::dgt()).arg(folder)).ok();
    }

    #[test]
    #[ignore = "needs iproute2 and root"]
    fn removing_the_package_keeps_the_ledger() {
        tools::require_root();
        tools::require("ip");
        let home = Home::new();
        let folder = home.scratch("machine");
        std::fs::create_dir(&folder).unwrap();
        let packages = home.scratch("");
        build(&packages);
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
        has("removed: no dgt, 5 files");
        has("To delete them for good: rm -r /var/lib/dgt && userdel dgt");
        has("purged: no settings, 5 files");
        assert!(
            output.lines().last().unwrap().contains("100"),
            "the wallet did not survive the reinstallation: {ran:?}"
        );
    }
}
