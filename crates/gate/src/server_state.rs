//! What a push is judged against on a server: the ledger with the push's entries, the values of
//! refs, and where symbolic refs lead.
//!
//! Refuses whatever cannot be read or checked. Knows nothing of the rules.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZero;
use std::str::FromStr;

use git_quorum_core::charter::{Charter, RefPattern};
use git_quorum_core::consensus::{Admission, Slot, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{EntryIndex, LaneRef, LedgerRefs, RefProposal};
use git_quorum_repository::failpoint;
use git_quorum_repository::repo::{CheckedOut, ObjectKind, Objects, Repo, RepoError, Target};
use git_quorum_repository::store::{
    BindingError, Budget, KeptChain, LaneProblem, LoadError, Loaded, Refreshed, Trust,
    charter_in_force, check_binding_within, keeper_of, load_from_genesis, load_from_tips,
};

use super::checked_proposals::{CheckFailure, CheckedProposals};
use super::commands::{Push, PushedRef};
use super::handover::{Moves, Outcome};
use super::kept::{self, KeptFindings};
use super::links::Links;
use super::names::{MAKE_OWN, counterparts, delete_link};
use super::ordinary::held_branches;
use super::ref_values::RefValues;
use super::refusal::{Refusal, RefusalCode, unreadable};
use super::scene::{Scene, broken_slots};
use super::settings::{FOUNDED_KEY, LEDGER_KEY, MAX_PUSH_KEY};

/// The most bytes of new entries in one push if no setting says otherwise: more than a hundred
/// thousand ordinary entries.
const MAX_PUSH: usize = 1 << 27;

/// A push that brings more entries than this is worth a snapshot. A member's tool makes fewer in
/// one go.
const MANY_ENTRIES: usize = 1000;

/// What a server holds, and what a push brings.
pub(super) struct ServerState<'a> {
    push: &'a Push,
    entries: Entries,
    /// The charter in force before the push. `None` before the genesis.
    charter_before: Option<Charter>,
    /// Slots that had several decisions before the push.
    broken_before: BTreeSet<Slot>,
    refs: RefValues,
    links: Links,
    /// The branches that working trees hold.
    held: CheckedOut,
    /// The patterns of refs that are protected before the push or after it.
    protected: Vec<RefPattern>,
    named_twice: BTreeSet<usize>,
}

/// The entries of the server and of a push.
struct Entries {
    /// The ledger without the push's entries. It shares its memory with `loaded`.
    server: Tally,
    /// The ledger with the push's entries.
    loaded: Loaded,
    /// How many entries the push brings.
    brought: usize,
    lane_tips: LaneTips,
}

/// For each pushed lane the entry at its tip, or what is wrong with the lane.
type LaneTips = BTreeMap<String, Result<EntryIndex, LaneProblem>>;

impl<'a> ServerState<'a> {
    /// Reads the ledger and the push's entries. Returns `None` if the ledger has no genesis here.
    ///
    /// `links` are the symbolic refs among the pushed refs.
    pub(super) fn read(
        repo: &Repo,
        ledger: EntryId,
        push: &'a Push,
        links: &Links,
        trust: Trust,
    ) -> Result<Option<Self>, Refusal> {
        let first_names = first_names(repo, ledger, push).map_err(unreadable)?;
        let refs = RefValues::read(repo, first_names).map_err(unreadable)?;
        let Some(mut loaded) = load_ledger(repo, ledger, &refs, &push.refs, trust)? else {
            return Ok(None);
        };
        if let Some(problem) = loaded.problems.first() {
            return Err(damaged(problem));
        }
        let server = loaded.tally.clone();
        let known = loaded.tally.dag().entries().len();
        let max_push = number_setting(repo, MAX_PUSH_KEY, "bytes")?.map_or(MAX_PUSH, NonZero::get);
        loaded.set_budget(max_push);
        let lane_tips = load_pushed_lanes(&mut loaded, &push.refs).map_err(unreadable)?;
        if loaded.is_over_budget() {
            return Err(too_much(max_push, &push.refs, &loaded.refs));
        }
        let brought = loaded.tally.dag().entries().len() - known;
        let entries = Entries {
            server,
            loaded,
            brought,
            lane_tips,
        };
        Self::with_entries(repo, push, links, entries, refs).map(Some)
    }

