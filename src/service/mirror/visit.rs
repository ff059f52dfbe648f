//! One visit to the forge: looks at its branch, and pushes if that moves the branch forward.
//!
//! A visit runs in a thread of its own, so a silent forge delays nothing else. Nobody waits for that
//! thread: it writes no state, and a push that ends late does no harm.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, channel};

use super::forge::{Forge, Reply};
use super::landed::Landed;
use super::state::Condition;
use crate::client::runtime::jobs::Alarm;
use crate::id::Oid;
use crate::repo::{Objects, RepoError};

/// What a visit needs to know.
pub(super) struct Visit {
    pub forge: Forge,
    pub landed: Landed,
    /// The last commit that had landed and that the forge held.
    pub mirrored: Option<Oid>,
    /// The foreign commit that the last visit found, and fetched.
    pub fetched: Option<Oid>,
    pub may_push: bool,
    /// Whether the forge has refused the last push. It may have refused only the lanes, so the
    /// branch now goes first and alone.
    pub was_refused: bool,
}

/// What came of a visit.
pub(super) struct Report {
    /// The commit that had landed when the visit began.
    pub landed: Oid,
    /// The commit of the forge after the visit, if that commit has landed.
    pub mirrored: Option<Oid>,
    pub has_pushed: bool,
    pub finding: Finding,
}

/// Where the forge stands after a visit.
pub(super) enum Finding {
    /// It has everything.
    Current,
    /// It lacks something that this visit was not to push.
    Behind,
    /// Its branch is at this commit, which has not landed.
    Foreign(Oid),
    /// Nothing can be pushed.
    Stuck(Condition),
}

impl From<RepoError> for Condition {
    fn from(error: RepoError) -> Self {
        let words = error.to_string();
        Self::Failed { words }
    }
}

impl Visit {
    /// Starts the visit. `alarm` is called when the report is there.
    pub fn start(self, alarm: Alarm) -> Receiver<Report> {
        let (sender, receiver) = channel();
        std::thread::spawn(move || {
            let mut report = Report {
                landed: self.landed.commit,
                mirrored: None,
                has_pushed: false,
                finding: Finding::Current,
            };
            report.finding = self.run(&mut report).unwrap_or_else(Finding::Stuck);
            let _ = sender.send(report);
            alarm();
        });
        receiver
    }

    /// Looks before it pushes. A push alone would undo a deletion or a reset, with which somebody may
    /// have removed a secret.
    fn run(&self, report: &mut Report) -> Reply<Finding> {
        let Landed { branch, commit, .. } = &self.landed;
        let listed = self.forge.list(branch)?;
        match listed.get(branch.as_str()) {
            None if self.mirrored.is_some() => return Err(Condition::Deleted),
            None => {}
            Some(&forge) if self.has_landed(forge)? => report.mirrored = Some(forge),
            Some(&forge) => return Ok(Finding::Foreign(forge)),
        }
        let mut due = self.landed.ledger.clone();
        due.insert(branch.to_string(), *commit);
        due.retain(|name, value| listed.get(name) != Some(value));
        if due.is_empty() {
            return Ok(Finding::Current);
        }
        if !self.may_push {
            return Ok(Finding::Behind);
        }
        let mut finding = Finding::Current;
        if self.was_refused && due.len() > 1 && due.contains_key(branch.as_str()) {
            due = BTreeMap::from([(branch.to_string(), *commit)]);
            finding = Finding::Behind;
        }
        report.has_pushed = true;
        self.forge.push(branch, &due)?;
        report.mirrored = Some(*commit);
        Ok(finding)
    }

    /// Returns whether the commit of the forge has landed, and fetches it if not. Fails if the forge
    /// has lost commits.
    fn has_landed(&self, forge: Oid) -> Reply<bool> {
        let (repo, landed) = (&self.forge.repo, self.landed.commit);
        if forge == landed {
            return Ok(true);
        }
        let objects = repo.objects()?;
        let has_landed = contains(&objects, landed, forge)?;
        // A fetch that was killed can leave a commit without its files.
        if !has_landed && (self.fetched != Some(forge) || !objects.contains(forge)?) {
            self.forge.fetch(&self.landed.branch)?;
        }
        if let Some(mirrored) = self.mirrored
            && contains(&objects, landed, mirrored)?
            && !repo.objects()?.is_ancestor(mirrored, forge)?
        {
            return Err(Condition::Rewritten { forge });
        }
        Ok(has_landed)
    }
}

/// Returns whether a commit of this clone contains another one, which may not be here.
pub(super) fn contains(objects: &Objects, commit: Oid, other: Oid) -> Result<bool, RepoError> {
    Ok(objects.contains(other)? && objects.is_ancestor(other, commit)?)
}
