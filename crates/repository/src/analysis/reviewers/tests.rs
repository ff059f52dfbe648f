use super::*;

struct Team(Vec<MemberName>);

impl Team {
    fn new() -> Self {
        let names = ["ann", "bob", "cid", "dot"];
        Self(names.map(|name| name.parse().unwrap()).to_vec())
    }

    /// A change with reviews, each as the index of its member and its verdict.
    fn change(&self, author: usize, fate: Fate, reviews: &[(usize, Verdict)]) -> ChangeRecord<'_> {
        let reviews = reviews.iter().map(|(member, verdict)| ReviewRecord {
            member: &self.0[*member],
            verdict: *verdict,
            seconds: 60,
            text: "Fine.",
            has_evidence: true,
            is_spot_check: false,
        });
        ChangeRecord {
            author: &self.0[author],
            members: self.0.iter().collect(),
            lines: Some(10),
            fate,
            reviews: reviews.collect(),
        }
    }
}

use Verdict::{Approve, Reject};

#[test]
fn a_member_that_takes_its_approval_back_has_found_the_fault() {
    let team = Team::new();
    let changes = [team.change(0, Fate::Faulty, &[(1, Approve), (2, Approve), (1, Reject)])];
    let measured = reviewers(&changes);
    let rows: Vec<_> = measured
        .iter()
        .map(|row| (row.approvals, row.found, row.missed, row.own_faulty))
        .collect();
    assert_eq!(rows, [(0, 0, 0, 1), (1, 1, 0, 0), (1, 0, 1, 0)]);
    let counts = counts(&changes);
    assert_eq!((counts.reviews_of_bad, counts.rejections_of_bad), (2, 1));
}

#[test]
fn a_spot_check_is_no_timely_rejection() {
    let team = Team::new();
    let mut change = team.change(0, Fate::RejectedLater, &[(1, Reject)]);
    change.reviews[0].is_spot_check = true;
    let bob = &reviewers(&[change])[1];
    assert_eq!((bob.rejections, bob.spot_checks), (0, 1));
}

#[test]
fn a_member_that_approves_only_one_author_stands_out_and_one_that_approves_all_does_not() {
    let team = Team::new();
    let mut changes = Vec::new();
    for _ in 0..8 {
        changes.push(team.change(0, Fate::Decided, &[(1, Approve), (2, Approve)]));
        changes.push(team.change(3, Fate::Decided, &[(2, Approve)]));
    }
    let signs: Vec<_> = reviewers(&changes)
        .into_iter()
        .map(|row| row.signs)
        .collect();
    assert_eq!(
        signs[1],
        ["approved 8 of 8 changes by ann, and 0 of 8 by others"]
    );
    assert!(signs[2].is_empty(), "{signs:?}");

    // Bob joined after dot's last change, so he had no choice.
    for change in changes.iter_mut().filter(|c| *c.author == team.0[3]) {
        change.members.remove(1);
    }
    assert_eq!(reviewers(&changes)[1].favourites, []);
}
