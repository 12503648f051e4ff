//! The zip archive of a workbook. `calamine` trusts its sizes, and does not tell which rows are hidden or totals.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::Display;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::ops::ControlFlow;

use quick_xml::XmlVersion;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::layout::SheetLayout;
use super::modules::linked_copy;
use super::sums::position;
use crate::limits::FileLimits;
use crate::source::{ImportError, quoted};

const MIB: u64 = 1 << 20;
/// Real workbooks shrink to about a tenth.
const LARGEST_RATIO: u64 = 100;
/// `calamine` keeps all parts but the sheets in memory.
const LARGEST_SHARED_TEXT: u64 = 256 * MIB;
/// The XML readers keep a whole tag or text in memory. A cell holds only 32,767 characters.
const LONGEST_EVENT: u64 = 16 * MIB;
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
    /// The index of each part, by its path in lower case.
    indexes: HashMap<String, usize>,
    limits: FileLimits,
    /// How many bytes the file may unpack to.
    pub(super) allowance: u64,
    /// Without the sheets for charts, dialogs and macros.
    pub(super) sheets: Vec<WorksheetPart>,
    /// The part with the workbook's links, if it lacks one for a former module of macros.
    incomplete_links: Option<usize>,
    /// Whether the program that wrote the file asks for all formulas to be calculated.
    pub(super) wants_calculation: bool,
    /// The ids of the built-in number formats for which the file gives a code.
    pub(super) redefined_formats: BTreeSet<u32>,
}

#[derive(Clone)]
pub(super) struct WorksheetPart {
    pub(super) name: String,
    pub(super) is_hidden: bool,
    path: String,
}

/// The total rows of a sheet's tables: each one's row and first column, with its last column.
#[derive(Default)]
pub(super) struct TotalRows(BTreeMap<(u32, u32), u32>);

impl TotalRows {
    pub(super) fn contains(&self, (row, column): (u32, u32)) -> bool {
        self.0.range((row, 0)..=(row, column)).next_back().is_some_and(|(_, last)| column <= *last)
    }
}

impl<R: Read + Seek> WorkbookPackage<R> {
    /// Unpacks only the list of sheets, so that a workbook beyond the limits is refused quickly.
    pub(super) fn open(mut file: R, limits: FileLimits) -> Result<Self, ImportError> {
        let plausible = 32 * MIB + file.seek(SeekFrom::End(0))?.saturating_mul(LARGEST_RATIO);
        let zip = ZipArchive::new(file).map_err(damaged)?;
        let paths = zip
            .file_names_raw()
            .map(|name| String::from_utf8_lossy(name).replace('\\', "/").to_ascii_lowercase());
        let indexes = paths.zip(0..).collect();
        let mut package = Self {
            zip,
            indexes,
            limits,
            allowance: plausible.min(limits.bytes.saturating_mul(4)),
            sheets: Vec::new(),
            incomplete_links: None,
            wants_calculation: false,
            redefined_formats: BTreeSet::new(),
        };
        if let Some(what) = package.other_format() {
            return Err(format!("this is {what}").into());
        }
        package.check_sizes()?;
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
        self.indexes.get(&part.to_ascii_lowercase()).copied()
    }

    /// The sizes that the archive states are binding: `zip` fails as soon as a part unpacks to more.
    fn check_sizes(&self) -> Result<(), ImportError> {
        let too_large = |limit: u64| -> ImportError {
            format!("the workbook unpacks to more than {} MiB; save the sheet as CSV", limit / MIB).into()
        };
        let largest_shared_text = LARGEST_SHARED_TEXT.min(self.limits.bytes);
        let mut left = self.allowance;
        for (index, name) in self.zip.file_names_raw().enumerate() {
            let size = self.zip.by_index_data(index).map_err(damaged)?.size();
            left = left.checked_sub(size).ok_or_else(|| too_large(self.allowance))?;
            if size > largest_shared_text && name.to_ascii_lowercase().ends_with(b"sharedstrings.xml") {
                return Err(too_large(largest_shared_text));
            }
        }
        Ok(())
    }

    /// Must pass before `calamine` opens the file. Unpacks every part, which verifies the checksums.
    pub(super) fn check_parts(&mut self) -> Result<(), ImportError> {
        let names: Vec<_> = self.zip.file_names_raw().map(<[u8]>::to_ascii_lowercase).collect();
        for (index, name) in names.iter().enumerate() {
            let size = io::copy(&mut self.zip.by_index(index).map_err(damaged)?, &mut io::sink())
                .map_err(damaged)?;
            if name.ends_with(b"styles.xml") {
                self.check_styles(index)?;
            } else if name.ends_with(b"sharedstrings.xml") {
                self.check_shared_texts(index, size)?;
            }
        }
        Ok(())
    }

