//! A team runs the tests of the change, with the project's tools, and is told what it leaves out.

use testutils::fixtures::confinement::by_default;
use testutils::fixtures::team::{app, watch_until};
use testutils::world::{Seat, find_program};

use super::dashboard::terminal::Terminal;
use super::watchers::{approved_change, team};

const NEW: &str =
    "git-quorum team new box --approver ann --author coder --approvals 1 --no-passphrase";

/// Returns her clone, in which `team new` tries the tests. A line of the shell adds its files.
fn project(files: &str) -> Seat {
    let app = app();
    app.git(&["config", "--global", "--unset", "quorum.skipTrial"]);
    app.works(&format!(
        "{files} && git add -A && git commit -qm project && git push -q origin HEAD:main"
    ));
    app
}

#[track_caller]
fn assert_refused(app: &Seat, line: &str, words: &[&str]) {
    let run = app.sh(line);
    assert!(
        run.code != 0 && run.err.contains("Nothing was created"),
        "{run:?}"
    );
    for word in words {
        assert!(run.err.contains(word), "{word}: {run:?}");
    }
}

/// A package below `src/`, and an environment beside her clone that lacks it.
const PYTHON: &str = "mkdir -p src/calc && touch src/calc/__init__.py pyproject.toml && \
                      /usr/bin/python3 -m venv --without-pip ../shared";
const SITE_PACKAGES: &str = "$(echo ../shared/lib/*/site-packages)";
const IN_SHARED: &str = "PATH=$PWD/../shared/bin:$PATH";

#[test]
fn no_variable_leads_an_unconfined_test_into_a_working_tree() {
    let check = r#"! command -v helper && test "$PYTHONPATH" = /opt -a -d "$DATA""#;
    let [app, alice, bob] = team(&["--check", check]);
    let change = approved_change(&alice, &bob, "one");
    app.world.script(alice.dir.join("helper"), "true");
    let tree = alice.dir.display();
    let told = bob.works(&format!(
        "PATH={tree}:$PATH git quorum check {change} tests \
         --env PYTHONPATH={tree}/src:/opt --env DATA={tree}"
    ));
    assert!(told.contains("passed"), "{told}");
}

#[test]
fn no_command_is_proposed_whose_program_only_her_clone_has() {
    let app = project("echo '[testenv]' >tox.ini && touch pytest.ini && mkdir bin");
    app.world.script(app.dir.join("bin/tox"), "true");
    // The system's Git may not know the format of the clone.
    let git = find_program("git", &app.world.path_with_program());
    let path = format!(
        "{}/bin:{}:/usr/bin:/bin",
        app.dir.display(),
        git.parent().unwrap().display()
    );
    let program = std::path::Path::new(testutils::program()).parent().unwrap();
    let told = app.works(&format!("PATH={}:{path} {NEW}", program.display()));
    assert!(told.contains("python -m pytest"), "{told}");
}

#[test]
fn the_trial_refuses_a_python_that_imports_her_clone_unless_the_tests_have_their_own() {
    let app = project(PYTHON);
    let new = format!("{IN_SHARED} {NEW} --check");
    let by_path = "echo $PWD/src >calc.pth".to_owned();
    let origin = r#"{\"url\": \"file://$PWD\", \"dir_info\": {\"editable\": true}}"#;
    let by_hook =
        format!(r#"mkdir calc-1.dist-info && echo "{origin}" >calc-1.dist-info/direct_url.json"#);
    for install in [by_path, by_hook] {
        app.works(&format!(
            "rm -rf {SITE_PACKAGES}/calc* && {install} && mv calc* {SITE_PACKAGES}"
        ));
        let words = ["imports from a working tree", "uninstall the project"];
        assert_refused(&app, &format!("{new} 'python3 -c pass'"), &words);
    }
    let told = app.works(&format!("{new} 'python3 -m venv --without-pip .venv'"));
    assert!(told.contains("The team is ready."), "{told}");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_confined_trial_names_the_package_that_her_python_imports_from_her_clone() {
    let app = project(PYTHON);
    by_default(&app.world);
    app.works(&format!("echo $PWD/src >{SITE_PACKAGES}/calc.pth"));
    let line = format!(r#"{IN_SHARED} {NEW} --check 'python3 -c "import calc"'"#);
    assert_refused(&app, &line, &["imports calc from your clone"]);
}

#[test]
fn a_change_gets_no_pass_after_its_author_has_installed_her_worktree() {
    let [_, alice, bob] = team(&["--check", "python3 -c 'import calc'"]);
    alice.works(&format!(
        "{PYTHON} && echo $PWD/src >{SITE_PACKAGES}/calc.pth"
    ));
    let change = approved_change(&alice, &bob, "setup.py");
    let run = bob.sh(&format!("{IN_SHARED} git quorum check {change} tests"));
    assert!(run.err.contains("imports from a working tree"), "{run:?}");
    assert!(
        !bob.ok(&["show", &change])
            .to_string()
            .contains(r#""passed""#)
    );
}

#[test]
fn a_change_that_needs_another_toolchain_has_no_result_and_holds_up_no_other() {
    let check = r#"test ! -e newer || { echo "error: toolchain '9.0' is not installed"; false; }"#;
    let [app, alice, bob] = team(&["--check", check]);
    let change = approved_change(&alice, &bob, "newer");
    approved_change(&alice, &bob, "other");
    let shown = || alice.works(&format!("git quorum show {change} --full"));
    watch_until(&app, || {
        let has_landed = app.sh("git cat-file -e origin/main:other").code == 0;
        has_landed && shown().contains("cannot fetch a toolchain")
    });
    let data = alice.ok(&["show", &change]).to_string();
    assert!(!data.contains(r#""passed":false"#), "{data}");
}

#[test]
fn the_trial_refuses_a_submodule_that_no_tester_can_fetch_until_she_leaves_it_out() {
    let app = project(
        "git config -f .gitmodules submodule.extra.path extra && mkdir extra && \
         git config -f .gitmodules submodule.extra.url ../absent.git && \
         git update-index --add --cacheinfo 160000,$(git rev-parse HEAD | tr 0-9 1-90),extra",
    );
    let line = format!("{NEW} --check true");
    assert_refused(&app, &line, &[r#"submodule ("extra")"#, "update none"]);
    app.git(&["config", "submodule.extra.update", "none"]);
    assert!(app.works(&line).contains("The team is ready."));
}

#[test]
fn a_new_team_is_told_the_manifests_and_the_tests_of_ci_that_it_leaves_out() {
    let app = project(
        "touch Gemfile package.json && mkdir -p .github/workflows && \
         echo '{on: push, jobs: {ci: {steps: [{run: npm test}, {run: bundle exec rspec}]}}}' \
         >.github/workflows/ci.yml",
    );
    let mut terminal = Terminal::start(&app, "git quorum team new --check 'npm test' --no-trial");
    let plan = terminal.until("Go on? [y/N] ");
    terminal.type_line("n");
    assert_ne!(terminal.status(), 0);
    let made = app.works(&format!("{NEW} --check 'npm test' --no-trial"));
    for told in [plan, made] {
        assert!(told.contains("bundle exec rspec"), "{told}");
        assert!(told.contains("manifests: Gemfile"), "{told}");
        assert!(!told.contains("package.json"), "{told}");
    }
}
