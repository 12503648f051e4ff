//! Parses the query string. Invalid parameters produce the same errors as in Sawtooth.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::time::Duration;

use axum::extract::Query as Pairs;
use axum::http::Uri;
use ledger_types::AddressPrefix;

use super::error::{ApiError, ApiResult, ErrorKind};
use super::limits::ApiLimits;

/// The decoded parameters. If a parameter is repeated, the first value wins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Query(BTreeMap<String, String>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SortOrder {
    /// The default order of the route: newest block first, or ascending addresses.
    Usual,
    Reversed,
}

/// The page that a client requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PageRequest {
    /// The `start` parameter as the client sent it. May be empty.
    pub(crate) start: Option<String>,
    /// The `limit` parameter as the client sent it. May exceed the node's limit.
    pub(crate) limit: Option<u64>,
    /// The maximum number of items on the page.
    pub(crate) items: usize,
    /// The maximum total size of the items on the page.
    pub(crate) bytes: usize,
    /// Whether the list may go on at another block, where the item at which this page begins may no longer exist.
    pub(crate) is_resumable: bool,
}

impl PageRequest {
    pub(crate) fn new(start: Option<String>, limit: Option<u64>, limits: &ApiLimits) -> Self {
        let wanted = limit.map_or(limits.page_default, |limit| usize::try_from(limit).unwrap_or(usize::MAX));
        Self {
            start,
            limit,
            items: wanted.min(limits.page_max),
            bytes: limits.page_bytes,
            is_resumable: false,
        }
    }

    /// Applies a route's own default and maximum page size, both counted in items.
    pub(crate) fn bounded(self, default: usize, most: usize) -> Self {
        Self { items: self.items.min(if self.limit.is_some() { most } else { default }), ..self }
    }

    /// The position of the first item, or `None` for the beginning of the list.
    pub(crate) fn start(&self) -> Option<&str> {
        self.start.as_deref().filter(|start| !start.is_empty())
    }
}

impl Query {
    /// Parses the query of a URI. Bytes that are not UTF-8 become replacement characters.
    pub(crate) fn of(uri: &Uri) -> Self {
        let pairs =
            Pairs::<Vec<(String, String)>>::try_from_uri(uri).map_or_else(|_| Vec::new(), |pairs| pairs.0);
        let mut first = BTreeMap::new();
        for (name, value) in pairs {
            first.entry(name).or_insert(value);
        }
        Self(first)
    }

