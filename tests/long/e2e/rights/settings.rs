//! The box takes its settings from a record, which an agent can only restrict.

use std::fs;
use std::path::PathBuf;

use testutils::fixtures::team::{app, has_landed, soon};
use testutils::world::Seat;

use super::{PASSPHRASE, Shared, Terminal, app_with, offer};

/// Sets a runner that leaves a file of its name in the world.
fn set_runner(seat: &Seat, name: &str) {
    let script = format!("{name}.sh");
    let trace = seat.world.path(name);
    seat.world.script(
        &script,
        &format!("touch '{}'; exec \"$@\"", trace.display()),
    );
    let path = seat.world.path(&script);
    seat.git(&["config", "quorum.runner", path.to_str().unwrap()]);
}

/// Lands a change, and returns those of the runners that have run for it.
fn runners_of_change<'a>(team: &Shared, file: &str, names: &[&'a str]) -> Vec<&'a str> {
    team.land(file);
    let mut ran = names.to_vec();
    ran.retain(|name| fs::remove_file(team.her.world.path(name)).is_ok());
    ran
}

fn record_of(seat: &Seat) -> PathBuf {
    let ledger = seat.git(&["config", "quorum.ledger"]);
    let file = format!(
        "home/.local/share/git-quorum/settings/{}.json",
        ledger.trim()
    );
    seat.world.path(&file)
}

/// Starts the watcher in her terminal, and confirms. Returns what she was asked about.
fn confirm(team: &Shared, options: &str) -> String {
    let line = format!("git quorum team watch --background {options}");
    let mut terminal = Terminal::start(&team.her, &line);
    let shown = terminal.until("[y/N] ");
    terminal.type_line("y");
    terminal.until("Passphrase for ");
    terminal.until(": ");
    terminal.type_line(PASSPHRASE);
    assert_eq!(terminal.status(), 0, "{}", terminal.unread());
    team.her.works("git quorum stop");
    shown
}

/// Returns the arguments of the watcher that runs in the background.
fn arguments_of_watcher(seat: &Seat) -> String {
    seat.works("ps -ww -o args= -p $(cat ~/.local/share/git-quorum/watchers/*/process)")
}

#[test]
fn without_a_locked_key_only_an_option_changes_the_runner() {
    let team = Shared::unlocked(app(), "true");
    set_runner(&team.her, "new");
    assert_eq!(runners_of_change(&team, "one", &["new"]), [""; 0]);
    let said = team.her.works("git quorum status");
    assert!(said.contains("ignores this: add quorum.runner"), "{said}");

    team.her
        .works("git quorum team watch --background --accept-settings && git quorum stop");
    assert_eq!(runners_of_change(&team, "two", &["new"]), ["new"]);
    assert!(!team.her.works("git quorum status").contains("ignores"));
}

#[test]
fn only_she_changes_the_runner_also_after_a_move_and_an_older_record_is_refused() {
    let her = app();
    set_runner(&her, "first");
    let mut team = Shared::locked(her);
    assert!(team.told.contains("keep your setting quorum.runner"));
    let names = ["first", "second"];
    let older = fs::read(record_of(&team.her)).unwrap();

    team.move_clone();
    set_runner(&team.her, "second");
    let said = team
        .her
        .works("git quorum team watch --background --accept-settings && git quorum stop");
    assert!(said.contains("ann runs in a terminal"), "{said}");
    // A newer Git has the old path of the hooks in its settings, and the watcher had no time to repair it.
    team.her.works("git quorum install");
    assert_eq!(runners_of_change(&team, "one", &names), ["first"]);

    let shown = confirm(&team, "");
    assert!(shown.contains("add quorum.runner") && shown.contains("remove quorum.runner"));
    assert_eq!(runners_of_change(&team, "two", &names), ["second"]);

    set_runner(&team.her, "first");
    fs::write(record_of(&team.her), older).unwrap();
    assert!(
        team.her
            .works("git quorum status")
            .contains("add quorum.runner")
    );
}

#[test]
fn neither_an_edited_nor_a_missing_record_is_her_consent_and_a_lost_key_frees_it() {
    let team = Shared::locked(app());
    let her = &team.her;
    her.git(&["config", "quorum.runner", "env"]);
    let is_ignored = || {
        her.works("git quorum team watch --once; git quorum status")
            .contains("add quorum.runner")
    };
    let signed = fs::read_to_string(record_of(her)).unwrap();
    let edited = signed.replace(r#""settings":["#, r#""settings":[{"runner":"env"},"#);
    assert_ne!(edited, signed);
    for forged in [&edited, r#"{"settings":[{"runner":"env"}]}"#] {
        fs::write(record_of(her), forged).unwrap();
        assert!(is_ignored(), "{forged}");
    }
    fs::remove_file(record_of(her)).unwrap();
    assert!(is_ignored());

    her.works("rm \"$(git config quorum.team.keys)/ann\"");
    her.works("git quorum team watch --once --accept-settings");
    assert!(!is_ignored());
}

#[test]
fn an_agents_options_change_nothing_and_hers_stay() {
    let team = Shared::locked(app());
    let shown = confirm(&team, "--env HERS=sesame");
    assert!(shown.contains("add --env HERS") && !shown.contains("sesame"));

    let said = team
        .her
        .works("git quorum team watch --background --unconfined --warm --notify true --env ITS=1");
    assert!(said.contains("add --unconfined"), "{said}");
    let arguments = arguments_of_watcher(&team.her);
    assert!(
        arguments.trim().ends_with("--detached --env=HERS"),
        "{arguments}"
    );
}

#[test]
fn a_running_watcher_obeys_a_restriction_at_once_and_only_she_lifts_it() {
    let team = Shared::locked(app_with("git config quorum.read /usr/share"));
    let her = &team.her;
    her.works("git quorum team watch --background && git config --unset quorum.read");
    let has_path = || {
        let record: serde_json::Value =
            serde_json::from_slice(&fs::read(record_of(her)).unwrap()).unwrap();
        record["settings"].to_string().contains("/usr/share")
    };
    soon(|| !has_path(), String::new);
    her.git(&["config", "quorum.read", "/usr/share"]);
    let log = "cat ~/.local/share/git-quorum/watchers/*/watch.log";
    soon(
        || her.works(log).contains("ignores this: add quorum.read"),
        || her.works(log),
    );
}

#[test]
fn a_secret_reaches_the_tests_but_not_the_arguments_of_the_watcher() {
    let team = Shared::unlocked(app(), "test ! -e needs || test \"$WORD\" = sesame");
    let her = &team.her;
    her.works("git quorum team watch --background --env WORD=sesame");
    assert!(!arguments_of_watcher(her).contains("sesame"));
    team.approve(&offer(&team.agent("needs"), "needs"));
    soon(
        || has_landed(her, "needs"),
        || her.works("git quorum status"),
    );
}

#[test]
fn only_she_can_give_the_watcher_a_command_that_resumes_agents() {
    let team = Shared::locked(app());
    let option = "--resume 'codex=true {message}'";
    let said = team
        .her
        .works(&format!("git quorum team watch --background {option} 2>&1"));
    assert!(said.contains("ignores this: add --resume"), "{said}");
    assert!(!arguments_of_watcher(&team.her).contains("--resume"));

    assert!(confirm(&team, option).contains(&format!("add {option}")));
    team.her.works("git quorum team watch --background");
    assert!(arguments_of_watcher(&team.her).contains("--resume=codex=true {message}"));
}
