//! Whether another copy of the ledger shows the same as this clone. Keeps nothing of the other
//! copy.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use git_quorum_audit::checkpoint::{Checkpoint, CheckpointError, RefSetBack};
use git_quorum_audit::dsse::Envelope;
use git_quorum_audit::proof::PROOF_BYTES;
use git_quorum_audit::{LaneComparison, Location, Relation, audit_ref, compare_lanes};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::BrokenSlot;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::reader::read_text;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::{LoadError, read_other_copy};
use schemars::JsonSchema;
use serde::Serialize;

use super::fault_view::{FaultView, first_faults};
use super::json::verify::LaneProblemView;
use crate::answer::Answer;
use crate::error::{Error, Result, path_setting};
use crate::hints;
use crate::list::Bounded;
use crate::session::{Session, check_whole, usual_remote};
use crate::{Code, Context};

/// Which copy to compare with.
#[derive(Debug, Clone)]
pub struct Compare {
    /// A configured remote, the path or address of a repository, or a checkpoint file.
    pub other: String,
    /// The directory from which a relative path starts.
    pub folder: PathBuf,
    /// How many faults the view has.
    pub limit: usize,
}

/// How this clone's copy of the ledger relates to another copy.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Comparison {
    /// The ledger.
    pub ledger: EntryId,
    /// Whether this clone pins the ledger id.
    pub pinned: bool,
    /// The other copy, as the caller named it.
    pub other: String,
    /// How the whole ledger here relates to the other copy.
    pub relation: Relation,
    /// The lanes of all members.
    pub lanes: Vec<LaneComparison>,
    /// Slots that have several decisions, as only both copies together show.
    pub broken: Bounded<BrokenSlot>,
    /// What members did against the rules, as only the other copy, or both together, show.
    pub faults: Bounded<FaultView>,
    /// Lanes of the other copy that do not lead to an entry of their owner.
    pub damaged: Vec<LaneProblemView>,
    /// Protected refs that are at an earlier decision than the checkpoint had seen.
    pub set_back: Vec<RefSetBack>,
    /// The checkpoint. `None` if the other copy is a repository.
    pub checkpoint: Option<CheckpointView>,
}

/// A checkpoint that was compared.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CheckpointView {
    /// The member that signed it. `None` if nobody did.
    pub signed_by: Option<MemberName>,
    /// When it was written, as its author claims.
    pub time: String,
}

impl Comparison {
    /// The result for these lanes, if nothing else was found.
    fn new(session: &Session, request: &Compare, lanes: Vec<LaneComparison>) -> Self {
        Self {
            ledger: session.ledger(),
            pinned: session.pinned,
            other: request.other.clone(),
            relation: Relation::of_lanes(lanes.iter().map(|lane| lane.relation)),
            lanes,
            broken: Bounded::default(),
            faults: Bounded::default(),
            damaged: Vec::new(),
            set_back: Vec::new(),
            checkpoint: None,
        }
    }

    /// Whether the copies contradict each other, or convict a member together.
    fn is_contradiction(&self) -> bool {
        let is_forked = self.relation == Relation::Forked;
        let convicts = !self.broken.shown.is_empty() || !self.faults.shown.is_empty();
        is_forked || convicts || !self.set_back.is_empty()
    }

    /// Whether entries of the other copy are missing here.
    fn lacks_entries(&self) -> bool {
        matches!(self.relation, Relation::Behind | Relation::Mixed)
    }
}

/// Compares this clone's copy of the ledger with another one. Checks every signature of both, and
/// changes nothing here. The result is negative if the copies contradict each other.
pub fn compare(repo: Repo, context: &Context, request: &Compare) -> Result<Answer<Comparison>> {
    check_whole(&repo)?;
    // The caller means first a remote, then a file or a directory, and last an address.
    let mut address = request.other.clone();
    if !repo.remote_exists(&address)?
        && let Ok(path) = request.folder.join(&address).canonicalize()
    {
        if let Some(envelope) = read_envelope(&path)? {
            let session = Session::open_afresh(repo, context, None)?;
            return compare_checkpoint(session, request, &envelope);
        }
        address = path_setting(&path)?;
    }
    let session = Session::open_afresh(repo.with_scratch_objects()?, context, None)?;
    compare_repository(session, request, address)
}

