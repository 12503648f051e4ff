//! Real nodes behind slow links.

mod absences;
mod imports;
mod laboratory;
mod overload;
mod rejections;
mod transfers;
