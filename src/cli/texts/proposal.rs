//! Proposals for people, in a line or two each.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, ConditionReport, Need, RoundReport};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{
    TRUSTED_PATHS, approval_count, counted, with_and, with_commas, with_or,
};
use git_quorum_team::changes::checks::failures::FailedCheck;
use git_quorum_team::changes::discussion::objection::ObjectionView;
use git_quorum_team::changes::messages::relayed::Relayed;
use git_quorum_team::changes::planning::needed_rebase::needed_rebase;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::lost::LostProposal;
use git_quorum_team::changes::standing::proposal::{ForcedMove, ProposalState, ProposalView};
use git_quorum_team::changes::standing::turn::{Actor, Duty};
use git_quorum_team::changes::workspace::deliveries::Reached;
use git_quorum_team::{Bounded, Result, Session, hints};

use crate::cli::style::{Role, Text};

/// How many parts of a batch are named.
const PARTS_NAMED: usize = 8;

/// A proposal: id, state, subject and title; approvals and what is missing below.
pub(crate) fn lines(proposal: &ProposalView) -> Text {
    lines_with(proposal, &format!("  {}", title(proposal)))
}

/// Returns the title of a change. A batch is named by its parts.
pub(crate) fn title(proposal: &ProposalView) -> String {
    if proposal.parts.is_empty() {
        return Untrusted(&proposal.title).last_field();
    }
    let Bounded { shown, more } = Bounded::first(proposal.parts.clone(), PARTS_NAMED);
    let mut parts = Vec::from_iter(shown.iter().map(EntryId::short));
    if more > 0 {
        parts.push(format!("{more} more"));
    }
    format!("a batch of {}", with_and(parts))
}

/// Says who made a proposal. A member does not make a batch by hand.
pub(crate) fn maker(proposal: &ProposalView) -> String {
    if proposal.parts.is_empty() {
        format!("by {}", proposal.author())
    } else {
        "made automatically".to_owned()
    }
}

/// Returns the voters that approve a proposal, without those that only pass on a maintainer's act.
fn own_approvals(proposal: &ProposalView) -> Vec<String> {
    let relayed = &proposal.status.relayed;
    proposal
        .approvals
        .iter()
        .filter(|name| relayed.iter().all(|it| it.member != **name))
        .map(ToString::to_string)
        .collect()
}

/// Returns who has approved a proposal. Leaves out a member that counts only by its override,
/// because texts name that apart.
pub(crate) fn approvers(proposal: &ProposalView) -> impl Iterator<Item = &MemberName> {
    let status = &proposal.status;
    let names = status.approved_by.iter();
    names.filter(|it| proposal.approvals.contains(it) || !status.overridden_by.contains(it))
}

