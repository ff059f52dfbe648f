//! The recipe of `docs/getting-started/you-and-your-agents.md`, and the key that only she can use.

use git_quorum_forge::testing::Gitea;
use serde_json::json;
use testutils::fixtures::team::{app, has_instructions, soon};
use testutils::session::page;
use testutils::world::{Seat, World, id};

use super::review::{QUESTION, response, save, send};
use super::terminal::Terminal;
use crate::e2e::watchers::Stop;

pub const PASSPHRASE: &str = "correct horse";

/// Returns the commands of the recipe that have this name in their prompts.
fn commands(name: &str) -> Vec<String> {
    let text = page("docs/getting-started/you-and-your-agents.md") + &page("docs/guides/forges.md");
    let lines = text
        .lines()
        .filter_map(|it| it.strip_prefix(name)?.strip_prefix("$ "));
    Vec::from_iter(lines.map(|it| it.trim().replace("make test", "test -s hello")))
}

pub fn choose_passphrase(terminal: &mut Terminal) {
    for prompt in ["New passphrase: ", "The same again: "] {
        terminal.until(prompt);
        terminal.type_line(PASSPHRASE);
    }
}

pub fn directory_of(app: &Seat, member: &str) -> Seat {
    app.at(app.dir.with_file_name(format!("app-{member}")))
}

/// Follows the recipe in a plain clone, with its two commands.
fn follow(app: &Seat) {
    let _stop = Stop(app);
    app.git(&["config", "--global", "--unset", "quorum.skipTrial"]);
    app.commit("Makefile", ".PHONY: test\ntest:\n\ttest ! -e broken\n");
    let mut terminal = Terminal::start(app, &commands("ann")[0]);
    terminal.until("make test");
    terminal.until("Go on? [y/N] ");
    terminal.type_line("y");
    choose_passphrase(&mut terminal);
    terminal.until("The team is ready.");
    assert_eq!(terminal.status(), 0);
    soon(|| has_instructions(app), String::new);
    app.works("git worktree add -q --detach ../app-coder main");
    land_a_change(app, app);
}

