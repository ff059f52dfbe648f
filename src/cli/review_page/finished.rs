//! Turns the items of a draft into a review that can be signed.

use std::collections::BTreeMap;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::counted;
use git_quorum_team::approver::directs_reviewers;
use git_quorum_team::changes::discussion::closing::closing_text;
use git_quorum_team::changes::discussion::finding_state::{TrackedFinding, findings_of};
use git_quorum_team::changes::discussion::remark::Remark;
use git_quorum_team::changes::discussion::remark_list::MOST_REMARKS;
use git_quorum_team::changes::discussion::thread_reply::ThreadReply;
use git_quorum_team::changes::discussion::threads::{Thread, check_replies, threads};
use git_quorum_team::changes::reading::change_view::{Extent, Reader, change_view};
use git_quorum_team::changes::reviewing::need_of_review::why_no_review;
use git_quorum_team::changes::reviewing::remark_check::ChangedFiles;
use git_quorum_team::changes::reviewing::review_request::ReviewRequest;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::versions::replacements::replaced_changes;
use git_quorum_team::questions::design_list::DesignDecisionView;
use git_quorum_team::questions::design_of_change::decisions_beside;
use git_quorum_team::{Code, Error, Result, Session};

use super::reviewer::Reviewer;
use crate::cli::style::{Role, Text};
use crate::cli::text_input::plain_text;
use crate::cli::web::{Choice, Content, Draft, Edit};

/// A draft that can be signed.
pub(super) struct Finished {
    pub draft: Draft,
    pub choice: Choice,
    pub change: ProposalView,
    pub review: ReviewRequest,
    /// The remarks to which she can reply.
    pub threads: Vec<Thread>,
    /// The findings that she dismisses.
    pub dismissed: Vec<TrackedFinding>,
    /// The design decisions that get the same verdict.
    pub decisions: Vec<DesignDecisionView>,
    /// What she should know before she signs.
    pub warnings: Vec<String>,
}

/// Returns each verdict with its draft, which also has what she has written on earlier versions.
pub(super) fn with_drafts(tally: &Tally, edits: Vec<Edit>) -> Vec<(Edit, Draft)> {
    let (verdicts, mut rest): (Vec<_>, Vec<_>) =
        edits.into_iter().partition(|edit| edit.choice().is_some());
    let mut all = Vec::new();
    for verdict in verdicts {
        let mut edits =
            Vec::from_iter(rest.extract_if(.., |edit| edit.belongs_to(tally, verdict.change)));
        edits.push(verdict.clone());
        all.push((verdict, Draft { edits }));
    }
    all
}

fn lineage_of(tally: &Tally, change: EntryId) -> Vec<EntryId> {
    Vec::from_iter(replaced_changes(tally, change).chain([change]))
}

fn refusal(message: &str) -> Error {
    Error::new(Code::BadInput, message)
}

fn plain_words(words: &str) -> String {
    plain_text(words).trim().to_owned()
}

fn as_paragraph(remark: &Remark) -> String {
    format!("About {:#}: {}", remark.place, plain_words(&remark.words))
}

