//! Tests which protected branch a command means, and what `propose` does to its history.

use testutils::world::Team;

#[test]
fn a_protected_name_that_is_too_long_is_not_called_unprotected() {
    let team = Team::protecting(&["alice"], "release/*");
    let name = format!("release/{0}/{0}", "x".repeat(130));
    let refused = team.seats[0].no(2, "BAD_REF", &["propose", "--onto", &name, "-m", "x"]);
    assert!(refused["message"].to_string().contains("limit is 255"));
    team.seats[0].no(3, "NOT_PROTECTED", &["propose", "--onto", "x", "-m", "x"]);
}
