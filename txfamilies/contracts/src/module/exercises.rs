//! Writes a contract that executes every allowed instruction, for the check of the stack.
//!
//! An engine has many handlers for one instruction: for each source of its operands, and fused with what uses its
//! result. So an exercise has all those forms, and is called with values that take each branch.

use std::fmt;
use std::ops::RangeInclusive;

use super::binary::{F32, F64, HEADER, I32, I64, Op, Writer};

const TYPES: [u8; 4] = [I32, I64, F32, F64];
/// An exercise has two parameters of each type, and copies them into globals of the same numbers. Then come locals for
/// results.
const VARIABLES: usize = 2 * TYPES.len();
const ARGUMENTS: [[u8; 2]; 4] = [[1, 1], [1, 2], [2, 1], [0, 0]];
/// An engine may have handlers of their own for the first locals.
const FIRST_LOCALS: usize = 12;

/// Opcodes with the types of their operands, and that of their result. Those from 0xfc00 on have two bytes.
#[rustfmt::skip]
const SIGNATURES: [(RangeInclusive<u16>, &[u8], Option<u8>); 58] = [
    (0x1b..=0x1b, &[I32, I32, I32], Some(I32)), (0x1b..=0x1b, &[I64, I64, I32], Some(I64)),
    (0x1b..=0x1b, &[F32, F32, I32], Some(F32)), (0x1b..=0x1b, &[F64, F64, I32], Some(F64)),
    // Loads, stores and the memory's size.
    (0x28..=0x28, &[I32], Some(I32)), (0x29..=0x29, &[I32], Some(I64)), (0x2a..=0x2a, &[I32], Some(F32)),
    (0x2b..=0x2b, &[I32], Some(F64)), (0x2c..=0x2f, &[I32], Some(I32)), (0x30..=0x35, &[I32], Some(I64)),
    (0x36..=0x36, &[I32, I32], None), (0x37..=0x37, &[I32, I64], None), (0x38..=0x38, &[I32, F32], None),
    (0x39..=0x39, &[I32, F64], None), (0x3a..=0x3b, &[I32, I32], None), (0x3c..=0x3e, &[I32, I64], None),
    (0x3f..=0x3f, &[], Some(I32)), (0x40..=0x40, &[I32], Some(I32)), (0xfc0a..=0xfc0b, &[I32, I32, I32], None),
    // Comparisons.
    (0x45..=0x45, &[I32], Some(I32)), (0x46..=0x4f, &[I32, I32], Some(I32)), (0x50..=0x50, &[I64], Some(I32)),
    (0x51..=0x5a, &[I64, I64], Some(I32)), (0x5b..=0x60, &[F32, F32], Some(I32)), (0x61..=0x66, &[F64, F64], Some(I32)),
    // Arithmetic.
    (0x67..=0x69, &[I32], Some(I32)), (0x6a..=0x78, &[I32, I32], Some(I32)), (0x79..=0x7b, &[I64], Some(I64)),
    (0x7c..=0x8a, &[I64, I64], Some(I64)), (0x8b..=0x91, &[F32], Some(F32)), (0x92..=0x98, &[F32, F32], Some(F32)),
    (0x99..=0x9f, &[F64], Some(F64)), (0xa0..=0xa6, &[F64, F64], Some(F64)),
    // Conversions.
    (0xa7..=0xa7, &[I64], Some(I32)), (0xa8..=0xa9, &[F32], Some(I32)), (0xaa..=0xab, &[F64], Some(I32)),
    (0xac..=0xad, &[I32], Some(I64)), (0xae..=0xaf, &[F32], Some(I64)), (0xb0..=0xb1, &[F64], Some(I64)),
    (0xb2..=0xb3, &[I32], Some(F32)), (0xb4..=0xb5, &[I64], Some(F32)), (0xb6..=0xb6, &[F64], Some(F32)),
    (0xb7..=0xb8, &[I32], Some(F64)), (0xb9..=0xba, &[I64], Some(F64)), (0xbb..=0xbb, &[F32], Some(F64)),
    (0xbc..=0xbc, &[F32], Some(I32)), (0xbd..=0xbd, &[F64], Some(I64)), (0xbe..=0xbe, &[I32], Some(F32)),
    (0xbf..=0xbf, &[I64], Some(F64)), (0xc0..=0xc1, &[I32], Some(I32)), (0xc2..=0xc4, &[I64], Some(I64)),
    (0xfc00..=0xfc01, &[F32], Some(I32)), (0xfc02..=0xfc03, &[F64], Some(I32)),
    (0xfc04..=0xfc05, &[F32], Some(I64)), (0xfc06..=0xfc07, &[F64], Some(I64)),
    // `br_table`, `if` and `call_indirect`.
    (0x0e..=0x0e, &[I32], None), (0x04..=0x04, &[I32], None), (0x11..=0x11, &[I32], None),
];

