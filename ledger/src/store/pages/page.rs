//! Parses an LMDB page: its header and its nodes (LMDB's term for the entries of a page).

/// The number of meta pages, which are the first pages of a file.
pub(super) const META_PAGES: u64 = 2;
/// The length of a page header. Its fields are the page number (u64), an unused u16, the flags (u16), and the bounds of
/// the free space, `lower` and `upper` (u16 each). An overflow page has a page count (u32) instead of the bounds. The
/// header is followed by an array of node offsets, which ends at `lower`.
pub(super) const HEADER: usize = 16;
/// The length of a node header. It has four u16 fields: the low and high halves of the data length, the flags, and the
/// key length. In a branch page, the first three fields together hold the child's page number.
const NODE_HEADER: usize = 8;
const BRANCH: u16 = 0x01;
const LEAF: u16 = 0x02;
const OVERFLOW: u16 = 0x04;
/// Node flag: the node's data is the number of an overflow page.
const LARGE: u16 = 0x01;
/// Node flag: the node describes a named database.
const NAMED_DATABASE: u16 = 0x02;
/// The maximum key length.
const KEY_BYTES: usize = 511;

pub(super) struct RawPage(Vec<u8>);

/// The content of a node: a child's page number or a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content<'a> {
    Child(u64),
    Value(&'a [u8]),
    /// A value of `len` bytes stored in overflow pages.
    Large {
        page: u64,
        len: u32,
    },
}

pub(super) struct PageEntry<'a> {
    pub(super) key: &'a [u8],
    pub(super) content: Content<'a>,
    offset: usize,
    len: usize,
}

impl RawPage {
    /// `bytes` must contain at least the page header.
    pub(super) fn new(bytes: Vec<u8>) -> Self {
        Self(bytes)
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.0
    }

    pub(super) fn number(&self) -> u64 {
        word64(&self.0, 0)
    }

    pub(super) fn flags(&self) -> u16 {
        word16(&self.0, 10)
    }

    /// The number of overflow pages that a large value occupies; `None` unless this page is the first of them.
    pub(super) fn large_pages(&self) -> Option<u32> {
        (self.flags() == OVERFLOW).then(|| word32(&self.0, 12))
    }

    /// The nodes of a branch or leaf page, in key order.
    pub(super) fn nodes(&self, is_leaf: bool) -> Result<Vec<PageEntry<'_>>, &'static str> {
        match (self.flags(), is_leaf) {
            (BRANCH, false) | (LEAF, true) => {}
            (BRANCH | LEAF, _) => return Err("unexpected kind of page at this depth of the tree"),
            _ => return Err("neither a branch nor a leaf"),
        }
        let lower = usize::from(word16(&self.0, 12));
        let upper = usize::from(word16(&self.0, 14));
        if lower < HEADER || lower % 2 != 0 || lower > upper || upper > self.0.len() {
            return Err("its free space has invalid bounds");
        }
        let offsets = (HEADER..lower).step_by(2).map(|at| usize::from(word16(&self.0, at)));
        let nodes = offsets.map(|offset| self.node(offset, is_leaf)).collect::<Option<Vec<_>>>();
        let nodes = nodes.ok_or("a B-tree node is invalid")?;
        if nodes.is_empty() || !is_leaf && nodes.len() < 2 {
            return Err("too few nodes");
        }
        let mut places: Vec<_> = nodes.iter().map(|node| (node.offset, node.len)).collect();
        places.sort_unstable();
        let end = places.iter().try_fold(upper, |end, (offset, len)| (*offset == end).then_some(end + len));
        match end == Some(self.0.len()) {
            true => Ok(nodes),
            false => Err("its nodes overlap or have gaps between them"),
        }
    }

    /// Whether this page lists the named database `main`, in which the original DGT keeps blocks and receipts.
    pub(super) fn lists_database_main(&self) -> bool {
        let is_main = |offset: usize| {
            let [flags, key_len] = [4, 6].map(|at| word16(&self.0, offset + at));
            let key = self.0.get(offset + NODE_HEADER..offset + NODE_HEADER + usize::from(key_len));
            flags == NAMED_DATABASE && key == Some(b"main".as_slice())
        };
        let lower = usize::from(word16(&self.0, 12));
        self.flags() == LEAF && (HEADER..lower).step_by(2).any(|at| is_main(usize::from(word16(&self.0, at))))
    }

    fn node(&self, offset: usize, is_leaf: bool) -> Option<PageEntry<'_>> {
        let header = self.0.get(offset..)?.get(..NODE_HEADER)?;
        let [low, high, flags, key_len] = [0, 2, 4, 6].map(|at| word16(header, at));
        let len = u32::from(low) | u32::from(high) << 16;
        let rest = &self.0[offset + NODE_HEADER..];
        let (key, rest) = rest.split_at_checked(usize::from(key_len).min(KEY_BYTES + 1))?;
        let (content, data_len) = match (is_leaf, flags) {
            (false, _) => (Content::Child(u64::from(len) | u64::from(flags) << 32), 0),
            (true, 0) => (Content::Value(rest.get(..len as usize)?), len as usize),
            (true, LARGE) => (Content::Large { page: word64(rest.get(..8)?, 0), len }, 8),
            (true, _) => return None,
        };
        // The first key of a branch page is ignored and is often empty.
        let is_key = key.len() <= KEY_BYTES && !(is_leaf && key.is_empty());
        let len = (NODE_HEADER + key.len() + data_len).next_multiple_of(2);
        is_key.then_some(PageEntry { key, content, offset, len })
    }
}

pub(super) fn word16(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes(array(bytes, at))
}

pub(super) fn word32(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes(array(bytes, at))
}

pub(super) fn word64(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(array(bytes, at))
}

/// The `N` bytes at an offset, or all zeros if they are out of bounds. Callers never read out of bounds.
fn array<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    bytes.get(at..).and_then(|rest| rest.first_chunk()).copied().unwrap_or([0; N])
}
