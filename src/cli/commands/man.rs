//! `git quorum man`: prints or installs the man pages, which come from the same definitions as
//! `--help`. Git turns `git quorum --help` into `man git-quorum`.

use std::path::{Path, PathBuf};
use std::process::{Command as Process, Stdio};

use clap::Command;
use clap_mangen::Man;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{is_same_directory, obstacle_behind};
use git_quorum_team::Code;
use roff::{Roff, bold, roman};
use serde_json::json;

use crate::cli::table::{self, Data, Examples, Table};
use crate::cli::{CommandResult, Failure, Reply, help, shell};

/// The section of commands that users run.
const SECTION: &str = "1";

/// Print a man page, or install all of them.
///
/// Git turns `git quorum --help` into `man git-quorum`, which works only when the pages are
/// installed. `git quorum -h` works without them.
///
/// Without --dir the pages go to share/man/man1 beside the directory of this program. `man` looks
/// there if that directory is on the PATH.
#[derive(Debug, clap::Args)]
pub(crate) struct ManArgs {
    /// The command whose page to print, such as propose or charter show [default: git-quorum
    /// itself].
    #[arg(value_name = "COMMAND")]
    command: Vec<String>,
    /// Install all pages.
    #[arg(long, conflicts_with = "command")]
    install: bool,
    /// The directory to install them in. `man` finds only directories called man1.
    #[arg(long, value_name = "DIR", requires = "install")]
    dir: Option<PathBuf>,
}

/// A page, as text in roff.
struct Page {
    name: String,
    roff: String,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum man --install",
        "So that `git quorum --help` works.",
    ),
    (
        "git quorum man propose | man -l -",
        "Read one page that is not installed.",
    ),
];

pub(crate) const DATA: Data = Data::Unspecified;

/// Prints or installs pages. `command` is the whole command line.
pub(crate) fn run(args: ManArgs, command: Command, table: Table) -> CommandResult {
    let pages =
        pages(command, table).map_err(|e| Failure::of_code(Code::Internal, e.to_string()))?;
    if args.install {
        let dir = match args.dir {
            Some(dir) => dir,
            None => default_directory()?,
        };
        return install(&pages, &dir);
    }
    let name = asked_page(&args.command);
    let page = pages
        .into_iter()
        .find(|page| page.name == name)
        .ok_or_else(|| {
            Failure::of_code(Code::NotFound, format!("there is no page {name}"))
                .hint("`git quorum help` lists the commands")
        })?;
    Reply::new(json!({"page": page.name, "roff": page.roff}), page.roff)
}

/// The name of the page that the arguments ask for.
fn asked_page(words: &[String]) -> String {
    let asked = words.join("-");
    if asked.starts_with("git-quorum") {
        asked
    } else {
        page_name(&asked)
    }
}

/// The name of the page for a path such as `charter show`. The program itself has the empty path.
fn page_name(path: &str) -> String {
    if path.is_empty() {
        return "git-quorum".to_owned();
    }
    format!("git-quorum-{}", path.replace(' ', "-"))
}

/// The man directory that belongs to the directory of this program.
fn default_directory() -> Result<PathBuf, Failure> {
    let program = crate::cli::environment::program().map_err(|e| {
        Failure::of_code(Code::NoProgram, e.to_string()).hint("name a directory: --dir DIR")
    })?;
    let prefix = program.parent().and_then(Path::parent);
    Ok(prefix
        .unwrap_or(Path::new("/"))
        .join("share")
        .join("man")
        .join("man1"))
}

