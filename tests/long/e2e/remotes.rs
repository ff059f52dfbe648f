//! The long stories that go with `tests/program/e2e/remotes.rs`.

use serde_json::Value;
use testutils::world::{Run, Seat, Team};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Copies a repository.
fn copy(team: &Team, from: &std::path::Path, name: &str) -> std::path::PathBuf {
    let to = team.world.path(name);
    let _ = std::fs::remove_dir_all(&to);
    let mut cp = team.world.command("cp", &team.world.path(""));
    assert!(cp.arg("-a").args([from, &to]).status().unwrap().success());
    to
}

/// Returns the refs that a clone keeps for a remote.
fn kept(seat: &Seat, remote: &str) -> Vec<String> {
    let refs = seat.git(&["for-each-ref", "--format=%(refname)", "refs/quorum"]);
    let of_remote = |name: &&str| {
        let part = name.split('/').nth(4);
        (name.contains("/incoming/") || name.contains("/remote/")) && part == Some(remote)
    };
    refs.lines().filter(of_remote).map(str::to_owned).collect()
}

fn places(found: &Value) -> Vec<String> {
    let refs = found["refs"]["shown"].as_array().unwrap().iter();
    refs.map(|r| r["place"].as_str().unwrap().to_owned())
        .collect()
}

/// Runs a command for people. Returns everything that it prints.
fn said(run: &Run) -> String {
    format!("{}{}", run.out, run.err)
}

#[test]
fn a_renamed_remote_keeps_its_entries_and_a_removed_one_does_not_count() {
    let team = Team::with_seats(&FOUR, 3);
    let bob = &team.seats[1];
    bob.git(&["remote", "rename", "origin", "up"]);
    let proposal = team.seats[0].propose("one");
    for seat in &team.seats[1..] {
        seat.approve(&proposal);
    }
    team.settle(&proposal);
    team.seats[0].ok(&["land"]);
    // The refs for the former name show the state before the decision.
    let (_, noted) = bob.noted(&["sync"]);
    assert_eq!(kept(bob, "origin"), [""; 0]);
    assert!(!kept(bob, "up").is_empty(), "{noted}");
    bob.git(&["merge", "-q", "--ff-only", "up/main"]);
    let found = bob.ok(&["verify", "--backed", "main"]);
    assert_eq!(places(&found), ["here", "up"]);

    bob.git(&["remote", "remove", "up"]);
    let (found, noted) = bob.noted(&["verify", "--backed", "main"]);
    assert_eq!(places(&found), ["here"]);
    assert!(
        noted.contains("up is no longer a remote") && noted.contains("git quorum sync --local"),
        "{noted}"
    );
    assert!(
        bob.noted(&["faults"])
            .1
            .contains("up is no longer a remote")
    );
    let alone = bob.no(3, "NO_REMOTE", &["sync"]);
    let server = team.server.to_str().unwrap();
    assert!(alone["hint"].as_str().unwrap().contains(server), "{alone}");
    let entries = bob.ok(&["status"])["entries"].clone();
    let (_, noted) = bob.noted(&["sync", "--local"]);
    assert!(noted.contains("Its entries stay here"), "{noted}");
    assert_eq!(kept(bob, "up"), [""; 0]);
    assert_eq!(bob.ok(&["status"])["entries"], entries);
    assert!(!bob.noted(&["verify"]).1.contains("no longer a remote"));
    // From now on, this repository is the only place of the ledger that this clone knows.
    bob.sync();
}

#[test]
fn a_remote_with_a_new_address_is_not_compared_with_the_old_server() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let old = copy(&team, &team.server, "old.git");
    alice.propose("one");
    bob.sync();
    let entries = bob.ok(&["status"])["entries"].clone();
    // If the same server loses entries, the clone reports that.
    let rolled_back = copy(&team, &team.server, "aside.git");
    copy(&team, &old, "server.git");
    assert!(bob.noted(&["sync"]).1.contains("but it had shown"));
    copy(&team, &rolled_back, "server.git");
    bob.sync();

    bob.git(&["remote", "set-url", "origin", old.to_str().unwrap()]);
    let before = bob.noted(&["verify", "--offline"]);
    assert!(
        before.1.contains("origin is no longer a remote at"),
        "{}",
        before.1
    );
    assert_eq!(places(&before.0), ["here"]);
    let (_, noted) = bob.noted(&["sync"]);
    assert!(!noted.contains("had shown"), "{noted}");
    bob.ok(&["faults", "--remote", "origin"]);
    assert_eq!(bob.ok(&["status"])["entries"], entries, "no entry is lost");
    // Bob sends the other server the entries that it lacks.
    let there = team.world.load(&old).tally.dag().entries().len();
    assert_eq!(entries, there);
}

