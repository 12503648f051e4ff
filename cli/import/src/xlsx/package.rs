//! The zip archive of a workbook. `calamine` trusts its sizes, and does not tell which rows are hidden or totals.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::Display;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

use quick_xml::XmlVersion;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::sums::position;
use crate::source::{ImportError, quoted};

const MIB: u64 = 1 << 20;
/// Real workbooks shrink to about a tenth.
const LARGEST_RATIO: u64 = 100;
/// `calamine` keeps all parts but the sheets in memory.
const LARGEST_SHARED_TEXT: u64 = 256 * MIB;
/// Styles, fonts, fills and borders together. Excel allows 65,490 styles.
const STYLES: usize = 1 << 18;
/// The ids below this one belong to built-in number formats.
const FIRST_CUSTOM_FORMAT: u32 = 164;
pub(super) const ROWS: u32 = 1 << 20;

pub(super) fn damaged(reason: impl Display) -> ImportError {
    let reason = quoted(&reason.to_string());
    format!("the workbook is damaged or cut off ({reason}); open it in a spreadsheet and save it again")
        .into()
}

pub(super) struct WorkbookPackage<R> {
    zip: ZipArchive<R>,
    /// How many bytes the file may unpack to.
    pub(super) allowance: u64,
    /// Each sheet's name and part.
    sheets: HashMap<String, String>,
    /// Whether the program that wrote the file asks for all formulas to be calculated.
    pub(super) wants_calculation: bool,
    /// The ids of the built-in number formats for which the file gives a code.
    pub(super) redefined_formats: BTreeSet<u32>,
}

/// The total rows of a sheet's tables: each one's row and first column, with its last column.
#[derive(Default)]
pub(super) struct TotalRows(BTreeMap<(u32, u32), u32>);

impl TotalRows {
    pub(super) fn contains(&self, (row, column): (u32, u32)) -> bool {
        self.0.range((row, 0)..=(row, column)).next_back().is_some_and(|(_, last)| column <= *last)
    }
}

/// What a sheet says about its cells, apart from their values.
#[derive(Default)]
pub(super) struct SheetLayout {
    /// Counted from 0.
    pub(super) hidden_rows: BTreeSet<u32>,
    /// For each cell in the order of the file, whether it has a formula.
    pub(super) formulas: Vec<bool>,
}

impl<R: Read + Seek> WorkbookPackage<R> {
    pub(super) fn open(mut file: R) -> Result<Self, ImportError> {
        let allowance =
            (32 * MIB + file.seek(SeekFrom::End(0))?.saturating_mul(LARGEST_RATIO)).min(4096 * MIB);
        let zip = ZipArchive::new(file).map_err(damaged)?;
        let (sheets, redefined_formats) = Default::default();
        let mut package = Self { zip, allowance, sheets, wants_calculation: false, redefined_formats };
        if let Some(what) = package.other_format() {
            return Err(format!("this is {what}").into());
        }
        package.check_parts()?;
        package.find_sheets()?;
        Ok(package)
    }

