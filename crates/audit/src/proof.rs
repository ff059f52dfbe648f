//! Makes and checks proofs of faults (`ledger-spec/faults.md`). A proof is a Git bundle with the
//! entries that convict a member, all their ancestors, and nothing else. The checker computes the
//! fault from these entries and believes nothing else in the file. Does not know where a proof is
//! stored or how it is printed.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::consensus::{Fault, Tally};
use git_quorum_core::id::{EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{ParsedEntry, Reject, parse};
use git_quorum_repository::repo::{Bundle, BundleError, Objects, RepoError, commit_id};

/// The ref of the genesis in a proof. The entries that convict have refs named `1` and `2` beside
/// it.
const GENESIS: &str = "refs/quorum-proof/genesis";
/// The prefix of all refs in a proof.
const PREFIX: &str = "refs/quorum-proof/";

/// The largest size of a proof, in bytes. The checker refuses larger files.
pub const PROOF_BYTES: usize = 1 << 27;
/// The memory limit for the table of ancestors while a proof is checked, in bytes.
///
/// For entries of honest members the table is smaller than the entries. Small entries that join
/// many forks can need a thousand times their own size. Making a proof has no such limit, because
/// its entries were judged before.
pub const CHECK_MEMORY: usize = 1 << 29;

/// Why a file proves nothing, or why no proof was made.
#[derive(Debug, thiserror::Error)]
pub enum ProofError {
    /// The file is not a bundle in the form of a proof.
    #[error("this is not a proof: {0}")]
    Bundle(#[from] BundleError),
    /// The proof exceeds the size limit.
    #[error("a proof has at most {PROOF_BYTES} bytes")]
    TooLarge,
    /// Checking the proof would exceed the memory limit.
    #[error(
        "checking this file would take more than {0} bytes of memory, because its entries join many forks"
    )]
    TooMuchMemory(usize),
    /// The bundle does not have exactly the refs of a proof.
    #[error(
        "this is not a proof: its refs are not {GENESIS} and {PREFIX}1, or these and {PREFIX}2"
    )]
    Refs,
    /// A ref leads to an object that the bundle does not hold.
    #[error("this is not a proof: it does not hold {0}")]
    Missing(String),
    /// The bundle holds a commit that is not an entry of its ledger.
    #[error("this is not a proof: commit {oid} is not an entry of the ledger: {reject}")]
    NoEntry {
        /// The commit.
        oid: Oid,
        /// Why the commit is not an entry.
        reject: Reject,
    },
    /// The bundle holds a commit that is neither an entry that convicts nor an ancestor.
    #[error("this is not a proof: none of its entries needs commit {0}")]
    Extra(Oid),
    /// The ledger decided to use a format version that this program does not know.
    #[error(
        "the ledger has moved on to format version {0}: this git-quorum cannot read it, and gives no verdict"
    )]
    UpgradeNeeded(u64),
    /// The entries convict nobody.
    #[error("nothing is proved: the entries are well formed, but they convict nobody")]
    Nothing,
    /// The repository could not be read.
    #[error(transparent)]
    Repo(#[from] RepoError),
}

/// The content of a checked proof.
#[derive(Debug)]
pub struct Proof {
    /// The entries of the proof and their verdicts.
    pub tally: Tally,
    /// The faults that the votes in the proof establish. Holds at least one.
    pub faults: Vec<Fault>,
}

/// Makes a proof of this fault, and returns its bytes. Checks the proof as a stranger does, but
/// without the memory limit.
pub fn prove(tally: &Tally, objects: &Objects, fault: &Fault) -> Result<Vec<u8>, ProofError> {
    let dag = tally.dag();
    let genesis = match dag.find(dag.ledger()) {
        Some(index) => dag.entry(index).oid,
        None => return Err(ProofError::Missing("the genesis".to_owned())),
    };
    let mut refs = Vec::new();
    for vote in &fault.votes {
        if refs.iter().all(|(_, commit)| *commit != vote.commit) {
            refs.push((format!("{PREFIX}{}", refs.len() + 1), vote.commit));
        }
    }
    refs.push((GENESIS.to_owned(), genesis));
    let commits = with_ancestors(refs.iter().map(|(_, commit)| *commit).collect(), |oid| {
        Ok(objects.parents(oid)?)
    })?;
    let bytes = objects.repo().bundle(
        &refs,
        commits.into_iter().chain([genesis.format().empty_tree()]),
    )?;
    let convicts = check_within(&bytes, usize::MAX)?
        .faults
        .iter()
        .any(|found| found.id == fault.id);
    if convicts {
        Ok(bytes)
    } else {
        Err(ProofError::Nothing)
    }
}

