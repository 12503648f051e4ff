//! The output formats of commands: lists as a table, CSV, JSON or YAML, and single documents as YAML or JSON.
//!
//! Columns and layouts match the `sawtooth` command, so that scripts written for it keep working.

mod cell;
mod document;
mod format;
mod formulas;
mod list;
pub(super) mod log;
mod next_command;
pub(super) mod progress;
mod stdout;
mod table;
mod text;
mod yaml;

pub(super) use cell::{Cell, Column, Row};
pub(super) use document::print_document;
pub(super) use format::{DocumentFormat, DocumentStyle, Format, ListStyle};
pub(super) use formulas::{Formulas, FormulasFlag};
pub(super) use list::List;
pub(super) use next_command::{command_with, file_error};
pub(super) use stdout::Stdout;
pub(super) use table::terminal_width;
pub(super) use text::{printable, python_bytes, rows_text, shell_word};
