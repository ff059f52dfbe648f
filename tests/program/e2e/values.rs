//! Tests which value a proposal asks for, and what lands. Members change their minds, rewrite a
//! ref, and go on after a ref was moved by force.

use testutils::world::Team;

#[test]
fn an_annotated_tag_does_not_stop_later_merges() {
    let team = Team::with_seats(&["alice"], 1);
    let alice = &team.seats[0];
    alice.ok(&["charter", "protect", "refs/tags/v1"]);
    alice.git(&["tag", "-a", "-m", "one", "v1"]);
    alice.ok(&["propose", "v1", "--onto", "refs/tags/v1", "-m", "v1"]);
    let start = alice.git(&["rev-parse", "HEAD"]);
    alice.commit("ahead", "ahead");
    let ahead = alice.ok(&["propose", "--onto", "main", "-m", "ahead"]);
    alice.ok(&["land", ahead["proposal"]["id"].as_str().unwrap()]);
    alice.git(&["checkout", "-q", "--detach", &start]);
    alice.commit("beside", "beside");
    let merged = alice.ok(&["propose", "--merge", "--onto", "main", "-m", "merged"]);
    assert_eq!(merged["existing"], false);
}
