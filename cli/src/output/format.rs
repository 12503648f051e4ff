//! The `--format` flags and their values.

use clap::{Args, ValueEnum};

/// The output format of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Aligned columns.
    Default,
    /// Comma-separated values with a header line.
    Csv,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

/// The output format for a command that prints a single document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum DocumentFormat {
    /// YAML, or plain text for some commands.
    Default,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct ListStyle {
    /// Output format.
    #[arg(short = 'F', long, value_enum, default_value_t = Format::Default)]
    pub(crate) format: Format,
}

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct DocumentStyle {
    /// Output format.
    #[arg(short = 'F', long, value_enum, default_value_t = DocumentFormat::Default)]
    pub(crate) format: DocumentFormat,
}
