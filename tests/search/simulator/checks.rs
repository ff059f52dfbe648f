//! Checks the promises that hold in every run. Reads tallies only through their public interface.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{MemberName, Threshold};
use git_quorum_core::consensus::{DiscountReason, Evidence, Slot, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Round, Statement};
use git_quorum_repository::wording::discount_detail;

use crate::simulator::archive::Replica;
use crate::simulator::member::Seat;
use crate::simulator::succession;
use crate::simulator::timeline::{Violation, World};
use crate::simulator::{carrying, policy, reporting, rules, stacks};

/// Checks that each slot has at most one decision if no more than f members are faulty.
pub fn agreement(world: &World) -> Result<(), Violation> {
    match world.public().broken_slots().next() {
        Some(slot) if !world.plan.hopeless() => {
            let decided: Vec<_> = world
                .public()
                .decided_in(slot)
                .iter()
                .map(|id| world.archive.number(*id))
                .collect();
            Err(Violation::new(
                "agreement",
                format!("{} is decided as e{decided:?}", slot.subject),
            ))
        }
        _ => Ok(()),
    }
}

/// Runs all checks at the end of a run.
pub fn at_end(world: &mut World) -> Result<(), Violation> {
    honest_votes_count(world)?;
    let evidence = world.archive.union.evidence();
    nobody_honest_is_convicted(world, &world.public().evidence())?;
    every_decision_is_approved(world)?;
    every_decision_is_checked(world)?;
    nothing_unseen_is_decided(world)?;
    policy::check_decisions(world)?;
    stacks::check_order(world)?;
    for seat in &world.seats {
        for replica in seat.clones.iter().chain(seat.faces.values()) {
            agrees(world, replica)?;
        }
    }
    if world.plan.seed.is_multiple_of(8) || world.plan.signed {
        order_does_not_matter(world, &evidence)?;
    }
    if world.plan.hopeless() {
        broken_slots_name_their_breakers(world, &evidence)?;
    } else if world.plan.seed.is_multiple_of(4) {
        succession::nothing_is_left_out(world)?;
    }
    note_what_happened(world, &evidence);
    rules::note_what_happened(world);
    Ok(())
}

fn honest_votes_count(world: &World) -> Result<(), Violation> {
    let (dag, honest) = (world.archive.union.dag(), world.honest());
    let mut bad = world
        .archive
        .union
        .discounted()
        .iter()
        .filter(|d| honest.contains(&dag.entry(d.place.entry).member));
    match bad.next() {
        Some(d) => {
            let entry = world.archive.number(dag.entry(d.place.entry).id);
            Err(Violation::new(
                "honest votes count",
                format!("e{entry} {}: {}", d.place.statement, d.discount.reason()),
            ))
        }
        None => Ok(()),
    }
}

fn nobody_honest_is_convicted(world: &World, evidence: &[Evidence]) -> Result<(), Violation> {
    let honest = world.honest();
    match evidence.iter().find(|e| honest.contains(&e.member)) {
        Some(e) => {
            let entries = e.entries.map(|id| world.archive.number(id));
            Err(Violation::new(
                "no honest conviction",
                format!(
                    "{}: {} by e{entries:?}",
                    e.member,
                    git_quorum_repository::wording::fault_kind(e.rule.into())
                ),
            ))
        }
        None => Ok(()),
    }
}

/// Checks that every decision has its approvals under the charter at which its chain of hand-overs
/// started.
fn every_decision_is_approved(world: &World) -> Result<(), Violation> {
    let union = &world.archive.union;
    for proposal in union.proposals() {
        let Some(decision) = union.decision(proposal.id) else {
            continue;
        };
        let mut lineage = union.dag().lineage(decision.charter);
        let enough = lineage.any(|(charter, _)| {
            policy::has_approvals(union, charter, proposal.id)
                || policy::is_approved(world, proposal.id, charter)
        });
        if !enough {
            let no = world.archive.number(proposal.id);
            return Err(Violation::new(
                "validity",
                format!("e{no} is decided without its approvals"),
            ));
        }
    }
    Ok(())
}

