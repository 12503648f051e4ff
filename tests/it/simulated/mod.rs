//! Networks of real cores in virtual time.

mod floods;
mod lingering;
mod seeds;
mod situations;
mod twins;
