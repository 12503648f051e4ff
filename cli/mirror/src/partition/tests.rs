use super::PartitionPlan;

/// Parses a configuration that is written with spaces in place of newlines.
fn parse(words: &str) -> Result<PartitionPlan, String> {
    PartitionPlan::parse(&words.replace(' ', "\n")).map_err(|error| error.to_string())
}

#[test]
fn mistakes_are_rejected_with_the_partition_or_line() {
    for (configuration, expected) in [
        ("", "no partitions are defined"),
        ("[a] MinLimit=a", r#"gap before a: no partition takes "0""#),
        ("[a] IsHashed=Yes MaxLimit=254", r#"gap after a: no partition takes "255""#),
        ("[a] MaxLimit=7f [b] MinLimit=80", r#"gap between a and b: no partition takes "7g""#),
        ("[a] [b] MinLimit=c MaxLimit=d", r#"a and b overlap: both take "c""#),
        ("[a] MinLimit=z MaxLimit=a", "partition a: MinLimit is above MaxLimit"),
        ("[a] MaxLimit=é", "partition a: MaxLimit is \"é\""),
        ("[a] MaxLimit=zzzzzzzzzzzzzzzzzzzzzzzzz", "up to 24 letters"),
        ("[a] IsHashed=Yes MaxLimit=256", "must be 0 to 255"),
        ("[a] IsHashed=Yes [b]", "partition b: IsHashed differs from partition a"),
        ("[a] LimitStartPos=1 [b]", "partition b: LimitStartPos differs"),
        ("[a] [A]", "line 2: partition A is defined twice"),
        ("[a] Home=/a home=/b", "line 3: Home is set twice"),
        ("[a] Home=disk", "an absolute path"),
        ("[a] Home=/disk Host=h", "Home and Host cannot be combined"),
        ("[a] IsRemote=No Host=h", "IsRemote is No"),
        ("[a] LimitStartPosition=3", r#"line 2: unknown key "LimitStartPosition""#),
        ("[a", "line 1: expected [NAME]"),
        ("[a';]", "line 1: the name"),
        ("Partitions=a;b [a]", r#"lists "b", which has no section"#),
        ("Partitions=a [a] [b]", "partition b: it is not listed"),
    ] {
        let error = parse(configuration).err().unwrap_or_default();
        assert!(error.contains(expected), "{configuration}: {error}");
    }
}

#[test]
fn order_case_quotes_comments_and_defaults_are_accepted() {
    let plan = parse("#note limitstartpos=1 [high] MINLIMIT=\"A0\"\t#note ;note [low] MaxLimit=9Z").unwrap();
    assert_eq!(
        ["", "x9z", "xa", "xA0", "xé"].map(|key| plan.partition_of(key)),
        ["low", "low", "low", "high", "high"]
    );
}