    /// The value of a parameter, or an empty string if the parameter is present but has no value.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub(crate) fn set(&mut self, name: &str, value: String) {
        self.0.insert(name.to_owned(), value);
    }

    pub(crate) fn remove(&mut self, name: &str) -> Option<String> {
        self.0.remove(name)
    }

    /// All parameters in alphabetical order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    pub(crate) fn percent_encoded(&self) -> Self {
        let encode_byte = |byte: u8| match byte.is_ascii_alphanumeric() || b"-._~:".contains(&byte) {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        };
        let encode = |text: &str| text.bytes().map(encode_byte).collect::<String>();
        Self(self.iter().map(|(name, value)| (encode(name), encode(value))).collect())
    }

    /// The page requested by the `start` and `limit` parameters.
    ///
    /// # Errors
    /// `CountInvalid` if `limit` is not a positive integer.
    pub(crate) fn page(&self, limits: &ApiLimits) -> ApiResult<PageRequest> {
        let limit = self.get("limit").map(|text| text.trim().parse::<u64>()).transpose();
        match limit {
            Ok(Some(0)) | Err(_) => Err(ErrorKind::CountInvalid.into()),
            Ok(limit) => Ok(PageRequest {
                is_resumable: self.asks_for("resumable"),
                ..PageRequest::new(self.get("start").map(str::to_owned), limit, limits)
            }),
        }
    }

    /// The id in the `head` parameter, if present. Fails with `InvalidResourceId` if the id is malformed.
    pub(crate) fn head<T: FromStr>(&self) -> ApiResult<Option<T>> {
        self.get("head").map(parse_id).transpose()
    }

    /// The ids in the `id` parameter, in the order given.
    ///
    /// # Errors
    /// `InvalidResourceId` for the first invalid id, `TooManyIds` if there are too many.
    pub(crate) fn ids<T: FromStr>(&self, limits: &ApiLimits) -> ApiResult<Option<Vec<T>>> {
        self.get("id").map(|list| parse_ids(list.split(','), limits)).transpose()
    }

    /// The sort order requested by the `reverse` parameter. The list is reversed if the value is empty or equals
    /// `sort_key`. `false` keeps the default order, and any other value fails with `SortInvalid`.
    pub(crate) fn order(&self, sort_key: &str) -> ApiResult<SortOrder> {
        match self.get("reverse") {
            None => Ok(SortOrder::Usual),
            Some(value) if value.eq_ignore_ascii_case("false") => Ok(SortOrder::Usual),
            Some(value) if value.is_empty() || value == sort_key => Ok(SortOrder::Reversed),
            Some(_) => Err(ErrorKind::SortInvalid.into()),
        }
    }

    /// The `height` parameter, defaulting to the height of the head.
    ///
    /// # Errors
    /// `HeightInvalid` if it is not the height of a committed block.
    pub(crate) fn height(&self, head: u64) -> ApiResult<u64> {
        let Some(text) = self.get("height") else { return Ok(head) };
        let height = text.parse().ok().filter(|height| *height <= head && !text.starts_with('+'));
        height.ok_or_else(|| ApiError::invalid_height(text))
    }

    /// The first epoch whose proof the client needs: `from_epoch`, but at least 1. Epoch 0 needs no proof.
    pub(crate) fn first_epoch(&self) -> ApiResult<u64> {
        let number = self.get("from_epoch").map_or(Ok(1), str::parse::<u64>);
        Ok(number.map_err(|_| ErrorKind::EpochInvalid)?.max(1))
    }

    /// The state address prefixes in the `address` parameter. An empty list means all addresses.
    ///
    /// # Errors
    /// `InvalidStateAddress` if a prefix is invalid, `TooManyIds` if there are too many prefixes.
    pub(crate) fn prefixes(&self, limits: &ApiLimits) -> ApiResult<Vec<String>> {
        let list = self.get("address").unwrap_or_default();
        let prefixes: Vec<_> = list.split(',').filter(|prefix| !prefix.is_empty()).collect();
        if prefixes.len() > limits.ids {
            return Err(ApiError::limit(ErrorKind::TooManyIds, limits.ids));
        }
        prefixes.into_iter().map(|prefix| Ok(parse_prefix(prefix)?.to_string())).collect()
    }

    /// Whether a flag is set, meaning that the parameter is present and is either empty or `true`.
    pub(crate) fn asks_for(&self, name: &str) -> bool {
        self.get(name).is_some_and(|value| value.is_empty() || value.eq_ignore_ascii_case("true"))
    }

    /// How long the client wants to wait: the `wait` parameter in whole seconds, capped at `wait_max`. As in Sawtooth,
    /// an empty or non-integer value means 95% of `wait_max`.
    pub(crate) fn wait(&self, limits: &ApiLimits) -> Option<Duration> {
        self.patience("wait", limits)
    }

    /// The same for another parameter.
    pub(crate) fn patience(&self, name: &str, limits: &ApiLimits) -> Option<Duration> {
        let text = self.get(name).filter(|text| !text.eq_ignore_ascii_case("false"))?;
        let wanted = text.trim().parse().map_or(limits.wait_max * 95 / 100, Duration::from_secs);
        Some(wanted.min(limits.wait_max))
    }
}

/// Parses an id, or returns `InvalidResourceId`.
pub(crate) fn parse_id<T: FromStr>(text: &str) -> ApiResult<T> {
    text.parse().map_err(|_| ApiError::invalid_id(text))
}

/// Parses a state address or a prefix of one, or returns `InvalidStateAddress`.
pub(crate) fn parse_prefix(text: &str) -> ApiResult<AddressPrefix> {
    text.parse().map_err(|_| ErrorKind::InvalidStateAddress.into())
}