#[derive(Clone, Copy)]
pub(crate) enum Exercise {
    Instruction {
        opcode: u16,
        operands: &'static [u8],
        result: Option<u8>,
    },
    /// Moves values of this type between variables and out of blocks.
    Moves(u8),
}

#[derive(Clone, Copy, PartialEq)]
enum Source {
    Local,
    /// The result of the instruction before.
    Computed,
    /// The same, but it is also in a local.
    Teed,
    Constant(u8),
    /// A constant that needs 64 bits, if its type has them.
    Wide,
}

const SOURCES: [Source; 6] =
    [Source::Local, Source::Computed, Source::Teed, Source::Constant(0), Source::Constant(1), Source::Wide];

pub(crate) fn all() -> impl Iterator<Item = Exercise> {
    let instructions = SIGNATURES.into_iter().flat_map(|(opcodes, operands, result)| {
        opcodes.map(move |opcode| Exercise::Instruction { opcode, operands, result })
    });
    TYPES.map(Exercise::Moves).into_iter().chain(instructions)
}

/// Its `apply` calls `dgt1.time` at the beginning, and after each exercise.
pub(crate) fn module(exercises: &[Exercise]) -> Vec<u8> {
    let [mut types, mut functions, mut globals, mut code, mut apply, mut out] = <[Writer; 6]>::default();
    // Those of `apply`, of `time`, and of an exercise.
    types.raw(&[3, 0x60, 0, 0, 0x60, 0, 1, I64, 0x60]).sized(&TYPES.repeat(2)).raw(&[0]);
    functions.number(exercises.len() + 2).raw(&[0, 0]);
    globals.number(VARIABLES);
    for kind in TYPES.repeat(2) {
        constant(globals.raw(&[kind, 1]), kind, 0).op(Op::End);
    }
    // No locals; `call 0`, `drop`. The last exercise is followed by an indirect call, too.
    apply.raw(&[0, 0x10, 0, 0x1a]);
    for (exercise, function) in exercises.iter().zip(3..) {
        functions.raw(&[if matches!(exercise, Exercise::Moves(_)) { 0 } else { 2 }]);
        exercise.call(&mut apply, function);
        apply.raw(&[0x10, 0, 0x1a]);
    }
    apply.raw(&[0x41, 3, 0x11, 1, 0, 0x1a, 0x10, 0, 0x1a]);
    // Function 2 only has `nop` and `return`. The table has it for each argument, and then the host function.
    code.number(exercises.len() + 2).sized(&apply.op(Op::End).0).sized(&[0, 0x01, 0x0f, 0x0b]);
    exercises.iter().for_each(|exercise| _ = code.sized(&exercise.body().0));
    out.raw(HEADER).section(1, &types.0).section(2, b"\x01\x04dgt1\x04time\x00\x01").section(3, &functions.0);
    // The memory has room for offsets above 16 bits, and can grow a few times.
    out.section(4, &[1, 0x70, 0, 4]).section(5, &[1, 1, 2, 4]).section(6, &globals.0);
    out.section(7, b"\x01\x05apply\x00\x01")
        .section(9, &[1, 0, 0x41, 0, 0x0b, 4, 2, 2, 2, 0])
        .section(10, &code.0);
    out.0
}

impl Exercise {
    fn call(self, out: &mut Writer, function: usize) {
        let Self::Instruction { opcode, .. } = self else {
            out.raw(&[0x10]).number(function);
            return;
        };
        for values in ARGUMENTS.into_iter().filter(|[_, second]| *second > 0 || !divides(opcode)) {
            values.iter().for_each(|value| TYPES.iter().for_each(|kind| _ = constant(out, *kind, *value)));
            out.raw(&[0x10]).number(function);
        }
    }

