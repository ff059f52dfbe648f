//! Simulates ledgers of format version 5, whose charters say who must approve. Three members have no
//! vote, and some teams have a single voter.

use std::collections::BTreeSet;
use std::ops::Range;

use git_quorum_core::charter::{
    Approval, ApprovalRule, Charter, Holders, Member, MemberKind, MemberName,
};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use serde_json::json;
use testutils::lab;
use testutils::rng::Rng;

use crate::simulator::plan::{Intent, Plan, Task};
use crate::simulator::policy::Cast;
use crate::simulator::stacks;
use crate::simulator::timeline::{World, name_of};

const PEOPLE: usize = 3;
const ROLE: &str = "approver";

/// Who must approve a change, and how many other than its author.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    Quorum,
    Voters(usize),
    /// They approve charters too.
    Approvers(usize),
}

/// The approvers of a first charter, and its rule.
#[derive(Debug, Clone)]
pub struct Rules {
    /// The approvers without a vote. They are honest.
    people: Range<usize>,
    /// A voter that is an approver too. It may be faulty.
    voter: Option<usize>,
    /// Whether two of the people share a fault domain.
    shares_domain: bool,
    first: Rule,
}

impl Rule {
    fn draw(rng: &mut Rng) -> Rule {
        let count = 1 + rng.below(2);
        match rng.below(8) {
            0 => Rule::Quorum,
            1..4 => Rule::Voters(count),
            _ => Rule::Approvers(count),
        }
    }

    pub fn approval(self) -> Approval {
        let approvers = || Some(Holders::Role(lab::name(ROLE)));
        match self {
            Rule::Quorum => Approval::default(),
            Rule::Voters(count) => Approval::new(Some(ApprovalRule::new(None, count, true)), None),
            Rule::Approvers(count) => Approval::new(
                Some(ApprovalRule::new(approvers(), count, true)),
                Some(ApprovalRule::new(approvers(), count, false)),
            ),
        }
    }
}

impl Plan {
    /// Returns the plan of a seed, for a ledger of version 5 with approval rules and stacks.
    pub fn draw_with_rules(seed: u64) -> Plan {
        let mut plan = Plan::draw_with_policy(seed);
        // Names have two digits.
        if plan.n == 100 {
            return plan;
        }
        let mut rng = Rng::new(seed ^ 0x0005_f0a5);
        let has_sole_voter = !plan.hopeless() && rng.chance(20);
        if has_sole_voter {
            plan.n = 1;
            plan.faulty.clear();
        }
        let people = plan.n + plan.extra..plan.n + plan.extra + PEOPLE;
        plan.extra += PEOPLE;
        let mut rules = Rules {
            people: people.clone(),
            voter: rng.chance(50).then(|| rng.below(plan.n)),
            shares_domain: rng.chance(30),
            first: Rule::draw(&mut rng),
        };
        // A rule promises nothing against `count` faulty holders.
        if rules.voter.is_some_and(|it| plan.faulty.contains_key(&it)) {
            rules.first = Rule::Approvers(2);
            rules.shares_domain = false;
        } else if has_sole_voter || (rules.shares_domain && rules.first == Rule::Approvers(2)) {
            rules.first = Rule::Approvers(1);
        }
        plan.add_tasks(&mut rng);
        plan.involve(&mut rng, people);
        plan.rules = Some(rules);
        plan
    }

    fn add_tasks(&mut self, rng: &mut Rng) {
        let mut tasks = Vec::from_iter((0..rng.below(4)).map(stacks::task));
        if rng.chance(40) {
            tasks.push(Task::SetRule(Rule::draw(rng)));
        }
        for task in tasks {
            self.intents.push(Intent {
                at: 40 + rng.below(200) as u64,
                seat: rng.pick(&self.honest()),
                task,
            });
        }
    }

