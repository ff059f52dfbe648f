//! The date of one commit stops nobody (`ledger-spec/duties.md`, "Dates").

use git_quorum_core::ledger::{Prevote, Round, Statement};
use testutils::world::{Seat, Team, id};

use super::FOUR;

const END_OF_9999: u64 = 253_402_300_799;
const GITS_LAST_SECOND: u64 = i64::MAX.unsigned_abs();

fn team() -> Team {
    let team = Team::new(&FOUR[..2]);
    team.world
        .git(&team.server, &["config", "receive.fsckObjects", "true"]);
    team
}

/// Checks out a commit on top of main that claims this time.
fn commit_at(seat: &Seat, time: u64) -> String {
    seat.commit("dated", "dated");
    let [tree, parent] = ["HEAD^{tree}", "HEAD^"].map(|it| seat.git(&["rev-parse", it]));
    let who = format!("A <a@example.org> {time} +0000");
    let raw = format!("tree {tree}\nparent {parent}\nauthor {who}\ncommitter {who}\n\nDated\n");
    let commit = seat.world.store(&seat.dir, "commit", raw.as_bytes());
    seat.git(&["checkout", "-q", "--detach", &commit]);
    commit
}

#[test]
fn a_change_after_the_year_9999_gets_no_vote_and_holds_nothing_up() {
    for (time, is_decided) in [
        (END_OF_9999, true),
        (END_OF_9999 + 1, false),
        (GITS_LAST_SECOND, false),
    ] {
        let team = team();
        let [alice, bob] = [&team.seats[0], &team.seats[1]];
        commit_at(alice, time);
        let dated = id(&alice.ok(&["propose", "--ask-owner"]));
        let others = ["one", "two"].map(|it| bob.propose(it));
        let warnings = bob.ok(&["show", &dated])["warnings"].to_string();
        assert!(warnings.contains("a day ahead"), "{warnings}");
        bob.approve(&dated);
        team.sync(2);
        // If that commit is decided, the renewals of these two are dated in the year 10000.
        for change in &others {
            alice.approve(change);
            team.settle(change);
        }
        assert_eq!(alice.state(&dated) == "decided", is_decided, "{time}");
    }
}

#[test]
fn nobody_renews_a_change_on_a_commit_with_the_last_date_that_git_accepts() {
    let team = team();
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let own = bob.propose("own");
    let commit = commit_at(alice, GITS_LAST_SECOND);
    let dated = id(&alice.ok(&["propose", "--ask-owner"]));
    bob.approve(&dated);
    // Members whose programs do not look at dates decide it.
    vote_for(&team, &dated);
    alice.ok(&["land", &dated]);
    assert_eq!(team.world.git(&team.server, &["rev-parse", "main"]), commit);
    assert_eq!(bob.sync()["renewed"], serde_json::json!([]));
    let again = id(&bob.ok(&["propose", "--replaces", &own]));
    alice.approve(&again);
    team.settle(&again);
}

/// Forges a quorum of prevotes, which ends all doubt.
fn vote_for(team: &Team, proposal: &str) {
    for member in &FOUR[..2] {
        let mut parents =
            Vec::from_iter(FOUR[..2].iter().map(|it| team.world.tip(&team.server, it)));
        let own = team.world.tip(&team.server, member);
        parents.sort_by_key(|it| *it != own);
        let prevote = Prevote {
            proposal: proposal.parse().unwrap(),
            round: Round::FIRST,
        };
        let statements = vec![Statement::Prevote(prevote)];
        let (_, entry) = team.world.forge(&team.server, member, &parents, statements);
        team.place(member, entry);
    }
    team.settle(proposal);
}