/// Like [`lines`], but the first line ends with `end` instead of the title.
pub(crate) fn lines_with(proposal: &ProposalView, end: &str) -> Text {
    let ProposalView {
        approvals,
        rejections,
        status,
        ..
    } = proposal;
    let mut text = heading(proposal).with(Role::Plain, format!(" {:#}{end}", proposal.subject));
    if let Some(ForcedMove { decided, found }) = proposal.accepts {
        let (decided, found) = (ref_value(decided), ref_value(found));
        text.push_str(&format!(
            "\n    ACCEPTS A MOVE THAT NOBODY DECIDED: from {decided} to {found}"
        ));
    }
    text.push_str(&format!("\n    {}, ", maker(proposal)));
    if let Some(renewer) = &status.renewed_by {
        text.push_str(&format!("renewed by {renewer}, "));
    }
    if let Some(stack) = &status.stack {
        let lower = stack.waits_for.short();
        if let Some(why) = &stack.obstacle {
            let why = quote::line(why);
            text.push_str(&format!("built on {lower}; waits for its author: {why}"));
            return text;
        }
        if !stack.is_public {
            text.push_str(&format!(
                "waits for {lower}; the first sync after its decision proposes this one"
            ));
            return text;
        }
        text.push_str(&format!("built on {lower}, "));
    }
    if status.trusted {
        text.push_str(TRUSTED_PATHS);
    } else {
        text.push_str(&approval_count(approvals.len(), proposal.quorum));
    }
    if let Some(doubt) = &status.doubt {
        text.push_str(&format!(
            " ({TRUSTED_PATHS}, but {})",
            Untrusted(doubt).quoted()
        ));
    }
    let mut support = own_approvals(proposal);
    support.extend(Relayed::phrases(&status.relayed));
    if !support.is_empty() {
        text.push_str(&format!(" ({})", with_commas(support)));
    }
    let others = with_and(approvers(proposal).filter(|it| !approvals.contains(it)));
    if !others.is_empty() {
        text.push_str(&format!(", also approved by {others}"));
    }
    if !status.overridden_by.is_empty() {
        text.push_str(&format!(
            ", overridden by {}",
            with_commas(&status.overridden_by)
        ));
    }
    if !rejections.is_empty() {
        text.push_str(&format!(", rejected by {}", with_commas(rejections)));
    }
    for FailedCheck { check, member } in &proposal.failures {
        text.push_str(&format!(", {check} failed (reported by {member})"));
    }
    let mut unmet = Vec::new();
    for condition in proposal.conditions.iter().filter(|c| !c.satisfied) {
        let Some(name) = &condition.name else {
            continue;
        };
        if !proposal.failures.iter().any(|failed| failed.check == *name) {
            unmet.push(name.to_string());
        }
    }
    if !unmet.is_empty() && proposal.is_under_way() && status.open_batch.is_none() {
        text.push_str(&format!(", {} pending", with_and(unmet)));
    }
    if let Some(words) = waits_for(proposal) {
        text.push_str(&format!("; {words}"));
    }
    text.push_str(&super::request::line(proposal));
    for objection in &status.objections {
        text.push_str(&objection_line(objection));
    }
    if let Some(notice) = &status.no_result {
        text.push_str(&format!("\n    {}", quote::continued(notice)));
    }
    for words in impediments(proposal) {
        text.push_str(&format!("\n    {words}"));
    }
    text
}

/// Says who must step in and why, in a line for each cause.
pub(crate) fn impediments(proposal: &ProposalView) -> Vec<String> {
    let mut people: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for (member, impediment) in proposal.status.impediments() {
        people.entry(impediment.reason()).or_default().push(member);
    }
    let lines = people.into_iter();
    Vec::from_iter(lines.map(|(why, members)| format!("needs {}: {why}", with_or(members))))
}

/// Who objects and why, and what else than a new review by that member ends the objection.
pub(crate) fn objection_line(objection: &ObjectionView) -> String {
    let ObjectionView {
        member,
        reason,
        overruled_by,
        may_overrule,
        ..
    } = objection;
    let mut line = if objection.is_about_this_change {
        format!("\n    {member} objects")
    } else {
        format!(
            "\n    {member} objected to {}, and has not approved this",
            objection.rejected.short()
        )
    };
    line += &match objection.needed {
        Some(needed) if overruled_by.len() + may_overrule.len() >= needed => {
            let missing = needed.saturating_sub(overruled_by.len());
            format!(
                " (to overrule: {missing} more, from {})",
                with_commas(may_overrule)
            )
        }
        _ => " (no other member can overrule that)".to_owned(),
    };
    if !reason.is_empty() {
        line += &format!(": {}", Untrusted(reason).last_field());
    }
    line
}

