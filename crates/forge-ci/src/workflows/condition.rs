//! Evaluates the `if` of a job or a step, as far as the event and the branch decide it.

use github_actions_expressions::op::{BinExpr, BinOp, UnOp};
use github_actions_expressions::{Expr, SpannedExpr};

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
        let name = context
            .strip_prefix("github.")
            .or(context.strip_prefix("gitea."))?;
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
            (Self::TesterPush, "event.action" | "event.number") => "null",
            (Self::TesterPush, _) if name.starts_with("event.pull_request") => "null",
            _ => return None,
        })
    }

    /// Returns whether a condition is false whatever else happens. One that cannot be parsed is not.
    pub(super) fn rules_out(self, condition: &str) -> bool {
        let text = condition
            .trim()
            .trim_start_matches("${{")
            .trim_end_matches("}}");
        let Some(filled) = self.fill_in(text) else {
            return false;
        };
        Expr::parse(&filled).is_ok_and(|it| truth_of(&it) == Some(false))
    }

    fn fill_in(self, text: &str) -> Option<String> {
        let mut filled = String::new();
        let mut done = 0;
        for (context, origin) in Expr::parse(text).ok()?.contexts() {
            let name = context.as_pattern().unwrap_or_default();
            if let Some(value) = self.value_of(&name)
                && let Some(before) = text.get(done..origin.span.start)
            {
                filled += &format!("{before}{value} ");
                done = origin.span.end;
            }
        }
        Some(filled + text.get(done..)?)
    }
}

/// Returns `None` if the value depends on something unknown.
fn truth_of(expression: &SpannedExpr<'_>) -> Option<bool> {
    match &expression.inner {
        Expr::BinExpr(BinExpr { lhs, op, rhs }) if matches!(op, BinOp::And | BinOp::Or) => {
            let decisive = Some(*op == BinOp::Or);
            match [truth_of(lhs), truth_of(rhs)] {
                sides if sides.contains(&decisive) => decisive,
                [left, right] => left.and(right),
            }
        }
        Expr::UnExpr {
            op: UnOp::Not,
            expr,
        } => truth_of(expr).map(|it| !it),
        other => other.consteval().map(|it| it.as_boolean()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_condition_is_false_only_if_the_start_alone_makes_it_so() {
        for (condition, on_request, on_push) in [
            ("github.event_name == 'pull_request'", false, true),
            ("${{ gitea.event_name != 'push' }}", false, true),
            ("github.ref == 'refs/heads/main'", true, true),
            ("startsWith(github.ref, 'refs/tags/')", true, true),
            (
                "github.ref_name == github.event.repository.default_branch",
                true,
                true,
            ),
            ("needs.paths.outputs.app == 'true'", false, false),
            ("always() && github.base_ref == 'main'", false, true),
            (
                "needs.a.outputs.b || github.event_name == 'pull_request'",
                false,
                false,
            ),
            ("github.event.pull_request.draft == false", false, false),
            ("!(github.event_name == 'push')", false, true),
            (
                "contains(github.event.pull_request.labels.*.name, 'slow')",
                false,
                true,
            ),
            (
                "github.event_name == 'push' || github.event.pull_request.head.repo.fork",
                false,
                false,
            ),
            ("== no expression", false, false),
            ("", false, false),
        ] {
            let found = [Start::PullRequest, Start::TesterPush].map(|it| it.rules_out(condition));
            assert_eq!(found, [on_request, on_push], "{condition}");
        }
    }
}