fn install(pages: &[Page], dir: &Path) -> CommandResult {
    let dir = shell::absolute(dir)?;
    std::fs::create_dir_all(&dir).map_err(|e| write_failed(&dir, e))?;
    let mut names = Vec::new();
    for page in pages {
        let name = format!("{}.{SECTION}", page.name);
        let path = dir.join(&name);
        std::fs::write(&path, &page.roff).map_err(|e| write_failed(&path, e))?;
        names.push(name);
    }
    let found = installed_page();
    let is_found = found
        .as_ref()
        .is_some_and(|path| path.parent().is_some_and(|at| is_same_directory(at, &dir)));
    let note = match (is_found, &found) {
        (true, _) => None,
        (false, Some(other)) => Some(format!(
            "`man git-quorum` shows another page: {}; remove it, or put the directory first: {}",
            other.display(),
            manpath(&dir)
        )),
        (false, None) => Some(format!(
            "`man` does not look there, or is not installed: {}",
            manpath(&dir)
        )),
    };
    let mut text = format!("{} man pages are in {}", pages.len(), quote::path(&dir));
    if is_found {
        text.push_str("\nread them: git quorum --help, man git-quorum-propose");
    }
    Ok(Reply::new(json!({"dir": dir, "pages": names, "found": is_found}), text)?.with_notes(note))
}

fn write_failed(path: &Path, e: std::io::Error) -> Failure {
    let failure = Failure::of_code(Code::WriteFailed, format!("{}: {e}", path.display()));
    failure.or_obstacle(obstacle_behind(&e)).hint(
        "name a directory that you may write: git quorum man --install --dir ~/.local/share/man/man1",
    )
}

/// Says how to read the help, if `git quorum --help` finds no page. `cargo install` installs none,
/// and Git handles that option itself. Returns `None` if a program asks, with `--json`.
pub(crate) fn advice() -> Option<String> {
    if shell::is_json() || installed_page().is_some() {
        return None;
    }
    Some(
        "`git quorum --help` needs man pages, which are not installed. `git quorum -h` works without \
         them, and `git quorum man --install` installs them."
            .to_owned(),
    )
}

/// The path where `man` finds the page. `None` if it does not find it.
fn installed_page() -> Option<PathBuf> {
    let mut man = Process::new("man");
    let asked = man
        .args(["-w", SECTION, "git-quorum"])
        .stdin(Stdio::null())
        .stderr(Stdio::null())
        .output()
        .ok()?;
    if !asked.status.success() {
        return None;
    }
    let path = String::from_utf8(asked.stdout).ok()?;
    path.lines().next().map(PathBuf::from)
}

/// The command that makes `man` look there too.
fn manpath(dir: &Path) -> String {
    let root = dir.parent().unwrap_or(dir);
    let word = quote::shell_path(root);
    if word == root.to_string_lossy() {
        format!("export MANPATH=\"{word}:$MANPATH\"")
    } else {
        format!("export MANPATH={word}:\"$MANPATH\"")
    }
}

/// All pages: one for the program, and one for each command.
fn pages(mut root: Command, table: Table) -> std::io::Result<Vec<Page>> {
    root.build();
    let mut pages = vec![page(&root, help::EXAMPLES, "")?];
    for located in table::walk(table) {
        if let Some(command) = visible_command(&root, &located.path) {
            pages.push(page(command, located.row.examples, &located.path)?);
        }
    }
    Ok(pages)
}

/// Finds the command at a path. Returns `None` if it is hidden.
fn visible_command<'a>(root: &'a Command, path: &str) -> Option<&'a Command> {
    let mut command = root;
    for name in path.split(' ') {
        command = subcommands(command).find(|sub| sub.get_name() == name)?;
    }
    Some(command)
}

fn page(command: &Command, examples: Examples, path: &str) -> std::io::Result<Page> {
    let name = page_name(path);
    let man = Man::new(command.clone());
    let title = name.to_uppercase();
    // There is no date, so that the same program gives the same pages.
    let mut out = format!(
        ".TH \"{title}\" \"{SECTION}\" \"\" \"git-quorum {}\" \"Git Quorum Manual\"\n",
        env!("CARGO_PKG_VERSION")
    )
    .into_bytes();
    man.render_name_section(&mut out)?;
    synopsis(command).to_writer(&mut out)?;
    man.render_description_section(&mut out)?;
    man.render_options_section(&mut out)?;
    sections(command, examples, &name, path).to_writer(&mut out)?;
    let roff = tidy(&String::from_utf8_lossy(&out));
    Ok(Page { name, roff })
}

