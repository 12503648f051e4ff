//! The report of `dgt doctor`: checks and their findings.

use std::io::Write;

use anyhow::Result;
use serde::Serialize;

use crate::output::printable;
use dgt::home::refusal::Refusal;
use dgt::reason::reason;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Severity {
    /// The node runs, but is degraded or will fail soon.
    Warning,
    /// The node cannot start, does not take part in its network, or exposes its keys.
    Error,
}

/// A problem and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Finding {
    pub(super) severity: Severity,
    pub(super) what: String,
    // The JSON key is `mend`, because programs that read the report expect that name.
    #[serde(rename = "mend")]
    pub(super) fix: String,
}

impl Finding {
    pub(super) fn error(what: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { severity: Severity::Error, what: what.into(), fix: fix.into() }
    }

    pub(super) fn warning(what: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, what: what.into(), fix: fix.into() }
    }

    /// A check that could not finish. Leaving it out would look like a check that has passed.
    pub(super) fn unchecked(what: &str, error: &anyhow::Error) -> Self {
        Self::warning(
            format!("cannot check {what}: {}", reason(error)),
            "fix that cause, and run `dgt doctor` again",
        )
    }
}

impl From<Refusal> for Finding {
    /// Converts an error that would stop `dgt start` into a finding.
    fn from(refusal: Refusal) -> Self {
        Self::error(refusal.what, refusal.fix)
    }
}

/// A check with its findings, if any.
#[derive(Clone, Debug, Serialize)]
struct Check {
    check: &'static str,
    /// What was checked.
    subject: String,
    findings: Vec<Finding>,
}

#[derive(Debug, Default, Serialize)]
pub(super) struct Report {
    checks: Vec<Check>,
    errors: usize,
    warnings: usize,
}

impl Report {
    /// Records the result of a check. A check without findings has passed.
    pub(super) fn add(
        &mut self,
        check: &'static str,
        subject: impl Into<String>,
        mut findings: Vec<Finding>,
    ) {
        // The node's messages refer to this very command.
        for text in findings.iter_mut().flat_map(|finding| [&mut finding.what, &mut finding.fix]) {
            *text = text.replace(dgt::SEE_DOCTOR, "See the next step below");
        }
        let errors = findings.iter().filter(|finding| finding.severity == Severity::Error).count();
        self.errors += errors;
        self.warnings += findings.len() - errors;
        self.checks.push(Check { check, subject: subject.into(), findings });
    }

    pub(super) fn errors(&self) -> usize {
        self.errors
    }

    /// The first error of any wanted check.
    pub(super) fn first_error(&self, is_wanted: impl Fn(&str) -> bool) -> Option<&Finding> {
        let checks = self.checks.iter().filter(|check| is_wanted(check.check));
        checks.flat_map(|check| &check.findings).find(|finding| finding.severity == Severity::Error)
    }

    /// Begins the default format: one line for each passed check and two for each finding.
    pub(super) fn print_checks(&self, out: &mut dyn Write) -> Result<()> {
        for Check { check, subject, findings } in &self.checks {
            if findings.is_empty() {
                writeln!(out, "ok       {check:<9}{}", printable(subject))?;
            }
            for Finding { severity, what, fix } in findings {
                let severity = match severity {
                    Severity::Warning => "warning",
                    Severity::Error => "error",
                };
                writeln!(out, "{severity:<9}{check:<9}{}", printable(what))?;
                writeln!(out, "{:18}fix: {}", "", printable(fix))?;
            }
        }
        Ok(())
    }

    /// Ends the default format. Scripts expect the totals in the last line.
    pub(super) fn print_totals(&self, out: &mut dyn Write) -> Result<()> {
        writeln!(out, "errors: {}, warnings: {}", self.errors, self.warnings)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Finding, Report};
    use crate::output::{DocumentFormat, print_document};

    fn printed(format: DocumentFormat) -> String {
        let mut report = Report::default();
        report.add("folder", "/n", Vec::new());
        let findings = vec![Finding::error("it is \u{1b}[2Jbad", "do it"), Finding::warning("hm", "look")];
        report.add("keys", "/n/keys", findings);
        assert_eq!(report.errors(), 1);
        let mut out = Vec::new();
        if format == DocumentFormat::Default {
            report.print_checks(&mut out).unwrap();
            report.print_totals(&mut out).unwrap();
        } else {
            print_document(&mut out, format, &serde_json::to_value(&report).unwrap()).unwrap();
        }
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn text_shows_each_problem_with_its_fix() {
        let expected = "\
ok       folder   /n
error    keys     it is \\u{1b}[2Jbad
                  fix: do it
warning  keys     hm
                  fix: look
errors: 1, warnings: 1
";
        assert_eq!(printed(DocumentFormat::Default), expected);
    }

    #[test]
    fn json_has_the_same_findings() {
        let document: serde_json::Value = serde_json::from_str(&printed(DocumentFormat::Json)).unwrap();
        assert_eq!((&document["errors"], &document["warnings"]), (&1.into(), &1.into()));
        assert_eq!(document["checks"][0]["findings"], serde_json::json!([]));
        assert_eq!(document["checks"][1]["findings"][1]["severity"], "warning");
        assert_eq!(document["checks"][1]["subject"], "/n/keys");
    }
}
