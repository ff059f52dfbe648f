//! The main story of format 5: two people, an agent with a stack, and one box behind a gate.

use testutils::fixtures::box_team::BoxTeam;
use testutils::fixtures::team::watch_until;
use testutils::world::id;

#[test]
fn a_box_lands_a_stack_from_the_bottom_up_once_a_person_has_approved_each_change() {
    let team = BoxTeam::new("merges");
    let BoxTeam {
        ann, ben, coder, ..
    } = &team;
    team.server.ok(&["install", "--server"]);
    let lower = team.offer("lower").to_string();
    coder.git(&["switch", "-qc", "upper"]);
    coder.commit("upper", "upper\n");
    let upper = id(&coder.ok(&["propose"]));

    ann.sync();
    let view = ann.run(&["show", &upper]).out;
    assert!(
        view.contains("+upper") && !view.contains("+lower"),
        "{view}"
    );
    ann.approve(&upper);
    team.work();
    assert!(!team.has_landed("upper") && !team.has_landed("lower"));

    ben.approve(&lower);
    watch_until(&team.tester, || team.has_landed("upper"));
    ann.sync();
    let verified = ann.ok(&["verify", "--backed", "origin/main"]);
    assert_eq!(verified["verdict"], "verified");
    for (change, approver) in [(&lower, "ben"), (&upper, "ann")] {
        let record = &ann.ok(&["why", change])["records"][0];
        assert_eq!(record["other_people"][0]["name"], approver);
    }
}