#[test]
fn a_remote_can_have_any_name_that_git_allows() {
    let team = Team::with_seats(&FOUR, 3);
    let bob = &team.seats[1];
    bob.git(&["remote", "rename", "origin", "team/up.1"]);
    team.decide("one");
    bob.sync();
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    assert_eq!(bob.git(&["rev-parse", "team/up.1/main"]), main);
    assert_eq!(places(&bob.verify()), ["here", "team/up.1"]);
    bob.git(&["remote", "rename", "team/up.1", "origin"]);
    assert!(
        bob.noted(&["sync"])
            .1
            .contains("team/up.1 is called origin now")
    );
    assert_eq!(places(&bob.verify()), ["here", "origin"]);
}

/// Commands that publish entries.
fn publishing(proposal: &str) -> Vec<Vec<String>> {
    let lines = [
        "sync".to_owned(),
        "land".to_owned(),
        "propose -m x".to_owned(),
        format!("review {proposal} --abstain"),
        format!("withdraw {proposal}"),
        format!("wait {proposal} --timeout 0"),
        "charter propose --file next.toml -m x".to_owned(),
    ];
    let words = |line: String| line.split(' ').map(str::to_owned).collect();
    lines.into_iter().map(words).collect()
}

#[test]
fn a_command_that_publishes_fails_if_no_remote_is_chosen() {
    let team = Team::with_seats(&FOUR, 3);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let proposal = alice.propose("one");
    bob.sync();
    let toml = bob.run(&["charter", "show", "--toml"]).out;
    std::fs::write(bob.dir.join("next.toml"), toml).unwrap();
    bob.git(&["remote", "rename", "origin", "one"]);
    bob.git(&["remote", "add", "two", "/nowhere"]);
    for args in publishing(&proposal) {
        let args: Vec<_> = args.iter().map(String::as_str).collect();
        let asked = bob.no(3, "NO_REMOTE", &args);
        let hint = asked["hint"].as_str().unwrap();
        assert!(hint.contains("git config quorum.remote one"), "{asked}");
    }
    bob.ok(&["review", &proposal, "--approve", "--local"]);
    for reads in [
        &["status"][..],
        &["verify", "--offline"],
        &["log"],
        &["show", &proposal],
    ] {
        bob.ok(reads);
    }
    bob.git(&["config", "quorum.remote", "one"]);
    bob.sync();
    alice.sync();
    assert!(alice.run(&["status"]).out.contains("alice, bob"));

    // `join --remote` also sets the remote for later commands.
    let url = team.server.to_str().unwrap();
    let fresh = team.world.seat("fresh", url);
    fresh.git(&["remote", "rename", "origin", "one"]);
    fresh.git(&["remote", "add", "two", "/nowhere"]);
    fresh.no(3, "NO_REMOTE", &["join"]);
    fresh.ok(&["join", "--remote", "one"]);
    assert_eq!(fresh.git(&["config", "quorum.remote"]), "one");
    fresh.sync();
    let by_address = team.world.seat("address", url);
    by_address.git(&["remote", "set-url", "origin", "/nowhere"]);
    by_address.ok(&["join", "--remote", url]);
    by_address.sync();
    assert_eq!(by_address.verify()["refs"]["shown"][0]["place"], "here");
}

#[test]
fn a_push_that_does_not_reach_the_fetched_remote_is_an_error() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    let aside = copy(&team, &team.server, "aside.git");
    let aside = aside.to_str().unwrap();
    let lane = team.ledger_ref("lane/bob");
    let on_server = || team.world.git(&team.server, &["for-each-ref", &lane]);
    // The address for pushes can come from the remote's own setting, or from a rule for addresses.
    bob.git(&["remote", "set-url", "--push", "origin", aside]);
    let lost = bob.no(1, "PUSHED_ELSEWHERE", &["review", &proposal, "--approve"]);
    let hint = lost["hint"].as_str().unwrap();
    assert!(
        hint.contains("git config --replace-all remote.origin.pushurl"),
        "{lost}"
    );
    bob.no(1, "PUSHED_ELSEWHERE", &["sync"]);
    bob.git(&["config", "--unset-all", "remote.origin.pushurl"]);
    let rule = format!("url.{aside}.pushInsteadOf");
    bob.git(&["config", &rule, team.server.to_str().unwrap()]);
    bob.no(1, "PUSHED_ELSEWHERE", &["sync"]);
    assert_eq!(on_server(), "");
    bob.git(&["config", "--unset-all", &rule]);
    bob.sync();
    assert_ne!(on_server(), "");

    // It is fine if two addresses lead to one repository, or if a copy also gets the push.
    let link = team.world.path("link.git");
    std::os::unix::fs::symlink(&team.server, &link).unwrap();
    let set = |args: &[&str]| carol.git(&[&["remote", "set-url", "--push"], args].concat());
    set(&["origin", link.to_str().unwrap()]);
    carol.approve(&proposal);
    set(&["--add", "origin", aside]);
    carol.ok(&["review", &proposal, "--approve", "-m", "again"]);
    assert_eq!(alice.sync()["proposals"]["shown"][0]["state"], "approved");
}

