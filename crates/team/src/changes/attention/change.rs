//! What one change needs from the owner, according to its status and the ledger.

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::ConditionKind;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;

use super::need::{Need, NeedKind};
use super::ruling::Ruling;
use crate::changes::discussion::charter_difference::charter_difference;
use crate::changes::discussion::comments::comments_on;
use crate::changes::discussion::finding_state::{FindingState, findings_of, held_approvals};
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::turn::Duty;
use crate::changes::versions::clearance::objecting_owners;
use crate::session::Session;
use crate::session::service::MAINTAINER_REQUIREMENT;
use crate::session::witnesses::is_witness_name;
use crate::{Bounded, Result, SHOWN, hints};

/// Returns what one change needs from the owner. `None` if it needs nothing, or she has rejected it.
pub fn need_of_change(
    session: &Session,
    owner: &MemberName,
    view: &ProposalView,
) -> Result<Option<Need>> {
    let is_settled = (view.state.is_decided() && !view.is_under_way())
        || session.loaded.tally.opinion(owner, view.id) == Some(Verdict::Reject);
    if is_settled || !view.parts.is_empty() {
        return Ok(None);
    }
    let change = Change {
        session,
        charter: session.charter()?.1,
        owner,
        view,
    };
    if view.subject.is_charter() {
        return Ok(change.charter());
    }
    // One step settles the change, so she gets only the first that applies. No approval gets it past
    // a check, and an override is also her approval.
    Ok(change
        .waiver()
        .or_else(|| change.overriding())
        .or_else(|| change.approval())
        .or_else(|| change.notice_of_panel())
        .or_else(|| change.merge()))
}

/// One change, as the owner sees it.
struct Change<'a> {
    session: &'a Session,
    charter: &'a Charter,
    owner: &'a MemberName,
    view: &'a ProposalView,
}

impl Change<'_> {
    fn charter(&self) -> Option<Need> {
        let (tally, view) = (&self.session.loaded.tally, self.view);
        let lacks_approvals = !self.meets_approval_rule();
        if !view.state.is_open() || (!lacks_approvals && self.own_requirements().next().is_none()) {
            return None;
        }
        // The digest says that she has seen the changes, so the details have all of them.
        let ruling = Ruling::Approve {
            overrides: lacks_approvals,
            seen: tally.dag().charter(view.id).map(|node| node.digest),
        };
        let reason = format!("{} proposes other rules", view.proposer);
        let details = charter_difference(tally, view.id);
        Some(self.need(NeedKind::Charter, reason, details, Some(ruling)))
    }

    fn waiver(&self) -> Option<Need> {
        let mut own = self.view.status.tasks_of(self.owner);
        let waiver = own.find_map(|duty| match duty {
            Duty::Waive(waiver) => Some(waiver.clone()),
            _ => None,
        })?;
        let ruling = Ruling::Waive {
            check: waiver.check,
            version: waiver.version,
        };
        let details = Vec::from_iter(self.last_word_of_author());
        Some(self.need(NeedKind::Waive, waiver.reason, details, Some(ruling)))
    }

    /// Returns the need for a notice on an approved forge proposal, such as one about a refused
    /// merge. The owner's review ends it.
    fn notice_of_panel(&self) -> Option<Need> {
        if !self.view.status.is_for_forge {
            return None;
        }
        let reason = self.view.status.standing.needs_person().cloned()?;
        let ruling = Ruling::Approve {
            overrides: false,
            seen: None,
        };
        Some(self.need(NeedKind::Override, reason, Vec::new(), Some(ruling)))
    }

    fn overriding(&self) -> Option<Need> {
        let status = &self.view.status;
        let reason = match status.standing.needs_person() {
            Some(why) if !self.meets_approval_rule() => why.clone(),
            // Nobody revises what the forge has.
            _ if self.is_merge() && status.blocker() == Some(Blocker::Objection) => {
                "a reviewer objects to commits that the forge has already".to_owned()
            }
            _ => return None,
        };
        let mut details = self.opinions();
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
        let status = &self.view.status;
        let reason = if status.has_turn_of_author() || status.waits_for_author() {
            return None;
        } else if self.has_own_objection() {
            "it revises a change that the owner has rejected"
        } else if self
            .own_requirements()
            .any(|it| it.as_str() != MAINTAINER_REQUIREMENT)
        {
            "it changes files that only the owner may approve"
        } else if self.own_requirements().next().is_some() {
            "it changes files that a maintainer or the owner must approve"
        } else {
            return None;
        };
        let ruling = Ruling::Approve {
            overrides: false,
            seen: None,
        };
        Some(self.need(
            NeedKind::Approve,
            reason.to_owned(),
            self.own_paths(),
            Some(ruling),
        ))
    }

    fn merge(&self) -> Option<Need> {
        if !self.is_merge() {
            return None;
        }
        let reason = "it brings commits that reached the forge without a review".to_owned();
        Some(self.need(NeedKind::Merge, reason, Vec::new(), None))
    }

    fn is_merge(&self) -> bool {
        is_witness_name(&self.view.proposer) && !self.view.status.is_for_forge
    }

    /// Returns whether a quorum or an override backs the change, and no other member objects.
    fn meets_approval_rule(&self) -> bool {
        let (view, status) = (self.view, &self.view.status);
        status.objections.iter().all(|it| it.member == *self.owner)
            && (view.approvals.len() >= view.quorum || !status.overridden_by.is_empty())
    }

    fn has_own_objection(&self) -> bool {
        let mut objections = self.view.status.objections.iter();
        objections.any(|it| it.member == *self.owner)
            || objecting_owners(&self.session.loaded.tally, self.view.id).contains(self.owner)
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
        let Some(branch) = view.subject.ref_name() else {
            return Vec::new();
        };
        let conditions = self.charter.conditions_for(branch);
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

    /// Returns a line for each open finding, each opinion on one, and each approval that is held back.
    fn opinions(&self) -> Vec<String> {
        let (tally, id) = (&self.session.loaded.tally, self.view.change_id);
        let mut findings = findings_of(tally, self.charter, id);
        let mut lines = Vec::new();
        // Nobody reads a version that follows too many rejected ones.
        if findings.is_empty()
            && let Some(objection) = self.view.status.objections.first()
            && !objection.is_about_this_change
        {
            findings = findings_of(tally, self.charter, objection.rejected);
            lines.push(format!(
                "{} has not reviewed this version, and objected to the earlier version {}",
                objection.member,
                objection.rejected.short()
            ));
        }
        findings.retain(|it| it.state == FindingState::Open);
        for it in findings.iter().take(SHOWN) {
            lines.push(format!("{}, {} (finding {})", it.member, it.finding, it.id));
            lines.extend(it.marks.iter().take(SHOWN).map(ToString::to_string));
        }
        for member in held_approvals(tally, id) {
            lines.push(format!("{member} has no objection, and holds its approval"));
        }
        lines
    }

    fn last_word_of_author(&self) -> Option<String> {
        let author = &self.view.proposer;
        let comments = comments_on(self.session, self.view.id).into_iter();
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
        let rule = |ruling: Ruling| Hint::command(ruling.command(id, self.owner));
        let hints = match ruling {
            Some(ruling) => vec![rule(ruling), hints::show(id), rule(Ruling::Reject)],
            None => vec![hints::show(id)],
        };
        Need {
            kind,
            change_id: Some(id),
            request: self.view.status.request.clone(),
            title: self.view.title.clone(),
            reason,
            details,
            hints,
            shows_words: false,
        }
    }
}
