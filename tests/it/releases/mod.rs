//! What released versions wrote, and networks in which they run.

mod full_site;
mod payments;
mod samples;
mod scripts;
mod upgrade;
