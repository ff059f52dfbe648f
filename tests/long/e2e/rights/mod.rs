//! She, her agents and the box share a clone, but not their rights.

mod hooks;
mod leaving;
mod open_paths;
mod ownership;
mod settings;
mod speakers;

use testutils::fixtures::team::{app, has_landed, soon, watch_until};
use testutils::world::{Seat, id};

use super::dashboard::terminal::Terminal;

const PASSPHRASE: &str = "made up";

/// The team of `team new` without names. Dropping the value ends its watcher.
struct Shared {
    her: Seat,
    /// What the set-up has printed.
    told: String,
    is_locked: bool,
}

impl Drop for Shared {
    fn drop(&mut self) {
        if self.her.dir.exists() {
            self.her.sh("git quorum stop");
        }
    }
}

impl Shared {
    /// Her key has no passphrase, and the watcher is stopped.
    fn unlocked(her: Seat, check: &str) -> Self {
        let told = her.works(&format!(
            "git quorum team new --yes --no-passphrase --approver ann --check '{check}'"
        ));
        Self::after_first_change(her, told, false)
    }

    /// She reads the plan at a terminal, and chooses a passphrase. The watcher is stopped.
    fn locked(her: Seat) -> Self {
        let mut terminal = Terminal::start(&her, "git quorum team new --approver ann --check true");
        let mut told = terminal.until("Go on? [y/N] ");
        terminal.type_line("y");
        for question in ["New passphrase: ", "The same again: "] {
            terminal.until(question);
            terminal.type_line(PASSPHRASE);
        }
        // The command would not end if it asked her once more.
        assert_eq!(terminal.status(), 0, "{}", terminal.unread());
        told += &terminal.unread();
        Self::after_first_change(her, told, true)
    }

    fn after_first_change(her: Seat, told: String, is_locked: bool) -> Self {
        let team = Self {
            her,
            told,
            is_locked,
        };
        let on_main = "git fetch -q; git cat-file -e origin/main:AGENTS.md || test -e AGENTS.md";
        soon(|| team.her.sh(on_main).code == 0, || team.told.clone());
        team.her.works("git quorum stop && git quorum sync");
        team
    }

    /// Adds a worktree with a new branch, as an agent's tool would.
    fn agent(&self, branch: &str) -> Seat {
        self.her.works(&format!(
            "git fetch -q && git worktree add -q --no-track -b {branch} ../{branch} origin/main"
        ));
        self.her.at(self.her.world.path(branch))
    }

    /// Runs a command that asks for her passphrase. Returns what she reads before that.
    fn sign(&self, line: &str) -> String {
        let mut terminal = Terminal::start(&self.her, line);
        let shown = terminal.until("Passphrase for ");
        terminal.until(": ");
        terminal.type_line(PASSPHRASE);
        assert_eq!(terminal.status(), 0, "{}", terminal.unread());
        shown
    }

    fn approve(&self, change: &str) {
        if self.is_locked {
            self.sign(&format!("git quorum approve {change}"));
        } else {
            self.her.ok(&["approve", change, "--as", "ann"]);
        }
    }

    /// Lets an agent propose a file, approves that, and lets the box land it.
    fn land(&self, file: &str) {
        self.approve(&offer(&self.agent(file), file));
        watch_until(&self.her, || has_landed(&self.her, file));
    }

    /// Renames the directory of her clone.
    fn move_clone(&mut self) {
        let renamed = self.her.world.path("renamed");
        std::fs::rename(&self.her.dir, &renamed).unwrap();
        self.her.dir = renamed;
    }
}

/// Commits a file, and proposes the branch.
fn offer(agent: &Seat, file: &str) -> String {
    agent.commit(file, file);
    id(&agent.ok(&["propose"]))
}

/// Returns a clone in which a line of the shell has run.
fn app_with(line: &str) -> Seat {
    let her = app();
    her.works(line);
    her
}