    fn body(self) -> Writer {
        let mut out = Writer::default();
        match self {
            Self::Moves(kind) => moves(out.raw(&[1]).number(FIRST_LOCALS).raw(&[kind]), kind),
            Self::Instruction { opcode, operands, result } => {
                out.raw(&[4, 1, I32, 1, I64, 1, F32, 1, F64]);
                (0..VARIABLES).for_each(|at| _ = out.variable(Op::LocalGet, at).variable(Op::GlobalSet, at));
                let (spellings, uses) = (spellings(opcode), uses(opcode, result));
                for operands in forms(opcode, operands) {
                    for (spelling, usage) in
                        spellings.iter().flat_map(|it| uses.iter().map(move |usage| (it, usage)))
                    {
                        // A block, which a branch can leave.
                        out.raw(&[0x02, 0x40]).raw(&operands).raw(spelling).raw(usage).op(Op::End);
                    }
                }
            }
        }
        out.op(Op::End);
        out
    }
}

impl fmt::Display for Exercise {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Instruction { opcode, .. } => write!(f, "instruction {opcode:#04x}"),
            Self::Moves(_) => f.write_str("variables and calls"),
        }
    }
}

fn divides(opcode: u16) -> bool {
    matches!(opcode, 0x6d..=0x70 | 0x7f..=0x82)
}

/// The number of a type's first parameter and global.
fn first_of(kind: u8) -> usize {
    usize::from(I32 - kind)
}

fn constant(out: &mut Writer, kind: u8, value: u8) -> &mut Writer {
    match kind {
        I32 => out.constant(Op::I32Const, value.into()),
        I64 => out.constant(Op::I64Const, value.into()),
        // The exponent of 1 or 2.
        F32 => out.raw(&[0x43]).raw(&[0, 0x3f80_0000_u32, 0x4000_0000][usize::from(value)].to_le_bytes()),
        _ => out.raw(&[0x44]).raw(&[0, 0x3ff_u64 << 52, 0x400 << 52][usize::from(value)].to_le_bytes()),
    }
}

fn push(out: &mut Writer, kind: u8, variable: usize, source: Source) -> &mut Writer {
    match source {
        Source::Local => out.variable(Op::LocalGet, variable),
        Source::Computed => out.variable(Op::GlobalGet, variable),
        Source::Teed => out.variable(Op::GlobalGet, variable).variable(Op::LocalTee, variable),
        Source::Wide if kind == I64 => out.constant(Op::I64Const, 1 << 40),
        Source::Wide => constant(out, kind, 2),
        Source::Constant(value) => constant(out, kind, value),
    }
}

/// The code that pushes the operands, for each combination of sources.
fn forms(opcode: u16, operands: &[u8]) -> Vec<Vec<u8>> {
    let mut forms = vec![Vec::new()];
    for (place, kind) in operands.iter().enumerate() {
        let variable = first_of(*kind) + place % 2 * TYPES.len();
        let sources = SOURCES.into_iter().filter(|source| match source {
            Source::Constant(0) => place == 0 || !divides(opcode),
            Source::Wide => *kind == I64 || opcode == 0x1b,
            _ => true,
        });
        let pushes =
            Vec::from_iter(sources.map(|it| push(&mut Writer::default(), *kind, variable, it).0.clone()));
        forms = forms.iter().flat_map(|form| pushes.iter().map(|push| [&form[..], push].concat())).collect();
    }
    // The same value twice.
    if let [kind, other] = operands
        && kind == other
    {
        let mut out = Writer::default();
        push(push(&mut out, *kind, first_of(*kind), Source::Teed), *kind, first_of(*kind), Source::Local);
        forms.push(out.0);
    }
    forms
}

