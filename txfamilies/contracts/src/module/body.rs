//! Validates one function, and rewrites it so that it counts its own fuel and stack. An engine's own counts would
//! change with its version.
//!
//! A function and each of its loops is a *region*, which pays on entry for all its instructions outside nested loops.
//! That covers every path, because only a branch to a loop goes backwards.

use wasmparser::{BlockType, FuncValidator, FunctionBody, Operator, ValidatorResources};

use super::binary::{I32, I64, Op, Writer};
use super::refusal::{Refusal, at_most, numeric};
use crate::{limits, prices};

/// What the bodies of a module share.
#[derive(Default)]
pub(super) struct Meter {
    /// The index of the global that has the fuel. The next one has the stack.
    pub(super) fuel_global: usize,
    pub(super) imports: usize,
    grow_instructions: usize,
}

/// Code that is inserted between two instructions.
enum Patch {
    /// Pays for the region with this index.
    Region(usize),
    /// Hands the remaining stack to the callee.
    Call,
    /// Pays for the number of bytes that is on top of the operand stack.
    Bytes,
    /// Likewise for pages.
    Pages,
}

struct Survey {
    /// Offsets into the module, in ascending order.
    patches: Vec<(usize, Patch)>,
    /// The function's comes first.
    region_prices: Vec<u64>,
    highest_stack: usize,
}

/// The indexes of the variables that inserted code uses.
struct Variables {
    fuel_global: usize,
    stack_global: usize,
    stack: usize,
    operand: usize,
    fuel: usize,
}

impl Meter {
    /// Returns the new body. `module` is the whole original module.
    pub(super) fn rewrite(
        &mut self,
        module: &[u8],
        body: &FunctionBody<'_>,
        validator: &mut FuncValidator<ValidatorResources>,
    ) -> Result<Writer, Refusal> {
        const FRAME: &str = "values in the frame of a function";
        at_most(body.range().len(), limits::BODY_BYTES, "bytes in the body of a function")?;
        let mut declarations = body.get_locals_reader()?;
        let groups = declarations.get_count() as usize;
        let declared_from = declarations.original_position();
        for _ in 0..groups {
            let offset = declarations.original_position();
            let (count, value) = declarations.read()?;
            numeric(value)?;
            at_most(u64::from(validator.len_locals()) + u64::from(count), limits::FRAME, FRAME)?;
            validator.define_locals(offset, count, value)?;
        }
        let locals = validator.len_locals() as usize;
        let survey = self.survey(module, body, validator)?;
        let frame = at_most(locals + survey.highest_stack + limits::FRAME_OVERHEAD, limits::FRAME, FRAME)?;

        let Self { fuel_global, .. } = *self;
        let variables = Variables {
            fuel_global,
            stack_global: fuel_global + 1,
            stack: locals,
            operand: locals + 1,
            fuel: locals + 2,
        };
        let mut copied = declarations.original_position();
        let mut out = Writer::default();
        out.number(groups + 2).raw(&module[declared_from..copied]).raw(&[2, I32, 1, I64]);
        variables.pay(&mut out, survey.region_prices[0] + locals as u64 / prices::LOCALS_PER_FUEL);
        variables.push_frame(&mut out, frame);
        for (offset, patch) in survey.patches {
            out.raw(&module[copied..offset]);
            copied = offset;
            match patch {
                Patch::Region(index) => variables.pay(&mut out, survey.region_prices[index]),
                Patch::Call => variables.pass_stack(&mut out),
                Patch::Bytes => variables.pay_for_operand(&mut out, Op::I64DivU, prices::BYTES_PER_FUEL),
                Patch::Pages => variables.pay_for_operand(&mut out, Op::I64Mul, prices::PAGE),
            }
        }
        out.raw(&module[copied..body.range().end]);
        Ok(out)
    }

