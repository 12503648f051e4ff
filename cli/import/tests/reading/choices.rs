//! Each choice that a refusal offers makes the command succeed, with the reading that it names.

use crate::assert_says;
use crate::command::Target::{self, Container, Create, Payments};

/// `readings` has each choice, with its result.
#[track_caller]
fn assert_offers(target: Target<'_>, file: &str, words: &str, readings: &[(&str, &str)]) {
    let refusal = target.refusal(file, &[]);
    assert_says(&refusal.reason, words);
    assert_eq!(refusal.choices.len(), readings.len(), "{refusal:?}");
    for (choice, (expected_choice, rows)) in refusal.choices.iter().zip(readings) {
        assert_eq!(choice.join(" "), *expected_choice);
        let flags: Vec<_> = choice.iter().map(String::as_str).collect();
        assert_eq!(target.read(file, &flags).as_deref(), Ok(*rows), "with {flags:?}");
    }
}

#[test]
fn the_choices_for_the_layout_of_a_file() {
    assert_offers(
        Create,
        "Acme Ltd,Draft\nName,City\nAnna,Bonn\n",
        "the header may be line 1 or line 2",
        &[
            ("--header-line 1", "row_no LONG key; acme_ltd STRING; draft STRING\n1|Name|City\n2|Anna|Bonn"),
            ("--header-line 2", "row_no LONG key; name STRING; city STRING\n1|Anna|Bonn"),
        ],
    );
    assert_offers(
        Container("code STRING; name STRING"),
        "a,Leeds\ncode,name\nd,York\n",
        "line 1 could be a row",
        &[("--header-line 2", "d|York")],
    );
    assert_offers(
        Create,
        "alpha,beta;gamma\nd,e;f\n",
        "may have commas between its cells instead",
        &[
            ("--separator semicolon", "row_no LONG key; alpha_beta STRING; gamma STRING\n1|d,e|f"),
            ("--separator comma", "row_no LONG key; alpha STRING; beta_gamma STRING\n1|d|e;f"),
        ],
    );
    assert_offers(
        Create,
        "alpha~beta\nRent~850\nPay~10\n",
        "every line has the sign ~",
        &[
            ("--separator ~", "row_no LONG key; alpha STRING; beta LONG\n1|Rent|850\n2|Pay|10"),
            ("--separator comma", "row_no LONG key; alpha_beta STRING\n1|Rent~850\n2|Pay~10"),
        ],
    );
    assert_offers(
        Container("id STRING; note STRING; who STRING"),
        "id,note,who\nb,\",me\nc,\",you\n",
        "a quote in line 2 joins several rows",
        &[("--multiline-cells", "b|,me\nc,|you")],
    );
}

#[test]
fn the_choices_for_the_notation_of_a_column() {
    assert_offers(
        Container("id LONG; qty DOUBLE"),
        "id,qty\n1,\"19,582\"\n",
        "\"19,582\" in line 2 can be read in two ways, as 19582 or 19.582",
        &[("--decimal comma", "1|19.582"), ("--decimal point", "1|19582.0")],
    );
    assert_offers(
        Container("id LONG; day TIMESTAMP"),
        "id,day\n1,01/02/2024\n",
        "\"01/02/2024\" in line 2 can be read in two ways",
        &[("--dates dmy", "1|2024-02-01T00:00:00.000Z"), ("--dates mdy", "1|2024-01-02T00:00:00.000Z")],
    );
    assert_offers(
        Create,
        "id,date\n1,45322\n",
        "\"45322\" in line 2 may be a time",
        &[("--notation date=excel", "id LONG key; date TIMESTAMP\n1|2024-01-31T00:00:00.000Z")],
    );
}

#[test]
fn the_choices_for_the_type_of_a_column() {
    assert_offers(
        Create,
        "id,qty\n1,5\n2,N/A\n3,-\n",
        "except for \"N/A\" in line 3",
        &[
            ("--null - --null N/A", "id LONG key; qty LONG\n1|5\n2\n3"),
            ("--type qty=STRING", "id LONG key; qty STRING\n1|5\n2|N/A\n3|-"),
        ],
    );
    assert_offers(
        Create,
        "id,price\n1,5.50\n2,on request\n",
        "except for \"on request\" in line 3",
        &[("--type price=STRING", "id LONG key; price STRING\n1|5.50\n2|on request")],
    );
    assert_offers(
        Create,
        "id,rate\n1,5%\n",
        "\"5%\" in line 2 has a unit",
        &[("--type rate=STRING", "id LONG key; rate STRING\n1|5%")],
    );
    assert_offers(
        Create,
        "id;net\n1;000123,45\n",
        "may be a code or a number",
        &[
            ("--type net=STRING", "id LONG key; net STRING\n1|000123,45"),
            ("--type net=DECIMAL(18,2)", "id LONG key; net DECIMAL(18,2)\n1|123.45"),
        ],
    );
}

#[test]
fn the_choices_for_the_columns_of_payments() {
    assert_offers(
        Payments,
        "Payee,Account,Amount,Invoice,Note\nanna,a,5,R-1,x\n",
        "the payee may be in the column \"Payee\" or \"Account\"",
        &[
            ("--map Payee=to --ignore Account --ignore Note", "anna 5 R-1"),
            ("--map Account=to --ignore Payee --ignore Note", "a 5 R-1"),
        ],
    );
    assert_offers(
        Payments,
        "to;amount;amount;id\na;5;7;R-1\n",
        "two columns have the heading \"amount\"",
        &[("--map B:B=amount --ignore C:C", "a 5 R-1"), ("--map C:C=amount --ignore B:B", "a 7 R-1")],
    );
}
