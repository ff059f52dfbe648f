//! Edits the user's personal settings for Claude Code in a project: our hook, and what an author needs in
//! its sandbox. The rest of the file keeps its order and its layout.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use git_quorum_repository::quote::{self, shell_path};
use git_quorum_repository::repo::Repo;
use jsonc_parser::cst::{CstArray, CstNode, CstObject, CstRootNode};
use jsonc_parser::{ParseOptions, json};

use crate::error::path_setting;
use crate::file::{directory_of, replace};
use crate::host::{Host, find_program};
use crate::{Code, Error, Result};

/// The events at which our hook runs. After a start, it lets a resumed conversation hear of its turns.
const EVENTS: [&str; 2] = ["SessionStart", "Stop"];

/// The arguments of our hook, by which it is recognised. The shell's parent is Claude Code.
const HOOK_ARGUMENTS: &str = "hook claude $PPID";

/// For how long the hook may wait, in seconds: a week.
const HOOK_SECONDS: u32 = 604_800;

/// The file of those settings, below the top of the clone. It is never committed.
pub const SETTINGS: &str = ".claude/settings.local.json";

/// Returns whether the user or the project seems to work with Claude Code.
pub fn is_in_use(repo: &Repo, host: &Host) -> bool {
    repo.work_dir().join(".claude").is_dir()
        || find_program("claude", repo.work_dir(), host).is_ok()
}

/// Adds our hook, and lets the sandbox write `directory` and reach `server`. `program` is ours.
pub fn set_up(repo: &Repo, program: &Path, directory: &Path, server: Option<&str>) -> Result<()> {
    let settings = Settings::read(repo)?;
    let mut entries = vec![(
        ["sandbox", "filesystem"],
        "allowWrite",
        path_setting(directory)?,
    )];
    entries.extend(server.map(|host| (["sandbox", "network"], "allowedDomains", host.to_owned())));
    for (tables, name, entry) in entries {
        let list = settings.list(&tables, name)?;
        let mut present = list.elements().into_iter();
        if !present.any(|node| node.to_serde_value().is_some_and(|value| value == entry)) {
            list.append(entry.into());
        }
    }
    // Only status 2 wakes the agent. So a program that is missing or fails wakes nobody.
    let command = format!(
        "turn=$(cd \"$CLAUDE_PROJECT_DIR\" && {} {HOOK_ARGUMENTS}) && test -n \"$turn\" || exit 0; \
         echo \"$turn\" >&2; exit 2",
        shell_path(program)
    );
    settings.remove_hooks();
    for event in EVENTS {
        let hook = json!({"type": "command", "command": (command.clone()), "asyncRewake": true, "timeout": HOOK_SECONDS});
        settings
            .list(&["hooks"], event)?
            .append(json!({"hooks": [hook]}));
    }
    // Claude Code makes Git ignore the file only if it creates the file itself.
    exclude(repo)?;
    settings.save().map(drop)
}

/// Takes our hook out of the settings. Returns whether it was there.
pub fn remove_hook(repo: &Repo) -> Result<bool> {
    let settings = Settings::read(repo)?;
    settings.remove_hooks();
    settings.save()
}

struct Settings {
    file: PathBuf,
    before: String,
    root: CstRootNode,
}

impl Settings {
    fn read(repo: &Repo) -> Result<Self> {
        // Claude Code reads the file of the main working tree, also in a linked one.
        let file = repo.top_of(repo.git_dir()).join(SETTINGS);
        let before = match fs::read_to_string(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            read => read.map_err(|error| Error::file(&file, error))?,
        };
        let root = CstRootNode::parse(&before, &ParseOptions::default()).map_err(|error| {
            Error::new(
                Code::BadConfig,
                format!("{} is no JSON: {error}.", quote::path(&file)),
            )
        })?;
        Ok(Self { file, before, root })
    }

    /// Returns a list inside nested tables, and creates what is missing.
    fn list(&self, tables: &[&str], name: &str) -> Result<CstArray> {
        let mut table = self.root.object_value_or_create();
        for key in tables {
            table = table.and_then(|outer| outer.object_value_or_create(key));
        }
        let list = table.and_then(|inner| inner.array_value_or_create(name));
        list.ok_or_else(|| {
            let place = tables.join(".");
            let message = format!(
                "{} has {place}.{name} in an unknown form.",
                quote::path(&self.file)
            );
            Error::new(Code::BadConfig, message)
        })
    }

    /// Removes our hooks, and each list and table that has held nothing else.
    fn remove_hooks(&self) -> Option<()> {
        let top = self.root.object_value()?;
        let events = top.object_value("hooks")?;
        for event in EVENTS {
            if remove_from_groups(&events, event) && events.properties().is_empty() {
                top.get("hooks")?.remove();
            }
        }
        Some(())
    }

    /// Returns whether the file has changed.
    fn save(&self) -> Result<bool> {
        let text = self.root.to_string();
        if text == self.before {
            return Ok(false);
        }
        let parent = directory_of(&self.file);
        fs::create_dir_all(parent).map_err(|error| Error::file(parent, error))?;
        // A link to her dotfiles stays a link.
        let real = self.file.canonicalize().unwrap_or(self.file.clone());
        replace(&real, text.as_bytes())?;
        Ok(true)
    }
}

/// Removes our hook from the groups of one event. Returns whether it was there.
fn remove_from_groups(events: &CstObject, event: &str) -> bool {
    let Some(groups) = events.array_value(event) else {
        return false;
    };
    let mut has_removed = false;
    for group in groups.elements() {
        let hooks = group
            .as_object()
            .and_then(|table| table.array_value("hooks"));
        let hooks = hooks.map_or_else(Vec::new, |list| list.elements());
        let ours = Vec::from_iter(hooks.iter().filter(|hook| is_ours(hook)).cloned());
        has_removed |= !ours.is_empty();
        if !ours.is_empty() && ours.len() == hooks.len() {
            group.remove();
        } else {
            ours.into_iter().for_each(CstNode::remove);
        }
    }
    if has_removed
        && groups.elements().is_empty()
        && let Some(property) = events.get(event)
    {
        property.remove();
    }
    has_removed
}

fn is_ours(hook: &CstNode) -> bool {
    hook.to_string().contains(HOOK_ARGUMENTS)
}

fn exclude(repo: &Repo) -> Result<()> {
    let file = repo.git_dir().join("info/exclude");
    let pattern = format!("/{SETTINGS}\n");
    let mut text = match fs::read(&file) {
        Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
        read => read.map_err(|error| Error::file(&file, error))?,
    };
    if String::from_utf8_lossy(&text).contains(&pattern) {
        return Ok(());
    }
    if text.last().is_some_and(|byte| *byte != b'\n') {
        text.push(b'\n');
    }
    text.extend(pattern.bytes());
    let written = repo.sharing()?.write(&file, &text);
    written.map_err(|error| Error::file(&file, error))
}
