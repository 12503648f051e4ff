//! Generates settings files.

use super::file::FileValues;
use super::keys::KEYS;
use super::settings::Settings;

/// A settings file in which every setting is commented out, with its description and its default value.
pub fn template() -> String {
    template_with(&FileValues::new())
}

/// Like [`template`], but the settings in `values` are set instead of commented out.
pub fn template_with(values: &FileValues) -> String {
    let mut text = String::from(
        "# The settings of one node. Flags override the environment, which overrides this file.\n\
         # `dgt config show` prints each value in effect and its source.\n",
    );
    let mut settings = Settings::default();
    let mut open = "";
    for key in KEYS {
        let (table, name) = key.name.rsplit_once('.').unwrap_or(("", key.name));
        if table != open {
            text += &format!("\n[{table}]\n");
            open = table;
        }
        let field = key.field(&mut settings);
        let (comment, value) =
            values.get(key.name).map_or_else(|| ("# ", field.text()), |value| ("", value.clone()));
        let value = if field.is_string() { toml::Value::String(value).to_string() } else { value };
        text += &format!("# {}\n{comment}{name} = {value}\n", key.about);
    }
    text
}
