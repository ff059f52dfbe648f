//! What would break other clones if it landed, and how its author cures it
//! (`ledger-spec/duties.md`, "Guards").

use std::fmt;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Carried, Objects, SubmodulePointer, lock_command};
use git_quorum_repository::store::{Carrier, is_dated_too_late};
use git_quorum_repository::wording::with_commas;

use crate::excerpt::start_of;
use crate::session::Session;
use crate::{Code, Error, Result};

/// How many characters of a path are named. A status shows only the start of a notice.
const PATH_CHARS: usize = 60;

/// A part of a change that lands only if the owner allows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hazard {
    pub kind: HazardKind,
    /// The link, the submodule, the file or the commit.
    pub path: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HazardKind {
    EscapingLink,
    ConflictMarker {
        line: usize,
    },
    /// `.gitmodules` has no address for the submodule.
    NoAddress,
    /// Only the change names the address of the submodule, so a panel does not contact it.
    NewAddress,
    Unpushed,
    /// This clone does not have the commit of the submodule.
    UnknownCommit,
    /// The address of the submodule gave no answer.
    Unreachable,
    /// A binary file that is not media.
    Binary,
    /// A file whose content is in Git LFS.
    LfsFile,
    /// The commit is dated after the year 9999.
    LateDate,
}

impl HazardKind {
    pub fn at(self, path: &str) -> Hazard {
        Hazard {
            kind: self,
            path: path.to_owned(),
        }
    }
}

/// Says what is wrong, and how to cure it. Has no address, because a ledger may be published.
impl fmt::Display for Hazard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = quote::path(start_of(&self.path, PATH_CHARS));
        match self.kind {
            HazardKind::EscapingLink => write!(
                f,
                "the link {path} leads out of the repository; remove it with `git rm --cached`, \
                 or give it a relative target inside"
            ),
            HazardKind::ConflictMarker { line } => write!(
                f,
                "{path}:{line} has a conflict marker; resolve that conflict, and remove its markers"
            ),
            HazardKind::NoAddress => write!(
                f,
                "{path} is a repository without an address in .gitmodules; remove it with \
                 `git rm --cached`, or use `git submodule add`"
            ),
            HazardKind::NewAddress => write!(
                f,
                "the submodule {path} has a new address, so nobody has checked that its \
                 commit was pushed"
            ),
            HazardKind::Unpushed => write!(
                f,
                "the commit of the submodule {path} was never pushed, so no clone could fetch \
                 it; run `git push` in the submodule"
            ),
            HazardKind::UnknownCommit => write!(
                f,
                "this clone lacks the commit of the submodule {path}; run `git fetch` in the \
                 submodule to check that it was pushed"
            ),
            HazardKind::Unreachable => write!(
                f,
                "the panel cannot reach the submodule {path} to check that its commit was \
                 pushed"
            ),
            HazardKind::Binary => write!(
                f,
                "no reviewer can read the binary file {path}; to allow such files, first land a \
                 .gitattributes that marks them linguist-generated"
            ),
            HazardKind::LfsFile => write!(
                f,
                "no reviewer can read {path} in Git LFS; to allow such files, first land a \
                 .gitattributes that marks them linguist-generated"
            ),
            HazardKind::LateDate => write!(
                f,
                "commit {path} is dated after the year 9999, so no member votes for it; date it \
                 anew with `git commit --amend`"
            ),
        }
    }
}

/// What the objects of a change show.
pub struct Inspection {
    /// Links first, then conflict markers and the date, then submodules without an address.
    pub hazards: Vec<Hazard>,
    /// The submodules that are safe if their commits were pushed. Each has an address.
    pub submodules: Vec<SubmodulePointer>,
}

pub fn inspect(objects: &Objects, from: Option<Oid>, to: Oid) -> Result<Inspection> {
    let mut hazards = Vec::new();
    for path in objects.escaping_links(from, to)? {
        hazards.push(HazardKind::EscapingLink.at(&path));
    }
    // All files of a new ref would count as added.
    if let Some(from) = from {
        for marker in objects.new_conflict_markers(from, to)? {
            hazards.push(HazardKind::ConflictMarker { line: marker.line }.at(&marker.path));
        }
        if is_dated_too_late(objects, Some(from), to) {
            hazards.push(HazardKind::LateDate.at(&to.short()));
        }
    }
    let mut submodules = Vec::new();
    for pointer in objects.changed_submodules(from, to)? {
        match pointer.address {
            Some(_) => submodules.push(pointer),
            None => hazards.push(HazardKind::NoAddress.at(&pointer.path)),
        }
    }
    Ok(Inspection {
        hazards,
        submodules,
    })
}

/// Fails if the author's clone shows that a change would break other clones, and that the author
/// can cure it. Uses no network.
pub(crate) fn refuse_hazard(session: &Session, from: Option<Oid>, to: Oid) -> Result<()> {
    let inspection = inspect(session.loaded.objects(), from, to)?;
    if let Some(hazard) = inspection.hazards.first() {
        return Err(refusal(hazard));
    }
    for pointer in inspection.submodules {
        if session.repo.is_pushed_in_submodule(pointer.commit)? == Some(false) {
            return Err(refusal(&HazardKind::Unpushed.at(&pointer.path)));
        }
    }
    Ok(())
}

