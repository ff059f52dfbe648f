//! A branch in pull-request mode: clones follow the forge, and refs of the ledger keep the cleared
//! commits. A bare repository stands for the forge.

use std::path::{Path, PathBuf};

use git_quorum_core::ledger::{Precommit, Statement};
use serde_json::json;
use testutils::lab::{agree, prevote};
use testutils::world::{Seat, Team, id};

/// Where the ledger lives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Home {
    /// On the forge itself, which has no gate.
    Forge,
    /// On a gated server beside the forge.
    Gate,
    /// On such a server, in a clone that is marked as having a panel.
    Panel,
}

const HOMES: [Home; 3] = [Home::Forge, Home::Gate, Home::Panel];

/// A ledger of one member whose `main` is in pull-request mode.
struct Project {
    team: Team,
    /// The member's clone. It has `main` checked out, which tracks the forge.
    alice: Seat,
    forge: PathBuf,
    /// The name of the forge in that clone.
    remote: &'static str,
    /// A clone of the forge without hooks, which does what the forge's buttons do.
    merger: Seat,
}

impl Project {
    fn new(home: Home) -> Self {
        let team = Team::with_options(&["alice"], &["--format", "4"]);
        let alice = team.seats[0].clone();
        list_main(&alice);
        alice.ok(&["install"]);
        let mut forge = team.server.clone();
        let mut remote = "origin";
        if home != Home::Forge {
            alice.at(team.server.clone()).ok(&["install", "--server"]);
            forge = team.world.server("forge.git");
            remote = "forge";
            let server = team.server.to_str().unwrap();
            team.world
                .git(&forge, &["fetch", "-q", server, "main:main"]);
            alice.git(&["remote", "add", "-f", remote, forge.to_str().unwrap()]);
        }
        alice.git(&["branch", "-u", &format!("{remote}/main"), "main"]);
        if home == Home::Panel {
            alice.git(&["config", "quorum.panel", "app"]);
        }
        let merger = team.world.seat("merger", forge.to_str().unwrap());
        Self {
            team,
            alice,
            forge,
            remote,
            merger,
        }
    }

    /// Adds a commit to the forge's `main`, and returns it.
    fn merge(&self, file: &str) -> String {
        let commit = self.merger.commit(file, file);
        self.merger.git(&["push", "-qf", "origin", "HEAD:main"]);
        commit
    }

    fn main(&self) -> String {
        self.alice.git(&["rev-parse", "main"])
    }

    /// Proposes a new file on top of `main`. Returns the proposal and its commit.
    fn propose(&self, file: &str, options: &[&str]) -> (String, String) {
        self.alice.git(&["checkout", "-q", "--detach", "main"]);
        let commit = self.alice.commit(file, file);
        let args = [&["propose", "-m", file], options].concat();
        (id(&self.alice.ok(&args)), commit)
    }

    /// Proposes a new file, and clears it. Only a panel votes on such a proposal, after it has asked
    /// the forge. So the votes are signed here.
    fn clear(&self, file: &str) -> (String, String) {
        let (typed, commit) = self.propose(file, &[]);
        let Team { world, server, .. } = &self.team;
        let proposal = typed.parse().unwrap();
        let round = 0.into();
        let tally = world.load(server).tally;
        let precommit = Statement::Precommit(Precommit {
            proposal,
            round,
            signature: agree(&tally, "alice", tally.charter_in_force(), (proposal, round)),
        });
        let votes = vec![prevote(proposal, round), precommit];
        let (_, entry) = world.forge(server, "alice", &[], votes);
        self.team.place("alice", entry);
        assert!(world.load(server).tally.is_decided(proposal));
        self.alice.sync();
        (typed, commit)
    }

    /// Runs Git in the member's clone, which a hook must refuse with these words.
    fn refused(&self, args: &[&str], words: &[&str]) {
        let before = (self.main(), self.main_of(&self.forge));
        let mut git = self.team.world.command("git", &self.alice.dir);
        let output = git.args(args).output().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success(), "{args:?}: {said}");
        let flowed = Vec::from_iter(said.split_whitespace()).join(" ");
        for part in ["NO_PROPOSAL", "only the forge moves"].iter().chain(words) {
            assert!(flowed.contains(part), "{args:?}: no {part:?} in: {said}");
        }
        assert!(!said.contains("remote:"), "the push was sent: {said}");
        assert_eq!((self.main(), self.main_of(&self.forge)), before);
    }

    fn main_of(&self, git_dir: &Path) -> String {
        self.team.world.git(git_dir, &["rev-parse", "main"])
    }
}

