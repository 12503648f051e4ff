//! The Debian package and its systemd unit.

mod package;
mod unit;
