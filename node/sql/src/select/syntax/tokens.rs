//! A cursor over the tokens of a statement.

use super::DEPTH;
use super::dialects::{check_typography, fix_for_syntax};
use crate::lexer::split;
use crate::select::error::{Checked, SelectError, invalid};

/// The keywords that are names only in quotes.
const RESERVED: &str = "ALL AND AS BETWEEN CASE CHECK COLLATE CONSTRAINT CREATE DEFAULT DISTINCT ELSE ESCAPE EXCEPT \
                        EXISTS FALSE FOREIGN FROM GROUP HAVING IN INTERSECT INTO IS ISNULL JOIN LIMIT NOT NOTNULL \
                        NULL ON OR ORDER PRIMARY REFERENCES RETURNING SELECT TABLE THEN TO TRUE UNION UNIQUE USING \
                        VALUES WHEN WHERE";
/// An operator comes before those with which it begins.
const OPERATORS: [&str; 13] =
    ["->>", "->", "#>>", "#>", "||", "<=", ">=", "<>", "!=", "==", "<<", ">>", "::"];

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
    pub(super) fn new(sql: &'a str) -> Checked<Self> {
        let mut tokens: Vec<SqlToken<'a>> = Vec::new();
        let (mut open, mut parameters) = (Vec::new(), 0usize);
        let (mut end, mut reach) = (0, 0);
        for lexeme in split(sql).map_err(invalid)? {
            let offset = end + lexeme.gap.len();
            end = offset + lexeme.text.len();
            if offset < reach
                && let Some(last) = tokens.last_mut()
            {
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
            check_typography(token.text)?;
            if sql[token.offset..].starts_with("@>") || sql[token.offset..].starts_with("<@") {
                return Err(invalid(
                    "there is no @> or <@; compare a field, as in doc ->> 'status' = 'paid'",
                ));
            }
            let number = match token.text.split_at_checked(1) {
                Some(("?", "")) => parameters.saturating_add(1),
                Some(("?" | "$", digits)) => digits.parse().unwrap_or(0),
                Some((":" | "@", "")) => 0,
                _ => continue,
            };
            if number == 0 {
                let text = token.text;
                return Err(invalid(format!("unexpected {text}: write parameters as ?, or as ?1 or $1")));
            }
            parameters = parameters.max(number);
            token.parameter = Some(number);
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

    pub(super) fn is_any(&self, phrases: &[&str]) -> bool {
        phrases.iter().any(|phrase| self.is(phrase))
    }

    /// Whether the next tokens are the space-separated `words`.
    pub(super) fn is(&self, words: &str) -> bool {
        words.split(' ').enumerate().all(|(ahead, word)| self.peek(ahead).eq_ignore_ascii_case(word))
    }

    pub(super) fn is_text(&self) -> bool {
        self.peek(0).starts_with('\'')
    }

    pub(super) fn follows_quoted_name(&self) -> bool {
        self.tokens.get(self.at.wrapping_sub(1)).is_some_and(|token| token.text.starts_with('"'))
    }

    /// Whether the next token follows the previous one without a gap.
    pub(super) fn is_attached(&self) -> bool {
        match (self.tokens.get(self.at.wrapping_sub(1)), self.tokens.get(self.at)) {
            (Some(previous), Some(next)) => previous.offset + previous.text.len() == next.offset,
            _ => false,
        }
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

    pub(super) fn expect(&mut self, words: &str) -> Checked<()> {
        words.split(' ').try_for_each(|word| if self.eat(word) { Ok(()) } else { Err(self.unexpected()) })
    }

    /// Takes a name, and returns it without quotes.
    pub(super) fn name(&mut self) -> Checked<String> {
        if is_name(self.peek(0)) { Ok(unquoted(self.take())) } else { Err(self.unexpected()) }
    }

    /// Takes the name after `AS` or a dot, which can be a keyword or a quoted text, too.
    pub(super) fn label(&mut self) -> Checked<String> {
        if is_reserved(self.peek(0)) || self.is_text() { Ok(unquoted(self.take())) } else { self.name() }
    }

    pub(super) fn integer(&mut self) -> Checked<i64> {
        let sign = self.eat_any(&["-"]);
        let number = format!("{sign}{}", self.peek(0)).parse().map_err(|_| self.unexpected())?;
        self.take();
        Ok(number)
    }

    pub(super) fn unexpected(&self) -> SelectError {
        let previous = self.tokens.get(self.at.wrapping_sub(1)).map_or("", |token| token.text);
        invalid(match self.peek(0) {
            text if let Some(fix) = fix_for_syntax(previous, text) => {
                format!("near \"{text}\": syntax error; {fix}")
            }
            "" => "incomplete input".to_owned(),
            word if is_reserved(word) => {
                format!("near \"{word}\": syntax error; if this is a name, put it in double quotes")
            }
            "," if is_reserved(previous) => {
                format!("near \",\": syntax error; if {previous} is a name, put it in double quotes")
            }
            text => format!("near \"{text}\": syntax error"),
        })
    }

    pub(super) fn begins_query(&self) -> bool {
        self.is_any(&["SELECT", "VALUES", "WITH"])
    }

    /// Whether a query comes next, inside parentheses that may also hold something else. That query may begin with
    /// further parentheses, as in `((SELECT 1) UNION SELECT 2)`, but so may the sum in `((SELECT 1) + 2)`.
    pub(super) fn encloses_query(&self) -> bool {
        const CONTINUATIONS: [&str; 8] =
            [")", "UNION", "INTERSECT", "EXCEPT", "ORDER", "LIMIT", "OFFSET", "FETCH"];
        let text = |index: usize| self.tokens.get(index).map_or("", |token| token.text);
        let mut index = self.at;
        // More parentheses than these are too deep, whatever they hold.
        while index < self.at + DEPTH
            && text(index) == "("
            && is_any(text(self.tokens[index].after), &CONTINUATIONS)
        {
            index += 1;
        }
        is_any(text(index), &["SELECT", "VALUES", "WITH"])
    }

    /// The statement's text from token `start` up to the next token.
    pub(super) fn written_since(&self, start: usize) -> &'a str {
        let offset = |index: usize| self.tokens.get(index).map_or(self.sql.len(), |token| token.offset);
        let last = &self.tokens[self.at - 1];
        &self.sql[offset(start)..last.offset + last.text.len()]
    }
}

/// All lexemes that begin within this many bytes belong to the token at the start of `text`.
fn least_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let digits_from = |start: usize| {
        start + bytes.iter().skip(start).take_while(|byte| byte.is_ascii_digit() || **byte == b'_').count()
    };
    match bytes {
        [b'x' | b'X', b'\'', ..] | [b'?' | b'$', b'0'..=b'9', ..] => 2,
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

pub(super) fn is_name(token: &str) -> bool {
    let begins_name =
        |first: char| first.is_ascii_alphabetic() || "_\"`[".contains(first) || !first.is_ascii();
    token.starts_with(begins_name) && !token.ends_with('\'') && !is_reserved(token)
}

pub(crate) fn is_reserved(token: &str) -> bool {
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
