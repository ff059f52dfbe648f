//! Which texts of a member are masked before she signs them.
//!
//! Charters and notices are missing here, because programs read them. So are renewals,
//! whose texts must equal those of the first version.

use git_quorum_core::ledger::{AnswerProposal, Ask, CharterProposal, CheckReport, Comment, Review};

use super::known::mask_known;
use crate::note::Note;

/// Something that holds words which a member has written.
pub(crate) trait MemberTexts {
    fn texts(&mut self) -> Vec<&mut String>;
}

/// Masks the credentials of known formats. Returns what to tell the member, or `None` if her texts
/// stay as they are.
pub(crate) fn mask(written: &mut impl MemberTexts) -> Option<Note> {
    let mut has_masked = false;
    for text in written.texts() {
        let masked = mask_known(text);
        has_masked |= masked != *text;
        *text = masked;
    }
    let words = "Something in your text looks like a credential. It was masked, because the ledger \
                 keeps a text for ever. Your own commits are not masked.";
    has_masked.then(|| Note::ToDo(words.to_owned()))
}

/// A reason that becomes a part of a statement.
impl MemberTexts for String {
    fn texts(&mut self) -> Vec<&mut String> {
        vec![self]
    }
}

impl MemberTexts for Review {
    fn texts(&mut self) -> Vec<&mut String> {
        Vec::from_iter(self.evidence.iter_mut().chain([&mut self.text]))
    }
}

impl MemberTexts for CheckReport {
    fn texts(&mut self) -> Vec<&mut String> {
        Vec::from_iter(self.evidence.iter_mut().chain([&mut self.text]))
    }
}

impl MemberTexts for Comment {
    fn texts(&mut self) -> Vec<&mut String> {
        vec![&mut self.text]
    }
}

impl MemberTexts for Ask {
    fn texts(&mut self) -> Vec<&mut String> {
        let mut texts = vec![&mut self.title, &mut self.text];
        texts.extend(self.options.iter_mut().chain(&mut self.reading));
        texts
    }
}

impl MemberTexts for AnswerProposal {
    fn texts(&mut self) -> Vec<&mut String> {
        vec![&mut self.title, &mut self.text]
    }
}

impl MemberTexts for CharterProposal {
    fn texts(&mut self) -> Vec<&mut String> {
        vec![&mut self.title, &mut self.text]
    }
}
