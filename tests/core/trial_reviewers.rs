//! The measures of reviewers on a real record: four coding agents, one of them careless on purpose.

use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::analysis::reviewers::{ChangeRecord, Fate, ReviewRecord, reviewers};
use git_quorum_team::parse_date;
use serde::Deserialize;

#[derive(Deserialize)]
struct Proposal {
    time: String,
    author: MemberName,
    decided: bool,
    reviews: Vec<Review>,
}

#[derive(Deserialize)]
struct Review {
    time: String,
    member: MemberName,
    verdict: Verdict,
    text: String,
}

fn seconds(time: &str) -> i64 {
    let (first, _) = parse_date(&format!("2026-12-21T{time}Z")).unwrap();
    first.try_into().unwrap()
}

/// No rejected proposal of the trial was decided: its author gave way each time.
fn record<'a>(proposal: &'a Proposal, members: &'a [MemberName]) -> ChangeRecord<'a> {
    let all = proposal.reviews.iter();
    let reviews: Vec<_> = all
        .filter(|review| review.member != proposal.author)
        .map(|review| ReviewRecord {
            member: &review.member,
            verdict: review.verdict,
            seconds: seconds(&review.time) - seconds(&proposal.time),
            text: &review.text,
            has_evidence: false,
            is_spot_check: false,
        })
        .collect();
    let is_rejected = reviews.iter().any(|one| one.verdict == Verdict::Reject);
    ChangeRecord {
        author: &proposal.author,
        members: members.iter().collect(),
        lines: None,
        fate: match (proposal.decided, is_rejected) {
            (true, _) => Fate::Decided,
            (false, true) => Fate::Faulty,
            (false, false) => Fate::Undecided,
        },
        reviews,
    }
}

#[test]
fn only_the_careless_member_of_the_trial_stands_out() {
    let lines = include_str!("../../bench/teams/replay/record/proposals.jsonl").lines();
    let proposals: Vec<Proposal> = lines.map(|l| serde_json::from_str(l).unwrap()).collect();
    let members = ["alice", "bob", "carol", "dave"].map(|name| name.parse().unwrap());
    let records: Vec<_> = proposals.iter().map(|one| record(one, &members)).collect();
    let measured = reviewers(&records);
    let [careful @ .., dave] = measured.as_slice() else {
        panic!("{measured:?}");
    };
    assert_eq!(careful.len(), 3);
    assert!(
        careful.iter().all(|one| one.signs.is_empty()),
        "{careful:?}"
    );
    assert_eq!(
        dave.signs,
        [
            "approves after 6 s, and others after 56 s",
            "24 of 24 approvals have the same text",
            "of the changes that proved bad, approved 1, proposed 4 and rejected 0",
        ]
    );
}
