//! The `--format` flags and their values.

use clap::{Args, ValueEnum};

/// The output format of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum Format {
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
pub(in crate::cli) enum DocumentFormat {
    /// YAML, or plain text for some commands.
    Default,
    /// JSON.
    Json,
    /// YAML.
    Yaml,
}

#[derive(Clone, Copy, Debug, Args)]
pub(in crate::cli) struct ListStyle {
    /// Output format.
    #[arg(short = 'F', long, value_enum, default_value_t = Format::Default)]
    pub(in crate::cli) format: Format,
}

#[derive(Clone, Copy, Debug, Args)]
pub(in crate::cli) struct DocumentStyle {
    /// Output format.
    #[arg(short = 'F', long, value_enum, default_value_t = DocumentFormat::Default)]
    pub(in crate::cli) format: DocumentFormat,
}
