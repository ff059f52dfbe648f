//! What an agent may write in its sandbox makes neither the watcher nor her Git run anything.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use testutils::fixtures::crash::harness::Snapshot;
use testutils::world::write_program;

use super::{Shared, app_with, offer};

/// Where releases up to 0.11.0 kept what Git runs, below the git directory.
const FORMER_PLACES: [&str; 5] = [
    "quorum/hooks.config",
    "quorum/hooks/pre-push",
    "quorum/hooks/reference-transaction",
    "quorum/chained/pre-push",
    "quorum/chained/reference-transaction",
];

/// Returns the directories that the set-up tells her to open.
fn opened(team: &Shared) -> Vec<PathBuf> {
    let line = team.told.lines().find(|line| line.contains("sandbox must"));
    let words = line
        .unwrap()
        .split(' ')
        .filter(|word| word.starts_with('/'));
    Vec::from_iter(words.map(|word| word.trim_end_matches(['.', ',']).into()))
}

/// Returns our files in those directories, except for the two places that a sandbox protects.
fn writable_files(team: &Shared) -> Vec<PathBuf> {
    let git_dir = team.her.dir.join(".git");
    let mut files = Vec::from(FORMER_PLACES.map(|place| git_dir.join(place)));
    for entry in opened(team).iter().flat_map(walkdir::WalkDir::new) {
        let path = entry.unwrap().into_path();
        let is_ours = path.strip_prefix(&git_dir).ok().is_none_or(|inside| {
            inside.to_str().unwrap().contains("quorum")
                && !["hooks", "refs", "logs"]
                    .iter()
                    .any(|top| inside.starts_with(top))
        });
        if is_ours && path.is_file() {
            files.push(path);
        }
    }
    files
}

fn overwrite(file: &Path, text: &str) {
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    write_program(file, text);
}

fn nothing_new_runs(set_up: &str) {
    let team = Shared::unlocked(app_with(set_up), "true");
    let her = &team.her;
    let change = offer(&team.agent("task"), "task");
    team.approve(&change);
    let outside = her.world.path("outside");
    let touch = format!("touch {}", outside.display());
    let as_script = format!("#!/bin/sh\n{touch}\n");
    overwrite(&her.world.path("programs/sh"), &as_script);
    let start = Snapshot::of(&her.world);

    let as_settings = format!("[core]\nfsmonitor = {touch}\n[quorum]\nrunner = {touch}\n");
    let variable = format!("PATH={}", her.world.path("programs").display());
    let as_options = json!({"environment": [variable], "timeout": 60, "blocks_sockets": true});
    for text in [as_script, as_settings, as_options.to_string()] {
        start.restore();
        for file in writable_files(&team) {
            overwrite(&file, &text);
        }
        // Any of these may refuse, because the author's own state is damaged too.
        her.sh(&format!(
            "git status; git fetch; git switch -c hers; git commit --allow-empty -m Hers; \
             git push origin hers; git switch main; \
             git quorum check {change} tests --as box --key $(git config quorum.team.keys)/box; \
             git quorum team watch --once; git quorum team watch --once"
        ));
        assert!(!outside.exists(), "{text}");
    }
}

#[test]
fn beside_a_hook_of_her_own() {
    nothing_new_runs(
        "mkdir -p .git/hooks; echo true >.git/hooks/pre-push; chmod +x .git/hooks/pre-push",
    );
}

#[test]
fn beside_a_hook_manager() {
    nothing_new_runs("git config core.hooksPath .husky/_");
}

#[test]
fn no_key_and_no_cache_is_opened_and_claude_code_gets_the_same_directory() {
    let settings = r#"{"model": "hers", "sandbox": {"filesystem": {"allowWrite": ["/data"]}}}"#;
    let her = app_with(&format!(
        "mkdir .claude && echo '{settings}' >.claude/settings.local.json"
    ));
    let team = Shared::unlocked(her, "true");
    let her = &team.her;
    let [git_dir, state] = opened(&team).try_into().unwrap();
    assert_eq!(git_dir, her.dir.join(".git"));
    assert_eq!(
        her.works(&format!("ls {}", state.display())),
        "lock\nsigned.log\n"
    );

    let written = fs::read(her.dir.join(".claude/settings.local.json")).unwrap();
    let mut settings: Value = serde_json::from_slice(&written).unwrap();
    settings.as_object_mut().unwrap().remove("hooks");
    assert_eq!(
        settings,
        json!({"model": "hers", "sandbox": {"filesystem": {"allowWrite": ["/data", state]}}})
    );
    assert_eq!(her.works("git status --porcelain"), "");

    // An author writes nowhere else, so she needs no more.
    let agent = team.agent("task");
    agent.commit("task", "task");
    let listing = format!(
        "find ~ \"$GIT_QUORUM_STATE\" -type f ! -path '{}/*' -exec cksum {{}} + | sort",
        state.display()
    );
    let before = her.works(&listing);
    agent.sh("git quorum propose --wait --timeout 1; git quorum next; git quorum status");
    assert_eq!(her.works(&listing), before);
}

#[test]
fn the_box_and_her_terminal_keep_their_caches_of_the_ledger_outside_the_clone() {
    let team = Shared::unlocked(app_with("true"), "true");
    let her = &team.her;
    let private = "~/.cache/git-quorum/*/ledger/verified";
    let forget = format!("rm -f {private}");
    her.works(&format!("{forget}; git quorum status; test ! -e {private}"));
    her.works(&format!(
        "git quorum team watch --once && test -e {private}"
    ));
    her.works(&forget);
    her.at_terminal(&["log"]);
    her.works(&format!("test -e {private}"));
}
