//! Codes and ids that consist of digits keep their spelling.

use import::other_spellings;

use crate::assert_says;
use crate::command::Target::{Container, Create, Payments};

#[test]
fn a_likely_code_is_a_string_before_any_cell_has_a_leading_zero() {
    for heading in ["zip", "Postal code", "postalCode", "PLZ", "Account number", "Phone"] {
        let created = Create.read(format!("id,{heading}\n1,50667\n2,80331\n"), &[]).unwrap();
        assert!(created.ends_with(" STRING\n1|50667\n2|80331"), "{created}");
    }
}

#[test]
fn a_column_of_numbers_drops_leading_zeros_only_on_request() {
    let file = "id,area\n1,50667\n2,01067\n";
    let words = "\"01067\" in line 3 would lose its leading zeros";
    for (columns, rows) in [
        ("id LONG; area LONG", "1|50667\n2|1067"),
        ("id LONG; area DOUBLE", "1|50667.0\n2|1067.0"),
        ("id LONG; area DECIMAL(18,2)", "1|50667.00\n2|1067.00"),
    ] {
        Container(columns).assert_resolved(file, words, &["--drop-zeros area"], rows);
    }
    let areas = Container("id LONG; area LONG");
    assert_says(&areas.refusal(file, &["--rejects"]).reason, "line 3, area: \"01067\" would lose");
    assert_eq!(
        areas.refusal("id,area\n007,01067\n", &["--drop-zeros", "id"]).choices,
        [["--drop-zeros", "area"]]
    );
    assert_says(&areas.refusal(file, &["--drop-zeros", "aera"]).reason, "there is no column aera");
    assert_eq!(Container("id LONG; rate DOUBLE").read("id,rate\n0,0.05\n", &[]).unwrap(), "0|0.05");
}

#[test]
fn one_code_with_a_letter_makes_the_whole_column_a_string() {
    let supplier = |id: u32| if id == 290 { "D42190".to_owned() } else { (400_000 + id).to_string() };
    let lines: Vec<_> = (1..=300).map(|id| format!("{id},{}", supplier(id))).collect();
    let lines = lines.join("\n");
    for flags in [&[][..], &["--rejects"]] {
        assert_eq!(
            Create.read(format!("id,supplier\n{lines}"), flags).unwrap(),
            format!("id LONG key; supplier STRING\n{}", lines.replace(',', "|"))
        );
    }
    assert_says(
        &Create.refusal(format!("id,amount\n{lines}"), &[]).reason,
        "except for \"D42190\" in line 291",
    );
}

#[test]
fn the_spellings_of_a_number_include_each_other() {
    for spellings in [
        &["123", "0123", "000123", "00000000000000000123", "123.0", "123.00", "+123"][..],
        &["0", "00", "000000"],
        &["2027.1", "2027.10", "2027.100"],
    ] {
        for id in spellings {
            let others = other_spellings(id);
            for spelling in spellings {
                assert_eq!(
                    others.iter().any(|other| other == spelling),
                    spelling != id,
                    "{spelling} for {id}"
                );
            }
            let number: f64 = id.parse().unwrap();
            assert!(others.iter().all(|other| other.parse::<f64>() == Ok(number)), "{id}: {others:?}");
        }
    }
    for (id, earlier) in [("2027,1", "2027,10"), ("4,500", "4500"), ("4.500", "4500")] {
        assert!(other_spellings(id).contains(&earlier.to_owned()), "{id}");
    }
    for id in ["", "R-0123", "0123a", "-5", "1 000", "1.2.3", "12.", ".5", "１２３"] {
        assert!(other_spellings(id).is_empty(), "{id}");
    }
}

#[test]
fn long_ids_that_a_spreadsheet_has_rounded_are_refused() {
    let list = |second: &str| format!("to;amount;id\na;5;1234567890123450\nb;7;{second}\n");
    assert_says(
        &Payments.refusal(list("1234567890123460"), &[]).reason,
        "line 2: the transfer id \"1234567890123450\" may",
    );
    assert_eq!(
        Payments.read(list("1234567890123451"), &[]).unwrap(),
        "a 5 1234567890123450\nb 7 1234567890123451"
    );
}

#[test]
fn a_list_cannot_have_one_number_in_two_spellings() {
    let refusal = Payments.refusal("to;amount;id\na;5;000123\nb;7;123\n", &[]);
    assert_says(
        &refusal.reason,
        "line 3: the transfer id \"123\" is the same number as \"000123\" in line 2",
    );
    assert_eq!(Payments.read("to;amount;id\na;5;R-0123\nb;7;R-123\n", &[]).unwrap(), "a 5 R-0123\nb 7 R-123");
}
