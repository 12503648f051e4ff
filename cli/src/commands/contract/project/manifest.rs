//! Finds a contract's project, and reads its `Cargo.toml`.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use dgt::text_file::read_text_file;
use ledger_types::contract::Callee;
use serde::Deserialize;
use toml::Value;

const SDK: &str = "dgt-contract-sdk";

pub(crate) struct Project {
    /// Absolute, and without symbolic links.
    pub(super) folder: PathBuf,
    name: String,
    calls: Vec<Callee>,
    pub(super) deadline: Option<bool>,
}

/// The table `[package.metadata.dgt]`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Metadata {
    calls: Vec<String>,
    deadline: Option<bool>,
}

impl Project {
    /// The project in this folder or above it.
    pub(crate) fn find(start: &Path) -> Result<Self> {
        let start = start.canonicalize().with_context(|| format!("reading {}", start.display()))?;
        for folder in start.ancestors() {
            let path = folder.join("Cargo.toml");
            if path.is_file()
                && let Some(project) = Self::parse(folder, &read_text_file(&path)?)
                    .with_context(|| format!("reading {}", path.display()))?
            {
                return Ok(project);
            }
        }
        bail!(
            "{} is not in a contract's project: dgt found no Cargo.toml with [package.metadata.dgt] there or in a \
             parent folder. Change to the project's folder, or create one with `dgt contract new NAME`",
            start.display()
        )
    }

    /// `None` for a package that is no contract.
    fn parse(folder: &Path, text: &str) -> Result<Option<Self>> {
        let manifest: Value = toml::from_str(text)?;
        let at = |keys: &[&str]| keys.iter().try_fold(&manifest, |table, key| table.get(key));
        let metadata = match at(&["package", "metadata", "dgt"]) {
            Some(table) => table.clone().try_into().context("[package.metadata.dgt]")?,
            None if at(&["dependencies", SDK]).is_some() => {
                // A slip in the heading would turn the deadline off.
                let mut others = at(&["package", "metadata"]).and_then(Value::as_table).into_iter().flatten();
                if let Some((name, _)) = others.find(|(_, table)| table.get("deadline").is_some()) {
                    bail!("`deadline` belongs under [package.metadata.dgt], not {name:?}");
                }
                Metadata::default()
            }
            None => return Ok(None),
        };
        let callee = |name: &String| {
            Callee::named(name)
                .with_context(|| format!("calls may list \"dec\" and \"container\", but not {name:?}"))
        };
        Ok(Some(Self {
            folder: folder.to_owned(),
            name: at(&["package", "name"]).and_then(Value::as_str).context("the package has no name")?.into(),
            calls: metadata.calls.iter().map(callee).collect::<Result<_>>()?,
            deadline: metadata.deadline,
        }))
    }

    /// The package's name, which is also the contract's.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// The families that the contract may call.
    pub(crate) fn calls(&self) -> &[Callee] {
        &self.calls
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::{Callee, Project};

    #[test]
    fn a_project_is_found_from_below_and_slips_in_its_manifest_are_named() {
        let folder = tempfile::tempdir().unwrap();
        let below = folder.path().join("sdk");
        fs::create_dir(&below).unwrap();
        fs::write(below.join("Cargo.toml"), "[package]\nname = 'library'").unwrap();
        let refusal = || format!("{:#}", Project::find(&below).err().unwrap());
        assert!(refusal().contains("dgt contract new"));

        let write = |line: &str| {
            let manifest =
                format!("\u{feff}[package]\r\nname = 'shop'\r\n[package.metadata.dgt]\r\n{line}\r\n");
            fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
        };
        write("calls = ['dec']");
        let project = Project::find(&below).unwrap();
        assert_eq!((project.name(), project.calls()), ("shop", &[Callee::Dec][..]));
        for (line, cause) in
            [("calls = ['bgt']", "not \"bgt\""), ("call = []", "`call`"), ("calls =", "line 4")]
        {
            write(line);
            assert!(refusal().contains(cause), "{}", refusal());
        }
        let slip = "[package.metadata.dtg]\ndeadline = true\n[dependencies]\ndgt-contract-sdk = '1'";
        fs::write(folder.path().join("Cargo.toml"), slip).unwrap();
        assert!(refusal().contains("not \"dtg\""), "{}", refusal());
    }
}
