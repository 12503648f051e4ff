//! Splits SQL into words, quoted text and symbols. Comments can be nested, as in PostgreSQL.

#[derive(Clone, Copy, Debug)]
pub(crate) struct Lexeme<'a> {
    /// The whitespace and comments that precede the lexeme.
    pub(crate) gap: &'a str,
    pub(crate) text: &'a str,
    /// How many pairs of parentheses enclose the lexeme.
    pub(crate) depth: usize,
}

impl<'a> Lexeme<'a> {
    pub(crate) fn is(&self, text: &str) -> bool {
        self.text.eq_ignore_ascii_case(text)
    }

    pub(crate) fn is_any(&self, texts: &[&str]) -> bool {
        texts.iter().any(|text| self.is(text))
    }

    pub(crate) fn is_word(&self) -> bool {
        self.text.starts_with(is_in_word)
    }

    /// The word, or the text between the quotes. `None` for a symbol.
    pub(crate) fn name(&self) -> Option<&'a str> {
        if self.is_word() { Some(self.text) } else { self.text.get(1..self.text.len() - 1) }
    }
}

/// Splits one statement into lexemes, dropping any trailing semicolons.
pub(crate) fn split(mut rest: &str) -> Result<Vec<Lexeme<'_>>, String> {
    if rest.contains('\0') {
        return Err("the text contains NUL; is it UTF-16 instead of UTF-8?".to_owned());
    }
    let mut lexemes = Vec::new();
    let mut depth = 0usize;
    loop {
        let (gap, start) = rest.split_at(rest.len() - skip_gap(rest)?.len());
        let Some(first) = start.chars().next() else { break };
        let text;
        (text, rest) = start.split_at(length(start, first)?);
        depth = depth.checked_sub((first == ')').into()).ok_or("`)` has no matching `(`")?;
        lexemes.push(Lexeme { gap, text, depth });
        depth += usize::from(first == '(');
    }
    while lexemes.pop_if(|last| last.is(";")).is_some() {}
    if lexemes.iter().any(|lexeme| lexeme.is(";")) {
        return Err("only one statement is allowed".to_owned());
    }
    if depth > 0 { Err("an opening `(` is not closed".to_owned()) } else { Ok(lexemes) }
}

fn skip_gap(mut text: &str) -> Result<&str, &'static str> {
    loop {
        text = text.trim_start_matches(|next: char| next.is_ascii_whitespace() || next == '\u{feff}');
        text = match text.get(..2) {
            Some("--") => text.trim_start_matches(|next| next != '\n' && next != '\r'),
            Some("/*") => after_comment(text).ok_or("an opening /* is not closed")?,
            _ => return Ok(text),
        };
    }
}

fn after_comment(text: &str) -> Option<&str> {
    let (mut depth, mut end) = (1, 2);
    while depth > 0 {
        match text.as_bytes().get(end..end + 2)? {
            b"/*" => (depth, end) = (depth + 1, end + 2),
            b"*/" => (depth, end) = (depth - 1, end + 2),
            _ => end += 1,
        }
    }
    Some(&text[end..])
}

fn length(text: &str, first: char) -> Result<usize, String> {
    let unclosed = || format!("an opening {first} is not closed");
    match first {
        '[' => Ok(text.find(']').ok_or_else(unclosed)? + 1),
        '\'' | '"' | '`' => {
            let mut end = 0;
            // A doubled quote is an escaped quote and does not end the text.
            while text[end..].starts_with(first) {
                end += text[end + 1..].find(first).ok_or_else(unclosed)? + 2;
            }
            Ok(end)
        }
        _ if is_in_word(first) => Ok(text.find(|next| !is_in_word(next)).unwrap_or(text.len())),
        _ => Ok(1),
    }
}

fn is_in_word(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_' || !character.is_ascii()
}
