//! Makes and checks a proof of every fault of every scene, from repositories that store objects in
//! different ways.

use std::process::Command;

use git_quorum_audit::proof::{Proof, ProofError, check, prove};
use git_quorum_core::id::{EntryId, ObjectFormat, Oid};
use git_quorum_repository::repo::{Environment, Objects, Repo};
use testutils::lab::*;
use testutils::test_dir::TestDir;

use crate::faults::kinds::broken_scenes;

/// A bare repository that holds the entries of a ledger.
pub struct Shelf {
    _dir: TestDir,
    pub repo: Repo,
    pub objects: Objects,
}

impl Shelf {
    pub fn of(labs: &[&Lab]) -> Shelf {
        let dir = TestDir::new();
        let mut env = Environment::scrubbed(std::env::vars_os());
        std::fs::write(dir.path().join("gitconfig"), "").unwrap();
        env.set("GIT_CONFIG_GLOBAL", dir.path().join("gitconfig"));
        env.set("GIT_CONFIG_NOSYSTEM", "1");
        env.set("HOME", dir.path());
        let bare = dir.path().join("r");
        let init = Command::new("git")
            .env_remove("GIT_DIR")
            .args(["init", "-q", "--bare", "--object-format=sha1"])
            .arg(&bare)
            .status();
        assert!(init.unwrap().success());
        let repo = Repo::open_with(&bare, env).unwrap();
        let objects = repo.objects().unwrap();
        for made in labs.iter().flat_map(|lab| &lab.made) {
            assert_eq!(objects.write_commit(&made.raw).unwrap(), made.oid);
        }
        Shelf {
            _dir: dir,
            repo,
            objects,
        }
    }

    /// Makes a bundle of these refs and commits, with the empty tree.
    pub fn bundle(&self, refs: &[(&str, Oid)], commits: &[Oid]) -> Vec<u8> {
        let refs: Vec<_> = refs
            .iter()
            .map(|(name, oid)| (format!("refs/quorum-proof/{name}"), *oid))
            .collect();
        self.repo
            .bundle(
                &refs,
                commits
                    .iter()
                    .copied()
                    .chain([ObjectFormat::Sha1.empty_tree()]),
            )
            .unwrap()
    }
}

pub fn oid(lab: &Lab, id: EntryId) -> Oid {
    lab.made.iter().find(|made| made.id == id).unwrap().oid
}

/// Returns the convicted member and the fault, or why the file proves nothing.
pub fn verdict(bytes: &[u8]) -> Result<Vec<String>, ProofError> {
    let Proof { faults, .. } = check(bytes)?;
    assert!(!faults.is_empty());
    Ok(faults
        .iter()
        .map(|fault| format!("{} {}", fault.member, fault.id))
        .collect())
}

#[test]
fn every_fault_of_every_scene_is_proved_to_a_stranger() {
    for lab in broken_scenes() {
        let shelf = Shelf::of(&[&lab]);
        for fault in lab.tally.faults() {
            let proof = prove(&lab.tally, &shelf.objects, &fault).unwrap();
            assert!(
                verdict(&proof)
                    .unwrap()
                    .contains(&format!("{} {}", fault.member, fault.id))
            );
            let again = prove(&lab.tally, &shelf.objects, &fault).unwrap();
            assert!(again == proof, "a proof must have the same bytes each time");
            let Proof { tally, .. } = check(&proof).unwrap();
            assert_eq!(tally.dag().ledger(), lab.ledger);
            assert!(tally.dag().entries().len() <= lab.made.len());
        }
    }
}

/// A long history needs neither a deep stack nor much time.
#[test]
#[ignore = "takes long"]
fn a_fault_after_a_long_history_can_be_proved() {
    let mut lab = Lab::new(&["a", "b", "c", "d"]);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    for _ in 0..1500 {
        lab.say("b", vec![]);
    }
    lab.say("d", vec![prevote(p, 0)]);
    let shelf = Shelf::of(&[&lab]);
    let fault = lab.tally.faults().remove(0);
    let proof = prove(&lab.tally, &shelf.objects, &fault).unwrap();
    assert_eq!(check(&proof).unwrap().tally.dag().entries().len(), 1503);
}
