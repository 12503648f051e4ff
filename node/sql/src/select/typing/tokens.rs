//! A cursor over the tokens of a statement.

use crate::lexer::split;

/// The keywords that SQLite does not accept as names.
const RESERVED: &str = "ADD ALL ALTER AND AS AUTOINCREMENT BETWEEN CASE CHECK COLLATE COMMIT CONSTRAINT CREATE \
                        DEFAULT DEFERRABLE DELETE DISTINCT DROP ELSE ESCAPE EXCEPT EXISTS FOREIGN FROM GROUP \
                        HAVING IN INDEX INSERT INTERSECT INTO IS ISNULL JOIN LIMIT NOT NOTHING NOTNULL NULL ON \
                        OR ORDER PRIMARY REFERENCES RETURNING SELECT SET TABLE THEN TO TRANSACTION UNION UNIQUE \
                        UPDATE USING VALUES WHEN WHERE";
const OPERATORS: [&str; 10] = ["->>", "->", "||", "<=", ">=", "<>", "!=", "==", "<<", ">>"];

struct SqlToken<'a> {
    text: &'a str,
    offset: usize,
    /// The index of the next token at the same depth: after `(`, the one that follows its `)`.
    after: usize,
    /// The number of a parameter, from 1.
    parameter: Option<usize>,
}

pub(super) struct TokenCursor<'a> {
    sql: &'a str,
    tokens: Vec<SqlToken<'a>>,
    /// The index of the next token.
    pub(super) at: usize,
    /// The highest number of a parameter.
    pub(super) parameters: usize,
}

impl<'a> TokenCursor<'a> {
    /// Joins the lexemes that make up a number, an operator, a blob or a parameter.
    pub(super) fn new(sql: &'a str) -> Result<Self, String> {
        let mut tokens: Vec<SqlToken<'a>> = Vec::new();
        let (mut open, mut parameters) = (Vec::new(), 0usize);
        let (mut end, mut reach) = (0, 0);
        for lexeme in split(sql)? {
            let offset = end + lexeme.gap.len();
            end = offset + lexeme.text.len();
            if let Some(last) = tokens.last_mut().filter(|_| offset < reach) {
                last.text = &sql[last.offset..end];
                continue;
            }
            reach = offset + least_length(&sql[offset..]);
            let after = tokens.len() + 1;
            match lexeme.text {
                "(" => open.push(tokens.len()),
                ")" => open.pop().into_iter().for_each(|index| tokens[index].after = after),
                _ => {}
            }
            tokens.push(SqlToken { text: lexeme.text, offset, after, parameter: None });
        }
        for token in &mut tokens {
            let number = match token.text.strip_prefix('?') {
                None => continue,
                Some("") => Some(parameters.saturating_add(1)),
                Some(digits) => digits.parse().ok().filter(|number| *number > 0),
            };
            parameters = parameters.max(number.ok_or("parameters are written as ? or ?1, ?2 and so on")?);
            token.parameter = number;
        }
        Ok(Self { sql, tokens, at: 0, parameters })
    }

