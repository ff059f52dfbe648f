//! Finds reviewers that are the same model, and so make the same mistakes.

use std::collections::BTreeMap;

use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;
use git_quorum_team::Note;
use toml_edit::Item;

use crate::start::document::Document;

/// The table of the team's settings that has the model of each machine.
pub(super) const MODELS: &str = "models";

/// The known models, by reviewer. The name of a preset stands for its default model.
pub(crate) type Models = BTreeMap<String, String>;

pub(crate) fn of_panel(settings: &Document) -> Models {
    let mut models = Models::new();
    for (name, reviewer) in settings.entries("reviewers") {
        let setting = |key| reviewer.get(key).and_then(Item::as_str);
        let model = match (setting("model"), setting("preset")) {
            // The server makes no difference, and its address may be private.
            (Some(model), _) => model.split_once('@').map_or(model, |(name, _server)| name),
            (None, Some(preset)) => preset,
            (None, None) if reviewer.get("command").is_none() => name,
            (None, None) => continue,
        };
        models.insert(name.to_owned(), model.to_owned());
    }
    models
}

pub(super) fn of_team(team: &Document) -> Models {
    team.entries(MODELS)
        .filter_map(|(name, model)| Some((name.to_owned(), model.as_str()?.to_owned())))
        .collect()
}

pub(crate) fn warnings(models: &Models) -> Vec<Note> {
    let mut reviewers: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, model) in models {
        reviewers.entry(model).or_default().push(name);
    }
    reviewers.retain(|_, names| names.len() > 1);
    let warn = |(model, names)| {
        Note::Install(quote::line(&format!(
            "{} are the same model, {model}. Copies of one model make the same mistakes, so \
             different models find more.",
            with_and(names)
        )))
    };
    reviewers.into_iter().map(warn).collect()
}
