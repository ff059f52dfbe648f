//! What somebody reads who makes a team and removes a member.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::{MEMBERS, Stage};
use testutils::world::{id, write_key};

#[test]
fn a_team_is_made_and_a_member_leaves() {
    let mut stage = Stage::new();
    let app = stage.seat("app");
    // Fixed keys, as an interrupted run would have left them.
    let keys = stage.world.path("team-keys");
    std::fs::create_dir(&keys).unwrap();
    for (seed, name) in (1..).zip(MEMBERS) {
        write_key(&keys.join(name), &[seed; 32]);
    }
    app.git(&["config", "quorum.team.keys", keys.to_str().unwrap()]);
    let new = [&["team", "new"][..], &MEMBERS].concat();
    assert_snapshot!("new", stage.show(&app, &new));
    assert_snapshot!("new_again", stage.show(&app, &["team", "new", "erin"]));
    assert_snapshot!("watch", stage.show(&app, &["team", "watch", "--once"]));
    assert_snapshot!("next_as_nobody", stage.show(&app, &["next"]));

    let remove = ["team", "remove", "dave", "--as", "alice"];
    assert_snapshot!("remove_as_nobody", stage.show(&app, &remove[..3]));
    assert_snapshot!("remove_proposed", stage.show(&app, &remove));
    let proposal = id(&app.no(6, "NOT_DECIDED", &remove)["data"]["proposal"]);
    let [alice, bob, carol, dave] =
        MEMBERS.map(|name| app.at(stage.world.path(&format!("app-{name}"))));
    bob.approve(&proposal);
    carol.approve(&proposal);
    for seat in [&alice, &bob, &carol, &alice] {
        seat.sync();
    }
    let file = "notes\ndeleted everything";
    std::fs::write(dave.dir.join(file), "x").unwrap();
    assert_snapshot!("remove_unsaved", stage.show(&app, &remove));
    stage.commit(&dave, file, "x");
    assert_snapshot!("remove", stage.show(&app, &remove));
}