    fn survey(
        &mut self,
        module: &[u8],
        body: &FunctionBody<'_>,
        validator: &mut FuncValidator<ValidatorResources>,
    ) -> Result<Survey, Refusal> {
        let mut survey =
            Survey { patches: Vec::new(), region_prices: vec![prices::FUNCTION_ENTRY], highest_stack: 0 };
        // The region of each open block.
        let mut blocks: Vec<usize> = Vec::new();
        let mut operators = body.get_operators_reader()?;
        while !operators.eof() {
            let (operator, offset) = operators.read_with_offset()?;
            let region = blocks.last().copied().unwrap_or(0);
            survey.region_prices[region] += price(module[offset], &operator)?;
            match &operator {
                Operator::Block { blockty } | Operator::If { blockty } => {
                    open(&mut blocks, *blockty, region)?;
                }
                Operator::Loop { blockty } => {
                    let inner = survey.region_prices.len();
                    open(&mut blocks, *blockty, inner)?;
                    survey.region_prices.push(prices::ITERATION);
                    survey.patches.push((operators.original_position(), Patch::Region(inner)));
                }
                Operator::End => drop(blocks.pop()),
                Operator::BrTable { targets } => {
                    at_most(targets.len(), limits::BRANCH_TARGETS, "labels in a br_table")?;
                }
                Operator::Call { function_index } if (*function_index as usize) < self.imports => {}
                Operator::Call { .. } | Operator::CallIndirect { .. } => {
                    survey.patches.push((offset, Patch::Call));
                }
                Operator::MemoryCopy { .. } | Operator::MemoryFill { .. } => {
                    survey.patches.push((offset, Patch::Bytes));
                }
                Operator::MemoryGrow { .. } => {
                    self.grow_instructions += 1;
                    at_most(self.grow_instructions, limits::GROW_INSTRUCTIONS, "memory.grow instructions")?;
                    survey.patches.push((offset, Patch::Pages));
                }
                _ => {}
            }
            validator.op(offset, &operator)?;
            survey.highest_stack = survey.highest_stack.max(validator.operand_stack_height() as usize);
        }
        validator.finish(operators.original_position())?;
        Ok(survey)
    }
}

fn open(blocks: &mut Vec<usize>, result: BlockType, region: usize) -> Result<(), Refusal> {
    if let BlockType::Type(value) = result {
        numeric(value)?;
    }
    blocks.push(region);
    at_most(blocks.len(), limits::NESTED_BLOCKS, "nested blocks").map(drop)
}

/// The allowlist: an instruction without a price is refused.
fn price(opcode: u8, operator: &Operator<'_>) -> Result<u64, Refusal> {
    use Operator as O;
    Ok(match (opcode, operator) {
        (_, O::Call { .. } | O::CallIndirect { .. })
        | (_, O::MemoryCopy { .. } | O::MemoryFill { .. } | O::MemoryGrow { .. }) => {
            prices::HEAVY_INSTRUCTION
        }
        (0x28..=0x35, _) => prices::LOAD,
        // Control, `drop` and `select`, variables, and all from the stores to sign extension.
        (0x00..=0x05 | 0x0b..=0x0f | 0x1a | 0x1b | 0x20..=0x24 | 0x36..=0xc4, _)
        | (_, O::I32TruncSatF32S | O::I32TruncSatF32U | O::I32TruncSatF64S | O::I32TruncSatF64U)
        | (_, O::I64TruncSatF32S | O::I64TruncSatF32U | O::I64TruncSatF64S | O::I64TruncSatF64U) => {
            prices::INSTRUCTION
        }
        _ => {
            let name = format!("{operator:?}").chars().take_while(char::is_ascii_alphanumeric).collect();
            return Err(Refusal::Instruction(name));
        }
    })
}

impl Variables {
    fn pay(&self, out: &mut Writer, price: u64) {
        out.variable(Op::GlobalGet, self.fuel_global).constant(Op::I64Const, price as i64);
        self.subtract_fuel(out);
    }

    /// The price is the operand, scaled by `scale` with `factor`. The operand stays on the stack.
    fn pay_for_operand(&self, out: &mut Writer, scale: Op, factor: u64) {
        out.variable(Op::LocalTee, self.operand).variable(Op::GlobalGet, self.fuel_global);
        out.variable(Op::LocalGet, self.operand).op(Op::I64ExtendI32U);
        out.constant(Op::I64Const, factor as i64).op(scale);
        self.subtract_fuel(out);
    }

    /// Takes the fuel and a price from the operand stack.
    fn subtract_fuel(&self, out: &mut Writer) {
        out.op(Op::I64Sub).variable(Op::LocalTee, self.fuel).variable(Op::GlobalSet, self.fuel_global);
        out.variable(Op::LocalGet, self.fuel).constant(Op::I64Const, 0).op(Op::I64LtS);
        out.then().op(Op::Unreachable).op(Op::End);
    }

    /// The result stays in a local, so no return has to restore the global.
    fn push_frame(&self, out: &mut Writer, frame: usize) {
        out.variable(Op::GlobalGet, self.stack_global).constant(Op::I32Const, frame as i64).op(Op::I32Sub);
        out.variable(Op::LocalTee, self.stack).constant(Op::I32Const, 0).op(Op::I32LtS).then();
        out.constant(Op::I32Const, -1).variable(Op::GlobalSet, self.stack_global);
        out.op(Op::Unreachable).op(Op::End);
    }

    fn pass_stack(&self, out: &mut Writer) {
        out.variable(Op::LocalGet, self.stack).variable(Op::GlobalSet, self.stack_global);
    }
}
