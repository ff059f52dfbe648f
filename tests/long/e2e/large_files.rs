//! A member's files of Git LFS reach the server before her commit, and their failure stops no vote.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;

use testutils::world::{Seat, Team, id};

/// Returns a team behind a gate. Alice has committed a large file on a branch.
fn team() -> Team {
    team_with(&[])
}

/// The same, with these options of `init`.
fn team_with(options: &[&str]) -> Team {
    let team = Team::with_options(&["alice", "bob"], options);
    let alice = &team.seats[0];
    alice.at(team.server.clone()).ok(&["install", "--server"]);
    alice.ok(&["install"]);
    alice.works(
        "git remote set-url origin file://$(cd ../server.git && pwd) &&
         git lfs install --skip-repo && git switch -qc logo && git lfs track '*.png'",
    );
    alice.commit("logo.png", "large");
    team
}

/// Checks that the server has the file of the checked-out branch.
fn assert_uploaded(seat: &Seat) {
    seat.works(
        "find ../server.git/lfs/objects -type f | grep $(git lfs ls-files -l | cut -d' ' -f1)",
    );
}

/// Makes every upload to the server fail.
const BREAK_UPLOADS: &str = "rm -rf ../server.git/lfs && touch ../server.git/lfs";

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn a_new_clone_gets_the_files_of_a_landed_change_and_can_propose_its_own() {
    let team = team();
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let proposal = id(&alice.ok(&["propose"]));
    bob.approve(&proposal);
    team.settle(&proposal);
    bob.ok(&["land"]);

    let url = format!("file://{}", team.server.display());
    let laptop = bob.elsewhere("laptop", url.as_ref(), true);
    assert_eq!(laptop.works("cat logo.png"), "large");
    laptop.join("bob");
    laptop.git(&["switch", "-qc", "second"]);
    laptop.commit("logo.png", "larger");
    laptop.ok(&["propose", "--local"]);
    laptop.sync();
    assert_uploaded(&laptop);
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn each_change_of_a_stack_brings_its_files() {
    let team = team_with(&["--format=5"]);
    let alice = &team.seats[0];
    alice.ok(&["propose", "--local"]);
    alice.commit("logo.png", "larger");
    let upper = id(&alice.ok(&["propose", "--local"]));
    alice.sync();
    assert_eq!(alice.state(&upper), "stacked");
    assert_uploaded(alice);
    alice.git(&["switch", "-q", "--detach", "HEAD~"]);
    assert_uploaded(alice);
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn a_failed_upload_publishes_no_commit_and_holds_back_no_vote() {
    let team = team();
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let other = bob.propose("other");
    alice.works(BREAK_UPLOADS);
    let failed = alice.run(&["propose"]);
    assert_ne!(failed.code, 0);
    assert!(failed.err.contains("nothing was proposed"), "{failed:?}");

    let unsent = id(&alice.ok(&["propose", "--local"]));
    alice.approve(&other);
    team.settle(&other);
    assert_eq!(bob.state(&unsent), "withdrawn");
    alice.works("! git --git-dir=../server.git cat-file -e $(git rev-parse HEAD)");

    alice.works("rm ../server.git/lfs && git quorum propose -m Logo");
    assert_uploaded(alice);
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn a_file_that_the_hook_refuses_is_not_uploaded() {
    let team = team();
    let alice = &team.seats[0];
    alice.ok(&["uninstall"]);
    let hook = r#"git lfs pre-push "$@"; exit 1"#;
    team.world.script("alice/.git/hooks/pre-push", hook);
    alice.no(1, "TRANSPORT", &["propose"]);
    assert!(!team.server.join("lfs/objects").exists());
}

/// Starts a server of Git LFS that needs no file, and at which Bob has locked the logo.
fn server_with_lock() -> String {
    const BODY: &str = r#"{"objects": [], "ours": [], "theirs": [{"id": "1", "path": "logo.png",
        "locked_at": "2020-01-01T00:00:00Z", "owner": {"name": "bob"}}]}"#;
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut request = BufReader::new(stream.unwrap());
            let head = request.by_ref().lines().map_while(Result::ok);
            let length = head
                .take_while(|line| !line.is_empty())
                .filter_map(|line| line.strip_prefix("Content-Length: ")?.parse().ok())
                .last();
            let mut body = vec![0; length.unwrap_or(0)];
            request.read_exact(&mut body).unwrap();
            let response = format!(
                "HTTP/1.1 200 OK\r\nContent-Type: application/vnd.git-lfs+json\r\n\
                 Connection: close\r\nContent-Length: {}\r\n\r\n{BODY}",
                BODY.len()
            );
            request.get_mut().write_all(response.as_bytes()).unwrap();
        }
    });
    url
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn the_upload_uses_the_settings_of_the_remote_and_respects_locks() {
    let team = team();
    let alice = &team.seats[0];
    alice.git(&["config", "remote.origin.lfsurl", &server_with_lock()]);
    alice.git(&["config", "lfs.locksverify", "true"]);
    let refused = alice.run(&["propose"]);
    assert_ne!(refused.code, 0);
    assert!(refused.err.contains("logo.png - bob"), "{refused:?}");
    assert!(refused.err.contains("nothing was proposed"), "{refused:?}");
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn a_lock_stops_a_change_of_a_file_that_git_lfs_does_not_store() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    alice.works("git lfs install && git switch -qc logo && echo '*.png lockable' >.gitattributes");
    alice.commit("logo.png", "small");
    alice.git(&["config", "remote.origin.lfsurl", &server_with_lock()]);
    alice.git(&["config", "lfs.locksverify", "true"]);
    assert_ne!(alice.sh("git push origin logo").code, 0);
    let refused = alice.run(&["propose"]);
    assert!(refused.err.contains("logo.png - bob"), "{refused:?}");
    assert!(refused.err.contains("nothing was proposed"), "{refused:?}");
}
