//! How far the work on a stopped node's files has come.

#[derive(Clone, Copy, Debug)]
pub struct Advance<'a> {
    /// Such as `checking block-01.lmdb`.
    pub task: &'a str,
    pub unit: &'static str,
    pub done: u64,
    pub total: u64,
}

pub type OnAdvance<'a> = dyn FnMut(Advance<'_>) + 'a;
