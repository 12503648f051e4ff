mod clean;
mod damage;
mod sample;
mod sums;