fn compare_repository(
    mut session: Session,
    request: &Compare,
    address: String,
) -> Result<Answer<Comparison>> {
    session.check_complete()?;
    // What this clone knows before it sees the other copy.
    let (tally, dag) = (&session.loaded.tally, session.loaded.tally.dag());
    let ends: Vec<_> = dag.authors().flat_map(|member| dag.tips(member)).collect();
    let known_faults = BTreeSet::from_iter(tally.faults().iter().map(|fault| fault.id));
    let known_broken = BTreeSet::from_iter(tally.broken_slots().map(|slot| slot.id()));
    let ledger = session.ledger();
    let Session { repo, loaded, .. } = &mut session;
    let Some(copy) = read_other_copy(repo, loaded, &address)? else {
        let message = format!(
            "{} has no copy of ledger {}.",
            request.other,
            ledger.short()
        );
        let next = "name a clone of this repository, its server, or one of `git remote`";
        return Err(Error::new(Code::NoLedger, message).hint(next));
    };
    let tally = &loaded.tally;
    if let Some(version) = tally.upgrade_needed() {
        return Err(LoadError::UpgradeNeeded(version).into());
    }
    let lanes = compare_lanes(tally.dag(), &ends, &copy.ends);
    let mut faults = tally.faults();
    let mut broken = tally.broken(&faults);
    faults.retain(|fault| !known_faults.contains(&fault.id));
    broken.retain(|slot| !known_broken.contains(&slot.slot));
    let view = Comparison {
        broken: Bounded::first(broken, request.limit),
        faults: first_faults(&faults, request.limit),
        damaged: copy.problems.iter().map(LaneProblemView::from).collect(),
        ..Comparison::new(&session, request, lanes)
    };
    let is_usual = usual_remote(&session.repo)?.as_ref() == Some(&address);
    let answer = if view.is_contradiction() {
        Answer::no(Code::SplitView, view).next(fetch_from(&address))
    } else if !view.damaged.is_empty() {
        Answer::no(Code::Faults, view).next(hints::ask_operator())
    } else if !view.lacks_entries() {
        Answer::yes(view)
    } else if is_usual {
        Answer::yes(view).next(hints::sync())
    } else {
        Answer::yes(view).next(fetch_from(&address))
    };
    Ok(answer.notes(session.notes))
}

fn compare_checkpoint(
    session: Session,
    request: &Compare,
    envelope: &Envelope,
) -> Result<Answer<Comparison>> {
    session.check_complete()?;
    let tally = &session.loaded.tally;
    let (checkpoint, signed_by) = Checkpoint::open(envelope, tally).map_err(checkpoint_error)?;
    let values = session.protected_values()?;
    let lanes = checkpoint.compare_lanes(tally.dag());
    let set_back = checkpoint.refs_set_back(tally, |name| {
        let value = values.get(name).copied();
        audit_ref(tally, name, Location::Here, value)?.decision
    });
    let view = Comparison {
        set_back,
        checkpoint: Some(CheckpointView {
            signed_by,
            time: checkpoint.time,
        }),
        ..Comparison::new(&session, request, lanes)
    };
    let answer = if view.is_contradiction() {
        Answer::no(Code::SplitView, view).next(hints::ask_operator())
    } else if view.lacks_entries() {
        Answer::yes(view).next(hints::sync())
    } else {
        Answer::yes(view)
    };
    Ok(answer.notes(session.notes))
}

fn checkpoint_error(error: CheckpointError) -> Error {
    let message = format!("Nothing was compared: {error}.");
    match error {
        CheckpointError::OtherLedger(_) => Error::new(Code::OtherLedger, message),
        // The charter that lists the key can be newer than this clone.
        CheckpointError::UnknownKey(_) => Error::new(Code::BadProof, message).hint(hints::sync()),
        CheckpointError::Form(_) | CheckpointError::BadSignature(_) => {
            Error::new(Code::BadProof, message).hint(hints::distrust_file())
        }
    }
}

/// Reads an envelope. Returns `None` for what Git can read: a directory, a bundle, and the file
/// that a linked worktree has instead of a directory.
fn read_envelope(path: &Path) -> Result<Option<Envelope>> {
    if !path.is_file() {
        return Ok(None);
    }
    match read_text(path, PROOF_BYTES) {
        Ok(text) if text.starts_with("# v") || text.starts_with("gitdir:") => Ok(None),
        Ok(text) => match serde_json::from_str(&text) {
            Ok(envelope) => Ok(Some(envelope)),
            Err(error) => {
                let message = format!("{} is not a checkpoint: {error}.", path.display());
                Err(Error::new(Code::BadProof, message).hint(hints::distrust_file()))
            }
        },
        Err(error) if error.is_io() => Err(Error::input(error, Code::Io)),
        Err(_) => Ok(None),
    }
}

fn fetch_from(remote: &str) -> Hint {
    Hint::after(
        "to get the entries of that copy",
        format!("git quorum faults --remote {}", shell_word(remote)),
    )
}
