//! What the box and her agents may do to the clone that they share with her, and what an ordinary day
//! there prints.

use std::fs;

use git_quorum_team::session::blocked_landing::{BlockedLanding, blocked_landings};
use testutils::fixtures::team::{app, soon, watch_until};
use testutils::world::{Seat, id};

use super::dashboard::terminal::Terminal;

const NEW: &str = "git quorum team new --yes --no-passphrase --approver ann --check true";

/// The team of `team new` without names. Dropping the value ends its watcher.
struct Recipe {
    her: Seat,
}

impl Drop for Recipe {
    fn drop(&mut self) {
        self.her.sh("git quorum stop");
    }
}

impl Recipe {
    fn with_watcher(her: Seat) -> Self {
        let recipe = Self { her };
        recipe.her.works(NEW);
        recipe.await_file("AGENTS.md");
        recipe
    }

    /// Its box acts only when a test lets it.
    fn stopped(her: Seat) -> Self {
        let recipe = Self::with_watcher(her);
        recipe.her.works("git quorum stop && git quorum sync");
        recipe
    }

    fn without_remote() -> Self {
        let her = app();
        her.works("git remote remove origin");
        Self::stopped(her)
    }

    fn await_file(&self, file: &str) {
        soon(
            || self.her.dir.join(file).exists(),
            || self.her.works("git quorum status"),
        );
    }

    /// Returns an agent in a new worktree, where it has committed what a line of the shell does.
    fn agent(&self, name: &str, work: &str) -> Seat {
        self.her
            .works(&format!("git worktree add -q -b {name} ../{name} main"));
        let agent = self.her.at(self.her.world.path(name));
        agent.works(&format!("{work} && git add -A && git commit -qm {name}"));
        agent
    }

    fn approve_work_of(&self, agent: &Seat) -> String {
        let change = id(&agent.ok(&["propose"]));
        self.her.ok(&["approve", &change, "--as", "ann"]);
        change
    }

    /// Lets the box work until her own working tree has a file.
    fn land(&self, file: &str) {
        watch_until(&self.her, || self.her.dir.join(file).exists());
    }

    fn blocked(&self) -> Vec<BlockedLanding> {
        blocked_landings(&self.her.world.open(&self.her.dir.join(".git")))
    }

    fn watch_until_blocked(&self) -> BlockedLanding {
        let is_blocked = || {
            self.her.sh("git quorum team watch --once");
            !self.blocked().is_empty()
        };
        soon(is_blocked, || self.her.works("git quorum status"));
        self.blocked().remove(0)
    }
}

#[test]
fn a_blocked_landing_names_her_files_and_only_she_gets_a_step_which_loses_nothing() {
    let recipe = Recipe::without_remote();
    let her = &recipe.her;
    her.works("echo typed | tee -a .env AGENTS.md 'my notes' elsewhere");
    let work = ": >.gitignore && echo new | tee .env AGENTS.md 'my notes' added";
    let agent = recipe.agent("one", work);
    let change = id(&agent.ok(&["propose", "--allow-credentials"]));
    her.ok(&["approve", &change, "--as", "ann"]);

    let blocked = recipe.watch_until_blocked();
    let files = ": uncommitted work in .env, AGENTS.md, \"my notes\" would be overwritten.";
    let expected = format!("main cannot move in {}{files}", her.dir.display());
    assert_eq!(blocked.reason, expected);
    for seat in [&agent, her] {
        let refused = seat.no(6, "CHECKED_OUT", &["land"]);
        assert_eq!(refused["message"], expected);
        assert!(refused["next"].is_null() && !refused.to_string().contains("stash"));
    }

    her.works(&blocked.hint.command.unwrap());
    assert_eq!(recipe.blocked(), []);
    recipe.land("added");
    let kept = her.works("git show stash^3:.env 'stash^3:my notes' stash:AGENTS.md; cat elsewhere");
    assert_eq!(kept.matches("typed\n").count(), 4, "{kept}");
    her.works("echo later >>AGENTS.md");
    assert_eq!(recipe.blocked(), []);
}

