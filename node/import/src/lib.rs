//! Reads rows of containers from CSV files.
