//! Finds the manifests of a project that its tests do not reach.

use std::collections::BTreeSet;

use super::Ci;
use super::rules::{Rules, has_word};
use crate::detection::files::Project;
use crate::detection::patterns::{matches, words};

/// A file that marks a project of some language, such as `Gemfile`.
pub(crate) struct Manifest<'a> {
    /// Empty, or with a slash at its end.
    pub directory: &'a str,
    pub name: &'a str,
    pub(super) language: &'a str,
    /// Whether tests of its language leave it out if they run in a directory above it.
    pub stands_alone: bool,
}

/// A command of the tests, or all text of a script that they start.
pub(super) struct Started {
    pub directory: String,
    pub text: String,
}

impl Ci {
    /// Returns all manifests of a project. None of them stands alone yet.
    pub(crate) fn manifests<'a>(&'a self, project: &'a Project<'_>) -> Vec<Manifest<'a>> {
        let mut manifests = Vec::new();
        for file in &project.files {
            let (directory, name) = file.split_at(file.rfind('/').map_or(0, |slash| slash + 1));
            let mut languages = self.rules.languages.iter();
            if let Some((language, _)) = languages.find(|(_, row)| matches(&row.files, name)) {
                manifests.push(Manifest {
                    directory,
                    name,
                    language,
                    stands_alone: false,
                });
            }
        }
        manifests
    }
}

/// What the tests leave out of a project.
#[derive(Default)]
pub(super) struct Unreached {
    /// The paths of the manifests, without the members of a workspace that is among them.
    pub manifests: Vec<String>,
    /// The languages of which the tests reach no manifest.
    pub languages: Vec<String>,
}

impl Unreached {
    pub(super) fn of(rules: &Rules, manifests: &[Manifest<'_>], started: &[Started]) -> Self {
        let languages = BTreeSet::from_iter(manifests.iter().map(|manifest| manifest.language));
        let mut unreached = Self::default();
        for (language, row) in &rules.languages {
            let own = Vec::from_iter(manifests.iter().filter(|file| file.language == language));
            // Whatever a command is, it is meant for the only language of a project.
            let commands =
                Vec::from_iter(started.iter().filter(|command| {
                    languages.len() == 1 || has_word(&command.text, &row.programs)
                }));
            let mut left_out = own.clone();
            left_out.retain(|manifest| {
                !commands
                    .iter()
                    .any(|command| manifest.is_reached_by(command))
            });
            if !own.is_empty() && left_out.len() == own.len() {
                unreached.languages.push(language.clone());
            }
            for manifest in &left_out {
                if !left_out.iter().any(|above| manifest.is_member_of(above)) {
                    let path = [manifest.directory, manifest.name].concat();
                    unreached.manifests.push(path);
                }
            }
        }
        unreached
    }
}

impl Manifest<'_> {
    fn is_reached_by(&self, command: &Started) -> bool {
        let Some(below) = self.directory.strip_prefix(&command.directory) else {
            return false;
        };
        // As in `npm --prefix web test`, or in a rule of Make that begins with `cd web`.
        let mut paths = words(&command.text, "_-./").map(|word| word.trim_start_matches("./"));
        below.is_empty()
            || !self.stands_alone
            || paths.any(|path| format!("{path}/").starts_with(below))
    }

    fn is_member_of(&self, above: &Self) -> bool {
        !self.stands_alone
            && self.directory != above.directory
            && self.directory.starts_with(above.directory)
    }
}
