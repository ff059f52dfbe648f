//! Finds the rejections of other proposals that bear on a change (`ledger-spec/rejections.md`).
//! Reviews, `why` and `audit` all ask here.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use git_quorum_audit::judgements::causal_rank;
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::repo::objects::patch::Span;
use git_quorum_repository::repo::{Ancestry, Objects, RepoError, if_here, if_usable};
use git_quorum_repository::store::Loaded;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::versions::replacements::{earlier_versions, revisions};
use crate::changes::versions::request_versions::{SignedReview, rejections_of_version};

/// With how many of the last rejected changes a change is compared, where no index can find them.
const RECENT_CHANGES: usize = 128;

/// How many commits of a new ref are looked at. Its history has no other bound.
const COMMITS_OF_NEW_REF: usize = 256;

/// A rejection of another proposal that bears on a change.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EarlierRejection<'a> {
    /// The first version of the rejected change.
    pub change_id: EntryId,
    pub signed: SignedReview<'a>,
    pub link: Link,
    /// Whether it applies. Otherwise it is only similar, and changes no verdict.
    pub applies: bool,
}

impl EarlierRejection<'_> {
    /// Returns whether its member has rejected a change of her own.
    pub(crate) fn is_by_author(&self, tally: &Tally) -> bool {
        let rejected = tally.proposal(self.change_id);
        rejected.is_some_and(|it| it.author == self.signed.entry.member)
    }
}

/// What ties a rejected change to a later one. Where several hold, the first one is named.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Link {
    /// Both change the same files in the same way.
    SameChange,
    /// Its author has replaced it by the later one, which has other content.
    Replaced,
    /// The later one brings in its commit.
    Commit,
    /// The later one makes all its edits, apart from white space.
    Fingerprint,
}

/// A search for earlier rejections. Keep it for many changes, because it caches what it reads.
///
/// Missing objects match nothing. Servers drop the commits of rejected changes, and the ledger alone
/// still shows replacements and equal changes. After any other failed read, the search goes on and
/// keeps the error.
pub(crate) struct RejectionSearch<'a> {
    tally: &'a Tally,
    ancestry: Ancestry<'a>,
    /// The author's own commit of each rejected change.
    authors_commits: HashMap<EntryId, Option<Oid>>,
    failure: Option<RepoError>,
}

impl<'a> RejectionSearch<'a> {
    pub(crate) fn new(tally: &'a Tally, objects: &'a Objects) -> Self {
        Self {
            tally,
            ancestry: Ancestry::new(objects),
            authors_commits: HashMap::new(),
            failure: None,
        }
    }

    /// Fails if a read has failed, so that the results may lack a rejection.
    pub(crate) fn finish(self) -> Result<(), RepoError> {
        self.failure.map_or(Ok(()), Err)
    }

    /// Returns an empty value in place of an error, and keeps that for [`Self::finish`].
    fn or_empty<T: Default>(&mut self, read: Result<T, RepoError>) -> T {
        match if_here(read) {
            Ok(found) => found.unwrap_or_default(),
            Err(error) => {
                self.failure.get_or_insert(error);
                T::default()
            }
        }
    }