    /// A short text takes several times as much memory in `calamine` as in its part.
    fn check_shared_texts(&mut self, index: usize, size: u64) -> Result<(), ImportError> {
        let most = self.limits.bytes / 32;
        if size / "<si/>".len() as u64 <= most {
            return Ok(());
        }
        let mut count = 0;
        self.visit(index, |tag, _| {
            count += u64::from(tag == "si");
            if count > most {
                return Err(format!("the workbook has more than {most} texts; save the sheet as CSV").into());
            }
            Ok(())
        })
    }

    /// The file that `calamine` must read instead, if it would refuse this one for a former module of macros.
    pub(super) fn repaired_copy(&mut self) -> io::Result<Option<File>> {
        let Some(links) = self.incomplete_links else { return Ok(None) };
        Ok(Some(linked_copy(&mut self.zip, links)?))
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
        let (mut sheets, mut wants_calculation, mut has_module) = (Vec::new(), false, false);
        let (mut names, mut paths) = (BTreeSet::new(), BTreeSet::new());
        self.visit(self.part(&workbook)?, |tag, element| {
            wants_calculation |= tag == "calcPr" && is_set(element, "fullCalcOnLoad");
            if tag != "sheet" {
                return Ok(());
            }
            let [name, id, state] =
                ["name", "id", "state"].map(|key| attribute(element, key).unwrap_or_default());
            let is_hidden = matches!(state.as_str(), "hidden" | "veryHidden");
            // With a part and a name of its own for each sheet, no part is read over and over.
            if !names.insert(name.clone()) {
                return Err(damaged("two sheets have the same name"));
            }
            if id.is_empty() && is_hidden {
                has_module = true;
                return Ok(());
            }
            let link = links.remove(&id).filter(|(_, path)| paths.insert(path.to_ascii_lowercase()));
            let (kind, path) = link.ok_or_else(|| damaged("a sheet has no part of its own"))?;
            if kind.ends_with("/worksheet") {
                sheets.push(WorksheetPart { name, is_hidden, path });
            }
            Ok(())
        })?;
        (self.sheets, self.wants_calculation) = (sheets, wants_calculation);
        if has_module {
            self.incomplete_links = self.index_of(&format!("{folder}_rels/{name}.rels"));
        }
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

    pub(super) fn has_data(&mut self, sheet: &WorksheetPart) -> Result<bool, ImportError> {
        let mut layout = SheetLayout::default();
        self.scan(self.part(&sheet.path)?, |event| {
            layout.add(event)?;
            Ok(if layout.has_found_data() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })?;
        Ok(layout.has_found_data())
    }

    /// Fails at the first row beyond the limit.
    pub(super) fn layout(&mut self, sheet: &WorksheetPart) -> Result<SheetLayout, ImportError> {
        let (mut layout, limits) = (SheetLayout::default(), self.limits);
        self.scan(self.part(&sheet.path)?, |event| {
            layout.add(event)?;
            limits.check_rows(layout.filled_rows)?;
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(layout)
    }

    pub(super) fn total_rows(&mut self, sheet: &WorksheetPart) -> Result<TotalRows, ImportError> {
        let (folder, name) = folder_and_name(&sheet.path);
        let mut rows = TotalRows::default();
        if self.index_of(&format!("{folder}_rels/{name}.rels")).is_none() {
            return Ok(rows);
        }
        let links = self.links(folder, name)?.into_values().filter(|(kind, _)| kind.ends_with("/table"));
        let tables: BTreeSet<_> = links.filter_map(|(_, path)| self.index_of(&resolved(&path))).collect();
        for index in tables {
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
        self.scan(index, |event| {
            if let Event::Start(element) | Event::Empty(element) = event {
                each(element.local_name().as_ref(), element)?;
            }
            Ok(ControlFlow::Continue(()))
        })
    }

    /// Calls `each` with the XML events of a part, until it breaks.
    fn scan(
        &mut self,
        index: usize,
        mut each: impl FnMut(&Event<'_>) -> Result<ControlFlow<()>, ImportError>,
    ) -> Result<(), ImportError> {
        let part = self.zip.by_index(index).map_err(damaged)?;
        let mut xml = quick_xml::Reader::from_reader(BufReader::new(part).take(LONGEST_EVENT));
        let mut buffer = Vec::new();
        loop {
            buffer.clear();
            xml.get_mut().set_limit(LONGEST_EVENT);
            let event = xml.read_event_into(&mut buffer).map_err(damaged)?;
            if xml.get_ref().limit() == 0 {
                return Err(damaged("it has a text that is too long"));
            }
            if matches!(event, Event::Eof) || each(&event)?.is_break() {
                return Ok(());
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

pub(super) fn attribute(element: &BytesStart<'_>, name: &str) -> Option<String> {
    let mut attributes = element.attributes();
    let found = attributes
        .with_checks(false)
        .map_while(Result::ok)
        .find(|it| it.key.local_name().as_ref() == name)?;
    Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
}

pub(super) fn is_set(element: &BytesStart<'_>, name: &str) -> bool {
    matches!(attribute(element, name).as_deref(), Some("1" | "true"))
}
