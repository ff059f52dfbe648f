//! Finds the credentials that a change adds (`ledger-spec/duties.md`, "Credentials in commits").

use std::collections::{BTreeSet, HashSet};

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::objects::change::ChangedFile;
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Objects, TreeFile};

use crate::masking::{Credential, credentials_in, has_name_for_secrets, has_values, mask};
use crate::session::own_branch::landed_commits;
use crate::{Result, Session};

/// How many places a message names.
const PLACES_NAMED: usize = 5;

/// The credentials that a change adds, and that neither its base nor a protected branch has.
pub(crate) struct AddedCredentials {
    pub found: Vec<Found>,
}

/// A credential, and where it was added.
pub(crate) struct Found {
    secret: Secret,
    /// The commit that adds it. `None` for a tag, and for a commit that `propose` makes.
    pub commit: Option<Oid>,
    /// The path of the file. `None` for a message.
    pub path: Option<Vec<u8>>,
}

enum Secret {
    Text(Credential),
    /// A whole file with a well-known name, and with this content.
    File(Oid),
}

impl AddedCredentials {
    /// Searches the tags and the commits that a move of a ref uploads.
    pub(crate) fn in_upload(session: &Session, from: Option<Oid>, to: Oid) -> Result<Self> {
        let mut search = Search::new(session.loaded.objects());
        let tip = search.tags(to)?;
        for commit in uploaded(session, from, tip)? {
            search.commit(commit)?;
        }
        search.without_known(session, from)
    }

    /// Searches the files in which two commits differ.
    pub(crate) fn in_files(session: &Session, from: Option<Oid>, to: Oid) -> Result<Self> {
        let objects = session.loaded.objects();
        let mut search = Search::new(objects);
        search.files(None, objects.changed_files(from, Some(to))?)?;
        search.without_known(session, from)
    }

    /// Forgets the credentials that another change adds too.
    pub(crate) fn forget_those_of(&mut self, other: &Self) {
        self.found
            .retain(|own| !other.found.iter().any(|found| own.is_same_as(found)));
    }

    /// Names the first places, and no credential.
    pub(crate) fn places(&self) -> String {
        let mut places = quote::first_few(self.found.iter().map(Found::describe), PLACES_NAMED);
        // A path can hold a credential too.
        mask(&mut places);
        places
    }
}

impl Found {
    pub(crate) fn is_whole_file(&self) -> bool {
        matches!(self.secret, Secret::File(_))
    }

    fn is_same_as(&self, other: &Self) -> bool {
        match (&self.secret, &other.secret) {
            (Secret::Text(own), Secret::Text(theirs)) => own.value == theirs.value,
            (Secret::File(own), Secret::File(theirs)) => own == theirs || self.path == other.path,
            _ => false,
        }
    }

    fn describe(&self) -> String {
        let path = self.path.as_deref().map(String::from_utf8_lossy);
        let what = match (&self.secret, path.map(|path| quote::path(&*path))) {
            (Secret::File(_), path) => format!("secrets in {}", path.unwrap_or_default()),
            (Secret::Text(Credential { kind, line, .. }), Some(path)) => {
                format!("{kind} in {path}:{line}")
            }
            (Secret::Text(Credential { kind, line, .. }), None) => {
                format!("{kind} in line {line} of the message")
            }
        };
        match self.commit {
            Some(commit) => format!("{what} of commit {}", commit.short()),
            None => what,
        }
    }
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
                secret: Secret::Text(credential),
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
            let Some(new) = file.new.filter(|new| new.is_regular()) else {
                continue;
            };
            let mut secrets = Vec::new();
            if is_file_of_secrets(self.objects, &file.path, file.new)? {
                secrets.push(Secret::File(new.oid));
            }
            if self.added.insert(new.oid) {
                secrets.extend(
                    self.credentials_added_to(&file)?
                        .into_iter()
                        .map(Secret::Text),
                );
            }
            self.found.extend(secrets.into_iter().map(|secret| Found {
                secret,
                commit,
                path: Some(file.path.clone()),
            }));
        }
        Ok(())
    }

    fn credentials_added_to(&self, file: &ChangedFile) -> Result<Vec<Credential>> {
        let mut credentials = credentials_in(&self.objects.small_text(file.new)?);
        if !credentials.is_empty() {
            let old = self.values_in(file.old)?;
            credentials.retain(|credential| !old.contains(&credential.value));
        }
        Ok(credentials)
    }

    /// Ends the search, and leaves out what `from` or a protected branch has.
    fn without_known(mut self, session: &Session, from: Option<Oid>) -> Result<AddedCredentials> {
        if !self.found.is_empty() {
            for commit in from
                .into_iter()
                .chain(session.protected_branches()?.into_values())
            {
                self.forget_files_tracked_in(commit)?;
                self.forget_contents_of(commit)?;
            }
        }
        Ok(AddedCredentials { found: self.found })
    }

    /// Some projects keep their defaults in `.env`, and an edit of that file adds nothing new.
    fn forget_files_tracked_in(&mut self, commit: Oid) -> Result<()> {
        for found in std::mem::take(&mut self.found) {
            if let (Secret::File(_), Some(path)) = (&found.secret, &found.path)
                && is_file_of_secrets(self.objects, path, self.objects.entry_at(commit, path)?)?
            {
                continue;
            }
            self.found.push(found);
        }
        Ok(())
    }

    /// Forgets the credentials that any file of a commit has. It reads all those files, so it is
    /// only for a change in which something was found.
    fn forget_contents_of(&mut self, commit: Oid) -> Result<()> {
        if self.found.is_empty() {
            return Ok(());
        }
        for file in self.objects.changed_files(None, Some(commit))? {
            if let Some(known) = file.new
                && self.known.insert(known.oid)
            {
                let values = self.values_in(file.new)?;
                self.found.retain(|found| match &found.secret {
                    Secret::Text(credential) => !values.contains(&credential.value),
                    Secret::File(content) => *content != known.oid,
                });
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

fn is_file_of_secrets(objects: &Objects, path: &[u8], file: Option<TreeFile>) -> Result<bool> {
    Ok(has_name_for_secrets(path) && has_values(&objects.small_text(file)?))
}
