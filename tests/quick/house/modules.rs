//! Parses a crate into modules, and collects each module's imports. Test modules are skipped, and so are
//! those that a `#[path]` takes from elsewhere.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use syn::{Attribute, Item, UseTree, Visibility};
use tests::workspace;

/// A module's path from the root of its crate. The root has an empty path.
type ModulePath = Vec<String>;

pub(crate) struct Modules(BTreeMap<ModulePath, Module>);

pub(crate) struct Module {
    /// Relative to the workspace.
    pub(crate) file: PathBuf,
    uses: Vec<Use>,
}

/// One name that a `use` brings into a module.
struct Use {
    path: Vec<String>,
    name: String,
    is_reexport: bool,
}

impl Modules {
    /// Parses the crate in `sources`, a folder relative to the workspace root.
    pub(crate) fn of(sources: &str) -> Self {
        let folder = workspace::root().join(sources);
        let mut modules = Self(BTreeMap::new());
        let root = existing([folder.join("lib.rs"), folder.join("main.rs")]);
        modules.add(ModulePath::new(), &root, parse(&root), &folder);
        modules
    }

    /// Adds a module and, recursively, its submodules, whose files are in `folder`.
    fn add(&mut self, path: ModulePath, file: &Path, items: Vec<Item>, folder: &Path) {
        let relative = file.strip_prefix(workspace::root()).unwrap().to_owned();
        let mut module = Module { file: relative, uses: Vec::new() };
        for item in items {
            match item {
                Item::Use(item) => {
                    let is_reexport = !matches!(item.vis, Visibility::Inherited);
                    module.add_uses(&item.tree, &[], is_reexport);
                }
                Item::Mod(child) if !child.attrs.iter().any(is_skipped) => {
                    let name = child.ident.to_string();
                    let folder = folder.join(&name);
                    let path = joined(&path, &name);
                    match child.content {
                        Some((_, items)) => self.add(path, file, items, &folder),
                        None => {
                            let file = existing([folder.with_extension("rs"), folder.join("mod.rs")]);
                            self.add(path, &file, parse(&file), &folder);
                        }
                    }
                }
                _ => {}
            }
        }
        self.0.insert(path, module);
    }

    /// Lists the imports between the crate's files, as pairs of (importing file, file that defines the imported item).
    pub(crate) fn imports(&self) -> impl Iterator<Item = (&Path, &Path)> {
        let imports = self.0.iter().flat_map(|(path, module)| {
            let uses = module.uses.iter().filter(|import| !import.is_reexport);
            uses.filter_map(|import| Some((module.file.as_path(), self.definition(path, &import.path)?)))
        });
        imports.filter(|(importer, imported)| importer != imported)
    }

    /// Like [`Self::imports`], between the modules just below the crate's root, each with all that it contains.
    pub(crate) fn imports_between_parts(&self) -> BTreeSet<(&str, &str)> {
        let part = |file: &Path| Some(self.0.iter().find(|(_, it)| it.file == file)?.0.first()?.as_str());
        let imports = self.imports().filter_map(|(from, to)| part(from).zip(part(to)));
        imports.filter(|(from, to)| from != to).collect()
    }

    /// Resolves `path` from the module `from`, following re-exports, and returns the file that defines the item.
    /// `None` for items of other crates.
    fn definition(&self, from: &[String], path: &[String]) -> Option<&Path> {
        let mut at = from.to_vec();
        for (index, segment) in path.iter().enumerate() {
            match segment.as_str() {
                "crate" => at.clear(),
                "super" => drop(at.pop()),
                "self" => {}
                _ if self.0.contains_key(&joined(&at, segment)) => at.push(segment.clone()),
                _ => {
                    let module = &self.0[&at];
                    // Avoid infinite recursion on imports such as `use axum::{self, Router}`.
                    let mut uses = module.uses.iter().filter(|import| import.path[0] != *segment);
                    return match uses.find(|import| import.name == *segment) {
                        Some(import) => self.definition(&at, &[&import.path, &path[index + 1..]].concat()),
                        None => (index > 0).then_some(&module.file),
                    };
                }
            }
        }
        Some(&self.0[&at].file)
    }
}

impl Module {
    fn add_uses(&mut self, tree: &UseTree, prefix: &[String], is_reexport: bool) {
        let (path, name) = match tree {
            UseTree::Path(tree) => {
                return self.add_uses(&tree.tree, &joined(prefix, &tree.ident.to_string()), is_reexport);
            }
            UseTree::Group(group) => {
                return group.items.iter().for_each(|tree| self.add_uses(tree, prefix, is_reexport));
            }
            UseTree::Name(tree) if tree.ident == "self" => (prefix.to_vec(), prefix.last().unwrap().clone()),
            UseTree::Name(tree) => (joined(prefix, &tree.ident.to_string()), tree.ident.to_string()),
            UseTree::Rename(tree) => (joined(prefix, &tree.ident.to_string()), tree.rename.to_string()),
            UseTree::Glob(_) => (prefix.to_vec(), "*".to_owned()),
        };
        self.uses.push(Use { path, name, is_reexport });
    }
}

fn joined(path: &[String], name: &str) -> Vec<String> {
    [path, &[name.to_owned()]].concat()
}

fn is_skipped(attribute: &Attribute) -> bool {
    attribute.path().is_ident("path")
        || attribute.path().is_ident("cfg")
            && attribute.parse_args::<syn::Path>().is_ok_and(|cfg| cfg.is_ident("test"))
}

fn existing(files: [PathBuf; 2]) -> PathBuf {
    let [first, second] = files;
    if first.exists() { first } else { second }
}

fn parse(file: &Path) -> Vec<Item> {
    let text = std::fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    syn::parse_file(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display())).items
}
