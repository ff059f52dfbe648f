//! Says in a few lines what the tests leave out.

use git_quorum_repository::quote;
use git_quorum_repository::wording::and_more;

use super::{CiCommand, Coverage, Purpose};
use crate::{Bounded, SHOWN};

/// How many items of each list are named, and with how many characters each.
const ITEMS: usize = 6;
const WIDTH: usize = 80;

impl Coverage {
    /// Returns a line for each test of CI that is left out, for the first other checks, and for each
    /// kind of [surroundings](Self::surroundings).
    pub fn omissions(&self) -> Vec<String> {
        let mut checks = Vec::new();
        let mut tests = 0;
        for command in &self.left_out.shown {
            let label = command.label();
            if command.purpose == Purpose::Check && !checks.contains(&label) {
                checks.push(label);
                tests += usize::from(command.is_test);
            }
        }
        // The tests come first.
        let shown = tests.clamp(ITEMS, SHOWN);
        let mut lines = Vec::from_iter(checks.iter().take(shown).map(|label| shortened(label)));
        if checks.len() > shown {
            lines.push(format!("…{}", and_more(checks.len() - shown)));
        }
        lines.extend(self.surroundings(Some(ITEMS)));
        lines
    }

    /// Returns a message that lists what a panel leaves out, and others that say what to do about it.
    /// Returns none if no check is left out.
    pub fn warnings(&self) -> Vec<String> {
        let parts = self.omissions();
        if parts.is_empty() {
            return parts;
        }
        let intro = "The panel leaves out these checks, so a change that breaks them can land:";
        let mut messages = vec![format!("{intro}\n  {}", parts.join("\n  "))];
        if self.has_ci() {
            messages.push("To see all of CI: git quorum start --show-ci".to_owned());
            let offer = "To let the forge's CI test each change: git quorum start --pull-requests";
            messages.push(offer.to_owned());
        }
        messages
    }

    pub fn has_ci(&self) -> bool {
        !self.left_out.shown.is_empty() || !self.run.shown.is_empty() || !self.unread.is_empty()
    }

    /// Describes all that is left out beside commands. `limit` applies to each kind, except that
    /// manifests stand for tests, and so get the room of those.
    pub fn surroundings(&self, limit: Option<usize>) -> Vec<String> {
        let mut lines = Vec::new();
        for (kind, names, limit) in [
            ("manifests", &self.manifests, limit.and(Some(SHOWN))),
            ("services", &self.services, limit),
            ("variables of services", &self.variables, limit),
            ("operating systems", &self.systems, limit),
        ] {
            if !names.is_empty() {
                let most = limit.unwrap_or(names.len());
                let names = quote::first_few(names.iter().map(|it| shortened(it)), most);
                lines.push(format!("{kind}: {names}"));
            }
        }
        let most = limit.unwrap_or(self.unread.len());
        for unread in self.unread.iter().take(most) {
            let file = shortened(&unread.file);
            lines.push(format!(
                "not read: {file}, because {}",
                quote::line(&unread.why)
            ));
        }
        if self.unread.len() > most {
            lines.push(format!("not read: {} more", self.unread.len() - most));
        }
        lines
    }

    /// Keeps only the first commands of each list.
    pub fn bounded(self) -> Self {
        Self {
            run: Bounded::first(self.run.shown, SHOWN),
            left_out: Bounded::first(self.left_out.shown, SHOWN),
            ..self
        }
    }
}

impl CiCommand {
    /// Names the command in one line, which is not quoted yet. A long script goes by its step.
    pub fn label(&self) -> String {
        let mut lines = self.command.lines();
        let first = lines.next().unwrap_or_default();
        let name = match (lines.next(), &self.step) {
            (Some(_), Some(step)) => format!("the step \"{step}\""),
            (Some(_), None) => format!("{first} …"),
            // The version of an action is often a hash.
            (None, _) if first.starts_with("uses: ") => {
                first.split('@').next().unwrap_or_default().to_owned()
            }
            (None, _) => first.to_owned(),
        };
        if self.directory.is_empty() {
            return name;
        }
        format!("in {}: {name}", self.directory)
    }
}

/// Quotes a text of a CI file, and cuts it to `WIDTH`.
fn shortened(text: &str) -> String {
    let text = quote::without_credentials(text);
    let start = quote::line(&String::from_iter(text.chars().take(WIDTH)));
    if text.chars().count() > WIDTH {
        return start + "…";
    }
    start
}
