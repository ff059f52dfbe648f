//! A clone's ledger is hers only if she has agreed to it, and that keeps her from nothing.

use std::fs;

use testutils::world::Seat;

use super::her_key::{PASSPHRASE, choose_passphrase, directory_of};
use super::her_passphrase::{NEW, her_team, offer, sign};
use super::review::QUESTION;
use super::terminal::Terminal;

const LEAVE: [&str; 3] = ["uninstall", "--all", "--yes"];

const WARNING: &str = "but ann has agreed to ledger";

/// Starts a command, and answers its question.
fn answer(seat: &Seat, line: &str, typed: &str) -> Terminal {
    let mut terminal = Terminal::start(seat, line);
    terminal.until(QUESTION);
    terminal.type_line(typed);
    terminal
}

fn assert_hers(seat: &Seat) {
    assert!(!seat.works("git quorum status").contains(WARNING));
    seat.ok(&["verify"]);
    seat.no(2, "NOT_CONFIRMED", &LEAVE);
}

fn records(app: &Seat) -> usize {
    fs::read_dir(app.state.join("clones")).unwrap().count()
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn an_agent_that_makes_the_team_anew_is_the_first_thing_that_she_hears_of() {
    let app = her_team();
    assert_hers(&app);
    let hers = app.git(&["config", "quorum.ledger"]);

    // With another state directory, the agent's commands do not see her record.
    let mut agent = app.clone();
    agent.state = app.world.path("state-of-the-agent");
    agent.ok(&LEAVE);
    let anew = format!("{NEW} --no-passphrase");
    assert!(app.sh(&anew).err.contains("[NOT_CONFIRMED]"));
    agent.works(&anew);
    let other = app.git(&["config", "quorum.ledger"]);
    assert_ne!(other, hers);

    // A passphrase on the agent's own key for ann replaces no record.
    let ann = directory_of(&app, "ann");
    ann.works("ssh-keygen -qp -P '' -N other -f \"$(git config quorum.key)\"");
    let change = offer(&app, "unread");
    ann.with("GIT_QUORUM_PASSPHRASE", "other")
        .ok(&["approve", &change]);

    for command in ["status", "next", "sync", "why .gitignore:1"] {
        let shown = ann.sh(&format!("git quorum {command} 2>&1")).out;
        assert!(shown.lines().next().unwrap().contains(WARNING), "{shown}");
    }
    let mut terminal = Terminal::start(&app, "git quorum review --wait --as box");
    assert!(terminal.until("\n").contains(WARNING));
    drop(terminal);
    for command in [&["verify"][..], &["audit"], &["export", "../evidence"]] {
        let refused = app.no(7, "OTHER_LEDGER", command);
        assert!(refused["notes"][0].as_str().unwrap().contains(WARNING));
    }

    app.no(2, "NOT_CONFIRMED", &["join", "--genesis", &other]);
    let accept = format!("git quorum join --genesis {other}");
    assert_eq!(answer(&app, &accept, "y").status(), 0);
    assert_hers(&app);
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn she_leaves_on_a_terminal_and_then_anybody_may_make_a_team() {
    let app = her_team();
    let leave = format!("git quorum {}", LEAVE.join(" "));
    assert_eq!(answer(&app, &leave, "n").status(), 2);
    assert_hers(&app);
    assert_eq!(answer(&app, &leave, "y").status(), 0);
    assert_eq!(records(&app), 0);
    app.works("git quorum team new alice bob && git quorum verify");
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn she_recovers_from_a_lost_key_with_a_successor() {
    let app = her_team();
    let ann = directory_of(&app, "ann");
    let keys = app.git(&["config", "quorum.team.keys"]);
    fs::remove_file(format!("{keys}/ann")).unwrap();
    let mut terminal = Terminal::start(&ann, "git quorum join --request --new-key");
    choose_passphrase(&mut terminal);
    assert_eq!(terminal.status(), 0);
    let key = ann.git(&["config", "quorum.requestedKey"]);

    let create = format!(
        "git quorum init --succeeds 'The key is lost.' --protect main --as ann --key {key} \
         --member ann={key}.pub,kind=human --member box={keys}/box.pub,kind=agent \
         --member coder={keys}/coder.pub,kind=agent"
    );
    let by_agent = ann.with("GIT_QUORUM_PASSPHRASE", PASSPHRASE).sh(&create);
    assert!(by_agent.err.contains("[NOT_CONFIRMED]"), "{by_agent:?}");
    let mut terminal = answer(&ann, &create, "y");
    assert!(
        terminal
            .until("Passphrase for ")
            .contains("creates a ledger")
    );
    terminal.type_line(PASSPHRASE);
    terminal.until("git quorum switch-ledger ");
    let successor = terminal.until("\n").trim().to_owned();
    assert_eq!(terminal.status(), 0);

    app.no(
        2,
        "NOT_CONFIRMED",
        &["switch-ledger", &successor, "--accept"],
    );
    let switch = format!("git quorum switch-ledger {successor} --accept");
    assert_eq!(answer(&ann, &switch, "y").status(), 0);
    sign(&ann, &format!("join --as ann --key {key}"));
    sign(&ann, &format!("approve {}", offer(&app, "one")));
    app.works("git quorum team watch --once && git cat-file -e main:one");
    assert_hers(&app);
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_moved_clone_gets_its_record_when_she_next_signs() {
    let app = her_team();
    let change = offer(&app, "one");
    let moved = app.at(app.world.path("moved"));
    fs::rename(&app.dir, &moved.dir).unwrap();
    moved.works("git worktree repair && git quorum install && git quorum verify");
    sign(&directory_of(&app, "ann"), &format!("approve {change}"));
    assert_hers(&moved);
    assert_eq!(records(&app), 1);
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_team_of_an_earlier_release_gets_its_record_when_she_next_signs() {
    let app = her_team();
    fs::remove_dir_all(app.state.join("clones")).unwrap();
    let change = offer(&app, "one");
    assert!(!app.state.join("clones").exists());
    sign(&directory_of(&app, "ann"), &format!("approve {change}"));
    assert_hers(&app);
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn after_she_has_deleted_her_clone_a_new_team_at_its_path_takes_one_answer() {
    let app = her_team();
    app.at(app.world.path(""))
        .works("rm -rf app app-* && git clone -q server.git app");
    assert!(!app.sh("git quorum status").err.contains(WARNING));
    let mut terminal = answer(&app, NEW, "y");
    choose_passphrase(&mut terminal);
    assert_eq!(terminal.status(), 0);
    assert_hers(&app);
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn her_agreement_outlasts_a_move_of_the_git_directory() {
    let app = her_team();
    app.works("git init -q --separate-git-dir ../app.git && git worktree repair");
    app.no(2, "NOT_CONFIRMED", &LEAVE);
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn without_a_remote_only_she_removes_the_hooks() {
    let app = her_team();
    app.no(2, "NOT_CONFIRMED", &["uninstall"]);
    assert_eq!(answer(&app, "git quorum uninstall", "y").status(), 0);
}
