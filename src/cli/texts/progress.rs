//! What `propose --wait` prints. Agents pay for each word, so a landing takes one line.

use std::collections::BTreeMap;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::ConditionKind;
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{TRUSTED_PATHS, with_and};
use git_quorum_team::changes::agenda::progress::{Complaint, Progress};
use git_quorum_team::changes::checks::test_result::{TestResult, TestedAs};
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::changes::forge::request::RequestView;
use git_quorum_team::changes::messages::relayed::Relayed;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::standing::value::Stage;
use git_quorum_team::runtime::propose_wait::Awaited;

use crate::cli::feedback;
use crate::cli::panel::Panel;
use crate::cli::style::{Role, Text};

/// How many findings of one reviewer are printed.
const FINDINGS_SHOWN: usize = 10;

/// How many findings that do not block are printed.
const NOTES_SHOWN: usize = 5;

/// How many uncommitted paths and newer commits are named.
const LEFT_OUT_SHOWN: usize = 3;

/// `delivery` says what the forge still lacks of a landed change.
pub(crate) fn awaited(awaited: &Awaited, panel: Option<&dyn Panel>, delivery: Vec<Text>) -> Text {
    let role = match awaited.progress.stage {
        Stage::Landed => Role::Good,
        Stage::Pending | Stage::NeedsPerson => Role::Pending,
        _ => Role::Bad,
    };
    let mut lines = vec![Text::of(role, summary(&awaited.progress, panel))];
    lines.extend(delivery);
    if let Some(above) = &awaited.stopped_above {
        let id = above.proposal.change_id.short();
        let title = Untrusted(&above.proposal.title).quoted();
        let words = format!("but {id} {title} is built on it, and needs you");
        lines.push(Text::of(Role::Bad, words));
        lines.push(summary(above, panel).into());
    }
    lines.extend(feedback::lines(&awaited.feedback));
    if let Some(outage) = &awaited.outage {
        lines.push(format!("syncs fail: {}", quote::continued(&outage.reason)).into());
    }
    let paths = &awaited.uncommitted.shown;
    if !paths.is_empty() {
        let paths = quote::first_few(paths.iter().map(quote::path), LEFT_OUT_SHOWN);
        lines.push(format!("not committed, and so not in it: {paths}").into());
    }
    if let Some(commits) = &awaited.newer_commits {
        let ids = commits
            .shown
            .iter()
            .map(|it| format!("{:.7}", it.to_string()));
        let ids = quote::first_few(ids, LEFT_OUT_SHOWN);
        lines.push(format!("committed while this waited, and so not in it: {ids}").into());
    }
    if let Some(why) = &awaited.not_moved {
        lines.push(format!("your branch has not moved: {}", quote::continued(why)).into());
    }
    Text::lines(lines)
}

