//! Simulates ledgers of format version 3: what honest members judge, how liars abuse objections and
//! renewals, and what must hold. The checks read entries, and never ask the core who objects.

use git_quorum_core::charter::{Charter, Holders, MemberName, Threshold};
use git_quorum_core::consensus::{Admission, Proposal, Tally, parents_for};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{EntryIndex, Override, Overrule, Statement, Verdict, Withdraw};
use testutils::lab;
use testutils::rng::Rng;

use crate::simulator::adversary::{numbers, show, sign, somewhere};
use crate::simulator::plan::{Fault, Intent, Plan, Task};
use crate::simulator::timeline::{Violation, World, name_of};
use crate::simulator::{carrying, rules};

/// The number of a change with a bug. The critic rejects it, and all others approve it.
const BUGGY: u8 = 220;
/// The number of a change that nobody reviews but the overrider.
const URGENT: u8 = 221;
/// The number of the change of a member that leaves.
const ORPHAN: u8 = 222;

/// The honest members with a part of their own.
#[derive(Debug, Clone, Copy)]
pub struct Cast {
    pub critic: usize,
    pub overrider: usize,
}

impl Plan {
    /// Returns the plan of a seed, for a ledger that begins at version 3.
    pub fn draw_with_policy(seed: u64) -> Plan {
        let (mut plan, mut rng) = (Plan::draw(seed), Rng::new(seed ^ 0x0003_f0a3));
        plan.carries = true;
        plan.checked = rng.chance(40);
        plan.checks_batches = plan.checked;
        plan.makes_batches = rng.chance(50);
        // Two rejections could take an approval back for good. Then the change need not land.
        plan.intents.retain(|intent| intent.task != Task::Reject);
        let mut tasks = vec![];
        if !plan.hopeless() && rng.chance(50) {
            if plan.faulty.len() == Threshold::of(plan.n).f {
                plan.faulty.pop_last();
            }
            let leaver = rng.pick(&plan.honest());
            plan.faulty.insert(leaver, Fault::Leaver);
            plan.intents.retain(|intent| intent.seat != leaver);
            tasks.push((leaver, Task::Propose(0, ORPHAN)));
        }
        let honest = plan.honest();
        for task in [BUGGY, URGENT].map(|number| Task::Propose(0, number)) {
            if rng.chance(40) {
                tasks.push((rng.pick(&honest), task));
            }
        }
        if rng.chance(40) {
            tasks.push((rng.pick(&honest), Task::Reject));
        }
        for (seat, task) in tasks {
            let at = rng.below(if task == Task::Reject { 300 } else { 80 }) as u64;
            plan.intents.push(Intent { at, seat, task });
        }
        plan.cast = Some(Cast {
            critic: rng.pick(&honest),
            overrider: rng.pick(&honest),
        });
        plan
    }

    pub fn honest(&self) -> Vec<usize> {
        let members = 0..self.n;
        members.filter(|it| !self.faulty.contains_key(it)).collect()
    }
}

pub fn with_policy(charter: Charter, cast: Cast) -> Charter {
    let mut policy = charter.policy().clone();
    policy.objections = true;
    policy.overriders = Some(Holders::Member(name_of(cast.overrider)));
    charter.with_policy(policy).unwrap()
}

fn has_number(tally: &Tally, id: EntryId, number: u8) -> bool {
    let change = tally.ref_change(tally.first_version(id));
    change.is_some_and(|it| !it.is_batch() && it.change.bytes()[0] == number)
}

pub fn is_buggy(tally: &Tally, id: EntryId) -> bool {
    has_number(tally, id, BUGGY)
}

/// Returns the statements about any version of a change, each with its entry and member.
fn about(tally: &Tally, first: EntryId) -> Vec<(EntryIndex, &MemberName, &Statement)> {
    let mut found = vec![];
    for (index, entry) in tally.dag().entries() {
        for statement in &entry.statements {
            if statement.proposal().map(|id| tally.first_version(id)) == Some(first) {
                found.push((index, &entry.member, statement));
            }
        }
    }
    found
}

/// Returns the entries in which a member gives this verdict on a change.
fn reviews(tally: &Tally, first: EntryId, by: &MemberName, verdict: Verdict) -> Vec<EntryIndex> {
    let mut said = about(tally, first);
    said.retain(|(_, member, statement)| {
        *member == by && matches!(statement, Statement::Review(it) if it.verdict == verdict)
    });
    said.into_iter().map(|(entry, ..)| entry).collect()
}

/// Returns the changes that a proposal brings.
fn changes(tally: &Tally, id: EntryId) -> Vec<EntryId> {
    match tally.parts(id) {
        [] => vec![tally.first_version(id)],
        parts => parts.to_vec(),
    }
}