    /// Reads the present refs, and adds the entries that other pushes have brought since this state
    /// was read.
    ///
    /// The push's own entries were judged before the lock, so other pushes do not wait for them.
    /// Returns `None` if other pushes brought more than `max_bytes` of entries, or if a ref of the
    /// ledger went back. Then everything must be read again, without the lock.
    pub(super) fn catch_up(
        mut self,
        repo: &Repo,
        links: &Links,
        max_bytes: usize,
    ) -> Result<Option<Self>, Refusal> {
        let Entries { server, loaded, .. } = &mut self.entries;
        self.refs = self.refs.read_again(repo).map_err(unreadable)?;
        let tips = self.refs.below(loaded.refs.prefix());
        if tips == loaded.tips {
            return Ok(Some(self));
        }
        let genesis = loaded.refs.genesis();
        let has_same_genesis =
            tips.contains_key(&genesis) && tips.get(&genesis) == loaded.tips.get(&genesis);
        if !has_same_genesis {
            return Ok(None);
        }
        let refreshed = loaded
            .refresh(tips, server, max_bytes)
            .map_err(unreadable)?;
        match refreshed {
            Refreshed::All => {
                Self::with_entries(repo, self.push, links, self.entries, self.refs).map(Some)
            }
            Refreshed::TooMuch | Refreshed::WentBack => Ok(None),
            Refreshed::Damaged(problem) => Err(damaged(&problem)),
        }
    }

    /// Reads everything but the entries. `refs` has at least the ledger's refs.
    fn with_entries(
        repo: &Repo,
        push: &'a Push,
        links: &Links,
        entries: Entries,
        mut refs: RefValues,
    ) -> Result<Self, Refusal> {
        let Entries { server, loaded, .. } = &entries;
        if let Some(version) = loaded.tally.upgrade_needed() {
            return Err(upgrade_needed(&LoadError::UpgradeNeeded(version)));
        }
        let has_genesis = loaded.tips.contains_key(&loaded.refs.genesis());
        let charter_before = if has_genesis {
            charter_in_force(server).cloned()
        } else {
            None
        };
        let broken_before = broken_slots(server);
        let proposed = loaded.tally.subjects().map(ToString::to_string);
        let names = proposed.chain(names_of(push));
        refs.add(repo, names).map_err(unreadable)?;
        let charters = [charter_before.as_ref(), charter_in_force(&loaded.tally)];
        let patterns = charters.into_iter().flatten().flat_map(Charter::protected);
        let protected = Vec::from_iter(BTreeSet::from_iter(patterns.cloned()));
        let links = with_guarded_links(repo, &loaded.refs, &protected, links.clone())?;
        Ok(Self {
            push,
            entries,
            charter_before,
            broken_before,
            refs,
            links,
            held: held_branches(repo).map_err(unreadable)?,
            protected,
            named_twice: push.named_twice(),
        })
    }

    /// Returns how the push ends with these moves, as long as what was read here stays the same.
    pub(super) fn outcome(&self, moves: Option<Moves>) -> Outcome {
        let protected = self.protected.iter();
        Outcome {
            refs: self.refs.clone(),
            links: self.links.clone(),
            protected: protected.map(|it| it.as_str().to_owned()).collect(),
            moves,
        }
    }

    /// Returns the scene for the rules, with these findings about objects.
    pub(super) fn scene<'s>(&'s self, checked: &'s CheckedProposals) -> Scene<'s> {
        let Entries {
            loaded, lane_tips, ..
        } = &self.entries;
        Scene {
            charter_before: self.charter_before.as_ref(),
            broken_before: &self.broken_before,
            tally: &loaded.tally,
            admission: Admission::of(&loaded.tally),
            refs: &loaded.refs,
            values: self.refs.values(),
            pushed: &self.push.refs,
            links: &self.links,
            held: &self.held,
            named_twice: &self.named_twice,
            lane_tips,
            checked,
        }
    }

    /// Returns what the push's entries have left of `quorum.maxPush`.
    pub(super) fn budget(&self) -> Budget {
        self.entries.loaded.budget()
    }

    /// Looks at the objects of a proposal. Returns what differs if they do not match, or if a
    /// branch gets no commit: Git holds nothing else in a branch.
    ///
    /// Takes as long as the proposal's author wants it to, so no caller may hold the lock.
    pub(super) fn look_at_objects(
        &self,
        id: EntryId,
        budget: &mut Budget,
    ) -> Result<(), CheckFailure> {
        let loaded = &self.entries.loaded;
        let (tally, objects) = (&loaded.tally, loaded.objects());
        let Some(RefProposal { name, to, .. }) = tally.ref_change(id) else {
            let why = "it is not a valid proposal about a ref";
            return Err(CheckFailure::Differs(why.to_owned()));
        };
        failpoint::point("gate.objects");
        check_binding_within(tally, objects, id, budget)?;
        if !name.as_str().starts_with("refs/heads/") {
            return Ok(());
        }
        let Some(to) = *to else {
            return Ok(());
        };
        match objects.read_header(to).map_err(BindingError::Objects)? {
            Some((ObjectKind::Commit, _)) => Ok(()),
            _ => Err(CheckFailure::Differs(format!(
                "{name} is a branch, and {to} is not a commit"
            ))),
        }
    }

