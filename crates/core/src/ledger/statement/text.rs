//! The limits of texts that members write.

use crate::ledger::limits;
use crate::ledger::reject::{Reject, RejectReason};

/// Checks the title and the text of a proposal, as its entry will.
pub fn check_words(title: &str, text: &str) -> Result<(), Reject> {
    check_title(title)?;
    check_text(text)
}

/// Checks a title. A title is one line, and not empty.
pub(super) fn check_title(title: &str) -> Result<(), Reject> {
    check_line("title", title, limits::TITLE_BYTES)
}

/// Checks a text of one line, which must not be empty. `what` names the text in the error.
pub(super) fn check_line(what: &str, text: &str, max_bytes: usize) -> Result<(), Reject> {
    if text.is_empty() {
        return Err(bad_text(format!("the {what} is empty")));
    }
    check_length(what, text, max_bytes)?;
    if text.chars().any(char::is_control) {
        let why = "has a line break or another control character";
        return Err(bad_text(format!("the {what} {why}")));
    }
    Ok(())
}

/// Checks the items of evidence of a review or a check.
pub(super) fn check_evidence(items: &[String]) -> Result<(), Reject> {
    check_count("items of evidence", items.len(), limits::EVIDENCE)?;
    let mut items = items.iter();
    items.try_for_each(|item| check_line("item of evidence", item, limits::EVIDENCE_BYTES))
}

/// Checks the length of a list. `what` names its items in the error.
pub(super) fn check_count(what: &str, count: usize, most: usize) -> Result<(), Reject> {
    if count > most {
        let detail = format!("there are {count} {what}, and at most {most} are allowed");
        return Err(RejectReason::LimitExceeded.because(detail));
    }
    Ok(())
}

/// Checks a text of any number of lines. The text may be empty. Line feed and tab are the only
/// control characters that it may contain.
pub(in crate::ledger) fn check_text(text: &str) -> Result<(), Reject> {
    check_length("text", text, limits::TEXT_BYTES)?;
    if text
        .chars()
        .any(|c| c.is_control() && c != '\n' && c != '\t')
    {
        let why = "the text has a control character that is neither a line feed nor a tab";
        return Err(bad_text(why.to_owned()));
    }
    Ok(())
}

fn check_length(what: &str, text: &str, most: usize) -> Result<(), Reject> {
    let length = text.len();
    if length > most {
        let detail = format!("the {what} has {length} bytes, and at most {most} are allowed");
        return Err(bad_text(detail));
    }
    Ok(())
}

fn bad_text(detail: String) -> Reject {
    RejectReason::BadText.because(detail)
}
