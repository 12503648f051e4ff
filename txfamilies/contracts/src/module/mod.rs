//! The pass that validates a module against an allowlist, and copies it with a meter.

mod binary;
mod body;
pub(crate) mod exercises;
mod interface;
mod refusal;

use std::mem::take;

pub use refusal::Refusal;
use wasmparser::{
    DataKind, ElementItems, ElementKind, FuncValidatorAllocations, Parser, Payload, RefType, TypeRef,
    ValidPayload, Validator, WasmFeatures,
};

use self::binary::{I32, I64, Op, Writer};
use self::body::Meter;
use self::interface::Interface;
use self::refusal::{at_most, forbid, numeric};
use crate::host::{Abi, HostFunction};
use crate::{limits, prices};

/// The custom section that has the JSON Schema of a contract's payloads.
pub const SCHEMA_SECTION: &str = "dgt.schema";
/// The custom section that says what the contract needs from its definition. Only the commands read it.
pub const NEEDS_SECTION: &str = "dgt.needs";

/// The only exports of a metered module.
pub(crate) const ENTRY: &str = "entry";
pub(crate) const MEMORY: &str = "memory";
pub(crate) const FUEL: &str = "fuel";
pub(crate) const STACK: &str = "stack";

/// The last two are wider than the allowlist. They let the parser read `memory.copy`, `memory.fill` and the padded
/// `call_indirect` that Rust emits.
const FEATURES: WasmFeatures = WasmFeatures::WASM1
    .union(WasmFeatures::SIGN_EXTENSION)
    .union(WasmFeatures::SATURATING_FLOAT_TO_INT)
    .union(WasmFeatures::BULK_MEMORY)
    .union(WasmFeatures::REFERENCE_TYPES);

pub(crate) struct Metered {
    pub(crate) binary: Vec<u8>,
    pub(crate) abi: Abi,
    pub(crate) imports: Vec<&'static HostFunction>,
    pub(crate) instance_price: u64,
    pub(crate) schema: Option<String>,
}

#[derive(Default)]
struct Pass<'a> {
    module: &'a [u8],
    out: Writer,
    interface: Interface<'a>,
    /// Known from the export section on.
    abi: Option<Abi>,
    meter: Meter,
    /// The entries of the global section, which is written with the exports.
    globals: &'a [u8],
    pages: Option<usize>,
    /// Globals, table slots, segments and elements.
    items: usize,
    data_bytes: usize,
    code: Writer,
    bodies_left: usize,
    schema: Option<&'a str>,
}

pub(crate) fn meter(module: &[u8]) -> Result<Metered, Refusal> {
    at_most(module.len(), limits::MODULE_BYTES, "bytes")?;
    let mut pass = Pass { module, ..Pass::default() };
    pass.out.raw(binary::HEADER);
    let mut validator = Validator::new_with_features(FEATURES);
    let mut allocations = FuncValidatorAllocations::default();
    for payload in sections(module)? {
        let payload = payload?;
        match validator.payload(&payload)? {
            ValidPayload::Func(function, body) => {
                let mut validator = function.into_validator(take(&mut allocations));
                let body = pass.meter.rewrite(module, &body, &mut validator)?;
                allocations = validator.into_allocations();
                pass.add_body(&body);
            }
            _ => pass.add_section(payload)?,
        }
    }
    pass.finish()
}

/// The module without its custom sections, such as names and debug information. Only the schema and the needs stay, and
/// `schema` replaces the first.
pub fn strip(module: &[u8], schema: Option<&str>) -> Result<Vec<u8>, Refusal> {
    let mut out = Writer::default();
    out.raw(binary::HEADER);
    for payload in sections(module)? {
        if let Some((id, range)) = payload?.as_section().filter(|(id, _)| *id != binary::CUSTOM_SECTION) {
            out.section(id, module.get(range).ok_or_else(|| Refusal::Malformed("it is cut off".into()))?);
        }
    }
    for (name, given) in [(SCHEMA_SECTION, schema), (NEEDS_SECTION, None)] {
        if let Some(data) = given.map(str::as_bytes).or_else(|| custom_section(module, name)) {
            out.0.extend(new_custom_section(name, data));
        }
    }
    Ok(out.0)
}

