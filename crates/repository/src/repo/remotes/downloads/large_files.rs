//! Lets Git LFS fetch some files from a chosen address.
//!
//! Git LFS fetches the files of a commit, so it gets one that has only the wanted pointers. It never
//! sees a `.lfsconfig`, which could include other files or name an address that no reviewer was shown.

use std::collections::BTreeMap;

use super::staging::Staging;
use super::{NotFetched, Obstacle, Part, Run, Version};
use crate::repo::RepoError;
use crate::repo::objects::export::lfs::Pointer;
use crate::repo::remotes::transport::checked;

const BRANCH: &str = "refs/heads/wanted";

/// Where Git LFS keeps files by default, below the git directory.
const STORE: &str = "lfs";

impl Run<'_> {
    /// Fetches files into the store of the repository that has the part.
    pub(super) fn fetch_large_files(
        &mut self,
        part: &Part,
        mut pointers: Vec<Pointer>,
    ) -> Result<(), NotFetched> {
        if pointers.is_empty() {
            return Ok(());
        }
        if !self.downloads.repo.env.has("git-lfs") {
            return Err(Obstacle::NoProgram.into());
        }
        pointers.sort_by_key(|it| it.content);
        pointers.dedup_by_key(|it| it.content);
        for pointer in &pointers {
            let left = self.bytes_left.checked_sub(pointer.size);
            self.bytes_left = left.ok_or(Obstacle::TooLarge)?;
        }
        let is_approved = self.downloads.is_approved;
        let Some(address) = &part.address else {
            let obstacle = if is_approved {
                Obstacle::NoAddress
            } else {
                Obstacle::NewAddress
            };
            return Err(obstacle.into());
        };
        let proposed = self.endpoint(part, Some(&part.proposed))?;
        let landed = self.endpoint(part, part.landed.as_ref())?;
        let fetch = |endpoint: &Option<String>| {
            self.fetch_from(endpoint.as_deref(), part, address, &pointers)
        };
        if proposed == landed {
            fetch(&landed)
        } else if is_approved {
            // The older files may still be only at the old address.
            fetch(&proposed).or_else(|failure| fetch(&landed).map_err(|_| failure))
        } else {
            fetch(&landed).map_err(|_| Obstacle::NewAddress.into())
        }
    }

    /// Returns the name by which settings know the remote of a part.
    fn remote_of(&self, part: &Part) -> Result<&str, RepoError> {
        let remote = &self.downloads.remote;
        if part.path.is_empty() && self.downloads.repo.remote_exists(remote)? {
            return checked(remote);
        }
        Ok("origin")
    }

    /// Returns the address that Git LFS would use in a checkout of this version. `None` stands for
    /// the one that follows from the address of the repository.
    fn endpoint(
        &self,
        part: &Part,
        version: Option<&Version>,
    ) -> Result<Option<String>, RepoError> {
        let mut in_file = match version {
            Some(version) => version.repo.objects()?.lfs_addresses(version.commit)?,
            None => BTreeMap::new(),
        };
        let of_remote = format!("remote.{}.lfsurl", self.remote_of(part)?);
        for key in ["lfs.url", &of_remote] {
            if let Some(address) = part.proposed.repo.config(key)?.or(in_file.remove(key)) {
                return Ok(Some(address));
            }
        }
        Ok(None)
    }

    fn fetch_from(
        &self,
        endpoint: Option<&str>,
        part: &Part,
        address: &str,
        pointers: &[Pointer],
    ) -> Result<(), NotFetched> {
        let holder = &part.proposed.repo;
        let pointers = &holder.lacking_lfs_files(pointers)?;
        // The clone's settings for Git LFS are about the project, and not about its submodules.
        let inherited: &[&str] = if part.path.is_empty() { &["lfs."] } else { &[] };
        let mut staging = self.staging(part.proposed.commit.format(), inherited)?;
        staging.set("remote.origin.url", checked(address)?);
        if let Some(endpoint) = endpoint {
            staging.set("lfs.url", endpoint);
        }
        // Git LFS would also look for the files of a local remote in any other store that we name.
        staging.set("lfs.storage", STORE);
        // The tester tries again later, and tests other changes meanwhile.
        staging.set("lfs.transfer.maxretries", "1");
        if self.downloads.repo.remote_directory(address).is_some() {
            // Git LFS runs Git inside that repository.
            staging.set("safe.bareRepository", "all");
        }
        write_commit(&staging, pointers)?;
        // With `--all`, no setting excludes a file.
        let command = staging
            .git("lfs")
            .args(["fetch", "--all", "origin", BRANCH]);
        let fetched = self.download(command, address);
        // After a failure, another address may have the rest.
        holder.add_lfs_files(pointers, &staging.git_dir().join(STORE))?;
        fetched
    }
}

fn write_commit(staging: &Staging<'_>, pointers: &[Pointer]) -> Result<(), RepoError> {
    let mut script = Vec::from(format!(
        "commit {BRANCH}\ncommitter q <q> 0 +0000\ndata 0\n"
    ));
    let mut add = |name: &str, content: &[u8]| {
        script.extend(format!("M 100644 inline {name}\ndata {}\n", content.len()).bytes());
        script.extend(content);
    };
    add(".gitattributes", b"*.bin filter=lfs\n");
    for pointer in pointers {
        let name = format!("{}.bin", pointer.content);
        add(&name, pointer.text().as_bytes());
    }
    staging.git("fast-import").input(script).run()?;
    Ok(())
}
