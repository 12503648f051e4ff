//! Splits lists into pages, each with a link to the next page.

use std::time::{Duration, Instant};

use dgt_api_types::{List, Paging, U64};
use ledger::reader::ReadError;
use ledger_types::BlockId;
use serde::Serialize;

use super::call::Call;
use super::envelope;
use super::error::ApiResult;
use super::query::PageRequest;

/// How long one request searches a list that has no index.
pub(crate) const SEARCH_TIME: Duration = Duration::from_millis(100);

/// A filter for the items of a list.
pub(crate) struct ListFilter<'a, T> {
    pub(crate) accepts: &'a dyn Fn(&T) -> bool,
    /// The time allowed for filtering. When the time runs out, the page is returned as it is, even if empty, with a
    /// link to the first unexamined item.
    pub(crate) time_limit: Duration,
}

/// An item of a list.
pub(crate) trait Listed {
    /// Identifies the item in the `start` parameter and in `paging.next_position`.
    fn position(&self) -> String;
    /// The approximate size of the item, which counts towards the size of a page.
    fn content_bytes(&self) -> usize;
}

/// One page of a list: a range of consecutive items.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Page<T> {
    items: Vec<T>,
    /// The `start` and `limit` parameters for the response's link: the position of the page and its effective item
    /// limit. In an unpaged response, `start` is empty and `limit` is 0.
    pub(crate) start: String,
    pub(crate) limit: usize,
    next: Option<String>,
    /// The node's base, if the list may lack items because of it.
    base: Option<u64>,
}

impl<T: Listed> Page<T> {
    pub(crate) fn empty() -> Self {
        Self::whole(Vec::new())
    }

    /// A list that is not paged.
    pub(crate) fn whole(items: Vec<T>) -> Self {
        Self { items, start: String::new(), limit: 0, next: None, base: None }
    }

    /// Takes items until the page is full. It reads one extra item to find where the next page begins.
    pub(crate) fn collect(
        source: impl IntoIterator<Item = Result<T, ReadError>>,
        request: &PageRequest,
    ) -> Result<Self, ReadError> {
        let mut page = Self::empty();
        let mut bytes = 0_usize;
        for item in source {
            let item = item?;
            bytes = bytes.saturating_add(item.content_bytes());
            let full = page.items.len() >= request.items || bytes > request.bytes;
            if full && !page.items.is_empty() {
                page.next = Some(item.position());
                break;
            }
            page.items.push(item);
        }
        if let Some(first) = page.items.first() {
            page.start = first.position();
            page.limit = request.items;
        }
        Ok(page)
    }

    /// Like [`Page::collect`], but takes only the items that a filter accepts.
    pub(crate) fn select(
        source: impl Iterator<Item = Result<T, ReadError>>,
        request: &PageRequest,
        filter: Option<&ListFilter<'_, T>>,
    ) -> Result<Self, ReadError> {
        let Some(filter) = filter else { return Self::collect(source, request) };
        // The timer starts only once the first item has been read, so that every page makes progress.
        let mut began: Option<Instant> = None;
        let mut unexamined = None;
        let in_time = source.take_while(|item| {
            let is_late = began.is_some_and(|began| began.elapsed() >= filter.time_limit);
            began.get_or_insert_with(Instant::now);
            unexamined = item.as_ref().ok().filter(|_| is_late).map(T::position);
            unexamined.is_none()
        });
        let page = Self::collect(in_time.filter(|item| item.as_ref().map_or(true, filter.accepts)), request)?;
        Ok(Self { next: page.next.or(unexamined), ..page })
    }
}

impl<T> Page<T> {
    /// Builds a page from items that have already been limited to one page. `next` is where the next page begins.
    pub(crate) fn of(items: Vec<T>, next: Option<String>, request: &PageRequest) -> Self {
        Self {
            items,
            start: request.start.clone().unwrap_or_default(),
            limit: request.items,
            next,
            base: None,
        }
    }

    /// Tells the client that the list ends at the node's base, if there is one.
    pub(crate) fn cut_by(self, base: Option<u64>) -> Self {
        Self { base, ..self }
    }

