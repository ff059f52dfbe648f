//! The team that `team new` of 0.11.0 made without names opens whole, and goes on.

use std::fs;

use serde_json::{Value, json};
use testutils::fixtures::crash::harness::{Mode, crash_everywhere};
use testutils::fixtures::released::released;
use testutils::fixtures::released::verifiers::{column, second_result};
use testutils::fixtures::team::{soon, watch_until};
use testutils::world::{Seat, id};

use super::panel::{extract, in_namespaces};
use crate::e2e::dashboard::review::{QUESTION, response, send};
use crate::e2e::dashboard::terminal::Terminal;

const RELEASE: &str = "0.11.0-2196394b";

/// Ann's clone, and the recorded changes by their names.
struct Recipe {
    app: Seat,
    changes: Value,
}

impl Recipe {
    fn unpack() -> Self {
        let world = extract(RELEASE, "recipe.tgz");
        let app = Seat {
            dir: world.path("app"),
            state: world.path("home/.local/state/git-quorum"),
            env: Vec::new(),
            world,
        };
        app.works(&format!(
            "sed -i.old 's|/usr/local/bin/git-quorum|{}|' .git/hooks/* .git/quorum/hooks.config &&
             rm .git/hooks/*.old .git/quorum/hooks.config.old",
            testutils::program()
        ));
        let recorded = fs::read_to_string(released(RELEASE, "recipe.json")).unwrap();
        let changes = serde_json::from_str(&recorded).unwrap();
        Self { app, changes }
    }

    fn id(&self, change: &str) -> String {
        id(&self.changes[change])
    }

    fn worktree(&self, name: &str) -> Seat {
        self.app.at(self.app.world.path(name))
    }

    fn approve(&self, change: &str) {
        self.app.ok(&["approve", change, "--as", "ann"]);
    }

    /// Waits until her own working tree has a file.
    fn await_file(&self, file: &str) {
        soon(
            || self.app.dir.join(file).exists(),
            || self.app.works("git quorum status"),
        );
    }
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn the_old_recipe_has_its_states_its_words_and_its_log() {
    in_namespaces(|| {
        let recipe = Recipe::unpack();
        let app = &recipe.app;
        for (name, change) in recipe.changes.as_object().unwrap() {
            assert_eq!(change["state"], app.state(&id(change)), "{name}");
        }
        app.works("git quorum verify --strict && git quorum audit");
        for (change, words) in [
            ("rejected", "Say more."),
            ("closed", "We do not need it."),
            ("broken", "review.sh"),
        ] {
            let shown = app.works(&format!("git quorum show {} --full", recipe.id(change)));
            assert!(shown.contains(words), "{shown}");
        }
        // The clone still knows which worktree has which change.
        let tasks = recipe.worktree("rejected").ok(&["next"])["tasks"]["shown"].take();
        assert_eq!(column(&tasks, "proposal"), [recipe.id("rejected")]);
    });
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn the_old_recipe_lands_its_stack_and_its_revised_changes_with_its_old_keys() {
    in_namespaces(|| {
        let recipe = Recipe::unpack();
        let app = &recipe.app;
        app.ok(&["team", "watch", "--background"]);
        recipe.approve(&recipe.id("open"));
        recipe.approve(&recipe.id("stacked"));
        recipe.await_file("stacked");

        recipe.worktree("broken").git(&["mv", "broken", "mended"]);
        for (tree, file) in [("rejected", "rejected"), ("broken", "mended")] {
            let agent = recipe.worktree(tree);
            agent.commit(file, "corrected\n");
            recipe.approve(&id(&agent.ok(&["propose"])));
            recipe.await_file(file);
        }
        assert_eq!(app.ok(&["stop"])["ended"], true);
        assert!(!app.dir.join("closed").exists());
        app.works("git quorum verify --strict");
    });
}

#[test]
#[cfg_attr(
    not(all(has_namespaces, has_script)),
    ignore = "needs Landlock, namespaces and script"
)]
fn the_old_draft_of_her_page_is_signed() {
    in_namespaces(|| {
        let recipe = Recipe::unpack();
        let mut terminal = Terminal::start(&recipe.app, "git quorum review --wait --as ann");
        let asking = send(&terminal.page(), "sign", "", &json!(null));
        let listed = terminal.until(QUESTION);
        for words in ["Approve ", "| It reads well.", "| A good name."] {
            assert!(listed.contains(words), "{listed}");
        }
        terminal.type_line("y");
        assert!(response(asking).contains("Signed 1 review."));
    });
}

#[test]
#[cfg_attr(
    not(all(has_namespaces, has_second_verifier)),
    ignore = "needs Landlock, namespaces and Python with PyNaCl"
)]
fn both_verifiers_find_the_decisions_of_the_old_recipe() {
    in_namespaces(|| {
        let recipe = Recipe::unpack();
        let app = &recipe.app;
        let first = column(&app.verify()["decisions"]["shown"], "proposal");
        let second = second_result(&app.world, &app.dir, &[]);
        assert_eq!(column(&second["decisions"], "proposal"), first);
        assert!(first.contains(&recipe.id("landed")), "{first:?}");
    });
}

/// Kills a command that moves the old team's files at each of its steps.
fn goes_on_after_each_kill(arguments: &[&str]) {
    in_namespaces(|| {
        let recipe = Recipe::unpack();
        let app = &recipe.app;
        app.git(&["config", "quorum.read", "/usr/share"]);
        let open = recipe.id("open");
        crash_everywhere(Mode::Crash, app, arguments, |place| {
            let pushed = recipe.worktree("open").sh("git push origin HEAD:main");
            assert!(pushed.err.contains("NOT_DECIDED"), "{place:?}: {pushed:?}");
            // As after a killed `git config`, the error would tell her to remove that file.
            app.works("rm -f .git/config.lock && git quorum install");
            recipe.approve(&open);
            watch_until(app, || app.state(&open) == "landed");
            let said =
                app.works("git quorum verify --strict && git quorum faults && git quorum status");
            assert!(!said.contains("ignores"), "{place:?}: {said}");
            let origins = app.works("git config --list --show-origin; ls .git/quorum");
            assert!(!origins.contains(".git/quorum/") && !origins.contains("\nhooks.config"));
        });
    });
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn the_old_recipe_goes_on_after_a_kill_while_its_hooks_move() {
    goes_on_after_each_kill(&["install"]);
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn the_old_recipe_goes_on_after_a_kill_while_its_settings_are_recorded() {
    goes_on_after_each_kill(&["team", "watch", "--once"]);
}
