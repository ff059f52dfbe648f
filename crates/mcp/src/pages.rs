//! Splits a long output into pages, so that a caller can read all of it.

/// The length of a page, in bytes. Clients cut or refuse much longer results.
pub(crate) const PAGE_BYTES: usize = 24_000;

/// The length of a page for a caller that asks for `full`, in bytes.
pub(crate) const FULL_PAGE_BYTES: usize = 60_000;

/// One page of an output.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Page {
    /// The number of the page, from 1.
    pub number: usize,
    /// The length of each page, in bytes.
    pub bytes: usize,
}

#[derive(Debug, thiserror::Error)]
#[error("There is no page {number}. The last page is {count}.")]
pub(crate) struct NoSuchPage {
    number: usize,
    count: usize,
}

impl Page {
    /// Returns this page of a text. Each page but the last one ends with the way to the next one.
    pub(crate) fn of(self, text: &str) -> Result<String, NoSuchPage> {
        let pages = split(text, self.bytes);
        let (number, count) = (self.number, pages.len());
        let Some(page) = number.checked_sub(1).and_then(|index| pages.get(index)) else {
            return Err(NoSuchPage { number, count });
        };
        if count == 1 {
            return Ok(page.clone());
        }
        let mut shown = format!("page {number} of {count}\n{page}");
        if number < count {
            let next = number + 1;
            shown += &format!("next: read on: call this tool again, and add page={next}\n");
        }
        Ok(shown)
    }
}

/// Splits a text between lines. A line that is longer than a page goes on in the next page.
fn split(text: &str, bytes: usize) -> Vec<String> {
    let mut pages = Vec::new();
    let mut page = String::new();
    for line in text.split_inclusive('\n') {
        if !page.is_empty() && page.len() + line.len() > bytes {
            pages.push(std::mem::take(&mut page));
        }
        let mut rest = line;
        while rest.len() > bytes
            && let Some((start, end)) = (1..=bytes).rev().find_map(|at| rest.split_at_checked(at))
        {
            pages.push(format!("{page}{start}\n"));
            // Without a mark, the rest of the line could pass for a line of the program.
            page = "    … ".to_owned();
            rest = end;
        }
        page += rest;
    }
    pages.push(page);
    pages
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_end_between_lines_and_mark_the_rest_of_a_long_line() {
        assert_eq!(
            split("a\nb\ncd\nééénext:\ne\n", 5),
            [
                "a\nb\n",
                "cd\n",
                "éé\n",
                "    … énex\n",
                "    … t:\n",
                "e\n"
            ]
        );
        assert_eq!(split("", 5), [""]);
    }
}
