//! A panel with a damaged file goes on landing changes, or is unhealthy within a minute.

use std::time::{Duration, Instant};

use testutils::fixtures::solo::{PANEL, Solo};
use testutils::rng::cases;
use testutils::test_dir::processes;

use super::{Case, Harm, kind_of, one_of_each_kind, try_cases};

/// Returns a stopped panel with packed and loose files. Its clone has a commit to propose.
fn stopped_panel() -> Solo {
    let solo = Solo::unstarted();
    solo.start(&PANEL[1..]);
    solo.lands("packed");
    solo.app.ok(&["stop"]);
    solo.app
        .at(solo.panel())
        .works("git --git-dir=repo.git gc -q && git -C clone gc -q");
    solo.start(&[]);
    solo.lands("loose");
    solo.wait_for_forge();
    solo.write("next", "fine\n");
    solo.app.ok(&["stop"]);
    solo
}

#[derive(Debug, PartialEq, Eq)]
enum Outcome {
    Landed,
    Unhealthy,
}

/// Proposes until the change is on the forge, or the service says that it is unhealthy.
fn outcome(solo: &Solo) -> Result<Outcome, String> {
    let started = Instant::now();
    let propose = || solo.sh("timeout -k 1 20 git quorum propose -m Next");
    let mut proposed = propose();
    while started.elapsed() < Duration::from_secs(60) {
        if !solo
            .world
            .git(&solo.forge, &["ls-tree", "main", "next"])
            .is_empty()
        {
            return Ok(Outcome::Landed);
        }
        if solo.healthz() != "200" {
            return Ok(Outcome::Unhealthy);
        }
        std::thread::sleep(Duration::from_secs(1));
        if proposed.code != 0 {
            proposed = propose();
        }
    }
    Err(format!("{proposed:?}, {:?}", solo.app.run(&["status"])))
}

#[test]
fn a_panel_with_a_damaged_file_lands_changes_or_is_unhealthy() {
    let panels = cases("DAMAGE_PANELS", 1);
    std::thread::scope(|scope| {
        for share in 0..panels {
            let is_own =
                move |kind: &str| kind.bytes().map(u64::from).sum::<u64>() % panels == share;
            scope.spawn(move || damage_a_panel(is_own));
        }
    });
}

fn damage_a_panel(is_chosen_kind: impl Fn(&str) -> bool) {
    let solo = stopped_panel();
    let mut files = one_of_each_kind(&solo.panel());
    files.retain(|it| is_chosen_kind(&kind_of(it, &solo.panel())));
    // Jobs write these.
    files.retain(|it| {
        !it.iter()
            .any(|part| ["homes", "warm", "logs"].iter().any(|name| part == *name))
    });
    let top = solo.app.at(solo.world.path(""));
    let all = format!(
        "app app.git {}",
        solo.panel().strip_prefix(&top.dir).unwrap().display()
    );
    top.works(&format!("tar -cf intact.tar {all}"));
    try_cases(files, 2, |case| {
        top.works(&format!("rm -rf {all} && tar -xf intact.tar"));
        solo.start(&[]);
        // The panel may have packed the file meanwhile.
        if case.file.exists() {
            case.apply();
        }
        let result = outcome(&solo);
        solo.kill();
        // Its Git commands would write into the files of the next case.
        solo.wait(|| processes(&top.dir).is_empty());
        result.map(|outcome| print!("{outcome:?} "))
    });
}

#[test]
fn a_panel_removes_a_stale_lock_and_is_unhealthy_while_an_unknown_cause_stops_its_fetches() {
    let solo = Solo::new();
    solo.lands("first");
    solo.app.ok(&["stop"]);
    let git_dir = solo.panel().join("clone/.git");
    for file in one_of_each_kind(&git_dir) {
        if file.ends_with("lane/author") || file.ends_with("tables.list") {
            Case {
                file,
                harm: Harm::Lock,
            }
            .apply();
        }
    }
    solo.start(&[]);
    solo.lands("second");

    let clone = solo.app.at(solo.panel().join("clone"));
    solo.world
        .script("reference-transaction", "! grep -q incoming/.*/lane/author");
    clone.git(&[
        "config",
        "core.hooksPath",
        solo.world.path("").to_str().unwrap(),
    ]);
    solo.write("next", "fine\n");
    assert_eq!(outcome(&solo), Ok(Outcome::Unhealthy));
    clone.git(&["config", "core.hooksPath", "/dev/null"]);
    solo.wait(|| solo.has("next") && solo.healthz() == "200");
}

#[test]
fn a_panel_whose_checks_cannot_start_is_unhealthy() {
    let solo = Solo::new();
    solo.lands("first");
    solo.app
        .at(solo.panel())
        .works("mkdir -p warm caches && mv warm caches ~ && touch warm caches");
    solo.write("next", "fine\n");
    assert_eq!(outcome(&solo), Ok(Outcome::Unhealthy));
    assert!(
        solo.app
            .run(&["doctor"])
            .out
            .contains("The check tests has no result")
    );
}

#[test]
fn a_panel_whose_gate_has_lost_its_packed_refs_is_unhealthy_until_they_return() {
    let solo = stopped_panel();
    solo.start(&[]);
    let gate = solo.app.at(solo.panel().join("repo.git"));
    gate.works("mv packed-refs ~/backup && touch packed-refs");
    solo.wait(|| {
        solo.app
            .run(&["status"])
            .out
            .contains("packed-refs is incomplete")
    });
    assert_ne!(solo.healthz(), "200");
    gate.works("mv ~/backup packed-refs");
    solo.lands("later");
    solo.wait(|| solo.healthz() == "200");
}

#[test]
fn a_panel_removes_a_stale_lock_although_its_gate_is_never_idle() {
    let solo = Solo::new();
    let gate = solo.app.at(solo.panel().join("repo.git"));
    gate.works(
        "touch busy
         while [ -e busy ]; do sleep 2 | git stripspace & sleep 0.5; done >/dev/null 2>&1 &
         sleep 1 && touch -t 202001010000 config.lock",
    );
    solo.wait(|| !gate.dir.join("config.lock").exists());
    gate.works("rm busy");
}
