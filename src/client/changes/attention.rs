//! What needs the owner: the person behind a panel, who holds `override`.
//!
//! This is the only place that works it out. `next` and the dashboard show the result.

use schemars::JsonSchema;
use serde::Serialize;

use super::notices::is_disputed;
use super::proposal::ProposalView;
use super::show::charter_difference;
use super::status::{Blocker, Duty};
use crate::charter::{Charter, MemberName};
use crate::client::next_step::Ruling;
use crate::client::runtime::panel::{Health, MainCheck, ReviewerHealth, ReviewerState};
use crate::client::session::Session;
use crate::client::{Bounded, NextStep, Result, SHOWN};
use crate::consensus::ConditionKind;
use crate::id::EntryId;
use crate::ledger::Verdict;
use crate::quote;

/// The member that proposes the commits which reached the forge another way.
const FORGE: &str = "forge";

/// Something that the owner has to do or to know.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Need {
    /// What it is about.
    pub kind: NeedKind,
    /// The change. Absent if it is about a reviewer or a branch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change_id: Option<EntryId>,
    /// The title of the change, or the name of the reviewer or branch.
    pub title: String,
    /// Why it needs the owner, in one line.
    pub reason: String,
    /// Lines to read first: findings, the changes to a charter, or the end of a log.
    pub details: Vec<String>,
    /// The step that settles it, and then the other choices.
    #[serde(skip)]
    pub steps: Vec<NextStep>,
}

/// A kind of need. The most urgent one comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NeedKind {
    /// A check fails on the main branch.
    RedMain,
    /// A reviewer has no login.
    Login,
    /// Somebody proposes another charter.
    Charter,
    /// A change touches the owner's paths.
    Approve,
    /// No program takes a change further.
    Override,
    /// A check has no result on a change, or its author disputes the failure.
    Waive,
    /// Commits reached the forge another way, and their merge is under review.
    Merge,
    /// A reviewer has no quota, or cannot start.
    Unavailable,
    /// A reviewer is paused.
    Paused,
}

/// Returns the owner of a ledger: a holder of `override`, preferably one without a vote.
pub(crate) fn owner_of(charter: &Charter) -> Option<&MemberName> {
    let names = charter.members().iter().map(|member| &member.name);
    let holders = names.filter(|name| charter.may_override(name));
    holders.min_by_key(|name| charter.votes(name))
}

/// Returns what needs the owner, the most urgent first. Empty if the ledger has no owner.
///
/// `open` has all open proposals. Without `health`, a red branch and a missing login go unnoticed.
pub(crate) fn attention(
    session: &Session,
    open: &[ProposalView],
    health: Option<&Health>,
) -> Result<Vec<Need>> {
    let Some(owner) = owner_of(session.charter()?.1) else {
        return Ok(Vec::new());
    };
    let mut needs = Vec::new();
    let rejected = session.waiting_for_authors(None, usize::MAX)?.shown;
    for view in open.iter().chain(&rejected) {
        needs.extend(need_of_change(session, owner, view)?);
    }
    let paused = session.paused_reviewers();
    if let Some(health) = health {
        needs.extend(health.red_checks().map(red_main));
        for (name, reviewer) in &health.reviewers {
            if !paused.contains(name) {
                needs.extend(need_of_reviewer(owner, name, reviewer));
            }
        }
    }
    for name in &paused {
        let reason = "it reviews nothing until it is resumed".to_owned();
        let steps = vec![pause_step(owner, name, true)];
        needs.push(Need::of(NeedKind::Paused, name.as_str(), reason, steps));
    }
    needs.sort_by_key(|need| need.kind);
    Ok(needs)
}

/// Returns what one change needs from the owner. `None` if it needs nothing, or she has rejected it.
pub(crate) fn need_of_change(
    session: &Session,
    owner: &MemberName,
    view: &ProposalView,
) -> Result<Option<Need>> {
    let is_settled = view.state.is_decided()
        || session.loaded.tally.opinion(owner, view.id) == Some(Verdict::Reject);
    if is_settled || !view.parts.is_empty() {
        return Ok(None);
    }
    let change = Change {
        session,
        owner,
        view,
    };
    if view.subject.is_charter() {
        return Ok(change.charter());
    }
    Ok(change
        .waiver()?
        .or_else(|| change.overriding())
        .or_else(|| change.approval())
        .or_else(|| change.merge()))
}

