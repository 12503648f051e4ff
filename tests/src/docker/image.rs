//! The Docker image for tests. It is built from `docker/Dockerfile` and contains the same `dgt` binary that the other
//! tests use, plus the binary's shared libraries. Using a static binary instead would require a second build of all
//! crates.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use super::commands;
use crate::binary::{self, run};
use crate::{node, workspace};

const RELEASES: [&str; 2] = ["this", "next"];

/// Two Docker images that contain the same program, for testing upgrades.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Release {
    /// The image that a network runs initially.
    This,
    /// The image that a network runs after an upgrade. It has the same binary, but Docker treats it as a different
    /// image.
    Next,
}

/// The tag of an image. The images are built again only after the binary or the Dockerfile has changed.
pub fn image(release: Release) -> &'static str {
    static IMAGES: OnceLock<[String; 2]> = OnceLock::new();
    let [this, next] = IMAGES.get_or_init(current);
    match release {
        Release::This => this,
        Release::Next => next,
    }
}

fn current() -> [String; 2] {
    let _lock = workspace::lock("image");
    // Derive the tag from the path of Cargo's target folder, so that each checkout on this machine has its own images.
    let mut place = DefaultHasher::new();
    workspace::target_dir().hash(&mut place);
    let tags = RELEASES.map(|release| format!("dgt-test-{:x}:{release}", place.finish()));
    let dockerfile = workspace::root().join("docker/Dockerfile");
    let modified =
        |path: &Path| path.metadata().and_then(|file| file.modified()).expect("reading a file's time");
    let sources = format!("{:?}", [binary::dgt(), &dockerfile].map(|path| (path, modified(path))));
    let stamp = workspace::cache_dir().join("image-sources");
    let is_current = std::fs::read_to_string(&stamp).is_ok_and(|built| built == sources);
    if !is_current || tags.iter().any(|tag| commands::try_docker(&["image", "inspect", tag]).code != Some(0))
    {
        build(&tags, &dockerfile);
        std::fs::write(&stamp, sources).expect("writing the stamp file");
    }
    tags
}

fn build(tags: &[String; 2], dockerfile: &Path) {
    let context = node::folder();
    let root = context.path().join("root");
    let program = root.join("usr/local/bin/dgt");
    copy(binary::dgt(), &program);
    // Debug information, if there is any, makes up three quarters of the binary's size.
    run(Command::new("strip").arg("--strip-debug").arg(&program)).ok();
    libraries(binary::dgt()).iter().for_each(|library| copy(library, &within(&root, library)));
    std::fs::create_dir(context.path().join("volume")).expect("creating a folder");
    for (tag, release) in tags.iter().zip(RELEASES) {
        let old = commands::try_docker(&["image", "inspect", "--format", "{{.Id}}", tag]);
        let version = format!("VERSION={release}");
        let context = context.path().display().to_string();
        let dockerfile = dockerfile.display().to_string();
        let id = commands::docker(&[
            "build",
            "--quiet",
            "--file",
            &dockerfile,
            "--tag",
            tag,
            "--build-arg",
            &version,
            &context,
        ]);
        if old.code == Some(0) && old.stdout.trim() != id.trim() {
            commands::try_docker(&["image", "rm", old.stdout.trim()]);
        }
    }
}

/// The shared libraries of a program, as listed by `ldd`. Empty if the program is statically linked.
fn libraries(program: &Path) -> Vec<PathBuf> {
    let listed = run(Command::new("ldd").arg(program)).stdout;
    let words = listed.split_whitespace();
    words.filter(|word| word.starts_with('/')).map(PathBuf::from).collect()
}

fn within(root: &Path, path: &Path) -> PathBuf {
    root.join(path.strip_prefix("/").expect("ldd should print absolute paths"))
}

fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to.parent().expect("a file should have a parent folder"))
        .expect("creating a folder");
    std::fs::copy(from, to).unwrap_or_else(|error| panic!("copying {}: {error}", from.display()));
}
