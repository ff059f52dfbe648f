//! Which refs of the ledger a panel publishes on the forge (`ledger-spec/steps.md`, "Published
//! ledgers").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LaneRef;
use git_quorum_repository::repo::RefPush;
use git_quorum_repository::store::{Loaded, picked_versions};
use git_quorum_team::Result;
use git_quorum_team::changes::attention::{need_of_change, owner_of};
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::session::machines::Machine;
use git_quorum_team::session::published::{Geneses, landed_ref};
use git_quorum_team::session::{Session, usual_remote};

use super::lacking::{commit_of, is_undecided};

/// What the forge should have of one ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LedgerCopy {
    pub ledger: EntryId,
    /// The refs, by their names on the forge.
    pub refs: BTreeMap<String, Oid>,
}

/// What the forge should have of a ledger, and of the ledgers that it continues. The latest comes
/// first. It is empty if nothing is published.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Publication(pub Vec<LedgerCopy>);

impl Publication {
    /// Adds the commit that landed last.
    pub(super) fn add_landed(&mut self, commit: Oid) {
        if let Some(latest) = self.0.first_mut() {
            latest.refs.insert(landed_ref(latest.ledger), commit);
        }
    }
}

/// What one visit publishes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Offer {
    pub publication: Publication,
    pub selection: Selection,
    /// If not, the visit only compares.
    pub may_push: bool,
}

/// The proposals whose commits a push may bring.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Selection {
    Except(BTreeSet<EntryId>),
    Only(BTreeSet<EntryId>),
    /// Only this one, under `proposal/` in place of its link in `kept/`.
    Unlinked(EntryId),
}

impl Selection {
    pub(crate) fn allows(&self, proposal: EntryId) -> bool {
        match self {
            Self::Except(ids) => !ids.contains(&proposal),
            Self::Only(ids) => ids.contains(&proposal),
            Self::Unlinked(id) => *id == proposal,
        }
    }
}

/// What a forge lacks of an [`Offer`].
#[derive(Default)]
pub(crate) struct Updates {
    pub refs: Vec<RefPush>,
    /// The proposals whose commits these updates bring.
    pub proposals: BTreeSet<EntryId>,
    /// Whether a ref was left out, for example after a failed fetch. The next visit tries again.
    pub is_partial: bool,
}

/// Works out the [`Publication`] of a panel whenever its ledger has changed.
#[derive(Default)]
pub(crate) struct Publisher {
    publication: Publication,
    /// The refs of the ledger on which `publication` rests.
    tips: BTreeMap<String, Oid>,
    /// Whether the ledger had a rewrite when the earlier ledgers were read. `None` before that.
    had_rewrite: Option<bool>,
}

impl Publisher {
    pub(crate) fn publication(&self) -> &Publication {
        &self.publication
    }

    pub(crate) fn update(&mut self, session: &Session) -> Result<()> {
        let loaded = &session.loaded;
        if self.tips == loaded.tips {
            return Ok(());
        }
        let has_rewrite = has_rewrite(&loaded.tally);
        let latest = LedgerCopy {
            ledger: session.ledger(),
            refs: present_refs(session)?,
        };
        self.tips = loaded.tips.clone();
        // Earlier ledgers are read-only, and take long to read.
        if self.had_rewrite == Some(has_rewrite)
            && let Some(first) = self.publication.0.first_mut()
        {
            *first = latest;
            return Ok(());
        }
        // An earlier ledger that cannot be read must not keep this one from the forge.
        self.publication = Publication(vec![latest]);
        let earlier = earlier_copies(session, has_rewrite)?;
        self.publication.0.extend(earlier);
        self.had_rewrite = Some(has_rewrite);
        Ok(())
    }
}

/// Returns the refs of the present ledger, with the commits that others must read.
pub(super) fn present_refs(session: &Session) -> Result<BTreeMap<String, Oid>> {
    let mut refs = refs_to_publish(&session.loaded, false)?;
    let tally = &session.loaded.tally;
    if has_machines(tally, tally.charter_in_force()) {
        refs.extend(proposals_for_machines(&session.loaded));
    } else {
        refs.extend(proposals_for_owners(session)?);
    }
    Ok(refs)
}

/// Returns the refs of the undecided commits that the gate has, whichever machine proposed them.
fn proposals_for_machines(loaded: &Loaded) -> BTreeMap<String, Oid> {
    let tally = &loaded.tally;
    let mut refs = BTreeMap::new();
    for (name, &commit) in &loaded.tips {
        if let Some((_, digits)) = name.rsplit_once("/proposal/")
            && let Ok(id) = digits.parse()
            && commit_of(tally, id) == Some(commit)
            && is_undecided(tally, id)
            && is_for_machines(tally, id)
        {
            refs.insert(loaded.refs.proposal(id), commit);
        }
    }
    refs
}

/// Returns whether other machines get the commit of a proposal before anybody has reviewed it. The
/// author of a local change from the time of a single panel has not agreed to that.
pub(super) fn is_for_machines(tally: &Tally, id: EntryId) -> bool {
    has_machines(tally, tally.charter_in_force())
        && tally.proposal(id).is_some_and(|proposal| {
            has_machines(tally, proposal.charter) || tally.named_request(id).is_some()
        })
}

