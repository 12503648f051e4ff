//! Real nodes behind slow links.

mod imports;
mod laboratory;
mod transfers;