    /// Checks the moves of pushed `kept/` refs, and finds the first versions whose refs the push
    /// can take away. Reads no commit for a push that names neither. No caller may hold the lock.
    pub(super) fn look_at_kept_refs(&self) -> KeptFindings {
        let (loaded, values) = (&self.entries.loaded, self.refs.values());
        let mut findings = KeptFindings::default();
        let budget = &mut self.budget();
        let keeper = |name: &str| match loaded.refs.read(name) {
            Some(LaneRef::Proposal(first)) => keeper_of(loaded, first),
            _ => None,
        };
        let mut asked: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for PushedRef { name, old, new } in &self.push.refs {
            if let Some((member, decision)) = keeper(name) {
                asked.entry(member.clone()).or_default().insert(decision);
            } else if let (Some(LaneRef::Kept(member)), Some(new)) = (loaded.refs.read(name), new)
                && values.get(name) == old.as_ref()
            {
                let mut chain = KeptChain::new(loaded, &member, budget);
                let added = chain
                    .check_move(*old, *new)
                    .map_err(|error| kept::refusal(&error));
                findings.moves.insert(name.clone(), added);
                asked.entry(member).or_default();
            }
        }
        if asked.is_empty() {
            return findings;
        }
        for (member, decision) in values.keys().filter_map(|name| keeper(name)) {
            if let Some(decisions) = asked.get_mut(member) {
                decisions.insert(decision);
            }
        }
        for (member, decisions) in &asked {
            let tip = values.get(&loaded.refs.kept(member)).copied();
            let mut chain = KeptChain::new(loaded, member, budget);
            // If the chain cannot be read, the refs of these first versions stay.
            findings
                .held
                .extend(chain.find(tip, decisions).unwrap_or_default());
        }
        findings
    }

    /// Saves on disk which signatures were verified, so that later commands need not verify them.
    pub(super) fn save_cache(&self) {
        self.entries.loaded.save_cache();
    }

    /// Returns whether the push brings so many entries that judging them again would take
    /// noticeable time.
    pub(super) fn is_large(&self) -> bool {
        self.entries.brought > MANY_ENTRIES
    }

    /// Saves a snapshot of the judged ledger if the push was large. Call this after the refs have
    /// moved.
    pub(super) fn save_snapshot_if_large(&mut self) {
        if !self.is_large() {
            return;
        }
        let loaded = &mut self.entries.loaded;
        let mut moved = Vec::new();
        for pushed in &self.push.refs {
            let lane_ref = loaded.refs.read(&pushed.name);
            let holds_entries = matches!(lane_ref, Some(LaneRef::Genesis | LaneRef::Lane(_)));
            if holds_entries && let Some(new) = pushed.new {
                moved.push((pushed.name.clone(), new));
            }
        }
        loaded.save_snapshot_after(moved);
    }

    /// The object database.
    pub(super) fn objects(&self) -> &Objects {
        self.entries.loaded.objects()
    }

    /// Whether some pushed lane leads to a malformed entry.
    pub(super) fn has_bad_entries(&self) -> bool {
        self.entries.lane_tips.values().any(Result::is_err)
    }
}

/// Returns the symbolic refs among the pushed refs.
pub(super) fn links_among(repo: &Repo, push: &Push) -> Result<Links, Refusal> {
    Links::among(repo, push.raw_names()).map_err(unreadable)
}

/// Returns the pinned ledger. Refuses if nothing can be judged in this repository.
///
/// `namespace` is the value of `GIT_NAMESPACE` that the hook was started with.
pub(super) fn check_repository(repo: &Repo, namespace: Option<&str>) -> Result<EntryId, Refusal> {
    check_usable(repo, namespace)?;
    if let Some(text) = repo.config(LEDGER_KEY).map_err(unreadable)?
        && let Ok(ledger) = text.parse()
    {
        return Ok(ledger);
    }
    let reason = format!("no ledger is pinned here ({LEDGER_KEY})");
    let refusal = Refusal::unavailable(reason, "the server's operator must install the gate");
    Err(refusal.then_on_server("git quorum install --server --genesis ID"))
}