/// The id and the state of a proposal, as the start of a line.
pub(crate) fn heading(proposal: &ProposalView) -> Text {
    let state = match (proposal.state, proposal.status.blocker()) {
        _ if proposal.status.standing.closed_by().is_some() => "closed",
        (ProposalState::Superseded, Some(Blocker::Conflict)) => "conflicts",
        (_, Some(Blocker::Conflict)) if proposal.status.is_for_forge => "conflicts",
        (_, Some(Blocker::Merge)) => "cleared",
        // It has its approvals, but no turn comes until somebody acts.
        (
            ProposalState::Queued,
            Some(Blocker::FailedCheck | Blocker::Objection | Blocker::Person),
        ) => "open",
        (ProposalState::Stale, _) if proposal.status.has_lost_author => "closed",
        (ProposalState::Withdrawn, _) if proposal.status.replaced_by.is_some() => "replaced",
        (state, _) => state.as_str(),
    };
    let role = if proposal.is_under_way() {
        Role::Pending
    } else {
        Role::of_state(proposal.state)
    };
    Text::of(Role::Id, proposal.change_id.short())
        .with(Role::Plain, "  ")
        .with(role, format!("{state:<10}"))
}

/// What a proposal waits for, and from whom. `None` if it waits for no member.
pub(crate) fn waits_for(proposal: &ProposalView) -> Option<String> {
    Some(what_is_missing(proposal)? + on_agent(proposal))
}

fn what_is_missing(proposal: &ProposalView) -> Option<String> {
    let status = &proposal.status;
    if let Some(new) = status.replaced_by {
        return Some(format!("replaced by {}", new.short()));
    }
    if let Some(member) = status.standing.closed_by() {
        return Some(format!("closed by {member}"));
    }
    if let Some(why) = status.standing.needs_person() {
        return Some(format!("needs the owner ({})", Untrusted(why).quoted()));
    }
    if let Some(words) =
        super::request::waits_for(proposal).or_else(|| super::conflict_queue::place(proposal))
    {
        return Some(words);
    }
    if status.has_lost_author {
        return Some("its author is no longer a member".to_owned());
    }
    if status.waits_for_author() {
        if let Some(conflict) = &status.lost_to {
            return Some(format!("{}; waits for its author", conflict.words()));
        }
        let why = match status.blocker()? {
            Blocker::Conflict => "conflicts with a change that went first, and ",
            Blocker::FailedCheck => "a check cannot pass, so it ",
            Blocker::MissingAnswer => "must cite an answer, and ",
            Blocker::Outdated => "its ref has moved on, so it ",
            _ => "",
        };
        return Some(format!("{why}waits for its author"));
    }
    if status.blocker() == Some(Blocker::Objection) && !status.held_reviews.is_empty() {
        return Some("waits for its author".to_owned());
    }
    if status.blocker() == Some(Blocker::CannotLand) {
        return Some("cannot land".to_owned());
    }
    if proposal.missing.is_empty() {
        let stack = status.stack.as_ref()?;
        return Some(format!("waits for {}", stack.waits_for.short()));
    }
    let needs = needs(proposal);
    Some(match status.open_batch {
        Some(batch) => format!("in the batch {}, which {needs}", batch.short()),
        None => needs,
    })
}

/// Says how its turn has reached the agent of a change, in words that follow a sentence.
fn on_agent(proposal: &ProposalView) -> &'static str {
    match proposal.status.agent {
        Some(Reached::Told) => "; its agent was told",
        Some(Reached::Started) => "; its agent was started again",
        None => "",
    }
}

/// Says what a proposal lacks and who can give it, as in "needs 1 more approval, from a or b".
pub(crate) fn needs(proposal: &ProposalView) -> String {
    let missing = &proposal.missing;
    let status = &proposal.status;
    let mut testers = BTreeSet::new();
    let mut models = BTreeSet::new();
    for turn in &status.turns {
        match (turn.actor, &turn.duty) {
            (Actor::Watcher, Duty::Review) => models.insert(&turn.member),
            (Actor::Watcher, _) => testers.insert(&turn.member),
            _ => continue,
        };
    }
    match status.lacks.0 {
        _ if !status.held_reviews.is_empty() && !models.is_empty() => format!(
            "waits for {} to read it, and then for {}",
            with_and(models),
            with_or(&status.held_reviews)
        ),
        _ if !status.held_reviews.is_empty() && !testers.is_empty() => format!(
            "waits for the watcher of {} to run its checks, and then for {}",
            with_or(testers),
            with_or(&status.held_reviews)
        ),
        Need::Approvals => needs_approvals(proposal),
        Need::Checks if is_reported_by_hand(proposal) => {
            format!("needs a check, from {}", with_or(missing))
        }
        Need::Checks => format!(
            "waits for the watcher of {} to run its checks",
            with_or(missing)
        ),
        Need::Renewal => match proposal.status.conflict_ahead {
            Some(ahead) => format!(
                "conflicts with {}, and goes back to its author if that lands",
                ahead.short()
            ),
            None => format!(
                "waits for the watcher of {} to merge it with what has landed",
                with_or(missing)
            ),
        },
        // Nobody votes by hand, so the phase of a vote does not matter here.
        Need::Prevotes | Need::Precommits => {
            format!("needs automatic votes from {}", with_commas(missing))
        }
        _ => format!("needs {} from {}", proposal.needs, with_or(missing)),
    }
}

