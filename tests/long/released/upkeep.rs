//! A team of 0.8.0 goes on with its archive, its acknowledged push and its background watcher.

use std::fs;

use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::released::released;
use testutils::fixtures::team::soon;
use testutils::world::{Seat, id};

use super::panel::{extract, in_namespaces};

const RELEASE: &str = "0.8.0-241385de";

/// Returns the clone that made the team, and what was recorded about it.
fn old_team() -> (Seat, Value) {
    let world = extract(RELEASE, "upkeep.tgz");
    let app = Seat {
        dir: world.path("app"),
        state: world.path("home/.local/state/git-quorum"),
        env: Vec::new(),
        world,
    };
    app.works(&format!(
        "sed -i.old 's|/usr/local/bin/git-quorum|{}|' .git/hooks/* ../app.git/hooks/* && \
         rm .git/hooks/*.old ../app.git/hooks/*.old",
        testutils::program()
    ));
    let recorded = fs::read_to_string(released(RELEASE, "upkeep.json")).unwrap();
    (app, serde_json::from_str(&recorded).unwrap())
}

fn member(app: &Seat, name: &str) -> Seat {
    app.at(app.world.path(&format!("app-{name}")))
}

fn approve_and_see_it_land(app: &Seat, proposal: &str) {
    for reviewer in ["bob", "carol"] {
        member(app, reviewer).approve(proposal);
    }
    let alice = member(app, "alice");
    soon(
        || alice.state(proposal) == "landed",
        || alice.run(&["status", proposal]).out,
    );
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn an_old_watcher_goes_on_from_its_unit_and_with_its_remembered_options() {
    in_namespaces(|| {
        let (app, recorded) = old_team();
        let arguments: Vec<String> = serde_json::from_value(recorded["watcher"].clone()).unwrap();
        let mut unit = app.world.command(testutils::program(), &app.dir);
        let _watcher = Watching(unit.args(arguments).spawn().unwrap());
        approve_and_see_it_land(&app, recorded["open"].as_str().unwrap());

        app.ok(&["team", "watch", "--background"]);
        let alice = member(&app, "alice");
        alice.commit("later", "later");
        let later = id(&alice.ok(&["propose"]));
        approve_and_see_it_land(&app, &later);
        // Only the remembered `--notify` adds this change to the file, which may not exist yet.
        let events = || fs::read_to_string(app.world.path("events")).unwrap_or_default();
        soon(|| events().contains(&later), events);
        assert_eq!(app.ok(&["stop"])["ended"], true);
    });
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn an_old_archive_stays_and_an_old_acknowledgement_counts() {
    in_namespaces(|| {
        let (app, recorded) = old_team();
        let alice = member(&app, "alice");
        let archive = || alice.git(&["rev-parse", recorded["archive"].as_str().unwrap()]);
        let before = archive();
        alice.sync();
        assert_eq!(archive(), before);

        // Without the acknowledgement, the push would fail the verification.
        assert_eq!(alice.verify()["verdict"], "with-exceptions");
        let pushed = recorded["acknowledged"].as_str().unwrap();
        let explained = alice.run(&["why", pushed]).out;
        assert!(explained.contains("Before the gate."), "{explained}");
    });
}