/// One change, as the owner sees it.
struct Change<'a> {
    session: &'a Session,
    owner: &'a MemberName,
    view: &'a ProposalView,
}

impl Change<'_> {
    fn charter(&self) -> Option<Need> {
        let (tally, view) = (&self.session.loaded.tally, self.view);
        let lacks_quorum = !self.has_quorum();
        if !view.state.is_open() || (!lacks_quorum && self.own_requirements().next().is_none()) {
            return None;
        }
        // The digest says that she has seen the changes, so the details have all of them.
        let ruling = Ruling::Approve {
            overrides: lacks_quorum,
            seen: tally.dag().charter(view.id).map(|node| node.digest),
        };
        let reason = format!("{} proposes other rules", view.proposer);
        let details = charter_difference(tally, view.id);
        Some(self.need(NeedKind::Charter, reason, details, Some(ruling)))
    }

    fn waiver(&self) -> Result<Option<Need>> {
        let (session, view) = (self.session, self.view);
        // A report must name the version that would land.
        let tested = session.report(view.status.open_batch.unwrap_or(view.id))?;
        let mut checks = tested.conditions.iter().filter(|it| {
            it.kind == ConditionKind::Check && !it.satisfied && it.missing.contains(self.owner)
        });
        let Some(check) = checks.find_map(|it| it.name.clone()) else {
            return Ok(None);
        };
        let mut failures = tested.checks.iter().filter(|it| !it.passed);
        let reason = if let Some(notice) = session.no_result(view.id, &tested) {
            notice
        } else if view.status.blocker != Some(Blocker::FailedCheck) {
            return Ok(None);
        } else if self.is_merge() {
            format!("{check} fails on commits that the forge has already")
        } else if failures.any(|failure| is_disputed(session, view.change_id, failure.entry)) {
            format!("{check} fails, and the author disputes that")
        } else {
            return Ok(None);
        };
        let ruling = Ruling::Waive {
            check,
            version: tested.id,
        };
        let details = Vec::from_iter(self.last_word_of_author());
        Ok(Some(self.need(
            NeedKind::Waive,
            reason,
            details,
            Some(ruling),
        )))
    }

    fn overriding(&self) -> Option<Need> {
        let status = &self.view.status;
        let reason = match &status.needs_person {
            Some(why) if !self.has_quorum() => why.clone(),
            // Nobody revises what the forge has.
            _ if self.is_merge() && status.blocker == Some(Blocker::Objection) => {
                "a reviewer objects to commits that the forge has already".to_owned()
            }
            _ => return None,
        };
        let findings = self.session.findings(self.view.id).into_iter().take(SHOWN);
        let mut details: Vec<_> = findings
            .map(|signed| format!("{}, {}", signed.member, signed.finding))
            .collect();
        details.extend(self.last_word_of_author());
        // The override is her approval of these too.
        details.extend(self.own_paths());
        let ruling = Ruling::Approve {
            overrides: true,
            seen: None,
        };
        Some(self.need(NeedKind::Override, reason, details, Some(ruling)))
    }

    fn approval(&self) -> Option<Need> {
        let mut duties = self.view.status.duties_of(&self.view.proposer);
        let is_authors_turn = duties.any(|duty| matches!(duty, Duty::Revise | Duty::ProposeAgain));
        if is_authors_turn || self.own_requirements().next().is_none() {
            return None;
        }
        let ruling = Ruling::Approve {
            overrides: false,
            seen: None,
        };
        let reason = "it changes files that only the owner may approve".to_owned();
        Some(self.need(NeedKind::Approve, reason, self.own_paths(), Some(ruling)))
    }

    fn merge(&self) -> Option<Need> {
        if !self.is_merge() {
            return None;
        }
        let reason = "it brings commits that reached the forge without a review".to_owned();
        Some(self.need(NeedKind::Merge, reason, Vec::new(), None))
    }

    fn is_merge(&self) -> bool {
        self.view.proposer.as_str() == FORGE
    }

    /// Returns whether a quorum or an override backs the change, and no objection stops it.
    fn has_quorum(&self) -> bool {
        let (view, status) = (self.view, &self.view.status);
        status.objections.is_empty()
            && (view.approvals.len() >= view.quorum || !status.overridden_by.is_empty())
    }

    /// Returns the names of the requirements that wait for the owner.
    fn own_requirements(&self) -> impl Iterator<Item = &MemberName> {
        let conditions = self.view.conditions.iter();
        conditions
            .filter(|it| it.kind == ConditionKind::Requirement && !it.satisfied)
            .filter(|it| it.missing.contains(self.owner))
            .filter_map(|it| it.name.as_ref())
    }

    /// Returns the changed paths for which a requirement waits for the owner, a line for each.
    fn own_paths(&self) -> Vec<String> {
        let (session, view) = (self.session, self.view);
        let names: Vec<_> = self.own_requirements().collect();
        if names.is_empty() {
            return Vec::new();
        }
        let (Ok((_, charter)), Some(branch)) = (session.charter(), view.subject.ref_name()) else {
            return Vec::new();
        };
        let conditions = charter.conditions_for(branch);
        let own: Vec<_> = conditions.filter(|it| names.contains(&&it.name)).collect();
        // Missing objects must not hide the need.
        let changed = session.loaded.objects().changed_paths(view.from, view.to);
        let mut lines = Vec::new();
        for path in changed.unwrap_or_default() {
            if own.iter().any(|condition| condition.covers(&path)) {
                lines.push(format!(
                    "changes {}",
                    quote::path(&*String::from_utf8_lossy(&path))
                ));
            }
        }
        let Bounded { mut shown, more } = Bounded::first(lines, SHOWN);
        if more > 0 {
            shown.push(format!("and {more} more"));
        }
        shown
    }

    fn last_word_of_author(&self) -> Option<String> {
        let author = &self.view.proposer;
        let comments = self.session.comments_on(self.view.id).into_iter();
        let own = comments.filter(|comment| comment.entry.member == *author);
        let last = own.max_by_key(|comment| comment.entry.seq)?;
        Some(format!("{author}: {}", last.start))
    }

    fn need(
        &self,
        kind: NeedKind,
        reason: String,
        details: Vec<String>,
        ruling: Option<Ruling>,
    ) -> Need {
        let id = self.view.change_id;
        let rule = |ruling| NextStep::Rule {
            proposal: id,
            owner: self.owner.clone(),
            ruling,
        };
        let steps = match ruling {
            Some(ruling) => vec![rule(ruling), NextStep::Show(id), rule(Ruling::Reject)],
            None => vec![NextStep::Show(id)],
        };
        Need {
            change_id: Some(id),
            details,
            ..Need::of(kind, &self.view.title, reason, steps)
        }
    }
}

