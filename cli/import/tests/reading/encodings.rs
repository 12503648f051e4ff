//! Code pages: Western text is read without a flag, and all other text needs one.

use encoding_rs::Encoding;
use import::CsvOptions;
use txfamilies::container::ColumnType;

use crate::{assert_says, read};

fn file(bytes: &[u8]) -> Vec<u8> {
    [b"id;the_value\r\n1;", bytes, b"\r\n"].concat()
}

fn encoded(encoding: &str, text: &str) -> Vec<u8> {
    let (bytes, _, has_gaps) = Encoding::for_label(encoding.as_bytes()).unwrap().encode(text);
    assert!(!has_gaps, "{text} in {encoding}");
    file(&bytes)
}

fn strings(file: &[u8], encoding: Option<&str>) -> String {
    let encoding = encoding.map(|name| name.parse().unwrap());
    read(ColumnType::String, file, &CsvOptions { encoding, ..CsvOptions::default() })
}

#[test]
fn one_western_word_is_enough() {
    let texts = "Müller|Größe|Straße|ÄRZTE|GRÖSSE|Öl|„Süd“|5 m³|20 °C|§ 12|Köln–Bonn|12,50 €|£5|Genève|à Noël|cœur|\
        créée|l’été|« août »|Besançon|fête|Muñoz|Ñandú|¿Qué?|Nº 5|1ª|Ibáñez|São João|informações|maçã|você|città|caffè|\
        così|però|Tromsø|Ærø|Færøerne|Åre|Malmö|Hämeenlinna|pääkäyttäjä|Škoda|Acme™|it—and|“ok”|5 µg|½|äöüß|ÆØÅ|\
        pyöreä|pieniä|Diät|Umeå|Llorenç|lunedì|æble|üppig";
    for text in texts.split('|') {
        assert_eq!(strings(&encoded("windows-1252", text), None), format!("1|{text}"));
    }
}

#[test]
fn other_code_pages_stop_and_show_the_right_reading() {
    for (encoding, texts) in [
        ("shift_jis", "東京都|株式会社やまだ|テスト"),
        ("euc-jp", "東京都の会社です"),
        ("iso-2022-jp", "東京都"),
        ("gbk", "北京市朝阳区"),
        ("big5", "臺北市信義區"),
        ("euc-kr", "서울특별시"),
        ("windows-1251", "Москва|Иванов Пётр"),
        ("koi8-u", "Москва столица"),
        ("ibm866", "Москва столица"),
        ("windows-1253", "Θεσσαλονίκη"),
        (
            "windows-1250",
            "Łódź|Gdańsk|Wałęsa|Częstochowa|Dvořák|Plzeň|Kučera|Němec|Győr|Petrović|Bacău|Poreč|100 Kč",
        ),
        ("windows-1254", "İstanbul|Şafak|Şişli|Yılmaz Çağrı"),
        ("macintosh", "Müller|Köln|Genève|España"),
    ] {
        for text in texts.split('|') {
            let file = encoded(encoding, text);
            assert_says(&strings(&file, None), &format!("--encoding {encoding:<13} \"1;{text}\""));
            assert_eq!(strings(&file, Some(encoding)), format!("1|{text}"));
        }
    }
}

#[test]
fn the_code_pages_of_dos_can_be_named() {
    for (encoding, bytes, text) in [
        ("cp850", &b"K\x94ln"[..], "Köln"),
        ("cp850", b"M\x81ller", "Müller"),
        ("cp850", b"Stra\xe1e", "Straße"),
        ("cp850", b"Soci\x82t\x82", "Société"),
        ("cp850", b"S\xc6o Paulo", "São Paulo"),
        ("cp852", b"\x9d\xa2d\xab", "Łódź"),
        ("cp852", b"Lubo\xe4", "Luboń"),
        ("cp852", b"Kami\xe4ski", "Kamiński"),
        ("cp850", b"Nov\xa0k", "Novák"),
        ("cp850", b"Svobodov\xa0", "Svobodová"),
        ("cp852", b"Chud\xec", "Chudý"),
        ("cp852", b"\xe6vec", "Švec"),
        ("cp850", b"\xe0scar", "Óscar"),
        ("cp850", b"Citt\x85", "Città"),
        ("cp850", b"Niccol\x95", "Niccolò"),
        ("cp850", b"Sim\xe4es", "Simões"),
        ("cp852", b"Plze\xe5", "Plzeň"),
        ("cp852", b"Milo\xe7", "Miloš"),
        ("cp852", b"Novotn\xec", "Novotný"),
        ("cp852", b"\xe6koda", "Škoda"),
    ] {
        assert_says(&strings(&file(bytes), None), &format!("--encoding {encoding:<13} \"1;{text}\""));
        assert_eq!(strings(&file(bytes), Some(encoding)), format!("1|{text}"));
    }
    assert_eq!(strings(&file(b"\x9b\xe0\xff"), Some("IBM437")), "1|¢α\u{a0}");
}

#[test]
fn a_guessed_code_page_shows_a_line() {
    let file = [b"id;city\n", &b"1;Bonn\n".repeat(20_000)[..], b"2;K\xf6ln\n"].concat();
    let file = import::TableFile::open(std::io::Cursor::new(file), &CsvOptions::default()).unwrap();
    assert_says(&file.notes().join("\n"), "as windows-1252: \"2;Köln\"; if that is garbled, add --encoding");
}

#[test]
fn other_formats_are_named_with_the_next_step() {
    for (start, words) in [
        (&b"PAR1\x15\x04"[..], "a Parquet file; convert it"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1", "save it as .xlsx without a password"),
        (b"\x1f\x8b\x08", "gunzip"),
        (b"%PDF-1.7", "a PDF document"),
        (b"\n<HTML><table>", "HTML or XML"),
        (b"\x89PNG\r\n\x1a\n\0\0\xff", "not a text file"),
    ] {
        assert_says(&strings(start, None), words);
    }
}
