//! Checks a commit out for inspection, and keeps the way back to the user's own work.

use std::fs;

use git_quorum_core::id::Oid;

use super::{RefEdit, RefError, Repo};

/// The refs that keep commits which a checkout left on no branch.
const SAVED: &str = "refs/saved/";

/// The file in the git directory of a working tree that holds the commit of the last look, and the
/// place before it.
const FILE: &str = "quorum-way-back";

/// Where the user's own work is.
#[derive(Default)]
pub struct WayBack {
    /// The full name of a branch, or the id of a commit. `None` if nothing was committed yet.
    pub place: Option<String>,
    /// The new ref of the commits that would have been on no branch.
    pub saved: Option<String>,
}

impl Repo {
    /// Finds the way back before HEAD moves to `next`, and gives a ref to commits that have none.
    /// After several checkouts in a row, the way leads to where HEAD was before the first one.
    pub fn keep_way_back(&self, next: Oid) -> Result<WayBack, RefError> {
        let mut way = WayBack::default();
        let Some(head) = self.resolve("HEAD")? else {
            return Ok(way);
        };
        way.place = self.head()?;
        if way.place.is_some() {
            return Ok(way);
        }
        let last_look = fs::read_to_string(self.own_dir.join(FILE)).unwrap_or_default();
        if let Some(place) = last_look.strip_prefix(&format!("{head} "))
            && self.resolve(place).is_ok_and(|commit| commit.is_some())
        {
            way.place = Some(place.to_owned());
            return Ok(way);
        }
        way.place = Some(head.to_string());
        let unnamed = self
            .git("rev-list")
            .args(["--max-count=1", "HEAD", "--not", &next.to_string()])
            .args([&format!("--exclude={SAVED}*"), "--glob=refs/*", "--"])
            .run()
            .map_err(super::RepoError::from)?;
        if unnamed.stdout.is_empty() {
            return Ok(way);
        }
        let name = format!("{SAVED}{}", head.short());
        if self.read(&name)? != Some(head) {
            self.transaction(&[RefEdit::create(name.clone(), head)])?;
        }
        way.saved = Some(name);
        Ok(way)
    }

    /// Records that HEAD is at `commit` for inspection. Without the record, the next way back is
    /// only one step long, so a failure is ignored.
    pub fn record_look(&self, commit: Oid, way: &WayBack) {
        if let Some(place) = &way.place {
            let _ = fs::write(self.own_dir.join(FILE), format!("{commit} {place}"));
        }
    }
}
