//! Parses the output of `git push --porcelain`.

use std::collections::BTreeMap;

use crate::repo::text::{bounded_lines, clean_text};

/// The result of pushing one ref.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PushStatus {
    /// The remote moved the ref.
    Ok,
    /// The ref already had this value.
    UpToDate,
    /// Git did not send the ref: the update is not a fast-forward, or another ref of an atomic
    /// push failed. With git's reason.
    Rejected(String),
    /// The remote refused the ref. With the remote's reason.
    RemoteRejected(String),
    /// The remote did not report a result for the ref. With git's reason.
    Unreported(String),
}

/// The result of a push.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PushReport {
    /// The result for each ref, by its name on the remote.
    pub refs: BTreeMap<String, PushStatus>,
    /// The lines that the remote's hooks printed, without unprintable characters. Of many lines,
    /// the first and the last ones.
    pub remote_lines: Vec<String>,
}

impl PushReport {
    /// Returns whether every ref now has the pushed value on the remote.
    pub fn is_ok(&self) -> bool {
        let mut results = self.refs.values();
        results.all(|status| matches!(status, PushStatus::Ok | PushStatus::UpToDate))
    }

    /// Parses the output of `git push --porcelain`.
    pub(super) fn parse(stdout: &[u8], stderr: &[u8]) -> Self {
        let stdout = String::from_utf8_lossy(stdout);
        let stderr = String::from_utf8_lossy(stderr);
        Self {
            refs: stdout.lines().filter_map(parse_status).collect(),
            remote_lines: bounded_lines(stderr.lines().filter_map(remote_line)),
        }
    }
}

/// Parses a line of the form `flag TAB from:to TAB summary (reason)`. Returns the name of the ref
/// on the remote, and its status. Returns `None` for other lines.
fn parse_status(line: &str) -> Option<(String, PushStatus)> {
    let mut fields = line.splitn(3, '\t');
    let (flag, refs, summary) = (fields.next()?, fields.next()?, fields.next()?);
    let (_, name) = refs.rsplit_once(':')?;
    let status = match flag {
        " " | "+" | "-" | "*" => PushStatus::Ok,
        "=" => PushStatus::UpToDate,
        "!" if summary.starts_with("[remote rejected]") => {
            PushStatus::RemoteRejected(reason(summary))
        }
        "!" if summary.starts_with("[remote failure]") => PushStatus::Unreported(reason(summary)),
        "!" => PushStatus::Rejected(reason(summary)),
        _ => return None,
    };
    Some((name.to_owned(), status))
}

/// Returns the reason in the parentheses of a summary, or else the whole summary.
fn reason(summary: &str) -> String {
    if let Some((_, rest)) = summary.split_once(" (")
        && let Some(inside) = rest.strip_suffix(')')
    {
        return clean_text(inside);
    }
    clean_text(summary)
}

/// Returns the text of a line that came from the remote. Returns `None` for other lines.
fn remote_line(line: &str) -> Option<String> {
    let text = match line.strip_prefix("remote: ") {
        Some(text) => text,
        // If receive-pack fails before any hook runs, git reports that as an error of its own.
        None => line
            .strip_prefix("error: ")
            .filter(|text| text.starts_with("remote unpack failed: "))?,
    };
    // Git can end the line with the terminal code that erases the rest of a line.
    let cleaned = clean_text(text.trim_end_matches("\u{1b}[K"));
    Some(cleaned.trim_end().to_owned())
}
