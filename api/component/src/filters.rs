//! Which events a subscriber wants.

use std::error::Error;

use regex_automata::Input;
use regex_automata::dfa::{Automaton as _, StartKind, dense};
use regex_automata::nfa::thompson;
use regex_automata::util::syntax;

use crate::limits::{AUTOMATON_BYTES, EXPRESSIONS, FILTER_TEXT_BYTES, FILTERS, SUBSCRIPTIONS};
use crate::proto::event_filter::FilterType;
use crate::proto::{EventFilter, EventSubscription};

/// The subscriptions of one connection: event types, each with the filters that an event must all pass.
pub(crate) struct Selection(Vec<(String, Vec<Filter>)>);

struct Filter {
    key: String,
    pattern: Pattern,
    /// Whether all attributes with the key must match, or only one.
    needs_all: bool,
}

enum Pattern {
    Equal(String),
    /// A deterministic automaton takes one step for each byte, whatever the expression and the text are.
    Expression(Box<dense::DFA<Vec<u32>>>),
}

impl Selection {
    /// The error is for the subscriber.
    pub(crate) fn compile(subscriptions: Vec<EventSubscription>) -> Result<Self, String> {
        let filters = || subscriptions.iter().flat_map(|it| &it.filters);
        let is_expression =
            |it: &&EventFilter| matches!(it.filter_type(), FilterType::RegexAny | FilterType::RegexAll);
        let types = subscriptions.iter().map(|it| &it.event_type);
        let texts = types.chain(filters().flat_map(|it| [&it.key, &it.match_string]));
        for (what, value, limit) in [
            ("the number of subscriptions", subscriptions.len(), SUBSCRIPTIONS),
            ("the number of filters", filters().count(), FILTERS),
            ("the number of regular expressions", filters().filter(is_expression).count(), EXPRESSIONS),
            ("the length of a text", texts.map(String::len).max().unwrap_or_default(), FILTER_TEXT_BYTES),
        ] {
            if value > limit {
                return Err(format!("{what} exceeds the limit of {limit}"));
            }
        }
        let compile = |it: EventSubscription| {
            Ok((it.event_type, it.filters.into_iter().map(Filter::compile).collect::<Result<_, String>>()?))
        };
        subscriptions.into_iter().map(compile).collect::<Result<_, String>>().map(Self)
    }

    /// Whether some event of this type could be selected.
    pub(crate) fn names(&self, event_type: &str) -> bool {
        self.0.iter().any(|(wanted, _)| wanted == event_type)
    }

    pub(crate) fn selects(&self, event_type: &str, attributes: &[(String, String)]) -> bool {
        let passes = |filters: &[Filter]| filters.iter().all(|filter| filter.passes(attributes));
        self.0.iter().any(|(wanted, filters)| wanted == event_type && passes(filters))
    }
}

impl Filter {
    fn compile(filter: EventFilter) -> Result<Self, String> {
        let kind = filter.filter_type();
        let pattern = match kind {
            FilterType::Unset => return Err("a filter has no known type".to_owned()),
            FilterType::SimpleAny | FilterType::SimpleAll => Pattern::Equal(filter.match_string),
            FilterType::RegexAny | FilterType::RegexAll => Pattern::expression(&filter.match_string)?,
        };
        let needs_all = matches!(kind, FilterType::SimpleAll | FilterType::RegexAll);
        Ok(Self { key: filter.key, pattern, needs_all })
    }

    fn passes(&self, attributes: &[(String, String)]) -> bool {
        let mut values =
            attributes.iter().filter(|(key, _)| *key == self.key).map(|(_, value)| value.as_str());
        let matches = |value| self.pattern.matches(value);
        if self.needs_all { values.all(matches) } else { values.any(matches) }
    }
}

impl Pattern {
    fn expression(text: &str) -> Result<Self, String> {
        let limit = Some(AUTOMATON_BYTES);
        let automaton = dense::Config::new().start_kind(StartKind::Unanchored).accelerate(false);
        let built = dense::Builder::new()
            .configure(automaton.dfa_size_limit(limit).determinize_size_limit(limit))
            // With Unicode, `\w` alone would exceed the limit.
            .syntax(syntax::Config::new().unicode(false).utf8(false))
            .thompson(thompson::Config::new().utf8(false).nfa_size_limit(limit))
            .build(text);
        built.map(|automaton| Self::Expression(Box::new(automaton))).map_err(|error| {
            let causes = std::iter::successors(Some(&error as &dyn Error), |&error| error.source());
            let cause = causes.last().map(ToString::to_string).unwrap_or_default();
            let advice =
                if error.is_size_limit_exceeded() { "; begin it with ^, or simplify it" } else { "" };
            format!("the regular expression {text:?} cannot be used: {cause}{advice}")
        })
    }

    fn matches(&self, value: &str) -> bool {
        match self {
            Self::Equal(wanted) => wanted == value,
            Self::Expression(automaton) => {
                matches!(automaton.try_search_fwd(&Input::new(value).earliest(true)), Ok(Some(_)))
            }
        }
    }
}
