//! What the `pre-push` hook refuses before anything is sent. The server here has no gate.

use testutils::fixtures::clone::desk::{Git, observer};
use testutils::world::Team;

testutils::with_each_git!(
    a_push_that_no_decision_backs_is_not_sent,
    pushes_that_move_no_protected_ref_are_sent,
    the_forge_of_a_panel_gets_only_decided_values,
    a_push_that_git_would_send_to_another_ref_is_not_sent
);

fn server_main(team: &Team) -> String {
    team.world.git(&team.server, &["rev-parse", "main"])
}

fn a_push_that_no_decision_backs_is_not_sent(git: &Git) {
    let team = git.team();
    team.decide("one");
    let desk = observer(&team, "desk");
    desk.git(&["checkout", "-q", "-b", "topic"]);
    desk.commit("one.txt", "1");
    let (before, url) = (server_main(&team), team.server.to_str().unwrap().to_owned());
    let slash = format!("{url}/");
    for args in [
        &["origin", "topic:main"][..],
        &["--force", "origin", "main~1:main"],
        &["--dry-run", "origin", "topic:main"],
        &["--atomic", "origin", "topic", "topic:main"],
        &["origin", "HEAD@{0 seconds ago}:refs/heads/main"],
        &["origin", ":main"],
        &["--delete", "origin", "main"],
        &[&url, "topic:main"],
        &[&slash, "topic:main"],
        &["--force", "--mirror", "origin"],
    ] {
        if args.contains(&"--mirror") {
            desk.git(&[
                "-c",
                "core.hooksPath=/dev/null",
                "branch",
                "-f",
                "main",
                "topic",
            ]);
        }
        let ran = desk.try_git(&[&["push"], args].concat());
        assert!(
            !ran.ok && ran.text.contains("git quorum"),
            "{args:?}: {}",
            ran.text
        );
        let codes = ["NO_PROPOSAL", "WENT_BACK"];
        assert!(
            codes.iter().any(|code| ran.text.contains(code)),
            "{args:?}: {}",
            ran.text
        );
        assert_eq!(server_main(&team), before, "{args:?}");
    }
}

fn pushes_that_move_no_protected_ref_are_sent(git: &Git) {
    let team = git.team();
    team.decide("one");
    let desk = observer(&team, "desk");
    let other = team.world.server("other.git");
    desk.git(&["remote", "add", "other", other.to_str().unwrap()]);
    desk.git(&["checkout", "-q", "-b", "topic"]);
    desk.commit("one.txt", "1");
    desk.git(&["push", "-q", "other", "topic:main"]);
    desk.git(&["push", "-q", "origin", "topic", "HEAD:refs/heads/mainly"]);
    desk.git(&["push", "-q", "origin", "main", "topic"]);
    desk.git(&["push", "-q", "origin", ":mainly"]);
    // The commit is decided, but this clone does not have the newest lanes. The push works after a
    // sync.
    let alice = &team.seats[0];
    let two = alice.propose("two");
    team.settle(&two);
    let commit = alice.git(&["rev-parse", "HEAD"]);
    desk.git(&["fetch", "-q", alice.dir.to_str().unwrap(), &commit]);
    let spec = format!("{commit}:main");
    let ran = desk.try_git(&["push", "origin", &spec]);
    assert!(
        !ran.ok && ran.text.contains("git quorum sync"),
        "{}",
        ran.text
    );
    desk.ok(&["sync"]);
    desk.git(&["push", "-q", "origin", &spec]);
    assert_eq!(server_main(&team), commit);
}

fn the_forge_of_a_panel_gets_only_decided_values(git: &Git) {
    let team = git.team();
    team.decide("one");
    let (alice, forge) = (&team.seats[0], team.world.server("forge.git"));
    let url = forge.to_str().unwrap();
    alice.git(&["remote", "rename", "origin", "quorum"]);
    alice.git(&["remote", "add", "origin", url]);
    alice.git(&["config", "quorum.remote", "quorum"]);
    alice.git(&["config", "quorum.panel", "any"]);
    alice.ok(&["install"]);
    let decided = format!("{}:refs/heads/main", server_main(&team));
    alice.git(&["push", "-q", "origin", &decided]);
    alice.git(&["checkout", "-q", "-b", "topic"]);
    alice.commit("two.txt", "2");
    for args in [
        ["origin", "topic:main"],
        [url, "topic:main"],
        ["origin", ":main"],
    ] {
        let ran = alice.try_git(&[&["push"], &args[..]].concat());
        let step = match args[1] {
            ":main" => "propose its revert",
            _ => "git quorum propose",
        };
        let says = ["also on the forge", step];
        assert!(
            !ran.ok && says.iter().all(|it| ran.text.contains(it)),
            "{ran:?}"
        );
    }
    alice.git(&["push", "-q", "origin", "topic"]);
}

fn a_push_that_git_would_send_to_another_ref_is_not_sent(git: &Git) {
    let team = git.team();
    team.decide("one");
    let desk = observer(&team, "desk");
    desk.git(&["checkout", "-q", "-b", "topic"]);
    desk.commit("one.txt", "1");
    let caught = "refs/heads/refs/heads/main";
    let ran = desk.try_git(&["push", "origin", &format!("topic:{caught}")]);
    assert!(!ran.ok && ran.text.contains("MISLEADING_NAME"), "{ran:?}");
    // Somebody without the hooks made this ref, and main was deleted.
    let server = |args: &[&str]| team.world.git(&team.server, args);
    server(&["update-ref", caught, "main"]);
    server(&["update-ref", "-d", "refs/heads/main"]);
    let before = server(&["for-each-ref"]);
    let ran = desk.try_git(&["push", "origin", "topic:refs/heads/main"]);
    let remove = format!("git push origin --delete {caught}");
    assert!(!ran.ok && ran.text.contains(&remove), "{ran:?}");
    assert_eq!(server(&["for-each-ref"]), before);
    desk.git(&["push", "-q", "origin", "--delete", caught]);
    assert!(!server(&["for-each-ref"]).contains(caught));
}
