//! A total that the file does not declare stops the command, whatever its label. An ordinary line does not.

use crate::assert_says;
use crate::command::Target::{self, Container, Create, Payments};

const SALES: Target<'static> = Container("region STRING; units LONG; revenue DECIMAL(18,2)");
const HEADER: &str = "region,units,revenue";
const LINES: &str = "North,12,100.10\nSouth,30,200.20\nEast,7,50.05";
const ROWS: &str = "North|12|100.10\nSouth|30|200.20\nEast|7|50.05";
const CREATED: &str = "row_no LONG key; region STRING; units LONG; revenue DECIMAL(18,2)\n\
    1|North|12|100.10\n2|South|30|200.20\n3|East|7|50.05";
const CHOICES: [&str; 2] = ["--totals skip", "--totals keep"];

#[test]
fn a_line_of_sums_is_refused_below_and_above_its_lines() {
    for label in ["Total", "All regions", "Toplam", "Összesen", "Σύνολο", "المجموع", "xqzt", ""]
    {
        let below = format!("{HEADER}\n{LINES}\n{label},49,350.35\n");
        let above = format!("{HEADER}\n{label},49,350.35\n{LINES}\n");
        for (file, words) in [(below, "line 5: this is a total"), (above, "line 2: this is a total")] {
            SALES.assert_resolved(&file, words, &CHOICES, ROWS);
            Create.assert_resolved(&file, words, &CHOICES, CREATED);
            assert_says(&Create.read(&file, &["--totals", "keep"]).unwrap(), "|49|350.35");
        }
    }
    let small = "name,qty\na,1\nb,2\nc,4\nToplam,7";
    Container("name STRING; qty LONG").assert_resolved(
        small,
        "line 5: this is a total",
        &CHOICES,
        "a|1\nb|2\nc|4",
    );
}

#[test]
fn a_total_need_not_be_exact() {
    for total in
        ["Total,,350.36", "Total sales,,350.34", "Toplam,49,350.36", "Total,50,999.00", "Toplam,49,116.78"]
    {
        SALES.assert_resolved(
            format!("{HEADER}\n{LINES}\n{total}\n"),
            "line 5: this is a total",
            &CHOICES,
            ROWS,
        );
    }
}

#[test]
fn the_label_of_a_total_decides_neither_a_type_nor_the_key() {
    Create.assert_resolved(
        "id,amount\n1,100.10\n2,200.20\n3,50.05\nToplam,350.35\n",
        "line 5: this is a total",
        &CHOICES,
        "id LONG key; amount DECIMAL(18,2)\n1|100.10\n2|200.20\n3|50.05",
    );
}

#[test]
fn with_rejects_a_total_is_a_bad_line() {
    let refusal = SALES.refusal(format!("{HEADER}\n{LINES}\nToplam,49,350.35\n"), &["--rejects"]);
    assert!(
        refusal.reason.starts_with("line 5: this is a total") && refusal.choices.is_empty(),
        "{refusal:?}"
    );
}

#[test]
fn a_row_that_is_only_labelled_as_a_total_cannot_be_skipped() {
    let file = format!("{HEADER}\nWest,1,5.00\nTotal,3,20.00\n{LINES}\n");
    let rows = format!("West|1|5.00\nTotal|3|20.00\n{ROWS}");
    SALES.assert_resolved(file, "line 3: this is labelled as a total", &["--totals keep"], &rows);
}

#[test]
fn a_row_that_may_be_no_total_is_never_skipped() {
    for lines in [
        "Shell,500\nTotal Energies,500\nBP,20\nTotal,1020",
        "Shell,500\nBP,20\nAir Total,77",
        "a,10.25\nb,20.50\nc,30.10\nd,60.85\ne,5\nf,7\nTotal,133.70",
    ] {
        let file = format!("supplier,amount\n{lines}");
        let refusal = Container("supplier STRING; amount DOUBLE").refusal(file, &["--totals", "skip"]);
        assert_eq!(refusal.choices, [["--totals", "keep"]], "{refusal:?}");
    }
}