fn red_main(check: &MainCheck) -> Need {
    let fix = "commit a fix, and propose it: git quorum propose -m TITLE";
    let steps = vec![NextStep::Do(fix.to_owned())];
    Need {
        details: check.text.lines().map(str::to_owned).collect(),
        ..Need::of(NeedKind::RedMain, &check.branch, check.to_string(), steps)
    }
}

fn need_of_reviewer(
    owner: &MemberName,
    name: &MemberName,
    reviewer: &ReviewerHealth,
) -> Option<Need> {
    let pause = pause_step(owner, name, false);
    let (kind, steps) = match reviewer.state {
        ReviewerState::NeedsLogin => (NeedKind::Login, vec![NextStep::LogIn(name.clone()), pause]),
        ReviewerState::OutOfQuota | ReviewerState::CannotStart => {
            (NeedKind::Unavailable, vec![pause])
        }
        ReviewerState::Ready | ReviewerState::Reviewing | ReviewerState::Paused => return None,
    };
    let reason = reviewer.cause.clone().unwrap_or_default();
    Some(Need::of(kind, name.as_str(), reason, steps))
}

fn pause_step(owner: &MemberName, reviewer: &MemberName, resumes: bool) -> NextStep {
    NextStep::Pause {
        reviewer: reviewer.clone(),
        owner: owner.clone(),
        resumes,
    }
}

impl Need {
    fn of(kind: NeedKind, title: &str, reason: String, steps: Vec<NextStep>) -> Self {
        Self {
            kind,
            change_id: None,
            title: title.to_owned(),
            reason,
            details: Vec::new(),
            steps,
        }
    }
}
