//! Whatever sets the command of a check, or its variables, tries it on the protected branch.

use testutils::fixtures::confinement::by_default;
use testutils::fixtures::team::{Watcher, app};
use testutils::world::Seat;

const NEW: &str =
    "git-quorum team new box --approver ann --author coder --approvals 1 --no-passphrase";

fn project() -> Seat {
    let app = app();
    app.git(&["config", "--global", "--unset", "quorum.skipTrial"]);
    app
}

fn has_ledger(app: &Seat) -> bool {
    !app.git(&["for-each-ref", "refs/quorum/"]).is_empty()
}

#[test]
fn no_team_is_made_with_tests_that_cannot_run_and_none_is_ready_on_a_red_branch() {
    let app = project();
    let run = app.sh(&format!("{NEW} --check absent-program"));
    assert!(
        run.code != 0 && run.err.contains("cannot run on main"),
        "{run:?}"
    );
    assert!(
        run.err.contains("absent-program") && !has_ledger(&app),
        "{run:?}"
    );

    let told = app.works(&format!("{NEW} --check 'echo 1 is not 2; false'"));
    assert!(
        told.contains("fails on main") && told.contains("1 is not 2"),
        "{told}"
    );
    assert!(
        told.contains("| 1 is not 2") && !told.contains("|   |"),
        "{told}"
    );
    assert!(!told.contains("is ready") && has_ledger(&app), "{told}");
    let doctor = app.run(&["doctor", "--all"]);
    assert_eq!(doctor.code, 7);
    assert!(
        doctor.out.contains("The whole output is in") && !doctor.out.contains("\\n"),
        "{doctor:?}"
    );
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Landlock")]
fn a_program_in_her_clone_is_named_with_a_command_that_installs_it() {
    let app = project();
    by_default(&app.world);
    app.commit("requirements.txt", "pytest\n");
    app.git(&["push", "-q", "origin", "HEAD:main"]);
    std::fs::create_dir_all(app.dir.join(".venv/bin")).unwrap();
    app.world.script(app.dir.join(".venv/bin/runtests"), "true");
    let run = app.sh(&format!("PATH=$PWD/.venv/bin:$PATH {NEW} --check runtests"));
    if run.err.contains("--unconfined to test") {
        // This kernel cannot confine.
        return;
    }
    for words in [
        ".venv/bin/runtests is in your clone",
        "python3 -m venv .venv",
    ] {
        assert!(run.code != 0 && run.err.contains(words), "{words}: {run:?}");
    }
}

#[test]
fn a_watcher_tries_the_tests_again_only_with_new_variables() {
    let app = project();
    let runs = app.world.path("runs");
    let check = format!("echo run >>{}; test -z \"$BROKEN\"", runs.display());
    let told = app.works(&format!("{NEW} --check '{check}'"));
    assert!(told.contains("The team is ready."), "{told}");
    for (options, count, words) in [
        (&[][..], 1, "Watching for"),
        (&["--env", "BROKEN=1", "--no-trial"], 1, "Watching for"),
        (&["--env", "BROKEN=1"], 2, "fails on main"),
    ] {
        let path = app.world.path_with_program();
        Watcher::start(&app.with("PATH", &path), options).wait_for(words);
        assert_eq!(
            std::fs::read_to_string(&runs).unwrap().lines().count(),
            count
        );
    }
}

#[test]
fn a_check_gets_her_registries_and_the_caches_of_a_panel() {
    let app = project();
    let home = app.works("echo $HOME");
    let npmrc = "registry=https://registry.invalid/\n//registry.invalid/:_authToken=sesame\n";
    std::fs::create_dir_all(home.trim()).unwrap();
    std::fs::write(format!("{}/.npmrc", home.trim()), npmrc).unwrap();
    let check =
        r#"grep registry= ~/.npmrc && ! grep sesame ~/.npmrc && test -n "$PNPM_HOME" -a -z "$CI""#;
    let told = app.works(&format!("{NEW} --check '{check}'"));
    assert!(told.contains("The team is ready."), "{told}");
}
