//! The options with which the box tests: `--jobs`, `--read` and `--warm`.

use testutils::fixtures::team::{has_landed, watch_until};
use testutils::world::World;

use super::{OneClone, offer};

#[test]
fn three_changes_are_tested_at_once_and_each_gets_its_own_result() {
    let clone = OneClone::new();
    let world = &clone.her.world;
    let begun = world.path("begun");
    std::fs::create_dir(&begun).unwrap();
    // No run of the tests goes on until three have begun.
    let barrier = format!(
        "cd {}; mktemp -p . >/dev/null; until [ $(ls | wc -l) -ge 3 ]; do sleep 0.1; done",
        begun.display()
    );
    let script = format!("case \"$*\" in *broken*) ({barrier});; esac; exec \"$@\"");
    world.script("runner", &script);
    clone.her.git(&[
        "config",
        "quorum.runner",
        world.path("runner").to_str().unwrap(),
    ]);
    for file in ["one", "broken", "two"] {
        offer(&clone.agent(file), file, "1\n");
    }
    let said = clone
        .her
        .works("git quorum team watch --once --jobs 3 --check-timeout 60 --accept-settings");
    assert_eq!(said.matches("tests passed").count(), 2, "{said}");
    assert_eq!(said.matches("tests FAILED").count(), 1, "{said}");
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn tests_read_what_she_has_named_and_keep_ignored_files_only_if_she_asks() {
    let elsewhere = World::new();
    let data = elsewhere.path("data");
    std::fs::write(&data, "").unwrap();
    let data = data.display();
    // A change with the file `warm` passes only beside what an earlier run has built.
    let script = format!("cat {data} && {{ ! test -e warm || test -e built; }} && touch built");
    let files = [("check", script.as_str()), (".gitignore", "built\n")];
    let (clone, _) = OneClone::confined(&files, &format!("--check 'sh check' --read {data}"));
    let refused = clone.her.run(&["team", "watch", "--once", "--read", ".."]);
    assert!(
        refused.err.contains("neither a key nor this clone"),
        "{refused:?}"
    );

    for file in ["first", "warm"] {
        let change = offer(&clone.agent(file), file, "1\n");
        clone.ann(&["approve", &change]);
        clone
            .her
            .works("git quorum team watch --once --warm && git quorum team watch --once --warm");
        assert!(has_landed(&clone.her, file), "{file}");
    }
    let cold = offer(&clone.agent("cold"), "cold", "1\n");
    clone.ann(&["approve", &cold]);
    watch_until(&clone.her, || {
        clone
            .her
            .run(&["show", &cold])
            .out
            .contains("could not check")
    });
}
