//! The recipe of `docs/getting-started/people-and-a-box.md`, as it is written.

use std::collections::BTreeMap;

use git_quorum_forge::testing::Gitea;
use serde_json::json;
use testutils::fixtures::confinement::by_default;
use testutils::fixtures::team::{app, soon};
use testutils::session::page;
use testutils::world::Seat;

use super::watchers::Stop;

const NAMES: [&str; 4] = ["ann", "ben", "coder", "box"];

/// Whether the box tests a change before its approval. It does so only in a full sandbox.
const TESTS_FIRST: bool = cfg!(has_landlock_sockets);

/// How often each clone has pushed a kind of update.
type Pushes = BTreeMap<(&'static str, &'static str), usize>;

/// Returns the recipe's commands, each with the name in its prompt.
fn recipe() -> Vec<(String, String)> {
    let text = page("docs/getting-started/people-and-a-box.md");
    let lines = text.lines().filter_map(|line| line.split_once("$ "));
    Vec::from_iter(lines.map(|(name, command)| (name.to_owned(), command.trim().to_owned())))
}

/// Makes Git note each command of this world, and returns the file.
fn trace(seat: &Seat) -> std::path::PathBuf {
    let file = seat.world.path("trace");
    seat.git(&[
        "config",
        "--global",
        "trace2.normalTarget",
        file.to_str().unwrap(),
    ]);
    file
}

fn count_pushes(traced: &str) -> Pushes {
    let mut pushes = Pushes::new();
    let commands = traced.lines().filter(|it| it.contains(" start "));
    for line in commands.filter(|it| it.contains(" push ")) {
        let clone = NAMES.iter().find(|it| line.contains(&format!("/{it} ")));
        let kind = if line.contains(":refs/heads/main") {
            "main"
        } else if line.contains("/lane/") {
            "lane"
        } else {
            assert!(line.contains(" :refs/quorum/"), "{line}");
            "deletion"
        };
        *pushes.entry((clone.expect(line), kind)).or_default() += 1;
    }
    pushes
}

/// Returns the pushes of the proposal, the approval and the box's entries. A box that tests after
/// the approval sends the result with its votes.
fn pushes_of_lanes() -> Pushes {
    Pushes::from([
        (("coder", "lane"), 1),
        (("ann", "lane"), 1),
        (("box", "lane"), if TESTS_FIRST { 2 } else { 1 }),
    ])
}

/// Follows the recipe in the clones of [`NAMES`]. `protect` gets the command for a server. Returns
/// the pushes for the change.
fn follow(seats: &[Seat; 4], protect: impl Fn(&str)) -> Pushes {
    let [ann, _, coder, machine] = seats;
    by_default(&machine.world);
    let _stop = Stop(machine);
    let mut words = vec![("make test".to_owned(), "test -s hello".to_owned())];
    let mut commands = recipe();
    let (_, verification) = commands.pop().unwrap();
    assert_eq!(commands.len(), 11, "the steps to a first landing");
    let [(_, proposal), (_, approval)] = &commands.split_off(9)[..] else {
        panic!("the recipe ends with a proposal and an approval");
    };
    for (name, mut command) in commands {
        let Some(index) = NAMES.iter().position(|it| *it == name) else {
            protect(&command);
            continue;
        };
        for (placeholder, value) in &words {
            command = command.replace(placeholder, value);
        }
        let mut line = command.clone();
        if command.ends_with("--request --approver") {
            // These people have no terminal.
            line += " --no-passphrase";
        }
        let run = seats[index].sh(&line);
        assert_eq!(run.code, 0, "{command}: {run:?}");
        let output = run.out;
        if let Some((_, role)) = command.split_once("--request ") {
            words.push((format!("{role} {name}=…"), output.trim().to_owned()));
        } else if command.contains("team new") {
            let ledger = machine.git(&["config", "quorum.ledger"]);
            assert!(
                output.contains(&ledger) && !output.contains("--no-land"),
                "{output}"
            );
            words.push(("--genesis ID".to_owned(), format!("--genesis {ledger}")));
        }
    }

    coder.git(&["switch", "-qc", "hello"]);
    let commit = coder.commit("hello", "Hello");
    for seat in &seats[..3] {
        let push = "git commit -q --allow-empty -m Mine && git push --no-verify origin HEAD:main";
        assert_ne!(seat.sh(push).code, 0);
        seat.git(&["reset", "-q", "--hard", "HEAD^"]);
    }
    let trace = trace(ann);
    let log = || ann.works("cat ~/.local/share/git-quorum/watchers/*/watch.log");
    std::thread::scope(|scope| {
        let waiting = scope.spawn(|| coder.works(proposal));
        soon(|| log().contains("proposed"), log);
        if TESTS_FIRST {
            let has_result = || ann.git(&["ls-remote", "origin"]).contains("/lane/box");
            soon(has_result, log);
        }
        ann.works(&approval.replace("CHANGE", &commit));
        let output = waiting.join().unwrap();
        assert!(output.contains("landed as"), "{output}");
    });
    let is_tidy = || !ann.git(&["ls-remote", "origin"]).contains("/proposal/");
    soon(is_tidy, log);
    ann.works(&verification);
    assert_eq!(ann.git(&["show", "origin/main:hello"]), "Hello");

    count_pushes(&std::fs::read_to_string(trace).unwrap())
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn the_recipe_lands_a_change_on_a_server_of_ones_own() {
    let app = app();
    let server = app.at(app.world.path("server.git"));
    let seats = NAMES.map(|name| app.world.seat(name, server.dir.to_str().unwrap()));
    let pushes = follow(&seats, |command| drop(server.works(command)));
    assert_eq!(pushes, pushes_of_lanes());
}

#[test]
#[cfg_attr(not(all(has_gitea, has_landlock)), ignore = "needs gitea and Landlock")]
fn the_recipe_lands_a_change_for_an_ordinary_owner_on_gitea() {
    let gitea = Gitea::shared("");
    let project = gitea.user("ann").create_numbered_project("app");
    let world = testutils::world::World::new();
    let seats = NAMES.map(|name| {
        let user = gitea.user(name);
        if name != "ann" {
            project.add_collaborator(&user, "write");
        }
        world.seat(name, &project.clone_url(&user))
    });
    let rule = json!({
        "rule_name": "main",
        "enable_push": true,
        "enable_push_whitelist": true,
        "push_whitelist_usernames": ["box"],
        "enable_merge_whitelist": true,
    });
    let rules = project.path("/branch_protections");
    let mut pushes = follow(&seats, |_| {
        drop(project.owner.api("POST", &rules, rule.clone()))
    });
    assert_eq!(pushes.remove(&("box", "main")), Some(1));
    assert_eq!(pushes.remove(&("box", "deletion")), Some(1));
    assert_eq!(pushes, pushes_of_lanes());
}