/// Checks that enough members reported every decided change as passed.
fn every_decision_is_checked(world: &World) -> Result<(), Violation> {
    match reporting::decided_unchecked(&world.archive.union) {
        Some(id) => Err(Violation::new(
            "checks",
            format!("e{} is decided unchecked", world.archive.number(id)),
        )),
        None => Ok(()),
    }
}

/// Checks that no decided renewal or batch contains a change that nobody reviewed.
fn nothing_unseen_is_decided(world: &World) -> Result<(), Violation> {
    let union = &world.archive.union;
    let is_bad = |id: &EntryId| union.is_decided(*id) && carrying::is_false(union, *id);
    let mut ids = union.proposals().map(|proposal| proposal.id);
    match ids.find(is_bad) {
        Some(id) if !world.plan.hopeless() => Err(Violation::new(
            "nothing unseen",
            format!(
                "the false commit of e{} is decided",
                world.archive.number(id)
            ),
        )),
        _ => Ok(()),
    }
}

type Verdicts = BTreeSet<(EntryId, usize, DiscountReason, String)>;

fn verdicts(tally: &Tally, among: &Tally) -> Verdicts {
    let found = tally
        .discounted()
        .iter()
        .map(|d| (tally.dag().entry(d.place.entry).id, d));
    let known = found.filter(|(id, _)| among.dag().find(*id).is_some());
    known
        .map(|(id, d)| {
            (
                id,
                d.place.statement,
                d.discount.reason(),
                discount_detail(&d.discount),
            )
        })
        .collect()
}

/// Checks that all replicas give the same verdicts, and that no decision is lost when all entries
/// are known.
pub fn agrees(world: &World, replica: &Replica) -> Result<(), Violation> {
    let (union, tally) = (&world.archive.union, &replica.tally);
    let (here, there) = (verdicts(tally, tally), verdicts(union, tally));
    if let Some((id, statement, reason, _)) = here.symmetric_difference(&there).next() {
        let no = world.archive.number(*id);
        return Err(Violation::new(
            "one verdict",
            format!("e{no} {statement}: {reason} for some only"),
        ));
    }
    match tally
        .proposals()
        .find(|p| tally.is_decided(p.id) && !union.is_decided(p.id))
    {
        Some(p) => Err(Violation::new(
            "monotonicity",
            format!("e{} was decided", world.archive.number(p.id)),
        )),
        None => Ok(()),
    }
}

/// Checks that the same entries, added in another order, give the same tally.
fn order_does_not_matter(world: &mut World, evidence: &[Evidence]) -> Result<(), Violation> {
    let World { archive, rng, .. } = world;
    let (union, other) = (&archive.union, archive.again(|n| rng.below(n)));
    let decisions = |tally: &Tally| {
        tally
            .proposals()
            .filter_map(|p| tally.decision(p.id))
            .collect::<Vec<_>>()
    };
    let same = verdicts(union, union) == verdicts(&other, &other)
        && decisions(union) == decisions(&other)
        && union.broken_slots().eq(other.broken_slots())
        && union.charter_in_force() == other.charter_in_force()
        && evidence == other.evidence();
    if same {
        Ok(())
    } else {
        Err(Violation::new(
            "one verdict",
            "another order of arrival gives another tally",
        ))
    }
}

