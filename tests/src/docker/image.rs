//! The Docker image for tests. `docker/build` makes it from the same `dgt` binary that the other tests use.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;
use std::process::Command;
use std::sync::OnceLock;

use super::commands;
use crate::binary::{self, run};
use crate::{node, workspace};

const RELEASES: [&str; 2] = ["this", "next"];
const RECIPE: [&str; 4] = ["docker/build", "docker/Dockerfile", "packaging/binary", "packaging/libraries"];

/// Two Docker images that contain the same program, for testing upgrades.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Release {
    /// The image that a network runs initially.
    This,
    /// The image that a network runs after an upgrade. It has the same binary, but Docker treats it as a different
    /// image.
    Next,
}

/// The tag of an image. The images are built again only after the binary or the recipe has changed.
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
    let recipe = RECIPE.map(|file| workspace::root().join(file));
    let modified =
        |path: &Path| path.metadata().and_then(|file| file.modified()).expect("reading a file's time");
    let sources =
        format!("{:?}", (binary::dgt(), modified(binary::dgt()), recipe.map(|file| modified(&file))));
    let stamp = workspace::cache_dir().join("image-sources");
    let is_current = std::fs::read_to_string(&stamp).is_ok_and(|built| built == sources);
    if !is_current || tags.iter().any(|tag| commands::try_docker(&["image", "inspect", tag]).code != Some(0))
    {
        build(&tags);
        std::fs::write(&stamp, sources).expect("writing the stamp file");
    }
    tags
}

fn build(tags: &[String; 2]) {
    let id_of = |tag: &String| commands::try_docker(&["image", "inspect", "--format", "{{.Id}}", tag]).stdout;
    let old_ids = tags.each_ref().map(id_of);

    let [this, next] = tags;
    let script = workspace::root().join("docker/build");
    run(Command::new(script).arg("--binary").arg(binary::dgt()).arg(this)).ok();
    let context = node::folder();
    let dockerfile = format!("FROM {this}\nLABEL org.opencontainers.image.version=next\n");
    std::fs::write(context.path().join("Dockerfile"), dockerfile).expect("writing a Dockerfile");
    commands::docker(&["build", "--quiet", "--tag", next, &context.path().display().to_string()]);

    // An image can be removed only after the one that builds on it.
    for (tag, old_id) in tags.iter().zip(old_ids).rev() {
        if old_id != id_of(tag) {
            commands::try_docker(&["image", "rm", old_id.trim()]);
        }
    }
}
