//! What released versions wrote, and networks in which they run.

mod full_site;
mod samples;
mod scripts;
mod upgrade;
