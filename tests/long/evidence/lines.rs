//! Each line of `why` and of the CSV is true of the commit or the path that it is about.

use testutils::fixtures::bypass::{slip, team};
use testutils::world::{Seat, Team, id};

fn land(seat: &Seat, options: &[&str]) -> String {
    let change = id(&seat.ok(&[&["propose"], options].concat()));
    seat.ok(&["land", &change]);
    change
}

#[test]
fn why_names_the_git_author_of_the_line() {
    let (team, _) = team();
    let alice = &team.seats[0];
    for author in ["zoe", "yan"] {
        alice.commit(author, "text");
        let person = format!("--author={author} <{author}@example.org>");
        alice.git(&["commit", "-q", "--amend", "--no-edit", &person]);
    }
    land(alice, &["-m", "Work", "--keep-commits"]);
    let printed = alice.works("git quorum why zoe:1");
    assert!(
        printed.contains("Git author: zoe") && !printed.contains("yan"),
        "{printed}"
    );
}

#[test]
fn why_answers_for_whatever_git_has_or_had_at_a_path() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.works("mkdir src && printf 'a\\0b' >src/image && git add src && git rm -q first && git commit -qm Work");
    let change = land(alice, &["-m", "Work"]);
    for (asked, said) in [
        ("first", "deleted"),
        ("first:1", "deleted"),
        ("src", "directory"),
        ("src/", "directory"),
        ("src/image", "binary"),
    ] {
        let run = alice.run(&["why", asked]);
        assert!(
            run.code == 0 && run.out.contains(said) && run.out.contains(&change[..12]),
            "{run:?}"
        );
    }
    assert!(alice.run(&["why", "frist"]).err.contains("NOT_FOUND"));
}

#[test]
fn why_says_that_a_line_came_after_the_protection_ended() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.ok(&["charter", "unprotect", "refs/heads/main"]);
    slip(alice);
    let run = alice.run(&["why", "slip:1", "--ref", "main"]);
    assert!(
        run.code == 6 && run.out.contains("while main was not protected"),
        "{run:?}"
    );
    alice.ok(&["why", "first:1", "--ref", "main"]);
}

#[test]
fn a_check_that_failed_before_it_passed_says_so() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.ok(&["charter", "require-check", "tests", "--member", "alice"]);
    let change = alice.propose("flaky");
    for command in ["false", "true"] {
        alice.run(&["check", &change, "--name", "tests", "--", command]);
    }
    alice.ok(&["land", &change]);
    for command in ["git quorum why flaky:1", "git quorum audit"] {
        let printed = alice.works(command);
        assert!(
            printed.contains("tests passed after 1 failure"),
            "{printed}"
        );
    }
}

#[test]
fn a_row_of_the_csv_has_its_time_its_description_and_its_own_findings() {
    let (team, _) = team();
    let alice = &team.seats[0];
    alice.git(&["commit", "-q", "--amend", "-m", "Another first"]);
    land(
        alice,
        &[
            "--rewrite",
            "-m",
            "Rewrite",
            "--description",
            "It had a secret.",
        ],
    );
    team.decide("later");
    for command in [
        "git quorum audit --format csv",
        "git quorum audit --format csv --commits",
    ] {
        let csv = alice.sh(command).out;
        let head = csv.lines().next().unwrap();
        assert!(head.contains(
            r#""findings","approved_at","description","row_findings","earlier_rejections","required_approvers","other_people""#
        ));
        let row = |title: &str| csv.lines().rfind(|it| it.contains(title)).unwrap();
        assert!(
            row("It had a secret.").contains(r#"Z","It had a secret.","History replaced: "#),
            "{csv}"
        );
        assert!(
            row("\"later\"").contains(r#"Z","","","","1 of 1 voter","none""#),
            "{csv}"
        );
    }
}

#[test]
fn why_names_the_change_that_chose_the_commit_of_a_submodule() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    let commit = alice.git(&["rev-parse", "origin/main"]);
    alice.works(&format!(
        "git checkout -q --detach origin/main &&
         git config -f .gitmodules submodule.lib.path vendor/lib &&
         git config -f .gitmodules submodule.lib.url https://example.org/lib.git &&
         git add .gitmodules && git update-index --add --cacheinfo 160000,{commit},vendor/lib &&
         git commit -qm 'Add lib' && mkdir -p vendor/lib && echo text >vendor/lib/file"
    ));
    let change = id(&alice.ok(&["propose"]));
    alice.ok(&["land", &change]);
    for asked in [
        "vendor/lib",
        "vendor/lib/file",
        "vendor/lib/file:1",
        "vendor/lib/a/b:2",
    ] {
        let found = alice.ok(&["why", asked]);
        assert_eq!(found["records"][0]["proposal"], change, "{asked}");
        assert_eq!(found["path"], "vendor/lib", "{asked}");
    }
}
