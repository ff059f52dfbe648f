//! Contents of a file that merge or conflict: `merging.md`.

use git_quorum_core::lines::{Merging, edited_by_both, is_mergeable, merge_as};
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

/// The same for version 3, with two results: outside `lists`, and within.
const CASES_OF_VERSION_3: &[(&str, &str, [Option<&str>; 2])] = &[
    (
        "an anchor between",
        "a,b,c, X,b,c, a,b,Y,",
        [Some("X,b,Y,"); 2],
    ),
    ("an equal edit", "a,b,c, X,b,Z, X,b,c,", [Some("X,b,Z,"); 2]),
    (
        "an equal insertion",
        "a,b, a,X,b,Z, a,X,b,",
        [Some("a,X,b,Z,"); 2],
    ),
    (
        "an equal removal",
        "a,b,c, a,c,Z, a,c,",
        [Some("a,c,Z,"); 2],
    ),
    (
        "an equal edit after another one",
        "a,b, X,b,Z, Y,b, X,b,",
        [Some("X,b,Z,"); 2],
    ),
    (
        "an equal edit beside another one",
        "a,b, X,b, X,Y,",
        [None; 2],
    ),
    ("taken back", "a,b, a,X,b, a,X,b, a,b,", [None; 2]),
    (
        "a moved line was removed",
        "a,M,b,c, a,b,c,M, a,b,c,",
        [None; 2],
    ),
    (
        "two moves of one line",
        "a,M,b,c,d, a,b,c,d,M, a,b,M,c,d,",
        [None; 2],
    ),
    (
        "an equal move",
        "a,M,b,c, Z,a,b,M,c, a,b,M,c,",
        [Some("Z,a,b,M,c,"); 2],
    ),
    (
        "a kept line was removed",
        "a,b,c, X,a,b,c, a,b,",
        [Some("X,a,b,"); 2],
    ),
    (
        "two insertions at one place",
        "a,b, a,X,b, a,Y,b,",
        [None, Some("a,X,Y,b,")],
    ),
    (
        "three insertions at one place",
        "a,b, a,X,b, a,Y,b, a,Z,Y,b,",
        [None, Some("a,X,Z,Y,b,")],
    ),
    (
        "insertions into an empty file",
        " X, Y,",
        [None, Some("X,Y,")],
    ),
    (
        "another insertion was taken back",
        "a, a,X, a,Y, a,",
        [None, Some("a,X,")],
    ),
    ("an insertion was replaced", "a, a,X, a,X, a,Y,", [None; 2]),
    ("an insertion is there already", "a, a,X, a,Y,X,", [None; 2]),
    ("insertions share a line", "a, a,X,Z, a,Y,Z,", [None; 2]),
    (
        "insertions share an empty line",
        "a,,b,, a,,X,,b,, a,,Y,,b,,",
        [None, Some("a,,X,,Y,,b,,")],
    ),
    (
        "insertions share CR LF",
        "a, a,X,\r, a,Y,\r,",
        [None, Some("a,X,\r,Y,\r,")],
    ),
    ("insertions share a tab", "a, a,X,\t, a,Y,\t,", [None; 2]),
    ("the longest beginning", "a, a,X,a, a,a,", [None; 2]),
    (
        "the longest beginning of empty lines",
        ", ,X,, ,,",
        [None, Some(",X,,,")],
    ),
    (
        "insertions between equal lines",
        "a,a, a,X,a, a,Y,a,",
        [None, Some("a,X,Y,a,")],
    ),
    (
        "insertions at two places of a piece",
        "a,a, X,a,a, a,a,Y,",
        [None; 2],
    ),
    (
        "an insertion beside an edit",
        "a,b,c, a,X,b,c, a,Y,c,",
        [None; 2],
    ),
    (
        "an insertion beside a removal",
        "a,b,c, a,X,b,c, a,c,",
        [None; 2],
    ),
    (
        "an insertion beside an earlier edit",
        "a,b, a,X,b, a,Z, a,Y,b,",
        [None; 2],
    ),
    ("the change has no last LF", "a, a,X a,Y,", [None; 2]),
    (
        "the decision has no last LF",
        "a, a,X, a,Y",
        [None, Some("a,X,Y")],
    ),
];

