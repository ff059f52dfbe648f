//! A command refuses first, then says what it will sign, and only then asks for her passphrase.

use testutils::fixtures::team::app;
use testutils::world::{Seat, id};

use super::her_key::{PASSPHRASE, choose_passphrase, directory_of};
use super::terminal::Terminal;

pub const NEW: &str = "git quorum team new box --approver ann --author coder --approvals 1";

const PROMPT: &str = "Passphrase for ";

/// Returns a clone without a server, whose approver has a passphrase.
pub fn her_team() -> Seat {
    let app = app();
    app.works("git remote remove origin");
    let mut terminal = Terminal::start(&app, NEW);
    choose_passphrase(&mut terminal);
    assert_eq!(terminal.status(), 0);
    app
}

/// Lets the agent propose a file.
pub fn offer(app: &Seat, file: &str) -> String {
    let coder = directory_of(app, "coder");
    coder.works(&format!("git switch -qc {file} main"));
    coder.commit(file, "text\n");
    id(&coder.ok(&["propose", "-m", &format!("Add {file}")]))
}

/// Runs a command that signs. Returns what she has read before she typed her passphrase.
pub fn sign(seat: &Seat, arguments: &str) -> String {
    let mut terminal = Terminal::start(seat, &format!("git quorum {arguments}"));
    let shown = terminal.until(PROMPT);
    terminal.type_line(PASSPHRASE);
    assert_eq!(terminal.status(), 0, "{}", terminal.unread());
    shown
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn she_reads_all_that_a_command_signs_before_she_types_her_passphrase() {
    let app = her_team();
    let ann = directory_of(&app, "ann");
    let one = offer(&app, "one");
    let two = offer(&app, "two");
    ann.works("git switch -qc own main");
    ann.commit("own", "text\n");
    for (arguments, expected) in [
        (
            format!("approve {one} {two}"),
            vec![
                format!("approves {}: \"Add one\" by coder", &one[..12]),
                format!("approves {}: \"Add two\" by coder", &two[..12]),
            ],
        ),
        (
            "propose -m 'Add own'".to_owned(),
            vec![
                "proposes \"Add own\"".to_owned(),
                "and approves it".to_owned(),
            ],
        ),
        (
            "charter remove-member coder".to_owned(),
            vec!["REMOVES coder".to_owned()],
        ),
    ] {
        let shown = sign(&ann, &arguments);
        assert!(expected.iter().all(|it| shown.contains(it)), "{shown}");
    }
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_command_that_refuses_asks_for_no_passphrase() {
    let app = her_team();
    let ann = directory_of(&app, "ann");
    let open = offer(&app, "one");
    let withdrawn = offer(&app, "two");
    directory_of(&app, "coder").ok(&["withdraw", &withdrawn]);
    for arguments in [
        "approve 0000".to_owned(),
        format!("approve {open} {withdrawn}"),
        format!("withdraw {open}"),
        "charter remove-member nobody".to_owned(),
        "propose".to_owned(),
    ] {
        let mut terminal = Terminal::start(&ann, &format!("git quorum {arguments}"));
        assert_ne!(terminal.status(), 0, "{arguments}");
        assert!(!terminal.unread().contains(PROMPT), "{arguments}");
    }
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn she_has_three_attempts_for_her_passphrase() {
    let app = her_team();
    let ann = directory_of(&app, "ann");
    let change = offer(&app, "one");
    for (third, status) in [("wrong", 1), (PASSPHRASE, 0)] {
        let mut terminal = Terminal::start(&ann, &format!("git quorum approve {change}"));
        for typed in ["wrong", "wrong", third] {
            terminal.until(PROMPT);
            terminal.type_line(typed);
        }
        assert_eq!(terminal.status(), status);
        let log = app.works("git quorum log");
        assert_eq!(log.contains("approves"), status == 0, "{log}");
    }
}
