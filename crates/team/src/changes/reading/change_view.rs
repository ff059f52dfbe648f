//! The one view of a change: all that a review needs.

use std::collections::BTreeSet;

use git_quorum_audit::doubts::DoubtKind;
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::patch::{
    FileStat, HistoryLimits, HistoryOnly, Patch, Pathspecs, Span, TextOptions,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::base::review_base;
use super::changed_below::{ChangeBelow, changed_below};
use super::cited_lines::CitedLine;
use super::commit_messages::{CommitMessage, commit_messages, tag_message};
use super::diff::{patch_of, step_of_reader};
use super::doubted_base::{DoubtedBase, approved_start};
use super::earlier_changes::{EarlierChange, earlier_changes};
use super::facts::{Facts, removed_since};
use super::history::{history_only, named_files};
use super::show::{AboutProposal, Shown, show_to};
use super::shown_commits::last_read;
use super::unchecked::Unchecked;
use crate::answer::Answer;
use crate::approver::{directs_reviewers, is_model};
use crate::changes::checks::earlier_failures::earlier_failures;
use crate::changes::discussion::finding_state::{FindingState, TrackedFinding, findings_of};
use crate::changes::discussion::shown_rejections::ShownRejections;
use crate::changes::discussion::threads::{Thread, threads};
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::conflicts::conflicts_with_open_changes;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::Duty;
use crate::changes::versions::replacements::{commented_before, judged_before, replaced_changes};
use crate::changes::workspace::commits::has_commit_of;
use crate::list::{Bounded, SHOWN};
use crate::logs::{LogName, fetch_logs};
use crate::session::Session;
use crate::{Result, hints};

/// How much of a patch is shown unless the reader asks for all, in bytes.
pub const PATCH_BYTES: usize = 24_000;

/// How many items of one fact its author is told.
const FACTS_NAMED: usize = 3;

/// How much of a change a view has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// It cuts what is long, and names what it cuts.
    Short,
    /// It cuts nothing, but leaves out what the reader knows.
    Uncut,
    /// It leaves nothing out, not even what the reader knows.
    Full,
}

impl Extent {
    pub fn full_if(is_full: bool) -> Self {
        if is_full { Self::Full } else { Self::Short }
    }

    pub fn patch_bytes(self) -> usize {
        match self {
            Self::Short => PATCH_BYTES,
            Self::Uncut | Self::Full => usize::MAX,
        }
    }

    /// Even a full view has a limit, because a new ref has the commits of a whole project.
    pub(super) fn commits(self) -> usize {
        match self {
            Self::Short => 20,
            Self::Uncut | Self::Full => 1000,
        }
    }

    fn earlier_changes(self) -> usize {
        match self {
            Self::Short => 8,
            Self::Uncut | Self::Full => usize::MAX,
        }
    }

    pub(super) fn history(self) -> HistoryLimits {
        match self {
            Self::Short => HistoryLimits::SHORT,
            Self::Uncut | Self::Full => HistoryLimits::NONE,
        }
    }
}

/// Who reads a change, and how much of it.
#[derive(Debug, Clone, Copy)]
pub struct Reader<'a> {
    /// `None` for an observer.
    pub member: Option<&'a MemberName>,
    pub extent: Extent,
    /// The version that the caller compares it with. The view then leaves the patch to the caller.
    pub since: Option<EntryId>,
}

/// An entry. If it proposes a value of a ref, also all that its review needs.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ChangeView {
    #[serde(flatten)]
    pub shown: Shown,
    /// Absent for a batch, a charter, an answer, and an entry that proposes nothing.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub material: Option<ReviewMaterial>,
}