    pub(crate) fn items(&self) -> &[T] {
        &self.items
    }

    /// The items, and the position at which the next page begins.
    pub(crate) fn into_parts(self) -> (Vec<T>, Option<String>) {
        (self.items, self.next)
    }

    /// Builds the response for this page. `shape` converts an item to its JSON form.
    pub(crate) fn respond<S: Serialize>(
        self,
        call: &Call,
        request: &PageRequest,
        head: BlockId,
        shape: impl FnMut(T) -> ApiResult<S>,
    ) -> ApiResult {
        let List { data, head, link, paging } = self.into_list(call, request, head);
        let data = data.into_iter().map(shape).collect::<ApiResult<_>>()?;
        Ok(envelope::ok(&List { data, head, link, paging }))
    }

    pub(crate) fn into_list(self, call: &Call, request: &PageRequest, head: BlockId) -> List<T> {
        let head_text = head.to_string();
        let limit = self.limit.to_string();
        let link = call.link(&[("head", &head_text), ("start", &self.start), ("limit", &limit)]);
        let next = self.next.as_deref().map(|next| call.link(&[("head", &head_text), ("start", next)]));
        let paging = Paging {
            base: self.base.map(U64),
            limit: request.limit,
            next,
            next_position: self.next,
            start: request.start.clone(),
        };
        List { data: self.items, head, link, paging }
    }
}

#[cfg(test)]
mod tests {
    use ledger::reader::ReadError;

    use super::{Duration, ListFilter, Listed, Page};
    use crate::http::limits::ApiLimits;
    use crate::http::query::PageRequest;

    impl Listed for usize {
        fn position(&self) -> String {
            self.to_string()
        }

        fn content_bytes(&self) -> usize {
            *self
        }
    }

    fn request(limit: u64, page_bytes: usize) -> PageRequest {
        PageRequest::new(None, Some(limit), &ApiLimits { page_bytes, ..ApiLimits::default() })
    }

    fn page(sizes: &[usize], limit: u64, page_bytes: usize) -> (Vec<usize>, Option<String>) {
        let page = Page::collect(sizes.iter().copied().map(Ok), &request(limit, page_bytes)).unwrap();
        (page.items, page.next)
    }

    #[test]
    fn a_page_ends_at_the_item_limit_the_size_limit_or_the_end_of_the_list() {
        assert_eq!(page(&[1, 2, 3], 3, 100), (vec![1, 2, 3], None));
        assert_eq!(page(&[1, 2, 3], 2, 100), (vec![1, 2], Some("3".into())));
        assert_eq!(page(&[1, 2, 3], 9, 3), (vec![1, 2], Some("3".into())));
        assert_eq!(
            page(&[50, 2], 9, 3),
            (vec![50], Some("2".into())),
            "the first item must always be included"
        );
        assert_eq!(page(&[usize::MAX, usize::MAX], 9, 3), (vec![usize::MAX], Some(usize::MAX.to_string())));
        assert_eq!(page(&[], 9, 3), (vec![], None));
    }

    #[test]
    fn a_filtered_page_that_runs_out_of_time_links_to_the_rest() {
        let even = |time_limit| {
            let filter = ListFilter { accepts: &|item: &usize| item.is_multiple_of(2), time_limit };
            let page = Page::select((1..=7).map(Ok), &request(2, 100), Some(&filter)).unwrap();
            (page.items, page.next)
        };
        assert_eq!(even(Duration::MAX), (vec![2, 4], Some("6".into())));
        assert_eq!(even(Duration::ZERO), (vec![], Some("2".into())));
    }

    #[test]
    fn a_page_reads_only_one_extra_item() {
        let source = [Ok(1), Ok(2), Err(ReadError::damaged("block", "3", "too far"))];
        assert_eq!(Page::collect(source, &request(1, 100)).unwrap().next.as_deref(), Some("2"));
        let source = [Ok(1), Err(ReadError::damaged("block", "2", "next"))];
        assert!(Page::collect(source, &request(1, 100)).is_err());
    }
}
