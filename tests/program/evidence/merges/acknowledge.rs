//! `git quorum acknowledge`.

use testutils::fixtures::evidence::merges::scene::{Scene, column, passing, publish};
use testutils::forge_lab::OWNER;

#[test]
fn the_owner_of_a_panel_signs_for_the_forges_value_and_falls_back_to_the_copy() {
    let mut scene = Scene::new();
    let copied = scene.push("a");
    let panel = scene.world.server("panel.git");
    publish(&scene.forge, &panel);
    let seat = scene.clone_as("laptop");
    let key = scene.world.key(OWNER);
    seat.git(&["remote", "add", "quorum", panel.to_str().unwrap()]);
    seat.git(&["config", "quorum.remote", "quorum"]);
    seat.join("frank");
    seat.git(&["config", "quorum.panel", "panel"]);
    seat.git(&["config", "quorum.owner", OWNER]);
    seat.git(&["config", "quorum.ownerKey", key.to_str().unwrap()]);

    let newer = scene.forge.push(&[("b", "1\n")]).to_string();
    scene.publish();
    let address = seat.git(&["remote", "get-url", "origin"]);
    seat.git(&["remote", "set-url", "origin", "../gone.git"]);
    let sign = ["acknowledge", "--all", "-m", "Hotfix."];
    let (signed, notes) = seat.noted(&sign);
    assert_eq!(column(&signed["gaps"], "commit"), [&copied]);
    assert!(notes.contains("the panel's copy was used"), "{notes}");

    seat.git(&["remote", "set-url", "origin", &address]);
    assert_eq!(column(&seat.ok(&sign)["gaps"], "commit"), [&newer]);
    assert_eq!(passing(&seat, &[])["value"], newer);
}
