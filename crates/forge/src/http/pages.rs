//! Walks through the pages of a list.

use serde::de::IgnoredAny;

use super::{Client, Response, absolute, lock};
use crate::origin::Origin;
use crate::{Error, Result};

/// The most bytes in all pages of a list.
const MAX_BYTES: usize = 256 << 20;
const MAX_PAGES: usize = 200;

/// The pages of a list. Ends after the first error.
pub(crate) struct Pages<'a> {
    client: &'a Client,
    list: String,
    next: Option<String>,
    pages: usize,
    items: usize,
    bytes: usize,
}

impl<'a> Pages<'a> {
    pub(super) fn new(client: &'a Client, list: String) -> Self {
        let first = if client.has_page_numbers {
            format!("{list}&page=1")
        } else {
            list.clone()
        };
        Self {
            client,
            list,
            next: Some(first),
            pages: 0,
            items: 0,
            bytes: 0,
        }
    }

    fn read(&mut self, url: &str) -> Result<Response> {
        if self.pages >= MAX_PAGES || self.bytes > MAX_BYTES {
            return Err(Error::TooLarge);
        }
        // Without the token, another server could answer with an incomplete list.
        if Origin::of(url).as_ref() != Ok(&self.client.origin) {
            return Err(Error::malformed("the next page is on another server"));
        }
        let page = self.client.get_url(url)?;
        self.pages += 1;
        self.bytes += page.size();
        if !self.client.has_page_numbers {
            self.next = page.next().map(|link| absolute(&self.client.origin, link));
            if self.next.is_none() && self.is_full(&page) {
                // If the list grows, this page keeps its ETag, and the 304 has no link to the next.
                lock(&self.client.cache).remove(url);
            }
            return Ok(page);
        }
        let items = page.json::<Vec<IgnoredAny>>()?.len();
        self.items += items;
        let total = page
            .header("x-total-count")
            .and_then(|text| text.parse().ok());
        if page.next().is_some() || (items > 0 && total.is_none_or(|total| self.items < total)) {
            self.next = Some(format!("{}&page={}", self.list, self.pages + 1));
        }
        Ok(page)
    }

    /// A page that is an object is never full, because its total changes when the list grows.
    fn is_full(&self, page: &Response) -> bool {
        let mut parameters = self.list.split(['?', '&']);
        let Some(size) = parameters.find_map(|text| text.strip_prefix("per_page=")) else {
            return false;
        };
        let items = page.json::<Vec<IgnoredAny>>();
        items.is_ok_and(|items| size.parse() == Ok(items.len()))
    }
}

impl Iterator for Pages<'_> {
    type Item = Result<Response>;

    fn next(&mut self) -> Option<Self::Item> {
        let url = self.next.take()?;
        Some(self.read(&url))
    }
}
