//! The duties for forge proposals that need neither Git objects nor the forge
//! (`ledger-spec/pull-requests.md`, section 10), each in a small ledger.

mod heads;
mod objections;
mod owners;
mod votes;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use serde_json::json;
use testutils::lab::forge::*;
use testutils::lab::*;

const THREE: [&str; 3] = ["alice", "bob", "carol"];
const VOTERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Returns a ledger with objections, whose owner is Erin.
fn team() -> Lab {
    Lab::found(
        "alice",
        edited(&forge_team(), "/policy/objections", json!(true)),
    )
}

/// A member proposes change number `change` for a request.
fn propose_for(lab: &mut Lab, member: &str, number: u64, change: u8) -> EntryId {
    let said = vec![propose(lab.ledger, change), request(number, OTHER_ACCOUNT)];
    lab.say(member, said)
}

/// Each member signs this statement, and it counts.
fn each_says(lab: &mut Lab, members: &[&str], said: &Statement) {
    for member in members {
        let entry = lab.say(member, vec![said.clone()]);
        assert_eq!(lab.verdicts(entry), [None], "{member}: {said:?}");
    }
}
