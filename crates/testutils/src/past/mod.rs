//! A team with a long past, and its daily commands. Tests count the work of these commands, and
//! `bench/ledgers/flat.rs` times them.
//!
//! Each ten decisions come with a rejection that nobody withdraws, a comment, a withdrawal, a
//! revision, a renewal, and a batch of three changes. Every decision has two checks.

mod story;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum_core::ledger::limits::RENEWAL_DISTANCE;
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use git_quorum_repository::store::{Trust, find_ledgers, load};

pub use self::story::Story;
use crate::fixtures::solo::REVIEWER;
use crate::formats::Formats;
use crate::lab::name;
use crate::world::{Seat, World};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];
const MAIN: &str = "refs/heads/main";

/// The kind of charter.
#[derive(Debug, Clone, Copy)]
pub enum Shape {
    Format2,
    /// It merges lines, as a new team's does.
    Format3,
    /// It also has linear history, as a panel's does.
    Linear,
    /// Format 5. Each ten decisions also leave two stacks behind: one on the rejected change, and one
    /// on the withdrawn change.
    AbandonedStacks,
}

/// Four members in one clone, and their gated server.
pub struct OldTeam {
    pub server: PathBuf,
    pub seats: [Seat; 4],
    pub refs: LedgerRefs,
}

/// Runs a command line as a member, and returns its standard output. The first argument names it.
pub type Runner<'a> = &'a mut dyn FnMut(&'static str, &Seat, &str) -> String;

impl OldTeam {
    /// Copies the repository of a [`Story`]. The clone still has a ref for each proposal.
    pub fn after(story: &Path) -> OldTeam {
        let world = new_world();
        let repo = world.open(story);
        let ledger = find_ledgers(&repo).unwrap()[0];
        let loaded = load(&repo, ledger, Trust::Cache).unwrap();
        let home = Seat {
            world: world.clone(),
            dir: world.path(""),
            state: world.path("state"),
            env: Vec::new(),
        };
        home.works(&format!(
            "cp -R '{}' server.git && mkdir clone && cp -R server.git clone/.git",
            story.display()
        ));

        let server = world.path("server.git");
        let tally = &loaded.tally;
        let holds_losers = tally.dag().version(ledger).lets_anybody_renew;
        let mut deletions = String::new();
        for name in loaded.tips.keys() {
            if let Some(LaneRef::Proposal(id)) = loaded.refs.read(name)
                && !(holds_losers
                    && tally.is_unsettled(id)
                    && tally.decisions_since(id) <= RENEWAL_DISTANCE)
            {
                deletions += &format!("delete {name}\n");
            }
        }
        world.git_with(&server, &["update-ref", "--stdin"], deletions.as_bytes());
        home.at(server.clone())
            .works("git quorum install --server --auto-land");

        let clone = home.at(world.path("clone"));
        clone.git(&["config", "core.bare", "false"]);
        clone.git(&["config", "quorum.ledger", &ledger.to_string()]);
        clone.git(&[
            "remote",
            "add",
            "--fetch",
            "origin",
            server.to_str().unwrap(),
        ]);
        clone.git(&["checkout", "--quiet", "--force", "--detach"]);
        clone.git(&["config", "quorum.member", MEMBERS[0]]);
        let seats = MEMBERS.map(|member| {
            let key = world.key(member);
            clone
                .with("GIT_QUORUM_MEMBER", member)
                .with("GIT_QUORUM_KEY", key.to_str().unwrap())
        });
        OldTeam {
            server,
            seats,
            refs: loaded.refs,
        }
    }

    /// Takes a change from its commit to its landing. The daily commands go through `run`.
    pub fn land_a_change(&self, run: Runner<'_>) {
        let [alice, bob, carol, dave] = &self.seats;
        run("status", alice, "git quorum status");
        run("next", alice, "git quorum next");
        run("sync", alice, "git quorum sync");
        run("log -n 20", alice, "git quorum log -n 20");
        let commit = alice.commit("daily", &alice.git(&["rev-parse", "HEAD"]));
        let proposed = run("propose", alice, "git quorum propose --onto main --json");
        let envelope: serde_json::Value = serde_json::from_str(&proposed).unwrap();
        let id = crate::world::id(&envelope["data"]);
        run("show", bob, &format!("git quorum show {id}"));
        run("approve", bob, &format!("git quorum approve {id} -m Fine."));
        carol.works(&format!("git quorum approve {id} -m Fine. --local"));
        let lane = self.refs.lane(&name("carol"));
        run(
            "a push through the gate",
            carol,
            &format!("git push --quiet origin {lane}"),
        );
        for tester in [bob, carol] {
            tester.works(&format!("git quorum check {id} tests --pass"));
        }
        for voter in [dave, bob, carol] {
            voter.works("git quorum sync");
        }
        run(
            "a tick that decides and lands",
            dave,
            "git quorum watch --once --land",
        );
        assert_eq!(alice.world.git(&self.server, &["rev-parse", MAIN]), commit);
    }

    /// Lets a panel of Bob, Carol and Dave review and land a change. Its whole life goes through `run`.
    pub fn land_under_a_panel(&self, run: Runner<'_>) {
        let [alice, bob, carol, _] = &self.seats;
        let world = &alice.world;
        let mut settings = "clone = 'clone'\n".to_owned();
        for name in &MEMBERS[1..] {
            let key = world.key(name);
            settings += &format!("[reviewers.{name}]\nkey = {key:?}\ncommand = 'sh review.sh'\n");
        }
        std::fs::write(world.path("panel.toml"), settings).unwrap();
        world.script("review.sh", REVIEWER);

        let commit = alice.commit("daily", &alice.git(&["rev-parse", "HEAD"]));
        let id = crate::world::id(&alice.ok(&["propose", "--onto", "main"]));
        for tester in [bob, carol] {
            tester.works(&format!("git quorum check {id} tests --pass"));
        }
        let line = format!(
            "git-quorum serve --unconfined ../panel.toml & \
             git quorum wait {id} --timeout 300 2>/dev/null; kill $!; wait"
        );
        run("a panel starts and lands a change", alice, &line);
        assert_eq!(world.git(&self.server, &["rev-parse", MAIN]), commit);
    }
}

/// The story is written with libgit2, in Git's classic formats.
fn new_world() -> Arc<World> {
    World::in_formats(Formats::SHA1_FILES)
}
