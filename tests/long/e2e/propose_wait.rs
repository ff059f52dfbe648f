//! `propose --wait`, as a hurried agent uses it. The test judges in place of a panel, so that nothing
//! depends on time.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::time::{Duration, Instant};

use serde_json::Value;
use testutils::world::{Run, Seat, Team, World, id};

const WAIT: [&str; 4] = ["propose", "--wait", "--timeout", "0"];

/// A ledger of the voter codex and the member author, which only proposes.
struct Desk {
    team: Team,
    author: Seat,
    codex: Seat,
}

impl Desk {
    fn new() -> Self {
        Self::under(&[])
    }

    /// `rules` are further options of `init`.
    fn under(rules: &[&str]) -> Self {
        let world = World::new();
        let server = world.server("server.git");
        let author = world.seat("author", server.to_str().unwrap());
        author.commit("readme", "readme");
        author.git(&["push", "-q", "origin", "HEAD:main"]);
        let codex = world.seat("codex", server.to_str().unwrap());
        let key = world.key("codex").display().to_string();
        let voter = format!("--member=codex={key}.pub");
        let other = world.key("author").display().to_string();
        let other = format!("--member=author={other}.pub,vote=no");
        let init = ["init", "--protect=main", "--history=linear", "--objections"];
        let members = ["--as", "codex", "--key", &key, &voter, &other];
        codex.ok(&[&init[..], &members, rules].concat());
        author.join("author");
        author.git(&["switch", "-q", "-c", "topic"]);
        let seats = vec![codex.clone()];
        let team = Team {
            world,
            server,
            seats,
        };
        Self {
            team,
            author,
            codex,
        }
    }

    fn start_branch(&self, name: &str) {
        self.author
            .git(&["switch", "-q", "-c", name, "origin/main"]);
    }

    fn run(&self, options: &[&str]) -> Run {
        self.author.run(&[&WAIT, options].concat())
    }

    /// Returns the change, which must be pending.
    fn pending(&self, options: &[&str]) -> Value {
        pending(&self.author, options)
    }

    fn reject(&self, change: &Value, text: &str) {
        self.codex.ok(&["reject", &id(change), "-m", text]);
    }

    fn accept(&self, change: &Value) {
        self.codex.approve(&id(change));
        self.codex.sync();
        self.codex.ok(&["land"]);
    }

    fn on_server(&self, args: &[&str]) -> String {
        self.team.world.git(&self.team.server, args)
    }

    fn main(&self) -> String {
        self.on_server(&["rev-parse", "main"])
    }

    fn head(&self) -> String {
        self.author.git(&["rev-parse", "HEAD"])
    }

    fn state(&self, change: &Value) -> String {
        self.author.state(&id(change))
    }
}

fn pending(seat: &Seat, options: &[&str]) -> Value {
    let mut envelope = seat.no(8, "PENDING", &[&WAIT, options].concat());
    assert_eq!(envelope["next"], "git quorum propose --wait");
    envelope["data"]["proposal"].take()
}

fn short(change: &Value) -> String {
    id(change)[..12].to_owned()
}

#[test]
fn a_merge_that_brings_one_landed_change_is_not_taken_for_it() {
    let desk = Desk::new();
    desk.author.commit("code", "first");
    desk.pending(&[]);
    desk.start_branch("other");
    desk.author.commit("other", "other");
    desk.accept(&desk.pending(&[]));
    desk.author.git(&["switch", "-q", "topic"]);
    desk.author
        .git(&["pull", "-q", "--no-rebase", "--no-edit", "origin", "main"]);
    desk.author.commit("more", "second");
    desk.accept(&desk.pending(&[]));
    let files = desk.on_server(&["ls-tree", "--name-only", "main"]);
    assert_eq!(files, "code\nmore\nother\nreadme");
}

