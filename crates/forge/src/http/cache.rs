//! Keeps responses that have an ETag, so that the next call can be conditional.

use std::collections::VecDeque;

use super::Response;

const MAX_BYTES: usize = 16 << 20;
const MAX_ENTRIES: usize = 2048;

/// Responses by URL, with the least recently used one first.
#[derive(Default)]
pub(super) struct Cache {
    entries: VecDeque<(String, Response)>,
    bytes: usize,
}

impl Cache {
    /// Returns a response, and marks it as recently used.
    pub(super) fn get(&mut self, url: &str) -> Option<Response> {
        let response = self.remove(url)?;
        self.put(url, &response);
        Some(response)
    }

    /// Replaces the response for `url`, and drops the oldest ones that exceed the limits.
    pub(super) fn put(&mut self, url: &str, response: &Response) {
        self.remove(url);
        if response.header("etag").is_none() || response.size() > MAX_BYTES {
            return;
        }
        self.bytes += response.size();
        self.entries.push_back((url.to_owned(), response.clone()));
        while self.bytes > MAX_BYTES || self.entries.len() > MAX_ENTRIES {
            let Some((_, oldest)) = self.entries.pop_front() else {
                break;
            };
            self.bytes -= oldest.size();
        }
    }

    pub(super) fn remove(&mut self, url: &str) -> Option<Response> {
        let index = self.entries.iter().position(|(key, _)| key == url)?;
        let (_, response) = self.entries.remove(index)?;
        self.bytes -= response.size();
        Some(response)
    }
}
