//! Splits a script of the shell into its commands. A script that is more than a sequence of
//! commands stays whole.

/// How deep brackets may be nested.
const DEPTH: usize = 16;

/// The words that begin a compound command.
const KEYWORDS: [&str; 7] = ["if", "for", "foreach", "while", "until", "case", "function"];

/// Stands for a directory that only the running job knows.
const UNKNOWN: &str = "?";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Command {
    pub text: String,
    /// Where it runs. The path is empty at the top of the repository, and ends with a slash below.
    pub directory: String,
    /// Whether it always runs, and the script fails if it fails.
    pub is_decisive: bool,
}

/// A shell that reads one script after another.
#[derive(Clone)]
pub(super) struct Shell {
    pub directory: String,
    /// Whether it ends at the first failure, as the shells of CI do.
    pub stops_at_errors: bool,
}

impl Shell {
    pub(crate) fn read(&mut self, script: &str) -> Vec<Command> {
        let script = join_continued_lines(script);
        let Some(lists) = split(&script) else {
            let whole = self.command(script.trim(), false);
            if script.contains("cd ") || script.contains("pushd ") {
                self.directory = inside("", UNKNOWN);
            }
            return vec![whole];
        };
        let mut commands = Vec::new();
        for (number, list) in lists.iter().enumerate() {
            let counts = self.stops_at_errors || number + 1 == lists.len();
            let last_fallback = list.iter().rposition(|it| it.contains("||"));
            for (index, text) in list.iter().enumerate() {
                let is_decisive = counts && last_fallback.is_none_or(|last| index > last);
                commands.extend(self.read_one(text, is_decisive));
            }
        }
        commands
    }

    fn read_one(&mut self, text: &str, is_decisive: bool) -> Vec<Command> {
        if let Some(inner) = text.strip_prefix('(').and_then(|it| it.strip_suffix(')'))
            && split(inner).is_some()
        {
            let mut commands = self.clone().read(inner);
            for command in &mut commands {
                command.is_decisive &= is_decisive;
            }
            return commands;
        }
        let command = self.command(text, is_decisive);
        match shlex::split(text).unwrap_or_default().as_slice() {
            [cd, path] if cd == "cd" && path != "-" => {
                self.directory = inside(&self.directory, path);
            }
            [first, ..] if ["cd", "pushd", "popd"].contains(&first.as_str()) => {
                self.directory = inside("", UNKNOWN);
            }
            _ => {}
        }
        vec![command]
    }

    fn command(&self, text: &str, is_decisive: bool) -> Command {
        Command {
            text: text.to_owned(),
            directory: self.directory.clone(),
            is_decisive,
        }
    }
}

/// Returns the directory that `path` names from `directory`, in the form of [`Command::directory`].
pub(super) fn inside(directory: &str, path: &str) -> String {
    let unknown = format!("{UNKNOWN}/");
    if directory == unknown || path.starts_with(['/', '~']) || path.contains('$') {
        return unknown;
    }
    let mut names = Vec::new();
    for name in directory.split('/').chain(path.split('/')) {
        match name {
            "" | "." => {}
            ".." if names.pop().is_some() => {}
            ".." => return unknown,
            _ => names.push(name),
        }
    }
    String::from_iter(names.iter().map(|name| format!("{name}/")))
}

/// Returns the file that `path` names from `directory`.
pub(super) fn file_inside(directory: &str, path: &str) -> String {
    inside(directory, path).trim_end_matches('/').to_owned()
}

pub(super) fn join_continued_lines(script: &str) -> String {
    let script = script.replace("\r\n", "\n");
    Vec::from_iter(script.split("\\\n").map(str::trim)).join(" ")
}

/// Returns the lists of a script, each with the commands between its `&&`. Returns `None` if the
/// script has a compound command or a here-document, or is malformed.
fn split(script: &str) -> Option<Vec<Vec<String>>> {
    let mut lists = Vec::new();
    let mut list = Vec::new();
    let mut text = String::new();
    let mut quote = None;
    let mut depth = 0_usize;
    let mut rest = script.chars().chain(['\n']).peekable();
    while let Some(c) = rest.next() {
        match c {
            '\\' if quote != Some('\'') => {
                text.push(c);
                text.extend(rest.next());
                continue;
            }
            _ if quote == Some(c) => quote = None,
            _ if quote.is_some() => {}
            '\'' | '"' | '`' => quote = Some(c),
            '#' if text.chars().last().is_none_or(char::is_whitespace) => {
                while rest.next_if(|it| *it != '\n').is_some() {}
                continue;
            }
            '<' if rest.peek() == Some(&'<') => return None,
            '(' | '{' if depth == DEPTH => return None,
            '(' | '{' => depth += 1,
            ')' | '}' => depth = depth.checked_sub(1)?,
            _ if depth > 0 => {}
            '&' if rest.peek() == Some(&'&') => {
                rest.next();
                list.push(std::mem::take(&mut text).trim().to_owned());
                continue;
            }
            // A line that ends with an operator goes on.
            '\n' | ';' if text.trim_start().is_empty() => {
                text.clear();
                continue;
            }
            '\n' if text.ends_with('|') => {}
            '\n' | ';' => {
                list.push(std::mem::take(&mut text).trim().to_owned());
                lists.push(std::mem::take(&mut list));
                continue;
            }
            _ => {}
        }
        text.push(c);
    }
    let is_complete = text.is_empty() && list.is_empty();
    let mut commands = lists.iter().flatten();
    if !is_complete || commands.any(|it| is_compound(it)) {
        return None;
    }
    Some(lists)
}

fn is_compound(command: &str) -> bool {
    let first = command.split([' ', '(']).next().unwrap_or_default();
    KEYWORDS.contains(&first) || command.split_whitespace().any(|word| word == "do")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes each command after its directory, and marks those that are not decisive.
    fn read(script: &str, stops_at_errors: bool) -> Vec<String> {
        let mut shell = Shell {
            directory: String::new(),
            stops_at_errors,
        };
        let commands = shell.read(script).into_iter();
        Vec::from_iter(commands.map(|it| {
            let mark = if it.is_decisive { "" } else { "~" };
            format!("{mark}{}{}", it.directory, it.text)
        }))
    }

    #[test]
    fn a_sequence_is_split_and_each_command_knows_its_directory() {
        let script =
            "# it's a comment\r\ncd web &&\n  a \\\n  -x # more\n(cd ../api; b)\nc 'd && e'";
        let expected = [
            "cd web",
            "web/a -x",
            "web/cd ../api",
            "api/b",
            "web/c 'd && e'",
        ];
        assert_eq!(read(script, true), expected);
        assert_eq!(read("a ${{ b && c }} | d", true), ["a ${{ b && c }} | d"]);
        assert_eq!(read("(a) | (b)", true), ["(a) | (b)"]);
        assert_eq!(read("cd $A; cd ..; b", true), ["cd $A", "?/cd ..", "?/b"]);
    }

    #[test]
    fn a_command_whose_failure_can_be_hidden_is_not_decisive() {
        assert_eq!(read("a && b || c && d", true), ["~a", "~b || c", "d"]);
        assert_eq!(read("a; b", false), ["~a", "b"]);
    }

    #[test]
    fn any_other_script_stays_whole() {
        let deep = format!("{}a{}", "(".repeat(10_000), ")".repeat(10_000));
        for script in [
            "if a; then\n  b\nfi",
            "cat <<END\nmake lint\nEND",
            "a | while read b; do\n  c\ndone",
            "echo 'a",
            "a &&",
            &deep,
        ] {
            assert_eq!(read(script, true), [format!("~{script}")]);
        }
    }
}
