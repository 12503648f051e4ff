//! Networks of real cores in virtual time.

mod floods;
mod seeds;
mod situations;
mod twins;
