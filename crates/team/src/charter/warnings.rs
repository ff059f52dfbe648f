//! Warnings about the members and rules of a charter. Reads a charter and nothing else.

use git_quorum_core::charter::{Charter, MemberKind, MemberName, PathPattern};

use super::approvals::limits_of_rules;
use super::approvers::limits_of_approvers;
use super::merged_lines::{has_default_exceptions, has_every_path};
use super::policy::covers_example;
use crate::note::CharterWarning;

/// Returns what everyone should know about the members and rules of a charter.
pub(crate) fn charter_warnings(charter: &Charter) -> Vec<CharterWarning> {
    let threshold = charter.threshold();
    let (n, f, q) = (threshold.n, threshold.f, threshold.q);
    let mut warnings = Vec::new();
    // A box approves nothing, so it cannot land a change alone.
    let is_box = n == 1 && !charter.approval_of_changes().is_quorum();
    if f == 0 && !is_box {
        warnings.push(CharterWarning::ToleratesNone { n });
    }
    if f > 0 && n - f < q {
        warnings.push(CharterWarning::QuorumNeedsFaulty { n, f, q });
    }
    // The only voter holds every vote, and the first warning says so already.
    if n > 1
        && let Some(load) = charter.concentrated_domain()
    {
        warnings.push(CharterWarning::ConcentratedDomain {
            domain: load.domain,
            votes: load.votes,
            n,
            f,
        });
    }
    warnings
}

/// Says what a first charter leaves open.
pub fn open_points(charter: &Charter) -> Vec<String> {
    let mut points = limits_of_rules(charter);
    points.extend(limits_of_approvers(charter));
    let protected = charter.protected();
    if !protected.iter().any(|it| it.matches("refs/tags/*")) {
        let has_tags = protected
            .iter()
            .any(|it| it.as_str().starts_with("refs/tags/"));
        let tags = if has_tags { "other tags" } else { "tags" };
        points.push(format!(
            "Anybody can still move {tags}. To change that: git quorum charter protect 'refs/tags/*'"
        ));
    }
    if charter.policy().overriders.is_none() && charter.approval_of_changes().is_quorum() {
        let point =
            "Nobody holds `override`, so nothing lands without a quorum, not even a hotfix.";
        points.push(point.to_owned());
    }
    points
}

/// How many patterns a warning lists.
const LISTED: usize = 5;

/// Warns about patterns of paths with letters that have several spellings in Unicode.
///
/// A pattern ignores the case of ASCII letters only (`ledger-spec/patterns.md`). So `/ä/` does not
/// cover the directory that some file systems also find as `Ä`, or as `a` with a mark.
pub(crate) fn spelling_warning<'a>(
    patterns: impl IntoIterator<Item = &'a PathPattern>,
) -> Option<CharterWarning> {
    let texts = patterns.into_iter().map(PathPattern::as_str);
    let mut non_ascii: Vec<_> = texts.filter(|text| !text.is_ascii()).collect();
    non_ascii.sort_unstable();
    non_ascii.dedup();
    let listed = non_ascii.iter().take(LISTED).map(|text| (*text).to_owned());
    let patterns: Vec<_> = listed.collect();
    if patterns.is_empty() {
        return None;
    }
    let more = non_ascii.len() - patterns.len();
    Some(CharterWarning::Spellings { patterns, more })
}

/// Returns all warnings for those who write, read or propose a charter.
pub(crate) fn all_charter_warnings(charter: &Charter) -> Vec<CharterWarning> {
    let mut warnings = charter_warnings(charter);
    if !charter.version().folds_paths {
        let conditions = charter.rules().conditions();
        warnings.extend(spelling_warning(conditions.flat_map(|c| &c.paths)));
    }
    warnings.extend(policy_warnings(charter));
    warnings
}

fn policy_warnings(charter: &Charter) -> Vec<CharterWarning> {
    let (policy, lines) = (charter.policy(), &charter.workflow().lines);
    let mut warnings = Vec::new();
    let members: Vec<_> = charter
        .members()
        .iter()
        .filter(|member| member.kind != MemberKind::Human && policy.may_override(member))
        .map(|member| member.name.clone())
        .collect();
    if !members.is_empty() {
        warnings.push(CharterWarning::ProgramsOverride { members });
    }
    let patterns: Vec<_> = policy
        .lists
        .iter()
        .filter(|list| !covers_example(lines, list) || covers_example(&policy.lines_except, list))
        .map(|list| list.as_str().to_owned())
        .collect();
    if !patterns.is_empty() {
        warnings.push(CharterWarning::ListsOutsideLines { patterns });
    }
    // The default exceptions outlast `lines`, and an exception of all paths means to merge nothing.
    if lines.is_empty()
        && !policy.lines_except.is_empty()
        && !has_default_exceptions(charter)
        && !has_every_path(&policy.lines_except)
    {
        warnings.push(CharterWarning::ExceptionsWithoutLines);
    }
    let members = vetoes(charter);
    if !members.is_empty() {
        warnings.push(CharterWarning::Vetoes { members });
    }
    warnings
}

/// Returns the voters that a quorum can do without, and whose objections nobody can end.
fn vetoes(charter: &Charter) -> Vec<MemberName> {
    let (policy, threshold) = (charter.policy(), charter.threshold());
    let has_rule = !charter.approval_of_changes().is_quorum();
    if !policy.objections || policy.overriders.is_some() || threshold.q == threshold.n || has_rule {
        return Vec::new();
    }
    let mut members = Vec::new();
    for objector in charter.voters() {
        let mut authors = charter.members().iter().filter(|it| *it != objector);
        let can_be_overruled = authors.any(|author| {
            let others = charter
                .voters()
                .filter(|it| *it != objector && it.domain != author.domain);
            others.count() > threshold.f
        });
        if !can_be_overruled {
            members.push(objector.name.clone());
        }
    }
    members
}

#[cfg(test)]
mod tests {
    use git_quorum_core::charter::Policy;

    use super::*;
    use crate::charter::file::tests::member;
    use crate::charter::file::{RulesInput, assemble, parse_pattern};

    #[test]
    fn voters_of_one_fault_domain_cannot_overrule_each_other() {
        let count_vetoes = |domains: &str| {
            let mut members = Vec::new();
            for (seed, domain) in (1..).zip(domains.chars()) {
                let mut voter = member(&format!("m{seed}"), seed);
                voter.domain = domain.to_string().parse().unwrap();
                members.push(voter);
            }
            let rules = RulesInput {
                allow_concentrated_domains: true,
                ..RulesInput::default()
            };
            let mut policy = Policy::default();
            policy.objections = true;
            let charter = assemble(
                members,
                vec![parse_pattern("main").unwrap()],
                Vec::new(),
                rules,
            );
            vetoes(&charter.unwrap().with_policy(policy).unwrap()).len()
        };
        assert_eq!(
            ["abcd", "aaaa", "aaab", "aa"].map(count_vetoes),
            [0, 4, 1, 0]
        );
    }

    #[test]
    fn patterns_with_several_spellings_are_named() {
        let patterns = ["/ä/", "/a/", "/ä/", "/é1", "/é2", "/é3", "/é4", "/é5"];
        let patterns = patterns.map(|text| text.parse().unwrap());
        let Some(CharterWarning::Spellings { patterns, more }) = spelling_warning(&patterns) else {
            panic!("no warning")
        };
        assert_eq!((patterns.len(), more), (5, 1));
        assert_eq!(spelling_warning(&["/src/*".parse().unwrap()]), None);
    }
}
