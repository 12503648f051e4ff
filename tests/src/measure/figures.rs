//! Summarises the measured figures of several runs as medians and ranges, in text or JSON.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use serde::{Deserialize, Serialize};

/// The median and the range of a figure over several runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Spread {
    /// For an even number of runs, the mean of the two middle values.
    pub median: f64,
    pub min: f64,
    pub max: f64,
    /// All values, in the order of the runs.
    pub runs: Vec<f64>,
}

impl Spread {
    /// Returns `None` if there are no values.
    pub fn of(runs: Vec<f64>) -> Option<Self> {
        let mut sorted = runs.clone();
        sorted.sort_by(f64::total_cmp);
        let min = *sorted.first()?;
        let max = *sorted.last()?;
        let half = sorted.len() / 2;
        let median =
            if sorted.len() % 2 == 1 { sorted[half] } else { f64::midpoint(sorted[half - 1], sorted[half]) };
        Some(Self { median, min, max, runs })
    }
}

/// The figures of one run, in output order. Each figure's name includes its unit.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Figures(Vec<(String, f64)>);

impl Figures {
    /// Adds a figure. The name must not be in use yet.
    pub fn add(&mut self, name: impl Into<String>, value: f64) {
        self.0.push((name.into(), value));
    }

    pub fn get(&self, name: &str) -> Option<f64> {
        self.iter().find_map(|(it, value)| (it == name).then_some(value))
    }

    /// The figures as pairs of name and value.
    pub fn iter(&self) -> impl Iterator<Item = (&str, f64)> {
        self.0.iter().map(|(name, value)| (name.as_str(), *value))
    }
}

impl<const N: usize> From<[(&str, f64); N]> for Figures {
    fn from(figures: [(&str, f64); N]) -> Self {
        Self(figures.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }
}

/// Summarises several runs of the same kind. Each summary is one line in the `--json` output file.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    /// Describes what was measured and how.
    pub setting: BTreeMap<String, String>,
    pub figures: BTreeMap<String, Spread>,
    /// The names of the figures, in the order in which they are printed.
    #[serde(skip)]
    order: Vec<String>,
}

impl Summary {
    /// Summarises runs. Each figure is summarised over the runs that have it.
    pub fn of(setting: &[(&str, String)], runs: &[Figures]) -> Self {
        let (mut values, mut order) = (BTreeMap::<String, Vec<f64>>::new(), Vec::new());
        for (name, value) in runs.iter().flat_map(Figures::iter) {
            let values = values.entry(name.to_owned()).or_insert_with(|| {
                order.push(name.to_owned());
                Vec::new()
            });
            values.push(value);
        }
        let figures =
            values.into_iter().filter_map(|(name, values)| Some((name, Spread::of(values)?))).collect();
        let setting = setting.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
        Self { setting, figures, order }
    }

    /// The top-level figures, in output order. Components (figures named `NAME/PART`) are excluded.
    pub fn whole(&self) -> impl Iterator<Item = (&str, &Spread)> {
        let names = self.order.iter().filter(|name| !name.contains('/'));
        names.filter_map(|name| Some((name.as_str(), self.figures.get(name)?)))
    }

    /// The figures that are components of another figure (named `NAME/PART`), each as (`NAME`, `PART`, values).
    fn parts(&self) -> impl Iterator<Item = (&str, &str, &Spread)> {
        self.figures.iter().filter_map(|(name, spread)| {
            let (whole, part) = name.split_once('/')?;
            Some((whole, part, spread))
        })
    }

    /// # Panics
    /// If no run has the figure.
    pub fn median(&self, name: &str) -> f64 {
        self.figures.get(name).unwrap_or_else(|| panic!("no {name} in {:?}", self.figures)).median
    }
}

/// Prints one line per top-level figure. Then prints the components (`NAME/PART`), one line per `NAME`.
impl Display for Summary {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for (name, spread) in self.whole() {
            write!(f, "    {name:<34} {:>10}", Short(spread.median))?;
            match spread.runs.len() {
                1 => writeln!(f)?,
                _ => writeln!(f, "   {} to {}", Short(spread.min), Short(spread.max))?,
            }
        }
        let mut groups: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (name, part, spread) in self.parts().filter(|(_, _, spread)| spread.median >= 0.5) {
            groups.entry(name).or_default().push(format!("{part} {}", Short(spread.median)));
        }
        for (name, parts) in groups {
            writeln!(f, "    {name}: {}", parts.join(", "))?;
        }
        Ok(())
    }
}

/// Prints a value with about three significant digits.
struct Short(f64);

impl Display for Short {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let digits = match self.0.abs() {
            large if large >= 100.0 => 0,
            middle if middle >= 10.0 => 1,
            middle if middle >= 1.0 => 2,
            _ => 3,
        };
        f.pad(&format!("{:.digits$}", self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::{Figures, Short, Spread, Summary};

    #[test]
    fn the_median_is_the_middle_value() {
        assert_eq!(Spread::of(vec![]), None);
        let spread = |values: &[f64]| {
            let spread = Spread::of(values.to_vec()).unwrap();
            assert_eq!(spread.runs, values, "the runs should keep their order");
            (spread.median, spread.min, spread.max)
        };
        assert_eq!(spread(&[7.0]), (7.0, 7.0, 7.0));
        assert_eq!(spread(&[9.0, 1.0, 2.0]), (2.0, 1.0, 9.0));
        assert_eq!(spread(&[9.0, 1.0, 2.0, 4.0]), (3.0, 1.0, 9.0));
    }

    #[test]
    fn a_summary_contains_every_figure_of_every_run() {
        let runs = [
            Figures::from([("tx", 1.0), ("cpu/net", 10.0)]),
            Figures::from([("tx", 3.0), ("cpu/net", 30.0), ("cpu/idle", 0.1)]),
            Figures::from([("tx", 200.0), ("late", 5.0)]),
        ];
        let summary = Summary::of(&[("shape", "1x4".to_owned())], &runs);
        assert_eq!(summary.median("tx"), 3.0);
        assert_eq!(summary.median("cpu/net"), 20.0);
        let printed = summary.to_string();
        let lines: Vec<Vec<&str>> = printed.lines().map(|line| line.split_whitespace().collect()).collect();
        let expected =
            [vec!["tx", "3.00", "1.00", "to", "200"], vec!["late", "5.00"], vec!["cpu:", "net", "20.0"]];
        assert_eq!(lines, expected, "figures must be printed in order of first appearance");
        let line = serde_json::to_string(&summary).unwrap();
        let read: Summary = serde_json::from_str(&line).unwrap();
        assert_eq!((read.setting, read.figures), (summary.setting, summary.figures));
    }

    #[test]
    fn values_have_three_digits_or_all_before_the_decimal_point() {
        let printed = [12_345.6, 99.96, 3.217, 0.4567].map(|value| Short(value).to_string());
        assert_eq!(printed, ["12346", "100.0", "3.22", "0.457"]);
    }
}
