//! A ruleset of GitHub, as its API and its settings page export it.

use serde::Deserialize;
use serde_json::{Map, Value};

use crate::ownership::{Effect, Ownership, Place, RefRules, Remark, SourceError};
use git_quorum_core::charter::RefPattern;

/// Rules, and parameters of rules, that every charter has without saying so.
const COVERED: [(&str, &str); 8] = [
    ("creation", "Only a decision creates a protected ref."),
    ("update", "Only a decision moves a protected ref."),
    ("deletion", "Only a decision deletes a protected ref."),
    (
        "non_fast_forward",
        "Only a decision replaces the history of a protected ref.",
    ),
    (
        "dismiss_stale_reviews_on_push",
        "An approval counts for one change. Another change needs new approvals.",
    ),
    (
        "require_last_push_approval",
        "An approval counts for one change. Another change needs new approvals.",
    ),
    (
        "strict_required_status_checks_policy",
        "Checks run on the value that the ref will have.",
    ),
    (
        "dismissal_restriction",
        "Nobody can dismiss the approval of another member.",
    ),
];

#[derive(Debug, Deserialize)]
struct Ruleset {
    #[serde(default)]
    target: Option<String>,
    #[serde(default)]
    enforcement: Option<String>,
    conditions: Conditions,
    rules: Vec<Rule>,
    #[serde(default)]
    bypass_actors: Option<Vec<Value>>,
}

#[derive(Debug, Deserialize)]
struct Conditions {
    ref_name: RefNames,
}

#[derive(Debug, Deserialize)]
struct RefNames {
    include: Vec<String>,
    #[serde(default)]
    exclude: Vec<String>,
}

#[derive(Debug, Deserialize)]
struct Rule {
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    parameters: Map<String, Value>,
}

/// Reads the text of a ruleset. `default_branch` is what `~DEFAULT_BRANCH` stands for, if it is
/// known.
pub fn parse(
    file: &str,
    text: &str,
    default_branch: Option<&RefPattern>,
) -> Result<Ownership, SourceError> {
    let ruleset: Ruleset = serde_json::from_str(text).map_err(|error| SourceError {
        place: Place::line(file, error.line()),
        what: format!("this is no ruleset: {error}"),
    })?;
    let directory = match ruleset.target.as_deref() {
        None | Some("branch") => "refs/heads/",
        Some("tag") => "refs/tags/",
        Some(target) => {
            let what = format!("a ruleset for {target:?} protects no refs");
            let place = Place::file(file);
            return Err(SourceError { place, what });
        }
    };
    let mut reader = Reader {
        remarks: Vec::new(),
        rules: RefRules {
            place: Place::file(file),
            refs: Vec::new(),
            is_partial: false,
            reviews: 0,
            checks: Vec::new(),
            wants_owners: false,
        },
    };
    reader.read_refs(&ruleset.conditions.ref_name, directory, default_branch);
    if let Some(state) = ruleset.enforcement
        && state != "active"
    {
        let text = format!("GitHub does not enforce this ruleset. Its state is {state:?}.");
        reader.remark(Effect::Stricter, text);
    }
    if ruleset
        .bypass_actors
        .is_some_and(|actors| !actors.is_empty())
    {
        let text = "bypass_actors: GitHub lets some bypass the ruleset. A charter lets nobody.";
        reader.remark(Effect::Stricter, text);
    }
    for rule in &ruleset.rules {
        reader.read_rule(rule);
    }
    Ok(Ownership {
        refs: vec![reader.rules],
        remarks: reader.remarks,
        ..Ownership::default()
    })
}

/// What was read of a ruleset so far.
struct Reader {
    rules: RefRules,
    remarks: Vec<Remark>,
}

impl Reader {
    fn remark(&mut self, effect: Effect, text: impl Into<String>) {
        let remark = Remark::new(&self.rules.place, effect, text);
        self.remarks.push(remark);
    }

