//! The packages' units under a real systemd, with the commands of the manual.

mod backups;
mod doctor;
mod machine;
mod services;
