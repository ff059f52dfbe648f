//! The report for auditors: every decision that this clone knows, what is unusual about them, and
//! what the report cannot show. Checks every signature again and trusts no cache.

mod findings;
pub mod json;
pub mod report;
mod row;

pub use crate::evidence::register::Audit;
use crate::evidence::register::{Scope, audit_with_merges};
pub use crate::evidence::wording::limits::REVIEWERS_NOT_SHOWN;
use git_quorum_repository::repo::Repo;

use crate::{Answer, Context, Result};
use report::Report;

/// Makes the report. A violation is a part of the report, not a negative result. The open gaps of a
/// branch that a forge merges are a violation.
pub fn audit(repo: Repo, context: &Context, request: &Audit) -> Result<Answer<Report>> {
    Ok(
        audit_with_merges(repo, context, request, &Scope::default())?
            .map(|it| Report::of(it.register, &it.examination)),
    )
}

/// Makes the report, with the measures of each reviewer. They cover the changes of refs that were
/// proposed in the period.
pub fn audit_reviewers(repo: Repo, context: &Context, request: &Audit) -> Result<Answer<Report>> {
    let scope = Scope {
        reviewers: true,
        ..Scope::default()
    };
    Ok(audit_with_merges(repo, context, request, &scope)?
        .map(|it| Report::of(it.register, &it.examination)))
}