/// Says how far a change has come, in a line for each fact.
pub(crate) fn summary(progress: &Progress, panel: Option<&dyn Panel>) -> String {
    let mut lines = Vec::new();
    let mut view = &progress.proposal;
    if let Some(lower) = &progress.built_on {
        let (upper, below) = (view.change_id.short(), lower.change_id.short());
        if progress.waits_for_other_agent() {
            return format!(
                "{upper} is built on {below}, which {} must revise in another worktree\n\
                 if nobody works there any more, read `git quorum show {below}`, fix it here, and \
                 run: git quorum propose --wait --replaces {below}",
                lower.author()
            );
        }
        let whose = if lower.is_elsewhere() {
            format!(" by {}", lower.author())
        } else {
            String::new()
        };
        lines.push(format!(
            "{upper} is built on {below}{whose}, and waits for it"
        ));
        view = lower;
    }
    let id = view.change_id.short();
    for complaint in &progress.complaints {
        lines.extend(complaint_lines(complaint, view.change_id));
    }
    if progress.stage == Stage::FailedCheck {
        lines.extend(failure_lines(progress, view.change_id));
    }
    if progress.stage == Stage::Landed {
        lines.push(landed(progress));
    }
    for note in progress.notes.iter().take(NOTES_SHOWN) {
        lines.push(format!("{} notes: {}", note.member, finding(&note.finding)));
    }
    if progress.notes.len() > NOTES_SHOWN {
        lines.push(format!("see all notes with: git quorum show {id} --full"));
    }
    match progress.stage {
        Stage::Landed => {}
        _ if progress.proposal.status.standing.closed_by().is_some() => {
            let closed = progress.proposal.change_id.short();
            lines.push(format!("{closed} is not wanted, so it is withdrawn"));
        }
        Stage::Pending if view.status.waits_for_turn() => {
            lines.extend(
                super::conflict_queue::place(view).map(|it| format!("{id} is pending: it {it}")),
            );
            lines.push(super::conflict_queue::DO_NOT_MERGE.to_owned());
        }
        Stage::Outdated if view.status.line.is_some() => {
            let conflict = progress.conflict.as_deref().unwrap_or("conflicts");
            lines.push(format!(
                "{id} {conflict}, and it is your turn to resolve that"
            ));
        }
        Stage::Pending => {
            let work = panel.and_then(|it| it.work_on(view));
            let why = match &progress.outvotable {
                Some(it) => format!(
                    "it has a rejection ({})\n{}",
                    Untrusted(&it.reason).quoted(),
                    it.choice()
                ),
                None => work.unwrap_or_else(|| pending(view)),
            };
            lines.push(format!("{id} is pending: {why}"));
            let impediments = super::proposal::impediments(view);
            lines.extend(impediments.iter().map(|words| format!("it also {words}")));
        }
        Stage::NeedsPerson => {
            let why = quote::continued(progress.reason.as_deref().unwrap_or_default());
            let whom = if progress.awaits_own_review() {
                "your review"
            } else {
                "the owner"
            };
            lines.push(format!("{id} needs {whom}: {why}"));
        }
        Stage::Objection if progress.complaints.iter().any(|it| !it.findings.is_empty()) => {
            lines.push(format!(
                "if a finding is wrong: git quorum comment {id} -m WHY"
            ));
        }
        Stage::Objection | Stage::FailedCheck if !progress.complaints.is_empty() => {}
        Stage::Outdated if view.status.is_for_forge => {
            let words = super::request::waits_for(view).unwrap_or_default();
            lines.push(match &progress.reason {
                Some(why) => format!("{id} {words}: {}", quote::line(why)),
                None => format!("{id} {words}"),
            });
        }
        _ => {
            let stack = view.status.stack.as_ref();
            let obstacle = stack.and_then(|it| it.obstacle.as_ref());
            lines.push(match (obstacle, &progress.conflict) {
                (Some(why), _) => format!("{id} cannot go on: {}", quote::line(why)),
                (None, Some(conflict)) => format!("{id} {conflict}"),
                (None, None) => format!("{id} is {}, and cannot land", view.state),
            });
        }
    }
    lines.extend(view.status.request.as_ref().map(RequestView::link));
    lines.join("\n")
}

fn landed(progress: &Progress) -> String {
    let view = &progress.proposal;
    let name = view.subject.to_string();
    let branch = quote::line(RefName::shorten(&name));
    let mut parts = vec![match progress.commit {
        Some(commit) => format!("landed as {:.7} on {branch}", commit.to_string()),
        None if view.to.is_none() => format!("deleted {branch}"),
        None => return format!("{branch} has all of it already, from another change"),
    }];
    if view.status.trusted {
        parts.push(TRUSTED_PATHS.to_owned());
    }
    let approvals = with_and(super::proposal::approvers(view));
    if !approvals.is_empty() {
        parts.push(format!("approved by {approvals}"));
    }
    parts.extend(Relayed::phrases(&view.status.relayed));
    let overriders = &view.status.overridden_by;
    if !overriders.is_empty() {
        parts.push(format!("overridden by {}", with_and(overriders)));
    }
    for absent in &progress.not_read_by {
        parts.push(format!("not read by {}", quote::line(absent)));
    }
    for reviewer in &progress.stood_in_for {
        parts.push(format!("a stand-in read for {}", quote::line(reviewer)));
    }
    let conditions = view.conditions.iter();
    let checks = conditions.filter(|it| it.kind == ConditionKind::Check && it.satisfied);
    let mut passed: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for name in checks.filter_map(|it| it.name.as_ref()) {
        let result = progress.results.iter().find(|it| it.check == *name);
        let words = result.map_or("passed".to_owned(), pass_words);
        passed.entry(words).or_default().push(name);
    }
    for (words, names) in passed {
        parts.push(format!("{} {words}", with_and(names)));
    }
    parts.join("; ")
}

