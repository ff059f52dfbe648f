//! How Git finds a ref by a name that is not its own (gitrevisions, "Specifying revisions").
//!
//! Where no ref has the name that a push, a fetch or a revision asks for, Git looks for the same
//! name behind a few prefixes. It does so with full names too: without a `refs/heads/main`, it
//! takes `refs/heads/refs/heads/main`. Pure.

/// What Git puts before and after a name, in the order in which it looks.
const RULES: [(&str, &str); 5] = [
    ("refs/", ""),
    ("refs/tags/", ""),
    ("refs/heads/", ""),
    ("refs/remotes/", ""),
    ("refs/remotes/", "/HEAD"),
];

/// Returns the names by which Git can find the ref `name`, apart from its own name.
///
/// `refs/tags/refs/heads/main` is found by `refs/heads/main` and `tags/refs/heads/main`. Ignores
/// the case of ASCII letters in what Git adds, as some file systems do.
pub fn names_that_find(name: &str) -> impl Iterator<Item = &str> {
    RULES
        .iter()
        .filter_map(|(before, after)| between(name, before, after))
}

/// Returns the full names by which Git can find the ref `name`, apart from its own name.
pub fn full_names_that_find(name: &str) -> impl Iterator<Item = &str> {
    names_that_find(name).filter(|other| other.starts_with("refs/"))
}

/// Returns the names of the refs that Git can take for the ref `name`, apart from its own name.
pub(in crate::repo) fn names_taken_for(name: &str) -> impl Iterator<Item = String> {
    RULES
        .iter()
        .map(move |(before, after)| format!("{before}{name}{after}"))
}

/// Returns the name at the start of a revision: `v1` for `v1~2`.
pub(in crate::repo) fn name_of_revision(revision: &str) -> &str {
    let before_braces = revision.split("@{").next().unwrap_or_default();
    before_braces
        .split(['~', '^', ':'])
        .next()
        .unwrap_or_default()
}

/// Returns the full names of the refs that somebody can mean by a name. Some may be invalid.
///
/// A full name means its own ref only. Names such as `HEAD` give an empty list.
pub(in crate::repo) fn refs_meant_by(name: &str) -> Vec<String> {
    if name.ends_with("HEAD") && !name.contains('/') {
        return Vec::new();
    }
    if name.starts_with("refs/") {
        return vec![name.to_owned()];
    }
    let found = RULES
        .iter()
        .map(|(before, after)| format!("{before}{name}{after}"));
    found.collect()
}

/// Returns what stands between two texts. Returns `None` if the name does not begin and end with
/// them.
fn between<'a>(name: &'a str, before: &str, after: &str) -> Option<&'a str> {
    let (start, rest) = name.split_at_checked(before.len())?;
    let length = rest.len().checked_sub(after.len())?;
    let (middle, end) = rest.split_at_checked(length)?;
    let is_match = start.eq_ignore_ascii_case(before) && end.eq_ignore_ascii_case(after);
    if is_match && !middle.is_empty() {
        Some(middle)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn git_finds_a_ref_by_exactly_these_names() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = sandbox.commit_text(&repo, &[], &[("f", "1")]).to_string();
        let asked = [
            "refs/heads/main",
            "refs/quorum/x/lane/a",
            "heads/main",
            "main",
        ];
        let found_as = |asked: &str| {
            [
                format!("refs/{asked}"),
                format!("refs/tags/{asked}"),
                format!("refs/heads/{asked}"),
                format!("refs/remotes/{asked}"),
                format!("refs/remotes/{asked}/HEAD"),
                // Git looks at none of these.
                format!("refs/notes/{asked}"),
                format!("refs/heads/x/{asked}"),
                format!("refs/heads/{asked}/HEAD"),
                format!("refs/heads/{asked}x"),
            ]
        };
        for asked in asked {
            for name in found_as(asked) {
                sandbox.git(repo.git_dir(), &["update-ref", &name, &commit]);
                let args = ["for-each-ref", "--format=%(refname)"];
                assert_eq!(sandbox.git(repo.git_dir(), &args), name);
                let found = repo
                    .git("rev-parse")
                    .args(["--verify", "--quiet", asked])
                    .output()
                    .unwrap();
                let is_named = names_that_find(&name).any(|other| other == asked);
                assert_eq!(is_named, found.status.success(), "{asked} finds {name}");
                sandbox.git(repo.git_dir(), &["update-ref", "-d", &name]);
            }
        }
    }

    #[test]
    fn very_short_names_find_nothing_and_other_alphabets_are_allowed() {
        for name in ["", "refs", "refs/", "refs/heads/", "refs/remotes/HEAD", "é"] {
            assert!(full_names_that_find(name).next().is_none(), "{name:?}");
        }
        let found: Vec<_> = full_names_that_find("refs/Remotes/refs/heads/é/head").collect();
        assert_eq!(found, ["refs/heads/é/head", "refs/heads/é"]);
    }
}
