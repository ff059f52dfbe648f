//! Adds the models that read first to a team, for `team new`, `charter add-member` and `start`.

use git_quorum_core::charter::{Charter, Member, MemberName};
use git_quorum_panel::start::{Site, Start, TeamModels, installed_model};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::wording::with_and;
use git_quorum_team::approver::{is_model, models};
use git_quorum_team::changes::proposing::propose::Proposed;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::propose::{
    CharterPlan, ProposeCharter, plan_charter, propose_charter,
};
use git_quorum_team::session::settings_record::{RecordUpdate, TestSettings, update_record};
use git_quorum_team::setup::team::check_has_no_watcher;
use git_quorum_team::{Answer, Code, Context, Error, Note, Result, Session, Writer, hints};
use schemars::JsonSchema;
use serde::Serialize;

use super::home::home;
use super::interface::ModelProposal;
use super::person::at_site;
use crate::cli::reply::{never, reply};
use crate::cli::run_options::host;
use crate::cli::{CommandResult, Failure, shell, terminal};

/// The charter that admits new models, or an empty plan if all are members already.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
pub(super) enum Admission {
    Proposed(Box<Proposed>),
    NotNeeded(CharterPlan),
}

/// Asks her whether an installed agent program should read first. Returns its preset if so.
pub(crate) fn offer_model() -> Result<Option<String>> {
    let Some(preset) = installed_model(&shell::working_directory()?, &host(false)?) else {
        return Ok(None);
    };
    terminal::tell(&format!(
        "{preset} can read each change before you do, and send its defects back to your agent. That \
         spends your quota, and needs a login of its own."
    ));
    Ok(terminal::confirm(&format!("Let {preset} read first?"))?.then_some(preset))
}

/// Tries the models of a team that does not exist yet, and returns them as members.
pub(crate) fn set_up_models(
    reviewers: &[String],
    unconfined: bool,
) -> std::result::Result<Vec<Member>, Failure> {
    let request = Start {
        unconfined,
        ..request_for(reviewers.to_vec())?
    };
    at_site(None, |site| {
        let models = TeamModels::with(site, &request)?;
        models.try_and_save(site, &[])?;
        Ok(models.members()?)
    })
}

pub(crate) fn add_model(reviewer: String, proposal: ModelProposal) -> CommandResult {
    let request = request_for(vec![reviewer])?;
    at_site(None, |site| {
        let mut added = add_models(site, &request, proposal)?;
        if check_has_no_watcher(site.repo).is_ok() {
            let advice = "The watcher of this clone runs the model. To start it: git quorum team watch \
                          --background";
            added.notes.push(Note::ToDo(advice.to_owned()));
        }
        reply_for_models(site, added)
    })
}

fn request_for(reviewers: Vec<String>) -> Result<Start> {
    Ok(Start {
        reviewers,
        directory: shell::working_directory()?,
        ..Start::default()
    })
}

/// Tries the models of a request, records their settings, and proposes those that are no members yet.
pub(super) fn add_models(
    site: &Site<'_>,
    request: &Start,
    mut proposal: ModelProposal,
) -> Result<Answer<Admission>> {
    // The site asks for her passphrase only once.
    let mut context = site.context.clone();
    let mut session = Session::open(site.repo.clone(), &context)?;
    shell::fetch(&mut session)?;
    if shell::is_her_terminal() {
        context.terminal = shell::context().terminal;
        proposal.write = session.as_approver(&context, proposal.write)?;
    }
    let wanted = TeamModels::with(site, request)?;
    let edit = admission(session.charter()?.1, wanted.members()?)?;
    // No refusal may come after a login and a review.
    if let Some(edit) = &edit {
        plan_charter(&session, &edit.clone().into())?;
    }
    let update = RecordUpdate {
        given: TestSettings::from_iter([wanted.try_and_save(site, &request.logins)?]),
        ..RecordUpdate::default()
    };
    let notes = update_record(&session, &context, &update)?.notes;
    let Some(edit) = edit else {
        let (_, charter) = session.charter()?;
        let plan = CharterPlan::between(charter, charter);
        return Ok(Answer::yes(Admission::NotNeeded(plan)).notes(notes));
    };
    let answer = propose(session, &context, edit, proposal)?.notes(notes);
    Ok(answer.map(|proposed| Admission::Proposed(Box::new(proposed))))
}

/// Returns the change of the charter that admits models. `None` if all are members already.
fn admission(charter: &Charter, wanted: Vec<Member>) -> Result<Option<CharterEdit>> {
    if !charter.version().has_comments {
        let message = "A model needs a ledger of format version 2 or later.";
        return Err(Error::new(Code::WouldNotCount, message).hint(hints::propose_upgrade()));
    }
    let mut edits = Vec::new();
    for model in wanted {
        match charter.member(&model.name) {
            None => edits.push(CharterEdit::AddMember(model)),
            Some(known) if known.key == model.key && is_model(charter, &known.name) => {}
            Some(known) => {
                let message = format!(
                    "The team has a member {} already, which is no model of this clone.",
                    known.name
                );
                let command = "git quorum charter add-member NAME --reviewer PROGRAM";
                let hint = Hint::after("give the model another name", command);
                return Err(Error::new(Code::BadCharter, message).hint(hint));
            }
        }
    }
    Ok((!edits.is_empty()).then_some(CharterEdit::Several(edits)))
}

fn propose(
    session: Session,
    context: &Context,
    edit: CharterEdit,
    proposal: ModelProposal,
) -> Result<Answer<Proposed>> {
    let request = ProposeCharter {
        title: proposal
            .title
            .unwrap_or_else(|| "Let a model read first".to_owned()),
        next: edit.into(),
        text: proposal.description,
        approve: !proposal.withholds_approval,
    };
    let mut writer = Writer::open(session, context, &proposal.write)?;
    propose_charter(&mut writer, &request)
}

pub(super) fn reply_for_models(site: &Site<'_>, mut added: Answer<Admission>) -> CommandResult {
    let session = Session::open(site.repo.clone(), site.context)?;
    let text = match &added.view {
        Admission::Proposed(new) if session.loaded.tally.is_reviewed(new.proposal.id) => {
            format!(
                "The model works. It reads first once the watcher has voted on {}.",
                new.proposal.id.short()
            )
        }
        Admission::Proposed(new) => {
            let id = new.proposal.id.short();
            added.next = Some(Hint::command(format!("git quorum charter show {id}")));
            format!("The model works. It reads first once the team has approved {id}.")
        }
        Admission::NotNeeded(_) => format!(
            "The watcher of this clone lets {} read first.",
            with_and(models(session.charter()?.1))
        ),
    };
    reply(added, |_| text, never)
}

/// Returns the voters that the service runs for a team with an approval rule. They never read a change.
pub(crate) fn voting_reviewers(session: &Session) -> Result<Vec<MemberName>> {
    let (_, charter) = session.charter()?;
    let panel = home()?.panel(session.ledger());
    let mut names = Vec::from_iter(charter.voters().map(|voter| voter.name.clone()));
    names.retain(|name| !charter.approval_of_changes().is_quorum() && panel.key(name).exists());
    Ok(names)
}
