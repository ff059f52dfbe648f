//! Chooses the addresses of submodules, and fetches one commit of each.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use super::{NotFetched, Obstacle, Part, Run, Version};
use crate::repo::objects::export::listing::key_below;
use crate::repo::objects::submodule_pointers::ListedSubmodule;
use crate::repo::remotes::transport::{checked, fetch_options};
use crate::repo::{Repo, RepoError, submodule_url};

/// What one repository's `.gitmodules` lists, by path.
type Listed = BTreeMap<String, ListedSubmodule>;

/// Where one submodule can come from.
struct Addresses {
    /// Those that may be used now, in the order in which they are tried.
    allowed: Vec<String>,
    /// Whether the proposal names another one, which may be used after its approval.
    has_withheld: bool,
}

impl Run<'_> {
    /// Fetches those submodules of a part that the clone lacks, and returns all of them. Each of
    /// `gitlinks` is a path and a commit.
    pub(super) fn fetch_submodules(
        &mut self,
        part: &Part,
        gitlinks: &[(Vec<u8>, Oid)],
    ) -> Result<Vec<Part>, NotFetched> {
        let mut parts = Vec::new();
        if gitlinks.is_empty() {
            return Ok(parts);
        }
        let proposed = listed_in(Some(&part.proposed))?;
        let landed = listed_in(part.landed.as_ref())?;
        for (path, commit) in gitlinks {
            let name = String::from_utf8_lossy(path);
            let addresses = self.addresses(part, proposed.get(&*name), landed.get(&*name))?;
            let (version, address) = match self.held(*commit) {
                Some(version) => (version, addresses.allowed.into_iter().next()),
                None => {
                    let (version, address) = self.fetch_from_any(addresses, *commit)?;
                    (version, Some(address))
                }
            };
            parts.push(Part {
                path: key_below(&part.path, path),
                proposed: version,
                landed: self.landed_submodule(part, path)?,
                address,
            });
        }
        Ok(parts)
    }

    fn held(&self, commit: Oid) -> Option<Version> {
        let mut holders = self.holders.iter();
        let holder = holders.find(|it| matches!(it.contains(commit), Ok(true)))?;
        let repo = holder.repo().clone();
        Some(Version { repo, commit })
    }

    fn landed_submodule(&self, part: &Part, path: &[u8]) -> Result<Option<Version>, RepoError> {
        if let Some(landed) = &part.landed
            && let Some(entry) = landed.repo.objects()?.entry_at(landed.commit, path)?
            && entry.is_submodule()
        {
            return Ok(self.held(entry.oid));
        }
        Ok(None)
    }

    fn addresses(
        &self,
        part: &Part,
        proposed: Option<&ListedSubmodule>,
        landed: Option<&ListedSubmodule>,
    ) -> Result<Addresses, RepoError> {
        let mut allowed = Vec::new();
        // As in Git, the settings of the clone come before `.gitmodules`.
        if let Some(landed) = landed
            && part.path.is_empty()
        {
            let key = format!("submodule.{}.url", landed.name);
            allowed.extend(self.downloads.repo.config(&key)?);
        }
        let resolve = |it: &ListedSubmodule| submodule_url(&it.address, part.address.as_deref());
        if self.downloads.is_approved {
            allowed.extend(proposed.and_then(resolve));
        }
        allowed.extend(landed.and_then(resolve));
        allowed.dedup();
        let is_new = proposed.is_some_and(|it| resolve(it).is_none_or(|it| !allowed.contains(&it)));
        Ok(Addresses {
            allowed,
            has_withheld: is_new && !self.downloads.is_approved,
        })
    }

    /// Returns the fetched commit, and the address that has served it.
    fn fetch_from_any(
        &mut self,
        addresses: Addresses,
        commit: Oid,
    ) -> Result<(Version, String), NotFetched> {
        let mut first_failure = None;
        for address in addresses.allowed {
            match self.fetch_commit(&address, commit) {
                Ok(repo) => {
                    self.holders.push(repo.objects()?);
                    return Ok((Version { repo, commit }, address));
                }
                Err(failure) => first_failure = first_failure.or(Some(failure)),
            }
        }
        if addresses.has_withheld {
            return Err(Obstacle::NewAddress.into());
        }
        Err(first_failure.unwrap_or_else(|| Obstacle::NoAddress.into()))
    }

    fn fetch_commit(&self, address: &str, commit: Oid) -> Result<Repo, NotFetched> {
        let mut staging = self.staging(commit.format(), &[])?;
        staging.set("remote.origin.url", checked(address)?);
        let fetch = |options: &[&str]| {
            let command = fetch_options(staging.git("fetch"))
                // Git allows submodules fewer protocols than it allows the user.
                .env("GIT_PROTOCOL_FROM_USER", "0")
                .args(options);
            self.download(command, address)
        };
        // Below `refs/remotes/`, the commit counts as pushed.
        let refspec = format!("{commit}:refs/remotes/origin/HEAD");
        match fetch(&["--depth=1", "--", "origin", &refspec]) {
            // Some servers serve only the tips of their refs. Git then fetches all branches too.
            Err(failure) if failure.words.contains("unadvertised object") => {
                let branches = "refs/heads/*:refs/remotes/origin/*";
                fetch(&["--", "origin", branches, "refs/tags/*:refs/tags/*"])?;
            }
            fetched => fetched?,
        }
        let look_up = staging.git("cat-file").args(["-e", &commit.to_string()]);
        if look_up.look_up().map_err(RepoError::from)?.is_none() {
            return Err(Obstacle::UnpushedCommit.into());
        }
        Ok(staging.keep(commit)?)
    }
}

fn listed_in(version: Option<&Version>) -> Result<Listed, RepoError> {
    match version {
        Some(version) => version.repo.objects()?.listed_submodules(version.commit),
        None => Ok(Listed::new()),
    }
}
