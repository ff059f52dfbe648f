//! The provider in the user's settings of Claude Code, which `--restricted` ignores.

use git_quorum_team::Result;
use git_quorum_team::host::Host;
use serde_json::{Map, Value, json};

use super::route::{Route, directory, malformed, read};

/// The settings that choose an account, or name the models of a provider.
const KEPT: [&str; 4] = [
    "forceLoginGatewayUrl",
    "forceLoginMethod",
    "forceLoginOrgUUID",
    "modelOverrides",
];

/// The commands that provide credentials.
const HELPERS: [&str; 5] = [
    "apiKeyHelper",
    "awsAuthRefresh",
    "awsCredentialExport",
    "gcpAuthRefresh",
    "proxyAuthHelper",
];

pub(super) fn route(has_model: bool, host: &Host) -> Result<Route> {
    let mut route = Route::default();
    let Some(directory) = directory(host, "CLAUDE_CONFIG_DIR", ".claude") else {
        return Ok(route);
    };
    let file = directory.join("settings.json");
    let text = read(&file)?;
    if text.trim().is_empty() {
        return Ok(route);
    }
    let settings: Map<String, Value> = serde_json::from_str(&text)
        .map_err(|error| malformed(&file, &format!("line {} is not valid", error.line())))?;
    let mut kept = Map::new();
    for (key, value) in settings {
        match (key.as_str(), value) {
            ("env", Value::Object(mut variables)) => {
                // It is meant for the model's commands, and need not lead to Claude Code itself.
                variables.remove("PATH");
                for (name, value) in variables {
                    let text = value
                        .as_str()
                        .map_or_else(|| value.to_string(), str::to_owned);
                    route.variables.insert(name, text);
                }
            }
            ("env", _) => return Err(malformed(&file, "`env` is not an object")),
            (name, Value::String(command)) if HELPERS.contains(&name) && !command.is_empty() => {
                // The command may contain a key, and must not run among the reviewed files.
                let variable = format!("QUORUM_SECRET_{name}");
                kept.insert(key, json!(format!("cd && eval \"${variable}\"")));
                route.variables.insert(variable, command);
            }
            // A gateway chooses the provider by the model's name.
            (name, value) if KEPT.contains(&name) || (name == "model" && !has_model) => {
                kept.insert(key, value);
            }
            _ => {}
        }
    }
    if !kept.is_empty() {
        route
            .args
            .push(format!("--settings={}", Value::Object(kept)));
    }
    Ok(route)
}