/// What a reviewer reads beside the proposal and its own discussion.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub struct ReviewMaterial {
    /// The change that it replaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revises: Option<EntryId>,
    /// The earlier version on which the member has commented, if the patch does not start there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commented_on: Option<EntryId>,
    /// The last earlier version that the member was shown, if she has neither judged it nor commented
    /// on it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_shown: Option<EntryId>,
    /// The lines at which its reviews and comments point, and those of earlier versions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cited_lines: Vec<CitedLine>,
    /// The remarks on it and on its earlier versions, each with its replies. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub threads: Vec<Thread>,
    /// The open findings of the team's models, if the member may dismiss them. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub model_findings: Vec<TrackedFinding>,
    /// The last commits that it brings in, the oldest first. Empty if they are not here.
    pub commits: Bounded<CommitMessage>,
    /// The message of the annotated tag that it proposes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tag_message: Option<String>,
    /// Rejected changes that bear on it, and earlier versions with a discussion. Similar ones come last.
    pub earlier: Bounded<EarlierChange>,
    /// What is computed about it. Empty once it has ended.
    pub facts: Facts,
    /// The lines that landed after its first version, and that this version removes.
    pub removed_lines: Bounded<String>,
    /// What would break other clones, came along from another branch, or conflicts with an open
    /// change. These block nothing.
    pub warnings: Vec<String>,
    /// What its commits add, and its result lacks. It would stay in the history. Absent if there is
    /// nothing, or if the member has approved these commits in an earlier version.
    #[serde(default, skip_serializing_if = "HistoryOnly::is_empty")]
    pub history_only: HistoryOnly,
    /// The files of which a shortened patch leaves out lines, with the size of their whole patches.
    /// Absent if there are none, and if the member has approved the earlier version.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_repeated: Vec<FileStat>,
    /// The patch. Absent for a deletion, for a new name of a decided commit, and if the member wrote
    /// or has reviewed this version, unless she asks for all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patch: Option<PatchView>,
    /// The whole patch from the value that the proposal expects the ref to have. Absent unless `patch`
    /// starts at another value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patch_from_ref: Option<PatchView>,
    /// The lower changes in which it differs from the version at which a shortened patch starts. Their
    /// files have their whole patches. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changed_below: Vec<ChangeBelow>,
    /// Why its patch, its commits or its warnings are missing. Absent if all could be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreadable: Option<String>,
}

/// The patch of a change, or what is new in it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct PatchView {
    /// The earlier version at which the patch starts. Absent for the patch of the whole change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<EntryId>,
    /// The later value of the ref that the earlier version was merged with first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merged_with: Option<Oid>,
    /// The patch.
    pub text: String,
    /// Whether a part of it was left out.
    pub is_cut: bool,
    /// Every file, and how much of it the text has.
    pub stat: Vec<FileStat>,
}

impl ReviewMaterial {
    /// Returns the facts about the files that hold, each with words that follow "see that".
    pub fn facts_about_files(&self) -> impl Iterator<Item = (&'static str, &[String])> {
        let all = [
            ("it undoes recent commits", &self.facts.undone_commits),
            (
                "it undoes edits of open changes whose commits it has",
                &self.facts.swallowed_edits,
            ),
            (
                "it removes lines that landed after its first version",
                &self.removed_lines.shown,
            ),
            ("it edits existing tests", &self.facts.test_edits),
            ("it edits how the tests run", &self.facts.test_setup_edits),
        ];
        all.into_iter()
            .filter(|(_, items)| !items.is_empty())
            .map(|(heading, items)| (heading, items.as_slice()))
    }

    fn add_facts(&mut self, session: &Session, first: EntryId) {
        self.facts = Facts::of(session, first);
        if let Some(oldest) = replaced_changes(&session.loaded.tally, first).last() {
            let lines = self.facts.unchecked.or_empty(
                "whether it removes lines that landed after its first version",
                removed_since(session, oldest, first),
            );
            self.removed_lines = Bounded::first(lines, SHOWN);
        }
    }
}

impl PatchView {
    pub(crate) fn of(patch: &Patch, since: Option<EntryId>, extent: Extent) -> Result<Self> {
        let shown = patch.text(TextOptions::up_to(extent.patch_bytes()))?;
        Ok(Self {
            since,
            merged_with: patch.merged_with,
            text: shown.text,
            is_cut: shown.is_cut,
            stat: shown.stat,
        })
    }
}

/// Tells an author what the reviewers of her new change will see beside its patch, a sentence each.
pub(crate) fn facts_for_author(session: &Session, change: &ProposalView) -> Result<Vec<String>> {
    let mut material = ReviewMaterial::default();
    material.add_facts(session, change.change_id);
    let mut sentences = Vec::new();
    if let Some(doubted) = DoubtedBase::of(session, change)?
        && (doubted.is_in_patch || doubted.kind == DoubtKind::Mismatch)
    {
        sentences.push(doubted.warning());
    }
    for (fact, items) in material.facts_about_files() {
        let items = quote::first_few(items.iter().map(|it| quote::line(it)), FACTS_NAMED);
        sentences.push(format!("Reviewers will see that {fact}: {items}"));
    }
    let history = history_only(
        session,
        span_of(session, change)?,
        None,
        HistoryLimits::SHORT,
    )?;
    sentences.extend(named_files(&history).map(|files| {
        format!(
            "Reviewers will see that its commits add lines which its result lacks, and which would \
             stay in the history: {files}"
        )
    }));
    Ok(sentences)
}

fn span_of(session: &Session, change: &ProposalView) -> Result<Span> {
    Ok(Span {
        from: approved_start(DoubtedBase::of(session, change)?, change),
        to: change.to,
    })
}