fn has_machines(tally: &Tally, charter: EntryId) -> bool {
    let node = tally.dag().charter(charter);
    node.is_some_and(|it| !Machine::all_in(&it.charter).is_empty())
}

/// Returns the refs of the proposed commits that an owner must read, perhaps on another machine.
fn proposals_for_owners(session: &Session) -> Result<BTreeMap<String, Oid>> {
    let mut refs = BTreeMap::new();
    let Some(owner) = owner_of(session.charter()?.1) else {
        return Ok(refs);
    };
    let loaded = &session.loaded;
    for view in session.open_proposals(usize::MAX)?.shown {
        if !may_be_public(&view) || need_of_change(session, owner, &view)?.is_none() {
            continue;
        }
        for id in [view.change_id, view.id] {
            if let Some(commit) = loaded.tally.ref_change(id).and_then(|change| change.to)
                && loaded.objects().contains(commit)?
            {
                refs.insert(loaded.refs.proposal(id), commit);
            }
        }
    }
    Ok(refs)
}

/// Returns whether the forge has the content of a change already, or all reviewers accept it. Any
/// other change may hold a secret.
fn may_be_public(view: &ProposalView) -> bool {
    let is_from_forge = view.status.request.as_ref().is_some_and(|it| !it.is_local);
    is_from_forge || (view.approvals.len() >= view.quorum && view.status.objections.is_empty())
}

/// Fetches the earlier ledgers from the home, because a panel's clone follows only the latest.
fn earlier_copies(session: &Session, mut is_rewritten_later: bool) -> Result<Vec<LedgerCopy>> {
    let repo = &session.repo;
    let (Some(succession), Some(home)) = (session.succession()?, usual_remote(repo)?) else {
        return Ok(Vec::new());
    };
    let geneses = Geneses::find(repo, Some(&home))?;
    let mut copies = Vec::new();
    for loaded in geneses.fetch(repo, &home, succession.ledger)?.ledgers {
        copies.push(LedgerCopy {
            ledger: loaded.tally.dag().ledger(),
            refs: refs_to_publish(&loaded, is_rewritten_later)?,
        });
        is_rewritten_later |= has_rewrite(&loaded.tally);
    }
    Ok(copies)
}

/// Returns the refs of one ledger: its genesis, the lanes as its home has them, and the commits that
/// reviewers read for its decisions. No ref reaches a commit that nobody has decided.
fn refs_to_publish(loaded: &Loaded, is_rewritten_later: bool) -> Result<BTreeMap<String, Oid>> {
    let tally = &loaded.tally;
    // `kept/` never loses a commit, so it would bring back what a rewrite has removed. But without
    // it, no merge of a forge could be verified.
    let publishes_kept =
        ever_had_forge_branch(tally) || !(is_rewritten_later || has_rewrite(tally));
    let mut published = BTreeMap::new();
    for (name, value) in &loaded.tips {
        let name = match loaded.refs.read(name) {
            Some(LaneRef::Genesis) => name.clone(),
            Some(LaneRef::Remote(_, member)) => loaded.refs.admitted_from(name, &member),
            // This clone has checked its own `kept/` refs. The home's can hold anything.
            Some(LaneRef::Kept(_)) if publishes_kept => name.clone(),
            _ => continue,
        };
        published.insert(name, *value);
    }
    if !publishes_kept && !is_rewritten_later {
        for first in picked_since_rewrite(tally) {
            if let Some(commit) = tally.ref_change(first).and_then(|change| change.to)
                && loaded.objects().contains(commit)?
            {
                published.insert(loaded.refs.proposal(first), commit);
            }
        }
    }
    Ok(published)
}

/// Earlier periods count too, because an audit still walks them.
pub(super) fn ever_had_forge_branch(tally: &Tally) -> bool {
    let mut charters = tally.dag().lineage(tally.charter_in_force());
    charters.any(|(_, node)| !node.charter.forge().branches.is_empty())
}

fn has_rewrite(tally: &Tally) -> bool {
    let mut decisions = decisions_by_ref(tally).into_iter().flatten();
    decisions.any(|id| is_rewrite(tally, id))
}

/// Returns the first versions that were cherry-picked since the last rewrite of their ref.
fn picked_since_rewrite(tally: &Tally) -> Vec<EntryId> {
    let mut firsts = Vec::new();
    for decisions in decisions_by_ref(tally) {
        for id in decisions.iter().take_while(|id| !is_rewrite(tally, **id)) {
            firsts.extend(picked_versions(tally, *id));
        }
    }
    firsts
}

/// Returns the decisions about each protected ref, the last one first.
fn decisions_by_ref(tally: &Tally) -> Vec<Vec<EntryId>> {
    let mut chains = Vec::new();
    for name in tally.proposed_refs() {
        let decisions = tally.decisions_back(&Subject::Ref(name.clone()));
        chains.push(decisions.into_iter().flatten().map(|it| it.id).collect());
    }
    chains
}

fn is_rewrite(tally: &Tally, id: EntryId) -> bool {
    tally.ref_change(id).is_some_and(|change| change.rewrite)
}
