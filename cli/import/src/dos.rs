//! The code pages of DOS, which `encoding_rs` lacks. Excel still offers them as "CSV (MS-DOS)".

use std::io::{self, Cursor, Read};

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct DosPage {
    pub(crate) name: &'static str,
    /// The characters of the bytes from 0x80 on.
    upper_half: &'static str,
}

/// Western European, American and Central European.
pub(crate) static DOS_PAGES: [DosPage; 3] = [
    DosPage {
        name: "cp850",
        upper_half: "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐\
         └┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{ad}±‗¾¶§÷¸°¨·¹³²■\u{a0}",
    },
    DosPage {
        name: "cp437",
        upper_half: "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐\
         └┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u{a0}",
    },
    DosPage {
        name: "cp852",
        upper_half: "ÇüéâäůćçłëŐőîŹÄĆÉĹĺôöĽľŚśÖÜŤťŁ×čáíóúĄąŽžĘę¬źČş«»░▒▓│┤ÁÂĚŞ╣║╗╝Żż┐\
         └┴┬├─┼Ăă╚╔╩╦╠═╬¤đĐĎËďŇÍÎě┘┌█▄ŢŮ▀ÓßÔŃńňŠšŔÚŕŰýÝţ´\u{ad}˝˛ˇ˘§÷¸°¨˙űŘř■\u{a0}",
    },
];

impl DosPage {
    /// Accepts `850`, `cp850`, `ibm850` and the like.
    pub(crate) fn named(label: &str) -> Option<&'static Self> {
        let number = label.trim_start_matches(|it: char| !it.is_ascii_digit());
        DOS_PAGES.iter().find(|page| page.name.strip_prefix("cp") == Some(number))
    }

    pub(crate) fn decode(&self, file: impl Read) -> impl Read {
        let characters = (0..0x80).map(char::from).chain(self.upper_half.chars()).collect();
        DosReader { file, characters, decoded: Cursor::default() }
    }
}

struct DosReader<R> {
    file: R,
    characters: Vec<char>,
    decoded: Cursor<String>,
}

impl<R: Read> Read for DosReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.decoded.position() == self.decoded.get_ref().len() as u64 {
            let length = self.file.read(buffer)?;
            let text = buffer[..length].iter().map(|byte| self.characters[usize::from(*byte)]);
            self.decoded = Cursor::new(text.collect());
        }
        self.decoded.read(buffer)
    }
}
