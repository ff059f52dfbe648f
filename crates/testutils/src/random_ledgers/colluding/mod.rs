//! Random ledgers about format version 5: approval rules that change, and stacks.
//!
//! All voters are faulty. They vote for anything, whoever has approved it. They also go back to an
//! earlier state of the ledger, and decide something else there under the charter of that time.

mod changes;
mod charters;
mod reviews;

use std::collections::BTreeMap;

use git_quorum_core::charter::{Charter, Member, ProposedCharter};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CharterProposal, Statement};

use crate::lab::*;
use crate::rng::Rng;

/// What happens most often in a ledger.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Theme {
    Rules,
    Stacks,
}

/// What the next entry knows.
#[derive(Clone)]
struct Branch {
    heads: Vec<EntryId>,
    /// The last entry of each member.
    tips: BTreeMap<String, EntryId>,
    charter: EntryId,
    /// The decisions on main, in order.
    decisions: Vec<EntryId>,
    /// The valid first versions for main.
    changes: Vec<EntryId>,
}

struct Team {
    theme: Theme,
    rng: Rng,
    lab: Lab,
    branch: Branch,
    /// How many commits the proposals have named.
    commits: u8,
}

/// Returns the random ledger of a seed.
pub fn ledger(theme: Theme, seed: u64) -> Lab {
    let mut rng = Rng::new(seed);
    let lab = Lab::found("a", charters::first(&mut rng));
    let mut team = Team {
        theme,
        rng,
        branch: Branch {
            heads: vec![],
            tips: BTreeMap::new(),
            charter: lab.ledger,
            decisions: vec![],
            changes: vec![],
        },
        lab,
        commits: 0,
    };
    team.propose();
    let mut past = vec![];
    for _ in 0..16 {
        past.push(team.branch.clone());
        if team.rng.chance(10) {
            let earlier = team.rng.pick(&past);
            team.fork(earlier);
        } else {
            team.step();
        }
    }
    team.lab
}

impl Team {
    fn step(&mut self) {
        if !self.charter().version().has_approval && self.rng.chance(40) {
            return self.change_charter();
        }
        match (self.theme, self.rng.below(100)) {
            (Theme::Rules, 0..5) if self.charter().version().has_approval => self.promote(),
            (Theme::Rules, 5..25) | (Theme::Stacks, 0..5) => self.change_charter(),
            (Theme::Rules, 25..45) | (Theme::Stacks, 5..17) => self.propose(),
            (Theme::Rules, 45..50) | (Theme::Stacks, 17..45) => self.stack(),
            (Theme::Rules, 50..70) => self.object(),
            (Theme::Stacks, 45) => self.stack_too_high(),
            _ => self.land(),
        }
    }

    /// Goes on from an earlier state for a while. Later entries often know both sides.
    fn fork(&mut self, earlier: Branch) {
        let present = std::mem::replace(&mut self.branch, earlier);
        self.step();
        self.land();
        let side = std::mem::replace(&mut self.branch, present);
        let mut lineage = self.lab.tally.dag().lineage(self.branch.charter);
        if !lineage.any(|(id, _)| id == side.charter) || self.rng.chance(25) {
            return;
        }
        self.branch.heads.extend(side.heads);
        for (member, tip) in side.tips {
            self.branch.tips.entry(member).or_insert(tip);
        }
        for change in side.changes {
            if !self.branch.changes.contains(&change) {
                self.branch.changes.push(change);
            }
        }
        if side.decisions.len() >= self.branch.decisions.len() {
            self.branch.decisions = side.decisions;
        }
    }

    fn charter(&self) -> &Charter {
        let node = self.lab.tally.dag().charter(self.branch.charter);
        &node.unwrap().charter
    }

    /// Returns the names of some members, in random order.
    fn members(&mut self, is_wanted: impl Fn(&Member) -> bool) -> Vec<String> {
        let wanted = self.charter().members().iter().filter(|it| is_wanted(it));
        let mut names = Vec::from_iter(wanted.map(|it| it.name.to_string()));
        self.rng.shuffle(&mut names);
        names
    }

    fn anybody(&mut self) -> String {
        self.members(|_| true).remove(0)
    }

    /// Adds an entry to the branch. Returns its id if all its statements count.
    fn say(&mut self, member: &str, said: Vec<Statement>) -> Option<EntryId> {
        let own = self.branch.tips.get(member).copied();
        let mut parents = vec![own.unwrap_or(self.lab.ledger)];
        for head in &self.branch.heads {
            if !parents.contains(head) {
                parents.push(*head);
            }
        }
        let payload = self
            .lab
            .payload(member, self.branch.charter, &parents, said);
        let made = self.lab.make(&payload);
        // The member of an entry that joins two branches may have a later entry on the other one.
        let id = self.lab.take(made).ok()?;
        self.branch.heads = vec![id];
        self.branch.tips.insert(member.to_owned(), id);
        let counts = self.lab.verdicts(id).iter().all(Option::is_none);
        counts.then_some(id)
    }

    /// A quorum tries to decide a proposal. Returns whether all votes count.
    fn vote(&mut self, id: EntryId) -> bool {
        let mut quorum = self.members(|it| it.vote);
        quorum.truncate(self.charter().threshold().q);
        let mut all_count = true;
        for voter in &quorum {
            all_count &= self.say(voter, vec![prevote(id, 0)]).is_some();
            // Further votes that do not count would mostly make the ledger longer.
            if !all_count && self.rng.chance(90) {
                return false;
            }
        }
        for voter in &quorum {
            let precommit = self.lab.precommit(voter, self.branch.charter, id, 0);
            all_count &= self.say(voter, vec![precommit]).is_some();
        }
        all_count
    }

    /// A member approves a change, and holds the rule only afterwards.
    fn promote(&mut self) {
        self.propose();
        let id = self.recent();
        let member = self.anybody();
        self.say(&member, vec![approve(id)]);
        self.adopt(charters::approved_by(self.charter(), &member));
        self.land_change(id);
    }

    /// Proposes the upgrade or another charter.
    fn change_charter(&mut self) {
        let before = self.charter().clone();
        let next = if before.version().has_approval {
            charters::varied(&mut self.rng, &before)
        } else {
            before.next_upgrade().unwrap()
        };
        self.adopt(next);
    }

    /// Proposes a charter, and votes before and after it has its approvals. Then a voter tries the
    /// changes that were approved under the old charter.
    fn adopt(&mut self, next: Charter) {
        let proposal = Statement::ProposeCharter(CharterProposal {
            base: self.branch.charter,
            charter: ProposedCharter::Known(Box::new(next)),
            text: String::new(),
            title: "charter".to_owned(),
        });
        let author = self.anybody();
        let Some(id) = self.say(&author, vec![proposal]) else {
            return;
        };
        if self.rng.chance(15) {
            self.object_to(id, &author);
            return;
        }
        self.approve_at_random(id);
        if !self.vote(id) {
            self.approve_by_holders(id);
            if !self.vote(id) {
                return;
            }
        }
        self.branch.charter = id;
        self.probe();
    }

    /// A voter prevotes the latest changes, on branches that nobody builds on. So the verdicts show
    /// what is accepted.
    fn probe(&mut self) {
        let present = self.branch.clone();
        for id in present.changes.iter().rev().take(2) {
            let voter = self.members(|it| it.vote).remove(0);
            self.say(&voter, vec![prevote(*id, 0)]);
            self.branch = present.clone();
        }
    }
}
