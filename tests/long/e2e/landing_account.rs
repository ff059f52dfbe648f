//! Tests a clone without a member that lands what the members decide.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use git_quorum_forge::testing::Gitea;
use serde_json::{Value, json};
use testutils::fixtures::team::soon;
use testutils::session::page;
use testutils::world::{Seat, Team, World};

use super::watchers::Stop;

/// A running `watch --land`, and the kinds of its events.
struct Watching(Child, Receiver<Value>);

impl Watching {
    fn start(seat: &Seat) -> Self {
        let mut command = seat
            .world
            .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
        command.args(["watch", "--land", "--json", "--interval", "1"]);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        let (sender, events) = channel();
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                let envelope: Value = serde_json::from_str(&line).unwrap();
                let _ = sender.send(envelope["data"]["event"].clone());
            }
        });
        Self(child, events)
    }

    fn expect(&self, kinds: &[&str]) {
        for kind in kinds {
            assert_eq!(self.1.recv_timeout(Duration::from_secs(60)).unwrap(), *kind);
        }
    }
}

impl Drop for Watching {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn with_account() -> (Team, Seat) {
    let team = Team::new(&["alice"]);
    let account = team.world.seat("account", team.server.to_str().unwrap());
    account.ok(&["join"]);
    (team, account)
}

#[test]
fn the_landing_account_outlasts_refusals_and_an_absent_host_and_reports_each_once() {
    let (team, account) = with_account();
    team.seats[0].propose("one");
    // Each attempt repeats its push once.
    let refuse_twice = "echo >>tries; test $(wc -l <tries) -gt 4";
    team.world
        .script("server.git/hooks/pre-receive", refuse_twice);
    let watching = Watching::start(&account);
    watching.expect(&["proposed", "decided", "failed", "landed", "recovered"]);

    let away = team.world.path("away");
    std::fs::rename(&team.server, &away).unwrap();
    watching.expect(&["failed"]);
    std::fs::rename(&away, &team.server).unwrap();
    watching.expect(&["recovered"]);
}

#[test]
fn the_loser_of_a_race_does_not_move_the_ref_back() {
    let (team, account) = with_account();
    let alice = &team.seats[0];
    alice.git(&["commit", "-q", "--amend", "-m", "rewritten"]);
    alice.ok(&["propose", "--rewrite", "-m", "rewrite"]);
    // While the account pushes this decision, alice lands it and the next one.
    let later = alice.commit("two", "two");
    let overtake = format!(
        "git config --unset remote.origin.receivepack; export GIT_QUORUM_STATE='{1}'; q='{2}'\n\
         (cd '{0}' && \"$q\" land && \"$q\" propose -m two && \"$q\" land) >&2 </dev/null\n\
         exec git receive-pack \"$@\"",
        alice.dir.display(),
        alice.state.display(),
        env!("CARGO_BIN_EXE_git-quorum")
    );
    team.world.script("overtake", &overtake);
    account.git(&["config", "remote.origin.receivepack", "../overtake"]);
    account.ok(&["land"]);
    assert_eq!(team.world.git(&team.server, &["rev-parse", "main"]), later);
}

#[test]
fn members_are_not_told_to_land_and_the_account_deletes_landed_proposals() {
    let (team, account) = with_account();
    let alice = &team.seats[0];
    let proposal = alice.propose("one");
    for (setting, is_told) in [("false", true), ("true", false)] {
        alice.git(&["config", "quorum.landingAccount", setting]);
        for args in [
            &["next"][..],
            &["sync"],
            &["status"],
            &["status", &proposal],
            &["wait", &proposal],
        ] {
            let run = alice.run(args);
            assert_eq!(
                (run.out + &run.err).contains("quorum land"),
                is_told,
                "{args:?}"
            );
        }
    }
    account.ok(&["land"]);
    assert!(account.git(&["ls-remote", "origin"]).contains("/proposal/"));
    account.ok(&["watch", "--land", "--once"]);
    assert!(!account.git(&["ls-remote", "origin"]).contains("/proposal/"));
}

#[test]
fn the_landing_account_runs_in_the_background_and_its_status_shows_a_refusal() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    let proposal = alice.propose("one");
    let hook = "server.git/hooks/pre-receive";
    team.world.script(hook, "echo closed; exit 1");
    let account = team.world.seat("account", team.server.to_str().unwrap());
    let _stop = Stop(&account);
    let ledger = alice.git(&["config", "quorum.ledger"]);
    account.ok(&["watch", "--land", "--genesis", &ledger, "--background"]);
    let status = || account.run(&["status"]).err;
    soon(|| status().contains("cannot land"), status);

