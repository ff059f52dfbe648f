//! Refuses to upload a commit that adds a credential (`ledger-spec/duties.md`, "Credentials in
//! commits").

use std::collections::{BTreeSet, HashSet};

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::change::ChangedFile;
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Objects, TreeFile};

use super::landed_start::landed_commits;
use crate::changes::signing::draft::Wanted;
use crate::masking::{Credential, credentials_in, mask};
use crate::{Code, Error, Result, Session};

/// How many places a refusal names.
const PLACES_NAMED: usize = 5;

/// Fails if a new proposal would upload a credential that no protected branch has.
pub(super) fn refuse_credentials_in_upload(
    session: &Session,
    wanted: &Wanted,
    is_squash: bool,
) -> Result<()> {
    let Some(to) = wanted.to else {
        return Ok(());
    };
    let mut search = Search::new(session.loaded.objects());
    let tip = search.tags(to)?;
    for commit in uploaded(session, wanted.from, tip)? {
        search.commit(commit)?;
    }
    if is_squash {
        // The author has never seen that commit.
        search.found.iter_mut().for_each(|it| it.commit = None);
    }
    refuse_new(session, search, wanted.from)
}

/// The same for the files in which two commits differ.
pub(super) fn refuse_credentials_in_files(session: &Session, from: Oid, to: Oid) -> Result<()> {
    let objects = session.loaded.objects();
    let mut search = Search::new(objects);
    search.files(None, objects.changed_files(Some(from), Some(to))?)?;
    refuse_new(session, search, Some(from))
}

/// Fails if a search has found a credential that neither `from` nor a protected branch has.
fn refuse_new(session: &Session, mut search: Search<'_>, from: Option<Oid>) -> Result<()> {
    if search.found.is_empty() {
        return Ok(());
    }
    for known in from
        .into_iter()
        .chain(session.protected_branches()?.into_values())
    {
        search.forget_those_in(known)?;
    }
    if search.found.is_empty() {
        return Ok(());
    }
    Err(refusal(&search.found))
}

/// Returns the commits of `tip` that neither `from` nor a protected ref has, the oldest first.
fn uploaded(session: &Session, from: Option<Oid>, tip: Oid) -> Result<Vec<Oid>> {
    if from.is_some() && session.loaded.objects().parents(tip)? == from.as_slice() {
        return Ok(vec![tip]);
    }
    let mut old = landed_commits(session)?;
    old.extend(from);
    let mut commits = session.repo.commits_between(&old, tip)?;
    commits.reverse();
    Ok(commits)
}

/// A credential, and where it was added.
struct Found {
    credential: Credential,
    /// The commit that adds it. `None` for a tag, and for a commit that `propose` makes.
    commit: Option<Oid>,
    /// The path of the file. `None` for a message.
    path: Option<Vec<u8>>,
}

struct Search<'a> {
    objects: &'a Objects,
    found: Vec<Found>,
    /// The contents that were added, and have been read.
    added: HashSet<Oid>,
    /// The contents of protected branches that have been read.
    known: HashSet<Oid>,
}

impl<'a> Search<'a> {
    fn new(objects: &'a Objects) -> Self {
        Self {
            objects,
            found: Vec::new(),
            added: HashSet::new(),
            known: HashSet::new(),
        }
    }

    /// Searches the annotated tags between a value and its commit. Returns that commit.
    fn tags(&mut self, value: Oid) -> Result<Oid> {
        let objects = self.objects;
        Ok(objects.peel_with(value, |tag| self.message(None, &CommitText::parse(tag)))?)
    }

    fn message(&mut self, commit: Option<Oid>, text: &CommitText) {
        for credential in credentials_in(&text.message) {
            self.found.push(Found {
                credential,
                commit,
                path: None,
            });
        }
    }

    /// Searches the message of a commit, and the files that none of its parents has.
    fn commit(&mut self, commit: Oid) -> Result<()> {
        let objects = self.objects;
        self.message(Some(commit), &CommitText::as_stored(objects, commit)?);
        let parents = objects.parents(commit)?;
        let mut files = objects.changed_files(parents.first().copied(), Some(commit))?;
        for &merged in parents.iter().skip(1) {
            let changed = BTreeSet::from_iter(objects.changed_paths(Some(merged), Some(commit))?);
            files.retain(|it| changed.contains(&it.path));
        }
        self.files(Some(commit), files)
    }

    fn files(&mut self, commit: Option<Oid>, files: Vec<ChangedFile>) -> Result<()> {
        for file in files {
            let Some(new) = file.new.filter(|it| it.is_regular()) else {
                continue;
            };
            if !self.added.insert(new.oid) {
                continue;
            }
            let mut credentials = credentials_in(&self.objects.small_text(file.new)?);
            if !credentials.is_empty() {
                let old = self.values_in(file.old)?;
                credentials.retain(|it| !old.contains(&it.value));
            }
            self.found
                .extend(credentials.into_iter().map(|credential| Found {
                    credential,
                    commit,
                    path: Some(file.path.clone()),
                }));
        }
        Ok(())
    }

    /// Forgets the credentials that any file of a commit has. It reads all those files, so it is
    /// only for a change in which something was found.
    fn forget_those_in(&mut self, commit: Oid) -> Result<()> {
        if self.found.is_empty() {
            return Ok(());
        }
        for file in self.objects.changed_files(None, Some(commit))? {
            if file.new.is_some_and(|it| self.known.insert(it.oid)) {
                let values = self.values_in(file.new)?;
                self.found
                    .retain(|it| !values.contains(&it.credential.value));
            }
            if self.found.is_empty() {
                break;
            }
        }
        Ok(())
    }

    fn values_in(&self, file: Option<TreeFile>) -> Result<HashSet<String>> {
        let credentials = credentials_in(&self.objects.small_text(file)?);
        Ok(credentials.into_iter().map(|it| it.value).collect())
    }
}

impl Found {
    fn describe(&self) -> String {
        let Credential { kind, line, .. } = &self.credential;
        let place = match &self.path {
            Some(path) => format!("{}:{line}", quote::path(&*String::from_utf8_lossy(path))),
            None => format!("line {line} of the message"),
        };
        match self.commit {
            Some(commit) => format!("{kind} in {place} of commit {}", commit.short()),
            None => format!("{kind} in {place}"),
        }
    }
}

fn refusal(found: &[Found]) -> Error {
    let places = quote::first_few(found.iter().map(Found::describe), PLACES_NAMED);
    let mut message = format!(
        "The change adds what looks like {places}. Every clone would get such a credential, so \
         nothing was signed or uploaded."
    );
    // A path can hold a credential too.
    mask(&mut message);
    let removal = if found.iter().any(|it| it.commit.is_some()) {
        "take it out of that commit, with `git commit --amend` or `git rebase -i`"
    } else if found.iter().any(|it| it.path.is_some()) {
        "remove it, and commit"
    } else {
        "make the tag again without it"
    };
    Error::new(Code::BadInput, message).hint(format!(
        "{removal}; then propose again\n\
         only if it is no secret, such as a key for tests, add --allow-credentials"
    ))
}