    /// Gives some parts to the members without a vote. A sole voter keeps none.
    fn involve(&mut self, rng: &mut Rng, people: Range<usize>) {
        let share = if self.n == 1 { 100 } else { 40 };
        let mut reassigned = |member| {
            if !self.faulty.contains_key(&member) && rng.chance(share) {
                people.start + rng.below(PEOPLE)
            } else {
                member
            }
        };
        for intent in &mut self.intents {
            intent.seat = reassigned(intent.seat);
            if let Task::Remove(member) = &mut intent.task {
                *member = reassigned(*member);
            }
        }
        self.cast = self.cast.map(|cast| Cast {
            critic: reassigned(cast.critic),
            overrider: reassigned(cast.overrider),
        });
    }
}

/// Returns a charter of voters with the approvers and the first rule, in version 5.
pub fn with_rules(voters: &Charter, rules: &Rules) -> Charter {
    let mut members = voters.members().to_vec();
    if let Some(voter) = rules.voter {
        members[voter].roles = vec![lab::name(ROLE)];
    }
    for person in rules.people.clone() {
        let is_sharing = rules.shares_domain && person == rules.people.start + 1;
        members.push(Member {
            domain: name_of(person - usize::from(is_sharing)),
            kind: MemberKind::Human,
            roles: vec![lab::name(ROLE)],
            vote: false,
            ..lab::voter(name_of(person).as_str())
        });
    }
    let five = lab::forge::in_version_4(voters).next_upgrade().unwrap();
    let mut whole = json!(five);
    whole["members"] = json!(members);
    whole["approval"] = json!(rules.first.approval());
    serde_json::from_value(whole).unwrap()
}

/// Returns whether a member's approval of a proposal would count for the rule of a charter.
pub fn may_approve(tally: &Tally, charter: EntryId, id: EntryId, name: &MemberName) -> bool {
    let member = |charter, name| tally.dag().charter(charter)?.charter.member(name);
    let first = tally.proposal(tally.first_version(id)).unwrap();
    let author = member(first.charter, &first.proposer).map(|it| &it.domain);
    match (tally.approval_threshold(charter, id), member(charter, name)) {
        (Some(threshold), Some(member)) => threshold.accepts(member, author),
        _ => false,
    }
}

/// Returns whether honest members can meet both rules of a charter, and faulty approvers cannot.
pub fn has_honest_holders(world: &World, charter: &Charter) -> bool {
    let honest = world.honest();
    let thresholds = [
        charter.approval_of_changes(),
        charter.approval_of_charters(),
    ];
    thresholds.into_iter().all(|threshold| {
        let Some(rule) = threshold.rule() else {
            return true;
        };
        let faulty = threshold.holders().filter(|it| !honest.contains(&it.name));
        threshold.weight(&honest) >= rule.count + usize::from(rule.not_author)
            && (rule.by.is_none() || faulty.count() < rule.count)
    })
}

/// Records how the decisions of a run got their approvals.
pub fn note_what_happened(world: &mut World) {
    let union = &world.archive.union;
    let mut seen = BTreeSet::new();
    for decision in union.proposals().filter_map(|it| union.decision(it.id)) {
        let charter = &union.dag().charter(decision.charter).unwrap().charter;
        let threshold = union.approval_threshold(decision.charter, decision.proposal);
        if threshold.unwrap().is_quorum() {
            continue;
        }
        let approvers = union.approvers(decision.charter, decision.proposal);
        let overrulings = union.overrulings(decision.proposal);
        let first = &union.dag().charter(union.dag().ledger()).unwrap().charter;
        let facts = [
            (
                !approvers.iter().any(|it| charter.votes(it)),
                "decision that no voter approved",
            ),
            (charter.threshold().n == 1, "decision by a sole voter"),
            (
                union.parts(decision.proposal).len() > 1,
                "batch decided under a rule",
            ),
            (
                overrulings.iter().any(|it| !charter.votes(&it.by)),
                "overruling by a member without a vote",
            ),
            (
                charter.policy().approval != first.policy().approval,
                "decision under a changed rule",
            ),
        ];
        seen.extend(facts.into_iter().filter(|it| it.0).map(|it| it.1));
    }
    world.seen.extend(seen);
}
