//! What `start --show-ci` prints.

use git_quorum_repository::quote;
use git_quorum_team::detection::ci::{CiCommand, Coverage, Purpose};

use crate::cli::style::Text;

const LEFT_OUT: [(Purpose, &str); 4] = [
    (Purpose::Check, "Checks that are left out:"),
    (
        Purpose::Preparation,
        "Left out, because they only prepare other steps:",
    ),
    (
        Purpose::Release,
        "Left out, because they belong to a release or a deployment:",
    ),
    (
        Purpose::OtherEvent,
        "Left out, because CI does not run them for a change:",
    ),
];

pub(super) fn whole_list(view: &Coverage) -> Text {
    let mut lines = Vec::new();
    if let Some(setup) = &view.setup {
        lines.push(format!("The setup is: {}", quote::line(setup)));
    }
    lines.push(match &view.check {
        Some(check) => format!("The tests are: {}", quote::line(check)),
        None => "There are no tests. --check COMMAND names them.".to_owned(),
    });
    if !view.has_ci() {
        lines.push("No file of CI was found.".to_owned());
    }
    lines.extend(section(
        "They run these commands of CI:",
        view.run.shown.iter(),
    ));
    let surroundings = view.surroundings(None);
    if !surroundings.is_empty() {
        lines.push("\nThey leave out:".to_owned());
        lines.extend(surroundings.iter().map(|line| format!("  {line}")));
    }
    for (purpose, title) in LEFT_OUT {
        let commands = view.left_out.shown.iter();
        lines.extend(section(title, commands.filter(|it| it.purpose == purpose)));
    }
    Text::from(lines.join("\n"))
}

/// Lists commands by their file. There is no title without commands.
fn section<'a>(title: &str, commands: impl Iterator<Item = &'a CiCommand>) -> Vec<String> {
    let mut commands = Vec::from_iter(commands);
    commands.sort_by(|a, b| a.file.cmp(&b.file));
    let mut lines = Vec::new();
    if !commands.is_empty() {
        lines.push(format!("\n{title}"));
    }
    for of_file in commands.chunk_by(|a, b| a.file == b.file) {
        lines.extend(
            of_file
                .first()
                .map(|it| format!("  {}", quote::path(&it.file))),
        );
        for command in of_file {
            lines.push(format!("    | {}", quote::line(&command.label())));
        }
    }
    lines
}