#[test]
fn an_objection_a_fix_and_the_landing_take_one_command() {
    let desk = Desk::new();
    desk.author.commit("code", "bug");
    let first = desk.pending(&["-m", "Sum the calories"]);
    assert_eq!(desk.pending(&[])["id"], first["id"]);

    let findings = "blocking: code:297: ignores the servings. When: `1:6` prints 600.\nnote: a: b";
    desk.reject(&first, findings);
    let run = desk.run(&[]);
    let expected = format!(
        "codex objects to {0}: code:297 ignores the servings. `1:6` prints 600.\n\
         codex notes: a: b\n\
         if a finding is wrong: git quorum comment {0} -m WHY\n\
         next: fix it, commit, and run: git quorum propose --wait\n",
        short(&first)
    );
    assert_eq!((run.code, run.out), (6, expected));
    assert!(run.err.lines().count() == 1 && run.err.contains("git quorum withdraw"));
    desk.author.no(6, "OBJECTED", &WAIT);

    desk.author.commit("code", "fine");
    let second = desk.pending(&[]);
    assert_eq!(second["title"], "Sum the calories");
    assert_eq!(desk.state(&first), "withdrawn");
    desk.accept(&second);
    let expected = format!("landed as {:.7} on main; approved by codex\n", desk.main());
    for _ in 0..2 {
        let run = desk.run(&[]);
        assert_eq!((run.code, &run.out, &*run.err), (0, &expected, ""));
        assert_eq!(desk.head(), desk.main());
    }
    assert_eq!(desk.author.git(&["branch", "--show-current"]), "topic");

    // Work that was never committed must not pass for landed.
    std::fs::write(desk.author.dir.join("forgotten"), "").unwrap();
    let other = [&WAIT[..], &["-m", "Other work"]].concat();
    let refused = desk.author.no(6, "NOTHING_TO_PROPOSE", &other);
    assert!(refused["message"].to_string().contains("forgotten"));
}

#[test]
fn a_failed_check_shows_its_log_and_a_notice_calls_the_person() {
    let desk = Desk::under(&["--check", "echo 'no such recipe'; test ! -e broken"]);
    desk.author.commit("broken", "");
    let change = desk.pending(&[]);
    assert_eq!(change["title"], "broken", "the subject of the commit");
    desk.codex.run(&["check", &id(&change), "--name", "tests"]);
    let run = desk.run(&[]);
    assert!(run.out.contains("\n    | no such recipe\n"), "{run:?}");
    desk.author.no(6, "CHECK_FAILED", &WAIT);

    desk.start_branch("other");
    desk.author.commit("huge", "");
    let change = id(&desk.pending(&[]));
    let notice = "needs the person: too large";
    desk.codex.ok(&["comment", &change, "-m", notice]);
    let envelope = desk.author.no(9, "NEEDS_PERSON", &WAIT);
    assert_eq!(envelope["data"]["reason"], "codex: too large");
}

#[test]
fn a_branch_with_other_work_stays_where_it_is() {
    let desk = Desk::new();
    desk.author.commit("one", "1");
    let tip = desk.author.commit("two", "2");
    desk.accept(&desk.pending(&[]));
    std::fs::write(desk.author.dir.join("readme"), "edited").unwrap();
    let data = desk.author.ok(&WAIT);
    assert_eq!(data["uncommitted"]["shown"][0], "readme");
    assert_eq!(desk.head(), tip);

    // Only the new commit is proposed, under its own title.
    desk.author.commit("three", "3");
    let next = desk.pending(&[]);
    assert_eq!(next["title"], "three");
    desk.accept(&next);
    assert_eq!(desk.on_server(&["rev-list", "--count", "main"]), "3");
}

#[test]
fn an_amended_commit_replaces_its_change_and_other_work_does_not() {
    let desk = Desk::new();
    desk.author.commit("code", "one");
    let first = desk.pending(&["-m", "Title"]);
    std::fs::write(desk.author.dir.join("code"), "two").unwrap();
    desk.author.git(&["commit", "-qa", "--amend", "--no-edit"]);
    let second = desk.pending(&[]);
    assert_eq!(desk.state(&first), "withdrawn");
    assert_eq!(second["title"], "Title");

    desk.author.git(&["reset", "-q", "--hard", "origin/main"]);
    desk.author.commit("unrelated", "");
    assert_eq!(desk.pending(&[])["title"], "unrelated");
    assert_eq!(desk.state(&second), "open");
}

#[test]
fn agents_in_worktrees_share_a_member_and_each_hears_of_its_own_commit() {
    let desk = Desk::new();
    let agents = ["a", "b", "c"].map(|name| {
        let dir = desk.team.world.path(name);
        let path = dir.to_str().unwrap();
        desk.author.git(&["worktree", "add", "-q", "-d", path]);
        let agent = desk.author.at(dir);
        agent.commit(name, name);
        agent
    });
    let changes = std::thread::scope(|scope| {
        let threads = agents.each_ref().map(|it| scope.spawn(|| pending(it, &[])));
        threads.map(|thread| thread.join().unwrap())
    });
    // Approvals that wait for their votes land together.
    desk.accept(&changes[0]);
    for change in &changes[1..] {
        desk.codex.ok(&["approve", &id(change), "--local"]);
    }
    desk.team.settle(&id(&changes[2]));
    desk.codex.ok(&["land"]);

    for (agent, change) in agents.iter().zip(&changes) {
        let data = agent.ok(&WAIT);
        assert_eq!(data["id"], change["id"]);
        let commit = data["commit"].as_str().unwrap();
        let subject = desk.on_server(&["log", "-1", "--format=%s", commit]);
        assert_eq!(subject, change["title"].as_str().unwrap());
        agent.git(&["merge-base", "--is-ancestor", commit, "HEAD"]);
    }
}