/// Lets the only member decide a charter that puts `main` into pull-request mode.
fn list_main(alice: &Seat) {
    let start = alice.git(&["rev-parse", "origin/main"]);
    let charter = alice.run(&["charter", "show", "--toml"]).out;
    let table = format!("[[forge_branches]]\nref = 'refs/heads/main'\nstart = '{start}'\n");
    std::fs::write(alice.dir.join("../next.toml"), charter + &table).unwrap();
    alice.ok(&["charter", "propose", "--file", "../next.toml", "-m", "Mode"]);
}

#[test]
fn a_clone_pulls_gaps_and_rewrites_from_the_forge() {
    for home in HOMES {
        let project = Project::new(home);
        let alice = &project.alice;
        let fetched = format!("{}/main", project.remote);
        let first = project.merge("first gap");
        let second = project.merge("second gap");
        alice.git(&["pull", "-q", "--ff-only"]);
        assert_eq!(project.main(), second, "{home:?}");

        project.merger.git(&["reset", "-q", "--hard", &first]);
        project.merger.git(&["push", "-qf", "origin", "HEAD:main"]);
        alice.git(&["fetch", "-q", project.remote]);
        alice.git(&["reset", "-q", "--hard", &fetched]);
        assert_eq!(project.main(), first, "{home:?}");

        project.merger.git(&["reset", "-q", "--hard", "HEAD~"]);
        let rewritten = project.merge("rewritten");
        alice.git(&["pull", "-q", "--rebase"]);
        assert_eq!(project.main(), rewritten, "{home:?}");
    }
}

#[test]
fn a_clone_without_the_branch_checks_it_out_from_the_forge() {
    let project = Project::new(Home::Forge);
    project.merger.git(&["push", "-q", "origin", "HEAD:topic"]);
    let gap = project.merge("gap");
    let world = &project.team.world;
    world.git(
        &project.forge,
        &["symbolic-ref", "HEAD", "refs/heads/topic"],
    );
    let bob = project.alice.elsewhere("bob", &project.forge, false);
    bob.ok(&["join"]);
    bob.ok(&["install"]);
    assert_eq!(bob.git(&["branch", "--list", "main"]), "");
    bob.git(&["checkout", "-q", "main"]);
    assert_eq!(bob.git(&["rev-parse", "HEAD"]), gap);
}

#[test]
fn a_clone_pulls_what_the_home_of_the_ledger_has() {
    let project = Project::new(Home::Panel);
    let gap = project.merge("gap");
    let follow = ["fetch", "-q", project.forge.to_str().unwrap(), "main:main"];
    project.team.world.git(&project.team.server, &follow);
    let pull = ["pull", "-q", "--ff-only", "origin", "main"];
    project.alice.git(&pull);
    assert_eq!(project.main(), gap);
}

#[test]
fn a_clone_refuses_commits_merges_resets_and_deletions_of_the_branch() {
    let project = Project::new(Home::Forge);
    let alice = &project.alice;
    let advice = ["open a pull request", "git quorum propose"];
    project.merge("gap");
    alice.git(&["pull", "-q", "--ff-only"]);
    // Until then, the value before the gap is the one that a sync has seen last.
    alice.sync();
    project.refused(&["commit", "--allow-empty", "-m", "Direct"], &advice);
    project.refused(&["commit", "--amend", "-m", "Amended"], &advice);
    project.refused(&["reset", "--soft", "HEAD~"], &["revert it"]);

    let (_, cleared) = project.clear("cleared");
    project.refused(&["branch", "-f", "main", &cleared], &advice);
    project.refused(&["branch", "-D", "main"], &["git pull --ff-only"]);
    alice.git(&["checkout", "-q", "main"]);
    project.refused(&["merge", "--no-ff", "-m", "Merge", &cleared], &advice);
}

#[test]
fn a_clone_pushes_other_branches_to_the_forge_and_never_this_one() {
    for home in HOMES {
        let project = Project::new(home);
        let alice = &project.alice;
        alice.git(&["checkout", "-q", "-b", "topic"]);
        alice.commit("work", "work");
        alice.git(&["push", "-q", project.remote, "topic"]);
        let advice = ["open a pull request", "git quorum propose"];
        for remote in [project.remote, project.forge.to_str().unwrap(), "origin"] {
            project.refused(&["push", remote, "topic:main"], &advice);
        }
        project.refused(&["push", project.remote, ":main"], &[]);
        // This value is one that the branch may have in the clone.
        project.merge("gap");
        project.refused(&["push", "-f", project.remote, "main"], &advice);

        if home == Home::Forge {
            let fork = project.team.world.server("fork.git");
            alice.git(&["remote", "add", "fork", fork.to_str().unwrap()]);
            alice.git(&["push", "-q", "fork", "main"]);
        }
    }
}