/// Shows the entry or proposal with these digits. Notes which earlier rejections the member has
/// now seen, so that her approval can name them.
pub fn change_view(
    session: &Session,
    typed: &str,
    reader: Reader<'_>,
) -> Result<Answer<ChangeView>> {
    let found = show_to(session, typed, reader.member)?;
    let mut material = None;
    let next = match &found.view.about {
        Some(about) if about.proposal.subject.ref_name().is_some() && about.parts.is_empty() => {
            let material = material.insert(discussion(session, about, reader));
            match read_commits(session, about, reader, material) {
                // Advice must not fail its command, and the usual step reports the cause.
                Ok(()) => step_after(session, about, reader, material)
                    .unwrap_or(None)
                    .or(found.next),
                Err(error) => {
                    let reads_patch =
                        found.next == Some(hints::read_patch(about.proposal.change_id));
                    let next = if reads_patch {
                        error.offered_hint().cloned()
                    } else {
                        found.next
                    };
                    material.unreadable = Some(error.message);
                    next
                }
            }
        }
        _ => found.next,
    };
    let shown = found.view;
    let answer = Answer::yes(ChangeView { shown, material });
    Ok(answer.next(next).notes(found.notes))
}

/// Returns the part of the material that needs no commits.
fn discussion(session: &Session, about: &AboutProposal, reader: Reader<'_>) -> ReviewMaterial {
    let proposal = &about.proposal;
    let mut unchecked = Unchecked::default();
    let limit = reader.extent.earlier_changes();
    let earlier = earlier_changes(session, proposal.id, limit, &mut unchecked);
    if let Some(member) = reader.member {
        let applying = earlier.shown.iter().filter(|it| it.applies);
        let rejections = applying.flat_map(|it| &it.rejections);
        ShownRejections::to(member, &session.repo)
            .record(proposal.change_id, rejections.map(|it| it.reasons.entry));
    }
    let mut entries = BTreeSet::from_iter(about.judgements.shown.iter().map(|it| it.entry));
    for change in &earlier.shown {
        entries.extend(change.rejections.iter().map(|it| it.reasons.entry));
        entries.extend(change.discussion.shown.iter().map(|it| it.entry));
    }
    ReviewMaterial {
        cited_lines: Vec::from_iter(entries.into_iter().flat_map(|it| session.cited_lines(it))),
        revises: replaced_changes(&session.loaded.tally, proposal.id).next(),
        threads: threads(&session.loaded.tally, proposal.id),
        model_findings: model_findings(session, proposal, reader.member),
        earlier,
        warnings: unchecked.sentences().to_vec(),
        ..ReviewMaterial::default()
    }
}

fn model_findings(
    session: &Session,
    proposal: &ProposalView,
    reader: Option<&MemberName>,
) -> Vec<TrackedFinding> {
    let mut findings = Vec::new();
    if let Some(charter) = session.loaded.charter()
        && reader.is_some_and(|member| directs_reviewers(charter, member))
        && proposal.state.is_open()
    {
        findings = findings_of(&session.loaded.tally, charter, proposal.id);
        findings
            .retain(|found| found.state == FindingState::Open && is_model(charter, &found.member));
    }
    findings
}

/// Adds the messages, the patch and the facts.
fn read_commits(
    session: &Session,
    about: &AboutProposal,
    reader: Reader<'_>,
    material: &mut ReviewMaterial,
) -> Result<()> {
    // The commits of a false proposal are not what it asks members to approve.
    if about.is_false {
        return Ok(());
    }
    let proposal = &about.proposal;
    let objects = session.loaded.objects();
    // A renewal only adds a commit whose every byte the rules determine.
    let first = session.view_without_rivals(proposal.change_id)?;
    let Some(to) = first.to else {
        return Ok(());
    };
    let is_only_a_name = about.background.names_decided_commit(review_base(proposal));
    if reader.since.is_none() {
        material.patch = patch_for(session, proposal, reader, is_only_a_name)?;
    }
    if material.patch.is_some()
        && let Some(member) = reader.member.filter(|it| **it != proposal.proposer)
        && let Some(old) = commented_before(&session.loaded.tally, proposal.id, member)
        && has_commit_of(session, old)
    {
        material.commented_on = Some(old);
    }
    if material.patch.is_some()
        && let Some(member) = reader.member.filter(|it| **it != proposal.proposer)
        && let Some(last) = last_read(session, proposal.id, Some(member))
        && !last.is_judged
        && material.commented_on != Some(last.version)
    {
        material.last_shown = Some(last.version);
    }
    // Servers drop the commits of changes that have ended, and their discussion is still of use.
    if !objects.contains(to)? {
        return Ok(());
    }
    let since = reader
        .since
        .or(material.patch.as_ref().and_then(|it| it.since));
    if let Some(old) = since {
        material.changed_below = changed_below(&session.loaded.tally, old, proposal.id);
    }
    if material.patch.is_some() || since.is_some() {
        material.patch_from_ref = patch_from_ref(session, about, reader.extent)?;
    }
    let mut approved = None;
    if let Some(old) = since
        && let Some(member) = reader.member.filter(|it| **it != proposal.proposer)
    {
        if session.loaded.tally.opinion(member, old) == Some(Verdict::Approve) {
            approved = Some(span_of(session, &session.view_without_rivals(old)?)?);
        } else if !is_only_a_name {
            // She may have stopped reading at the first fault.
            material.not_repeated = not_repeated(session, proposal, old)?;
        }
    }
    material.tag_message = tag_message(objects, to)?;
    if is_only_a_name {
        return Ok(());
    }
    let start = about.background.patch_start(&first);
    material.commits = commit_messages(objects, start, to, reader.extent.commits())?;
    let span = span_of(session, &first)?;
    material.history_only = history_only(session, span, approved, reader.extent.history())?;
    if proposal.is_under_way() || proposal.state.is_lost() {
        let failures = earlier_failures(&session.loaded.tally, first.id);
        let logs = failures
            .iter()
            .filter_map(|it| LogName::in_report(it.report));
        fetch_logs(&session.repo, logs);
        material.add_facts(session, first.id);
        let unchecked = material.facts.unchecked.sentences();
        material.warnings.extend_from_slice(unchecked);
        material.warnings.extend(session.warnings(&first)?);
        material
            .warnings
            .extend(conflicts_with_open_changes(session, proposal)?);
    }
    Ok(())
}

