//! A panel moves to another machine, which is another home in the same world.

use std::fs;

use crate::fixtures::solo::moves::{
    FILE, IMPORT, Server, assert_says, export, export_args, has_keys, hurried,
};

#[test]
fn a_panel_moves_without_the_owners_key_and_the_logins_and_can_return() {
    let solo = hurried();
    solo.lands("one");
    solo.wait_for_forge();
    fs::create_dir_all(solo.panel().join("owner")).unwrap();
    for secret in ["homes/a/login", "owner/notes"] {
        fs::write(solo.panel().join(secret), "stays-behind").unwrap();
    }
    solo.app.no(2, "NOT_CONFIRMED", &["stop", "--export", FILE]);
    assert_eq!(export(&solo)["ended"], true);
    assert_eq!(solo.sh("grep -q stays-behind ../app.panel").code, 1);
    assert_eq!(solo.app.git(&["remote"]), "origin");
    assert_says(&solo.app.no(2, "USAGE", &["start"]), "--cancel-export");
    assert!(has_keys(&solo));

    // The server has the script of `a` in another directory, and none of the old machine's copies.
    let mut server = Server::new(&solo, "server");
    assert_eq!(server.clone.run(&["status"]).code, 3);
    solo.works("mkdir ../tools && mv ../review.sh ../tools");
    fs::remove_dir_all(solo.home().join("copies")).unwrap();
    assert_ne!(server.clone.run(&IMPORT).code, 0);
    let path = format!(
        "{}:{}",
        solo.world.path("tools").display(),
        solo.world.path_with_program()
    );
    server.clone = server.clone.with("PATH", &path);
    assert_eq!(server.import()["created"], false);
    server.lands(&solo, "two");
    server.clone.ok(&["start"]);
    assert_eq!(server.clone.ok(&["next"])["panel"]["state"], "running");

    solo.works("git switch -q main && git pull -q && git switch -qc later");
    solo.app.commit("through-the-forge", "fine\n");
    solo.app.ok(&["propose", "--wait"]);
    assert!(!has_keys(&solo));
    assert_says(&solo.app.no(2, "USAGE", &["start"]), "has moved");
    let remove = ["stop", "--remove", "--owner-key", &solo.owner_key];
    assert_says(&solo.app.no(2, "USAGE", &remove), "nothing was removed");

    fs::remove_file(solo.world.path("app.panel")).unwrap();
    server.clone.ok(&export_args(&solo));
    solo.start(&IMPORT[2..]);
    assert!(solo.panel().join("homes/a/login").exists());
    solo.lands("three");
    assert!(solo.has("one") && solo.has("two"));
    solo.assert_sound();
}
