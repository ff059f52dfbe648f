//! A forge with a published ledger, and its clones.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum::id::Oid;
use git_quorum::ledger::{LedgerRefs, Receipt, Verdict};
use serde_json::Value;

use crate::forge_lab::{ForgeLab, HONEST, LIAR, OWNER, files, revocation, tip};
use crate::formats::Formats;
use crate::lab::review;
use crate::world::{Seat, World, assert_clean};

pub struct Scene {
    pub world: Arc<World>,
    /// The forge's repository.
    pub server: PathBuf,
    pub forge: ForgeLab,
}

impl Scene {
    pub fn new() -> Self {
        Self::of(ForgeLab::new())
    }

    pub fn of(forge: ForgeLab) -> Self {
        // The builder writes its objects and refs by hand.
        let world = World::in_formats(Formats::SHA1_FILES);
        let server = world.server("forge.git");
        Self {
            world,
            server,
            forge,
        }
    }

    /// Brings the forge's repository up to date.
    pub fn publish(&self) {
        publish(&self.forge, &self.server);
    }

    /// Publishes, and clones as Git does over a network, without the ledger.
    pub fn clone_as(&self, name: &str) -> Seat {
        self.publish();
        let url = format!("file://{}", self.server.display());
        self.world.seat(name, &url)
    }

    /// Returns a clone that has fetched the ledger with Git alone, and pins it.
    pub fn auditor(&self) -> Seat {
        let seat = self.clone_as("auditor");
        self.fetch(&seat);
        let ledger = self.forge.lab.ledger.to_string();
        seat.git(&["config", "quorum.ledger", &ledger]);
        seat
    }

    /// Publishes, and fetches the ledger and the branch with Git.
    pub fn fetch(&self, seat: &Seat) {
        self.publish();
        seat.git(&["fetch", "-q", "origin", "+refs/quorum/*:refs/quorum/*"]);
        seat.git(&["fetch", "-q", "origin"]);
    }

    /// Returns the clone of a member.
    pub fn member(&self, name: &str) -> Seat {
        let seat = self.clone_as(name);
        seat.join(name);
        seat
    }

    pub fn owner(&self) -> Seat {
        self.member(OWNER)
    }

    /// Clears a request that adds a file, squashes it, and records the merge.
    pub fn merge(&mut self, file: &str) -> Receipt {
        merge(&mut self.forge, file)
    }

    /// Pushes a commit that adds a file. The voters see it.
    pub fn push(&mut self, file: &str) -> String {
        let commit = self.forge.push(&[(file, "pushed\n")]);
        self.forge.sign(&HONEST, tip(commit));
        commit.to_string()
    }
}

pub fn merge(forge: &mut ForgeLab, file: &str) -> Receipt {
    let request = forge.cleared(&[(file, "merged\n")]);
    let receipt = forge.squash(&request);
    forge.record(receipt);
    receipt
}

/// Writes a ledger into a repository, with a ref for each proposed commit.
pub fn publish(forge: &ForgeLab, git_dir: &Path) {
    forge.write_to(git_dir);
    let tally = &forge.lab.tally;
    let refs = LedgerRefs::of(forge.lab.ledger);
    for proposal in tally.proposals() {
        if let Some(commit) = tally.ref_change(proposal.id).and_then(|it| it.to) {
            files::write_ref(git_dir, &refs.proposal(proposal.id), commit);
        }
    }
}

/// Adds a direct push, a merge over an objection, a merge before the clearance, and a push with a
/// false receipt. Returns these commits.
pub fn add_four_gaps(forge: &mut ForgeLab) -> [Oid; 4] {
    let pushed = forge.push(&[("pushed", "1\n")]);

    let rejected = forge.cleared(&[("rejected", "1\n")]);
    forge.say("bob", vec![review(rejected.id, Verdict::Reject)]);
    forge.sign(&HONEST, revocation(rejected.id, forge.main));
    let over_objection = forge.squash(&rejected);
    forge.sign(&HONEST, over_objection);

    let hasty = forge.open(&[("hasty", "1\n")]);
    let too_early = forge.squash(&hasty);
    forge.clear(&hasty);
    forge.record(too_early);

    let other = forge.cleared(&[("harmless", "1\n")]);
    let falsely = forge.merge_as(&other, &[("harmful", "1\n")]);
    forge.sign(&[LIAR], falsely);
    [pushed, over_objection.after, too_early.after, falsely.after]
}

/// Returns the audit report in a format. The lines of a table end as those of the other formats do.
pub fn report(seat: &Seat, format: &str) -> String {
    let mut command = seat
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
    let output = command
        .args(["audit", "--format", format])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let text = text.replace("\r\n", "\n");
    assert_clean(&text);
    text
}

/// Returns one field of each item that a bounded list shows.
pub fn column<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    let items = list["shown"].as_array().unwrap().iter();
    items.map(|item| item[field].as_str().unwrap()).collect()
}

/// Runs a `verify` that must fail, and returns the result of the branch.
pub fn failing(seat: &Seat, args: &[&str]) -> Value {
    let args = [&["verify"], args].concat();
    seat.no(7, "VERIFICATION_FAILED", &args)["data"]["forge_branches"][0].take()
}

/// Runs a `verify` that must pass, and returns the result of the branch.
pub fn passing(seat: &Seat, args: &[&str]) -> Value {
    seat.ok(&[&["verify"], args].concat())["forge_branches"][0].take()
}
