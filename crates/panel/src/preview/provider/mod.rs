//! Keeps a patch with the provider that the user has set up.
//!
//! A preset makes its program ignore settings files, because they can add hooks and tools. The same
//! files choose a gateway or a cloud. So the reviewer gets that choice from the user's own file.
//! If a file that it cannot obey chooses something else, nothing is sent.

mod claude;
mod codex;
mod ignored;
mod route;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use git_quorum_team::Result;
use git_quorum_team::host::Host;

use crate::reviewer::settings::ReviewerSettings;
pub(super) use route::Route;

/// Returns what leads a preset to the user's provider. `project` lists the directories in which its
/// program would look for the project's settings.
pub(super) fn route(
    settings: &ReviewerSettings,
    project: &[PathBuf],
    host: &Host,
) -> Result<Route> {
    let has_model = settings.model.is_some();
    match settings.preset.as_deref() {
        Some("claude") => {
            let route = claude::route(has_model, host)?;
            ignored::check_claude(project, &host.with(&route.variables))?;
            Ok(route)
        }
        Some("codex") => {
            let route = codex::route(has_model, host)?;
            ignored::check_codex(&route.args, project, host)?;
            Ok(route)
        }
        Some("gemini") => ignored::check_gemini(project, host).map(|()| Route::default()),
        Some("opencode") => {
            ignored::check_opencode(has_model, project, host).map(|()| Route::default())
        }
        _ => Ok(Route::default()),
    }
}
