//! What a tester looks for in a change that would land without an approval (`ledger-spec/trust.md`,
//! "Doubts"). A doubt only asks for the approvals that every other change needs.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Carried, Objects, TreeFile};
use git_quorum_repository::store::{
    BindingError, check_binding, repeats_added_lines, share_an_edit,
};

use crate::changes::hazards::references::References;
use crate::changes::messages::notice_format::Notice;
use crate::{Result, Session};

/// Among how many of the last rejected changes a likeness is looked for.
const RECENT_REJECTIONS: usize = 128;

/// Returns the doubts to sign about a proposal, or about the parts of a batch. Fails if their objects
/// are not here.
pub(crate) fn doubts_to_sign(session: &Session, id: EntryId) -> Result<Vec<Statement>> {
    let tally = &session.loaded.tally;
    let mut notices = Vec::new();
    let Some(tested) = commits_of(session, id) else {
        return Ok(notices);
    };
    for change in tally.parts_or_itself(id) {
        let first = tally.first_version(change);
        if tally.relies_on_trust(change)
            && let Some(reason) = reason_to_doubt(session, first, tested.to)?
        {
            notices.push(Notice::NeedsApproval(&reason).on(first));
        }
    }
    Ok(notices)
}

/// The ledger keeps the reason for ever, so it names places and quotes no line. `tested` is the commit
/// that would land, because an author can choose a base that lacks a link.
fn reason_to_doubt(session: &Session, first: EntryId, tested: Oid) -> Result<Option<String>> {
    let objects = session.loaded.objects();
    let Some(change) = commits_of(session, first) else {
        return Ok(None);
    };
    match check_binding(&session.loaded.tally, objects, first) {
        Ok(()) => {}
        Err(BindingError::Objects(error)) if !error.is_about_content() => return Err(error.into()),
        Err(_) => return Ok(Some("it is not what its commit says".to_owned())),
    }
    let references = References::of(objects, session.charter()?.1.trust(), tested)?;
    if let Some(reason) = unusual_file(objects, &references, change)? {
        return Ok(Some(reason));
    }
    if objects.adds_empty_directory(change)? {
        return Ok(Some("it adds a directory without files".to_owned()));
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
    references: &References,
    change: Carried,
) -> Result<Option<String>> {
    for file in objects.changed_files(Some(change.from), Some(change.to))? {
        let path = String::from_utf8_lossy(&file.path);
        let mut sides = file.old.into_iter().chain(file.new);
        let what = if !sides.all(TreeFile::is_regular) {
            "is a link or a submodule".to_owned()
        } else if file.new.is_some_and(TreeFile::is_executable)
            && !file.old.is_some_and(TreeFile::is_executable)
        {
            "becomes executable".to_owned()
        } else if file.old.is_none() && path.split('/').any(can_be_misread) {
            "has a name that some programs read as another one".to_owned()
        } else if let Some(source) = references.leading_to(&path) {
            format!("can be reached from {}", quote::path(source))
        } else {
            continue;
        };
        return Ok(Some(format!("{} {what}", quote::path(&*path))));
    }
    Ok(None)
}

/// Windows takes `AGENTS.md::$DATA`, `AGENTS.md ` and `CLAUDE~1` for other files, and a command takes
/// `-rf.md` for an option.
fn can_be_misread(name: &str) -> bool {
    name.contains(['\\', ':', '~'])
        || name.contains(char::is_control)
        || name.ends_with(' ')
        || name.starts_with('-')
}

/// Returns a change that an approver rejects, and whose edits this one would bring back.
fn rejected_likeness(session: &Session, change: Carried) -> Result<Option<EntryId>> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let rule = session.charter()?.1.approval_of_changes();
    let by_approvers = tally.rejected_latest_first().filter(|id| {
        let mut opinions = tally.opinions(*id).into_iter();
        opinions
            .any(|opinion| opinion.verdict == Verdict::Reject && rule.has_holder(&opinion.member))
    });
    Ok(by_approvers.take(RECENT_REJECTIONS).find(|id| {
        // A rejected change may be malformed, or gone from the server. That must stop no other change.
        commits_of(session, *id).is_some_and(|rejected| {
            share_an_edit(objects, change, rejected).unwrap_or(false)
                || repeats_added_lines(objects, change, rejected).unwrap_or(false)
        })
    }))
}
