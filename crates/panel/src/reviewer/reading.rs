//! What a reviewer program concluded, and the review that is signed for it.

use git_quorum_audit::evidence_line::{EvidenceLine, ListItem};
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Review, Verdict, limits};
use git_quorum_team::changes::discussion::finding_state::{Mark, TrackedFinding};
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::excerpt::clipped;
use git_quorum_team::reviewer_answer::{finding_lines, one_line};
use serde::{Deserialize, Serialize};

use super::rules::GENERATED;
use crate::reviewer::finding_likeness::is_same_in_unchanged_file;

/// The longest line of evidence, in bytes.
const LINE_BYTES: usize = 300;

/// The last line of a rejection whose blocking findings all look like dismissed ones.
pub(crate) const REPEATS_DISMISSED: &str = "repeats dismissed findings";

/// The last line of a rejection with findings that the program has not reported this time.
pub(crate) const KEPT_FINDINGS: &str = "keeps earlier findings whose files have not changed";

/// The same for findings that a reviewer of the earlier ledger has reported.
pub(crate) const INHERITED_FINDINGS: &str = "keeps findings of the earlier ledger";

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
    pub(crate) fn rejects(&self) -> bool {
        self.verdict == Verdict::Reject
    }

    /// Returns the labels of the files that the prompt left out because they were exempt.
    pub(crate) fn exempt_files(&self) -> impl Iterator<Item = &str> {
        let reason = format!(" ({GENERATED})");
        self.not_read
            .iter()
            .filter_map(move |it| it.strip_suffix(&reason))
    }

    /// Adds those of the `kept` findings that the program has not reported again. It then rejects.
    pub(crate) fn keeping(&self, kept: &[&TrackedFinding]) -> Self {
        self.with_findings(kept, KEPT_FINDINGS)
    }

    /// The same for the findings of an earlier ledger.
    pub(crate) fn inheriting(&self, inherited: &[TrackedFinding]) -> Self {
        self.with_findings(&Vec::from_iter(inherited), INHERITED_FINDINGS)
    }

    fn with_findings(&self, kept: &[&TrackedFinding], last_line: &str) -> Self {
        let reported = Vec::from_iter(self.text.lines().filter_map(Finding::parse));
        let mut missing = Vec::from_iter(kept.iter().map(|it| it.finding.clone()));
        for finding in reported.iter().filter(|it| it.blocking) {
            missing.retain(|old| !is_same_in_unchanged_file(finding, old));
        }
        if missing.is_empty() {
            return self.clone();
        }
        let mut text = finding_lines(&[missing, reported].concat());
        for line in self.text.lines() {
            let ends_kept =
                Mark::parse(line).is_some_and(|(_, id, _)| kept.iter().any(|it| it.id == id));
            if Finding::parse(line).is_none() && !ends_kept && line != REPEATS_DISMISSED {
                text += &format!("{line}\n");
            }
        }
        Self {
            verdict: Verdict::Reject,
            text: text + last_line,
            ..self.clone()
        }
    }

    /// Returns the review to sign. `absent` names the reviewers that had no result, with the cause.
    pub(crate) fn review(&self, proposal: EntryId, absent: &[String]) -> Review {
        let mut lines = vec![EvidenceLine::Program(&self.program)];
        lines.extend(self.model.as_deref().map(EvidenceLine::Model));
        if let Some(reviewer) = &self.stands_in_for {
            lines.push(EvidenceLine::StandIn(reviewer.as_str()));
        }
        lines.push(EvidenceLine::Prompt(self.prompt));
        lines.push(EvidenceLine::Answer(self.answer));
        append_list(
            &mut lines,
            EvidenceLine::NotReadBy,
            absent,
            limits::EVIDENCE / 2,
        );
        // The panel adds its name.
        append_list(
            &mut lines,
            EvidenceLine::NotRead,
            &self.not_read,
            limits::EVIDENCE - 1,
        );
        Review {
            evidence: lines
                .iter()
                .map(|it| clipped(one_line(&it.text()), LINE_BYTES))
                .collect(),
            proposal,
            text: self.text.clone(),
            verdict: self.verdict,
        }
    }
}

/// Appends a line for each item until there are `most` lines. The last one counts the rest.
fn append_list<'a>(
    lines: &mut Vec<EvidenceLine<'a>>,
    line_for: fn(ListItem<'a>) -> EvidenceLine<'a>,
    items: &'a [String],
    most: usize,
) {
    for (index, item) in items.iter().enumerate() {
        let left = items.len() - index;
        if lines.len() + 1 == most && left > 1 {
            lines.push(line_for(ListItem::More(left)));
            return;
        }
        lines.push(line_for(ListItem::Named(item)));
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
        assert_eq!(evidence.len(), limits::EVIDENCE - 1);
        assert_eq!(evidence[7], "not read by: 6 more");
        assert_eq!(evidence[14], "not read: 34 more");
        assert!(evidence[0].len() <= LINE_BYTES && !evidence[0].contains('\n'));
    }
}