/// Describes a pass in a word, unless it took a retry or is about other files than were proposed.
fn pass_words(result: &TestResult) -> String {
    if let Some(why) = result.no_ci {
        return format!("did not run, because {}", why.reason());
    }
    let mut words = vec!["passed".to_owned()];
    words.extend(result.circumstance().map(str::to_owned));
    if let TestedAs::Merged | TestedAs::InBatch = result.tested {
        words.push(format!("for {}", result.files()));
    }
    words.join(" ")
}

/// Says what each failure is about, and what the author can do beside fixing the change.
fn failure_lines(progress: &Progress, id: EntryId) -> Vec<String> {
    let mut lines = Vec::new();
    let failures = Vec::from_iter(progress.results.iter().filter(|it| !it.passed));
    for result in &failures {
        lines.push(format!("{} {}", result.check, result.describe()));
    }
    if let Some(base) = progress.branch_lacks
        && progress.is_checked_out
    {
        lines.push(format!(
            "your branch lacks that commit, so it may pass there; to get the tested files: \
             git merge --no-ff {}",
            base.short()
        ));
    }
    if progress.may_retry && !progress.is_checked_out {
        lines.push("if a test is flaky, run the same command again with --retry".into());
    } else if progress.may_retry {
        lines
            .push("if a test is flaky, run it once more: git quorum propose --wait --retry".into());
    } else if progress.is_retry_used {
        lines.push(format!(
            "no retry is left; if the failure is wrong: git quorum comment {} -m WHY",
            id.short()
        ));
    }
    lines
}

fn pending(view: &ProposalView) -> String {
    if let Some(words) = super::request::pending(view) {
        return format!("it {words}");
    }
    let waits = match view.status.blocker() {
        Some(Blocker::Checks) => "it waits for its checks".to_owned(),
        Some(Blocker::Queue | Blocker::Batch) if view.status.conflict_ahead.is_none() => {
            "it is approved, and waits for its turn".to_owned()
        }
        Some(Blocker::FailedCheck) => "it waits for its retry".to_owned(),
        Some(Blocker::Landing) => "it is decided, and waits to land".to_owned(),
        Some(Blocker::Objection) if !view.rejections.is_empty() => {
            "a finding is disputed".to_owned()
        }
        Some(Blocker::Stack) => "it is proposed next".to_owned(),
        _ => format!("it {}", super::proposal::needs(view)),
    };
    match &view.status.no_result {
        Some(notice) => format!("{waits}; {}", quote::continued(notice)),
        None => waits,
    }
}

fn complaint_lines(complaint: &Complaint, id: EntryId) -> Vec<String> {
    let id = id.short();
    let (first, rest) = complaint
        .text
        .split_once('\n')
        .unwrap_or((&complaint.text, ""));
    let mut text = Untrusted(first).last_field() + &Untrusted(rest).barred();
    if let Some(cited) = &complaint.cited_line {
        text += &super::patch::cited_line(cited.line, cited.is_removed, &cited.source);
    }
    if let Some(log) = &complaint.log {
        text += &format!("\n{}", log.way(&complaint.member));
    }
    if let Some(check) = &complaint.check {
        return vec![format!("{check} failed on {id}: {text}")];
    }
    let member = &complaint.member;
    let start = match complaint.earlier_version {
        Some(old) => format!(
            "{member} has not reviewed {id}, and objected to the earlier version {}:",
            old.short()
        ),
        None => format!("{member} objects to {id}:"),
    };
    if complaint.findings.is_empty() {
        // A rejection without a summary has remarks, which follow.
        let text = if text.is_empty() {
            "see the remarks"
        } else {
            &text
        };
        return vec![format!("{start} {text}")];
    }
    let mut lines = Vec::new();
    for it in complaint.findings.iter().take(FINDINGS_SHOWN) {
        lines.push(format!("{start} {}", finding(it)));
    }
    if complaint.findings.len() > FINDINGS_SHOWN {
        let rejected = complaint.earlier_version.map_or(id, |old| old.short());
        lines.push(format!("{start} see more with: git quorum show {rejected}"));
    }
    lines
}

fn finding(finding: &Finding) -> String {
    // Without a line number, the colon alone separates the path from the text.
    let line = finding.line.map(|it| it.to_string()).unwrap_or_default();
    let what = finding.what.replacen(". When: ", " When: ", 1);
    let what = Untrusted(&what.replacen(" When: ", ". ", 1)).last_field();
    format!("{}:{line} {what}", quote::path(&finding.file))
}