fn synopsis(command: &Command) -> Roff {
    let usage = command.clone().render_usage().to_string();
    let mut roff = Roff::new();
    roff.control("SH", ["SYNOPSIS"]);
    for (number, line) in usage
        .trim_start_matches("Usage:")
        .trim()
        .lines()
        .enumerate()
    {
        if number > 0 {
            roff.control("br", []);
        }
        roff.text([roman(line.trim())]);
    }
    roff
}

/// The sections below the options.
fn sections(command: &Command, examples: Examples, name: &str, path: &str) -> Roff {
    let mut roff = Roff::new();
    let commands = subcommands(command).map(|sub| {
        let about = sub.get_about().map(ToString::to_string).unwrap_or_default();
        (format!("{name}-{}({SECTION})", sub.get_name()), about)
    });
    list(&mut roff, "COMMANDS", commands);
    example_section(&mut roff, examples);
    list(&mut roff, "EXIT STATUS", help::statuses());
    if path.is_empty() {
        list(&mut roff, "ENVIRONMENT", help::ENVIRONMENT.iter().copied());
        list(&mut roff, "CONFIGURATION", help::SETTINGS.iter().copied());
        list(&mut roff, "FILES", help::FILES.iter().copied());
    }
    roff.control("SH", ["SEE ALSO"]);
    let other = if path.is_empty() { "git" } else { "git-quorum" };
    roff.text([bold(other), roman("(1)")]);
    roff
}

/// Subcommands that have pages.
fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command
        .get_subcommands()
        .filter(|sub| !sub.is_hide_set() && sub.get_name() != "help")
}

fn example_section(roff: &mut Roff, rows: Examples) {
    for (number, (line, what)) in rows.iter().enumerate() {
        if number == 0 {
            roff.control("SH", ["EXAMPLES"]);
        } else {
            roff.control("PP", []);
        }
        roff.text([roman(*what)]);
        roff.control("RS", ["4"]).control("nf", []);
        for line in line.lines() {
            roff.text([bold(line)]);
        }
        roff.control("fi", []).control("RE", []);
    }
}

fn list<N: Into<String>, M: Into<String>>(
    roff: &mut Roff,
    title: &str,
    rows: impl IntoIterator<Item = (N, M)>,
) {
    for (number, (name, meaning)) in rows.into_iter().enumerate() {
        if number == 0 {
            roff.control("SH", [title]);
        }
        roff.control("TP", []);
        roff.text([bold(name)]);
        roff.text([roman(meaning)]);
    }
}

/// Every section starts with the same macro definitions. Keeps the first copy, and removes spaces
/// at line ends.
fn tidy(roff: &str) -> String {
    let mut seen = std::collections::BTreeSet::new();
    let kept = roff
        .lines()
        .map(str::trim_end)
        .filter(|line| !is_definition(line) || seen.insert(line.to_string()));
    kept.flat_map(|line| [line, "\n"]).collect()
}

fn is_definition(line: &str) -> bool {
    line.starts_with(".ie ") || line.starts_with(".el ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::commands::{self, command_line};
    use crate::cli::table::Commands as _;

    #[test]
    fn every_command_has_a_page_that_says_how_to_use_it() {
        let pages = pages(command_line(), commands::Command::TABLE).unwrap();
        let names: Vec<_> = pages.iter().map(|page| page.name.as_str()).collect();
        assert!(
            [
                "git-quorum",
                "git-quorum-propose",
                "git-quorum-charter-show"
            ]
            .iter()
            .all(|name| names.contains(name))
        );
        assert!(
            !names
                .iter()
                .any(|name| name.contains("hook") || name.contains("help")),
            "{names:?}"
        );
        for page in pages {
            for section in [
                "NAME",
                "SYNOPSIS",
                "DESCRIPTION",
                "OPTIONS",
                "EXAMPLES",
                "\"EXIT STATUS\"",
                "\"SEE ALSO\"",
            ] {
                assert!(
                    page.roff.contains(&format!("\n.SH {section}\n")),
                    "{}: {section}\n{}",
                    page.name,
                    page.roff
                );
            }
            assert_eq!(page.roff.matches(".ie ").count(), 1, "{}", page.name);
        }
    }
}
