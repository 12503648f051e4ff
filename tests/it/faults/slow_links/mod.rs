//! Real nodes behind slow links.

mod imports;
mod laboratory;
mod overload;
mod rejections;
mod transfers;
