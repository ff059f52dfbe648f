//! Commands that members run every day: what waits for them, revisions after a review, and
//! watching.

use testutils::fixtures::daily::FOUR;
use testutils::world::{Team, id};

#[test]
fn a_long_revision_can_be_read_to_its_end() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let old = alice.propose("one");
    alice.commit("one", &format!("{}the end", "a line\n".repeat(4000)));
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    let cut = alice.run(&["show", &new, "--since", &old]).out;
    assert!(
        cut.contains("without --full") && !cut.contains("the end"),
        "{cut}"
    );
    let whole = alice.run(&["show", &new, "--since", &old, "--full"]).out;
    assert!(whole.contains("+the end") && !whole.contains("left out"));
}
