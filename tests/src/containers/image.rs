//! The Docker image for tests. It is built from `docker/Dockerfile` and contains the same `dgt` binary that the other
//! tests use, plus the binary's shared libraries. Using a static binary instead would require a second build of all
//! crates.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use super::docker;
use crate::binary::{self, run};
use crate::{node, workspace};

/// Two Docker images that contain the same program, for testing upgrades.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Release {
    /// The image that a network runs initially.
    This,
    /// The image that a network runs after an upgrade. It has the same binary, but Docker treats it as a different
    /// image.
    Next,
}

/// The tag of an image. The images are built once per test process.
pub fn image(release: Release) -> &'static str {
    static IMAGES: OnceLock<[String; 2]> = OnceLock::new();
    let [this, next] = IMAGES.get_or_init(build);
    match release {
        Release::This => this,
        Release::Next => next,
    }
}

fn build() -> [String; 2] {
    let _lock = workspace::lock("image");
    let context = node::folder();
    let root = context.path().join("root");
    let program = root.join("usr/local/bin/dgt");
    copy(binary::dgt(), &program);
    // Debug information makes up three quarters of the binary's size.
    run(Command::new("strip").arg("--strip-debug").arg(&program)).ok();
    libraries(binary::dgt()).iter().for_each(|library| copy(library, &within(&root, library)));
    std::fs::create_dir(context.path().join("volume")).expect("creating a folder");
    // Derive the tag from the path of Cargo's target folder, so that each checkout on this machine has its own images.
    let mut place = DefaultHasher::new();
    workspace::target_dir().hash(&mut place);
    ["this", "next"].map(|release| {
        let tag = format!("dgt-test-{:x}:{release}", place.finish());
        let old = docker::try_docker(&["image", "inspect", "--format", "{{.Id}}", &tag]);
        let dockerfile = workspace::root().join("docker/Dockerfile");
        let version = format!("VERSION={release}");
        let context = context.path().display().to_string();
        let dockerfile = dockerfile.display().to_string();
        let id = docker::docker(&[
            "build",
            "--quiet",
            "--file",
            &dockerfile,
            "--tag",
            &tag,
            "--build-arg",
            &version,
            &context,
        ]);
        if old.code == Some(0) && old.stdout.trim() != id.trim() {
            docker::try_docker(&["image", "rm", old.stdout.trim()]);
        }
        tag
    })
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
