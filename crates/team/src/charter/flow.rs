//! The choreography of a charter of the ledger, or of a charter file.

use std::path::Path;

use git_quorum_core::charter::Charter;
use git_quorum_repository::analysis::flow::{
    Finding, FindingKind, Flow, FlowStep, Part, Routes, Silence,
};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::wording::with_commas;
use schemars::JsonSchema;
use serde::Serialize;

use super::ci_checks::refuse_unusable_ci;
use super::file::CharterFile;
use super::show::show_charter;
use super::warnings::all_charter_warnings;
use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::input::parse_name;
use crate::session::Session;
use crate::{Code, Note};

/// What fixes a charter under which no change gets its approvals.
const REMEDY: &str =
    "let the author's approval count, ask for a smaller quorum, or add a voting member";

/// What to show beside the steps.
#[derive(Debug, Clone, Default)]
pub struct ShowFlow {
    /// The member whose part is wanted.
    pub member: Option<String>,
    /// How many kinds of change to check, and how many orders of each. `None` checks nothing.
    pub check: Option<usize>,
}

/// The choreography of a charter.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct FlowView {
    /// The steps, stage by stage.
    pub steps: Vec<FlowStep>,
    /// One member's part. `None` unless it was asked for.
    pub part: Option<Part>,
    /// What follows from the steps. `None` unless it was asked for.
    pub check: Option<FlowCheck>,
}

/// What follows from the steps of a charter.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct FlowCheck {
    /// The orders in which changes can go through.
    pub routes: Routes,
    /// Whose silence would stop which step.
    pub silences: Vec<Silence>,
    /// Steps that can never come, and orders without effect.
    pub findings: Vec<Finding>,
}

/// Shows the choreography of the charter whose id begins with these digits. `None` means the charter
/// in force. A check that finds a dead step has a negative result.
pub fn flow(
    session: &Session,
    typed: Option<&str>,
    request: &ShowFlow,
) -> Result<Answer<FlowView>> {
    let charter = show_charter(session, typed)?.view.charter;
    Ok(flow_of(&charter, request)?.notes(session.notes.clone()))
}

/// Shows the choreography of a charter file. Its key files are looked up from `directory`.
pub fn flow_of_file(
    file: &CharterFile,
    directory: &Path,
    request: &ShowFlow,
) -> Result<Answer<FlowView>> {
    let charter = file.charter(directory, |_| Vec::new())?;
    let warnings = all_charter_warnings(&charter).into_iter();
    Ok(flow_of(&charter, request)?.notes(warnings.map(Note::Charter)))
}

fn flow_of(charter: &Charter, request: &ShowFlow) -> Result<Answer<FlowView>> {
    let flow = Flow::of(charter);
    let view = FlowView {
        steps: flow.steps().to_vec(),
        part: match &request.member {
            Some(typed) => Some(part_of(charter, &flow, typed)?),
            None => None,
        },
        check: request.check.map(|limit| FlowCheck {
            routes: flow.routes(limit),
            silences: flow.silences(),
            findings: flow.findings(),
        }),
    };
    if let Some(check) = &view.check
        && dead_step(&check.findings).is_some()
    {
        return Ok(Answer::no(Code::BadCharter, view).next(Hint::words(REMEDY)));
    }
    Ok(Answer::yes(view))
}

fn part_of(charter: &Charter, flow: &Flow<'_>, typed: &str) -> Result<Part> {
    let name = parse_name(typed)?;
    if charter.member(&name).is_none() {
        let members = with_commas(charter.members().iter().map(|member| &member.name));
        let message = format!("This charter has no member {name}.");
        let next = format!("name one of {members}");
        return Err(Error::new(Code::NoSuchMember, message).hint(next));
    }
    Ok(flow.part_of(&name))
}

fn dead_step(findings: &[Finding]) -> Option<&Finding> {
    findings
        .iter()
        .find(|finding| finding.kind == FindingKind::Dead)
}

/// Refuses a charter with a step that nobody can take.
///
/// Such a charter is valid, and ends its ledger: even the change that would fix it needs that step.
pub(crate) fn refuse_dead_steps(charter: &Charter) -> Result<()> {
    refuse_unusable_ci(charter)?;
    let findings = Flow::of(charter).findings();
    let Some(dead) = dead_step(&findings) else {
        return Ok(());
    };
    let message = format!(
        "Nothing could be decided under this charter: {}.",
        dead.text
    );
    Err(Error::new(Code::BadCharter, message).hint(REMEDY))
}
