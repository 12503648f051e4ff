//! Keys from OpenSSL and `ssh-keygen`, in the command, the node and the Rust library (docs/reference/key-files.md), and
//! the default key.

use std::ffi::OsString;

use data_encoding::{BASE64, HEXLOWER};
use dgt_client::{parse_key, read_key, read_public_key};
use ledger_types::PublicKey;
use tests::load::{fresh, set};
use tests::membership::ADMIN;
use tests::money::{Payer, emission};
use tests::node::{Home, Start};
use tests::page::Page;
use tests::testnet::Testnet;
use tests::tools;
use tests::user::{User, assert_says, assert_says_all};

/// Writes test keys, each with its public key in `NAME.pub`.
const MAKE_KEYS: &str = "
    openssl genpkey -algorithm ed25519 -out ed.pem
    openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:secp256k1 -text -out ec.pem
    openssl ecparam -name secp256k1 -genkey -out sec1.pem
    openssl pkey -in ed.pem -outform der -out ed.der
    openssl ec -in sec1.pem -outform der -out sec1.der
    openssl req -new -x509 -key ec.pem -subj /CN=test -out certificate.pem
    cat certificate.pem ec.pem > bundle.pem
    for key in *.pem *.der; do
        [ $key = certificate.pem ] || openssl pkey -in $key -pubout -out $key.pub
    done
    ssh-keygen -q -t ed25519 -N '' -C 'test key' -f ssh";
const KEYS: [&str; 7] = ["ed.pem", "ec.pem", "sec1.pem", "ed.der", "sec1.der", "bundle.pem", "ssh"];

fn with_keys(user: User) -> User {
    ["openssl", "ssh-keygen"].into_iter().for_each(tools::require);
    user.ok(MAKE_KEYS);
    user
}

/// The public key that the stock tool has written, taken from the end of its encoding.
fn public_key_of(user: &User, name: &str) -> PublicKey {
    let text = user.read(&format!("{name}.pub"));
    let encoded = match text.strip_prefix("ssh-ed25519 ") {
        Some(rest) => rest.split(' ').next().unwrap().to_owned(),
        None => text.lines().filter(|line| !line.starts_with('-')).collect(),
    };
    let bytes = BASE64.decode(encoded.as_bytes()).unwrap();
    let hex = match bytes.last_chunk::<64>() {
        Some(point) => format!("0{}{}", 2 + point[63] % 2, HEXLOWER.encode(&point[..32])),
        None => HEXLOWER.encode(bytes.last_chunk::<32>().unwrap()),
    };
    hex.parse().unwrap()
}

/// A file as it is, and if it is text, as Notepad and PowerShell's `>` save it.
fn copies_of(user: &User, name: &str) -> Vec<String> {
    if name.ends_with(".der") {
        return vec![name.to_owned()];
    }
    let text = format!("\u{feff}{}", user.read(name).replace('\n', "\r\n"));
    let [notepad, powershell] = ["notepad", "powershell"].map(|program| format!("{program}-{name}"));
    user.save(&notepad, &text);
    user.save(&powershell, Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes)));
    vec![name.to_owned(), notepad, powershell]
}

/// The commands that only read or stop something.
const NEVER_MAKE_A_KEY: [&str; 6] = [
    "batch key-status k",
    "dec transfer t",
    "batch cancel-key k",
    "dec cancel t",
    "dec cancel t --withdraw",
    "dec reject t",
];

#[test]
fn a_first_start_makes_the_default_key_and_no_script_does() {
    let home = Home::of_newcomer("node");
    let node = home.start();
    assert_says(&node.greeting().join("\n"), ".dgt/keys/default.priv");
    node.operator().ok("dgt bgt set a 1; dgt dec emission --name Credit --total 1000; mkdir new");

    let (job, head) = (node.user().with("HOME", home.scratch("new")), node.client().head());
    for command in NEVER_MAKE_A_KEY.into_iter().chain(["bgt set b 1"]) {
        assert_says_all(&job.run(&format!("dgt {command}")).failed(2), &["--key", "dgt keygen"]);
    }
    assert_eq!((job.ok("ls -A new"), node.client().head()), (String::new(), head));
    job.ok("dgt keygen; dgt bgt set b 1");
    node.stop();

    // Neither a later start nor a service makes a key, and a home that cannot have one stops no start.
    home.user().ok("rm -r .dgt; touch file");
    home.start().stop();
    for (place, variable) in [("service", "SYSTEMD_EXEC_PID=$$"), ("homeless", "HOME=$PWD/file")] {
        let wrapper = ["sh", "-c", &format!("export {variable}; exec \"$@\""), "sh"].map(OsString::from);
        Start::under(&home.beside(place), &wrapper).serve().stop();
    }
    assert!(!home.scratch(".dgt").exists());
}