/// Returns whether a check is due for which the charter names no command.
fn is_reported_by_hand(proposal: &ProposalView) -> bool {
    proposal
        .open_steps
        .checks
        .iter()
        .any(|check| !check.has_command)
}

fn needs_approvals(proposal: &ProposalView) -> String {
    let count = proposal.quorum.saturating_sub(proposal.approvals.len());
    let mut members = Vec::from_iter(proposal.missing.difference(&proposal.rejections));
    if members.len() < count.max(1) {
        // It cannot go on unless a member changes its mind.
        members = Vec::from_iter(&proposal.missing);
    }
    let has_requirement = proposal
        .conditions
        .iter()
        .any(|it| it.kind == ConditionKind::Requirement && !it.satisfied);
    if count == 0 || has_requirement || !proposal.status.objections.is_empty() {
        // One approval may count for several of these, so there is no simple number.
        return format!("needs more approval, which {} can give", with_or(members));
    }
    let from = if members.len() == count {
        with_and(members)
    } else {
        with_or(members)
    };
    format!("needs {}, from {from}", counted(count, "more approval"))
}

/// The value of a ref. `None` means that the ref does not exist.
pub(crate) fn ref_value(oid: Option<Oid>) -> String {
    oid.map_or("nothing".to_owned(), |oid| oid.to_string())
}

/// The requirements and checks that a change touches, one a line.
pub(crate) fn conditions(conditions: &[ConditionReport]) -> String {
    let lines = conditions.iter().map(condition_words);
    lines.map(|line| format!("\n    {line}")).collect()
}

pub(crate) fn condition_words(condition: &ConditionReport) -> String {
    let kind = match condition.kind {
        ConditionKind::Quorum => "quorum",
        ConditionKind::Requirement => "requirement",
        ConditionKind::Check => "check",
    };
    let name = condition
        .name
        .as_ref()
        .map_or(String::new(), |name| format!(" {name}"));
    let state = match (condition.satisfied, condition.missing.is_empty()) {
        (true, _) => format!("satisfied by {}", with_commas(&condition.by)),
        (false, _) if condition.awaits_approvals => format!(
            "succeeded early for {}, and runs again after the approvals",
            with_commas(&condition.succeeded_early)
        ),
        (false, false) => format!(
            "not yet satisfied, possible from {}",
            with_commas(&condition.missing)
        ),
        (false, true) => "not satisfied, and nobody is left who could satisfy it".to_owned(),
    };
    let taken_back = if condition.taken_back.is_empty() {
        String::new()
    } else {
        format!("; retracted by {}", with_commas(&condition.taken_back))
    };
    format!("{kind}{name}: {state}{taken_back}")
}

/// The votes of a slot, round by round. Votes for a proposal other than `own` name that one.
pub(crate) fn votes(own: EntryId, rounds: &Bounded<RoundReport>) -> String {
    let mut text = String::new();
    if rounds.more > 0 {
        text.push_str(&format!("\n    {}", counted(rounds.more, "earlier round")));
    }
    for round in &rounds.shown {
        let phases = [
            ("prevotes", &round.prevotes),
            ("precommits", &round.precommits),
        ];
        for (phase, votes) in phases {
            for (proposal, members) in votes {
                let rival = if *proposal == own {
                    String::new()
                } else {
                    format!(" for another proposal, {},", proposal.short())
                };
                let (round, members) = (round.round, with_commas(members));
                text.push_str(&format!("\n    round {round}: {phase}{rival} by {members}"));
            }
        }
    }
    text
}

