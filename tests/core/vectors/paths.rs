//! Paths that a pattern covers as they are, or folded: `patterns.md`.

use serde_json::{Value, json};
use testutils::lab::{charter_with_steps, edited, name};

/// A pattern, a path, and the format versions in which the pattern covers the path.
const CASES: &[(&str, &str, &[u64])] = &[
    ("/src/", "SRC/key.rs", &[1, 2]),
    ("/src/", "src./key.rs", &[2]),
    ("/src./", "src/key.rs", &[2]),
    ("/src/", "src.", &[]),
    ("/src/", "lib/src./key.rs", &[]),
    ("src/", "lib/src./key.rs", &[2]),
    ("/src/", "s\u{200c}rc/key.rs", &[2]),
    ("/src/", "ｓｒｃ/key.rs", &[2]),
    ("/src/", "src／key.rs", &[]),
    ("/ä/", "Ä/key.rs", &[2]),
    ("/ä/", "a\u{308}/key.rs", &[2]),
    ("/ä/", "a/key.rs", &[]),
    ("/strasse", "STRAẞE", &[2]),
    ("/ας*", "ΑΣΑ", &[2]),
    ("*.lock", "web/yarn.loc\u{212a}.", &[2]),
    ("/docs/**/*.md", "docs./a/b/c.md", &[2]),
    ("/docs/**", "docs.", &[]),
    ("/??", "ä", &[1, 2]),
    ("/a＊", "abc", &[2]),
    ("/＊＊/c", "a/b/c", &[]),
    ("/a/b", "a/\u{200c}/b", &[]),
];

/// Returns the contents of `paths.json`. Panics if the program finds other versions.
pub fn all() -> Value {
    let plain = charter_with_steps(&["alice", "bob", "carol"]);
    let main = "refs/heads/main".parse().unwrap();
    let mut paths = Vec::new();
    for (pattern, path, versions) in CASES {
        let first = edited(&plain, "/rules/checks/0/paths", json!([pattern]));
        for charter in [first.upgraded(), first] {
            let touched = charter.touched(&main, || Ok::<_, ()>(vec![path.as_bytes().to_vec()]));
            assert_eq!(
                touched.unwrap().contains(&name("tests")),
                versions.contains(&charter.version().number),
                "{pattern} and {path}"
            );
        }
        paths.push(json!({"path": path, "pattern": pattern, "versions": versions}));
    }
    json!({"paths": paths})
}
