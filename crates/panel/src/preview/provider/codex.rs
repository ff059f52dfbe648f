//! The provider in the user's settings of Codex, which `--ignore-user-config` ignores.

use git_quorum_team::Result;
use git_quorum_team::host::Host;
use toml_edit::{DocumentMut, InlineTable, Value};

use super::route::{Route, directory, malformed, read};

/// The settings that choose a server or an account, or say where the login is.
const KEPT: [&str; 6] = [
    "chatgpt_base_url",
    "cli_auth_credentials_store",
    "forced_chatgpt_workspace_id",
    "forced_login_method",
    "model_provider",
    "openai_base_url",
];

pub(super) fn route(has_model: bool, host: &Host) -> Result<Route> {
    let mut route = Route::default();
    let Some(directory) = directory(host, "CODEX_HOME", ".codex") else {
        return Ok(route);
    };
    let file = directory.join("config.toml");
    let parsed = read(&file)?.parse::<DocumentMut>();
    let document = parsed.map_err(|error| malformed(&file, error.message()))?;
    let mut settings = document.into_table().into_inline_table();
    // Older versions take a default profile from the same file.
    if settings.contains_key("profile") {
        let Some((_, profile)) = chosen(&settings, "profile", "profiles") else {
            return Err(malformed(&file, "it does not define its `profile`"));
        };
        settings.extend(profile);
    }
    if needs_login(&settings, host) {
        route.login_check = Some(&["login", "status"]);
    }
    let provider = chosen(&settings, "model_provider", "model_providers");
    // A gateway chooses the provider by the model's name.
    settings.retain(|key, _| KEPT.contains(&key) || (key == "model" && !has_model));
    if let Some((name, mut provider)) = provider {
        hide_secrets(&mut provider, &mut route);
        if let Some(Value::InlineTable(helper)) = provider.get_mut("auth") {
            // Its command must not run among the reviewed files.
            let cwd = directory.join(helper.get("cwd").and_then(Value::as_str).unwrap_or("."));
            helper.insert("cwd", cwd.to_string_lossy().as_ref().into());
        }
        settings.insert(
            "model_providers",
            InlineTable::from_iter([(name, provider)]).into(),
        );
    }
    for (key, value) in settings {
        route.args.extend([
            "-c".to_owned(),
            format!("{key}={}", value.decorated("", "")),
        ]);
    }
    Ok(route)
}

/// Returns whether the user has neither a key nor a server of her own.
fn needs_login(settings: &InlineTable, host: &Host) -> bool {
    let provider = settings.get("model_provider").and_then(Value::as_str);
    provider.is_none_or(|it| it == "openai")
        && !settings.contains_key("openai_base_url")
        && !host.is_set("CODEX_API_KEY")
}

/// Returns the name at `key`, and the table of that name in `tables`.
fn chosen(settings: &InlineTable, key: &str, tables: &str) -> Option<(String, InlineTable)> {
    let name = settings.get(key)?.as_str()?;
    let table = settings.get(tables)?.as_inline_table()?.get(name)?;
    Some((name.to_owned(), table.as_inline_table()?.clone()))
}

/// Moves the token and the headers of a provider into variables.
fn hide_secrets(provider: &mut InlineTable, route: &mut Route) {
    let mut variable_for = |secret: &Value| {
        let name = format!("QUORUM_SECRET_{}", route.variables.len());
        route
            .variables
            .insert(name.clone(), secret.as_str().unwrap_or_default().to_owned());
        name
    };
    if let Some(token) = provider.remove("experimental_bearer_token") {
        provider.get_or_insert("env_key", variable_for(&token));
    }
    if let Some(Value::InlineTable(headers)) = provider.remove("http_headers")
        && let Value::InlineTable(names) =
            provider.get_or_insert("env_http_headers", InlineTable::new())
    {
        for (header, value) in headers {
            names.get_or_insert(header, variable_for(&value));
        }
    }
}
