//! Today's program imports a panel that an earlier release has exported.

use testutils::fixtures::solo::Solo;

use super::panel::{extract, in_namespaces};

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn an_old_export_is_imported_and_lands_its_open_change_and_a_new_one() {
    in_namespaces(|| import_and_land("0.4.0-5059ef47"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn an_export_of_0_5_0_is_imported_and_lands_its_open_change_and_a_new_one() {
    in_namespaces(|| import_and_land("0.5.0-68018691"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn an_export_of_0_6_0_is_imported_and_lands_its_open_change_and_a_new_one() {
    in_namespaces(|| import_and_land("0.6.0-adc4772c"));
}

fn import_and_land(release: &str) {
    let world = extract(release, "export.tgz");
    let server = Solo {
        app: world.seat("server", "app.git"),
        forge: world.path("app.git"),
        // The owner's key has stayed on the old machine.
        owner_key: String::new(),
        world,
    };
    server.app.ok(&["start", "--import=../app.panel"]);
    assert!(server.has("landed"));

    server.wait(|| server.has("open"));
    server.wait_for_forge();

    // The clone on the server cannot propose, so the new change arrives through the forge.
    let colleague = server.world.seat("colleague", "app.git");
    colleague.commit("later", "work that is new\n");
    colleague.git(&["push", "-q", "origin", "main"]);
    server.wait(|| server.has("later"));
    server.wait_for_forge();
    server.assert_sound();

    // The export has the verdict of `a` on the open change, but not the reviewers' homes.
    let homes = server.panel().join("homes");
    let read = |file: &str| std::fs::read_to_string(homes.join(file)).unwrap();
    assert_eq!(read("a/read"), "work that is new\n");
    assert_eq!(read("b/read"), "work that is open\nwork that is new\n");
}
