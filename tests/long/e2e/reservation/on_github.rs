//! The mock of GitHub, which checks each call and answer against GitHub's description of its API.

use serde_json::{Value, json};
use testutils::fixtures::requests::mock_forge::{Fault, MockForge};
use testutils::fixtures::team::soon;
use testutils::world::{Run, World, id};

use super::Laptop;

const RESERVE: &str = "git quorum team reserve --yes";
const UNDO: &str = "git quorum team reserve --undo --yes";

struct Stage {
    laptop: Laptop,
    forge: MockForge,
}

impl Stage {
    /// She is logged in with `gh`, and has no team yet.
    fn new() -> Self {
        let forge = MockForge::like_github();
        let project = forge.project();
        let world = World::new();
        std::fs::create_dir(world.path("programs")).unwrap();
        world.script("programs/ssh", &forge.ssh_script(&world.path("blocked")));
        world.script(
            "programs/gh",
            &format!("cat {}", world.path("token").display()),
        );
        let path = format!(
            "{}:{}",
            world.path("programs").display(),
            world.path_with_program()
        );
        let seat = world.seat("app", &project.clone_url(&project.owner));
        let laptop = Laptop::new(seat.with("PATH", &path), &forge.user("ann").token);
        Self { laptop, forge }
    }

    /// The watcher has landed the first change, and has been stopped.
    fn with_team() -> Self {
        let stage = Self::new();
        stage.laptop.new_team("");
        stage.laptop.await_file("AGENTS.md");
        stage.laptop.0.works("git quorum stop");
        stage
    }

    /// Returns the names of the rulesets, and the number of deploy keys.
    fn settings(&self) -> (Vec<Value>, usize) {
        self.forge.with_settings(|settings| {
            let names = settings.rulesets.values().map(|rule| rule["name"].clone());
            (names.collect(), settings.keys.len())
        })
    }

    /// Runs a command, and also returns how many calls it has made.
    fn run_with(&self, fault: Option<Fault>, command: &str) -> (Run, usize) {
        self.forge
            .with_settings(|settings| settings.replace_fault(fault));
        let run = self.laptop.0.sh(command);
        (
            run,
            self.forge
                .with_settings(|settings| settings.replace_fault(None)),
        )
    }

    fn assert_is_as_before(&self, context: &str) {
        assert_eq!(self.settings(), (Vec::new(), 0), "{context}");
        assert_eq!(
            self.forge.project().tip("git-quorum-proof"),
            None,
            "{context}"
        );
    }
}

#[test]
fn team_new_reserves_branches_and_tags_and_doctor_notices_what_is_lost() {
    let stage = Stage::new();
    let her = &stage.laptop.0;
    let told = stage
        .laptop
        .new_team("--reserve --protect main --protect 'refs/tags/v*'");
    assert!(told.contains("origin refuses each push"), "{told}");
    stage.laptop.await_file("AGENTS.md");
    assert!(!stage.laptop.can_bypass("main"));
    let tagged = her.sh("git push --no-verify origin main:refs/tags/v0");
    assert!(tagged.err.contains("GH013"), "{}", tagged.err);
    let report = her.works("git quorum doctor");
    assert!(report.contains("ok: the forge refuses"), "{report}");
    assert!(!report.contains("has no gate"), "{report}");
    stage.laptop.assert_token_is_not_kept();

    // GitHub deletes a key with the token that made it, and an agent can turn a rule off.
    stage.forge.with_settings(|settings| {
        settings.keys.clear();
        for rule in settings.rulesets.values_mut() {
            rule["enforcement"] = json!("disabled");
        }
    });
    let doctor = her.sh("git quorum doctor");
    assert_eq!(doctor.code, 7);
    for words in [
        "has not refused",
        "cannot log in",
        "have changed",
        "team reserve",
    ] {
        assert!(doctor.out.contains(words), "{words}: {}", doctor.out);
    }
    her.works(RESERVE);
    her.works("git quorum doctor");
    let tag = id(&her.ok(&["propose", "main", "--onto", "refs/tags/v1"]));
    her.ok(&["approve", &tag, "--as", "ann"]);
    soon(
        || !her.git(&["ls-remote", "origin", "refs/tags/v1"]).is_empty(),
        || her.works("git quorum status"),
    );

    let left = her.works("rm ../token && git quorum uninstall --all --yes");
    assert!(left.contains("To push again, open"), "{left}");
}

