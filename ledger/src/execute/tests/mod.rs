//! Tests that parallel execution gives the same result as sequential execution, for any workload.

mod load;
mod same;