impl Finished {
    pub(super) fn of(
        session: &Session,
        reviewer: &Reviewer,
        verdict: &Edit,
        draft: Draft,
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        let version = verdict.version;
        let view = session.view(session.change(&version.to_string())?)?;
        let (Some(choice), true) = (verdict.choice(), view.change_id == verdict.change) else {
            return Err(refusal("The draft is about another change."));
        };
        if view.subject.ref_name().is_none() {
            return Err(refusal(
                "It changes no files, so you judge it in the terminal.",
            ));
        }
        let mut finished = Self {
            review: ReviewRequest {
                verdict: choice.verdict(),
                ..ReviewRequest::new(version, "")
            },
            warnings: Vec::from_iter(why_no_review(session, &view, Some(&reviewer.member))),
            threads: threads(tally, version),
            dismissed: Vec::new(),
            decisions: decisions_beside(session, &view, &reviewer.member),
            draft,
            choice,
            change: view,
        };
        finished.add_items(session);
        finished.find_dismissed(session, reviewer)?;
        let review = &mut finished.review;
        check_replies(tally, version, &reviewer.member, &review.replies)?;
        let count = review.remarks.len() + review.replies.len() + review.dismissals.len();
        if count > MOST_REMARKS {
            return Err(refusal(&format!(
                "A review has at most {MOST_REMARKS} remarks."
            )));
        }
        match choice {
            Choice::Approve => {
                finished
                    .warnings
                    .extend(session.warnings_before_approval(version));
                finished
                    .warnings
                    .extend(named_rejections(session, reviewer, version)?);
                finished.warnings.extend(finished.open_remarks());
            }
            Choice::Close => {
                review.summary = closing_text(tally, version, &reviewer.member, &review.summary)?;
            }
            Choice::Reject | Choice::Comment if review.summary.is_empty() && count == 0 => {
                return Err(refusal("It has neither a summary nor a remark."));
            }
            Choice::Reject | Choice::Comment => {}
        }
        Ok(finished)
    }

    fn add_items(&mut self, session: &Session) {
        let mut summaries = Vec::new();
        let mut remarks: BTreeMap<EntryId, Vec<Remark>> = BTreeMap::new();
        let tally = &session.loaded.tally;
        let lineage = lineage_of(tally, self.change.change_id);
        for edit in &self.draft.edits {
            // The author reads no thread of a change that she has withdrawn.
            let is_orphan = !lineage.contains(&tally.first_version(edit.version));
            match edit.content.clone() {
                Some(Content::Verdict {
                    hidden, decisions, ..
                }) => {
                    let is_final = matches!(self.choice, Choice::Approve | Choice::Close);
                    self.decisions
                        .retain(|decision| is_final && decisions.contains(&decision.id));
                    if !hidden.is_empty() {
                        self.warnings
                            .push(format!("The page says: {}", Untrusted(&hidden).quoted()));
                    }
                }
                Some(Content::Remark { remark, .. }) if is_orphan => {
                    summaries.push(as_paragraph(&remark))
                }
                Some(Content::Reply { words, .. } | Content::Dismissal { words, .. })
                    if is_orphan =>
                {
                    summaries.push(plain_words(&words));
                }
                Some(Content::Summary { words }) => summaries.push(plain_words(&words)),
                Some(Content::Remark { mut remark, .. }) => {
                    remark.words = plain_words(&remark.words);
                    if !remark.words.is_empty() {
                        remarks.entry(edit.version).or_default().push(remark);
                    }
                }
                Some(Content::Reply {
                    thread,
                    words,
                    is_done,
                }) => {
                    let words = plain_words(&words);
                    if is_done || !words.is_empty() {
                        self.review.replies.push(ThreadReply {
                            thread,
                            words,
                            is_done,
                        });
                    }
                }
                Some(Content::Dismissal { finding, words }) => {
                    let why = Vec::from_iter(words.split_whitespace()).join(" ");
                    self.review.dismissals.insert(finding, plain_words(&why));
                }
                None => {}
            }
        }
        for (version, remarks) in remarks {
            summaries.extend(self.add_remarks(session, version, &remarks));
        }
        summaries.retain(|it| !it.is_empty());
        self.review.summary = summaries.join("\n\n");
    }