/// What a case shows; O, N, X and Y of `stacks.md`, section 4; and whether they conflict in an ordinary
/// file and in a list.
const MOVES: &[(&str, &str, [bool; 2])] = &[
    (
        "an anchor between",
        "a,b,c, N,b,c, a,b,c, a,b,Y,",
        [false; 2],
    ),
    ("neighbouring lines", "a,b, N,b, a,b, a,Y,", [true; 2]),
    ("the same line", "a,b, N,b, a,b, Y,b,", [true; 2]),
    ("the same edit", "a,b, N,b, a,b, N,b,", [false; 2]),
    (
        "the same edit is taken back",
        "a,b, N,b, N,b, a,b,",
        [true; 2],
    ),
    (
        "the move lacks the lower change",
        "L,b,c, N,b,c, a,b,c, a,b,Y,",
        [false; 2],
    ),
    (
        "the move edits a line of the lower change alone",
        "L,b,c, L,b,N, a,b,c, Y,b,c,",
        [false; 2],
    ),
    (
        "the lower change has edited the anchor",
        "a,L,c, N,L,c, a,b,c, a,b,Y,",
        [true; 2],
    ),
    (
        "a repeated line is no anchor",
        "a,b,b,c, N,b,b,c, a,b,b,c, a,b,b,Y,",
        [true; 2],
    ),
    ("the last piece", "a,b a,N a,b a,Y", [true; 2]),
    ("both insert", "a,b, a,N,b, a,b, a,Y,b,", [true, false]),
    (
        "both insert beside the lower change",
        "a,L,b, a,N,L,b, a,b, a,Y,b,",
        [true, false],
    ),
    (
        "both insert the same line beside the lower change",
        "a,L,b, a,N,L,b, a,b, a,N,b,",
        [true; 2],
    ),
    (
        "both insertions have an empty line",
        "a,b, a,N,,b, a,b, a,Y,,b,",
        [true, false],
    ),
    (
        "an insertion is taken back",
        "a,b, a,N,b, a,N,b, a,b,",
        [true; 2],
    ),
    (
        "the change edits beside an insertion",
        "a,L,b, a,N,b, a,b, a,Y,b,",
        [true; 2],
    ),
    (
        "the change inserts two runs",
        "a,L,b, a,N,L,M,b, a,b, a,Y,b,",
        [true; 2],
    ),
    (
        "the move inserts a part of a line",
        "a,b a,N,b a,b a,Yb",
        [true; 2],
    ),
];

/// Returns the contents of `moves.json`. Panics if the program finds another result.
pub fn moves() -> Value {
    let mut moves = Vec::new();
    for (about, contents, conflicts) in MOVES {
        let texts = Vec::from_iter(contents.split(' ').map(with_line_feeds));
        let [old, new, before, after] = <[String; 4]>::try_from(texts).unwrap();
        for (merging, conflict) in [Merging::EqualEdits, Merging::List]
            .into_iter()
            .zip(conflicts)
        {
            let pieces =
                edited_by_both(merging, [&old, &new, &before, &after].map(String::as_bytes));
            assert_eq!(!pieces.is_empty(), *conflict, "{about}, {merging:?}");
            moves.push(json!({
                "about": about,
                "after": after,
                "before": before,
                "conflict": conflict,
                "list": merging == Merging::List,
                "new": new,
                "old": old,
            }));
        }
    }
    json!({"moves": moves})
}

/// Returns the contents of `merges.json`. Panics if the program finds another result.
pub fn all() -> Value {
    let merges = CASES
        .iter()
        .map(|(about, contents, result)| case(Merging::SeparateEdits, about, contents, *result));
    json!({"merges": merges.collect::<Vec<_>>()})
}

