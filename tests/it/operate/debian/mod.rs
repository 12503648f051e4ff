//! The Debian packages, their systemd units, and the other files of a release.

mod long;
mod package;
mod release;
mod tarball;
mod unit;
