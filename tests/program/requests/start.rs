//! `start --pull-requests` for a new panel.

use testutils::fixtures::requests::hosted::REVIEWERS;
use testutils::fixtures::solo::Solo;

#[test]
fn the_mode_needs_a_remote_on_a_forge_and_its_options_need_the_mode() {
    let solo = Solo::unstarted();
    for (option, why) in [
        ("--pull-requests", "does not name a repository on a forge"),
        ("--expect=ci.yml", "this panel handles none"),
        ("--maintainer=bea", "Maintainers decide on the page"),
        ("--maintainer=@", "cannot be empty"),
    ] {
        let envelope = solo
            .app
            .no(2, "USAGE", &solo.start_args(&[REVIEWERS[0], option]));
        assert!(
            envelope["message"].as_str().unwrap().contains(why),
            "{envelope}"
        );
    }
}
