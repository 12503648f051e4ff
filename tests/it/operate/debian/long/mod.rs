//! The packages' units under a real systemd, with the commands of the manual.

mod backups;
mod machine;
mod services;
