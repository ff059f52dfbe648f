//! Measures what an author and two reviewers read until changes are in `main`, without the diffs.

use super::crew::{Crew, FOUR, proposal_in, wait_until};
use super::timing::Form;

const TITLES: [&str; 6] = [
    "Sort lists by name, rating or last cooked",
    "Export and import recipes as CSV",
    "Compare tags without regard to case",
    "Keep deleted recipes for 30 days",
    "Read recipes from saved web pages",
    "Note preparation and cooking minutes",
];
const REASON: &str = "Read the diff, and tried it with an old file.";

/// Prints the size of what each member reads. The texts go to standard error, for other tokenizers.
pub fn measure(form: Form) {
    println!("\nwhat a member reads, without the diffs");
    println!("  changes  member           commands  characters  tokens");
    for changes in [1, form.pick(2, TITLES.len())] {
        for (role, answers) in accept(&TITLES[..changes]) {
            let (commands, text) = (answers.len(), answers.concat());
            let (characters, tokens) = (text.chars().count(), estimate_tokens(&text));
            eprint!("=== {role}, {changes}\n{text}");
            println!("  {changes:>7}  {role:<16} {commands:>8} {characters:>11} {tokens:>7}");
        }
    }
}

/// Brings a change for each title into `main`. Returns the answers that each member got.
fn accept(titles: &[&str]) -> [(&'static str, Vec<String>); 3] {
    let mut crew = Crew::new(
        &FOUR.map(|name| (name, "")),
        &["--check", "true", "--lines", "/src/"],
    );
    crew.watch(&["--checks", "--land"]);
    let [author, first, second, _] = FOUR;
    let mut answers = Vec::new();
    for (number, &title) in titles.iter().enumerate() {
        let (code, test) = (
            format!("src/part{number}.py"),
            format!("tests/part{number}.py"),
        );
        crew.commit(author, &[(&code, title), (&test, title)]);
        answers.push(read(&crew, author, &["propose", "-m", title]));
    }
    let ids: Vec<_> = answers.iter().map(|answer| proposal_in(answer)).collect();
    let of_first = review(&crew, first, titles.len());
    let of_second = review(&crew, second, titles.len());
    wait_until(|| crew.files().len() == 2 * titles.len());
    for id in &ids {
        answers.push(read(&crew, author, &["wait", id]));
    }
    [
        ("author", answers),
        ("first reviewer", of_first),
        ("second reviewer", of_second),
    ]
}

/// A member looks at the changes that its inbox names, and approves them. Returns all answers.
fn review(crew: &Crew, member: &str, changes: usize) -> Vec<String> {
    // The member's `watch` would do this within a second.
    crew.quorum(member, &["sync"]);
    let (mut answers, mut approved) = (Vec::new(), 0);
    while approved < changes {
        let inbox = read(crew, member, &["next", "--wait"]);
        assert!(inbox.starts_with("review "), "{inbox}");
        answers.push(inbox.clone());
        for task in inbox.lines().filter(|line| line.starts_with("review ")) {
            let (_, id) = task.rsplit_once(' ').unwrap();
            answers.push(read(crew, member, &["show", id]));
            answers.push(read(crew, member, &["approve", id, "-m", REASON]));
            approved += 1;
        }
    }
    answers
}

/// Runs a command. Returns its standard output and standard error.
fn read(crew: &Crew, member: &str, args: &[&str]) -> String {
    let output = crew.try_quorum(member, args);
    assert!(output.status.success(), "{member} {args:?}: {output:?}");
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

/// Counts a token for up to eight letters in a row, for up to three digits, for several spaces, and
/// for each other byte but a single space. Four characters a token would be too few: ids cost more.
fn estimate_tokens(text: &str) -> usize {
    let runs = text.as_bytes().chunk_by(|one, next| {
        matches!(
            (one.to_ascii_lowercase(), next.to_ascii_lowercase()),
            (b'a'..=b'z', b'a'..=b'z') | (b'0'..=b'9', b'0'..=b'9') | (b' ', b' ')
        )
    });
    runs.map(|run| match run {
        [b' '] => 0,
        [b'0'..=b'9', ..] => run.len().div_ceil(3),
        _ => run.len().div_ceil(8),
    })
    .sum()
}