#[test]
fn a_branch_on_another_one_waits_for_it_and_follows_its_fix() {
    let desk = Desk::new();
    desk.author.commit("lower", "bug");
    let lower = desk.pending(&[]);
    desk.author.git(&["switch", "-q", "-c", "upper"]);
    desk.author.commit("upper", "");
    assert_eq!(desk.pending(&[])["state"], "stacked");
    desk.reject(&lower, "Wrong.");
    let stopped = desk.author.no(6, "OBJECTED", &WAIT);
    assert_eq!(stopped["data"]["built_on"]["id"], lower["id"]);

    desk.author.git(&["switch", "-q", "topic"]);
    desk.author.commit("lower", "fine");
    desk.accept(&desk.pending(&[]));
    desk.author.git(&["switch", "-q", "upper"]);
    follow_hint(&desk, &desk.author.no(4, "NOT_DESCENDANT", &WAIT));
    desk.accept(&desk.pending(&[]));
    let log = desk.on_server(&["log", "--format=%s", "main"]);
    assert_eq!(log, "upper\nlower\nreadme");
}

/// Runs the git command that an answer names, which may stop at a conflict.
fn follow_hint(desk: &Desk, envelope: &Value) {
    let mut shell = desk.team.world.command("sh", &desk.author.dir);
    let command = envelope["next"].as_str().unwrap();
    shell.args(["-c", command]).output().unwrap();
}

#[test]
fn a_conflict_is_resolved_on_the_same_branch() {
    let desk = Desk::new();
    desk.author.commit("readme", "mine");
    let mine = desk.pending(&["-m", "Mine"]);
    desk.start_branch("rival");
    desk.author.commit("readme", "theirs");
    desk.accept(&desk.pending(&[]));

    desk.author.git(&["switch", "-q", "topic"]);
    follow_hint(&desk, &desk.author.no(4, "MERGE_CONFLICT", &WAIT));
    let halfway = desk.author.no(4, "MERGE_CONFLICT", &WAIT);
    assert!(halfway["message"].to_string().contains("halfway"));
    desk.author.commit("readme", "both");
    let merged = desk.pending(&[]);
    assert_eq!(merged["title"], "Mine");
    assert_eq!(desk.state(&mine), "withdrawn");
    desk.accept(&merged);
    desk.author.ok(&WAIT);
    assert_eq!(desk.author.git(&["rev-parse", "topic"]), desk.main());
}

#[test]
fn the_first_half_of_a_cherry_pick_or_a_rebase_is_not_proposed() {
    let desk = Desk::new();
    desk.author.commit("half", "first");
    desk.author.commit("readme", "second");
    desk.start_branch("other");
    desk.author.commit("readme", "other");
    for (command, commits) in [
        ("cherry-pick", ["topic~", "topic"]),
        ("rebase", ["other", "topic"]),
    ] {
        let mut git = desk.team.world.command("git", &desk.author.dir);
        git.arg(command).args(commits).output().unwrap();
        desk.author.no(4, "MERGE_CONFLICT", &WAIT);
        desk.author
            .no(4, "MERGE_CONFLICT", &["propose", "-m", "Half"]);
        desk.author.git(&[command, "--abort"]);
    }
    let program = env!("CARGO_BIN_EXE_git-quorum");
    let state = desk.author.state.display();
    let propose = format!("GIT_QUORUM_STATE='{state}' '{program}' propose -m Whole");
    desk.author.git(&["rebase", "--exec", &propose, "HEAD~"]);
}

#[test]
fn an_author_who_has_undone_her_change_is_told_to_withdraw_it() {
    let desk = Desk::new();
    desk.author.commit("code", "mistake");
    let change = short(&desk.pending(&[]));
    let withdraw = format!("git quorum withdraw {change}");
    let hint = || desk.author.no(6, "NOTHING_TO_PROPOSE", &WAIT)["hint"].to_string();
    for undo in [
        ["revert", "--no-edit", "HEAD"],
        ["reset", "--hard", "origin/main"],
    ] {
        desk.author.git(&undo);
        assert!(hint().contains(&withdraw), "{undo:?}");
    }
    desk.author.ok(&["withdraw", &change]);
    assert!(!hint().contains(&withdraw));
}