/// Returns the first versions of the changes of refs that have not landed and are not withdrawn.
fn pending(tally: &Tally) -> impl Iterator<Item = &Proposal> {
    let decided = tally.proposals().filter(|it| tally.is_decided(it.id));
    let landed: Vec<_> = decided.flat_map(|it| changes(tally, it.id)).collect();
    tally.proposals().filter(move |first| {
        let change = tally.ref_change(first.id);
        change.is_some_and(|it| !it.is_renewal_or_batch())
            && !landed.contains(&first.id)
            && Admission::of(tally).admits(first.place.entry)
            && !about(tally, first.id).iter().any(|(_, member, said)| {
                **member == first.proposer && matches!(said, Statement::Withdraw(_))
            })
    })
}

/// Returns the pending changes of refs, and the charters and answers that honest members want.
fn under_review(world: &World, tally: &Tally) -> Vec<EntryId> {
    let others = tally
        .proposals()
        .filter(|it| tally.ref_change(it.id).is_none() && world.is_wanted(tally, it));
    pending(tally).chain(others).map(|it| it.id).collect()
}

/// Returns a change that must land now: it has no bug, its author is no liar, and no change below it
/// is missing.
pub fn awaited(world: &World, tally: &Tally) -> Option<EntryId> {
    world.plan.cast?;
    let mut sound = pending(tally).filter(|it| !is_buggy(tally, it.id));
    let awaited = sound.find(|it| {
        let fault = world.plan.faulty.get(&world.member(&it.proposer));
        !matches!(fault, Some(Fault::Liar(_))) && tally.undecided_below(it.id).next().is_none()
    });
    awaited.map(|it| it.id)
}

/// Returns what an honest member says about proposals now.
pub fn judgements(world: &World, seat: usize, clone: usize) -> Vec<Statement> {
    let (me, tally) = (&world.seats[seat], &world.seats[seat].clones[clone].tally);
    let (Some(cast), true) = (world.plan.cast, world.is_member(seat, clone)) else {
        return vec![];
    };
    let mut said = vec![];
    for proposal in under_review(world, tally) {
        let [mut approvals, rejections, abstentions] =
            [Verdict::Approve, Verdict::Reject, Verdict::Abstain]
                .map(|it| reviews(tally, proposal, &me.name, it));
        let is_buggy = is_buggy(tally, proposal);
        if is_buggy && me.member == cast.critic {
            if rejections.is_empty() {
                said.push(lab::review(proposal, Verdict::Reject));
            }
            continue;
        }
        let is_urgent = has_number(tally, proposal, URGENT);
        // A member that has rejected a sound change comes round at `mild`.
        let has_doubts = !rejections.is_empty() && world.now < world.plan.mild;
        if has_doubts || (is_urgent && me.member != cast.overrider) {
            continue;
        }
        let answers = |review: &EntryIndex| {
            let mut earlier = rejections.iter();
            earlier.all(|it| tally.dag().reaches(*it, *review))
        };
        let counts_under = |charter| rules::may_approve(tally, charter, proposal, &me.name);
        if counts_under(tally.charter_in_force()) {
            approvals.retain(|it| counts_under(tally.dag().entry(*it).charter));
        } else if me.member != cast.overrider {
            if !rejections.is_empty() && !abstentions.iter().any(answers) {
                said.push(lab::review(proposal, Verdict::Abstain));
            }
            continue;
        }
        let mut amendments = vec![];
        for objection in tally.objections(proposal) {
            let is_right = is_buggy && objection.member == world.names[cast.critic];
            if !is_right && objection.may_overrule.contains(&me.name) {
                let member = objection.member;
                amendments.push(Overrule { member, proposal }.into());
            }
        }
        if !amendments.is_empty() || !approvals.iter().any(answers) {
            said.push(lab::approve(proposal));
            said.extend(amendments);
            said.extend(is_urgent.then(|| Override { proposal }.into()));
        }
    }
    said
}

/// Lets a liar object, relent, overrule, override or renew, and show that in one place.
pub fn meddle(world: &mut World, seat: usize) {
    let (tally, name) = (world.public().clone(), world.seats[seat].name.clone());
    let open = under_review(world, &tally);
    let (Some(cast), false) = (world.plan.cast, open.is_empty()) else {
        return;
    };
    let proposal = world.rng.pick(&open);
    let mut charter = tally.charter_in_force();
    let mut parents = numbers(world, &tally, &parents_for(&tally, &name));
    let review = |verdict| vec![lab::review(proposal, verdict)];
    let lost = open
        .iter()
        .find_map(|id| Some((*id, tally.slot_for_renewal(*id)?)));
    let mut own = tally.proposals().filter(|it| it.proposer == name);
    let own_renewal = own.find(|it| it.author != name && !tally.has_decision(&it.slot));
    let (event, said) = match (world.rng.below(10), lost, own_renewal) {
        (0..3, _, Some(renewal)) => {
            let proposal = renewal.id;
            let withdrawal = Statement::Withdraw(Withdraw { proposal });
            ("renewal withdrawn by a liar", vec![withdrawal])
        }
        (0..5, Some((first, slot)), None) => {
            let matches = world.rng.chance(50);
            let Some(renewal) = carrying::renewal(&tally, &slot, first, matches) else {
                return;
            };
            let event = if matches {
                "right renewal by a liar"
            } else {
                "wrong renewal by a liar"
            };
            (event, vec![Statement::Propose(renewal)])
        }
        (5, ..) => {
            let member = world.names[cast.critic].clone();
            let overrule = Overrule { member, proposal }.into();
            let both = vec![overrule, Override { proposal }.into()];
            let said = [review(Verdict::Approve), both].concat();
            ("overruling and override by a liar", said)
        }
        (6, ..) => ("abstention by a liar", review(Verdict::Abstain)),
        (7, ..) if tally.proposal(proposal).unwrap().proposer != name => {
            charter = tally.proposal(proposal).unwrap().charter;
            parents = vec![0, world.archive.number(proposal)];
            ("objection on a fork", review(Verdict::Reject))
        }
        _ => ("objection by a liar", review(Verdict::Reject)),
    };
    if let Some(no) = sign(world, seat, charter, &parents, said) {
        let place = somewhere(world);
        show(world, seat, place, no);
        world.saw(event);
    }
}

