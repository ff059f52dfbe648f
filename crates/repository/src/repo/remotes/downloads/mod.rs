//! Fetches the submodules and the files of Git LFS that a check needs (ADR 0077).
//!
//! A proposal can name any address in `.gitmodules` and `.lfsconfig`, and Git would go there with the
//! tester's login. So until the proposal has its approvals, only the addresses of the clone and of the
//! protected branch are used.

mod failure;
mod large_files;
mod staging;
mod submodules;

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::time::Instant;

use git_quorum_core::id::{ObjectFormat, Oid};

use self::failure::{MAX_BYTES, MAX_SUBMODULES, MAX_TIME};
pub use self::failure::{NotFetched, Obstacle};
use self::staging::Staging;
use crate::repo::objects::export::listing::key_below;
use crate::repo::process::git::GitCommand;
use crate::repo::process::time_limit::TimeLimit;
use crate::repo::text::clean_bytes;
use crate::repo::{Lacking, Objects, Prepared, Repo, RepoError};

/// Where a clone may fetch what the commits of one proposal need.
#[derive(Debug, Clone)]
pub struct Downloads {
    pub repo: Repo,
    /// The name or the address of the project's remote.
    pub remote: String,
    /// The present value of the protected ref. `None` if there is none.
    pub landed: Option<Oid>,
    /// Whether the addresses in the proposal may be used too.
    pub is_approved: bool,
}

/// A commit, and the repository that has it.
#[derive(Clone)]
struct Version {
    repo: Repo,
    commit: Oid,
}

/// The project, or one of its submodules.
struct Part {
    /// Its directory. That of the project is empty.
    path: Vec<u8>,
    proposed: Version,
    /// What the protected ref has at this path, if this clone has that too.
    landed: Option<Version>,
    /// The address of its repository. `None` if none may be used.
    address: Option<String>,
}

/// The downloads for one commit.
struct Run<'a> {
    downloads: &'a Downloads,
    stop: &'a AtomicBool,
    deadline: Instant,
    bytes_left: u64,
    /// The object databases of all submodules that the clone has.
    holders: Vec<Objects>,
    /// The paths of the submodules that Git skips on the protected ref.
    skipped: BTreeSet<String>,
}

impl Downloads {
    /// Returns the address of the project.
    fn address(&self) -> Result<String, RepoError> {
        match self.repo.remote_directory(&self.remote) {
            Some(directory) => Ok(directory.to_string_lossy().into_owned()),
            None => self.repo.fetch_address(&self.remote),
        }
    }

    /// Fetches what the prepared files of a commit lack, and lets `prepare` write them again. Returns
    /// the files, and why some are still missing. Ends early when `stop` is set.
    pub fn complete(
        &self,
        mut prepared: Prepared,
        commit: Oid,
        mut prepare: impl FnMut() -> Result<Prepared, RepoError>,
        stop: &AtomicBool,
    ) -> Result<(Prepared, Option<NotFetched>), RepoError> {
        if prepared.lacking.is_empty() {
            return Ok((prepared, None));
        }
        let mut run = Run {
            downloads: self,
            stop,
            deadline: Instant::now() + MAX_TIME,
            bytes_left: MAX_BYTES,
            holders: Vec::new(),
            skipped: self.repo.objects()?.skipped_submodules(self.landed)?,
        };
        // Only the files of a submodule show which large files it needs, so there can be two rounds.
        while run.wants_any(&prepared.lacking) {
            let lacking = prepared.lacking.clone();
            let failure = run.fetch(commit, &lacking).err();
            drop(prepared);
            prepared = prepare()?;
            if failure.is_some() || prepared.lacking == lacking {
                let why = failure.unwrap_or_else(|| Obstacle::Damaged.into());
                return Ok((prepared, Some(why)));
            }
        }
        Ok((prepared, None))
    }
}

impl<'a> Run<'a> {
    fn staging(&self, format: ObjectFormat, more: &[&str]) -> Result<Staging<'a>, RepoError> {
        Staging::new(
            &self.downloads.repo,
            &self.downloads.address()?,
            format,
            more,
        )
    }

    fn wants_any(&self, lacking: &Lacking) -> bool {
        let mut submodules = lacking.submodules.iter();
        !lacking.large_files.is_empty() || submodules.any(|it| !self.skipped.contains(it))
    }

    fn fetch(&mut self, commit: Oid, lacking: &Lacking) -> Result<(), NotFetched> {
        self.holders = self.downloads.repo.submodules();
        let mut pending = vec![self.project(commit)?];
        let mut used = Vec::new();
        while let Some(part) = pending.pop() {
            let objects = part.proposed.repo.objects()?;
            let mut gitlinks = Vec::new();
            let mut pointers = Vec::new();
            for changed in objects.changed_files(None, Some(part.proposed.commit))? {
                let shown = clean_bytes(&key_below(&part.path, &changed.path));
                match changed.new {
                    Some(_) if self.skipped.contains(&shown) => {}
                    Some(file) if file.is_submodule() => gitlinks.push((changed.path, file.oid)),
                    Some(file) if lacking.large_files.binary_search(&shown).is_ok() => {
                        pointers.extend(objects.lfs_pointer(file)?);
                    }
                    _ => {}
                }
            }
            used.extend(gitlinks.iter().map(|(_, commit)| *commit));
            if used.len() > MAX_SUBMODULES && !lacking.submodules.is_empty() {
                return Err(Obstacle::TooManySubmodules.into());
            }
            pending.extend(self.fetch_submodules(&part, &gitlinks)?);
            self.fetch_large_files(&part, pointers)?;
        }
        staging::prune(&self.downloads.repo, &used);
        Ok(())
    }

    /// Runs a command that talks to `address`, within the limits of this run.
    fn download(&self, command: GitCommand, address: &str) -> Result<(), NotFetched> {
        let limit = TimeLimit {
            deadline: Some(self.deadline),
            ..self.downloads.repo.time_limit(address)?
        };
        let ended = command.limited(limit).output_until(self.stop);
        match ended.map_err(RepoError::from)? {
            output if output.status.success() => Ok(()),
            output => Err(NotFetched::of(&output)),
        }
    }

    fn project(&self, commit: Oid) -> Result<Part, RepoError> {
        let repo = &self.downloads.repo;
        let objects = repo.objects()?;
        let version = |commit| -> Result<Version, RepoError> {
            Ok(Version {
                repo: repo.clone(),
                commit: objects.peel(commit)?,
            })
        };
        Ok(Part {
            path: Vec::new(),
            proposed: version(commit)?,
            landed: self.downloads.landed.map(version).transpose()?,
            address: Some(self.downloads.address()?),
        })
    }
}