#[test]
#[ignore = "needs script"]
fn a_person_gets_a_default_key_to_write_but_not_to_read_or_stop() {
    let node = Home::new().start();
    node.operator().ok("dgt dec emission --name Credit --total 1000; rm -r .dgt");
    let user = node.user();
    for command in NEVER_MAKE_A_KEY {
        assert_says(&user.at_terminal(&format!("dgt {command}"), "y\n").stdout, "dgt keygen");
        assert!(!user.file(".dgt/keys").exists(), "{command}");
    }
    assert_says(&user.at_terminal("dgt bgt set a 1", "").ok(), "created a new key");
    user.ok("dgt bgt inc a 1");
}

#[test]
#[ignore = "needs OpenSSL and ssh-keygen"]
fn standard_keys_sign_in_the_command_and_the_library() {
    let node = Home::new().start();
    let user = with_keys(node.user());
    let last_signer = || node.client().get("/batches")["data"][0]["header"]["signer_public_key"].clone();
    for (number, name) in KEYS.into_iter().enumerate() {
        let public = public_key_of(&user, name);
        for (copy, file) in copies_of(&user, name).into_iter().enumerate() {
            let ran = user.run(&format!("dgt bgt set k{number}-{copy} 1 --key {file}"));
            assert!(ran.code == Some(0) && !ran.stderr.contains("scheme"), "{file}: {ran:?}");
            assert_eq!(last_signer(), public.to_string(), "{file}");
            assert_eq!(read_key(user.file(&file)).unwrap().public_key(), public, "{file}");
        }
        node.client().commit(&fresh(&read_key(user.file(name)).unwrap(), [set(name, 1)]));
        for file in copies_of(&user, &format!("{name}.pub")) {
            assert_eq!(read_public_key(user.file(&file)).unwrap(), public, "{file}");
        }
        assert_says(&user.ok(&format!("dgt keygen copy --force --from {name}")), &public.to_string());
        assert_eq!(read_key(user.file(".dgt/keys/copy.priv")).unwrap().public_key(), public);
    }
    let [ed25519, secp256k1] = ["ed.pem", "ec.pem"].map(|name| public_key_of(&user, name));
    assert_eq!(parse_key(ed25519.curve(), &user.read("ed.pem")).unwrap().public_key(), ed25519);
    assert!(parse_key(secp256k1.curve(), &user.read("ed.pem")).is_none());
    user.ok("openssl ec -in ec.pem -pubout -conv_form compressed -outform der -out short.der");
    assert_eq!(read_public_key(user.file("short.der")).unwrap(), secp256k1);
}