/// Returns what a proposal does to the value that it expects, if its patch starts elsewhere. A gate
/// lets that difference in, and a renewal carries it.
fn patch_from_ref(
    session: &Session,
    about: &AboutProposal,
    extent: Extent,
) -> Result<Option<PatchView>> {
    let proposal = &about.proposal;
    if proposal.from.is_none() || proposal.from == about.background.patch_start(proposal) {
        return Ok(None);
    }
    let patch = session
        .repo
        .patch(proposal.from, proposal.to, Pathspecs::default())?;
    PatchView::of(&patch, None, extent).map(Some)
}

/// Returns the files whose whole patches the difference from the version `old` lacks.
fn not_repeated(session: &Session, proposal: &ProposalView, old: EntryId) -> Result<Vec<FileStat>> {
    let shortened = patch_of(session, proposal, Some(old), Pathspecs::default())?;
    let whole = patch_of(session, proposal, None, Pathspecs::default())?;
    Ok(whole.beyond(&shortened).text(TextOptions::up_to(0))?.stat)
}

/// Returns what the reader has not seen of a patch. `None` if she knows this version, or if the
/// patch would be a whole project that is decided already.
fn patch_for(
    session: &Session,
    proposal: &ProposalView,
    reader: Reader<'_>,
    is_only_a_name: bool,
) -> Result<Option<PatchView>> {
    let patch_since = |since| {
        let patch = patch_of(session, proposal, since, Pathspecs::default())?;
        PatchView::of(&patch, since, reader.extent)
    };
    if reader.extent == Extent::Full {
        return patch_since(None).map(Some);
    }
    if let Some(member) = reader.member {
        if knows_version(session, proposal, member) {
            return Ok(None);
        }
        // The whole patch will do if the commit of the earlier version is gone.
        if let Some(old) = judged_before(&session.loaded.tally, proposal.id, member)
            && *member != proposal.proposer
            && let Ok(new_part) = patch_since(Some(old))
        {
            return Ok(Some(new_part));
        }
    }
    if is_only_a_name {
        return Ok(None);
    }
    patch_since(None).map(Some)
}

/// Returns whether a member wrote, approved or rejected a change, and is not asked to judge it now.
fn knows_version(session: &Session, proposal: &ProposalView, member: &MemberName) -> bool {
    // An owner reads in the clone of the member that her agents share.
    let is_asked = proposal.status.blocker() == Some(Blocker::Person)
        || proposal
            .status
            .due_from(&Duty::Review)
            .any(|it| it == member);
    let is_author = proposal.proposer == *member && !proposal.is_elsewhere();
    let verdict = session.loaded.tally.opinion(member, proposal.id);
    let has_read = proposal.proposer != *member && verdict.is_some_and(|it| it != Verdict::Abstain);
    !is_asked && (is_author || has_read)
}

/// Returns the step after the material. `None` if it is the same as without it.
fn step_after(
    session: &Session,
    about: &AboutProposal,
    reader: Reader<'_>,
    material: &ReviewMaterial,
) -> Result<Option<Hint>> {
    let proposal = &about.proposal;
    match &material.patch {
        Some(patch) if patch.is_cut && proposal.is_under_way() => Ok(Some(
            hints::read_whole_patch(proposal.change_id, patch.since),
        )),
        _ if proposal.to.is_none() || about.is_false => Ok(None),
        _ => step_of_reader(session, proposal.id, reader.member),
    }
}
