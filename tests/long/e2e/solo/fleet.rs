//! Many authors in the worktrees of one clone, who share a key.

use std::fs;
use std::io::{Write as _, copy};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::time::Duration;

use testutils::fixtures::solo::{PANEL, Solo};

use super::habits::{assert_has, started_after};

/// Keeps a reviewer at work until its home has a file `go`.
const HOLD: &str = r#"until test -e "$HOME/go"; do sleep 0.2; done"#;

/// Adds a worktree for each name, with a commit of a file of that name.
fn add_worktrees(solo: &Solo, names: &str) {
    solo.works(&format!(
        "for name in {names}; do git worktree add -qb $name ../$name main && touch ../$name/$name &&
         git -C ../$name add . && git -C ../$name commit -qm $name || exit; done"
    ));
}

/// Returns the titles of all changes that were ever proposed, without renewals and batches.
fn proposed_titles(solo: &Solo) -> Vec<String> {
    let tally = solo.world.load(&solo.panel().join("repo.git")).tally;
    tally
        .proposals()
        .filter(|it| it.proposer.as_str() == "author")
        .filter_map(|it| tally.ref_change(it.id))
        .filter(|it| it.renews.is_none() && it.carries.is_empty())
        .map(|it| it.title.clone())
        .collect()
}

/// Starts a proxy that passes each connection on to the service, and returns its address.
fn proxy_to(solo: &Solo) -> String {
    let service = format!("127.0.0.1:{}", solo.address()["port"]);
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let server = TcpStream::connect(&service).unwrap();
            let back = (server.try_clone().unwrap(), client.try_clone().unwrap());
            for (mut from, mut to) in [back, (client, server)] {
                std::thread::spawn(move || {
                    copy(&mut from, &mut to).and(to.shutdown(Shutdown::Both))
                });
            }
        }
    });
    url
}

#[test]
fn hooks_run_once_and_without_the_key_so_another_author_can_land_meanwhile() {
    let solo = Solo::unstarted();
    for hook in ["commit-msg", "pre-push"] {
        let script = format!(
            "test -e ../armed && test -e slow || exit 0
             echo {hook} >>../runs; unset GIT_DIR; git -C ../{hook} quorum propose --wait"
        );
        solo.world.script(format!("app/.git/hooks/{hook}"), &script);
    }
    solo.start(&PANEL[..1]);
    add_worktrees(&solo, "slow commit-msg pre-push");
    solo.works(
        "cd ../slow && echo more >slow && git commit -qam More && touch ../armed &&
         git quorum propose --wait -m Slow",
    );
    assert_eq!(solo.works("cat ../runs"), "commit-msg\npre-push\n");
    assert_eq!(
        solo.works("git log -3 --format=%s"),
        "Slow\npre-push\ncommit-msg\n"
    );
}

#[test]
fn a_waiter_behind_a_proxy_needs_no_key_and_starts_no_process_while_others_propose() {
    let solo = started_after("true");
    fs::write(solo.panel().join("homes/a/before"), HOLD).unwrap();
    add_worktrees(&solo, "own other");
    solo.works("git -C ../own quorum propose -m own");
    let trace = solo.world.path("trace");
    let waiting = format!(
        "SANDBOX_RUNTIME=1 http_proxy={} GIT_TRACE2='{}' git -C ../own quorum propose --wait --key=absent",
        proxy_to(&solo),
        trace.display()
    );
    let commands = || fs::read_to_string(&trace).unwrap_or_default();
    std::thread::scope(|scope| {
        let waiter = scope.spawn(|| solo.works(&waiting));
        solo.wait(|| commands().contains("quorum-wait:") || waiter.is_finished());
        let before = commands().matches(" -C ").count();
        solo.works("git -C ../other quorum propose -m other");
        std::thread::sleep(Duration::from_secs(3));
        let meanwhile = commands();
        fs::write(solo.panel().join("homes/a/go"), "").unwrap();
        assert_has(&waiter.join().unwrap(), "landed as");
        assert_eq!(meanwhile.matches(" -C ").count(), before, "{meanwhile}");
    });
}

#[test]
fn a_waiter_polls_and_git_gets_through_when_the_service_holds_no_more_requests() {
    /// More than the server holds.
    const OTHERS: usize = 140;
    let solo = started_after("true");
    fs::write(solo.panel().join("homes/a/before"), HOLD).unwrap();
    add_worktrees(&solo, "own");
    let url = solo.app.git(&["remote", "get-url", "quorum"]);
    let token = solo
        .app
        .git(&["config", "--get-urlmatch", "http.extraHeader", &url]);
    let (host, path) = url.trim_start_matches("http://").split_once('/').unwrap();
    let request = format!(
        "GET /{path}/info/refs?service=git-upload-pack HTTP/1.0\r\nHost: {host}\r\n{token}\r\n\
         quorum-wait: 0-0 {}\r\n\r\n",
        "1".repeat(64)
    );
    let _others = [(); OTHERS].map(|()| {
        let mut stream = TcpStream::connect(host).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        stream
    });
    let trace = solo.world.path("trace");
    let waiting = format!(
        "GIT_TRACE2='{}' git -C ../own quorum propose --wait",
        trace.display()
    );
    let polls = || {
        let commands = fs::read_to_string(&trace).unwrap_or_default();
        commands.matches("refs/quorum-stamp/").count()
    };
    std::thread::scope(|scope| {
        let waiter = scope.spawn(|| solo.works(&waiting));
        // If its requests were held, the waiter's time would run out during the second one.
        solo.wait(|| polls() >= 3 || waiter.is_finished());
        solo.works("git fetch quorum");
        fs::write(solo.panel().join("homes/a/go"), "").unwrap();
        assert_has(&waiter.join().unwrap(), "landed as");
    });
}