    /// The token `ahead` places after the next one. It is empty at the end of the statement.
    pub(super) fn peek(&self, ahead: usize) -> &'a str {
        self.tokens.get(self.at + ahead).map_or("", |token| token.text)
    }

    pub(super) fn parameter(&self) -> Option<usize> {
        self.tokens.get(self.at)?.parameter
    }

    pub(super) fn is_any(&self, texts: &[&str]) -> bool {
        is_any(self.peek(0), texts)
    }

    /// Whether the next tokens are the space-separated `words`.
    pub(super) fn is(&self, words: &str) -> bool {
        words.split(' ').enumerate().all(|(ahead, word)| self.peek(ahead).eq_ignore_ascii_case(word))
    }

    pub(super) fn take(&mut self) -> &'a str {
        let text = self.peek(0);
        self.at += 1;
        text
    }

    pub(super) fn eat(&mut self, words: &str) -> bool {
        let is_next = self.is(words);
        if is_next {
            self.at += words.split(' ').count();
        }
        is_next
    }

    /// Takes the first of `phrases` that comes next. Returns it, or else empty text.
    pub(super) fn eat_any(&mut self, phrases: &[&'static str]) -> &'static str {
        phrases.iter().find(|phrase| self.eat(phrase)).copied().unwrap_or_default()
    }

    pub(super) fn expect(&mut self, words: &str) -> Result<(), String> {
        words.split(' ').try_for_each(|word| if self.eat(word) { Ok(()) } else { Err(self.unexpected()) })
    }

    /// Takes a name, and returns it without quotes.
    pub(super) fn name(&mut self) -> Result<String, String> {
        if is_name(self.peek(0)) { Ok(unquoted(self.take())) } else { Err(self.unexpected()) }
    }

    /// Takes `(name, ...)`.
    pub(super) fn names(&mut self) -> Result<Vec<String>, String> {
        self.expect("(")?;
        let mut names = vec![self.name()?];
        while self.eat(",") {
            names.push(self.name()?);
        }
        self.expect(")").map(|()| names)
    }

    pub(super) fn unexpected(&self) -> String {
        match self.peek(0) {
            "" => "incomplete input".to_owned(),
            word if is_reserved(word) => {
                format!("near \"{word}\": syntax error; if this is a name, put it in double quotes")
            }
            "," if self.at > 0 && is_reserved(self.tokens[self.at - 1].text) => {
                let word = self.tokens[self.at - 1].text;
                format!("near \",\": syntax error; if {word} is a name, put it in double quotes")
            }
            text => format!("near \"{text}\": syntax error"),
        }
    }

    /// Skips one token, or a pair of parentheses with its contents.
    pub(super) fn skip(&mut self) {
        self.at = self.tokens.get(self.at).map_or(self.at, |token| token.after);
    }

    /// Skips tokens until `stops` holds, or up to the end of the enclosing parentheses.
    pub(super) fn skip_until(&mut self, stops: impl Fn(&Self) -> bool) {
        while !self.is_any(&["", ")"]) && !stops(self) {
            if self.is("DISTINCT FROM") {
                self.skip();
            }
            self.skip();
        }
    }

    pub(super) fn begins_query(&self) -> bool {
        self.is_any(&["SELECT", "VALUES", "WITH"])
    }

    pub(super) fn begins_clause(&self) -> bool {
        self.is_any(&["FROM", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "UNION", "INTERSECT", "EXCEPT"])
            || (self.is("WINDOW") && is_any(self.peek(2), &["AS"]))
    }

    /// The statement's text from token `start` up to the next token. SQLite names a column by this text.
    pub(super) fn written_since(&self, start: usize) -> &'a str {
        let offset = |index: usize| self.tokens.get(index).map_or(self.sql.len(), |token| token.offset);
        self.sql[offset(start)..offset(self.at)].trim_ascii_end()
    }

    /// The tokens since `start`, separated by spaces.
    pub(super) fn copy_since(&self, start: usize) -> String {
        let tokens = self.tokens.iter().take(self.at).skip(start);
        let text =
            |token: &SqlToken<'_>| token.parameter.map_or(token.text.to_owned(), |it| format!("?{it}"));
        tokens.map(text).collect::<Vec<_>>().join(" ")
    }
}

/// All lexemes that begin within this many bytes belong to the token at the start of `text`.
fn least_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let digits_from = |start: usize| {
        start + bytes.iter().skip(start).take_while(|it| it.is_ascii_digit() || **it == b'_').count()
    };
    match bytes {
        [b'x' | b'X', b'\'', ..] | [b'?', b'0'..=b'9', ..] => 2,
        [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => {
            let whole = digits_from(0);
            let end = if bytes.get(whole) == Some(&b'.') { digits_from(whole + 1) } else { whole };
            match bytes[end..] {
                [b'e' | b'E', b'+' | b'-', b'0'..=b'9', ..] => end + 3,
                [b'e' | b'E', b'0'..=b'9', ..] => end + 2,
                _ => end,
            }
        }
        _ => OPERATORS
            .iter()
            .find(|operator| text.starts_with(**operator))
            .map_or(1, |operator| operator.len()),
    }
}

pub(super) fn is_any(token: &str, texts: &[&str]) -> bool {
    texts.iter().any(|text| token.eq_ignore_ascii_case(text))
}

/// Whether the token can name a table or an alias, as a string can, too.
pub(super) fn is_name(token: &str) -> bool {
    token.starts_with(|first: char| {
        first.is_ascii_alphabetic() || "_\"'`[".contains(first) || !first.is_ascii()
    }) && !is_reserved(token)
}

fn is_reserved(token: &str) -> bool {
    RESERVED.split(' ').any(|word| word.eq_ignore_ascii_case(token))
}

pub(super) fn unquoted(token: &str) -> String {
    let inside = || token.get(1..token.len() - 1).unwrap_or_default();
    match token.get(..1) {
        Some("[") => inside().to_owned(),
        Some(quote @ ("'" | "\"" | "`")) => inside().replace(&quote.repeat(2), quote),
        _ => token.to_owned(),
    }
}