    assert!(
        account
            .run(&["stop"])
            .out
            .contains("git quorum watch --background")
    );
    std::fs::remove_file(team.world.path(hook)).unwrap();
    account.ok(&["watch", "--background"]);
    soon(|| account.state(&proposal) == "landed", status);
}

/// Returns the commands of the guide's recipe that begin with this prompt.
fn recipe(prompt: &str) -> String {
    let guide = page("docs/guides/forges.md");
    let lines = guide.lines().filter_map(|it| it.strip_prefix(prompt));
    let commands = Vec::from_iter(lines).join("\n");
    assert!(!commands.is_empty(), "{prompt}");
    format!("set -e\n{commands}")
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_recipe_of_the_guide_lands_a_change_for_an_ordinary_owner_on_gitea() {
    let gitea = Gitea::shared("");
    let project = gitea.user("ann").create_numbered_project("app");
    let world = World::new();
    let [bob, carol, dave, lander] = ["bob", "carol", "dave", "lander"].map(|name| {
        let user = gitea.user(name);
        project.add_collaborator(&user, "write");
        project.clone_url(&user)
    });
    let alice = world.seat("alice", &project.clone_url(&project.owner));
    let others = [("bob", bob), ("carol", carol), ("dave", dave)]
        .map(|(name, url)| (name, world.seat(name, &url)));
    let rule = json!({
        "rule_name": "main",
        "enable_push": true,
        "enable_push_whitelist": true,
        "push_whitelist_usernames": ["lander"],
        "enable_merge_whitelist": true,
    });
    let rules = project.path("/branch_protections");
    project.owner.api("POST", &rules, rule);

    let mut create = recipe("alice$").replace("make test", "true");
    for (name, seat) in &others {
        let line = seat.sh(&recipe("bob$").replace("bob", name)).out;
        create = create.replace(&format!("{name}=…"), line.lines().last().unwrap());
    }
    alice.works(&create);
    let ledger = alice.git(&["config", "quorum.ledger"]);
    let account = alice.at(world.path("project"));
    let [(_, bob), (_, carol), (_, dave)] = &others;
    let _stop = [&account, &alice, bob, carol, dave].map(Stop);
    let start = recipe("lander$").replace("ID", &ledger);
    alice
        .at(world.path(""))
        .works(&start.replace("URL", &lander));
    for seat in [&alice, bob, carol, dave] {
        seat.works(&recipe("each$").replace("ID", &ledger));
    }

    alice.git(&["switch", "-qc", "hello"]);
    let commit = alice.commit("hello", "Hello");
    assert_ne!(alice.sh("git push --no-verify origin HEAD:main").code, 0);
    let proposal = testutils::world::id(&alice.ok(&["propose", "--onto", "main"]));
    for seat in [bob, carol] {
        seat.approve(&proposal);
    }
    let logs = || alice.works("cat ~/.local/share/git-quorum/watchers/*/watch.log");
    soon(|| project.tip("main").as_ref() == Some(&commit), logs);
    // A member whose turn comes first is refused once, and only for `main`.
    let logs = logs();
    assert!(logs.matches("refused the push").count() <= 4, "{logs}");
    assert!(!logs.contains("refs/quorum/"), "{logs}");
}

#[test]
fn sync_completes_a_push_of_which_a_forge_took_half() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let alice = &team.seats[0];
    alice
        .at(team.server.clone())
        .ok(&["install", "--server", "--forge", "forgejo"]);
    team.world.script(
        "server.git/hooks/pre-receive",
        "exec hooks/pre-receive.d/git-quorum",
    );
    alice.propose("one");
    let list = ["for-each-ref", "--format=%(refname)", "refs/quorum"];
    let whole = team.world.git(&team.server, &list);
    for name in whole.lines() {
        team.world.git(&team.server, &["update-ref", "-d", name]);
        alice.run(&["sync"]);
        assert_eq!(team.world.git(&team.server, &list), whole, "without {name}");
    }
}