    fn other_format(&self) -> Option<&'static str> {
        let formats = [
            ("content.xml", "an OpenDocument file (.ods); save it as .xlsx"),
            ("xl/workbook.bin", "a binary workbook (.xlsb); save it as .xlsx"),
            ("index/document.iwa", "a file of Apple Numbers; export it as .xlsx"),
            ("word/document.xml", "a Word document; copy its table into a workbook"),
        ];
        let known = formats.into_iter().find_map(|(part, what)| self.index_of(part).map(|_| what));
        let is_plain = self.index_of("_rels/.rels").is_none();
        known.or(is_plain.then_some("a zip archive; unpack it, and import the file in it"))
    }

    fn index_of(&self, part: &str) -> Option<usize> {
        let wanted = part.to_ascii_lowercase();
        self.paths().position(|path| path == wanted)
    }

    fn paths(&self) -> impl Iterator<Item = String> {
        self.zip
            .file_names_raw()
            .map(|name| String::from_utf8_lossy(name).replace('\\', "/").to_ascii_lowercase())
    }

    /// Unpacks every part, because the sizes that an archive states may be false. This also verifies the checksums.
    fn check_parts(&mut self) -> Result<(), ImportError> {
        let mut left = self.allowance;
        let names: Vec<_> = self.zip.file_names_raw().map(<[u8]>::to_ascii_lowercase).collect();
        for (index, name) in names.iter().enumerate() {
            let limit =
                if name.ends_with(b"sharedstrings.xml") { left.min(LARGEST_SHARED_TEXT) } else { left };
            let part = self.zip.by_index(index).map_err(damaged)?;
            let size = io::copy(&mut part.take(limit + 1), &mut io::sink()).map_err(damaged)?;
            if size > limit {
                let limit = if limit < left { limit } else { self.allowance } / MIB;
                return Err(
                    format!("the workbook unpacks to more than {limit} MiB; save the sheet as CSV").into()
                );
            }
            left -= size;
            if name.ends_with(b"styles.xml") {
                self.check_styles(index)?;
            }
        }
        Ok(())
    }

    /// `calamine` copies a font's name and a number format into every style, and counts brackets in a byte.
    fn check_styles(&mut self, index: usize) -> Result<(), ImportError> {
        let (mut count, mut redefined) = (0, BTreeSet::new());
        self.visit(index, |tag, element| {
            let id = (tag == "numFmt").then(|| attribute(element, "numFmtId")?.parse::<u32>().ok());
            redefined.extend(id.flatten().filter(|id| *id < FIRST_CUSTOM_FORMAT));
            count += usize::from(matches!(tag, "xf" | "font" | "fill" | "border"));
            let text =
                attribute(element, if tag == "numFmt" { "formatCode" } else { "val" }).unwrap_or_default();
            match count > STYLES || text.len() > 1024 || text.matches('[').count() > 255 {
                true => Err(damaged("its styles are too large")),
                false => Ok(()),
            }
        })?;
        self.redefined_formats.extend(redefined);
        Ok(())
    }

    fn find_sheets(&mut self) -> Result<(), ImportError> {
        let links = self.links("", "")?;
        let main = links.into_values().find(|(kind, _)| kind.ends_with("/officeDocument"));
        let (_, workbook) = main.ok_or_else(|| damaged("it has no main part"))?;
        let (folder, name) = folder_and_name(&workbook);
        let mut links = self.links(folder, name)?;
        let (mut sheets, mut wants_calculation) = (HashMap::new(), false);
        let mut parts = BTreeSet::new();
        self.visit(self.part(&workbook)?, |tag, element| {
            wants_calculation |= tag == "calcPr" && is_set(element, "fullCalcOnLoad");
            if tag == "sheet" {
                let link = attribute(element, "id").and_then(|id| links.remove(&id));
                // With a part and a name of its own for each sheet, no part is read over and over.
                let link = link.filter(|(_, part)| parts.insert(part.to_ascii_lowercase()));
                let (_, part) = link.ok_or_else(|| damaged("a sheet has no part of its own"))?;
                if sheets.insert(attribute(element, "name").unwrap_or_default(), part).is_some() {
                    return Err(damaged("two sheets have the same name"));
                }
            }
            Ok(())
        })?;
        (self.sheets, self.wants_calculation) = (sheets, wants_calculation);
        Ok(())
    }

    /// The parts that a part refers to: for each id, the kind and the path.
    fn links(&mut self, folder: &str, name: &str) -> Result<HashMap<String, (String, String)>, ImportError> {
        let mut links = HashMap::new();
        self.visit(self.part(&format!("{folder}_rels/{name}.rels"))?, |_, element| {
            if let [Some(id), Some(kind), Some(target)] =
                ["Id", "Type", "Target"].map(|it| attribute(element, it))
            {
                let path =
                    target.strip_prefix('/').map_or_else(|| format!("{folder}{target}"), str::to_owned);
                links.insert(id, (kind, path));
            }
            Ok(())
        })?;
        Ok(links)
    }

    pub(super) fn layout(&mut self, sheet: &str) -> Result<SheetLayout, ImportError> {
        let part = self.sheets.get(sheet).ok_or_else(|| damaged("a sheet has no part"))?;
        let mut layout = SheetLayout::default();
        let (mut row, mut is_in_cell) = (0, false);
        self.visit(self.part(part)?, |tag, element| {
            match tag {
                "row" => {
                    row = attribute(element, "r").and_then(|it| it.parse().ok()).unwrap_or(row + 1);
                    if !(1..=ROWS).contains(&row) {
                        return Err(damaged("it has too many rows"));
                    }
                    layout.hidden_rows.extend(is_set(element, "hidden").then_some(row - 1));
                }
                "c" => layout.formulas.push(false),
                // Rules for validation and colours have formulas, too.
                "f" if is_in_cell => layout.formulas.last_mut().into_iter().for_each(|last| *last = true),
                _ => {}
            }
            is_in_cell = tag == "c";
            Ok(())
        })?;
        Ok(layout)
    }

    pub(super) fn total_rows(&mut self, sheet: &str) -> Result<TotalRows, ImportError> {
        let part = self.sheets.get(sheet).cloned().unwrap_or_default();
        let (folder, name) = folder_and_name(&part);
        let mut rows = TotalRows::default();
        if self.index_of(&format!("{folder}_rels/{name}.rels")).is_none() {
            return Ok(rows);
        }
        let links = self.links(folder, name)?.into_values().filter(|(kind, _)| kind.ends_with("/table"));
        let tables: BTreeSet<_> = links.map(|(_, path)| resolved(&path)).collect();
        let parts: Vec<_> = self.paths().enumerate().filter(|(_, path)| tables.contains(path)).collect();
        for (index, _) in parts {
            self.visit(index, |tag, element| {
                if tag == "table"
                    && attribute(element, "totalsRowCount").is_some_and(|count| count != "0")
                    && let Some((first, last)) = attribute(element, "ref").unwrap_or_default().split_once(':')
                    && let Some((first, last)) = position(first).zip(position(last))
                {
                    rows.0.insert((last.0, first.1), last.1);
                }
                Ok(())
            })?;
        }
        Ok(rows)
    }

    fn part(&self, path: &str) -> Result<usize, ImportError> {
        self.index_of(path).ok_or_else(|| damaged(format_args!("{path} is missing")))
    }

    /// Calls `each` with the name and the start of every XML element of a part.
    fn visit(
        &mut self,
        index: usize,
        mut each: impl FnMut(&str, &BytesStart<'_>) -> Result<(), ImportError>,
    ) -> Result<(), ImportError> {
        let part = self.zip.by_index(index).map_err(damaged)?;
        let mut xml = quick_xml::Reader::from_reader(BufReader::new(part));
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            match xml.read_event_into(&mut buffer).map_err(damaged)? {
                Event::Start(element) | Event::Empty(element) => {
                    each(element.local_name().as_ref(), &element)?;
                }
                Event::Eof => return Ok(()),
                _ => {}
            }
        }
    }
}

fn folder_and_name(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}

/// The path in lower case, and without `..`.
fn resolved(path: &str) -> String {
    let mut names = Vec::new();
    for name in path.split('/') {
        match name {
            ".." => _ = names.pop(),
            _ => names.push(name),
        }
    }
    names.join("/").to_ascii_lowercase()
}

fn attribute(element: &BytesStart<'_>, name: &str) -> Option<String> {
    let mut attributes = element.attributes();
    let found = attributes
        .with_checks(false)
        .map_while(Result::ok)
        .find(|it| it.key.local_name().as_ref() == name)?;
    Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
}

fn is_set(element: &BytesStart<'_>, name: &str) -> bool {
    matches!(attribute(element, name).as_deref(), Some("1" | "true"))
}