    /// Returns the rejections that apply to a change. Compares no files.
    pub(crate) fn applying(&mut self, id: EntryId) -> Vec<EarlierRejection<'a>> {
        let first = self.tally.first_version(id);
        let links = self.exact_links(first);
        let mut found = self.rejections(id, &links);
        found.retain(|it| it.applies);
        found
    }

    /// Returns the rejections that apply to a change, and then the similar ones. In each group, those
    /// of the latest change come first.
    pub(crate) fn all(&mut self, id: EntryId) -> Vec<EarlierRejection<'a>> {
        let first = self.tally.first_version(id);
        let mut links = self.exact_links(first);
        let repeated = self.repeated_in(first);
        for old in self.or_empty(repeated) {
            links.entry(old).or_insert(Link::Fingerprint);
        }
        self.rejections(id, &links)
    }

    fn exact_links(&mut self, first: EntryId) -> BTreeMap<EntryId, Link> {
        let tally = self.tally;
        let mut links = BTreeMap::new();
        let Some(change) = tally.ref_change(first) else {
            return links;
        };
        for old in tally.rejected_with_change(change.change) {
            links.insert(old, Link::SameChange);
        }
        for old in earlier_versions(tally, first) {
            links.entry(old).or_insert(Link::Replaced);
        }
        let brought = self.brought_in(first, change);
        for old in self.or_empty(brought) {
            links.entry(old).or_insert(Link::Commit);
        }
        links
    }

    /// Returns the rejected changes whose commits a change brings in.
    fn brought_in(
        &mut self,
        first: EntryId,
        change: &RefProposal,
    ) -> Result<Vec<EntryId>, RepoError> {
        let tally = self.tally;
        let commits = self.new_commits(change)?;
        let mut found = Vec::from_iter(
            commits
                .iter()
                .flat_map(|commit| tally.rejected_with_commit(*commit)),
        );
        for old in tally.rejected_up_to(first).take(RECENT_CHANGES) {
            let commit = self.authors_commit(old);
            if commit.is_some_and(|it| commits.contains(&it)) {
                found.push(old);
            }
        }
        // A new ref has the whole history, with every change that landed against a rejection, and
        // with the commits of each rejected version whose revision has landed.
        if change.from.is_none() {
            found.retain(|old| {
                !tally.was_decided(*old) && !revisions(tally, *old).any(|it| tally.was_decided(it))
            });
        }
        Ok(found)
    }

    fn new_commits(&mut self, change: &RefProposal) -> Result<BTreeSet<Oid>, RepoError> {
        let Some(to) = change.to else {
            return Ok(BTreeSet::new());
        };
        if change.from.is_some() {
            let (commits, _) = self.ancestry.latest_new(to, change.from, usize::MAX)?;
            return Ok(BTreeSet::from_iter(commits));
        }
        let objects = self.ancestry.objects();
        let mut commits = BTreeSet::from([to]);
        for step in objects
            .first_parent_line(objects.peel(to)?)
            .take(COMMITS_OF_NEW_REF)
        {
            let (commit, parents) = step?;
            commits.insert(commit);
            commits.extend(parents);
        }
        Ok(commits)
    }

    /// Returns the commit on which the author of a change goes on. A tool may have proposed a merge
    /// of it, which her branch never gets.
    fn authors_commit(&mut self, id: EntryId) -> Option<Oid> {
        let objects = self.ancestry.objects();
        let change = self.tally.ref_change(id)?;
        *self.authors_commits.entry(id).or_insert_with(|| {
            let to = change.to?;
            Some(objects.behind_plain_merge(change.from, to))
        })
    }

    /// Returns the recent rejected changes whose edits a change makes again.
    fn repeated_in(&mut self, first: EntryId) -> Result<Vec<EntryId>, RepoError> {
        let tally = self.tally;
        let objects = self.ancestry.objects();
        let mut found = Vec::new();
        let Some(change) = tally.ref_change(first).filter(|it| edits_a_branch(it)) else {
            return Ok(found);
        };
        let files = objects.changed_files(change.from, change.to)?;
        for id in tally.rejected_up_to(first).take(RECENT_CHANGES) {
            if id != first
                && let Some(old) = tally.ref_change(id).filter(|it| edits_a_branch(it))
                && let Some(old_files) =
                    self.or_empty(if_usable(objects.changed_files(old.from, old.to)))
                && self.or_empty(objects.repeats_edits(&files, &old_files))
            {
                found.push(id);
            }
        }
        Ok(found)
    }

    /// Returns the rejections of the linked changes that their members still hold.
    fn rejections(
        &self,
        id: EntryId,
        links: &BTreeMap<EntryId, Link>,
    ) -> Vec<EarlierRejection<'a>> {
        let tally = self.tally;
        let Some(change) = tally.ref_change(id) else {
            return Vec::new();
        };
        let mut linked = Vec::from_iter(links);
        linked.sort_by_cached_key(|(old, _)| std::cmp::Reverse(causal_rank(tally, **old)));
        // Equal proposals of a pull request share their rejections, so each is listed once.
        let key = |it: &SignedReview<'_>| (it.entry.id, it.review.proposal);
        let own = rejections_of_version(tally, tally.first_version(id));
        let mut listed = BTreeSet::from_iter(own.iter().map(key));
        let mut found = Vec::new();
        for (&change_id, &link) in linked {
            let Some(old) = tally.ref_change(change_id) else {
                continue;
            };
            let applies = old.name == change.name && link != Link::Fingerprint;
            if !applies && is_tag_or_deletion(old) {
                continue;
            }
            for signed in rejections_of_version(tally, change_id) {
                if listed.insert(key(&signed)) {
                    found.push(EarlierRejection {
                        change_id,
                        signed,
                        link,
                        applies,
                    });
                }
            }
        }
        found.sort_by_key(|it| !it.applies);
        found
    }
}

/// Returns the rejections that apply to a move of a ref which nobody has proposed. `commits` are those
/// that it brings in.
pub(crate) fn rejections_of_move<'a>(
    loaded: &'a Loaded,
    name: &RefName,
    span: Span,
    commits: &[Oid],
) -> Result<Vec<EarlierRejection<'a>>, RepoError> {
    let tally = &loaded.tally;
    let commits = BTreeSet::from_iter(commits);
    let mut links = BTreeMap::new();
    for commit in &commits {
        links.extend(
            tally
                .rejected_with_commit(**commit)
                .map(|old| (old, Link::Commit)),
        );
    }
    // A tool may have proposed a merge of the author's commit, which no index has.
    for proposal in tally.unsettled() {
        if let Some(change) = tally.ref_change(proposal.id)
            && loaded
                .authors_commit(change)
                .is_some_and(|it| commits.contains(&it))
        {
            links.insert(tally.first_version(proposal.id), Link::Commit);
        }
    }
    let digest = loaded.objects().change_digest(span.from, span.to)?;
    links.extend(
        tally
            .rejected_with_change(digest)
            .map(|old| (old, Link::SameChange)),
    );
    let mut found = Vec::new();
    for (change_id, link) in links {
        let applies = tally
            .ref_change(change_id)
            .is_some_and(|it| it.name == *name);
        for signed in rejections_of_version(tally, change_id) {
            found.push(EarlierRejection {
                change_id,
                signed,
                link,
                applies,
            });
        }
    }
    Ok(found)
}

fn is_tag_or_deletion(change: &RefProposal) -> bool {
    change.to.is_none() || change.name.as_str().starts_with("refs/tags/")
}

/// The files of any other proposal are a whole project, and no edit.
fn edits_a_branch(change: &RefProposal) -> bool {
    change.from.is_some() && !is_tag_or_deletion(change)
}
