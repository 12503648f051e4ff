//! What released versions wrote, and networks in which they run.

mod samples;
mod scripts;
mod upgrade;