#[test]
fn people_and_a_box_reserve_in_the_clone_of_the_box() {
    let stage = Stage::new();
    let her = &stage.laptop.0;
    her.works(
        "git quorum team new box --approver ann --author coder --approvals 1 --no-passphrase",
    );
    let lander = her.at(her.world.path("app-box"));
    lander.works(RESERVE);
    assert!(!stage.laptop.can_bypass("main"));
    let coder = her.at(her.world.path("app-coder"));
    let commit = coder.commit("one", "one");
    let change = id(&coder.ok(&["propose"]));
    her.ok(&["approve", &change, "--as", "ann"]);
    soon(
        || {
            lander.sh("git quorum team watch --once");
            stage.forge.project().tip("main").as_ref() == Some(&commit)
        },
        || her.works("git quorum status"),
    );
}

#[test]
fn each_obstacle_is_named_with_the_way_on_and_changes_nothing() {
    let stage = Stage::with_team();
    let her = &stage.laptop.0;
    let expect = |fault, command: &str, words: &str| {
        let (run, _) = stage.run_with(fault, command);
        assert!(
            run.code != 0 && run.err.contains(words),
            "{words}: {}",
            run.err
        );
        stage.assert_is_as_before(words);
    };
    let rules = "repos/get-repo-rulesets";
    let keys = "repos/create-deploy-key";
    let upgrade = "Upgrade to GitHub Pro or make this repository public to enable this feature.";
    for (operation, status, message, words) in [
        (rules, 403, upgrade, "a plan with rulesets"),
        (
            keys,
            422,
            "Deploy keys are disabled for this repository",
            "allow deploy keys",
        ),
        (
            keys,
            403,
            "Resource not accessible by personal access token",
            "Administration",
        ),
        (keys, 502, "Bad Gateway", "once the forge works"),
    ] {
        expect(
            Some(Fault::Forbids(operation, status, message)),
            RESERVE,
            words,
        );
    }
    std::fs::write(her.world.path("other"), stage.forge.user("ben").token).unwrap();
    expect(
        None,
        &format!("{RESERVE} --token-file ../other"),
        "no administrator",
    );
    expect(
        None,
        &format!("{RESERVE} --ssh-address ext::sh"),
        "needs SSH",
    );
    expect(
        None,
        &format!("touch ../blocked && {RESERVE}"),
        "ssh.github.com:443",
    );

    let hers = json!({"id": 7, "name": "Reviews", "rules": [], "bypass_actors": []});
    stage
        .forge
        .with_settings(|settings| settings.rulesets.insert(7, hers));
    stage.forge.set_github_rules(vec![
        json!({"type": "required_signatures", "ruleset_id": 7}),
    ]);
    let refused = her.sh(RESERVE).err;
    assert!(
        refused.contains("\"Reviews\" has required_signatures"),
        "{refused}"
    );
    assert_eq!(stage.settings(), (vec![json!("Reviews")], 0));
}

#[test]
fn a_failed_call_leaves_the_forge_as_it_was() {
    let stage = Stage::with_team();
    let (_, calls) = stage.run_with(None, RESERVE);
    stage.laptop.0.works(UNDO);
    for call in 0..calls {
        let (run, _) = stage.run_with(Some(Fault::Refuses(call)), RESERVE);
        assert_ne!(run.code, 0, "call {call}");
        stage.assert_is_as_before(&format!("call {call}: {}", run.err));
    }
}

#[test]
fn after_a_kill_at_any_call_she_is_told_the_way_back_and_the_next_run_finishes() {
    let stage = Stage::with_team();
    let her = &stage.laptop.0;
    let (_, making) = stage.run_with(None, RESERVE);
    let whole = stage.settings();
    let (_, ending) = stage.run_with(None, UNDO);
    for call in 0..making {
        let (run, _) = stage.run_with(Some(Fault::FallsSilent(call)), RESERVE);
        let is_locked_out = stage
            .settings()
            .0
            .contains(&json!("git-quorum refs/heads/main"));
        assert!(
            !is_locked_out || run.err.contains("To push again"),
            "{}",
            run.err
        );
        her.works(RESERVE);
        assert_eq!(stage.settings(), whole, "call {call}");
        let (run, _) = stage.run_with(Some(Fault::FallsSilent(call % ending)), UNDO);
        assert!(run.err.contains("To push again"), "{}", run.err);
        her.works(UNDO);
        stage.assert_is_as_before(&format!("call {call}"));
    }
}