/// Lets her agent propose, and her approve. `ann` is where she runs other commands than `review`.
fn land_a_change(app: &Seat, ann: &Seat) {
    let [_, review] = &commands("ann")[..] else {
        panic!("she has two commands");
    };
    let [propose] = &commands("coder")[..] else {
        panic!("her agent has one");
    };
    let coder = directory_of(app, "coder");
    coder.works("git switch -qc hello");
    coder.commit("hello", "Hello\n");
    let change = id(&coder.no(8, "PENDING", &["propose", "--wait", "--timeout", "0"])["data"]);

    // Her agent cannot approve, and no hint shows it how. What needs no signature works.
    let refused = ann.no(1, "PASSPHRASE", &["approve", &change]).to_string();
    assert!(
        !refused.contains("ssh-add") && !refused.contains("GIT_QUORUM_PASS"),
        "{refused}"
    );
    for command in ["sync", "next", "next --wait --timeout 0"] {
        let mut terminal = Terminal::start(ann, &format!("git quorum {command}"));
        assert_eq!(terminal.status(), 0, "{command}: {}", terminal.unread());
    }

    // Outside of her worktree, no variable unlocks her key.
    let mut terminal = Terminal::start(
        &app.with("GIT_QUORUM_PASSPHRASE", PASSPHRASE),
        &format!("{review} {change}"),
    );
    let site = terminal.page();
    save(&site, &change, "approve", "Thanks.", &json!([]));
    let asking = send(&site, "sign", "", &json!(null));
    terminal.until(&format!("as ann? {QUESTION}"));
    terminal.type_line("y");
    terminal.until("Passphrase for ");
    terminal.type_line("a typo");
    terminal.until("Passphrase for ");
    terminal.type_line(PASSPHRASE);
    assert!(response(asking).contains("Signed 1 review."));
    assert_eq!(terminal.status(), 0);

    let landed = coder.works(propose);
    assert!(landed.contains("approved by ann; tests passed"), "{landed}");
    assert!(landed.contains("| Thanks."), "{landed}");
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn two_commands_land_the_first_change_of_her_agent_without_a_forge() {
    let app = app();
    app.works("git remote remove origin && git config user.name Ann");
    follow(&app);
    assert_eq!(app.git(&["show", "main:hello"]), "Hello");
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock, has_gitea)),
    ignore = "needs script, Landlock and gitea"
)]
fn on_gitea_only_the_credential_of_the_box_moves_main() {
    let gitea = Gitea::shared("");
    let project = gitea.user("ann").create_numbered_project("app");
    let machine = gitea.user("box");
    project.add_collaborator(&machine, "write");
    let rule = json!({
        "rule_name": "main",
        "enable_push": true,
        "enable_push_whitelist": true,
        "push_whitelist_usernames": ["box"],
    });
    project
        .owner
        .api("POST", &project.path("/branch_protections"), rule);

    // Her credential is in a helper of her user, as on a laptop.
    let world = World::new();
    let own = project.clone_url(&project.owner);
    let app = world.seat("app", &own);
    let address = format!("http://{}", own.split_once('@').unwrap().1);
    app.works(&format!(
        "echo '{own}' >~/.git-credentials && git config --global credential.helper store && \
         git remote set-url origin '{address}'"
    ));
    let _stop = Stop(&app);
    let mut terminal = Terminal::start(&app, &commands("named")[0]);
    choose_passphrase(&mut terminal);
    terminal.until("Back up ");
    assert_eq!(terminal.status(), 0);
    for command in commands("forge") {
        let placeholder = "https://box:TOKEN@forge.example";
        app.works(&command.replace(placeholder, &project.clone_url(&machine)));
    }
    app.works("git quorum team watch --background");
    land_a_change(&app, &directory_of(&app, "ann"));
    let has_landed = || app.sh("git fetch -q && git show origin/main:hello").code == 0;
    soon(has_landed, String::new);
    let bypass = "git commit -q --allow-empty -m Mine && git push --no-verify origin HEAD:main";
    let coder = directory_of(&app, "coder");
    coder.works("git fetch -q && git switch -qc other origin/main");
    assert!(coder.sh(bypass).err.contains("protected branch"));
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_key_without_a_passphrase_gets_a_warning_and_stays_in_her_worktree() {
    let app = app();
    let new = "git quorum team new box --approver ann --author coder --approvals 1 --no-passphrase";
    let mut terminal = Terminal::start(&app, new);
    terminal.until("The key of ann has no passphrase");
    assert_eq!(terminal.status(), 0);
    for options in ["", "--as ann"] {
        let coder = directory_of(&app, "coder");
        let mut terminal = Terminal::start(&coder, &format!("git quorum review {options}"));
        terminal.until("used only in her own working tree");
        assert_ne!(terminal.status(), 0);
    }
    let mut terminal = Terminal::start(&directory_of(&app, "ann"), "git quorum review");
    terminal.until("No change waits for you");
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn only_the_request_of_an_approver_at_a_terminal_asks_for_a_passphrase() {
    let app = app();
    let is_encrypted = |name: &str| {
        let key = app.git(&["config", "quorum.requestedKey"]);
        assert!(key.ends_with(name), "{key}");
        app.sh(&format!("ssh-keygen -y -P '' -f '{key}'")).code != 0
    };
    let mut terminal = Terminal::start(&app, "git quorum join --as ann --request --approver");
    choose_passphrase(&mut terminal);
    assert_eq!(terminal.status(), 0);
    assert!(is_encrypted("ann"));
    for (name, rest) in [
        ("ben", "--approver --no-passphrase | cat"),
        ("cy", "--approver --no-passphrase --json"),
        ("di", "--author"),
    ] {
        let line = format!("git quorum join --as {name} --request {rest}");
        assert_eq!(Terminal::start(&app, &line).status(), 0);
        assert!(!is_encrypted(name));
    }
}

#[test]
fn without_a_terminal_the_new_key_of_an_approver_needs_the_option() {
    let app = app();
    let is_refused = |seat: &Seat, line: &str| {
        let run = seat.sh(&format!("git quorum {line}"));
        run.code == 1 && run.err.contains("add --no-passphrase")
    };
    assert!(is_refused(&app, "team new box --approver ann"));
    assert!(is_refused(&app, "join --as ann --request --approver"));
    assert!(
        !app.git(&["config", "--local", "--list"])
            .contains("quorum.")
    );
    assert_eq!(
        app.works("find \"$GIT_QUORUM_STATE\" -type f 2>/dev/null || true"),
        ""
    );

    app.works("git quorum team new box --approver ann --no-passphrase");
    let ann = directory_of(&app, "ann");
    assert!(is_refused(&ann, "join --request --new-key"));
    // An earlier request without --approver has made a key that has no passphrase.
    app.works("git quorum join --as ben --request");
    assert!(is_refused(&app, "join --as ben --request --approver"));
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_requested_key_gets_a_passphrase_when_she_asks_again_as_an_approver() {
    let app = app();
    let first = app.ok(&["join", "--as", "ann", "--request"]);
    let mut terminal = Terminal::start(&app, "git quorum join --as ann --request --approver");
    choose_passphrase(&mut terminal);
    terminal.until(first["argument"].as_str().unwrap());
    assert_eq!(terminal.status(), 0);
    let opens = |passphrase: &str| {
        let line = format!("ssh-keygen -y -P '{passphrase}' -f {}", first["key"]);
        app.sh(&line).code == 0
    };
    assert!(opens(PASSPHRASE) && !opens(""));
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_voter_changes_who_approves_without_the_only_approver_only_on_a_terminal() {
    let app = app();
    app.works("git quorum team new a b --approver ann --no-passphrase");
    let [a, b, ann] = ["a", "b", "ann"].map(|it| directory_of(&app, it));
    let key = format!("{}.pub", app.world.key("gina").display());
    for edit in [
        &["charter", "rotate", "ann", &key][..],
        &["charter", "add-member", "gina", &key, "--approver"],
        &["charter", "unrequire", "approver"],
    ] {
        a.no(2, "NOT_CONFIRMED", edit);
    }
    assert!(!a.works("git quorum log").contains("proposes"));

    let rotation = id(&a.ok(&["charter", "rotate", "ann", &key, "--no-approve"]));
    let seen = a.ok(&["charter", "show", &rotation])["digest"].take();
    let approve = ["approve", &rotation, "--seen", seen.as_str().unwrap()];
    b.no(2, "NOT_CONFIRMED", &approve);
    for (answer, status) in [("n", 2), ("y", 0)] {
        let mut terminal = Terminal::start(&b, &format!("git quorum {}", approve.join(" ")));
        assert!(terminal.until(QUESTION).contains("REPLACES the key of ann"));
        terminal.type_line(answer);
        assert_eq!(terminal.status(), status);
    }

    // With her consent, an agent may approve too.
    a.no(2, "NOT_CONFIRMED", &approve);
    ann.ok(&approve);
    a.ok(&approve);
}