/// Refuses if nothing can be judged in this repository, whatever its ledger is.
pub(super) fn check_usable(repo: &Repo, namespace: Option<&str>) -> Result<(), Refusal> {
    if namespace.is_some_and(|name| !name.is_empty()) {
        return Err(Refusal::unavailable(
            "GIT_NAMESPACE is set, so refs have other names than those that the gate guards",
            "push without a namespace",
        ));
    }
    if repo.is_shallow() {
        return Err(Refusal::unavailable(
            "this server's repository is shallow",
            "the server's operator must fetch the whole history",
        ));
    }
    // A decided commit could come without its parents.
    if repo.is_on("receive.shallowUpdate").map_err(unreadable)? {
        let reason = "receive.shallowUpdate is on, so a push could make this repository shallow";
        let refusal = Refusal::unavailable(reason, "the server's operator must turn it off");
        return Err(refusal.then_on_server("git config receive.shallowUpdate false"));
    }
    if repo.is_partial().map_err(unreadable)? {
        return Err(Refusal::unavailable(
            "this server's repository is a partial clone",
            "the server's operator must clone it again without a filter",
        ));
    }
    Ok(())
}

/// Whether this server holds a ledger or ever held one, even if its creation was interrupted.
pub(super) fn ever_had_genesis(repo: &Repo, refs: &LedgerRefs) -> Result<bool, Refusal> {
    let recorded = repo.config(FOUNDED_KEY).map_err(unreadable)?.is_some();
    if recorded {
        return Ok(true);
    }
    let of_ledger = repo.list(&[refs.prefix()]).map_err(unreadable)?;
    Ok(!of_ledger.is_empty())
}

/// Loads the ledger. If it has no genesis here, loads it from the genesis that the push brings.
/// Returns `None` before the genesis.
fn load_ledger(
    repo: &Repo,
    ledger: EntryId,
    here: &RefValues,
    pushed: &[PushedRef],
    trust: Trust,
) -> Result<Option<Loaded>, Refusal> {
    let refs = LedgerRefs::of(ledger);
    match load_from_tips(repo, ledger, here.below(refs.prefix()), trust) {
        Ok(loaded) => return Ok(Some(loaded)),
        Err(LoadError::NoLedger) => {}
        Err(LoadError::Repo(error)) => return Err(unreadable(error)),
        Err(error @ LoadError::UpgradeNeeded(_)) => return Err(upgrade_needed(&error)),
        Err(error) => {
            let help = "the server's operator must look into it";
            return Err(Refusal::unavailable(error.to_string(), help));
        }
    }
    if let Some(genesis) = pushed.iter().find(|pushed| pushed.name == refs.genesis())
        && let Some(oid) = genesis.new
        && let Ok(loaded) = load_from_genesis(repo, ledger, oid, trust)
    {
        return Ok(Some(loaded));
    }
    // The push brings no valid genesis. A server that never held the ledger protects nothing yet.
    // A server that lost the genesis cannot find out what is protected, so it refuses.
    if !ever_had_genesis(repo, &refs)? {
        return Ok(None);
    }
    let reason = format!(
        "the genesis of ledger {} is gone, though this server held it",
        ledger.short()
    );
    let help = format!(
        "the server's operator must restore {}, or a member must push it again",
        refs.genesis()
    );
    Err(Refusal::unavailable(reason, help))
}

fn damaged(problem: &LaneProblem) -> Refusal {
    let reason = format!(
        "{} on the server is damaged: {}",
        problem.name, problem.reject
    );
    Refusal::unavailable(reason, "the server's operator must repair it")
        .then_on_server("git quorum verify")
}

fn upgrade_needed(error: &LoadError) -> Refusal {
    let help = "the server's operator must install a newer git-quorum";
    Refusal::new(RefusalCode::UpgradeNeeded, error.to_string(), help)
}

/// Reads a setting that holds a number of `unit`. Returns `None` if it is not set.
pub(super) fn number_setting<T: FromStr>(
    repo: &Repo,
    key: &str,
    unit: &str,
) -> Result<Option<T>, Refusal> {
    let Some(text) = repo.config(key).map_err(unreadable)? else {
        return Ok(None);
    };
    if let Ok(number) = text.parse() {
        return Ok(Some(number));
    }
    let reason = format!("{key} is {text:?}, which is not a number of {unit}");
    let help = "the server's operator must correct the setting";
    Err(Refusal::unavailable(reason, help))
}

