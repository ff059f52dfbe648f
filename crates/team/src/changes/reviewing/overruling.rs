//! What an approval says about objections and the quorum: it overrules members, or overrides
//! (`ledger-spec/deciding.md`, "Override and overrule", and `duties.md`, "Objections").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Objection;
use git_quorum_core::ledger::{Override, Overrule, Review, Statement};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::wording::with_commas;

use super::review_request::ReviewRequest;
use crate::changes::discussion::objection::{ObjectionView, reasons_of};
use crate::error::{Error, Result};
use crate::session::writer::Writer;
use crate::{Code, hints};

/// Returns the statements that follow an approval in its entry. Leaves out those that stand already.
///
/// # Errors
/// If one of them would have no effect, or if the approval ignores an objection.
pub(super) fn amendments(
    writer: &Writer,
    review: &Review,
    request: &ReviewRequest,
) -> Result<Vec<Statement>> {
    let (session, own, proposal) = (writer.session(), writer.member(), review.proposal);
    let tally = &session.loaded.tally;
    if (request.overrides || !request.overrules.is_empty()) && review.text.trim().is_empty() {
        let message =
            "An override or overruling is an exception in the audit, so it needs a reason.";
        let hint = "repeat the command with -m WHY";
        return Err(Error::new(Code::Usage, message).hint(hint));
    }
    let objections = tally.objections(proposal);
    let mut statements = Vec::new();
    for member in &request.overrules {
        let statement = Statement::from(Overrule {
            member: member.clone(),
            proposal,
        });
        if is_overruling_due(writer, review, member, &objections)?
            && !statements.contains(&statement)
        {
            statements.push(statement);
        }
    }
    if request.overrides {
        check_may_override(writer)?;
        if !tally
            .overriders(tally.charter_in_force(), proposal)
            .contains_key(own)
        {
            statements.push(Override { proposal }.into());
        }
    } else if !request.anyway {
        let mut unanswered = objections;
        unanswered.retain(|it| {
            let is_answered =
                request.overrules.contains(&it.member) || it.overruled_by.contains(own);
            it.is_about_this_change && it.member != *own && !is_answered
        });
        if !unanswered.is_empty() {
            return Err(objected(writer, review, &unanswered)?);
        }
    }
    Ok(statements)
}

/// Fails unless the member holds `override` under the charter in force.
pub fn check_may_override(writer: &Writer) -> Result<()> {
    let (member, (_, charter)) = (writer.member(), writer.session().charter()?);
    if charter.may_override(member) {
        return Ok(());
    }
    let message =
        format!("{member} does not hold `override` under the charter, so nothing was signed.");
    Err(Error::new(Code::WouldNotCount, message).hint(hints::show_charter()))
}

/// Returns `false` if the member has overruled the objector already.
fn is_overruling_due(
    writer: &Writer,
    review: &Review,
    objector: &MemberName,
    objections: &[Objection],
) -> Result<bool> {
    let (session, own) = (writer.session(), writer.member());
    let change = session.change_id(review.proposal);
    let why = match objections.iter().find(|it| it.member == *objector) {
        Some(objection) if objection.may_overrule.contains(own) => return Ok(true),
        Some(objection) if objection.overruled_by.contains(own) => return Ok(false),
        Some(_) if objector == own => {
            "An approval without --overrule ends your own objection".to_owned()
        }
        Some(objection) if objection.needed.is_none() => {
            format!("{objector} holds `override`, and cannot be overruled")
        }
        Some(_) => {
            "Only members who may approve the change, and whose fault domain did not propose it, can \
             overrule"
                .to_owned()
        }
        None => {
            // Others may have ended the objection a moment ago. Then the approval is enough.
            let overrulings = session.loaded.tally.overrulings(change);
            if overrulings.iter().any(|it| it.member == *objector) {
                return Ok(false);
            }
            format!("{objector} has no standing objection to {}", change.short())
        }
    };
    let message = format!("{why}, so nothing was signed.");
    Err(Error::new(Code::WouldNotCount, message).hint(hints::status(change)))
}

/// Returns the error that shows objections to a member that is about to approve.
fn objected(writer: &Writer, review: &Review, objections: &[Objection]) -> Result<Error> {
    let (session, own) = (writer.session(), writer.member());
    let id = session.change_id(review.proposal).short();
    let members = with_commas(objections.iter().map(|it| &it.member));
    let mut message = format!("Nothing was signed, because {id} has an objection by {members}.");
    for objection in objections {
        for line in reasons_of(&session.loaded.tally, objection).lines() {
            message += &format!("\n{}: {line}", objection.member);
        }
    }

    let mut overruling = String::new();
    for objection in objections.iter().filter(|it| it.may_overrule.contains(own)) {
        overruling += &format!(" --overrule {}", objection.member);
    }
    let answer = if !overruling.is_empty() {
        format!("if it is wrong, run `git quorum approve {id} -m WHY{overruling}`; ")
    } else if session.charter()?.1.may_override(own) {
        format!("if it is wrong, run `git quorum approve {id} --override -m WHY`; ")
    } else {
        String::new()
    };
    let hint = Hint::after(
        &format!(
            "{answer}if it is right, run `git quorum reject {id} -m WHY`; --anyway approves and leaves \
         it standing; check it first"
        ),
        format!("git quorum show {id}"),
    );
    let views: Vec<_> = objections
        .iter()
        .map(|it| ObjectionView::of(&session.loaded.tally, it))
        .collect();
    Ok(Error::new(Code::Objected, message)
        .hint(hint)
        .details(serde_json::json!({ "objections": views })))
}
