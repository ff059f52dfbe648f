//! Proposing the next charter.

use std::collections::BTreeSet;
use std::path::PathBuf;

use git_quorum_audit::people_changes::consenting;
use git_quorum_core::charter::{Charter, Member, Policy, ProposedCharter, Removal, Threshold};
use git_quorum_core::consensus::own_tips;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CharterProposal, Statement};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::store::is_ledger_of_start;
use git_quorum_repository::wording::{charter_changes, with_and};
use schemars::JsonSchema;
use serde::Serialize;

use super::approvals::{Approvals, limits_of_rules};
use super::edit::{CharterEdit, Thresholds};
use super::file::{CharterFile, in_version};
use super::flow::refuse_dead_steps;
use super::forge::{ForgeEdit, ending_rules, unreviewed_branches, with_forge_edits};
use super::merged_lines::{Adjusted, apply_and_adjust};
use super::model_roles::is_for_model;
use super::policy::note_on_lists;
use super::roles::notes_on_unused_roles;
use super::warnings::all_charter_warnings;
use crate::answer::Answer;
use crate::changes::forge::ending_approvals::ended_by_charter;
use crate::changes::planning::alerts::note_on_absences;
use crate::changes::planning::propose_request::check_title;
use crate::changes::proposing::propose::Proposed;
use crate::changes::reviewing::only_approver::confirm_without_her;
use crate::changes::signing::draft::approve;
use crate::changes::standing::unreviewed::check_may_add_proposal;
use crate::changes::versions::open::is_pending;
use crate::error::{Error, Result};
use crate::session::Session;
use crate::session::missing_refs::missing_refs;
use crate::session::writer::Writer;
use crate::{Code, Note, hints};

/// The next charter, as the caller describes it.
#[derive(Debug)]
#[allow(
    clippy::large_enum_variant,
    reason = "callers build both variants, once for each command"
)]
pub enum NextCharter {
    /// The whole charter. Members that the file leaves out are removed.
    File {
        /// The charter file.
        file: CharterFile,
        /// The directory from which key files of the charter file are looked up.
        folder: PathBuf,
    },
    /// The charter in force with one change.
    Edited {
        /// The change.
        edit: CharterEdit,
        /// The quorum afterwards. `None` means the smallest safe one, or the present one if it is
        /// larger.
        quorum: Option<usize>,
        /// How many approvals a change needs afterwards. A number needs format version 5.
        approvals: Option<Approvals>,
        /// Changes of the forge branches and accounts. They need format version 4.
        forge: Vec<ForgeEdit>,
    },
}

impl From<CharterEdit> for NextCharter {
    fn from(edit: CharterEdit) -> Self {
        Self::Edited {
            edit,
            quorum: None,
            approvals: None,
            forge: Vec::new(),
        }
    }
}

/// What a charter would change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CharterPlan {
    /// What changes, in words. What decides comes first.
    pub changes: Vec<String>,
    /// How many members would vote.
    pub n: usize,
    /// How many of them could be faulty.
    pub f: usize,
    /// How many would make a quorum.
    pub q: usize,
}

impl CharterPlan {
    pub fn between(in_force: &Charter, next: &Charter) -> Self {
        let Threshold { n, f, q, .. } = next.threshold();
        let changes = charter_changes(in_force, next);
        Self { changes, n, f, q }
    }
}

/// A charter to propose.
#[derive(Debug)]
pub struct ProposeCharter {
    /// The charter.
    pub next: NextCharter,
    /// A title for reviewers: one line, at most 200 bytes.
    pub title: String,
    /// A description for reviewers, at most 16384 bytes.
    pub text: String,
    /// Whether the proposer approves the proposal at once.
    pub approve: bool,
}

/// Says what the next charter would change. Signs nothing.
pub fn plan_charter(session: &Session, next: &NextCharter) -> Result<Answer<CharterPlan>> {
    let (_, in_force) = session.charter()?;
    let Adjusted { charter, note } = next_charter(session, next)?;
    let plan = CharterPlan::between(in_force, &charter);
    let notes = notes_about(session, next, &charter)?;
    Ok(Answer::yes(plan).notes(note).notes(notes))
}