#[test]
fn a_clone_of_start_leads_to_the_one_command_and_to_its_service() {
    let desk = Desk::new();
    let author = &desk.author;
    author.git(&["config", "quorum.panel", "any"]);
    author.git(&["config", "quorum.remote", "origin"]);
    author.git(&["config", "quorum.signState", "own"]);
    // Nothing outside the clone can be written.
    let nowhere = "/dev/null/nowhere";
    let confined = ["GIT_QUORUM_STATE", "XDG_CACHE_HOME", "HOME"]
        .iter()
        .fold(author.clone(), |seat, name| seat.with(name, nowhere));
    author.commit("code", "");
    let run = confined.run(&["propose", "-m", "Title"]);
    let hint = "next: git quorum propose --wait\n";
    assert!(run.out.ends_with(hint), "{run:?}");
    assert!(author.dir.join(".git/own").is_dir());
    pending(&confined, &[]);
    // Another key may sign in other clones too, so it keeps the state that they share.
    let key = desk.team.world.key("codex").display().to_string();
    confined.no(1, "SIGN_STATE", &["sync", "--as=codex", "--key", &key]);

    let guide = author.run(&["prime"]).out;
    assert!(
        guide.contains("propose --wait") && guide.len() < 1150,
        "{guide}"
    );
    assert!(desk.codex.run(&["prime"]).out.contains("next --wait"));

    let lanes = author.git(&["for-each-ref", "refs/quorum/"]);
    std::fs::rename(&desk.team.server, desk.team.world.path("away.git")).unwrap();
    author.commit("more", "");
    for command in [&["propose", "--wait"][..], &["sync"], &["next", "--wait"]] {
        let down = author.no(1, "SERVICE_DOWN", command);
        assert_eq!(down["next"], "git quorum start");
    }
    assert_eq!(author.git(&["for-each-ref", "refs/quorum/"]), lanes);
}

/// Returns the author of a clone of `start`, whose service has the port of `listener`.
fn author_of_service_at(desk: &Desk, listener: &TcpListener) -> Seat {
    let author = desk.author.clone();
    let address = format!("http://{}/repo.git", listener.local_addr().unwrap());
    author.git(&["remote", "set-url", "origin", &address]);
    author.git(&["config", "quorum.remote", "origin"]);
    author.git(&["config", "quorum.panel", "true"]);
    author.commit("code", "");
    author
}

#[test]
fn another_program_at_the_port_of_the_service_leads_to_start() {
    for (status, code) in [
        ("404 Not Found", "SERVICE_DOWN"),
        ("200 OK", "SERVICE_DOWN"),
        ("500 Internal Server Error", "SERVICE_DOWN"),
        ("403 Forbidden", "ACCESS_DENIED"),
    ] {
        let (desk, listener) = (Desk::new(), TcpListener::bind("127.0.0.1:0").unwrap());
        let author = author_of_service_at(&desk, &listener);
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                lines.take_while(|line| !line.is_empty()).for_each(drop);
                let head = format!("HTTP/1.1 {status}\r\nConnection: close\r\n");
                let _ = write!(stream, "{head}Content-Length: 7\r\n\r\n<html>\n");
            }
        });
        for command in [&WAIT[..], &["sync"]] {
            let down = author.no(1, code, command);
            assert_eq!(down["next"], "git quorum start", "{status}");
        }
    }
}

/// The system accepts connections for a process that is stopped, as for a listener that never reads.
#[test]
fn no_command_waits_long_for_a_frozen_service() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let commands: [&[&str]; 4] = [
        &["propose", "--wait", "--timeout", "600"],
        &["wait", "abcd"],
        &["next", "--wait"],
        &["sync"],
    ];
    std::thread::scope(|scope| {
        for command in commands {
            let listener = &listener;
            scope.spawn(move || {
                let desk = Desk::new();
                let author = author_of_service_at(&desk, listener);
                let start = Instant::now();
                author.in_haste().no(1, "SERVICE_DOWN", command);
                // Other remotes may stay silent for 120 seconds.
                assert!(start.elapsed() < Duration::from_secs(80), "{command:?}");
            });
        }
    });
}
