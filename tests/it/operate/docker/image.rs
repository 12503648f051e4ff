//! Tests `docker/build`, with a stand-in for the static binary.

use tests::node::Home;
use tests::user::assert_says_all;
use tests::workspace;

#[test]
#[ignore = "needs Docker"]
fn the_image_has_the_licence_notices_and_the_bill_of_materials() {
    tests::docker::require_docker();
    let home = Home::new();
    let script = r#"
        echo 'int main() {}' | cc -static -x c -o ~/static -
        name=dgt-notices-$$
        "$ROOT/docker/build" --binary ~/static $name
        trap 'docker rm --volumes $name; docker image rm $name' EXIT
        docker create --name $name $name
        docker cp $name:/usr/share/doc/dgt ~/doc
        diff -r ~/doc "$ROOT/packaging/third-party/dgt"
        grep -E '^(glibc|lmdb|rust-std)[ :]' ~/doc/NOTICES.txt"#;
    let printed = home.user().with("ROOT", workspace::root()).ok(script);
    assert_says_all(&printed, &["sha256:", "LGPL-2.1", "OLDAP-2.8", "rust-std"]);
}
