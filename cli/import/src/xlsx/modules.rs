//! Makes a workbook readable that still lists its former modules of macros as sheets.
//!
//! Excel writes each as `<sheet name="Module1" state="veryHidden" r:id=""/>`, without a part. `calamine` refuses the
//! whole workbook unless every sheet's id has a link.

use std::fs::File;
use std::io::{Read, Seek, Write as _};

use zip::result::ZipResult;
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

/// Declares the sheets without an id to be macro sheets, which are never read.
const LINK: &str = r#"<Relationship Id="" Type="http://schemas.microsoft.com/office/2006/relationships/xlMacrosheet" Target=""/>"#;

/// A temporary copy of the archive that has [`LINK`] in the part with the index `links`. The other parts stay packed.
pub(super) fn linked_copy(zip: &mut ZipArchive<impl Read + Seek>, links: usize) -> ZipResult<File> {
    let mut copy = ZipWriter::new(tempfile::tempfile()?);
    for index in (0..zip.len()).filter(|index| *index != links) {
        copy.raw_copy_file(zip.by_index_raw(index)?)?;
    }
    let mut part = zip.by_index(links)?;
    let mut xml = String::new();
    part.read_to_string(&mut xml)?;
    xml.insert_str(xml.rfind("</").unwrap_or_default(), LINK);
    copy.start_file(String::from_utf8_lossy(part.name_raw()), SimpleFileOptions::default())?;
    copy.write_all(xml.as_bytes())?;
    let mut file = copy.finish()?;
    file.rewind()?;
    Ok(file)
}