/// The data of the first custom section with this name.
pub fn custom_section<'a>(module: &'a [u8], name: &str) -> Option<&'a [u8]> {
    sections(module).ok()?.map_while(Result::ok).find_map(|payload| match payload {
        Payload::CustomSection(section) if section.name() == name => Some(section.data()),
        _ => None,
    })
}

/// The bytes that add a custom section to the end of a module.
pub fn new_custom_section(name: &str, data: &[u8]) -> Vec<u8> {
    let mut out = Writer::default();
    out.section(binary::CUSTOM_SECTION, &Writer::default().sized(name.as_bytes()).raw(data).0);
    out.0
}

fn sections(module: &[u8]) -> Result<impl Iterator<Item = wasmparser::Result<Payload<'_>>>, Refusal> {
    let mut parser = Parser::new(0);
    parser.set_features(FEATURES);
    module.starts_with(binary::HEADER).then(|| parser.parse_all(module)).ok_or(Refusal::NoModule)
}

impl<'a> Pass<'a> {
    /// The validator has accepted the section.
    fn add_section(&mut self, payload: Payload<'a>) -> Result<(), Refusal> {
        let section = payload.as_section();
        match payload {
            Payload::Version { .. } | Payload::End(_) => return Ok(()),
            Payload::CustomSection(section) => {
                at_most(section.name().len(), limits::NAME_BYTES, "bytes in a name")?;
                if section.name() == SCHEMA_SECTION && section.data().len() <= limits::SCHEMA_BYTES {
                    self.schema = self.schema.or(str::from_utf8(section.data()).ok());
                }
                return Ok(());
            }
            Payload::MemorySection(memories) => {
                return memories.into_iter().try_for_each(|memory| self.add_memory(memory?));
            }
            Payload::GlobalSection(globals) => {
                self.meter.fuel_global = at_most(globals.count(), limits::GLOBALS, "globals")?;
                self.items += self.meter.fuel_global;
                self.globals = &self.module[globals.original_position()..globals.range().end];
                return globals.into_iter().try_for_each(|global| numeric(global?.ty.content_type));
            }
            Payload::ExportSection(exports) => {
                at_most(exports.count(), limits::EXPORTS, "exports")?;
                return self.add_exports(&exports.into_iter().collect::<Result<Vec<_>, _>>()?);
            }
            Payload::CodeSectionStart { count, .. } => {
                self.bodies_left = count as usize;
                self.code.number(self.bodies_left);
                return Ok(());
            }
            copied => self.check(copied)?,
        }
        if let Some((id, range)) = section {
            self.out.section(id, &self.module[range]);
        }
        Ok(())
    }

    /// Checks a section that is copied as it is.
    fn check(&mut self, payload: Payload<'a>) -> Result<(), Refusal> {
        match payload {
            Payload::TypeSection(types) => {
                at_most(types.count(), limits::TYPES, "types")?;
                for function in types.into_iter_err_on_gc_types() {
                    let function = function?;
                    at_most(function.params().len(), limits::PARAMETERS, "parameters in a function")?;
                    function.params().iter().chain(function.results()).copied().try_for_each(numeric)?;
                    self.interface.types.push(function);
                }
            }
            Payload::ImportSection(imports) => {
                for import in imports {
                    let import = import?;
                    forbid(!matches!(import.ty, TypeRef::Func(_)), "an import that is no function")?;
                    self.interface.imports.push(import);
                }
                self.meter.imports = self.interface.imports.len();
            }
            Payload::FunctionSection(functions) => {
                at_most(functions.count(), limits::FUNCTIONS, "functions")?;
                self.interface.functions = functions.into_iter().collect::<Result<_, _>>()?;
            }
            Payload::TableSection(tables) => {
                forbid(tables.count() > 1, "several tables")?;
                for table in tables {
                    let table = table?.ty;
                    forbid(table.element_type != RefType::FUNCREF, "a table of other things than functions")?;
                    self.items += at_most(table.initial, limits::TABLE_SLOTS, "table slots")?;
                }
            }
            Payload::ElementSection(segments) => {
                self.items += at_most(segments.count(), limits::SEGMENTS, "element segments")?;
                for segment in segments {
                    let segment = segment?;
                    forbid(
                        !matches!(segment.kind, ElementKind::Active { .. }),
                        "a segment that is not active",
                    )?;
                    let ElementItems::Functions(elements) = segment.items else {
                        return Err(Refusal::Forbidden("elements that are expressions"));
                    };
                    self.items += elements.count() as usize;
                }
            }
            Payload::DataCountSection { count, .. } => {
                at_most(count, limits::SEGMENTS, "data segments")?;
            }
            Payload::DataSection(segments) => {
                self.items += at_most(segments.count(), limits::SEGMENTS, "data segments")?;
                for segment in segments {
                    let segment = segment?;
                    forbid(matches!(segment.kind, DataKind::Passive), "a segment that is not active")?;
                    self.data_bytes += segment.data.len();
                }
            }
            Payload::StartSection { .. } => return Err(Refusal::Forbidden("a start function")),
            _ => return Err(Refusal::Forbidden("a section that WebAssembly 1.0 does not know")),
        }
        Ok(())
    }

