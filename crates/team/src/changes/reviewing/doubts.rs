//! What a tester looks for in a change that would land without an approval (`ledger-spec/trust.md`,
//! "Doubts"). A doubt only asks for the approvals that every other change needs.

use git_quorum_core::charter::TrustedPaths;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{
    Carried, Destination, Links, Objects, RepoError, TreeFile, fold,
};
use git_quorum_repository::store::{
    BindingError, check_binding, repeats_added_lines, share_an_edit,
};

use crate::changes::messages::notice_format::Notice;
use crate::{Result, Session};

/// Among how many of the last rejected changes a likeness is looked for.
const RECENT_REJECTIONS: usize = 128;

/// Returns the doubts to sign about a proposal, or about the parts of a batch. Fails if their objects
/// are not here.
pub(crate) fn doubts_to_sign(session: &Session, id: EntryId) -> Result<Vec<Statement>> {
    let tally = &session.loaded.tally;
    let mut notices = Vec::new();
    for change in tally.parts_or_itself(id) {
        let first = tally.first_version(change);
        if tally.relies_on_trust(change)
            && let Some(reason) = reason_to_doubt(session, first)?
        {
            notices.push(Notice::NeedsApproval(&reason).on(first));
        }
    }
    Ok(notices)
}

/// The ledger keeps the reason for ever, so it names places and quotes no line.
fn reason_to_doubt(session: &Session, first: EntryId) -> Result<Option<String>> {
    let objects = session.loaded.objects();
    let Some(change) = commits_of(session, first) else {
        return Ok(None);
    };
    match check_binding(&session.loaded.tally, objects, first) {
        Ok(()) => {}
        Err(BindingError::Objects(error)) if !error.is_about_content() => return Err(error.into()),
        Err(_) => return Ok(Some("it is not what its commit says".to_owned())),
    }
    if let Some(reason) = unusual_file(objects, session.charter()?.1.trust(), change)? {
        return Ok(Some(reason));
    }
    if !session.warnings_before_approval(first).is_empty() {
        return Ok(Some("it has a warning for reviewers".to_owned()));
    }
    let rejected = rejected_likeness(session, change)?;
    Ok(rejected.map(|other| {
        format!(
            "it is like {}, which an approver has rejected",
            other.short()
        )
    }))
}

fn commits_of(session: &Session, id: EntryId) -> Option<Carried> {
    let change = session.loaded.tally.ref_change(id)?;
    Some(Carried {
        from: change.from?,
        to: change.to?,
    })
}

/// Names a changed file that can do more than its trusted path suggests.
fn unusual_file(
    objects: &Objects,
    trust: &TrustedPaths,
    change: Carried,
) -> Result<Option<String>> {
    let linked = linked_from_outside(objects, trust, change.to)?;
    for file in objects.changed_files(Some(change.from), Some(change.to))? {
        let path = String::from_utf8_lossy(&file.path);
        let folded = folded_with_slash(&path);
        let mut sides = file.old.into_iter().chain(file.new);
        let what = if !sides.all(TreeFile::is_regular) {
            "is a link or a submodule".to_owned()
        } else if file.new.is_some_and(TreeFile::is_executable)
            && !file.old.is_some_and(TreeFile::is_executable)
        {
            "becomes executable".to_owned()
        } else if let Some(link) = linked.iter().find(|link| folded.starts_with(&link.target)) {
            format!(
                "can be reached through the link {}",
                quote::path(&link.path)
            )
        } else {
            continue;
        };
        return Ok(Some(format!("{} {what}", quote::path(&*path))));
    }
    Ok(None)
}

/// A link whose own path is not trusted, such as `CLAUDE.md`.
struct OuterLink {
    path: String,
    /// Where it leads, as [`folded_with_slash`] spells it.
    target: String,
}

fn linked_from_outside(
    objects: &Objects,
    trust: &TrustedPaths,
    commit: Oid,
) -> Result<Vec<OuterLink>> {
    let links = Links::of(objects, Some(commit))?;
    let mut outer = Vec::new();
    for path in links.paths().filter(|path| !trust.covers(path.as_bytes())) {
        if let Destination::Inside(way) = links.follow(path) {
            outer.push(OuterLink {
                path: path.to_owned(),
                target: folded_with_slash(&way.end),
            });
        }
    }
    Ok(outer)
}

/// Spells a path so that it is a prefix of itself, and of all that is below it, on any file system.
fn folded_with_slash(path: &str) -> String {
    let names = path.split('/').filter(|name| !name.is_empty());
    names.map(|name| fold(name) + "/").collect()
}

/// Returns a change that an approver rejects, and whose edits this one would bring back.
fn rejected_likeness(session: &Session, change: Carried) -> Result<Option<EntryId>> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let rule = session.charter()?.1.approval_of_changes();
    for id in tally.rejected_latest_first().take(RECENT_REJECTIONS) {
        let mut opinions = tally.opinions(id).into_iter();
        if opinions.any(|opinion| opinion.verdict == Verdict::Reject && rule.has_holder(&opinion.member))
            && let Some(rejected) = commits_of(session, id)
            // A server drops the commit of a withdrawn change, so a new clone may lack it.
            && objects.contains(rejected.to)?
            && is_like(objects, change, rejected)?
        {
            return Ok(Some(id));
        }
    }
    Ok(None)
}

fn is_like(
    objects: &Objects,
    change: Carried,
    other: Carried,
) -> std::result::Result<bool, RepoError> {
    Ok(share_an_edit(objects, change, other)? || repeats_added_lines(objects, change, other)?)
}