    fn read_refs(
        &mut self,
        names: &RefNames,
        directory: &str,
        default_branch: Option<&RefPattern>,
    ) {
        for name in &names.include {
            let found = match name.as_str() {
                "~ALL" => protected(&format!("{directory}**/*")),
                "~DEFAULT_BRANCH" => default_branch.cloned().map(|branch| (branch, false)),
                name => protected(name),
            };
            let Some((pattern, is_wider)) = found else {
                let problem = match name.as_str() {
                    "~DEFAULT_BRANCH" => "The default branch is not known here.".to_owned(),
                    name => format!("No pattern of a charter covers the refs {name:?}."),
                };
                let text = format!(
                    "{problem} Protect these refs by hand. Until then the rules are for all \
                     protected refs."
                );
                self.remark(Effect::Laxer, text);
                self.rules.is_partial = true;
                continue;
            };
            if is_wider {
                let text = format!("In a charter {pattern} also covers names with more slashes.");
                self.remark(Effect::Stricter, text);
            }
            self.rules.refs.push(pattern);
        }
        for name in &names.exclude {
            let text =
                format!("The ruleset excludes the refs {name:?}. A charter has no exceptions.");
            self.remark(Effect::Stricter, text);
        }
    }

    fn read_rule(&mut self, rule: &Rule) {
        match rule.kind.as_str() {
            "pull_request" | "required_status_checks" => {}
            kind => return self.read_other(kind),
        }
        for (name, value) in &rule.parameters {
            match (name.as_str(), value) {
                ("required_approving_review_count", value) if whole_number(value).is_some() => {
                    let count = whole_number(value).unwrap_or_default();
                    self.rules.reviews = self.rules.reviews.max(count);
                }
                ("require_code_owner_review", Value::Bool(wanted)) => {
                    self.rules.wants_owners |= wanted;
                }
                ("required_status_checks", Value::Array(checks)) => {
                    self.rules
                        .checks
                        .extend(checks.iter().filter_map(name_of_check));
                    if checks.iter().any(is_bound_to_app) {
                        let text =
                            "integration_id: Every member of the kind ci may report a check.";
                        self.remark(Effect::Laxer, text);
                    }
                }
                // All three ways to merge are allowed, so this says nothing.
                ("allowed_merge_methods", Value::Array(methods)) if methods.len() > 2 => {}
                (_, value) if is_default(value) => {}
                (name, _) => self.read_other(name),
            }
        }
    }

    /// Remarks on a rule or parameter that needs no requirement, or has none.
    fn read_other(&mut self, name: &str) {
        match COVERED.iter().find(|(covered, _)| *covered == name) {
            Some((_, text)) => self.remark(Effect::Covered, format!("{name}: {text}")),
            None => self.remark(
                Effect::Laxer,
                format!("{name}: A charter has nothing like this."),
            ),
        }
    }
}

fn name_of_check(check: &Value) -> Option<String> {
    Some(check.get("context")?.as_str()?.to_owned())
}

fn is_bound_to_app(check: &Value) -> bool {
    !matches!(check.get("integration_id"), None | Some(Value::Null))
}

/// Returns a whole number, which some tools write as `2.0` or `"2"`.
fn whole_number(value: &Value) -> Option<usize> {
    let text = match value {
        Value::Number(number) => number.to_string(),
        Value::String(text) => text.trim().to_owned(),
        _ => return None,
    };
    text.strip_suffix(".0").unwrap_or(&text).parse().ok()
}

/// Whether a parameter has the value that it has if nobody asks for anything.
fn is_default(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(value) => !value,
        Value::Number(number) => number.as_u64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_default),
    }
}