/// Returns what everyone should know before the next charter is decided.
fn notes_about(session: &Session, asked: &NextCharter, next: &Charter) -> Result<Vec<Note>> {
    let (_, in_force) = session.charter()?;
    let mut added = next.protected().to_vec();
    added.retain(|pattern| !in_force.protected().contains(pattern));
    let warnings = all_charter_warnings(next).into_iter().map(Note::Charter);
    let mut notes: Vec<_> = warnings.collect();
    notes.extend(note_on_absences(session, next));
    notes.extend(missing_refs(&session.repo, &added)?);
    notes.extend(unreviewed_branches(&added, next));
    notes.extend(unguarded_requirements(in_force, next));
    notes.extend(notes_on_unused_roles(in_force, next));
    notes.extend(notes_on_approval_rules(in_force, next));
    notes.extend(note_on_released_changes(session, in_force, next));
    notes.extend(ending_rules(&session.loaded.tally, next));
    for line in ended_by_charter(&session.loaded.tally, in_force) {
        notes.push(Note::ToDo(format!("The new charter {line}")));
    }
    notes.extend(note_on_lists(&in_force.workflow().lines, next));
    if let NextCharter::Edited { edit, .. } = asked
        && edit.includes(|it| matches!(it, CharterEdit::Set { .. }))
        && [in_force, next]
            .iter()
            .all(|it| *it.policy() == Policy::default())
    {
        notes.push(Note::NoPolicy);
    }
    Ok(notes)
}

/// Says what a team must know if the next charter has other approval rules.
fn notes_on_approval_rules(in_force: &Charter, next: &Charter) -> Vec<Note> {
    let mut notes = Vec::new();
    if in_force.policy().approval != next.policy().approval {
        notes.extend(limits_of_rules(next));
    }
    let begins =
        in_force.approval_of_changes().is_quorum() && !next.approval_of_changes().is_quorum();
    if begins && next.has_local_checks() {
        notes.push(
            "With fewer approvals than a quorum's, a tester whose machine cannot confine tests needs \
             quorum.runner, or: git quorum team watch --unconfined --background"
                .to_owned(),
        );
    }
    notes.into_iter().map(Note::ToDo).collect()
}

/// Names the open changes whose objections end, because the next charter removes their members.
fn note_on_released_changes(session: &Session, in_force: &Charter, next: &Charter) -> Option<Note> {
    let tally = &session.loaded.tally;
    let follows_keys = !next.approval_of_changes().is_quorum();
    let mut released = Vec::new();
    for proposal in tally.unsettled() {
        let id = proposal.id;
        if tally.first_version(id) != id || tally.ref_change(id).is_none() || tally.is_withdrawn(id)
        {
            continue;
        }
        let objections = tally.objections(id);
        let all_leave = objections.iter().all(|it| {
            next.member(&it.member).is_none()
                && !(follows_keys && next.renamed(in_force, &it.member).is_some())
        });
        if all_leave && !objections.is_empty() {
            released.push(id.short());
        }
    }
    if released.is_empty() {
        return None;
    }
    Some(Note::ToDo(format!(
        "This ends the only objections to {}. Reject what must not land.",
        with_and(released)
    )))
}

/// Returns a note for each new or changed requirement whose holders have no say in the charter.
fn unguarded_requirements(in_force: &Charter, next: &Charter) -> Vec<Note> {
    let all = &next.rules().requirements;
    let mut notes = Vec::new();
    for rule in all {
        let approves_charters = next
            .approval_of_charters()
            .rule()
            .and_then(|it| it.by.as_ref());
        let is_guarded = approves_charters == Some(&rule.by)
            || all.iter().any(|guard| guard.charter && guard.by == rule.by);
        if !is_guarded && !is_for_model(rule) && !in_force.rules().requirements.contains(rule) {
            let holders = next.holders_of(rule);
            let domains: BTreeSet<_> = holders.map(|member| &member.domain).collect();
            // Only holders of `override` may block their own removal (`ledger-spec/charter.md`).
            let needed = if next.policy().overriders.as_ref() == Some(&rule.by) {
                1
            } else {
                next.threshold().f.max(1) + 1
            };
            notes.push(Note::QuorumCanDrop {
                domains_lacking: needed.saturating_sub(domains.len()),
                rule: rule.name.clone(),
                by: rule.by.clone(),
            });
        }
    }
    notes
}

