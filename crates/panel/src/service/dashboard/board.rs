//! A ledger at a glance.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, MemberName, RefName, RefPattern, Threshold};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_team::changes::agenda::task::Task;
use git_quorum_team::changes::attention::Need;
use git_quorum_team::changes::forge::branches::{ForgeBranchView, forge_branches};
use git_quorum_team::changes::forge::roster::MachineRoster;
use git_quorum_team::changes::standing::lists::held_up_changes;
use git_quorum_team::changes::standing::pending::{Knowledge, Waits, note_on_stopped_watchers};
use git_quorum_team::design::is_design_decision;
use git_quorum_team::evidence::fault_view::{FaultView, first_faults};
use git_quorum_team::session::speaker::readers;
use git_quorum_team::{Bounded, Note, Result};

use super::Reader;
use super::progress::Progress;
use crate::service::attention::attention;
use crate::service::health::PanelHealth;
use crate::service::own_machine::roster;
use crate::service::state::PanelHome;

/// How many changes a board has. Anybody may make a thousand proposals.
const CHANGES: usize = 200;

/// How many refs and faults it has.
const FEW: usize = 5;

pub struct Board {
    pub ledger: EntryId,
    pub voters: Vec<MemberName>,
    pub threshold: Threshold,
    /// `None` unless there are several.
    pub machines: Option<MachineRoster>,
    /// The protected refs that exist.
    pub refs: Bounded<(String, Oid)>,
    /// The changes that are open, or that wait for their authors. The newest comes first, and those
    /// in the conflict queue come last, in its order.
    pub changes: Bounded<Progress>,
    /// What needs the owner, the most urgent first.
    pub needs: Vec<Need>,
    /// The branches that a forge merges.
    pub forge_branches: Vec<ForgeBranchView>,
    /// The members whose tasks it has. Empty in the clone of a panel.
    pub readers: Vec<MemberName>,
    pub tasks: Vec<Task>,
    pub health: Option<PanelHealth>,
    /// How many questions have no answer.
    pub questions: usize,
    pub faults: Bounded<FaultView>,
    pub notes: Vec<Note>,
    /// The voters for whose machines a change has waited long. `None` stands for any voter.
    pub awaited: BTreeSet<Option<MemberName>>,
}

impl Reader {
    /// `reviewer` takes the place of this clone's member.
    pub fn board(&self, reviewer: Option<&MemberName>) -> Result<Board> {
        let session = &self.session;
        let (_, charter) = session.charter()?;
        let mut views = session.open_proposals(usize::MAX)?.shown;
        let mut notes = session.daily_notes(None);
        let mut awaited = BTreeSet::new();
        if self.panel_directory.is_none() {
            let waits = Waits::record(session, &*self.clock, &views, Knowledge::Cached);
            notes.extend(waits.notes(session));
            notes.extend(note_on_stopped_watchers(session, &views));
            awaited.extend(waits.for_voters(session).map(|it| it.member().cloned()));
        }
        let mut needs = Vec::from_iter(self.takeover.clone());
        needs.extend(attention(session, &views, self.health.as_ref())?);
        let people = match reviewer {
            _ if self.panel_directory.is_some() => Vec::new(),
            Some(reviewer) => vec![reviewer.clone()],
            None => readers(session)?,
        };
        let mut tasks = Vec::new();
        let mut listed = BTreeSet::new();
        for member in &people {
            for task in self.agenda_beside(&needs, member, &views)?.tasks.shown {
                // Either of two approvers can do the same review.
                let is_new =
                    listed.insert((task.kind, task.change_id, task.comment, task.reason.clone()));
                if is_new {
                    tasks.push(task);
                }
            }
        }
        for held_up in held_up_changes(session)? {
            views.push(session.view(held_up.id)?);
        }
        views.sort_by_cached_key(|it| (Reverse(session.time_of(it.change_id)), it.change_id));
        if let Some(health) = &self.health {
            views.sort_by_cached_key(|it| health.work.line.position(it.change_id));
        }
        let Bounded { mut shown, more } = Bounded::first(views, CHANGES);
        // Design decisions have a list of their own.
        shown.retain(|it| !is_design_decision(&session.loaded.tally, it.id));
        let shown = shown.into_iter().map(|view| self.progress(view));
        let shown = shown.collect::<Result<_>>()?;
        let panel = self.panel_directory.clone().map(PanelHome);
        Ok(Board {
            ledger: session.ledger(),
            voters: charter.voters().map(|it| it.name.clone()).collect(),
            threshold: charter.threshold(),
            machines: roster(session, panel.as_ref())?,
            refs: Bounded::first(self.refs(charter)?, FEW),
            changes: Bounded { shown, more },
            needs,
            forge_branches: forge_branches(session)?,
            readers: people,
            tasks,
            health: self.health.clone(),
            questions: session.unanswered_questions(),
            faults: first_faults(&session.loaded.tally.faults(), FEW),
            notes,
            awaited,
        })
    }

    fn refs(&self, charter: &Charter) -> Result<Vec<(String, Oid)>> {
        let exact = Vec::from_iter(charter.protected().iter().filter_map(RefPattern::exact));
        let proposed = self.session.loaded.tally.proposed_refs();
        let names = proposed.filter(|name| charter.protects(name)).chain(&exact);
        let values = self.session.ref_values(names.map(RefName::as_str))?;
        Ok(Vec::from_iter(
            values
                .into_iter()
                .map(|(name, value)| (name.to_owned(), value)),
        ))
    }
}
