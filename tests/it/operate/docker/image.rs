//! Tests `docker/build` with small programs. The other tests with Docker run what it makes of `dgt`.

use tests::node::Home;
use tests::user::{User, assert_says, assert_says_all};
use tests::workspace;

const LOOK_UP: &str = r#"
    #include <netdb.h>
    #include <stdio.h>
    int main(int count, char **words) {
        struct addrinfo *found;
        puts(getaddrinfo(words[1], 0, 0, &found) ? "unknown" : "the name is known");
    }"#;

fn builder() -> User {
    let user = Home::new().user().with("ROOT", workspace::root());
    user.save("look-up.c", LOOK_UP);
    user
}

#[test]
#[ignore = "needs Docker"]
fn the_image_looks_up_names_and_has_the_licence_notices_and_the_bill_of_materials() {
    tests::docker::require_docker();
    let script = r#"
        cc $LINKING -o 'a program' look-up.c
        name=dgt-notices-$$
        umask 077
        "$ROOT/docker/build" --binary 'a program' $name
        trap 'docker rm --volumes $name; docker image rm $name' EXIT
        docker run --name $name --network none --add-host peer:127.0.0.2 $name peer
        docker cp $name:/usr/share/doc/dgt ~/doc
        diff -r ~/doc "$ROOT/packaging/third-party/dgt"
        grep -E '^(glibc|lmdb|rust-std)[ :]' ~/doc/NOTICES.txt"#;
    for linking in ["", "-static"] {
        let printed = builder().with("LINKING", linking).ok(script);
        assert_says_all(&printed, &["the name is known", "sha256:", "LGPL-2.1", "OLDAP-2.8", "rust-std"]);
    }
}

#[test]
fn a_program_that_could_not_start_in_the_image_is_refused() {
    let user = builder();
    user.ok("cc -shared -o libown.so -x c /dev/null; cc -o program look-up.c -L. -Wl,--no-as-needed -lown");
    let refusal = |file| user.fails(&format!(r#"LD_LIBRARY_PATH=~ "$ROOT/docker/build" --binary {file}"#));
    assert_says(&refusal("program"), "libown.so => not found");
    assert_says(&refusal("look-up.c"), "is it a program for");
    assert_says(&refusal("porgram"), "there is no file");
}