/// The instruction with its immediates.
fn spellings(opcode: u16) -> Vec<Vec<u8>> {
    match opcode.to_be_bytes() {
        // An offset of 0, and one of 65,536.
        [0, code @ 0x28..=0x3e] => vec![vec![code, 0, 0], vec![code, 0, 0x80, 0x80, 4]],
        [0, code @ (0x3f | 0x40)] => vec![vec![code, 0]],
        // An `else`, and a `loop` that is left with `br`.
        [0, 0x04] => vec![vec![0x04, 0x40, 0x05, 0x03, 0x40, 0x0c, 1, 0x0b, 0x0b]],
        [0, 0x0e] => vec![vec![0x0e, 2, 0, 0, 0]],
        [0, 0x11] => vec![vec![0x11, 0, 0]],
        [0, code] => vec![vec![code]],
        [prefix, 0x0a] => vec![vec![prefix, 0x0a, 0, 0]],
        [prefix, 0x0b] => vec![vec![prefix, 0x0b, 0]],
        bytes => vec![bytes.to_vec()],
    }
}

/// The ways to consume the result.
fn uses(opcode: u16, result: Option<u8>) -> Vec<Vec<u8>> {
    let Some(kind) = result else { return vec![Vec::new()] };
    // `local.set` and `global.set`. The latter must not change an operand, so it is followed by a repair.
    let keep = |kind: u8| vec![0x21, (VARIABLES + first_of(kind)) as u8];
    let global = first_of(kind) as u8;
    let mut uses = vec![keep(kind), vec![0x24, global, 0x20, global, 0x24, global]];
    // `eqz`, and `ne` with 0, which turn bits into a condition.
    let tests: &[&[u8]] = match opcode {
        0x45..=0x66 => &[&[], &[0x45]],
        0x71..=0x73 => &[&[], &[0x45], &[0x41, 0, 0x47]],
        0x83..=0x85 => &[&[0x50], &[0x42, 0, 0x52]],
        _ => &[],
    };
    uses.extend(
        tests.iter().flat_map(|test| [[test, &keep(I32)[..]].concat(), [test, &[0x0d, 0][..]].concat()]),
    );
    // `neg` after `abs`.
    uses.extend(matches!(opcode, 0x8b | 0x99).then(|| [vec![opcode as u8 + 1], keep(kind)].concat()));
    uses
}

fn moves(out: &mut Writer, kind: u8) {
    let global = first_of(kind);
    for to in 0..FIRST_LOCALS {
        (0..FIRST_LOCALS).for_each(|from| _ = out.variable(Op::LocalGet, from).raw(&[0x21]).number(to));
        out.variable(Op::GlobalGet, global).raw(&[0x21]).number(to);
    }
    for source in SOURCES {
        push(out, kind, global, source).raw(&[0x21, 11]);
        push(out, kind, global, source).variable(Op::GlobalSet, global);
        // A block whose result leaves by `br`, and two for `br_table`.
        push(out.raw(&[0x02, kind]), kind, global, source).raw(&[0x0c, 0, 0x0b, 0x21, 11]);
        for index in [&[0x23, 0][..], &[0x23, 0, 0x02, 0x40, 0x0b]] {
            push(out.raw(&[0x02, kind, 0x02, kind]), kind, global, source).raw(index);
            out.raw(&[0x0e, 1, 0, 1, 0x0b, 0x0b, 0x21, 11]);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use wasmparser::{Parser, Payload};

    use super::{all, module};

    #[test]
    fn the_exercises_are_a_valid_contract_with_every_instruction_that_does_not_trap() {
        let module = module(&Vec::from_iter(all()));
        let mut found = BTreeSet::new();
        for payload in Parser::new(0).parse_all(&module) {
            let Payload::CodeSectionEntry(body) = payload.unwrap() else { continue };
            for read in body.get_operators_reader().unwrap().into_iter_with_offsets() {
                let bytes = &module[read.unwrap().1..];
                found.insert(if bytes[0] == 0xfc { 0xfc00 | u16::from(bytes[1]) } else { bytes[0].into() });
            }
        }
        let allowed =
            [1..=0x05, 0x0b..=0x11, 0x1a..=0x1b, 0x20..=0x24, 0x28..=0xc4, 0xfc00..=0xfc07, 0xfc0a..=0xfc0b];
        assert_eq!(found, allowed.into_iter().flatten().collect());
        assert_eq!(crate::module::meter(&module).err().map(|refusal| refusal.to_string()), None);
    }
}