#[test]
#[ignore = "needs OpenSSL and ssh-keygen"]
fn a_refused_file_names_a_way_out_that_works() {
    let user = with_keys(Home::new().user());
    let ec = "openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve";
    let ssh = "ssh-keygen -q -f key -t";
    // How the file is made, the words of its refusal, and how to follow them.
    for (make, words, way_out) in [
        (
            "openssl pkey -in ed.pem -aes256 -passout pass:test -out key",
            "`openssl pkey -in FILE -out",
            "openssl pkey -in key -out plain -passin pass:test",
        ),
        (
            "openssl ec -in ec.pem -aes256 -passout pass:test -out key",
            "`openssl pkey -in FILE -out",
            "openssl pkey -in key -out plain -passin pass:test",
        ),
        (
            "openssl pkcs8 -topk8 -in ed.pem -passout pass:test -outform der -out key",
            "`openssl pkey -in FILE -out",
            "openssl pkey -in key -out plain -passin pass:test",
        ),
        (
            "openssl pkcs12 -export -in bundle.pem -passout pass:test -out key",
            "-nocerts -noenc",
            "openssl pkcs12 -in key -nocerts -noenc -out plain -passin pass:test",
        ),
        (
            &format!("{ssh} ed25519 -a 1 -N test-phrase"),
            "ssh-keygen -p -N '' -f COPY",
            "cp key plain; ssh-keygen -p -N '' -f plain -P test-phrase",
        ),
        (
            "openssl ec -in ec.pem -param_enc explicit -out key",
            "-param_enc named_curve",
            "openssl ec -in key -param_enc named_curve -out plain",
        ),
        (&format!("{ec}:P-256 -out key"), "type P-256, but dgt accepts only Ed25519 and secp256k1", ""),
        ("openssl ecparam -name secp384r1 -genkey -out key", "type P-384", ""),
        (&format!("{ec}:brainpoolP256r1 -out key"), "type 1.3.36.3.3.2.8.1.1.7", ""),
        ("openssl genpkey -algorithm ed448 -out key", "type Ed448", ""),
        ("openssl genpkey -algorithm x25519 -out key", "type X25519", ""),
        ("openssl genrsa -out key 1024", "type RSA", ""),
        ("openssl genrsa -traditional -out key 1024", "type RSA", ""),
        (&format!("{ssh} rsa -b 1024 -N ''"), "type RSA", ""),
        (&format!("{ssh} ecdsa -N ''"), "type P-256", ""),
        (&format!("{ssh} ecdsa -N ''; mv key.pub key"), "type P-256", ""),
        ("openssl ecparam -name secp256k1 -out key", "only a curve's parameters", ""),
        ("cp certificate.pem key", "contains a certificate", ""),
        ("cp ed.pem.pub key", "holds a public key, not a private one", ""),
        ("cp ssh.pub key", "holds a public key, not a private one", ""),
        ("ssh-keygen -e -f ssh.pub > key", "ssh-keygen -i", ""),
        (
            "printf 'PuTTY-User-Key-File-3: ssh-ed25519\\r\\nEncryption: none\\r\\n' > key",
            "puttygen FILE",
            "",
        ),
        ("cat ed.pem ec.pem > key", "several keys", ""),
        ("head -3 ssh > key", "damaged or truncated", ""),
        ("sed 3d ec.pem > key", "damaged or truncated", ""),
        ("ln -s /dev/zero key", "larger than 1 MiB", ""),
    ] {
        user.ok(&format!("rm -f key key.pub plain; {make}"));
        let error = user.fails("dgt keygen copy --force --from key");
        assert!(error.contains(words), "{make}: {error}");
        if !way_out.is_empty() {
            user.ok(&format!("{way_out}; dgt keygen copy --force --from plain"));
        }
    }
    user.refused("dgt keygen copy --force --from ssh.pub", "the private one is in ssh\n");
    user.refused(
        "cp ed.pem.pub ed.pub; dgt keygen copy --force --from ed.pub",
        "the private one is in ed.pem",
    );
    user.refused("cp ed.pub only.pub; dgt keygen copy --force --from only.pub", "not a private one");

    // The last byte of the secret, which precedes the curve and the public key.
    let mut damaged = std::fs::read(user.file("sec1.der")).unwrap();
    damaged[38] ^= 1;
    user.save("damaged.der", damaged);
    read_key(user.file("damaged.der")).unwrap_err();
    user.ok("dgt keygen lone --key-dir .; rm lone.pub");
    assert_says(&read_key(user.file("lone.priv")).unwrap_err().to_string(), "curve is unknown");
}

#[test]
#[ignore = "needs OpenSSL and ssh-keygen"]
fn a_key_in_place_of_its_path_is_not_printed() {
    let user = with_keys(Home::new().user());
    user.ok("dgt keygen hex --key-dir .");
    for (name, line) in [("ed.pem", 1), ("ssh", 3), ("hex.priv", 0)] {
        let content = user.read(name);
        let commands = [" ", "="].map(|space| format!("dgt keygen copy --from{space}\"$(cat {name})\""));
        let library = read_key(&content).unwrap_err();
        let errors = commands.map(|command| user.run(&command).stderr);
        for error in errors.into_iter().chain([format!("{library} {library:?}")]) {
            assert_says(&error, "Save the key in a file");
            assert!(!error.contains(content.lines().nth(line).unwrap()), "{error}");
        }
    }
}

