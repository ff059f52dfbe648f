//! Why a value, a decision or a forge branch does not pass.

use std::fmt::Display;

use git_quorum_audit::walk::RewriteCause;
use git_quorum_audit::{Backing, Location, Violation};
use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::store::{BindingError, BoundField};
use git_quorum_repository::wording::{broken_slot, counted, with_commas};

use crate::evidence::merges::branch::{BranchProblem, RewriteView};
use crate::evidence::violation::Uncompared;

/// How many lost commits a sentence names.
const NAMED: usize = 3;

pub(crate) fn violation(violation: &Violation) -> String {
    match violation {
        Violation::NotBacked {
            name,
            place,
            value,
            backing,
        } => {
            let why = match backing {
                Backing::NothingDecided => "and nothing was decided about it yet",
                Backing::NothingLanded => "where its decisions start: none has landed there",
                _ => return unbacked(name, place, *value),
            };
            format!("{name} ({place}) is {}, {why}.", in_full(*value))
        }
        Violation::SetBack {
            name, place, from, ..
        } => {
            let short = from.short();
            let why = match place {
                Location::Here => format!(
                    "decision {short} seems to have landed here: its commit is here, and its \
                     proposal ref is gone"
                ),
                _ => format!("{place} had shown decision {short}"),
            };
            format!("{name} ({place}) was moved back to an older value: {why}.")
        }
        Violation::DecisionDiffers { proposal, field } => {
            format!("decision {}: {}", proposal.short(), differs(*field))
        }
        Violation::DecisionUnreadable { proposal, why } => {
            let id = proposal.short();
            format!("decision {id} cannot be checked, because evidence is missing: {why}")
        }
        Violation::AgreementBroken(slot) => broken_slot(slot),
    }
}

pub(crate) fn unbacked(name: &RefName, place: &impl Display, value: Option<Oid>) -> String {
    let value = in_full(value);
    format!("{name} ({place}) is {value}, which no decision backs.")
}

fn in_full(value: Option<Oid>) -> String {
    value.map_or("absent".to_owned(), |oid| oid.to_string())
}

pub(crate) fn differs(field: BoundField) -> String {
    BindingError::Differs(field).to_string()
}

pub(crate) fn uncompared(why: &Uncompared) -> String {
    match why {
        Uncompared::FirstVersion(change) => format!(
            "the commit that was proposed as {} is not here, only its cherry-pick",
            change.short()
        ),
        Uncompared::Unreadable(error) => error.to_string(),
    }
}

pub(crate) fn branch_problem(name: &str, place: &Location, problem: &BranchProblem) -> String {
    let what = match problem {
        BranchProblem::Rewritten(rewrite) => {
            let why = with_commas(rewrite.causes.iter().map(|it| rewrite_cause(rewrite, *it)));
            format!("was REWRITTEN: {why}")
        }
        BranchProblem::NotOnBranch(commit) => {
            format!("does not have {commit} among its first parents since its start")
        }
        BranchProblem::Intermediate(commit) => {
            format!("has {commit} inside a rebased request, so nobody reviewed its files")
        }
        BranchProblem::MissingObjects => {
            "has merges whose cleared commits are MISSING in this clone".to_owned()
        }
        BranchProblem::OpenGaps(count) => format!(
            "has {} that no clearance backs and no owner has acknowledged",
            counted(*count, "commit")
        ),
    };
    format!("{name} ({place}) {what}.")
}

fn rewrite_cause(rewrite: &RewriteView, cause: RewriteCause) -> String {
    if cause != RewriteCause::TipsLost {
        return cause.description().to_owned();
    }
    let lost = quote::first_few(rewrite.lost.shown.iter().map(Oid::short), NAMED);
    format!("{} ({lost})", cause.description())
}