#[test]
fn subtotals_short_lists_and_notes_are_found_too() {
    let costs = Container("row_no LONG; team STRING; name STRING; cost DOUBLE");
    for (extra, words) in [
        (",All staff,30.75", "line 4: this is a total"),
        ("North,Total,30.75", "line 4: this is a total"),
        ("\nPrepared by Jo,,", "line 5: this is a note"),
        ("\nPrepared by Jo", "line 5: this is a note"),
    ] {
        let file = format!("team,name,cost\nNorth,a,10.50\nNorth,b,20.25\n{extra}\n");
        costs.assert_resolved(file, words, &CHOICES, "1|North|a|10.5\n2|North|b|20.25");
    }
}

#[test]
fn a_list_of_payments_neither_pays_a_total_nor_drops_a_payment() {
    for (lines, words) in [
        ("a.pub,10,x1\na.pub,20,x2\na.pub,30,Subtotal\nb.pub,4,x3", "line 4: this may be a total"),
        ("a.pub,10,x1\na.pub,20,x2\na.pub,5,x3\na.pub,35,Toplam", "line 5: this may be a total"),
        ("a.pub,10,x1\n,10,\nb.pub,5,x2", "line 3: the payee is missing"),
        ("a.pub,10,x1\nb.pub,20,x2\nAll,30,", "line 4: this looks like the total"),
    ] {
        assert_says(&Payments.refusal(format!("to,amount,id\n{lines}"), &[]).reason, words);
    }
    for above in ["a.pub,\"1,000\",x0", "a.pub,5,"] {
        let refusal = Payments.refusal(format!("{above}\nto,amount,id\na.pub,10,x1"), &[]);
        assert_says(&refusal.reason, "line 1: this could be a payment");
    }
}

#[test]
fn ordinary_lines_are_not_taken_for_totals() {
    for lines in [
        "a,10\nb,25\nc,40\nTotal SA,20",
        "Total SA,20\na,10\nb,25\nc,40",
        "a,10\nTotal Security Ltd,25\nTotalEnergies,40",
        "a,100\nb,100\nc,100\nd,300\ne,100",
        "a,10\nb,20\nc,30",
        "a,100\nb,100\nc,100\nd,100",
    ] {
        let rows = Container("supplier STRING; amount LONG").read(format!("supplier,amount\n{lines}"), &[]);
        assert_eq!(rows, Ok(lines.replace(',', "|")));
        let list: Vec<_> = lines.lines().enumerate().map(|(at, line)| format!("{line},R-{at}")).collect();
        let list = list.join("\n");
        assert_eq!(Payments.read(format!("to,amount,id\n{list}"), &[]), Ok(list.replace(',', " ")));
    }
    for lines in ["a,0\nb,0\nc,0\nd,0", "a,50\nb,-20\nc,-30\nd,0"] {
        let rows = Container("account STRING; change LONG").read(format!("account,change\n{lines}"), &[]);
        assert_eq!(rows, Ok(lines.replace(',', "|")));
    }
}

#[test]
fn the_id_3_is_not_the_total_of_the_ids_1_and_2() {
    assert_eq!(
        Create.read("id,name,town\n1,Anna,Bonn\n2,Ben,Rom\n3,Cem,\n", &[]).as_deref(),
        Ok("id LONG key; name STRING; town STRING\n1|Anna|Bonn\n2|Ben|Rom\n3|Cem")
    );
}

#[test]
fn a_total_with_an_unknown_label_is_not_paid() {
    const PAID: &str = "a 100 R-1\nb 200 R-2\nc 50 R-3";
    let list = |last: &str| format!("to,amount,id\na,100,R-1\nb,200,R-2\nc,50,R-3\n{last}\n");
    for verified in ["Total,350,", ",350,"] {
        assert_eq!(Payments.read(list(verified), &[]).unwrap(), PAID);
    }
    for total in ["Toplam,350,", "All staff,350,", ",350,Toplam"] {
        let reason = Payments.refusal(list(total), &[]).reason;
        assert!(reason.starts_with("line 5: ") && reason.contains("--totals skip"), "{total}: {reason}");
        assert_eq!(Payments.read(list(total), &["--totals", "skip"]).unwrap(), PAID);
    }
    let with_id = list("Toplam,350,R-4");
    assert_says(&Payments.refusal(&with_id, &[]).reason, "line 5: this may be a total");
    assert_eq!(Payments.read(&with_id, &["--totals", "keep"]).unwrap(), format!("{PAID}\nToplam 350 R-4"));
}
