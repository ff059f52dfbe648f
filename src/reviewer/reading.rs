//! What a reviewer program concluded, and the review that is signed for it.

use serde::{Deserialize, Serialize};

use super::answer::one_line;
use crate::audit::provenance::{MODEL, NOT_READ, NOT_READ_BY, PROGRAM, STAND_IN};
use crate::charter::MemberName;
use crate::client::excerpt::clipped;
use crate::id::{Digest, EntryId};
use crate::ledger::{Review, Verdict, limits};

/// The longest line of evidence, in bytes.
const LINE_BYTES: usize = 300;

/// The result of a run with a well-formed answer. A panel keeps it on disk.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Reading {
    pub verdict: Verdict,
    /// The findings and the summary.
    pub text: String,
    /// The program's name and version.
    pub program: String,
    pub model: Option<String>,
    pub prompt: Digest,
    pub answer: Digest,
    /// The files whose lines the prompt left out.
    pub not_read: Vec<String>,
    /// The tokens, as the program reports them.
    pub usage: Option<serde_json::Value>,
    /// The reviewer in whose place the program has read.
    pub stands_in_for: Option<MemberName>,
    /// The digest of the design decisions that were in force for the prompt. `None` if none was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub design: Option<Digest>,
}

impl Reading {
    pub fn rejects(&self) -> bool {
        self.verdict == Verdict::Reject
    }

    /// Returns the review to sign. `absent` names the reviewers that had no result, with the cause.
    pub fn review(&self, proposal: EntryId, absent: &[String]) -> Review {
        let mut evidence = vec![format!("{PROGRAM}{}", self.program)];
        evidence.extend(self.model.iter().map(|model| format!("{MODEL}{model}")));
        evidence.extend(
            self.stands_in_for
                .iter()
                .map(|it| format!("{STAND_IN}{it}")),
        );
        evidence.push(format!("prompt: sha256:{}", self.prompt));
        evidence.push(format!("answer: sha256:{}", self.answer));
        append_list(&mut evidence, NOT_READ_BY, absent, limits::EVIDENCE / 2);
        append_list(&mut evidence, NOT_READ, &self.not_read, limits::EVIDENCE);
        let lines = evidence.iter();
        Review {
            evidence: lines.map(|it| clipped(one_line(it), LINE_BYTES)).collect(),
            proposal,
            text: self.text.clone(),
            verdict: self.verdict,
        }
    }
}

/// Appends a line for each item until there are `most` lines. The last one counts the rest.
fn append_list(lines: &mut Vec<String>, label: &str, items: &[String], most: usize) {
    for (index, item) in items.iter().enumerate() {
        let left = items.len() - index;
        if lines.len() + 1 == most && left > 1 {
            lines.push(format!("{label}{left} more"));
            return;
        }
        lines.push(format!("{label}{item}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_evidence_fits_an_entry_and_counts_what_it_leaves_out() {
        let reading = Reading {
            verdict: Verdict::Approve,
            text: String::new(),
            program: "two\nlines".repeat(500),
            model: Some("m".to_owned()),
            prompt: Digest::of(b"p"),
            answer: Digest::of(b"a"),
            not_read: vec!["a.png (asset)".to_owned(); 40],
            usage: None,
            stands_in_for: None,
            design: None,
        };
        let absent = vec!["codex".to_owned(); 9];
        let evidence = reading.review(EntryId::new([0; 32]), &absent).evidence;
        assert_eq!(evidence.len(), limits::EVIDENCE);
        assert_eq!(evidence[7], "not read by: 6 more");
        assert_eq!(evidence[15], "not read: 33 more");
        assert!(evidence[0].len() <= LINE_BYTES && !evidence[0].contains('\n'));
    }
}
