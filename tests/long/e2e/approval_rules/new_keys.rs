//! A new key is the same person (`ledger-spec/duties.md`, "The last word").

use git_quorum_core::id::EntryId;
use serde_json::json;
use testutils::fixtures::box_team::{BoxTeam, entry};
use testutils::lab::{approve, name};
use testutils::world::id;

/// Ann proposes the file `own`, and then becomes `ann-2`.
fn own_change_and_new_key() -> (BoxTeam, EntryId) {
    let team = BoxTeam::new("merges");
    let BoxTeam { ann, ben, .. } = &team;
    ann.works("git switch -qc own && echo own >own && git add -A && git commit -qm own");
    let own = entry(&ann.ok(&["propose"]));
    let key = format!("{}.pub", ann.world.key("ann-2").display());
    let rotation = id(&ben.ok(&["charter", "rotate", "ann", &key]));
    team.work();
    assert_eq!(team.tester.state(&rotation), "decided");
    ann.join("ann-2");
    (team, own)
}

/// Signs her approval without her tool.
fn approve_by_hand(team: &BoxTeam, own: EntryId) {
    let tally = team.tally();
    let dag = tally.dag();
    let tip_of = |member| dag.tips(&name(member)).first().map(|it| dag.entry(*it).id);
    let parents = [
        tip_of("ann-2").unwrap_or(dag.ledger()),
        tip_of("box").unwrap(),
    ];
    let server = &team.server;
    let (_, commit) = server
        .world
        .forge(&server.dir, "ann-2", &parents, vec![approve(own)]);
    let lane = format!("refs/quorum/{}/lane/ann-2", &dag.ledger().to_string()[..16]);
    server.git(&["update-ref", &lane, &commit.to_string()]);
}

#[test]
fn neither_her_tool_nor_an_honest_box_lets_an_author_approve_with_her_new_key() {
    let (team, own) = own_change_and_new_key();
    let refused = team.ann.run(&["approve", &own.to_string()]);
    assert!(refused.err.contains("your earlier key"), "{refused:?}");

    approve_by_hand(&team, own);
    team.work();
    assert!(!team.has_landed("own"));

    // Her approval of another member's change counts, and so does Ben's of hers.
    let other = team.approved("other");
    team.work();
    assert!(team.has_landed("other"), "{other}");
    team.ben.approve(&own.to_string());
    team.work();
    assert!(team.has_landed("own"));
}

#[test]
fn a_change_that_only_its_authors_new_key_has_approved_is_an_exception() {
    let (team, own) = own_change_and_new_key();
    approve_by_hand(&team, own);
    team.decide_and_land(own);
    team.ben.sync();
    let record = &team.ben.ok(&["why", &own.to_string()])["records"][0];
    assert_eq!(record["exceptions"][0]["kind"], "self-approval");
    assert_eq!(record["exceptions"][0]["responsible"], json!(["ann-2"]));
    assert!(record["other_people"].is_null(), "{record}");
}

#[test]
fn a_new_member_is_told_who_approves_and_how_many_must() {
    let team = BoxTeam::new("merges");
    let joined = team.ann.run(&["join"]).out;
    let rule = "a change needs the approval of ann or ben, other than the author";
    assert!(joined.contains(rule), "{joined}");
}