/// Whether the overrider has overridden a change.
pub fn is_overridden(world: &World, first: EntryId) -> bool {
    let overrider = world.plan.cast.map(|cast| &world.names[cast.overrider]);
    let said = about(&world.archive.union, first);
    said.iter()
        .any(|(_, member, it)| Some(*member) == overrider && matches!(it, Statement::Override(_)))
}

/// Whether a charter has enough approvals of a proposal.
pub fn has_approvals(tally: &Tally, charter: EntryId, id: EntryId) -> bool {
    let threshold = tally.approval_threshold(charter, id).unwrap();
    threshold.is_met_by(tally.approvers(charter, id))
}

/// Whether each change of a decision has enough approvals or an override.
pub fn is_approved(world: &World, decided: EntryId, charter: EntryId) -> bool {
    let union = &world.archive.union;
    world.plan.cast.is_some()
        && changes(union, decided)
            .iter()
            .all(|id| has_approvals(union, charter, *id) || is_overridden(world, *id))
}

/// Checks the decisions of a run, and records how they came about.
pub fn check_decisions(world: &mut World) -> Result<(), Violation> {
    let (Some(cast), false) = (world.plan.cast, world.plan.hopeless()) else {
        return Ok(());
    };
    let (union, mut seen, mut landed) = (&world.archive.union, vec![], vec![]);
    let fault = |name| world.plan.faulty.get(&world.member(name)).copied();
    let critic = &world.names[cast.critic];
    for decided in union.proposals().filter(|it| union.is_decided(it.id)) {
        let no = world.archive.number(decided.id);
        for first in changes(union, decided.id) {
            if landed.contains(&first) {
                return Err(Violation::new("once", format!("e{no} repeats a change")));
            }
            landed.push(first);
            if is_buggy(union, first) && is_decided_over(world, decided.id, first, critic) {
                let what = format!("e{no} is decided, and all honest voters knew the objection");
                return Err(Violation::new("objections", what));
            }
            let is_overruling = |(_, member, said): &(_, _, &Statement)| {
                fault(*member).is_none() && matches!(said, Statement::Overrule(_))
            };
            let has_overruling = about(union, first).iter().any(is_overruling);
            seen.extend(
                has_overruling.then_some(if decided.slot.subject.is_charter() {
                    "charter changed after an overruling"
                } else {
                    "decision after an overruling"
                }),
            );
            seen.extend(is_overridden(world, first).then_some("decision by an override"));
        }
        if decided.proposer != decided.author {
            let is_orphan = fault(&decided.author) == Some(Fault::Leaver);
            let is_by_liar = matches!(fault(&decided.proposer), Some(Fault::Liar(_)));
            seen.extend(is_by_liar.then_some("renewal by a liar decided"));
            if is_orphan && !is_by_liar {
                seen.push(if world.plan.checked {
                    "checked change landed after its author left"
                } else {
                    "change landed after its author left"
                });
            }
        }
    }
    let is_stopped = pending(union)
        .any(|it| is_buggy(union, it.id) && has_approvals(union, union.charter_in_force(), it.id));
    seen.extend(is_stopped.then_some("bug with enough approvals stopped"));
    world.seen.extend(seen);
    Ok(())
}

/// Whether each honest prevote for a decision knew a rejection by the critic, under a charter in
/// which the critic holds the rule.
fn is_decided_over(world: &World, decided: EntryId, first: EntryId, critic: &MemberName) -> bool {
    let (union, honest) = (&world.archive.union, world.honest());
    let (dag, rejections) = (union.dag(), reviews(union, first, critic, Verdict::Reject));
    let is_prevote = |it: &Statement| matches!(it, Statement::Prevote(v) if v.proposal == decided);
    let mut prevotes = dag.entries().filter(|(_, entry)| {
        honest.contains(&entry.member) && entry.statements.iter().any(is_prevote)
    });
    prevotes.all(|(index, entry)| {
        let charter = &dag.charter(entry.charter).unwrap().charter;
        charter.approval_of_changes().has_holder(critic)
            && rejections.iter().any(|it| dag.reaches(*it, index))
    })
}
