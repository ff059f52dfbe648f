//! Contents of a file that merge or conflict: section 3 of `version-2.md`.

use git_quorum::lines::{is_mergeable, merge};
use serde_json::{Value, json};

/// What a case shows; O, N and S1 to Sk; and the result. A comma stands for LF.
const CASES: &[(&str, &str, Option<&str>)] = &[
    ("an anchor between", "a,b,c, X,b,c, a,b,Y,", Some("X,b,Y,")),
    ("two decisions", "a,b, X,b, a,b,Y, a,b,Z,", Some("X,b,Z,")),
    ("two removals", "a,b,c, b,c, a,b,", Some("b,")),
    ("an empty result", "a,  a,", Some("")),
    ("neighbours", "a,b, X,b, a,Y,", None),
    ("two insertions at one place", "a, a,X, a,Y,", None),
    ("the same change twice", "a,b, X,b, X,b,", None),
    ("taken back", "a,b, X,b, X,b, a,b,", None),
    (
        "taken back elsewhere",
        "a,b, X,b, a,b,Y, a,b,",
        Some("X,b,"),
    ),
    ("a repeated line", "a,a, X,a,a, a,a,Y,", None),
    ("repeated for a time", "a, X,a, a,a, a,Y,", None),
    ("a move", "a,b,c, b,a,c, a,b,c,Y,", Some("b,a,c,Y,")),
    ("a move across a line", "a,b,c, a,b,c,X, c,b,a,", None),
    ("no last LF", "a,b,c X,b,c a,b,c,", Some("X,b,c,")),
    ("LF belongs to its line", "a,b X,b a,b,", None),
    ("CR ends no line", "a\rb\rc, X\rb\rc, a\rb\rY,", None),
    (
        "an empty line is an anchor",
        "a,,c, X,,c, a,,Y,",
        Some("X,,Y,"),
    ),
    ("a NUL byte", "a,b, X,b, a,b,\0,", None),
];

/// Returns the contents of `merges.json`. Panics if the program finds another result.
pub fn all() -> Value {
    let mut merges = Vec::new();
    for (about, contents, result) in CASES {
        let texts: Vec<_> = contents.split(' ').map(with_line_feeds).collect();
        let files: Vec<_> = texts.iter().map(String::as_bytes).collect();
        let found = if files.iter().all(|file| is_mergeable(file)) {
            merge(files[0], files[1], &files[2..]).ok()
        } else {
            None
        };
        let result = result.map(with_line_feeds);
        assert_eq!(found, result.clone().map(String::into_bytes), "{about}");
        merges.push(json!({
            "about": about,
            "new": texts[1],
            "old": texts[0],
            "result": result,
            "since": texts[2..],
        }));
    }
    json!({"merges": merges})
}

fn with_line_feeds(text: &str) -> String {
    text.replace(',', "\n")
}