/// Returns these commits and all their ancestors.
fn with_ancestors(
    mut pending: Vec<Oid>,
    parents: impl Fn(Oid) -> Result<Vec<Oid>, ProofError>,
) -> Result<BTreeSet<Oid>, ProofError> {
    let mut found = BTreeSet::new();
    while let Some(oid) = pending.pop() {
        if found.insert(oid) {
            pending.extend(parents(oid)?);
        }
    }
    Ok(found)
}

/// Checks a proof and returns what it shows. The error says why the file proves nothing.
pub fn check(bytes: &[u8]) -> Result<Proof, ProofError> {
    check_within(bytes, CHECK_MEMORY)
}

/// Checks a proof with another memory limit than [`CHECK_MEMORY`].
pub fn check_within(bytes: &[u8], memory: usize) -> Result<Proof, ProofError> {
    if bytes.len() > PROOF_BYTES {
        return Err(ProofError::TooLarge);
    }
    let Bundle {
        format,
        mut refs,
        commits,
    } = Bundle::read(bytes)?;
    let genesis = refs.remove(GENESIS).ok_or(ProofError::Refs)?;
    let names: Vec<_> = refs
        .keys()
        .map(|name| name.strip_prefix(PREFIX).unwrap_or_default())
        .collect();
    if names != ["1"] && names != ["1", "2"] {
        return Err(ProofError::Refs);
    }
    let entries = parse_all(commits, format)?;
    let tips = refs.values().copied().chain([genesis]).collect();
    let needed = with_ancestors(tips, |oid| match entries.get(&oid) {
        Some(entry) => Ok(entry.parents.clone()),
        None => Err(ProofError::Missing(format!("commit {oid}"))),
    })?;
    if let Some(extra) = entries.keys().find(|oid| !needed.contains(oid)) {
        return Err(ProofError::Extra(*extra));
    }
    let tally = judge(genesis, entries, memory)?;
    if let Some(version) = tally.upgrade_needed() {
        return Err(ProofError::UpgradeNeeded(version));
    }
    let named: BTreeSet<EntryId> = refs
        .values()
        .filter_map(|oid| Some(tally.dag().entry(tally.dag().find_oid(*oid)?).id))
        .collect();
    let faults = tally.faults_in(&named);
    if faults.is_empty() {
        Err(ProofError::Nothing)
    } else {
        Ok(Proof { tally, faults })
    }
}

/// Parses these commits as entries, and returns them by commit id.
fn parse_all(
    commits: Vec<Vec<u8>>,
    format: ObjectFormat,
) -> Result<BTreeMap<Oid, ParsedEntry>, ProofError> {
    let mut entries = BTreeMap::new();
    for raw in commits {
        let oid = commit_id(&raw, format)?;
        let entry = parse(&raw).map_err(|reject| ProofError::NoEntry { oid, reject })?;
        entries.insert(oid, entry);
    }
    Ok(entries)
}

/// Returns the tally of these entries. Adds each one after its parents, with every check.
fn judge(
    genesis: Oid,
    mut entries: BTreeMap<Oid, ParsedEntry>,
    memory: usize,
) -> Result<Tally, ProofError> {
    let first = entries
        .remove(&genesis)
        .ok_or_else(|| ProofError::Missing("the genesis".to_owned()))?;
    let mut tally = Tally::found(first, genesis).map_err(|reject| ProofError::NoEntry {
        oid: genesis,
        reject,
    })?;
    let mut children: BTreeMap<Oid, Vec<Oid>> = BTreeMap::new();
    // For each entry, the number of its parents that are not in the tally yet.
    let mut pending_parents: BTreeMap<Oid, usize> = BTreeMap::new();
    let mut ready = Vec::new();
    for (oid, entry) in &entries {
        let parents: BTreeSet<_> = entry
            .parents
            .iter()
            .filter(|parent| **parent != genesis)
            .collect();
        if parents.is_empty() {
            ready.push(*oid);
        }
        pending_parents.insert(*oid, parents.len());
        for parent in parents {
            children.entry(*parent).or_default().push(*oid);
        }
    }
    while let Some(oid) = ready.pop() {
        let Some(entry) = entries.remove(&oid) else {
            continue;
        };
        if let Err(reject) = tally.insert(entry, oid) {
            return Err(ProofError::NoEntry { oid, reject });
        }
        if tally.dag().ancestry_cost() > memory {
            return Err(ProofError::TooMuchMemory(memory));
        }
        for child in children.remove(&oid).into_iter().flatten() {
            let Some(count) = pending_parents.get_mut(&child) else {
                continue;
            };
            *count = count.saturating_sub(1);
            if *count == 0 {
                ready.push(child);
            }
        }
    }
    Ok(tally)
}