    /// Looks up the findings that she dismisses, so that the terminal can show them.
    fn find_dismissed(&mut self, session: &Session, reviewer: &Reviewer) -> Result<()> {
        if self.review.dismissals.is_empty() {
            return Ok(());
        }
        let tally = &session.loaded.tally;
        let (_, charter) = session.charter()?;
        if !directs_reviewers(charter, &reviewer.member) {
            return Err(refusal(
                "Only a person who approves the charter can dismiss a finding.",
            ));
        }
        // Her draft follows a revision, so the finding can be about an earlier version.
        let versions = lineage_of(tally, self.change.change_id);
        let all = Vec::from_iter(
            versions
                .into_iter()
                .flat_map(|id| findings_of(tally, charter, id)),
        );
        for id in self.review.dismissals.keys() {
            let Some(found) = all.iter().find(|finding| finding.id == *id) else {
                return Err(refusal(
                    "It dismisses a finding that this change does not have.",
                ));
            };
            self.dismissed.push(found.clone());
        }
        Ok(())
    }

    /// Adds the remarks on one version. Returns those whose places cannot be found as paragraphs for
    /// the summary, so that no place blocks a review.
    fn add_remarks(
        &mut self,
        session: &Session,
        version: EntryId,
        remarks: &[Remark],
    ) -> Vec<String> {
        let files = ChangedFiles::of(session, version);
        let mut paragraphs = Vec::new();
        for remark in remarks {
            let checked = match &files {
                Ok(files) => files.check(remark).map_err(|error| error.message),
                Err(error) => Err(error.message.clone()),
            };
            match checked {
                Ok(checked) => self.review.remarks.push(checked),
                Err(why) => {
                    self.warnings
                        .push(format!("{why} So that remark is part of the summary."));
                    paragraphs.push(as_paragraph(remark));
                }
            }
        }
        paragraphs
    }

    /// Returns its review, after those of its design decisions.
    pub(super) fn requests(&self) -> impl Iterator<Item = ReviewRequest> {
        let reason = match self.choice {
            Choice::Close => "Its change is closed.",
            _ => "",
        };
        let decisions = self.decisions.iter().map(move |decision| ReviewRequest {
            verdict: self.choice.verdict(),
            ..ReviewRequest::new(decision.id, reason)
        });
        decisions.chain([self.review.clone()])
    }

    /// Returns a sentence about the threads that this review leaves open.
    fn open_remarks(&self) -> Option<String> {
        let marks = self.review.replies.iter().filter(|it| it.is_done);
        let marked = Vec::from_iter(marks.map(|it| &it.thread));
        let open = self
            .threads
            .iter()
            .filter(|it| !it.is_done && !marked.contains(&&it.id));
        match open.count() {
            0 => None,
            count => Some(format!("It leaves {} open.", counted(count, "remark"))),
        }
    }

    /// The verdict and the title, in one line.
    pub(super) fn heading(&self) -> Text {
        let role = match self.choice {
            Choice::Approve => Role::Good,
            Choice::Reject | Choice::Close => Role::Bad,
            Choice::Comment => Role::Heading,
        };
        let change = &self.change;
        let title = Untrusted(&change.title).quoted();
        let mut line = format!(
            " {} {title} by {}",
            change.change_id.short(),
            change.author()
        );
        if !self.review.remarks.is_empty() {
            line += &format!(", with {}", counted(self.review.remarks.len(), "remark"));
        }
        Text::of(role, self.choice.verb()).with(Role::Plain, line)
    }
}

/// Returns the earlier rejections that an approval will name as seen, a sentence each.
fn named_rejections(
    session: &Session,
    reviewer: &Reviewer,
    version: EntryId,
) -> Result<Vec<String>> {
    let reader = Reader {
        member: Some(&reviewer.member),
        extent: Extent::Short,
        since: None,
    };
    let view = change_view(session, &version.to_string(), reader)?.view;
    let mut sentences = Vec::new();
    let earlier = view.material.iter().flat_map(|it| &it.earlier.shown);
    for change in earlier.filter(|it| it.applies) {
        for rejection in &change.rejections {
            let member = &rejection.reasons.member;
            let id = change.change_id.short();
            sentences.push(format!(
                "It says that you have seen the rejection of {id} by {member}."
            ));
        }
    }
    Ok(sentences)
}