/// Returns the contents of `merges-version-3.json`. Panics if the program finds another result.
pub fn of_version_3() -> Value {
    let mut merges = Vec::new();
    for (about, contents, results) in CASES_OF_VERSION_3 {
        for (merging, result) in [Merging::EqualEdits, Merging::List]
            .into_iter()
            .zip(results)
        {
            let mut item = case(merging, about, contents, *result);
            item["list"] = json!(merging == Merging::List);
            item["version"] = json!(3);
            merges.push(item);
        }
    }
    json!({"merges": merges})
}

/// Lists whose insertions share lines, with the results of version 3 and of version 6.
const CASES_OF_VERSION_6: &[(&str, &str, [Option<&str>; 2])] = &[
    (
        "both add a heading, an entry and an empty line",
        "a, H,,N,,a, a, H,,Y,,a,",
        [None, Some("H,,N,Y,,a,")],
    ),
    (
        "two decisions have added entries",
        "a, H,N,a, a, H,Y,a, H,Z,Y,a,",
        [None, Some("H,N,Z,Y,a,")],
    ),
    (
        "both end with the same line",
        "a, N,E,a, a, Y,E,a,",
        [None, Some("N,Y,E,a,")],
    ),
    (
        "they share only an empty line",
        "a, N,,a, a, Y,,a,",
        [Some("N,,Y,,a,"); 2],
    ),
    (
        "the change has only the heading",
        "a, H,a, a, H,Y,a,",
        [None; 2],
    ),
    (
        "the decision has only the heading",
        "a, H,N,a, a, H,a,",
        [None; 2],
    ),
    (
        "the decision has only empty lines of its own",
        "a, H,N,a, a, H,,a,",
        [None; 2],
    ),
    (
        "they share a line in the middle",
        "a, H,N,M,O,a, a, H,Y,M,Z,a,",
        [None; 2],
    ),
    (
        "the entry of the change was reverted",
        "a, H,N,a, a, H,N,a, H,Y,a,",
        [None; 2],
    ),
    (
        "the heading was reverted",
        "a, H,N,a, a, H,Y,a, a,",
        [None; 2],
    ),
    (
        "the heading was renamed for a release",
        "a, H,N,a, a, H,Y,a, R,Y,a,",
        [None; 2],
    ),
    (
        "the last entry has no line feed",
        "a, a,H,N a, a,H,Y,",
        [None; 2],
    ),
];

/// Returns the contents of `merges-version-6.json`. Panics if the program finds another result.
pub fn of_version_6() -> Value {
    let mut merges = Vec::new();
    for (about, contents, [earlier, later]) in CASES_OF_VERSION_6 {
        for (version, merging, result) in [
            (3, Merging::List, earlier),
            (6, Merging::ListWithHeadings, later),
        ] {
            let mut item = case(merging, about, contents, *result);
            item["list"] = json!(true);
            item["version"] = json!(version);
            merges.push(item);
        }
    }
    json!({"merges": merges})
}

fn case(merging: Merging, about: &str, contents: &str, result: Option<&str>) -> Value {
    let texts: Vec<_> = contents.split(' ').map(with_line_feeds).collect();
    let files: Vec<_> = texts.iter().map(String::as_bytes).collect();
    let found = if files.iter().all(|file| is_mergeable(file)) {
        merge_as(merging, files[0], files[1], &files[2..]).ok()
    } else {
        None
    };
    let result = result.map(with_line_feeds);
    assert_eq!(
        found,
        result.clone().map(String::into_bytes),
        "{about}, {merging:?}"
    );
    json!({
        "about": about,
        "new": texts[1],
        "old": texts[0],
        "result": result,
        "since": texts[2..],
    })
}

fn with_line_feeds(text: &str) -> String {
    text.replace(',', "\n")
}