/// Refuses a push of more entries than are judged in one go.
fn too_much(max_push: usize, pushed: &[PushedRef], refs: &LedgerRefs) -> Refusal {
    let reason = format!(
        "the push brings new entries that count as {max_push} bytes or more, too many to judge at once"
    );
    let help = format!(
        "push an older entry of the lane first, or ask the server's operator to raise {MAX_PUSH_KEY}"
    );
    let lane = pushed
        .iter()
        .find(|pushed| matches!(refs.read(&pushed.name), Some(LaneRef::Lane(_))));
    let refusal = Refusal::new(RefusalCode::TooMuch, reason, help);
    match lane {
        Some(PushedRef { name, .. }) => {
            refusal.then(format!("git push REMOTE {name}~10000:{name}"))
        }
        None => refusal,
    }
}

/// Adds the entries that the pushed lanes lead to.
fn load_pushed_lanes(loaded: &mut Loaded, pushed: &[PushedRef]) -> Result<LaneTips, RepoError> {
    let mut tips = BTreeMap::new();
    for PushedRef { name, new, .. } in pushed {
        if let (Some(LaneRef::Lane(owner)), Some(tip)) = (loaded.refs.read(name), new) {
            tips.insert(name.clone(), loaded.load_lane(name, *tip, &owner)?);
        }
    }
    Ok(tips)
}

/// Adds the symbolic refs at protected names to those that a push names. Refuses if a ref of the
/// ledger is symbolic: a lane would show what another ref holds.
pub(super) fn with_guarded_links(
    repo: &Repo,
    refs: &LedgerRefs,
    protected: &[RefPattern],
    mut links: Links,
) -> Result<Links, Refusal> {
    let genesis = refs.genesis();
    let mut of_ledger = repo.symbolic_below(refs.prefix()).map_err(unreadable)?;
    let at_genesis = repo.symbolic_among([genesis.as_bytes()]);
    of_ledger.extend(at_genesis.map_err(unreadable)?);
    if let Some(name) = of_ledger.keys().next() {
        return Err(not_a_ref_of_its_own(name));
    }
    let mut found = BTreeMap::new();
    for pattern in protected {
        found.extend(links_at(repo, pattern).map_err(unreadable)?);
    }
    // A link of the file system hides the value of a protected ref.
    if let Some((name, _)) = found.iter().find(|(_, target)| target.is_none()) {
        return Err(not_a_ref_of_its_own(name));
    }
    links.add(repo, found).map_err(unreadable)?;
    Ok(links)
}

fn not_a_ref_of_its_own(name: &str) -> Refusal {
    let reason = format!("{name} on the server is a symbolic ref, or lies behind a link");
    Refusal::unavailable(reason, MAKE_OWN).then_on_server(delete_link(name))
}

/// Returns the symbolic refs that a pattern covers.
fn links_at(repo: &Repo, pattern: &RefPattern) -> Result<BTreeMap<String, Target>, RepoError> {
    let Some(prefix) = pattern.as_str().strip_suffix('*') else {
        return repo.symbolic_among([pattern.as_str().as_bytes()]);
    };
    let directory = prefix
        .rsplit_once('/')
        .map_or(prefix, |(directory, _)| directory);
    let mut found = repo.symbolic_below(directory)?;
    found.retain(|name, _| pattern.matches(name));
    // The directory itself may lie behind a link. Any name in it, such as `x`, reveals that.
    found.extend(repo.symbolic_among([format!("{prefix}x").as_bytes()])?);
    Ok(found)
}

/// Returns the names of the pushed refs, and of the branches that pushed tags could shadow.
fn names_of(push: &Push) -> impl Iterator<Item = String> {
    let shadowed = push
        .refs
        .iter()
        .flat_map(|pushed| counterparts(&pushed.name));
    let named = push.refs.iter().map(|pushed| pushed.name.clone());
    named.chain(shadowed)
}

/// Returns the refs to read before the ledger is known: those of the ledger and of the push.
///
/// The branch that `HEAD` names is nearly always the one that proposals are about. So one listing
/// is usually enough.
fn first_names(repo: &Repo, ledger: EntryId, push: &Push) -> Result<BTreeSet<String>, RepoError> {
    let refs = LedgerRefs::of(ledger);
    let of_ledger = refs.prefix().trim_end_matches('/').to_owned();
    let head = repo.symbolic_among([&b"HEAD"[..]])?.into_values().flatten();
    Ok(names_of(push).chain(head).chain([of_ledger]).collect())
}