#[test]
fn the_printed_fast_forward_leaves_her_ignored_file_and_no_agent_is_sent_to_her_edits() {
    let recipe = Recipe::stopped(app());
    let her = &recipe.her;
    her.works("mkdir -p .git/info && echo '*.conf' >>.git/info/exclude; echo typed >local.conf");
    let agent = recipe.agent("one", "echo new >local.conf && git add -f local.conf");
    let change = recipe.approve_work_of(&agent);
    watch_until(her, || her.state(&change) == "landed");

    let told = agent.works("git quorum sync");
    assert!(told.contains("only its owner may change"), "{told}");
    let told = her.works("git quorum sync");
    assert!(told.contains("uncommitted work in local.conf"), "{told}");
    let refused = her.no(6, "CHECKED_OUT", &["land", "--local"]);
    let step = refused["next"].as_str().unwrap();
    assert!(step.starts_with("git merge --ff-only"), "{step}");
    assert_ne!(her.sh(step).code, 0);
    assert_eq!(her.works("cat local.conf"), "typed\n");
}

#[test]
fn a_new_watcher_lets_her_files_follow_a_landing_that_the_last_one_left_halfway() {
    let recipe = Recipe::stopped(app());
    let her = &recipe.her;
    let change = recipe.approve_work_of(&recipe.agent("one", "echo one >one"));
    let dying = her.with("GIT_QUORUM_FAULT", "files.recorded");
    let has_died = || dying.sh("git quorum team watch --once").code != 0;
    soon(has_died, || her.works("git quorum status"));
    assert_eq!(her.state(&change), "landed");
    assert!(!her.dir.join("one").exists());
    her.works("git quorum team watch --once && test -e one");
}

