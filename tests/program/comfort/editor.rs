//! `charter edit` at a terminal. The edited file becomes a proposal, or the command keeps the file.

use testutils::fixtures::comfort::finished;
use testutils::world::{Seat, Team, script_args};

use super::PROGRAM;

/// Edits the charter with a shell script that gets the file. Returns what the terminal shows.
fn edit(seat: &Seat, script: &str) -> String {
    seat.world.script("editor", script);
    let mut command = seat.world.command("script", &seat.dir);
    command
        .env("GIT_QUORUM_STATE", &seat.state)
        .env("GIT_EDITOR", seat.world.path("editor"))
        .env("TERM", "xterm");
    let line = format!("'{PROGRAM}' charter edit -m 'Ask others' || echo status $?");
    finished(command.args(script_args(&line)))
}

/// Charter files that the command left in the directory.
fn kept(seat: &Seat) -> Vec<String> {
    let files = std::fs::read_dir(&seat.dir).unwrap();
    let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    names.filter(|name| name.starts_with("charter-")).collect()
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn an_edited_charter_is_proposed_and_a_broken_one_is_kept() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];

    let unchanged = edit(alice, "true");
    assert!(unchanged.contains("[NOTHING_TO_PROPOSE]"), "{unchanged}");
    let failed = edit(alice, "exit 3");
    assert!(failed.contains("[NO_EDITOR]"), "{failed}");
    assert_eq!(kept(alice), Vec::<String>::new());

    let broken = edit(
        alice,
        "sed -i.old 's/^# quorum = 2/quorum = 1/' \"$1\" && rm \"$1.old\"",
    );
    assert!(broken.contains("[BAD_CHARTER]"), "{broken}");
    let file = kept(alice).pop().unwrap();
    let go_on = format!("{file} -m TITLE");
    assert!(
        broken.contains("git quorum charter propose --file /"),
        "{broken}"
    );
    assert!(broken.contains(&go_on), "{broken}");
    let text = std::fs::read_to_string(alice.dir.join(&file)).unwrap();
    assert!(text.contains("\nquorum = 1\n"), "{text}");
    std::fs::remove_file(alice.dir.join(&file)).unwrap();

    let key_file = team.world.key("carol").with_extension("pub");
    std::fs::copy(key_file, alice.dir.join("carol.pub")).unwrap();
    let member = r#"printf '\n[[members]]\nname = "carol"\nkey_file = "carol.pub"\n' >> "$1""#;
    let proposed = edit(alice, member);
    assert!(proposed.contains("adds carol, "), "{proposed}");
    assert!(!proposed.contains("status "), "{proposed}");
    assert_eq!(kept(alice), Vec::<String>::new());
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn an_edited_file_is_kept_if_the_charter_changed_meanwhile() {
    let team = Team::new(&["alice", "bob"]);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    // While alice edits, bob changes the charter, and both decide it.
    let other = bob.ok(&["charter", "set", "--patience", "30"]);
    let other = &other["id"].as_str().unwrap()[..12];
    let decide = format!(
        "export GIT_QUORUM_STATE; unset GIT_EDITOR\n\
         '{PROGRAM}' sync\n\
         seen=$('{PROGRAM}' charter show {other} | awk '$1 == \"digest\" {{ print substr($2, 1, 12) }}')\n\
         '{PROGRAM}' review {other} --approve --seen $seen\n\
         for n in 1 2 3; do '{PROGRAM}' sync\n\
         (cd '{}' && GIT_QUORUM_STATE='{}' '{PROGRAM}' sync)\ndone\n\
         sed -i.old 's/^own_approval_counts = true/own_approval_counts = false/' \"$1\" && rm \"$1.old\"",
        bob.dir.display(),
        bob.state.display()
    );
    let shown = edit(alice, &decide);
    assert!(shown.contains("[SUPERSEDED]"), "{shown}");
    assert_eq!(kept(alice).len(), 1);
}
