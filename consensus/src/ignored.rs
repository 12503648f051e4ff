//! Why an input had no effect. Ignoring inputs is routine, so it is traced and never treated as an error.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ignored {
    /// The view or height is already decided, or the answer came too late.
    Stale,
    /// Already known.
    Duplicate,
    /// Too far ahead of this node to keep.
    TooFarAhead,
    /// Conflicts with an earlier statement of the same signer; the first one counts.
    Conflicting,
    /// Answers a request that this node did not send.
    Unasked,
    /// A peer claims to have signed in a view that is too far above both the certificate it sent and this node's floor.
    Unproven,
    /// The peer exceeded its limit of requests.
    TooMany,
    Halted,
}
