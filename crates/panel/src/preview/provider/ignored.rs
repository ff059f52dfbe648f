//! Refuses a review if a file that the reviewer ignores chooses another provider.
//!
//! Obeying a project's file would let a branch send the user's key to any server.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use git_quorum_repository::quote;
use git_quorum_team::host::Host;
use git_quorum_team::{Code, Error, Result};
use regex_lite::Regex;

use super::route::{directory, read};

/// Patterns for the names of the settings that choose a provider.
const CLAUDE: &str = concat!(
    r"ANTHROPIC_\w*BASE_URL|",
    r"CLAUDE_CODE_USE_(?:ANTHROPIC_\w+|BEDROCK|FOUNDRY|GATEWAY|MANTLE|VERTEX)"
);
const CODEX: &str = "model_provider|openai_base_url";
const GEMINI: &str = r"GOOGLE_(?:GEMINI|VERTEX)_BASE_URL|GOOGLE_GENAI_USE_\w+|CODE_ASSIST_ENDPOINT";
const GEMINI_LOGIN: &str = "selectedType";
const OPENCODE_SERVER: &str = "baseURL";
const OPENCODE_MODEL: &str = "model|enabled_providers|disabled_providers";

const OPENCODE_FILES: [&str; 4] = [
    "opencode.json",
    "opencode.jsonc",
    ".opencode/opencode.json",
    ".opencode/opencode.jsonc",
];

/// The preset sets this variable, which replaces the user's value and her `disabled_providers`.
const OPENCODE_VARIABLE: &str = "OPENCODE_CONFIG_CONTENT";

const COPY: &str = "if you trust that value, copy it into your own settings of that program";

#[derive(PartialEq)]
struct Setting {
    name: String,
    value: String,
}

/// A file or a variable with settings.
struct Source {
    name: String,
    text: String,
}

pub(super) fn check_claude(project: &[PathBuf], host: &Host) -> Result<()> {
    let names = [".claude/settings.local.json", ".claude/settings.json"];
    require_variables(&read_all(project, &names)?, CLAUDE, host)
}

/// `args` has the user's own choice. Codex ignores `OPENAI_BASE_URL`, but people expect otherwise.
pub(super) fn check_codex(args: &[String], project: &[PathBuf], host: &Host) -> Result<()> {
    let next = "set model_provider or openai_base_url in ~/.codex/config.toml";
    let own = settings_in(&args.join("\n"), CODEX)?;
    if own.is_empty() && host.is_set("OPENAI_BASE_URL") {
        let either = format!("unset it for this command, or {next}");
        return Err(refusal("Your environment", "OPENAI_BASE_URL", &either));
    }
    let ignored = read_all(project, &[".codex/config.toml"])?;
    require_among(&ignored, CODEX, &own, next)
}

pub(super) fn check_gemini(project: &[PathBuf], host: &Host) -> Result<()> {
    let home = directory(host, "GEMINI_CLI_HOME", "");
    let file = [".gemini/settings.json"];
    let own = all_settings(&read_all(home.as_slice(), &file)?, GEMINI_LOGIN)?;
    require_among(&read_all(project, &file)?, GEMINI_LOGIN, &own, COPY)?;

    let above = project.iter().flat_map(|it| it.ancestors());
    let directories = Vec::from_iter(above.map(Path::to_owned).chain(home));
    let ignored = read_all(&directories, &[".gemini/.env", ".env"])?;
    require_variables(&ignored, GEMINI, host)
}

pub(super) fn check_opencode(has_model: bool, project: &[PathBuf], host: &Host) -> Result<()> {
    let config = directory(host, "XDG_CONFIG_HOME", ".config").map(|it| it.join("opencode"));
    let own = read_all(config.as_slice(), &OPENCODE_FILES)?;
    let replaced = host.variable(OPENCODE_VARIABLE).unwrap_or_default();
    let mut ignored = read_all(project, &OPENCODE_FILES)?;
    ignored.push(Source {
        name: OPENCODE_VARIABLE.to_owned(),
        text: replaced.display().to_string(),
    });
    let servers = all_settings(&own, OPENCODE_SERVER)?;
    require_among(&ignored, OPENCODE_SERVER, &servers, COPY)?;
    if has_model {
        // The name of a model includes its provider.
        return Ok(());
    }
    let next = "name the model: --reviewer NAME=opencode:PROVIDER/MODEL";
    require_among(&ignored, OPENCODE_MODEL, &[], next)?;
    require_among(&own, "disabled_providers", &[], next)?;
    // The preset disables this provider, so another one could take its place.
    let data = directory(host, "XDG_DATA_HOME", ".local/share");
    let logins = read_all(data.as_slice(), &["opencode/auth.json"])?;
    require_among(&logins, "opencode", &[], next)
}

/// Fails if a source gives one of these settings a value that is not the user's `own`.
fn require_among(sources: &[Source], names: &str, own: &[Setting], next: &str) -> Result<()> {
    for source in sources {
        let settings = settings_in(&source.text, names)?;
        if let Some(other) = settings.iter().find(|it| !own.contains(it)) {
            return Err(refusal(&source.name, &other.name, next));
        }
    }
    Ok(())
}

/// Fails unless the reviewer gets the same values for these variables. An earlier source wins, and
/// within a source the last value does.
fn require_variables(sources: &[Source], names: &str, host: &Host) -> Result<()> {
    let mut seen = BTreeSet::new();
    for source in sources {
        for setting in settings_in(&source.text, names)?.into_iter().rev() {
            let wins = seen.insert(setting.name.clone());
            if wins && host.variable(&setting.name).unwrap_or_default() != &*setting.value {
                let next = "if you trust that value, set it in your shell or your own settings";
                return Err(refusal(&source.name, &setting.name, next));
            }
        }
    }
    Ok(())
}

fn read_all(directories: &[PathBuf], names: &[&str]) -> Result<Vec<Source>> {
    let mut sources = Vec::new();
    for directory in directories {
        for file in names.iter().map(|it| directory.join(it)) {
            sources.push(Source {
                name: quote::path(&file),
                text: read(&file)?,
            });
        }
    }
    Ok(sources)
}

fn all_settings(sources: &[Source], names: &str) -> Result<Vec<Setting>> {
    let texts = Vec::from_iter(sources.iter().map(|it| it.text.as_str()));
    settings_in(&texts.join("\n"), names)
}

/// Finds `NAME=VALUE` and `"NAME": VALUE` at any depth, also in JSON with comments.
fn settings_in(text: &str, names: &str) -> Result<Vec<Setting>> {
    let pattern = format!(r#"\b({names})(?:"\s*:\s*|["']?[ \t]*=[ \t]*)["']?([^"',}}\s]*)"#);
    let regex = Regex::new(&pattern).map_err(|error| Error::internal(error.to_string()))?;
    let lines = text.lines().map(str::trim_start);
    let active = Vec::from_iter(lines.filter(|it| !it.starts_with('#') && !it.starts_with("//")));
    let mut settings = Vec::new();
    for found in regex.captures_iter(&active.join("\n")) {
        let [name, value] = found.extract().1.map(str::to_owned);
        settings.push(Setting { name, value });
    }
    Ok(settings)
}

fn refusal(source: &str, setting: &str, next: &str) -> Error {
    let message = format!(
        "{source} sets {setting}, but a reviewer does not take it from there. Nothing was sent, \
         because the change could go to another provider."
    );
    Error::new(Code::BadConfig, message).hint(next)
}
