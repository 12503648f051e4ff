//! Writes the few constructs of WebAssembly's binary format that the rewritten module needs.

pub(super) const HEADER: &[u8] = b"\0asm\x01\0\0\0";

pub(super) const CUSTOM_SECTION: u8 = 0;
pub(super) const MEMORY_SECTION: u8 = 5;
pub(super) const GLOBAL_SECTION: u8 = 6;
pub(super) const EXPORT_SECTION: u8 = 7;
pub(super) const CODE_SECTION: u8 = 10;

pub(super) const I32: u8 = 0x7f;
pub(super) const I64: u8 = 0x7e;
pub(super) const F32: u8 = 0x7d;
pub(super) const F64: u8 = 0x7c;

/// The opcodes that the meter adds.
#[derive(Clone, Copy)]
#[repr(u8)]
pub(super) enum Op {
    Unreachable = 0x00,
    If = 0x04,
    End = 0x0b,
    LocalGet = 0x20,
    LocalTee = 0x22,
    GlobalGet = 0x23,
    GlobalSet = 0x24,
    I32Const = 0x41,
    I64Const = 0x42,
    I32LtS = 0x48,
    I64LtS = 0x53,
    I32Sub = 0x6b,
    I64Sub = 0x7d,
    I64Mul = 0x7e,
    I64DivU = 0x80,
    I64ExtendI32U = 0xad,
}

#[derive(Default)]
pub(super) struct Writer(pub(super) Vec<u8>);

impl Writer {
    pub(super) fn raw(&mut self, bytes: &[u8]) -> &mut Self {
        self.0.extend_from_slice(bytes);
        self
    }

    /// Unsigned LEB128.
    pub(super) fn number(&mut self, mut value: usize) -> &mut Self {
        while value >= 0x80 {
            self.0.push(value as u8 | 0x80);
            value >>= 7;
        }
        self.raw(&[value as u8])
    }

    /// The bytes after their length.
    pub(super) fn sized(&mut self, bytes: &[u8]) -> &mut Self {
        self.number(bytes.len()).raw(bytes)
    }

    pub(super) fn section(&mut self, id: u8, contents: &[u8]) -> &mut Self {
        self.raw(&[id]).sized(contents)
    }

    pub(super) fn op(&mut self, op: Op) -> &mut Self {
        self.raw(&[op as u8])
    }

    /// An instruction on a local or a global.
    pub(super) fn variable(&mut self, op: Op, index: usize) -> &mut Self {
        self.op(op).number(index)
    }

    /// A constant, which is signed LEB128.
    pub(super) fn constant(&mut self, op: Op, mut value: i64) -> &mut Self {
        self.op(op);
        while !(-0x40..0x40).contains(&value) {
            self.0.push(value as u8 | 0x80);
            value >>= 7;
        }
        self.raw(&[value as u8 & 0x7f])
    }

    /// Begins an `if` without a result.
    pub(super) fn then(&mut self) -> &mut Self {
        self.op(Op::If).raw(&[0x40])
    }
}