/// Checks that at least 2q - n members are convicted for a slot with two decisions.
fn broken_slots_name_their_breakers(
    world: &mut World,
    evidence: &[Evidence],
) -> Result<(), Violation> {
    let union = &world.archive.union;
    let broken: Vec<_> = union.broken_slots().cloned().collect();
    for slot in &broken {
        let charters: Vec<_> = union
            .decided_in(slot)
            .iter()
            .filter_map(|id| Some(union.decision(*id)?.charter))
            .collect();
        let in_line = |a: EntryId, b: EntryId| union.dag().lineage(a).any(|(id, _)| id == b);
        let apart = charters.iter().any(|a| {
            charters
                .iter()
                .any(|b| !in_line(*a, *b) && !in_line(*b, *a))
        });
        // If two decided charters follow the same one, the slot of that charter is the broken one.
        if apart && broken.iter().any(|slot| slot.subject == Subject::Charter) {
            continue;
        }
        let least = charters
            .iter()
            .filter_map(|id| Some(union.dag().charter(*id)?.charter.threshold().culprits()))
            .min();
        let named: BTreeSet<&MemberName> = evidence
            .iter()
            .filter(|e| e.slot == slot.id())
            .map(|e| &e.member)
            .collect();
        if named.len() < least.unwrap_or(0) {
            let what = format!(
                "{}: {} of {} named",
                slot.subject,
                named.len(),
                least.unwrap_or(0)
            );
            return Err(Violation::new("accountability", what));
        }
    }
    if !broken.is_empty() {
        world.saw("agreement broken by more than f");
    }
    Ok(())
}

/// The chains of decisions in a tally. Subjects without a decision are left out, because a liar can
/// show different ones to each member.
fn chains(tally: &Tally) -> BTreeMap<Subject, Vec<EntryId>> {
    let chain = |subject: &Subject| Some((subject.clone(), tally.chain(subject)?.decided));
    tally
        .subjects()
        .filter_map(chain)
        .filter(|(_, decided)| !decided.is_empty())
        .collect()
}

/// Whether the seat belongs to an honest voting member, and its tool may sign.
fn votes(seat: &Seat) -> bool {
    let tally = &seat.clones[0].tally;
    let charter = tally.dag().charter(tally.charter_in_force());
    seat.fault.is_none()
        && !seat.behind
        && charter.is_some_and(|node| node.charter.votes(&seat.name))
}

/// Returns the first thing that a seat still has to do. `None` if it is done.
fn unrest(world: &World, seat: &Seat) -> Option<String> {
    if let Some(intent) = seat.intents.first() {
        return Some(format!("is yet to do {:?}", intent.task));
    }
    let mut clones = seat.clones.iter();
    if world.plan.carries && clones.any(|clone| carrying::waits(&clone.tally)) {
        return Some("accepted proposals wait to be carried over".to_owned());
    }
    let mut clones = seat.clones.iter();
    if let Some(id) = clones.find_map(|clone| policy::awaited(world, &clone.tally)) {
        return Some(format!("e{} has not landed", world.archive.number(id)));
    }
    let mut open = seat.clones.iter().flat_map(|c| {
        let wanted = c.tally.proposals().filter(|p| world.is_wanted(&c.tally, p));
        wanted.map(|p| {
            format!(
                "e{} of {} is open",
                world.archive.number(p.id),
                p.slot.subject
            )
        })
    });
    open.next()
}

/// Returns whether every proposal of honest members is decided, and all of them know it.
pub fn settled(world: &World) -> bool {
    let voters: Vec<_> = world.seats.iter().filter(|seat| votes(seat)).collect();
    let restless = voters.iter().any(|seat| unrest(world, seat).is_some());
    let mut known = voters
        .iter()
        .flat_map(|seat| &seat.clones)
        .map(|clone| chains(&clone.tally));
    let first = known.next();
    !restless && known.all(|other| Some(other) == first)
}