#[test]
fn a_fresh_clone_has_every_cleared_commit_after_a_squash_and_pruning() {
    for home in [Home::Forge, Home::Gate] {
        let project = Project::new(home);
        let Project { team, alice, .. } = &project;
        let (_, one) = project.clear("one");
        let (_, two) = project.clear("two");
        let (withdrawn, secret) = project.propose("secret", &["--no-approve"]);
        alice.ok(&["withdraw", &withdrawn]);
        project.merge("squashed");
        assert_eq!(alice.run(&["watch", "--once", "--land"]).code, 0);
        for git_dir in [&team.server, &alice.dir] {
            let proposals = ["for-each-ref", &team.ledger_ref("proposal")];
            assert_eq!(team.world.git(git_dir, &proposals), "", "{home:?}");
        }

        team.world.git(&team.server, &["gc", "-q", "--prune=now"]);
        let fresh = alice.elsewhere("fresh", &team.server, false);
        fresh.ok(&["join"]);
        let reached = fresh.git(&["rev-list", "--all"]);
        assert!(reached.contains(&one) && reached.contains(&two), "{home:?}");
        assert!(!reached.contains(&secret), "{home:?}");
    }
}

#[test]
fn no_tool_lands_or_renews_a_clearance_when_the_forge_moves_on() {
    let project = Project::new(Home::Forge);
    let alice = &project.alice;
    let (cleared, _) = project.clear("cleared");
    project.propose("open", &["--no-approve"]);
    let gap = project.merge("gap");
    assert_eq!(alice.run(&["watch", "--once", "--land"]).code, 0);
    assert_eq!(alice.ok(&["land"]), json!({"landed": [], "stuck": []}));
    let run = alice.run(&["land", &cleared]);
    assert!(run.err.contains("forge merges its pull request"), "{run:?}");
    assert_eq!(project.main_of(&project.forge), gap);
    let tally = project.team.world.load(&project.forge).tally;
    let changes = tally.proposals().filter_map(|it| tally.ref_change(it.id));
    assert_eq!(changes.count(), 2);
}

#[test]
fn a_forge_branch_that_has_left_the_last_decision_is_no_bypass() {
    let team = Team::with_options(&["alice"], &["--format", "4"]);
    let alice = &team.seats[0];
    team.decide("direct");
    list_main(alice);
    let merger = team.world.seat("merger", team.server.to_str().unwrap());
    merger.commit("gap", "gap");
    merger.git(&["push", "-q", "origin", "HEAD:main"]);
    // After a bypass, this would need `--ratify`.
    let proposal = alice.propose("next");
    assert!(!alice.noted(&["status"]).1.contains("decided"));
    let tally = team.world.load(&team.server).tally;
    assert!(tally.is_for_forge(proposal.parse().unwrap()));
}

#[test]
fn doctor_passes_on_a_server_and_in_a_clone() {
    for home in [Home::Forge, Home::Gate] {
        let project = Project::new(home);
        let Project { team, alice, .. } = &project;
        project.clear("cleared");
        project.merge("gap");
        alice.git(&["checkout", "-q", "main"]);
        alice.git(&["pull", "-q", "--ff-only"]);
        alice.sync();
        alice.ok(&["install"]);
        alice.ok(&["doctor"]);
        if home == Home::Gate {
            let follow = ["fetch", "-q", project.forge.to_str().unwrap(), "main:main"];
            team.world.git(&team.server, &follow);
            let server = alice.at(team.server.clone());
            server.ok(&["install", "--server"]);
            assert_eq!(server.run(&["doctor"]).code, 0);
        }
    }
}

#[test]
fn doctor_reports_a_forge_whose_gate_would_refuse_its_own_merges() {
    let project = Project::new(Home::Forge);
    let hooks = project.forge.join("hooks");
    std::fs::create_dir_all(hooks.join("pre-receive.d")).unwrap();
    let dispatch = "exec ./hooks/pre-receive.d/git-quorum";
    let world = &project.team.world;
    world.script(hooks.join("pre-receive"), dispatch);
    let forge = project.alice.at(project.forge.clone());
    forge.ok(&["install", "--server", "--forge", "gitea"]);
    let run = forge.run(&["doctor"]);
    assert!(run.code != 0, "{run:?}");
    assert!(run.out.contains("pull-request mode"), "{run:?}");

    assert!(run.out.contains("uninstall --server --yes"), "{run:?}");
    forge.ok(&["uninstall", "--server", "--yes"]);
    let after = forge.run(&["doctor", "--json"]);
    assert!(!after.out.contains("own-merges"), "{after:?}");
}
