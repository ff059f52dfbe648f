//! `team new` without names: one person, her agents and a box in one clone.

use git_quorum_forge::testing::Gitea;
use testutils::fixtures::confinement::{by_default, with_landlock};
use testutils::fixtures::team::{app, soon};
use testutils::world::{Seat, World, id};

const NEW: &str =
    "git quorum team new --yes --no-passphrase --approver ann --check 'test ! -e broken'";

/// Her clone. Dropping the value ends its watcher.
struct Laptop(Seat);

impl Drop for Laptop {
    fn drop(&mut self) {
        self.0.sh("git quorum stop");
    }
}

impl Laptop {
    /// Sets the team up, and waits for its first change. Also returns what the set-up has printed.
    fn set_up(seat: Seat) -> (Self, String) {
        let laptop = Self(seat);
        let told = laptop.0.works(NEW);
        laptop.await_file("AGENTS.md");
        (laptop, told)
    }

    /// Waits until her own working tree has a file.
    fn await_file(&self, file: &str) {
        soon(
            || self.0.dir.join(file).exists(),
            || self.0.works("git quorum status"),
        );
    }

    /// Adds a worktree as an agent's tool would.
    fn worktree(&self, name: &str, options: &str) -> Seat {
        self.0.works(&format!(
            "git worktree add -q {options} ../tool/{name} main"
        ));
        self.0.at(self.0.world.path("tool").join(name))
    }
}

#[test]
fn an_agent_in_a_worktree_of_its_tool_lands_a_change_and_signs_for_nobody_else() {
    let (laptop, told) = Laptop::set_up(app());
    let her = &laptop.0;
    assert!(
        told.lines().count() <= 14 && told.contains("install --server"),
        "{told}"
    );
    assert_eq!(her.git(&["worktree", "list"]).lines().count(), 1);
    for (name, options) in [("one", "-b one"), ("two", "--detach")] {
        let agent = laptop.worktree(name, options);
        assert!(agent.works("git quorum prime").contains("You are agent."));
        agent.commit(name, name);
        let proposed = agent.ok(&["propose"]);
        assert_eq!(proposed["proposal"]["proposer"], "agent");
        let change = id(&proposed);
        agent.no(2, "NO_KEY", &["approve", &change]);
        agent.no(
            2,
            "NO_KEY",
            &["comment", &change, "-m", "It passes.", "--as", "box"],
        );
        her.ok(&["approve", &change, "--as", "ann"]);
        laptop.await_file(name);
    }
    her.works("git quorum verify --strict");
    her.no(2, "NOT_CONFIRMED", &["uninstall", "--all"]);
    let left = her.works("git quorum uninstall --all --yes");
    assert!(left.contains("ended the watcher"), "{left}");
    assert!(left.contains("uninstall --server --yes"), "{left}");
}

#[test]
fn with_a_passphrase_only_a_terminal_approves() {
    let (laptop, _) = Laptop::set_up(app());
    let her = &laptop.0;
    her.works(
        "ssh-keygen -q -p -N sesame -f $(git config quorum.team.keys)/ann; echo sesame >../word",
    );
    let agent = laptop.worktree("one", "-b one");
    agent.commit("one", "one");
    let change = id(&agent.ok(&["propose"]));
    let informed = agent.with(
        "GIT_QUORUM_PASSPHRASE_FILE",
        her.world.path("word").to_str().unwrap(),
    );
    for options in [&[][..], &["--as", "ann"]] {
        let run = informed.run(&[&["approve", &change], options].concat());
        assert!(
            run.code != 0 && run.err.contains("ann must run this command in a terminal"),
            "{run:?}"
        );
    }
}

#[test]
fn without_a_remote_she_reads_nothing_of_a_server_and_can_leave_without_a_trace() {
    let world = World::new();
    let her = world.seat("app", world.server("server.git").to_str().unwrap());
    her.works("git remote remove origin && git switch -qC main");
    her.commit("CHANGELOG.md", "Changes\n");
    let settings = her.git(&["config", "--local", "--list"]);
    assert!(
        her.sh("git quorum team new")
            .err
            .contains("--yes --no-passphrase")
    );
    let (laptop, told) = Laptop::set_up(her);
    let her = &laptop.0;
    assert!(
        !told.contains("server") && !told.contains("faulty"),
        "{told}"
    );
    assert!(
        her.works("git quorum charter show")
            .contains("CHANGELOG.md")
    );
    her.works(NEW);
    assert_eq!(her.git(&["rev-list", "--count", "main"]), "2");

    for command in ["verify", "audit", "doctor", "uninstall --all --yes"] {
        let told = her.works(&format!("git quorum {command}"));
        assert!(!told.contains("server"), "{told}");
    }
    assert_eq!(her.git(&["config", "--local", "--list"]), settings);
    assert_eq!(her.git(&["for-each-ref", "refs/quorum"]), "");
    assert!(!her.dir.join("AGENTS.md").exists());
}

#[test]
fn a_worktree_that_git_has_given_the_settings_of_the_box_speaks_as_the_author() {
    let her = app();
    her.works(
        "git quorum team new box --approver ann --author coder --approvals 1 --no-passphrase",
    );
    her.works("git -C ../app-box worktree add -q -b one ../copy origin/main");
    let copy = her.at(her.world.path("copy"));
    copy.commit("one", "one");
    assert_eq!(copy.ok(&["propose"])["proposal"]["proposer"], "coder");
}

#[test]
fn a_second_approver_ends_the_implied_author() {
    let (laptop, _) = Laptop::set_up(app());
    let her = &laptop.0;
    let key = her.world.key("ben").with_extension("pub");
    her.works(&format!(
        "git quorum charter add-member ben={} --approver --as ann",
        key.display()
    ));
    let agent = laptop.worktree("one", "-b one");
    agent.commit("one", "one");
    soon(
        || agent.works("git quorum prime").contains("no member"),
        || her.works("git quorum status"),
    );
    assert!(agent.run(&["propose"]).err.contains("several approvers"));
    agent.ok(&["propose", "--as", "agent"]);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn on_gitea_and_on_a_machine_that_cannot_confine_changes_land() {
    let project = Gitea::shared("").user("ann").create_numbered_project("app");
    let seat = World::new().seat("app", &project.clone_url(&project.owner));
    by_default(&seat.world);
    let her = with_landlock(&seat, "0");
    assert!(her.sh(NEW).err.contains("add --unconfined"));
    let laptop = Laptop(her);
    let told = laptop.0.works(&format!("{NEW} --unconfined"));
    assert!(told.contains("origin still accepts any push"), "{told}");
    laptop.await_file("AGENTS.md");
    assert_eq!(
        project.tip("main"),
        Some(laptop.0.git(&["rev-parse", "main"]))
    );
}