/// Open proposals, and how to see those that are left out.
pub(crate) fn open(proposals: &Bounded<ProposalView>) -> Vec<Text> {
    with_stacks(proposals, &mut Vec::new())
}

/// Returns the lines of some changes, each followed by those that are stacked on it. Takes those out
/// of `stacked`, in which each change comes after its lower change.
pub(crate) fn with_stacks(
    proposals: &Bounded<ProposalView>,
    stacked: &mut Vec<&ProposalView>,
) -> Vec<Text> {
    let mut texts = Vec::new();
    for proposal in &proposals.shown {
        texts.push(lines(proposal));
        let mut stack = vec![proposal.change_id];
        for upper in std::mem::take(stacked) {
            let waits_for = upper.status.stack.as_ref().map(|it| it.waits_for);
            if waits_for.is_some_and(|it| stack.contains(&it)) {
                stack.push(upper.change_id);
                texts.push(lines(upper));
            } else {
                stacked.push(upper);
            }
        }
    }
    texts.extend(Text::left_out(
        proposals.more,
        "more: git quorum status --all",
    ));
    texts
}

/// The user's rejected, stale and superseded proposals, in a line each: which, why, and what to do.
///
/// If agents share the member, what to do depends on the worktree, and only `next` knows it.
pub(crate) fn lost(session: &Session, lost: &Bounded<LostProposal>) -> Result<Vec<Text>> {
    let is_shared = session.is_author_of_panel();
    let mut texts = Vec::new();
    for one in &lost.shown {
        let view = session.view(one.id)?;
        let refers_to_next = is_shared || needed_rebase(session, &view).is_some();
        texts.push(lost_line(one, &view, refers_to_next));
    }
    let what = "more that are rejected, stale or superseded: git quorum status --all";
    texts.extend(Text::left_out(lost.more, what));
    Ok(texts)
}

/// Counts the dormant changes that a list leaves out.
pub(crate) fn dormant(count: NonZeroUsize) -> Text {
    let changes = counted(count.get(), "old change");
    let line = format!("not listed: {changes} without a decision; see: git quorum status --all");
    Text::of(Role::Faint, line)
}

fn lost_line(lost: &LostProposal, view: &ProposalView, refers_to_next: bool) -> Text {
    let id = lost.change_id.short();
    let title = Untrusted(&lost.title).quoted();
    let reason = Untrusted(&lost.reason).quoted();
    if lost.waits_for_turn() {
        let advice = super::conflict_queue::DO_NOT_MERGE;
        let text = format!(" {title} is in the conflict queue: {advice}");
        return Text::of(Role::Pending, format!("your proposal {id}")).with(Role::Plain, text);
    }
    let against = with_commas(&lost.rejections);
    let mut reasons = Vec::new();
    if !against.is_empty() && !view.status.has_lost_author {
        reasons.push(format!("was rejected by {against} ({reason})"));
    } else if !lost.reason.is_empty() {
        reasons.push(format!("cannot be decided ({reason})"));
    }
    reasons.extend(lost.obstacle_in(view));
    if reasons.is_empty() {
        reasons.push(lost.why_overtaken());
    }
    let why = reasons.join(", and ");
    let again = match &lost.repeat {
        None => String::new(),
        Some(_) if refers_to_next => "see git quorum next, or ".to_owned(),
        Some(repeat) => format!("{}, or ", repeat.advice()),
    };
    let text = format!(
        " {title} {why}: {again}{}",
        hints::withdraw(lost.change_id).text
    );
    Text::of(Role::Bad, format!("your proposal {id}")).with(Role::Plain, text)
}