    fn add_memory(&mut self, memory: wasmparser::MemoryType) -> Result<(), Refusal> {
        let pages = at_most(memory.initial, limits::PAGES, "pages of memory")?;
        let most = memory.maximum.map_or(limits::PAGES, |most| most.min(limits::PAGES as u64) as usize);
        self.pages = Some(pages);
        // One memory, which has a maximum.
        self.out
            .section(binary::MEMORY_SECTION, &Writer::default().raw(&[1, 1]).number(pages).number(most).0);
        Ok(())
    }

    /// Writes the globals with the meter's two, and replaces the exports, so that no name can clash with ours.
    fn add_exports(&mut self, exports: &[wasmparser::Export<'_>]) -> Result<(), Refusal> {
        for export in exports {
            at_most(export.name.len(), limits::NAME_BYTES, "bytes in a name")?;
        }
        let (abi, entry) = self.interface.entry(exports)?;
        self.abi = Some(abi);
        let fuel = self.meter.fuel_global;
        let mut globals = Writer::default();
        globals.number(fuel + 2).raw(self.globals);
        // The 1 makes them mutable.
        globals.raw(&[I64, 1]).constant(Op::I64Const, 0).op(Op::End);
        globals.raw(&[I32, 1]).constant(Op::I32Const, limits::STACK.into()).op(Op::End);
        // Name, kind and index.
        let ours = [(ENTRY, 0, entry), (MEMORY, 2, 0), (FUEL, 3, fuel), (STACK, 3, fuel + 1)];
        let mut exports = Writer::default();
        exports.number(ours.len());
        for (name, kind, index) in ours {
            exports.sized(name.as_bytes()).raw(&[kind]).number(index);
        }
        self.out.section(binary::GLOBAL_SECTION, &globals.0).section(binary::EXPORT_SECTION, &exports.0);
        Ok(())
    }

    fn add_body(&mut self, body: &Writer) {
        self.code.sized(&body.0);
        self.bodies_left -= 1;
        if self.bodies_left == 0 {
            self.out.section(binary::CODE_SECTION, &take(&mut self.code).0);
        }
    }

    fn finish(self) -> Result<Metered, Refusal> {
        let abi = self.abi.ok_or(Refusal::NoEntry)?;
        let pages = self.pages.ok_or(Refusal::NoMemory)?;
        let instance_price = prices::INSTANCE
            + prices::INSTANCE_ITEM * (self.interface.functions.len() + self.items) as u64
            + prices::PAGE * pages as u64
            + self.data_bytes as u64 / prices::BYTES_PER_FUEL;
        let imports = self.interface.resolve(abi)?;
        Ok(Metered {
            binary: self.out.0,
            abi,
            imports,
            instance_price,
            schema: self.schema.map(str::to_owned),
        })
    }
}
