//! Format version 6: the form of `trust`, and the paths that it covers.

use git_quorum_core::charter::{Charter, TrustedPaths};
use serde_json::{Value, json};
use testutils::lab::{charter_with_steps, edited};

use super::approval::{in_version_5, rule};
use super::invalid::Cases;
use super::invalid_version::add_edited;
use super::valid::Valid;

const GENESIS: &str = "version-6-genesis";

/// Returns a charter of version 5 with one approval, the requirement `design` for a few paths, and the
/// check `tests`.
pub fn before_trust() -> Charter {
    let steps = in_version_5(&charter_with_steps(&["alice", "bob", "carol", "dave"]));
    let narrow = edited(
        &steps,
        "/rules/requirements/0/paths",
        json!(["/docs/design/"]),
    );
    edited(&narrow, "/approval/changes", rule(json!(null), 1, true))
}

/// Returns the same in version 6, with these trusted patterns.
pub fn trusting(patterns: &[&str]) -> Charter {
    let six = before_trust().next_upgrade().unwrap();
    edited(&six, "/trust/trusted", json!(patterns))
}

pub fn add_valid(valid: &mut Valid) {
    let charter = edited(
        &trusting(&["*.md", "/docs/"]),
        "/trust/except",
        json!([".*", "agents.md"]),
    );
    valid.found((GENESIS, "a genesis with trusted paths"), "alice", charter);
}

pub fn add_invalid(cases: &mut Cases<'_>) {
    let too_many = Vec::from_iter((10..75).map(|number| format!("/d{number}/")));
    for (name, pointer, value) in [
        ("null", "/trust", json!(null)),
        ("one-list", "/trust", json!({"trusted": []})),
        (
            "third-list",
            "/trust",
            json!({"except": [], "refs": [], "trusted": []}),
        ),
        ("unsorted", "/trust/trusted", json!(["/docs/", "*.md"])),
        ("repeated-exception", "/trust/except", json!(["a", "a"])),
        ("negated", "/trust/trusted", json!(["!src"])),
        ("too-many", "/trust/trusted", json!(too_many)),
        ("quorum", "/approval/changes", json!(null)),
        ("no-check", "/rules/checks", json!([])),
        ("narrow-check", "/rules/checks/0/paths", json!(["/src/"])),
        ("check-by-f", "/rules/checks/0/count", json!(1)),
        (
            "reserved-name",
            "/rules/requirements/0/name",
            json!("approval"),
        ),
    ] {
        let name = format!("BAD_JSON-version-6-trust-{name}");
        add_edited(cases, GENESIS, &name, &format!("/charter{pointer}"), value);
    }
}

/// A trusted pattern, the paths that it trusts, and paths that it does not.
const PATHS: &[(&str, &[&str], &[&str])] = &[
    (
        "/docs/",
        &["docs/a.md", "docs/b/conf.py", "docs/\u{e4}.md"],
        &[
            "docs",
            "Docs/a.md",
            "docs./a.md",
            "do\u{200d}cs/a.md",
            "src/docs/a.md",
            "docs.rs",
        ],
    ),
    (
        "/docs/",
        &["docs/my-agents.md"],
        &[
            "docs/AGENTS.md",
            "docs/agents.md.",
            "docs/agent\u{17f}.md",
            "docs/agents.md/a",
            "docs/.git-x/a",
        ],
    ),
    (
        "*.md",
        &["a.md", "src/b.md", "a.md/b.md"],
        &["a.MD", "a.md.", "tests/a.md/conftest.py", ".github/a.md"],
    ),
    ("/docs", &["docs"], &["docs/a.md"]),
    ("docs/", &["docs/a", "src/docs/a"], &["src/docs"]),
    ("/docs/*", &["docs/a"], &["docs/a/b"]),
    ("/docs/**", &["docs/a", "docs/a/b"], &["docs"]),
    (
        "/docs/**/*.md",
        &["docs/a.md", "docs/b/c.md"],
        &["docs/b.md/c"],
    ),
    (
        "/README.m?",
        &["README.md"],
        &["readme.md", "src/README.md"],
    ),
    ("**", &["a", "a/b"], &["agents.md", ".env"]),
];

/// Returns the contents of `trusted-paths.json`. Panics if the program finds another result.
pub fn paths() -> Value {
    let mut items = Vec::new();
    for (pattern, trusted, others) in PATHS {
        let lists = json!({"except": [".*", "agents.md"], "trusted": [pattern]});
        let trust: TrustedPaths = serde_json::from_value(lists.clone()).unwrap();
        for path in trusted.iter().chain(*others) {
            let is_trusted = trusted.contains(path);
            assert_eq!(
                trust.covers(path.as_bytes()),
                is_trusted,
                "{pattern} {path}"
            );
            let mut item = lists.clone();
            item["path"] = json!(path);
            item["is_trusted"] = json!(is_trusted);
            items.push(item);
        }
    }
    json!({"trusted_paths": items})
}
