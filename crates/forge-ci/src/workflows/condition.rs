//! Evaluates the `if` of a job or a step, as far as the event and the branch decide it.

use github_actions_expressions::context::Context;
use github_actions_expressions::op::{BinExpr, BinOp, UnOp};
use github_actions_expressions::{Evaluation, Expr, SpannedExpr};

/// The contexts that describe a pull request, or say whether there is one.
const OF_REQUEST: [&str; 6] = [
    "base_ref",
    "event.action",
    "event.number",
    "event.pull_request",
    "event_name",
    "head_ref",
];

/// The contexts whose values are unknown, but never empty.
const NEVER_EMPTY: [&str; 4] = [
    "actor",
    "event.repository.full_name",
    "repository",
    "repository_owner",
];

/// What has started a workflow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Start {
    PullRequest,
    /// The push of a team's tester.
    TesterPush,
}

impl Start {
    /// Returns the value of a context as an expression. `None` if it depends on more than the start.
    fn value_of(self, context: &str) -> Option<&'static str> {
        let name = name_below_forge(context)?;
        Some(match (self, name) {
            (_, "event.repository.default_branch") => "'main'",
            (_, "ref_type") => "'branch'",
            (Self::PullRequest, "event_name") => "'pull_request'",
            (Self::PullRequest, "ref") => "'refs/pull/1/merge'",
            (Self::PullRequest, "ref_name") => "'1/merge'",
            (Self::TesterPush, "event_name") => "'push'",
            (Self::TesterPush, "ref" | "event.ref") => "'refs/heads/quorum-ci/member/1-1'",
            (Self::TesterPush, "ref_name") => "'quorum-ci/member/1-1'",
            (Self::TesterPush, "head_ref" | "base_ref") => "''",
            (Self::TesterPush, _) if is_of_request(name) => "null",
            _ => return None,
        })
    }

    /// Returns whether a condition is false whatever else happens. One that cannot be parsed is not.
    pub(super) fn rules_out(self, condition: &str) -> bool {
        Expr::parse(condition).is_ok_and(|parsed| self.truth_of(&parsed) == Some(false))
    }

    /// Returns `None` if the value depends on something unknown.
    fn truth_of(self, expression: &SpannedExpr<'_>) -> Option<bool> {
        match &expression.inner {
            Expr::BinExpr(BinExpr { lhs, op, rhs }) if matches!(op, BinOp::And | BinOp::Or) => {
                let decisive = Some(*op == BinOp::Or);
                match [self.truth_of(lhs), self.truth_of(rhs)] {
                    sides if sides.contains(&decisive) => decisive,
                    [left, right] => left.and(right),
                }
            }
            // Workflows tell a request from a fork by comparing its repository with their own.
            Expr::BinExpr(BinExpr { lhs, op, rhs })
                if matches!(op, BinOp::Eq | BinOp::Neq)
                    && (self.are_null_and_text(lhs, rhs) || self.are_null_and_text(rhs, lhs)) =>
            {
                Some(*op == BinOp::Neq)
            }
            Expr::UnExpr {
                op: UnOp::Not,
                expr,
            } => self.truth_of(expr).map(|truth| !truth),
            _ => self.evaluate(expression).map(|value| value.as_boolean()),
        }
    }

    fn are_null_and_text(self, null: &SpannedExpr<'_>, text: &SpannedExpr<'_>) -> bool {
        let Expr::Context(context) = &text.inner else {
            return false;
        };
        name_below_forge(&path_of(context)).is_some_and(|name| NEVER_EMPTY.contains(&name))
            && self.evaluate(null) == Some(Evaluation::Null)
    }

    fn evaluate(self, expression: &SpannedExpr<'_>) -> Option<Evaluation> {
        let filled = fill_in(expression.origin.raw, |context| self.value_of(context))?;
        Expr::parse(&filled).ok()?.consteval()
    }
}

/// Returns whether a condition may hold for a pull request, and not for the push of a tester.
pub(super) fn may_need_request(condition: &str) -> bool {
    Expr::parse(condition)
        .is_ok_and(|parsed| may_hold_only_for(&parsed, Start::PullRequest, Start::TesterPush))
}