/// # Errors
/// `InvalidResourceId` for the first invalid id, `TooManyIds` if there are too many.
pub(crate) fn parse_ids<'a, T: FromStr>(
    texts: impl Iterator<Item = &'a str>,
    limits: &ApiLimits,
) -> ApiResult<Vec<T>> {
    let ids = texts.take(limits.ids.saturating_add(1)).map(parse_id).collect::<ApiResult<Vec<T>>>()?;
    if ids.len() > limits.ids {
        return Err(ApiError::limit(ErrorKind::TooManyIds, limits.ids));
    }
    Ok(ids)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use ledger_types::BatchId;

    use super::{Query, SortOrder};
    use crate::http::error::ErrorKind;
    use crate::http::limits::ApiLimits;

    fn query(text: &str) -> Query {
        Query::of(&format!("/blocks?{text}").parse().unwrap())
    }

    #[test]
    fn parameters_are_decoded_and_the_first_value_counts() {
        let query = query("b=x%20y+z&a&b=2&c=%ff&d==&&e=%C3%A9");
        let pairs: Vec<_> = query.iter().collect();
        assert_eq!(pairs, [("a", ""), ("b", "x y z"), ("c", "\u{fffd}"), ("d", "="), ("e", "é")]);
    }

    #[test]
    fn a_limit_must_be_a_positive_integer() {
        let limits = ApiLimits::default();
        for bad in
            ["limit=0", "limit=-1", "limit=x", "limit=", "limit", "limit=1.5", "limit=99999999999999999999"]
        {
            assert_eq!(query(bad).page(&limits).unwrap_err().kind, ErrorKind::CountInvalid, "{bad}");
        }
        for (good, effective) in
            [("", 100), ("limit=7", 7), ("limit=+7", 7), ("limit=1000", 1_000), ("limit=1001", 1_000)]
        {
            assert_eq!(query(good).page(&limits).unwrap().items, effective, "{good}");
        }
    }

    #[test]
    fn an_empty_start_means_the_first_item_but_is_echoed() {
        let request = query("start").page(&ApiLimits::default()).unwrap();
        assert_eq!(request.start(), None);
        assert_eq!(request.start.as_deref(), Some(""));
    }

    #[test]
    fn ids_must_be_128_lower_case_hex_characters() {
        let limits = ApiLimits { ids: 2, ..ApiLimits::default() };
        let a = BatchId([0xab; 64]);
        let b = BatchId([1; 64]);
        assert_eq!(query("").ids::<BatchId>(&limits), Ok(None));
        assert_eq!(query(&format!("id={b},{a}")).ids(&limits), Ok(Some(vec![b, a])));
        let upper = a.to_string().to_uppercase();
        for bad in ["id=", "id=abc", &format!("id={upper}"), &format!("id={a},"), &format!("id={a},,{b}")] {
            assert_eq!(
                query(bad).ids::<BatchId>(&limits).unwrap_err().kind,
                ErrorKind::InvalidResourceId,
                "{bad}"
            );
        }
        let many = query(&format!("id={a},{a},{a}")).ids::<BatchId>(&limits);
        assert_eq!(many.unwrap_err().kind, ErrorKind::TooManyIds);
    }

    #[test]
    fn reverse_may_be_empty_the_sort_key_or_false() {
        for (text, expected) in [
            ("", Ok(SortOrder::Usual)),
            ("reverse", Ok(SortOrder::Reversed)),
            ("reverse=", Ok(SortOrder::Reversed)),
            ("reverse=block_num", Ok(SortOrder::Reversed)),
            ("reverse=False", Ok(SortOrder::Usual)),
            ("reverse=default", Err(ErrorKind::SortInvalid.into())),
            ("reverse=true", Err(ErrorKind::SortInvalid.into())),
        ] {
            assert_eq!(query(text).order("block_num"), expected, "{text}");
        }
    }

    #[test]
    fn a_wait_has_an_upper_limit() {
        let limits = ApiLimits { wait_max: Duration::from_secs(100), ..ApiLimits::default() };
        for (text, seconds) in [
            ("", None),
            ("wait=false", None),
            ("wait=FALSE", None),
            ("wait", Some(95)),
            ("wait=true", Some(95)),
            ("wait=-3", Some(95)),
            ("wait=0", Some(0)),
            ("wait=10", Some(10)),
            ("wait=101", Some(100)),
            ("wait=18446744073709551615", Some(100)),
        ] {
            assert_eq!(query(text).wait(&limits), seconds.map(Duration::from_secs), "{text}");
        }
    }
}
