//! Parses calls of functions, and their windows. The standard's calls with keywords become ordinary ones.

use std::collections::HashSet;

use super::Parser;
use super::tokens::is_name;
use super::tree::{Call, Expression, Frame, FrameBound, SortKey, Window};
use crate::select::error::{Checked, invalid};

/// GridDB's functions that take a unit without quotes.
const FUNCTIONS_WITH_UNIT: [&str; 3] = ["timestamp_add", "timestamp_diff", "timestamp_trunc"];

impl Parser<'_> {
    pub(super) fn call(&mut self) -> Checked<Expression> {
        let name = self.tokens.name()?.to_ascii_lowercase();
        self.tokens.expect("(")?;
        let mut call: Box<Call> = Box::default();
        call.name = name;
        match call.name.as_str() {
            "extract" => self.extract(&mut call)?,
            "position" => self.position(&mut call)?,
            "substring" => self.substring(&mut call)?,
            "trim" => self.trim(&mut call)?,
            _ => self.ordinary_arguments(&mut call)?,
        }
        self.tokens.expect(")")?;
        self.after_arguments(&mut call)?;
        Ok(Expression::Call(call))
    }

    fn after_arguments(&mut self, call: &mut Call) -> Checked<()> {
        if call.name.starts_with("percentile_") {
            self.within_group(call)?;
        } else if self.tokens.is("WITHIN GROUP") {
            return Err(invalid(
                "only percentile_cont and percentile_disc take WITHIN GROUP; write string_agg(x, ',' ORDER BY x), \
                 or for the most frequent value, GROUP BY x ORDER BY count(*) DESC LIMIT 1",
            ));
        }
        if self.tokens.eat("FILTER ( WHERE") {
            call.filter = Some(self.closed(Self::expression)?);
        }
        if self.tokens.is("OVER (") {
            self.tokens.take();
            call.window = Some(self.window()?);
        } else if is_name(self.tokens.peek(1)) && self.tokens.eat("OVER") {
            call.window = Some(Window { base: Some(self.tokens.name()?), ..Window::default() });
        }
        Ok(())
    }

    fn ordinary_arguments(&mut self, call: &mut Call) -> Checked<()> {
        if self.tokens.is(")") || (call.name == "count" && self.tokens.eat("*")) {
            return Ok(());
        }
        if FUNCTIONS_WITH_UNIT.contains(&call.name.as_str()) && is_name(self.tokens.peek(0)) {
            call.arguments.push(Expression::Text(self.tokens.name()?));
            self.tokens.expect(",")?;
        }
        call.is_distinct = self.tokens.eat_any(&["DISTINCT", "ALL"]) == "DISTINCT";
        call.arguments.extend(self.expressions()?);
        call.order = self.order_by()?;
        Ok(())
    }

    fn extract(&mut self, call: &mut Call) -> Checked<()> {
        let field = Expression::Text(self.tokens.label()?);
        self.tokens.expect("FROM")?;
        call.arguments = vec![field, self.expression()?];
        Ok(())
    }

    fn position(&mut self, call: &mut Call) -> Checked<()> {
        let part = self.value()?;
        self.tokens.expect("IN")?;
        call.name = "strpos".to_owned();
        call.arguments = vec![self.expression()?, part];
        Ok(())
    }

    fn substring(&mut self, call: &mut Call) -> Checked<()> {
        call.arguments = self.expressions()?;
        if call.arguments.len() == 1 {
            let start = self.clause("FROM")?;
            let length = self.clause("FOR")?;
            call.arguments.push(start.unwrap_or_else(|| Expression::Number("1".to_owned())));
            call.arguments.extend(length);
        }
        Ok(())
    }

    fn trim(&mut self, call: &mut Call) -> Checked<()> {
        let name = match self.tokens.eat_any(&["BOTH", "LEADING", "TRAILING"]) {
            "LEADING" => "ltrim",
            "TRAILING" => "rtrim",
            _ => "btrim",
        };
        call.name = name.to_owned();
        self.tokens.eat("FROM");
        call.arguments = self.expressions()?;
        if let Some(text) = self.clause("FROM")? {
            call.arguments.insert(0, text);
        }
        Ok(())
    }

    /// The value by which the group is ordered becomes the first argument.
    fn within_group(&mut self, call: &mut Call) -> Checked<()> {
        let order = if self.tokens.eat("WITHIN GROUP (") { self.closed(Self::order_by)? } else { Vec::new() };
        let Ok([SortKey { value, is_descending: false, .. }]) = <[SortKey; 1]>::try_from(order) else {
            return Err(invalid(format!(
                "write {}(fraction) WITHIN GROUP (ORDER BY value), without DESC",
                call.name
            )));
        };
        call.arguments.insert(0, value);
        Ok(())
    }

    pub(super) fn named_windows(&mut self) -> Checked<Vec<(String, Window)>> {
        if !self.tokens.eat("WINDOW") {
            return Ok(Vec::new());
        }
        let mut names = HashSet::new();
        self.separated(|this| {
            let name = this.tokens.name()?;
            if !names.insert(name.to_ascii_lowercase()) {
                return Err(invalid(format!("WINDOW defines {name} twice")));
            }
            this.tokens.expect("AS")?;
            Ok((name, this.window()?))
        })
    }

    fn window(&mut self) -> Checked<Window> {
        self.tokens.expect("(")?;
        let has_base = !self.tokens.is_any(&["PARTITION", "ORDER", "ROWS", "RANGE", "GROUPS", ")"]);
        let base = if has_base { Some(self.tokens.name()?) } else { None };
        let partition = if self.tokens.eat("PARTITION BY") { self.expressions()? } else { Vec::new() };
        let order = self.order_by()?;
        let frame = self.closed(Self::frame)?;
        Ok(Window { base, partition, order, frame })
    }

    fn frame(&mut self) -> Checked<Option<Frame>> {
        let unit = self.tokens.eat_any(&["ROWS", "RANGE", "GROUPS"]);
        if unit.is_empty() {
            return Ok(None);
        }
        let has_end = self.tokens.eat("BETWEEN");
        let mut bounds = [self.frame_bound()?, FrameBound { distance: None, words: "CURRENT ROW" }];
        if has_end {
            self.tokens.expect("AND")?;
            bounds[1] = self.frame_bound()?;
        }
        let exclusions = ["EXCLUDE CURRENT ROW", "EXCLUDE GROUP", "EXCLUDE TIES", "EXCLUDE NO OTHERS"];
        Ok(Some(Frame { unit, bounds, exclusion: self.tokens.eat_any(&exclusions) }))
    }

    fn frame_bound(&mut self) -> Checked<FrameBound> {
        let words = self.tokens.eat_any(&["UNBOUNDED PRECEDING", "UNBOUNDED FOLLOWING", "CURRENT ROW"]);
        if !words.is_empty() {
            return Ok(FrameBound { distance: None, words });
        }
        let distance = Some(self.value()?);
        match self.tokens.eat_any(&["PRECEDING", "FOLLOWING"]) {
            "" => Err(self.tokens.unexpected()),
            words => Ok(FrameBound { distance, words }),
        }
    }
}
