//! What the box does by itself, and what reaches an agent, where both share her clone.

mod closings;
mod database;
mod deliveries;
mod desktop;
mod early_tests;
pub mod models;
mod test_options;
mod trust;
mod whole_reviews;

use serde_json::Value;
use testutils::fixtures::confinement::by_default;
use testutils::fixtures::panel::write;
use testutils::fixtures::team::{app, app_after, has_instructions, has_landed, soon, watch_until};
use testutils::world::{Run, Seat, id};

const WAIT: [&str; 4] = ["propose", "--wait", "--timeout", "0"];

/// The team of `team new` without names. Its watcher is stopped, so each test says when the box works.
struct OneClone {
    her: Seat,
}

impl OneClone {
    /// The tests fail if there is a file `broken`. With a runner, the box tests unapproved code on
    /// any machine.
    fn new() -> Self {
        let her = app_after("one clone", |her| {
            her.works(
                "git config quorum.runner env && \
                 git quorum team new --yes --no-passphrase --approver ann --check 'test ! -e broken'",
            );
            soon(|| has_instructions(her), String::new);
            her.works("git quorum stop");
        });
        Self { her }
    }

    /// A project with these files, whose tests are tried and confined. `options` are for `team new`.
    /// Also returns what that has printed.
    fn confined(files: &[(&str, &str)], options: &str) -> (Self, String) {
        let her = app();
        by_default(&her.world);
        write(&her, files);
        let said = her.works(&format!(
            "git config --global --unset quorum.skipTrial && git add -A && git commit -qm Project && \
             git push -q origin HEAD:main && \
             git quorum team new --yes --no-passphrase --approver ann {options} 2>&1"
        ));
        soon(|| has_instructions(&her), || said.clone());
        her.works("git quorum stop");
        (Self { her }, said)
    }

    /// Adds a worktree with a new branch, as an agent's tool would.
    fn agent(&self, branch: &str) -> Seat {
        self.her.works(&format!(
            "(git fetch -q || git fetch -q) && git worktree add -q --no-track -b {branch} ../{branch} origin/main"
        ));
        self.her.at(self.her.world.path(branch))
    }

    /// Runs a command as the approver.
    fn ann(&self, arguments: &[&str]) -> Value {
        self.her.ok(&[arguments, &["--as", "ann"]].concat())
    }

    /// Lets the box do what is due.
    fn work(&self) {
        self.her
            .works("git quorum team watch --once && git quorum team watch --once");
    }

    fn land(&self, change: &str, file: &str) {
        self.ann(&["approve", change]);
        watch_until(&self.her, || has_landed(&self.her, file));
    }
}

/// Commits a file, and proposes the branch.
fn offer(agent: &Seat, file: &str, text: &str) -> String {
    agent.commit(file, text);
    id(&agent.ok(&["propose"]))
}

fn printed(run: &Run) -> String {
    format!("{}{}", run.out, run.err)
}
