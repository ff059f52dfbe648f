//! The machines of a ledger, as `status`, `doctor`, the dashboard and the audit show them.

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use schemars::JsonSchema;
use serde::Serialize;

use super::attendance::Attendance;
use crate::session::machines::Machine;

/// The machines that share the votes.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct MachineRoster {
    /// The machines, in the order in which they become the speaker.
    pub all: Vec<MachineView>,
    /// The machine that proposes, posts and merges.
    pub speaker: MemberName,
    /// How many machines may be down.
    pub may_be_down: usize,
    /// How many may lie instead. It is 0 if an owner's key is known to be on one of them.
    pub may_lie: usize,
    /// The machine that runs this command, if it has an owner's key. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owner_key_on: Option<MemberName>,
    /// Whether the voters that are not absent make a quorum.
    pub has_quorum: bool,
}

/// One of several machines.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct MachineView {
    /// Its fault domain.
    pub name: MemberName,
    /// The member that reviews and votes.
    pub voter: MemberName,
    /// The member that reports what it sees on the forge.
    pub witness: MemberName,
    /// When it last signed, in seconds since 1970 by its own clock. `None` if it never has.
    pub last_signed: Option<u64>,
    /// Whether others have waited for it in vain since then. An idle machine is not absent.
    pub is_absent: bool,
    /// Whether others have gone on without its verdict since its last review.
    pub has_missed_request: bool,
}

impl MachineView {
    pub fn is_down(&self) -> bool {
        self.is_absent || self.has_missed_request
    }
}

/// What a reader knows about the machine that it runs on, beyond the ledger.
#[derive(Clone, Copy)]
pub struct LocalFacts<'a> {
    pub machine: Machine<'a>,
    pub has_owner_key: bool,
}

impl MachineRoster {
    /// `charter` is the one in force. Returns `None` unless it has several machines.
    pub fn of(tally: &Tally, charter: &Charter, own: Option<LocalFacts<'_>>) -> Option<Self> {
        let attendance = Attendance::of(tally, charter);
        let speaker = attendance.speaker()?.name.clone();
        let dag = tally.dag();
        let all = Vec::from_iter(attendance.machines.iter().map(|machine| {
            MachineView {
                name: machine.name.clone(),
                voter: machine.voter.clone(),
                witness: machine.witness.clone(),
                last_signed: machine
                    .last_entries(tally)
                    .iter()
                    .map(|it| dag.entry(*it).time)
                    .max(),
                has_missed_request: attendance.has_missed_request(
                    tally,
                    machine,
                    own.map(|it| it.machine.witness),
                ),
                is_absent: match own {
                    Some(own) => attendance.is_absent_for(own.machine.witness, machine),
                    None => attendance.is_missed(machine),
                },
            }
        }));
        let threshold = charter.threshold();
        let present = charter
            .voters()
            .filter(|voter| !all.iter().any(|it| it.is_absent && it.name == voter.domain));
        let has_quorum = present.count() >= threshold.q;
        // A charter that was written by hand can give one machine several votes.
        let most_votes = charter.domains().iter().map(|it| it.votes).max()?;
        let spare_votes = threshold.f.min(threshold.n.saturating_sub(threshold.q));
        let may_be_down = spare_votes.checked_div(most_votes)?;
        let owner_key_on = own
            .filter(|it| it.has_owner_key)
            .map(|it| it.machine.name.clone());
        Some(Self {
            all,
            speaker,
            may_be_down,
            may_lie: if owner_key_on.is_some() {
                0
            } else {
                may_be_down
            },
            owner_key_on,
            has_quorum,
        })
    }

    pub fn down(&self) -> impl Iterator<Item = &MachineView> {
        self.all.iter().filter(|it| it.is_down())
    }
}