#[test]
fn the_hook_for_the_message_of_a_stacked_change_runs_without_the_key_and_stops_nobody_else() {
    let solo = Solo::unstarted();
    solo.world.script(
        "app/.git/hooks/commit-msg",
        "test -e ../armed || exit 0
         unset GIT_DIR; git quorum comment $(cat ../armed) -m Signed >&2 && echo signed >>../runs
         echo Not today; exit 1",
    );
    solo.start(&PANEL[..1]);
    fs::write(solo.panel().join("homes/a/before"), HOLD).unwrap();
    solo.write("lower", "fine\n");
    let lower = solo.app.ok(&["propose", "-m", "Lower"]);
    solo.app.git(&["switch", "-qc", "upper"]);
    solo.app.commit("upper", "fine\n");
    solo.app.commit("more", "fine\n");
    let upper = solo.app.ok(&["propose", "-m", "Upper"]);
    fs::write(solo.world.path("armed"), lower["id"].as_str().unwrap()).unwrap();
    fs::write(solo.panel().join("homes/a/go"), "").unwrap();
    solo.wait(|| solo.has("lower"));
    solo.works("git quorum sync && git quorum sync");
    assert_eq!(solo.works("cat ../runs"), "signed\n");
    let status = solo.app.ok(&["status", upper["id"].as_str().unwrap()]);
    assert_has(&status.to_string(), "commit-msg hook refuses");
    assert_has(
        &solo.works("rm ../armed && git quorum propose --wait"),
        "landed as",
    );
    assert!(solo.has("upper"));
    solo.assert_sound();
}

#[test]
fn an_author_whose_time_runs_out_before_she_gets_the_key_is_told_to_come_back() {
    let solo = started_after("true");
    solo.write("code", "fine\n");
    let late = solo.sh(
        "GIT_QUORUM_FAULT=state.locked@../go git quorum sync & holder=$!
         while kill -0 $holder && test ! -e ../go.here; do sleep 0.1; done
         git quorum propose --wait --timeout=1; status=$?; touch ../go; wait; exit $status",
    );
    assert_eq!(late.code, 8, "{late:?}");
    assert_has(&late.err, "run the same command again");
    assert!(proposed_titles(&solo).is_empty());
}

#[test]
fn all_waiters_that_queue_for_a_fetch_get_its_notes() {
    let solo = started_after("true");
    solo.lands("code");
    let misleading = ["update-ref", "refs/tags/refs/heads/main", &solo.main()];
    solo.world.git(&solo.panel().join("repo.git"), &misleading);
    let lock = fs::File::open(solo.app.dir.join(".git/quorum/fetching")).unwrap();
    lock.lock().unwrap();
    std::thread::scope(|scope| {
        let waiters = [(); 4].map(|()| scope.spawn(|| solo.works("git quorum propose --wait")));
        std::thread::sleep(Duration::from_secs(1));
        lock.unlock().unwrap();
        for waiter in waiters {
            assert_has(&waiter.join().unwrap(), "which Git can take for");
        }
    });
}

#[test]
fn killed_authors_that_come_back_together_propose_each_change_once() {
    let points = [
        "state.locked",
        "append.signed",
        "append.remembered",
        "transport.push",
        "transport.pushed",
    ];
    let names = points.join(" ");
    let solo = started_after("true");
    add_worktrees(&solo, &names);
    for point in points {
        let killed = solo.sh(&format!(
            "GIT_QUORUM_FAULT={point} git -C ../{point} quorum propose --wait; exit $?"
        ));
        assert_eq!(killed.code, 137, "{point}: {killed:?}");
    }
    let outputs = solo.sh(&format!(
        "for name in {names} {names}; do
         git -C ../$name quorum propose --wait --timeout=300 --json >$(mktemp ../out.XXXXXX) & done
         wait; cat ../out.*"
    ));
    assert_eq!(outputs.out.lines().count(), 2 * points.len());
    for line in outputs.out.lines() {
        let output: serde_json::Value = serde_json::from_str(line).unwrap();
        // The next author pushes what a killed one has signed, so that may have landed by now.
        assert!(
            output["ok"] == true || output["code"] == "NOTHING_TO_PROPOSE",
            "{output}"
        );
    }
    let titles = proposed_titles(&solo);
    for point in points {
        assert!(solo.has(point), "{point}");
        assert_eq!(
            titles.iter().filter(|it| *it == point).count(),
            1,
            "{titles:?}"
        );
    }
    assert_eq!(solo.works("git status --short"), "");
    assert_eq!(solo.app.git(&["rev-parse", "HEAD"]), solo.main());
    assert_eq!(solo.app.ok(&["status"])["forks"], serde_json::json!([]));
    solo.assert_sound();
}

#[test]
fn next_names_the_limit_that_holds_a_change_up_and_raising_it_helps() {
    let solo = Solo::unstarted();
    solo.start(&[PANEL[0], "--parallel-reviews=1", "--reviews-per-day=2"]);
    fs::write(solo.panel().join("homes/a/before"), HOLD).unwrap();
    add_worktrees(&solo, "one two three");
    solo.works("for name in one two three; do git -C ../$name quorum propose -m $name; done");
    let advises = |command| solo.works("git quorum next").contains(command);
    solo.wait(|| advises("git quorum start --parallel-reviews 2"));
    fs::write(solo.panel().join("homes/a/go"), "").unwrap();
    solo.wait(|| advises("git quorum start --reviews-per-day 4"));
    solo.start(&["--reviews-per-day=4"]);
    solo.wait(|| !advises("git quorum start --reviews-per-day"));
    solo.works("for name in one two three; do git -C ../$name quorum propose --wait || exit; done");
    assert!(!advises("git quorum start --"));
}
