//! What the faulty member does. `bench/teams/faulty/` has the same table with real processes.

use git_quorum_core::charter::ProposedCharter;
use git_quorum_core::charter::Removal;
use git_quorum_core::consensus::{own_tips, parents_for};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{
    Ask, CharterProposal, Comment, Prevote, Round, Statement, Verdict, Withdraw,
};
use git_quorum_repository::store::NewEntry;
use git_quorum_team::Workspace as _;
use git_quorum_team::changes::checks::giving_way::cause;
use git_quorum_team::changes::checks::no_result::notices_with_cause;
use git_quorum_team::charter::edit::CharterEdit;

use super::member::open_changes;
use super::work::{Work, open_slot, report};
use crate::simulator::panel::{SimWriter, TESTS, name, review};

/// How many proposals make a flood.
const FLOOD: usize = 30;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Misbehaviour {
    /// The member is honest.
    None,
    Silent,
    FloodsProposals,
    FloodsComments,
    FloodsQuestions,
    RejectsEverything,
    ApprovesAndRetracts,
    WithdrawsAndProposes,
    FalsePasses,
    FalseFailures,
    CallsEverythingSlow,
    VotesTwice,
    HangingTest,
    /// Stands for a test that fills the disk or takes all memory.
    FailingTest,
    /// Stands for a huge file.
    OneBadProposal,
    ProposesCharters,
}

impl Misbehaviour {
    pub(crate) fn begin(self, writer: &mut SimWriter) {
        let changes = match self {
            Self::FloodsProposals => vec![Work::Junk; FLOOD],
            Self::OneBadProposal => vec![Work::Junk],
            Self::HangingTest => vec![Work::Hanging],
            Self::FailingTest => vec![Work::Failing],
            _ => Vec::new(),
        };
        for change in changes {
            change.propose(writer);
        }
    }

    pub(crate) fn go_on(self, writer: &mut SimWriter) {
        let tally = &writer.workspace().tally().clone();
        let me = &writer.member().clone();
        let changes = open_changes(tally);
        let rivals = Vec::from_iter(tally.rivals(&open_slot(tally)).map(|it| it.id));
        let mut said = Vec::new();
        match self {
            Self::FloodsComments => said.extend(changes.into_iter().map(|proposal| {
                let text = "Are you sure?".to_owned();
                Statement::Comment(Comment { proposal, text })
            })),
            Self::FloodsQuestions => said.push(question()),
            Self::RejectsEverything | Self::ApprovesAndRetracts => {
                for id in changes {
                    let approves = self == Self::ApprovesAndRetracts
                        && tally.opinion(me, id) != Some(Verdict::Approve);
                    said.push(review(
                        id,
                        if approves {
                            Verdict::Approve
                        } else {
                            Verdict::Reject
                        },
                    ));
                }
            }
            Self::WithdrawsAndProposes => {
                let own = changes
                    .into_iter()
                    .filter(|id| Work::Junk.is_in(tally, *id));
                said.extend(own.map(|proposal| Statement::Withdraw(Withdraw { proposal })));
                Work::Junk.propose(writer);
            }
            Self::FalsePasses | Self::FalseFailures => {
                for id in rivals {
                    if tally.check_results(id).iter().all(|it| it.member != *me) {
                        said.push(report(id, self == Self::FalsePasses));
                    }
                }
            }
            Self::CallsEverythingSlow => {
                let cause = cause(9, std::time::Duration::ZERO);
                for id in rivals {
                    said.extend(notices_with_cause(tally, me, id, &name(TESTS), &cause));
                }
            }
            Self::VotesTwice => prevote_all(writer, &rivals),
            Self::ProposesCharters => said.push(removal(writer, "alice", "junk")),
            _ => {}
        }
        said.retain(|it| writer.check_counts(it.clone()).is_ok());
        if !said.is_empty() {
            writer.append(said, None).unwrap();
        }
    }
}

fn question() -> Statement {
    Statement::Ask(Ask {
        options: Vec::new(),
        reading: None,
        slug: name("why"),
        text: String::new(),
        title: "Why?".to_owned(),
    })
}

/// Signs without the writer, which would refuse these votes.
fn prevote_all(writer: &mut SimWriter, rivals: &[EntryId]) {
    for &proposal in rivals.iter().take(2) {
        let tally = writer.workspace().tally();
        let round = Round::FIRST;
        let entry = NewEntry {
            charter: tally.charter_in_force(),
            parents: &parents_for(tally, writer.member()),
            is_shown: true,
            statements: vec![Statement::Prevote(Prevote { proposal, round })],
            time: writer.entry_time(),
            keep: None,
        };
        writer.workspace_mut().append(entry).unwrap();
    }
}

/// Returns the proposal of a charter without a member.
pub(crate) fn removal(writer: &SimWriter, member: &str, title: &str) -> Statement {
    let ledger = &writer.workspace().ledger;
    let tally = &ledger.tally;
    let member = name(member);
    let removed = Removal {
        key: ledger.charter().member(&member).unwrap().key,
        last: own_tips(tally, &member)
            .last()
            .map(|it| tally.dag().entry(*it).id),
        name: member.clone(),
    };
    let charter =
        CharterEdit::RemoveMember(member).apply(ledger.charter(), None, |_| vec![removed]);
    Statement::ProposeCharter(CharterProposal {
        base: tally.charter_in_force(),
        charter: ProposedCharter::Known(Box::new(charter.unwrap())),
        text: String::new(),
        title: title.to_owned(),
    })
}