#[test]
fn a_fetch_that_lacks_a_lane_fails_and_keeps_the_other_lanes() {
    let team = Team::with_seats(&FOUR, 4);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    dave.ok(&["review", &proposal, "--reject", "-m", "no"]);
    carol.approve(&proposal);
    // The server has lost an entry on which no other entry builds.
    let lane = team.ledger_ref("lane/carol");
    let entry = team.world.git(&team.server, &["rev-parse", &lane]);
    let object = team
        .server
        .join("objects")
        .join(&entry[..2])
        .join(&entry[2..]);
    let aside = team.world.path("object");
    assert!(object.exists(), "the object is loose");
    std::fs::rename(&object, &aside).unwrap();

    let failed = bob.no(1, "EXCHANGE_INCOMPLETE", &["sync"]);
    assert_eq!(failed["retry"], "later");
    let found = bob.ok(&["show", &proposal])["proposal"].clone();
    assert_eq!(found["rejections"], serde_json::json!(["dave"]), "{found}");
    let told = said(&bob.run(&["sync"]));
    assert!(told.contains("lane/carol could not be fetched"), "{told}");
    bob.no(1, "EXCHANGE_INCOMPLETE", &["land"]);
    // A proposal that is not here can be among the missing entries.
    bob.no(4, "INCOMPLETE", &["review", "0123456789ab", "--approve"]);
    bob.no(1, "EXCHANGE_INCOMPLETE", &["faults", "--remote", "origin"]);

    std::fs::rename(&aside, &object).unwrap();
    bob.sync();
    bob.ok(&["faults", "--remote", "origin"]);
}

#[test]
fn remote_tracking_branches_follow_as_git_fetch_would_move_them() {
    let team = Team::with_seats(&FOUR, 4);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    // Carol fetches no branches. Dave fetches some of them, to another place.
    carol.git(&["config", "--unset-all", "remote.origin.fetch"]);
    let spec = "+refs/heads/ma*:refs/remotes/there/ma*";
    dave.git(&["config", "remote.origin.fetch", spec]);
    let before = carol.git(&["rev-parse", "origin/main"]);
    team.world.git(&team.server, &["branch", "other", "main"]);
    team.decide("one");
    team.sync(1);
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    assert_ne!(main, before);
    for seat in [alice, bob] {
        assert_eq!(seat.git(&["rev-parse", "origin/main"]), main);
    }
    let reflog = bob.git(&["reflog", "-1", "--format=%gs", "origin/main"]);
    assert!(reflog.contains("git-quorum"), "{reflog}");
    assert_eq!(carol.git(&["rev-parse", "origin/main"]), before);
    assert_eq!(dave.git(&["rev-parse", "there/main"]), main);
    assert_eq!(dave.git(&["rev-parse", "origin/main"]), before);
    for seat in &team.seats[1..] {
        assert_eq!(seat.git(&["for-each-ref", "refs/remotes/*/other"]), "");
    }
}

#[test]
fn a_ref_that_one_remote_set_back_does_not_disturb_another_remote() {
    let team = Team::with_seats(&FOUR, 3);
    let alice = &team.seats[0];
    let before = team.world.git(&team.server, &["rev-parse", "main"]);
    alice.ok(&["land", &team.decide("one")]);
    alice.sync();
    let mirror = copy(&team, &team.server, "mirror.git");
    alice.git(&["remote", "add", "mirror", mirror.to_str().unwrap()]);
    team.world
        .git(&team.server, &["update-ref", "refs/heads/main", &before]);
    alice.run(&["sync"]);
    let is_set_back = |remote| {
        kept(alice, remote)
            .iter()
            .any(|name| name.contains("/landed/"))
    };
    assert!(is_set_back("origin"));
    alice.ok(&["sync", "--remote", "mirror"]);
    assert!(is_set_back("origin") && !is_set_back("mirror"));
}

#[test]
fn a_decision_between_the_listing_and_the_fetch_arrives_with_its_commit() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!("the team has four members");
    };
    let decide = |title| {
        let proposal = alice.propose(title);
        bob.approve(&proposal);
        carol.approve(&proposal);
        while alice.state(&proposal) != "decided" {
            for voter in [bob, carol, alice] {
                voter.sync();
            }
        }
        proposal
    };
    let first = decide("first");
    alice.ok(&["land", &first]);
    let earlier = copy(&team, &team.server, "earlier.git");
    decide("second");
    let decided = alice.git(&["rev-parse", "HEAD"]);

    // Dave's listing shows the server before the second proposal, and his fetch gets its votes.
    let script = format!(
        r#"mkdir "$HOME/listed" 2>/dev/null && set -- '{}'
exec git upload-pack "$@""#,
        earlier.display()
    );
    team.world.script("uploadpack", &script);
    let uploadpack = team.world.path("uploadpack").display().to_string();
    dave.git(&["config", "remote.origin.uploadpack", &uploadpack]);
    dave.sync();
    assert_eq!(dave.git(&["cat-file", "-t", &decided]), "commit");
}