/// Returns the charter's pattern for a pattern of a ruleset, and whether it covers more. `None` if
/// no such pattern is close.
fn protected(name: &str) -> Option<(RefPattern, bool)> {
    let wildcard = name.find(['*', '?', '[', '{', '\\']).unwrap_or(name.len());
    let (prefix, rest) = name.split_at(wildcard);
    let (pattern, is_wider) = match rest {
        "" => (prefix.to_owned(), false),
        // Only `**/` as a whole directory stands for directories of any depth.
        "**/*" => (format!("{prefix}*"), !prefix.ends_with('/')),
        stars if stars.chars().all(|c| c == '*' || c == '/') => (format!("{prefix}*"), true),
        _ => return None,
    };
    Some((pattern.parse().ok()?, is_wider))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(include: &str, rules: &str) -> Ownership {
        let text = format!(
            r#"{{"target": "branch", "enforcement": "active", "rules": [{rules}],
                "conditions": {{"ref_name": {{"include": [{include}], "exclude": []}}}}}}"#
        );
        let main = "refs/heads/main".parse().unwrap();
        parse("r.json", &text, Some(&main)).unwrap()
    }

    #[test]
    fn names_of_refs_become_patterns_that_cover_them() {
        for (name, pattern, is_wider) in [
            ("~DEFAULT_BRANCH", "refs/heads/main", false),
            ("~ALL", "refs/heads/*", false),
            ("refs/heads/dev", "refs/heads/dev", false),
            ("refs/heads/v*", "refs/heads/v*", true),
            ("refs/heads/release/**/*", "refs/heads/release/*", false),
            ("refs/heads/release/**", "refs/heads/release/*", true),
            ("refs/heads/qa**/**/*", "refs/heads/qa*", true),
        ] {
            let found = read(&format!("{name:?}"), "");
            assert_eq!(found.refs[0].refs[0].as_str(), pattern);
            assert_eq!(!found.remarks.is_empty(), is_wider, "{name}");
        }
        for name in ["refs/heads/*-stable", "refs/heads/v?", "refs/quorum/x/*"] {
            let found = read(&format!("{name:?}"), "");
            assert!(found.refs[0].refs.is_empty() && found.refs[0].is_partial);
            assert_eq!(found.remarks[0].effect, Effect::Laxer);
        }
    }

    #[test]
    fn every_rule_is_expressed_or_named() {
        let rules = r#"{"type": "deletion"}, {"type": "required_signatures"},
            {"type": "pull_request", "parameters": {"required_approving_review_count": 2,
              "require_code_owner_review": true, "dismiss_stale_reviews_on_push": false,
              "required_review_thread_resolution": true, "new_thing": {"a": []}}},
            {"type": "required_status_checks", "parameters": {
              "required_status_checks": [{"context": "unit", "integration_id": 1}]}}"#;
        let found = read("\"refs/heads/dev\"", rules);
        let refs = &found.refs[0];
        assert_eq!((refs.reviews, refs.wants_owners), (2, true));
        assert_eq!(refs.checks, ["unit"]);
        let remarks: Vec<_> = found.remarks.iter().map(ToString::to_string).collect();
        let named = |index: usize, text: &str| remarks[index].contains(text);
        assert!(named(0, "covered): deletion"), "{remarks:?}");
        assert!(named(1, "laxer): required_signatures"), "{remarks:?}");
        assert!(named(2, "laxer): required_review_thread"), "{remarks:?}");
        assert!(named(3, "laxer): integration_id"), "{remarks:?}");
        assert_eq!(remarks.len(), 4);
    }

    #[test]
    fn a_number_of_reviews_is_read_however_a_tool_writes_it() {
        for (number, reviews) in [("2", 2), ("2.0", 2), ("\"2\"", 2), ("null", 0)] {
            let rule = format!(
                r#"{{"type": "pull_request", "parameters": {{"required_approving_review_count": {number}}}}}"#
            );
            assert_eq!(
                read("\"refs/heads/dev\"", &rule).refs[0].reviews,
                reviews,
                "{number}"
            );
        }
    }

    #[test]
    fn a_text_that_is_no_ruleset_is_refused_with_its_line() {
        let error = |text: &str| parse("r.json", text, None).unwrap_err().to_string();
        assert!(error("{\n\"rules\": 1}").starts_with("r.json:2: this is no ruleset: "));
        let push =
            r#"{"target": "push", "rules": [], "conditions": {"ref_name": {"include": []}}}"#;
        assert!(error(push).contains("protects no refs"));
        assert!(error(&"[".repeat(100_000)).starts_with("r.json:1: "));
    }
}