#[test]
fn keygen_copies_a_bare_secret_on_the_named_curve() {
    let user = Home::new().user();
    user.ok("dgt keygen old --key-dir . --key-type secp256k1; cp old.priv bare.txt");
    let ran = user.run("dgt keygen copy --key-dir . --from bare.txt --key-type secp256k1");
    assert!(ran.code == Some(0) && !ran.stderr.contains("warning"), "{ran:?}");
    assert_eq!(user.read("copy.pub"), user.read("old.pub"));
    user.refused("dgt keygen other --from old.priv --key-type ed25519", "is secp256k1, not ed25519");
}

#[test]
#[ignore = "needs OpenSSL and ssh-keygen"]
fn standard_files_name_payees_writers_and_users() {
    let network = Testnet::start(1, 1);
    let (user, admin) = (with_keys(network.user()), Payer::voter_of(&network));
    network.commit(0, &fresh(&admin.key, [admin.gives(emission(admin.account)).1]));
    user.ok(&format!("dgt proposal create dgt.dec.faucet=100 {ADMIN}"));
    user.ok(&Page::read("docs/reference/key-files.md").all("sh"));

    user.ok(
        "cp ec.pem.pub payee.pem; dgt dec faucet ssh.pub 9 --key ssh; dgt dec send payee.pem 4 --tid first --key ssh",
    );
    assert_eq!(user.ok("dgt dec balance --key ec.pem; dgt dec balance ssh.pub"), "4\n5\n");
    user.ok("dgt container create t 'k LONG PRIMARY KEY' --writer payee.pem --key ssh");
    user.ok("dgt container put t k=1 --key ec.pem");
    user.ok(&format!("dgt member enrol ssh ec.pem {ADMIN}; dgt member remove payee.pem {ADMIN}"));
    assert_says(&user.ok("dgt member users -F json"), &public_key_of(&user, "ssh").to_string());

    let secret = user.read("ed.pem").lines().nth(1).unwrap().to_owned();
    for command in [
        "dec send ed.pem 1 --key ssh",
        "member users ed.pem",
        "container create u 'k LONG PRIMARY KEY' --writer ed.pem",
    ] {
        let error = user.fails(&format!("dgt {command}"));
        assert!(error.contains("a public key is needed here") && !error.contains(&secret), "{error}");
    }

    // Anyone can register an alias that looks like a payer's file.
    user.ok(&format!("dgt dec alias gone.pem sec1.pem.pub {ADMIN}"));
    let refusal = user.run("dgt dec send gone.pem 1 --key ssh").failed(2);
    assert!(refusal.contains("is not a file, but an alias"), "{refusal}");
    user.save("list.csv", "payee,amount,id\ngone.pem,1,L-1\n");
    user.refused("dgt dec run list.csv --tid P-1 --key ssh --dry-run", "is not a file, but an alias");
}

#[test]
#[ignore = "needs OpenSSL and ssh-keygen"]
fn a_node_runs_with_standard_keys_and_exports_them() {
    let home = Home::new();
    let user = with_keys(home.user()).with("KEYS", home.path().join("keys"));
    user.ok("mkdir -p $KEYS; cp ed.pem $KEYS/vote.priv; cp ssh $KEYS/net.priv; cp ssh.pub $KEYS/net.pub
        cp sec1.pem $KEYS/admin.priv");
    let node = home.start();
    node.user().ok("dgt proposal create example.signed=yes --key sec1.der");
    node.stop();
    home.on_folder("keys export bundle.toml").ok();
    for name in ["ed.pem", "ssh"] {
        assert_says(&user.read("bundle.toml"), &public_key_of(&user, name).to_string());
    }
    assert_says(&home.on_folder("keys import bundle.toml").ok(), "has these keys already");
    user.ok("rm $KEYS/vote.priv");
    assert_says(&home.on_folder("keys import bundle.toml").ok(), "imported the keys");

    user.ok("cp ed.pem.pub $KEYS/net.pub");
    assert_says(&home.refusal(), "net.pub is not the public key of");
    user.ok("cp ec.pem $KEYS/net.priv; rm $KEYS/net.pub");
    assert_says(&home.refusal(), "the keys of a node must be ed25519 keys");
}