/// Returns whether an expression may be true for one start and false for the other, if all else is
/// equal. So `always() && !github.event.pull_request.draft` cannot fail only on a push, although its
/// value there is unknown.
fn may_hold_only_for(expression: &SpannedExpr<'_>, one: Start, other: Start) -> bool {
    let truths = [one.truth_of(expression), other.truth_of(expression)];
    if matches!(truths, [Some(false), _] | [_, Some(true)]) {
        return false;
    }
    match &expression.inner {
        Expr::BinExpr(BinExpr {
            lhs,
            op: BinOp::And | BinOp::Or,
            rhs,
        }) => may_hold_only_for(lhs, one, other) || may_hold_only_for(rhs, one, other),
        Expr::UnExpr {
            op: UnOp::Not,
            expr,
        } => may_hold_only_for(expr, other, one),
        _ => truths != [None, None] || reads_request(expression),
    }
}

fn reads_request(expression: &SpannedExpr<'_>) -> bool {
    let contexts = expression.contexts();
    contexts
        .iter()
        .any(|(context, _)| name_below_forge(&path_of(context)).is_some_and(is_of_request))
}

fn is_of_request(name: &str) -> bool {
    OF_REQUEST.iter().any(|start| name.starts_with(start))
}

fn name_below_forge(context: &str) -> Option<&str> {
    context
        .strip_prefix("github.")
        .or(context.strip_prefix("gitea."))
}

/// Returns the path in lower case. It is empty for a context such as `fromJSON(a).b`.
fn path_of(context: &Context<'_>) -> String {
    context.as_pattern().unwrap_or_default()
}

/// Returns the expression of a value that is nothing but `${{ ... }}`.
pub(super) fn expression_in(value: &str) -> Option<&str> {
    let inside = value.trim().strip_prefix("${{")?.strip_suffix("}}")?;
    (!inside.contains("${{")).then_some(inside)
}

/// Replaces the contexts that have a value. Returns `None` if the expression cannot be parsed.
pub(super) fn fill_in<'a>(
    expression: &str,
    value_of: impl Fn(&str) -> Option<&'a str>,
) -> Option<String> {
    let mut filled = String::new();
    let mut done = 0;
    for (context, origin) in Expr::parse(expression).ok()?.contexts() {
        if let Some(value) = value_of(&path_of(context))
            && let Some(before) = expression.get(done..origin.span.start)
        {
            filled += &format!("{before}({value}) ");
            done = origin.span.end;
        }
    }
    Some(filled + expression.get(done..)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The columns say whether a request rules the condition out, whether a push does, and whether
    /// the condition may need a request.
    #[test]
    fn a_condition_is_decided_as_far_as_the_start_allows() {
        let table = "
            no  yes yes github.event_name == 'pull_request'
            no  yes yes gitea.event_name != 'push'
            no  yes yes !(github.event_name == 'push')
            no  yes yes always() && (github.base_ref == 'main')
            no  yes yes (github.head_ref) && (!(github.event.pull_request.draft))
            no  yes yes contains(github.event.pull_request.labels.*.name, 'slow')
            no  yes yes github.event.pull_request.head.repo.full_name == github.repository
            no  no  yes github.event.pull_request.user.login == vars.TRUSTED
            no  no  yes !contains(vars.SKIPPED_EVENTS, github.event_name)
            no  no  yes needs.a.outputs.b || github.event_name == 'pull_request'
            yes yes no  github.ref == 'refs/heads/main'
            yes yes no  startsWith(github.ref, 'refs/tags/')
            yes yes no  github.ref_name == github.event.repository.default_branch
            no  no  no  github.ref_name == vars.RELEASE_BRANCH
            no  no  no  needs.paths.outputs.app == 'true'
            no  no  no  github.event.pull_request.draft == false
            no  no  no  always() && !github.event.pull_request.draft
            no  no  no  github.repository != github.event.pull_request.head.repo.full_name
            no  no  no  github.event_name == 'push' || github.event.pull_request.head.repo.fork
            no  no  no  vars.ON && (github.event_name != 'pull_request' || needs.a.outputs.b)
            no  no  no  == no expression";
        for row in table.trim().lines() {
            let (columns, condition) = row.trim().split_at(12);
            let expected = Vec::from_iter(columns.split_whitespace().map(|word| word == "yes"));
            let found = [
                Start::PullRequest.rules_out(condition),
                Start::TesterPush.rules_out(condition),
                may_need_request(condition),
            ];
            assert_eq!(expected, found, "{condition}");
        }
    }
}
