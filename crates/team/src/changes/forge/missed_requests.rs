//! Whether the reviewer of a machine has missed a request (`ledger-spec/machines.md`, "Health").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Dag, EntryIndex, Statement};

use super::attendance::Attendance;
use crate::changes::messages::notice_format::Notice;
use crate::session::machines::Machine;

/// How many entries of a lane are read. A panel asks in every round, and a reviewer that keeps
/// failing gets new notices with each request.
const RECENT: usize = 200;

impl Attendance<'_> {
    /// Returns whether others have gone on without a machine's verdict since its last review. That
    /// takes the word of the reader's `own` witness, or of more than f.
    pub(super) fn has_missed_request(
        &self,
        tally: &Tally,
        machine: &Machine<'_>,
        own: Option<&MemberName>,
    ) -> bool {
        let dag = tally.dag();
        let last_review = recent_entries(dag, machine.voter).find(|index| {
            let statements = &dag.entry(*index).statements;
            statements
                .iter()
                .any(|it| matches!(it, Statement::Review(_)))
        });
        let mut witnesses = Vec::from_iter(self.machines.iter().map(|it| it.witness));
        witnesses.retain(|witness| {
            recent_entries(dag, witness)
                .take_while(|index| last_review.is_none_or(|it| dag.reaches(it, *index)))
                .flat_map(|index| &dag.entry(index).statements)
                .any(|statement| goes_on_without(statement, machine.name))
        });
        witnesses.len() > self.f || own.is_some_and(|it| witnesses.contains(&it))
    }
}

/// Returns the last entries of a member, the newest first.
fn recent_entries(dag: &Dag, member: &MemberName) -> impl Iterator<Item = EntryIndex> {
    let tip = dag.tips(member).into_iter().max();
    let lane = std::iter::successors(tip, move |index| {
        let parents = &dag.entry(*index).parents;
        parents
            .iter()
            .copied()
            .find(|it| dag.entry(*it).member == *member)
    });
    lane.take(RECENT)
}

fn goes_on_without(statement: &Statement, machine: &MemberName) -> bool {
    let Statement::Comment(comment) = statement else {
        return false;
    };
    matches!(Notice::parse(&comment.text), Some(Notice::GoesOnWithout(names)) if names.contains(machine))
}