/// Builds the next charter. Fails if it is the one in force.
fn next_charter(session: &Session, next: &NextCharter) -> Result<Adjusted> {
    let (id, in_force) = session.charter()?;
    if let NextCharter::File { file, .. } = next
        && let Some(old) = file.follows
        && old != id
    {
        let message = format!(
            "The file was made from the charter {}, and another one is in force now. The file \
             would undo what that one changed.",
            old.short()
        );
        let hint = "start again from `git quorum charter show --toml`; to propose the file all \
                      the same, delete its line `follows`";
        return Err(Error::new(Code::Superseded, message).hint(hint));
    }
    let removed = |members: &[Member]| removals(session, in_force, members);
    let edited = match next {
        NextCharter::File { file, folder, .. } => Adjusted {
            charter: file.charter(folder, removed)?,
            note: None,
        },
        NextCharter::Edited {
            edit,
            quorum,
            approvals,
            forge,
        } => {
            let thresholds = Thresholds {
                quorum: *quorum,
                approvals: *approvals,
            };
            let adjusted = apply_and_adjust(edit, in_force, thresholds, removed)?;
            Adjusted {
                charter: with_forge_edits(adjusted.charter, forge)?,
                ..adjusted
            }
        }
    };
    let charter = in_version(edited.charter, in_force.version())?;
    if charter == *in_force {
        let message = "The proposed charter equals the one in force.";
        return Err(Error::new(Code::NothingToPropose, message).hint(hints::show_charter()));
    }
    refuse_dead_steps(&charter)?;
    check_may_trust(session, &charter)?;
    Ok(Adjusted {
        charter,
        note: edited.note,
    })
}

/// Proposes the next charter, approves the proposal, and pushes. The same proposal again adds
/// nothing.
pub fn propose_charter(writer: &mut Writer, request: &ProposeCharter) -> Result<Answer<Proposed>> {
    check_title(&request.title)?;
    let session = writer.session();
    let (base, in_force) = session.charter()?;
    let Adjusted { charter, note } = next_charter(session, &request.next)?;
    let changes = charter_changes(in_force, &charter);
    let notes = notes_about(session, &request.next, &charter)?;
    let proposal = writer.masked(CharterProposal {
        base,
        charter: ProposedCharter::Known(Box::new(charter)),
        text: request.text.clone(),
        title: request.title.clone(),
    });
    Ok(submit(writer, proposal, changes, request.approve)?
        .notes(note)
        .notes(notes))
}

/// Appends a proposal unless the member has the same one open, and pushes. `changes` are for the view.
pub fn submit(
    writer: &mut Writer,
    proposal: CharterProposal,
    changes: Vec<String>,
    approves: bool,
) -> Result<Answer<Proposed>> {
    let existing = find_existing(writer, &proposal);
    if existing.is_none() {
        check_may_add_proposal(writer)?;
    }
    if approves && let ProposedCharter::Known(next) = &proposal.charter {
        let tally = &writer.session().loaded.tally;
        let agreed = existing.map(|id| consenting(tally, id)).unwrap_or_default();
        confirm_without_her(writer, next, &agreed)?;
    }
    let id = match existing {
        Some(id) => id,
        None => writer
            .append(vec![Statement::ProposeCharter(proposal)], None)?
            .ok_or_else(|| Error::internal("The proposal was not appended."))?,
    };
    if approves {
        approve(writer, id)?;
    }
    writer.finish(&[])?;
    let mut answer = Proposed::answer(writer, id, existing.is_some(), None)?;
    answer.view.changes = changes;
    Ok(answer)
}

/// The member's own open proposal of the same charter.
fn find_existing(writer: &Writer, wanted: &CharterProposal) -> Option<EntryId> {
    let tally = &writer.session().loaded.tally;
    for proposal in tally.proposals() {
        if proposal.proposer == *writer.member()
            && let Some(change) = tally.charter_change(proposal.id)
            && change.base == wanted.base
            && change.charter == wanted.charter
            && is_pending(tally, proposal.id)
        {
            return Some(proposal.id);
        }
    }
    None
}

/// Former members: those of the charter in force, and the members that the new charter leaves out,
/// each with the last known entry.
fn removals(session: &Session, in_force: &Charter, members: &[Member]) -> Vec<Removal> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let mut removals = in_force.removed().to_vec();
    for old in in_force.members() {
        if members.iter().any(|member| member.name == old.name) {
            continue;
        }
        let latest = own_tips(tally, &old.name)
            .into_iter()
            .map(|tip| dag.entry(tip))
            .max_by_key(|entry| (entry.seq, entry.id));
        removals.push(Removal {
            key: old.key,
            last: latest.map(|entry| entry.id),
            name: old.name.clone(),
        });
    }
    removals
}

/// Refuses trusted paths under a panel, whose testers would raise no doubts.
pub(super) fn check_may_trust(session: &Session, next: &Charter) -> Result<()> {
    if next.trust().is_empty() || !is_ledger_of_start(&session.loaded.tally) {
        return Ok(());
    }
    let message = "Trusted paths are for a team with approvers, and a panel runs this ledger.";
    let hint = Hint::words("its reviewers already approve changes without you");
    Err(Error::new(Code::BadCharter, message).hint(hint))
}