fn refusal(hazard: &Hazard) -> Error {
    let message = format!("Nothing was proposed, because {hazard}.");
    let advice = "fix that, commit any edits, and run the same command again; if it is meant to be \
                  so, add --ask-owner";
    Error::new(Code::BadInput, message)
        .hint(advice)
        .details(serde_json::json!({ "paths": [hazard.path] }))
}

/// Returns the paths that a forge must not merge to bring a change onto `value`.
pub fn unsafe_forge_merges(objects: &Objects, change: Carried, value: Oid) -> Result<Vec<String>> {
    let mut paths = objects.diverged_lock_files([change.from, change.to, value])?;
    paths.extend(objects.git_conflicts(change, value, &[])?);
    Ok(paths)
}

/// Returns whether a proposal has [`unsafe_forge_merges`].
pub(crate) fn needs_merge_by_author(
    objects: &Objects,
    change: &RefProposal,
    value: Oid,
) -> Result<bool> {
    let Some((from, to)) = change.from.zip(change.to) else {
        return Ok(false);
    };
    Ok(!unsafe_forge_merges(objects, Carried { from, to }, value)?.is_empty())
}

/// Says what to do about the paths of a conflict that `onto` marks as unmergeable. Git writes no
/// markers into such a file, so its author could take it for resolved.
pub(crate) fn unmergeable_recipe(
    objects: &Objects,
    onto: Oid,
    paths: &[String],
) -> Result<Option<String>> {
    let marked =
        objects.unmergeable_in(onto, &Vec::from_iter(paths.iter().map(String::as_bytes)))?;
    if marked.is_empty() {
        return Ok(None);
    }
    let forbidden = paths.iter().filter(|it| marked.contains(it.as_bytes()));
    Ok(Some(format!(
        ".gitattributes forbids merging {}, so the result is wrong even without conflict markers. \
         After the merge, generate or edit each such file again.",
        with_commas(forbidden.map(|it| quote::path_in_sentence(it)))
    )))
}

/// Says what to do about the lock files among the paths of a conflict. `None` if there are none.
pub fn lock_file_recipe(paths: &[String]) -> Option<String> {
    let mut steps = Vec::new();
    for path in paths {
        if let Some(command) = lock_command(path.as_bytes()) {
            steps.push(format!("`{command}` for {}", quote::path_in_sentence(path)));
        }
    }
    if steps.is_empty() {
        return None;
    }
    Some(format!(
        "A merge by lines can break a lock file, even where Git reports no conflict. After the \
         merge, run {}, and commit what that changes.",
        quote::first_few(steps.into_iter(), 3)
    ))
}

/// Says why a renewal or batch must not land, although the rules permit it. This program makes
/// no such proposal, but an older one does. `None` for any other proposal.
pub fn why_merge_is_unsafe(session: &Session, id: EntryId) -> Result<Option<String>> {
    let tally = &session.loaded.tally;
    let Some(merge) = tally.ref_change(id) else {
        return Ok(None);
    };
    let parts = merge.renews.iter().chain(&merge.carries);
    let carrier = Carrier::new(
        tally,
        session.loaded.objects(),
        session.charter()?.1,
        merge.base,
    );
    let paths = carrier.unsafe_merges(parts.filter_map(|part| tally.ref_change(*part)))?;
    if paths.is_empty() {
        return Ok(None);
    }
    let cure = lock_file_recipe(&paths).unwrap_or_else(|| {
        format!(
            "They conflict in {}.",
            quote::first_few(paths.iter().map(quote::path), 3)
        )
    });
    Ok(Some(format!(
        "not run, because its author must merge {} into the change\n{cure}",
        merge.name.short()
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_has_room_for_each_cure() {
        use HazardKind::{
            Binary, EscapingLink, LfsFile, NewAddress, NoAddress, UnknownCommit, Unpushed,
            Unreachable,
        };
        for kind in [
            EscapingLink,
            HazardKind::ConflictMarker { line: 100_000 },
            NoAddress,
            NewAddress,
            Unpushed,
            UnknownCommit,
            Unreachable,
            Binary,
            LfsFile,
            HazardKind::LateDate,
        ] {
            let text = kind.at(&"x".repeat(500)).to_string();
            assert!(text.chars().count() <= 200, "{text}");
        }
    }

    #[test]
    fn the_recipe_names_the_tool_of_each_lock_file() {
        let paths = ["readme", "Cargo.lock", "web/yarn.lock"].map(str::to_owned);
        let recipe = lock_file_recipe(&paths).unwrap();
        let steps = "`cargo update --workspace` for Cargo.lock, `yarn install` for web/yarn.lock";
        assert!(recipe.contains(steps), "{recipe}");
        assert_eq!(lock_file_recipe(&paths[..1]), None);
    }
}
