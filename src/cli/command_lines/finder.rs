//! Finds the commands that a text recommends. `crates/testutils` includes this file too.
//!
//! A command inside a sentence is in backticks. A command without backticks comes last, after a
//! colon.

/// The commands of this program in a text.
pub(crate) fn commands_in(text: &str) -> Vec<String> {
    let text = &text.replace("git --git-dir=. ", "git ");
    let mut commands = Vec::new();
    for (start, _) in text.match_indices("git quorum ") {
        let (before, rest) = text.split_at(start);
        let end = if before.ends_with('`') {
            rest.find('`')
        } else {
            end_of_clause(rest)
        };
        commands.push(rest[..end.unwrap_or(rest.len())].to_owned());
    }
    commands
}

/// Returns where the command ends with which a text begins. `None` if it fills the text.
fn end_of_clause(text: &str) -> Option<usize> {
    let line_ends = text.match_indices('\n').map(|(at, _)| at);
    // A backslash continues a command on the next line.
    let line_end = line_ends.filter(|at| !text[..*at].ends_with('\\')).min();
    let separators = ["; ", ", ", " && ", " (", "`"];
    let clause_ends = separators.iter().filter_map(|it| text.find(it));
    clause_ends.chain(line_end).min()
}

/// Returns the arguments of a line that begins with `git quorum`, with examples for its words in
/// capitals. Returns `None` if a quote stays open.
pub(crate) fn arguments_of(line: &str) -> Option<Vec<String>> {
    let line = line
        .replace("git --git-dir=. ", "git ")
        .replace(" ...", " --as a --key k --protect main");
    let words = shell_words(&line)?.into_iter().skip(2);
    Some(words.map(example_of).collect())
}

/// Words that a shell would pass to a program. Ends at the first operator, such as `&&` or `>`.
/// Returns `None` if a quote stays open.
fn shell_words(line: &str) -> Option<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut chars = line.chars().peekable();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, '\'' | '"') => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (Some(open), c) if c == open => quote = None,
            (None, '\\') if chars.peek() == Some(&'\n') => {
                chars.next();
            }
            (None, '\\') => word.get_or_insert_default().extend(chars.next()),
            (None, c) if c.is_whitespace() => words.extend(word.take()),
            (None, '|' | '>' | '&' | ';') => break,
            (_, c) => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    quote.is_none().then_some(words)
}

/// What a user could write for a word in capitals, where not every text will do.
fn example_of(word: String) -> String {
    match word.as_str() {
        "ID" => "7".repeat(64),
        "BYTES" => "1000000".to_owned(),
        "N" => "1".to_owned(),
        "COMMAND" => "status".to_owned(),
        "KIND" => "agent".to_owned(),
        _ => word,
    }
}
