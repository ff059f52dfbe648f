//! Tests a server without a gate. Somebody made refs there that Git confuses with the refs that
//! members push.

use serde_json::json;
use testutils::world::Team;

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Makes a ref on the server, with the server's main as its value.
fn put_ref(team: &Team, name: &str) {
    team.world
        .git(&team.server, &["update-ref", name, "refs/heads/main"]);
}

fn server_refs(team: &Team) -> String {
    let args = ["for-each-ref", "--format=%(refname) %(objectname)"];
    team.world.git(&team.server, &args)
}

#[test]
fn a_vote_reaches_its_own_lane_and_the_misleading_ref_is_named() {
    let team = Team::new(&MEMBERS);
    let lane = team.ledger_ref("lane/bob");
    for place in ["refs/heads/", "refs/tags/", "refs/remotes/", "refs/"] {
        put_ref(&team, &format!("{place}{lane}"));
    }
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let proposal = alice.propose("one");
    bob.approve(&proposal);
    alice.sync();
    let shown = alice.ok(&["status", &proposal]);
    assert_eq!(
        shown["proposal"]["approvals"],
        json!(["alice", "bob"]),
        "{shown}"
    );
    let caught = format!("refs/heads/{lane} {main}");
    assert!(
        server_refs(&team).contains(&caught),
        "{}",
        server_refs(&team)
    );

    let (_, noted) = bob.noted(&["sync"]);
    let remove = format!("git push origin --delete refs/heads/{lane}");
    assert!(noted.contains(&remove), "{noted}");
    for place in ["refs/heads/", "refs/tags/", "refs/remotes/", "refs/"] {
        bob.git(&[
            "push",
            "-q",
            "origin",
            "--delete",
            &format!("{place}{lane}"),
        ]);
    }
    let (_, noted) = bob.noted(&["sync"]);
    assert_eq!(noted, "");
    // The real lane was there all the time.
    assert!(server_refs(&team).contains(&lane));
}

#[test]
fn a_branch_is_created_by_its_decision_beside_a_misleading_ref() {
    let team = Team::protecting(&MEMBERS, "refs/heads/release/*");
    let release = "refs/heads/release/1";
    let caught = format!("refs/heads/{release}");
    put_ref(&team, &caught);
    let alice = &team.seats[0];
    let commit = alice.commit("one", "one");
    let proposed = alice.ok(&["propose", "--onto", release, "-m", "Release one"]);
    let id = proposed["id"].as_str().unwrap();
    team.seats[1..]
        .iter()
        .for_each(|seat| drop(seat.approve(id)));
    team.settle(id);
    let landed = alice.ok(&["land", id]);
    assert_eq!(landed["landed"][0]["ref"], json!(release));
    let refs = server_refs(&team);
    assert!(refs.contains(&format!("{release} {commit}")), "{refs}");
    assert!(!refs.contains(&format!("{caught} {commit}")), "{refs}");
    let verified = alice.ok(&["verify", "--backed"]);
    let shown = verified["refs"]["shown"].as_array().unwrap().iter();
    let mut shown = shown.filter(|value| value["ref"] == json!(release));
    assert!(shown.all(|value| value["value"] == json!(commit)));

    // Git cannot delete exactly this branch. So the command deletes nothing, and names the other
    // ref.
    let deleted = alice.ok(&["propose", "--delete", "--onto", release, "-m", "Drop it"]);
    let id = deleted["id"].as_str().unwrap();
    team.seats[1..]
        .iter()
        .for_each(|seat| drop(seat.approve(id)));
    team.settle(id);
    let refused = alice.no(4, "MISLEADING_REF", &["land", id]);
    let remove = format!("git push origin --delete {caught}");
    // The command deletes commits, so only the words have it.
    assert!(refused["hint"].as_str().unwrap().ends_with(&remove));
    assert_eq!(refused["next"], json!(null));
    let main_refs = |refs: &str| {
        refs.lines()
            .filter(|line| line.contains("release"))
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    assert_eq!(
        main_refs(&server_refs(&team)),
        main_refs(&refs),
        "nothing moved"
    );
    alice.git(&["push", "-q", "origin", "--delete", &caught]);
    alice.ok(&["land", id]);
    assert!(!server_refs(&team).contains(release));
}

#[test]
fn a_branch_named_like_a_genesis_does_not_keep_a_ledger_from_being_founded() {
    let team = Team::new(&MEMBERS);
    let world = &team.world;
    let server = world.server("second.git");
    let seat = world.seat("founder", server.to_str().unwrap());
    seat.commit("readme", "readme");
    seat.git(&["push", "-q", "origin", "HEAD:main"]);
    let other = "HEAD:refs/heads/refs/quorum/0707070707070707/genesis";
    seat.git(&["push", "-q", "origin", other]);
    let key = world.key("alice");
    let member = format!("alice={}.pub", key.display());
    let founder = ["init", "--as", "alice", "--key", key.to_str().unwrap()];
    let rest = ["--protect", "main", "--member", &member];
    seat.ok(&[&founder[..], &rest].concat());
}

/// On a host without hooks, anyone who may push can create this tag. A check that uses the short
/// name of the branch would look at the tag.
#[test]
fn a_tag_with_the_short_name_of_main_is_not_verified_as_main() {
    let team = Team::new(&MEMBERS);
    team.decide("one");
    let server = |args: &[&str]| team.world.git(&team.server, args);
    let decided = server(&["rev-parse", "main"]);
    let stray = team.seats[0].commit("stray", "stray");
    team.seats[0].git(&["push", "-q", "-f", "origin", "HEAD:refs/heads/main"]);
    server(&["update-ref", "refs/tags/origin/main", &decided]);
    let check = team.world.seat("check", team.server.to_str().unwrap());
    check.ok(&["join"]);
    let at = |name: &str| ["verify", "--backed", "main", "--at", name].map(str::to_owned);
    let verify = |code: &str, exit: i32, name: &str| {
        let args = at(name);
        let args: Vec<_> = args.iter().map(String::as_str).collect();
        check.no(exit, code, &args)
    };
    verify("AMBIGUOUS", 2, "origin/main");
    let found = verify("VERIFICATION_FAILED", 7, "refs/remotes/origin/main");
    assert!(
        found["message"].as_str().unwrap().contains(&stray),
        "{found}"
    );
}

#[test]
fn the_printed_diff_shows_the_proposal_whatever_tags_others_push() {
    let team = Team::new(&MEMBERS);
    let proposal = team.seats[0].propose("one");
    let to = team.seats[0].git(&["rev-parse", "HEAD"]);
    // Git prefers a tag with the name of a short id. These tags lead to an old commit.
    for digits in [7, 12] {
        put_ref(&team, &format!("refs/tags/{}", &to[..digits]));
    }
    let bob = &team.seats[1];
    bob.sync();
    bob.git(&["fetch", "-q", "--tags"]);
    let brief = bob.run(&["show", &proposal]).out;
    assert!(
        !brief.contains(&to),
        "one way to the patch is enough: {brief}"
    );
    assert!(brief.contains("| +one"), "{brief}");
    let shown = bob.run(&["show", &proposal, "--full"]).out;
    let (_, command) = shown.split_once("look at it: git ").unwrap();
    let args: Vec<_> = command.lines().next().unwrap().split(' ').collect();
    assert!(bob.git(&args).contains("+one"), "{command}");
}
