//! The files of the dashboard. Release builds embed the folder `web` and the core of the JavaScript client; debug builds
//! read them from disk, so that editing the page needs no rebuild.
//!
//! A file's URL has its path in the repository, so an import means the same to the browser, to Node.js and to `tsc`.
#![forbid(unsafe_code)]

use std::borrow::Cow;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::LazyLock;

use rust_embed::{Embed, EmbeddedFile};

/// The content security policy: the page runs only its own scripts, connects only to its node, and cannot insert
/// strings as HTML.
pub const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
    connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
    require-trusted-types-for 'script'; trusted-types 'none'";

#[derive(Embed)]
#[folder = "web"]
#[prefix = "dashboard/web/"]
struct WebFolder;

#[derive(Embed)]
#[folder = "../api/javascript/src/core"]
#[prefix = "api/javascript/src/core/"]
struct ClientCore;

fn paths() -> impl Iterator<Item = Cow<'static, str>> {
    WebFolder::iter().chain(ClientCore::iter())
}

fn read(path: &str) -> Option<EmbeddedFile> {
    WebFolder::get(path).or_else(|| ClientCore::get(path))
}

/// A hash of all the dashboard's files. It is part of each file's URL, so browsers can cache the files forever.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let mut hasher = DefaultHasher::new();
    for path in paths() {
        (&path, read(&path).map(|file| file.data)).hash(&mut hasher);
    }
    format!("{:016x}", hasher.finish())
});

pub struct WebFile {
    pub media_type: &'static str,
    pub content: Cow<'static, [u8]>,
}

/// The HTML page. It preloads all modules, so that the browser fetches them in parallel instead of discovering them one
/// import at a time.
pub fn index() -> Option<WebFile> {
    let modules = paths().filter(|path| path.ends_with(".js"));
    let preloads: String =
        modules.map(|path| format!("<link rel=\"modulepreload\" href=\"{{version}}/{path}\">\n")).collect();
    let page = String::from_utf8_lossy(&read("dashboard/web/index.html")?.data)
        .replace("{preloads}\n", &preloads)
        .replace("{web}", "{version}/dashboard/web")
        .replace("{version}", &VERSION);
    Some(WebFile { media_type: "text/html; charset=utf-8", content: page.into_bytes().into() })
}

/// Looks up a file by its page-relative URL, `VERSION/PATH`.
pub fn file(address: &str) -> Option<WebFile> {
    let path = address.strip_prefix(VERSION.as_str())?.strip_prefix('/')?;
    let media_type = match path.rsplit_once('.')?.1 {
        "js" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "svg" => "image/svg+xml",
        _ => return None,
    };
    let mut content = read(path)?.data;
    if media_type.starts_with("text/") {
        let mut text = for_browsers(&String::from_utf8_lossy(&content));
        if path.ends_with(".js") {
            text = text.split_inclusive('\n').map(without_padding).collect();
        }
        content = text.into_bytes().into();
    }
    Some(WebFile { media_type, content })
}

/// Drops the indentation, and empties each line that is only a comment. Browsers need neither, and the other lines keep
/// their numbers.
fn for_browsers(script: &str) -> String {
    let mut is_in_block = false;
    let mut is_comment = |line: &str| {
        if is_in_block || line == "/**" {
            is_in_block = !line.ends_with("*/");
            return true;
        }
        let block = line.strip_prefix("/*").and_then(|rest| rest.split_once("*/"));
        line.starts_with("//") || block.is_some_and(|(_, after)| after.is_empty())
    };
    script.lines().map(str::trim).flat_map(|line| [if is_comment(line) { "" } else { line }, "\n"]).collect()
}

/// Drops the spaces beside commas, colons and braces in a line of a script, except in strings. From the first character
/// that could begin a template, a regular expression or a comment, the line is kept as it is.
fn without_padding(line: &str) -> String {
    const PUNCTUATION: [char; 4] = [',', ':', '{', '}'];
    let mut kept = String::with_capacity(line.len());
    let mut is_in_string = false;
    for (at, character) in line.char_indices() {
        match character {
            '\\' => return kept + &line[at..],
            '`' | '/' | '"' if !is_in_string => return kept + &line[at..],
            '\'' => is_in_string = !is_in_string,
            ' ' if !is_in_string
                && (kept.ends_with(PUNCTUATION) || line[at + 1..].starts_with(PUNCTUATION)) =>
            {
                continue;
            }
            _ => {}
        }
        kept.push(character);
    }
    kept
}
