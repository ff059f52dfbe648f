//! Reads the program's man pages, and turns their sections into Markdown.

use std::collections::BTreeMap;
use std::fs;
use std::sync::LazyLock;

use testutils::world::World;

/// All pages by the names of their files. One call writes them as quickly as it prints one.
static PAGES: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
    let world = World::new();
    let output = world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &world.path(""))
        .args(["man", "--install", "--dir", "pages"])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let mut pages = BTreeMap::new();
    for entry in fs::read_dir(world.path("pages")).unwrap() {
        let file = entry.unwrap();
        let name = file.file_name().into_string().unwrap();
        pages.insert(name, fs::read_to_string(file.path()).unwrap());
    }
    pages
});

/// The man page of a command.
pub struct ManPage {
    roff: String,
}

impl ManPage {
    /// Returns the program's page for a command. The empty path means the program itself.
    pub fn of(path: &[String]) -> Self {
        let suffix: String = path.iter().map(|word| format!("-{word}")).collect();
        let roff = PAGES[&format!("git-quorum{suffix}.1")].clone();
        Self { roff }
    }

    /// Returns the title and the body of each section.
    pub fn sections(&self) -> impl Iterator<Item = (&str, &str)> {
        self.roff.split("\n.SH ").skip(1).map(|section| {
            let (title, body) = section.split_once('\n').unwrap_or((section, ""));
            (title.trim_matches('"'), body)
        })
    }

    /// Returns the body of a section. It is empty if the page lacks the section.
    pub fn section(&self, title: &str) -> &str {
        let found = self.sections().find(|section| section.0 == title);
        found.map_or("", |(_, body)| body)
    }
}

/// Returns the text of roff on one line, without requests and fonts.
pub fn plain(roff: &str) -> String {
    let lines = roff.lines().filter(|line| !line.starts_with('.'));
    let mut text = lines.collect::<Vec<_>>().join(" ");
    // A backslash waits as NUL, so that the letters after it form no escape.
    for (escape, meaning) in [
        (r"\\", "\0"),
        (r"\fB", ""),
        (r"\fI", ""),
        (r"\fR", ""),
        (r"\&", ""),
        (r"\(bu", "-"),
        (r"\*(Aq", "'"),
        (r"\-", "-"),
    ] {
        text = text.replace(escape, meaning);
    }
    assert!(!text.contains('\\'), "an unknown escape: {text}");
    text.replace('\0', "\\")
}

/// Returns the text of roff as Markdown. Only backticks keep their meaning.
pub fn markdown(roff: &str) -> String {
    let mut in_code = false;
    let mut text = String::new();
    for letter in plain(roff).chars() {
        in_code ^= letter == '`';
        if letter == '|' || (!in_code && r"\<*[".contains(letter)) {
            text.push('\\');
        }
        text.push(letter);
    }
    text
}

/// Returns the term and the description of each item of a list.
pub fn items(list: &str) -> impl Iterator<Item = (&str, &str)> {
    let items = list.split(".TP\n").skip(1);
    items.map(|item| item.split_once('\n').unwrap_or((item, "")))
}

/// Returns the items as a table, or nothing if there are none.
pub fn table<'a>(heading: &str, items: impl Iterator<Item = (&'a str, &'a str)>) -> String {
    let mut rows = String::new();
    for (term, description) in items {
        let term = plain(term).replace('|', r"\|");
        rows += &format!("| `{term}` | {} |\n", markdown(description));
    }
    if rows.is_empty() {
        return rows;
    }
    format!("| {heading} | meaning |\n| --- | --- |\n{rows}\n")
}

/// Returns a section of examples, each as a sentence and a block of commands.
pub fn examples(section: &str) -> String {
    let mut text = String::new();
    for example in section.split(".PP\n") {
        let (what, commands) = example.split_once(".nf\n").expect("a command follows");
        text += &format!("{}\n\n```sh\n", markdown(what));
        for line in commands.lines().filter(|line| !line.starts_with('.')) {
            text += &format!("{}\n", plain(line));
        }
        text += "```\n\n";
    }
    text
}
