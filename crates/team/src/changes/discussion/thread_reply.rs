//! A reply is a comment that names a remark. This is how its text does that
//! (`ledger-spec/view.md`, "Threads").

use git_quorum_core::id::{Digest, EntryId};

/// How the text of a reply begins.
const LABEL: &str = "re ";

/// What follows the id in a reply that marks its remark as done.
const DONE: &str = " (done)";

/// How many digits the id of a remark has.
const ID_DIGITS: usize = 12;

/// What a member says about a remark.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ThreadReply {
    /// The id of the remark.
    pub thread: String,
    pub words: String,
    /// Whether it says that the remark needs nothing more.
    pub is_done: bool,
}

/// Returns the id of the remark that has this text in this entry.
pub fn thread_id(entry: EntryId, text: &str) -> String {
    let digest = Digest::of(format!("{entry}\n{text}").as_bytes());
    format!("{:.ID_DIGITS$}", digest.to_string())
}

impl ThreadReply {
    /// Returns the text of the comment that holds this reply.
    pub(crate) fn signed_text(&self) -> String {
        let mark = if self.is_done { DONE } else { "" };
        let text = format!("{LABEL}{}{mark}: {}", self.thread, self.words);
        text.trim_end().to_owned()
    }

    /// Parses the text of a comment. Returns `None` if it names no remark.
    pub fn parse(text: &str) -> Option<Self> {
        let (name, words) = text.strip_prefix(LABEL)?.split_once(':')?;
        let (thread, mark) = name.split_at_checked(ID_DIGITS)?;
        let is_id = thread.bytes().all(|it| it.is_ascii_hexdigit());
        (is_id && ["", DONE].contains(&mark)).then(|| Self {
            thread: thread.to_owned(),
            words: words.strip_prefix(' ').unwrap_or(words).to_owned(),
            is_done: mark == DONE,
        })
    }

    /// Returns whether a comment only marks a remark as done, and so asks for no answer.
    pub(crate) fn is_bare_mark(text: &str) -> bool {
        Self::parse(text).is_some_and(|it| it.is_done && it.words.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_is_read_as_it_was_signed() {
        for (words, is_done) in [("(done): no\nreally", false), ("Thanks.", true), ("", true)] {
            let reply = ThreadReply {
                thread: "0123456789ab".to_owned(),
                words: words.to_owned(),
                is_done,
            };
            assert_eq!(ThreadReply::parse(&reply.signed_text()), Some(reply));
        }
    }

    #[test]
    fn other_texts_name_no_remark() {
        for text in ["re the database: no", "re 0123: a", "re 0123456789abc: a"] {
            assert_eq!(ThreadReply::parse(text), None, "{text}");
        }
    }
}