#[test]
fn status_offers_to_remove_only_the_worktrees_that_have_nothing_but_landed_work() {
    let recipe = Recipe::without_remote();
    let her = &recipe.her;
    her.works("mkdir -p .git/info && printf '%s\\n' node_modules target >>.git/info/exclude");
    let caches = "mkdir node_modules target && touch node_modules/a target/CACHEDIR.TAG";
    let afterwards = [
        ("clean", "true"),
        ("cached", caches),
        ("edited", "echo more >>edited"),
        ("untracked", "touch notes"),
        ("ignored", "touch .env"),
        ("committed", "git commit -q --allow-empty -m More"),
        ("switched", "git switch -qc next-task"),
        ("locked", "git worktree lock ."),
    ];
    let agents = afterwards.map(|(name, _)| recipe.agent(name, &format!("touch {name}")));
    for agent in &agents {
        recipe.approve_work_of(agent);
    }
    for (agent, (name, line)) in agents.iter().zip(afterwards) {
        recipe.land(name);
        agent.works(line);
    }
    recipe.agent("open", "touch open").ok(&["propose"]);

    assert!(
        !agents[2]
            .works("git quorum status")
            .contains("worktree remove")
    );
    let status = her.works("git quorum status");
    let offer = status.split_once("to remove 2 clean worktrees whose work has landed: ");
    her.works(offer.expect(&status).1.lines().next().unwrap());
    for (agent, (name, _)) in agents.iter().zip(afterwards) {
        assert_eq!(agent.dir.exists(), !["clean", "cached"].contains(&name));
    }
    assert!(!her.works("git quorum status").contains("worktree remove"));
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_command_on_her_terminal_starts_a_lost_watcher_again_and_never_a_stopped_one() {
    const STARTED: &str = "The watcher was not running, so it was started again.";
    let recipe = Recipe::with_watcher(app());
    let her = &recipe.her;
    let starts_it = || her.at_terminal(&["status"]).out.contains(STARTED);
    assert!(!starts_it());

    let watchers = "\"${XDG_DATA_HOME:-$HOME/.local/share}\"/git-quorum/watchers/*";
    let kill = format!("kill -9 $(cat {watchers}/process) && flock {watchers}/watch.lock true");
    her.works(&kill);
    her.works("git quorum status");
    assert!(!her.at_terminal(&["status", "--json"]).out.contains(STARTED));
    assert!(starts_it());
    assert!(!starts_it());
    recipe.approve_work_of(&recipe.agent("one", "touch one"));
    recipe.await_file("one");

    her.works(&kill);
    assert!(her.at_terminal(&["stop"]).out.contains("was not running"));
    assert!(!starts_it());
    assert_eq!(her.ok(&["stop"])["ended"], false);
}

/// Proposes once for each call of Git that `propose` makes. During that call, the box lands the change
/// of another agent.
#[test]
fn a_landing_during_propose_is_no_move_that_nobody_decided() {
    let recipe = Recipe::without_remote();
    let world = &recipe.her.world;
    let pause = world.path("pause");
    fs::create_dir(world.path("slow")).unwrap();
    world.script(
        "slow/git",
        &format!(
            r#"cd '{}' && echo >>calls
            if [ $(wc -l <calls) -ge $(cat step) ] && mkdir held 2>/dev/null; then
                while [ ! -e landed ]; do sleep 0.05; done
            fi
            cd "$OLDPWD" && PATH=${{PATH#*/slow:}} exec git "$@""#,
            pause.display()
        ),
    );
    for step in 1.. {
        let other = format!("other{step}");
        let change = id(&recipe
            .agent(&other, &format!("touch {other}"))
            .ok(&["propose"]));
        let agent = recipe.agent(&format!("own{step}"), &format!("touch own{step}"));
        fs::create_dir(&pause).unwrap();
        fs::write(pause.join("step"), step.to_string()).unwrap();
        let line = format!(
            "PATH={}:$PATH git-quorum propose",
            world.path("slow").display()
        );
        let run = std::thread::scope(|scope| {
            let running = scope.spawn(|| agent.sh(&line));
            soon(
                || running.is_finished() || pause.join("held").exists(),
                String::new,
            );
            recipe.her.ok(&["approve", &change, "--as", "ann"]);
            recipe.land(&other);
            fs::write(pause.join("landed"), "").unwrap();
            running.join().unwrap()
        });
        let told = format!("{}{}", run.out, run.err).to_lowercase();
        assert!(run.code == 0 && !told.contains("nobody"), "{step}: {run:?}");
        if !pause.join("held").exists() {
            assert!(step > 1);
            return;
        }
        fs::remove_dir_all(&pause).unwrap();
        // Otherwise each later landing would renew and test this change too.
        agent.ok(&["withdraw", &id(&agent.ok(&["propose"]))]);
    }
}

#[test]
fn a_refusal_of_several_lines_is_shown_as_a_block() {
    let recipe = Recipe::with_watcher(app());
    let her = &recipe.her;
    let refusal = "! grep -q ' refs/heads/main$' || { echo Not allowed; echo Ask Ann; exit 1; }";
    her.world.script("server.git/hooks/pre-receive", refusal);
    recipe.approve_work_of(&recipe.agent("one", "touch one"));
    let status = || her.works("git quorum status");
    soon(|| status().contains("Ask Ann"), status);
    let told = status();
    assert!(told.contains("Not allowed\n    | "), "{told}");
    assert!(!told.contains("\\n"), "{told}");
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn no_next_step_drops_the_commit_of_a_colleague_and_her_prompt_names_the_loss() {
    let recipe = Recipe::stopped(app());
    let her = &recipe.her;
    let decided = her.git(&["rev-parse", "main"]);
    her.works(
        "git clone -q ../server.git ../ben && cd ../ben && \
         git commit -q --allow-empty -m Report && git push -q origin main",
    );
    let failed = her.no(7, "VERIFICATION_FAILED", &["verify"]);
    assert!(failed["next"].is_null(), "{failed}");

    let change = id(&her.ok(&["propose", &decided, "--rewrite", "-m", "Unblock"]));
    her.works("ssh-keygen -q -p -N sesame -f $(git config quorum.team.keys)/ann");
    let mut terminal = Terminal::start(her, &format!("git quorum approve {change}"));
    let shown = terminal.until("Passphrase");
    assert!(shown.contains("REWRITES main, and DROPS"), "{shown}");
}

#[test]
fn the_only_author_never_stands_out() {
    let recipe = Recipe::without_remote();
    let agent = recipe.agent("one", "touch one");
    agent.works(
        "for n in $(seq 10); do
            git switch -qc task$n main && touch $n && git add $n && git commit -qm $n &&
            git quorum propose || exit
        done",
    );
    let status = recipe.her.works("git quorum status");
    assert!(!status.contains("stands out"), "{status}");
}
