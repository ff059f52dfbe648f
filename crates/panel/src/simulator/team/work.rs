//! Simulated changes. A title says what reviewers and tests make of its change.

use git_quorum_core::consensus::{Slot, Subject, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{CheckReport, RefProposal, Statement};
use git_quorum_team::Workspace as _;
use git_quorum_team::changes::signing::draft::{append_proposal, approval};

use crate::simulator::panel::{MAIN, SimWriter, TESTS, commit, name};

/// How long the tests of the first branch take, in milliseconds.
pub(crate) const RUN: i64 = 60_000;

/// The time limit of a run.
pub(crate) const TIME_LIMIT: i64 = 3_600_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Work {
    Good,
    /// It is good, and makes the tests five times slower.
    Slow,
    /// Honest reviewers reject it.
    Junk,
    /// Reviewers approve it, and its tests never end.
    Hanging,
    /// Reviewers approve it, and its tests fail.
    Failing,
}

impl Work {
    fn title(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Slow => "slow",
            Self::Junk => "junk",
            Self::Hanging => "hanging",
            Self::Failing => "failing",
        }
    }

    /// Returns whether a proposal is such a change, or carries one.
    pub(crate) fn is_in(self, tally: &Tally, id: EntryId) -> bool {
        tally
            .parts_or_itself(id)
            .into_iter()
            .any(|it| tally.content_of(it).unwrap().title() == self.title())
    }

    /// Proposes a new change of this kind, and approves it if that counts.
    pub(crate) fn propose(self, writer: &mut SimWriter) -> EntryId {
        let base = open_slot(writer.workspace().tally()).base;
        self.propose_on(writer, base)
    }

    /// The same on a decision, or on a lower change.
    pub(crate) fn propose_on(self, writer: &mut SimWriter, base: EntryId) -> EntryId {
        let tally = writer.workspace().tally();
        let digest = Digest::of(&tally.dag().entries().len().to_le_bytes());
        let change = RefProposal {
            base,
            because: Vec::new(),
            carries: Vec::new(),
            change: digest,
            from: tally
                .ref_change(base)
                .map_or(Some(commit("root")), |it| it.to),
            name: MAIN.parse().unwrap(),
            renews: None,
            rewrite: false,
            state: digest,
            text: String::new(),
            title: self.title().to_owned(),
            to: Some(commit(digest.bytes())),
            touches: vec![name(TESTS)],
        };
        let id = append_proposal(writer, change, None).unwrap();
        let approval = Statement::from(approval(id, ""));
        if writer.check_counts(approval.clone()).is_ok() {
            say(writer, approval);
        }
        id
    }
}

/// Returns how long the first run on a proposal takes, and whether it passes.
pub(crate) fn test(tally: &Tally, id: EntryId) -> (i64, bool) {
    if Work::Hanging.is_in(tally, id) {
        return (TIME_LIMIT, false);
    }
    let landed = tally.chain(&open_slot(tally).subject).unwrap().decided;
    let is_slow = landed
        .into_iter()
        .chain([id])
        .any(|it| Work::Slow.is_in(tally, it));
    let time = if is_slow { 5 * RUN } else { RUN };
    (time, !Work::Failing.is_in(tally, id))
}

pub(crate) fn open_slot(tally: &Tally) -> Slot {
    tally
        .next_slot(&Subject::Ref(MAIN.parse().unwrap()))
        .unwrap()
}

pub(crate) fn is_decided(tally: &Tally, id: EntryId) -> bool {
    tally.is_decided(tally.current_version(id))
}

pub(crate) fn report(proposal: EntryId, passed: bool) -> Statement {
    Statement::Check(CheckReport {
        evidence: Vec::new(),
        log: None,
        name: name(TESTS),
        passed,
        proposal,
        text: String::new(),
    })
}

pub(crate) fn say(writer: &mut SimWriter, statement: Statement) {
    writer.append(vec![statement], None).unwrap();
}
