//! The Helm chart: as text, and on a real Kubernetes with the commands of the manual.

mod chart;
mod company;
mod consortium;
mod long;
mod pages;
mod sites;