/// Reports a run that was not done in time. This is no violation if too few members may sign.
pub fn stuck(world: &mut World) -> Result<(), Violation> {
    let Some(charter) = world
        .archive
        .union
        .dag()
        .charter(world.archive.union.charter_in_force())
    else {
        return Ok(());
    };
    let q = charter.charter.threshold().q;
    if world.seats.iter().any(|seat| seat.behind)
        && world.seats.iter().filter(|seat| votes(seat)).count() < q
    {
        // These machines lost a clone, and with it entries that only a liar's entry led to. Their
        // tools may not sign, so they count as faulty members.
        world.saw("too many machines behind their sign states");
        return Ok(());
    }
    let why = world.seats.iter().filter(|seat| votes(seat)).map(|seat| {
        format!(
            "{}: {}",
            seat.name,
            unrest(world, seat).unwrap_or_else(|| format!("{:?}", chains(&seat.clones[0].tally)))
        )
    });
    Err(Violation::new(
        "progress",
        why.collect::<Vec<_>>().join("; "),
    ))
}

/// Records which events happened in the run.
fn note_what_happened(world: &mut World, evidence: &[Evidence]) {
    use crate::simulator::plan::Fault;
    let is_twin =
        |e: &Evidence| world.plan.faulty.get(&world.member(&e.member)) == Some(&Fault::Twin);
    let (twins, liars) = (
        evidence.iter().any(is_twin),
        evidence.iter().any(|e| !is_twin(e)),
    );
    let union = &world.archive.union;
    let longest = chains(union).values().map(Vec::len).max().unwrap_or(0);
    let (charters, round) = (union.charter_chain().decided.len(), last_round(union));
    let facts = [
        (twins, "twin convicted"),
        (liars, "liar convicted"),
        (charters > 0, "charter changed"),
        (charters > 1, "charter changed twice"),
        (
            charters > 0 && is_handed_over(union),
            "decision after a hand-over",
        ),
        (round > 0, "rounds above 0"),
        (round > 2, "rounds above 2"),
        (round > 4, "rounds above 4"),
        (longest > 1, "chain of decisions"),
        (
            !union.discounted().is_empty(),
            "statement that does not count",
        ),
        (world.plan.n >= 20, "twenty members or more"),
        (world.plan.signed, "signed for real"),
        (
            union
                .proposals()
                .any(|p| !union.parts(p.id).is_empty() && union.is_decided(p.id)),
            "batch decided",
        ),
        (
            world.plan.checked && longest > 0,
            "decision after passed checks",
        ),
        (world.plan.hopeless(), "more than f faulty"),
    ];
    facts
        .into_iter()
        .filter(|(happened, _)| *happened)
        .for_each(|(_, what)| world.saw(what));
}

/// The highest round in which a vote counts.
pub fn last_round(union: &Tally) -> u32 {
    let rounds = union
        .proposals()
        .filter_map(|p| union.report(p.id))
        .flat_map(|report| report.rounds);
    rounds.map(|round| round.round.number()).max().unwrap_or(0)
}

/// Whether a slot was decided under one charter after a prevote quorum under an earlier one.
fn is_handed_over(union: &Tally) -> bool {
    let mut prevotes: BTreeMap<(EntryId, EntryId, Round), BTreeSet<&MemberName>> = BTreeMap::new();
    for (_, entry) in union.dag().entries() {
        for statement in &entry.statements {
            if let Statement::Prevote(vote) = statement {
                prevotes
                    .entry((entry.charter, vote.proposal, vote.round))
                    .or_default()
                    .insert(&entry.member);
            }
        }
    }
    let quorum = |charter: EntryId| {
        union
            .dag()
            .charter(charter)
            .map_or(Threshold::of(1), |n| n.charter.threshold())
            .q
    };
    let slot_of = |id: EntryId| union.proposal(id).map(|p| p.slot.clone());
    prevotes
        .iter()
        .filter(|((charter, ..), who)| who.len() >= quorum(*charter))
        .any(|((charter, proposal, _), _)| {
            let Some(slot) =
                slot_of(*proposal).filter(|slot: &Slot| slot.subject != Subject::Charter)
            else {
                return false;
            };
            let later = |id: &EntryId| union.decision(*id).is_some_and(|d| d.charter != *charter);
            union.decided_in(&slot).iter().any(later)
        })
}
