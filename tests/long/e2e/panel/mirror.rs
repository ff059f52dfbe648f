//! The long stories that go with `tests/program/e2e/panel/mirror.rs`.

use std::path::PathBuf;

use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::panel::{Panel, read};
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::world::{Seat, World, id};

/// A panel with a mirror. Ann acts as its owner.
struct Mirrored {
    panel: Panel,
    forge: PathBuf,
}

impl Mirrored {
    /// `settings` are more lines for `[mirror]`. The forge is empty.
    fn new(settings: &str) -> Self {
        // A member has the same key in every world.
        let keys = World::new();
        let member = format!("--member=forge={}.pub,vote=no", keys.key("forge").display());
        let check = "--check=test ! -e broken";
        let rules = [check, "--history=linear", "--objections", &member];
        let panel = Panel::under(&rules, "", &[]);
        panel.world.key("forge");
        let forge = panel.world.server("forge.git");
        let table = format!(
            "[mirror]\nurl = {forge:?}\nmember = 'forge'\nkey = 'keys/forge'\n\
             poll_interval = 1\npush_interval = 1\n{settings}\n"
        );
        std::fs::write(panel.file(), read(panel.file().into()) + &table).unwrap();
        Self { panel, forge }
    }

    fn serve(&self) -> Watching {
        let mut notes = std::fs::File::options();
        let notes = notes.create(true).append(true);
        let mut command = self.panel.serve_command();
        command.stderr(notes.open(self.panel.world.path("notes")).unwrap());
        Watching(command.args(["--unconfined", "--jobs=3"]).spawn().unwrap())
    }

    fn on_forge(&self, args: &[&str]) -> String {
        self.panel.world.git(&self.forge, args)
    }

    fn pushes(&self) -> usize {
        self.panel.world.accepted(&self.forge)
    }

    /// Returns a clone of the forge that knows nothing of the ledger.
    fn bot(&self) -> Seat {
        self.panel.world.seat("bot", self.forge.to_str().unwrap())
    }

    fn state(&self) -> Value {
        let text = read(self.panel.world.path("panel.d/mirror.json"));
        serde_json::from_str(&text).unwrap_or_default()
    }

    fn until(&self, state: &str) -> Value {
        let mut found = Value::Null;
        self.panel.wait(|| {
            found = self.state();
            found["state"] == state
        });
        found
    }

    /// Waits until the forge has what has landed, and that includes this file.
    fn has(&self, file: &str) {
        self.panel.wait(|| {
            let state = self.state();
            state["state"] == "current"
                && state["landed"] == self.on_forge(&["rev-parse", "main"])
                && !self.on_forge(&["ls-tree", "main", file]).is_empty()
        });
    }

    fn land(&self, file: &str, text: &str) {
        self.panel.lands(&self.panel.propose(file, text));
    }

    /// Runs a shell command in the owner's clone, and returns whether it succeeds.
    fn shell(&self, line: &str) -> bool {
        let (world, ann) = (&self.panel.world, &self.panel.ann);
        let mut shell = world.command("sh", &ann.dir);
        shell.env("PATH", world.path_with_program());
        shell.env("GIT_QUORUM_STATE", &ann.state);
        shell.args(["-c", line]).output().unwrap().status.success()
    }

    /// Runs the last command that the panel has printed for the owner.
    fn obey(&self) -> bool {
        let mut command = None;
        self.panel.wait(|| {
            let notes = read(self.panel.world.path("notes"));
            let last = notes.rsplit("In the owner's clone").next().unwrap();
            let line = last.lines().next().unwrap_or_default();
            let start = line.find("git quorum sync &&");
            command = start.map(|start| line[start..].to_owned());
            command.is_some()
        });
        self.clear_notes();
        self.shell(&command.unwrap())
    }

    fn clear_notes(&self) {
        std::fs::write(self.panel.world.path("notes"), "").unwrap();
    }
}

/// Commits a file on the forge's main, and returns the commit.
fn push_foreign(bot: &Seat, file: &str, text: &str) -> String {
    bot.git(&["pull", "-q", "--ff-only"]);
    let commit = bot.commit(file, text);
    bot.git(&["push", "-q", "origin", "HEAD:main"]);
    commit
}

#[test]
fn an_empty_forge_gets_the_branch_and_then_one_push_for_one_change() {
    let mirrored = Mirrored::new("");
    let _serving = mirrored.serve();
    mirrored.has("readme");
    mirrored.land("code", "fine");
    mirrored.has("code");
    assert_eq!(mirrored.pushes(), 2);
    let refs = mirrored.on_forge(&["for-each-ref", "--format=%(refname)"]);
    assert_eq!(refs, "refs/heads/main");
}

#[test]
fn a_published_ledger_verifies_and_has_no_rejected_commit() {
    let mirrored = Mirrored::new("publish_ledger = true");
    let panel = &mirrored.panel;
    mirrored.on_forge(&["config", "receive.advertiseAtomic", "false"]);
    let rejected = panel.propose("secret", "bug for rev-a");
    let secret = panel.ann.git(&["rev-parse", "HEAD"]);
    // One of two changes for one slot lands as another commit.
    let changes = ["one", "two"].map(|name| panel.propose(name, "fine"));
    let _serving = mirrored.serve();
    panel.is_rejected(&rejected);
    for change in changes {
        panel.lands(&change);
    }
    mirrored.has("one");
    mirrored.has("two");
    let lanes = |git_dir: &str| {
        let args = [
            "for-each-ref",
            "refs/quorum/*/lane/*",
            "refs/quorum/*/genesis",
        ];
        panel.world.git(&panel.world.path(git_dir), &args)
    };
    panel.wait(|| lanes("forge.git") == lanes("server.git"));

    let objects = mirrored.on_forge(&["cat-file", "--batch-all-objects", "--batch-check"]);
    assert!(!objects.contains(&secret));
    let ledger = panel.ann.git(&["config", "quorum.ledger"]);
    let verified = mirrored
        .bot()
        .ok(&["verify", "--backed", "--genesis", &ledger]);
    let decisions = verified["decisions"]["shown"].as_array().unwrap();
    assert!(decisions.iter().all(|it| it["unchecked"].is_null()));
}

#[test]
fn a_silent_forge_delays_no_landing_and_no_stop() {
    let mirrored = Mirrored::new("");
    let panel = &mirrored.panel;
    let hold = "touch entered; while [ -e entered ]; do sleep 0.2; done";
    panel.world.script("forge.git/hooks/pre-receive", hold);
    let mut serving = mirrored.serve();
    panel.wait(|| mirrored.forge.join("entered").exists());
    mirrored.land("code", "fine");
    assert!(mirrored.shell(&format!("kill {}", serving.0.id())));
    assert_eq!(serving.0.wait().unwrap().code(), Some(0));
    assert_eq!(mirrored.pushes(), 0);

    std::fs::remove_file(mirrored.forge.join("hooks/pre-receive")).unwrap();
    let away = panel.world.path("away.git");
    std::fs::rename(&mirrored.forge, &away).unwrap();
    let _serving = mirrored.serve();
    mirrored.until("unreachable");
    mirrored.land("more", "fine");
    std::fs::rename(&away, &mirrored.forge).unwrap();
    mirrored.has("more");
    assert_eq!(mirrored.pushes(), 1);
}

#[test]
fn a_refusal_shows_the_words_of_the_forge_once_and_is_tried_again() {
    let mirrored = Mirrored::new("");
    let panel = &mirrored.panel;
    let refuse = r"echo >>tries; printf 'a secret \033[2Jwas found, request %s\n' $$; exit 1";
    panel.world.script("forge.git/hooks/pre-receive", refuse);
    let _serving = mirrored.serve();
    let words = mirrored.until("refused")["words"].take();
    let words = words.as_str().unwrap();
    assert!(words.contains("was found") && !words.contains('\x1b'));
    panel.wait(|| read(mirrored.forge.join("tries")).len() > 1);
    assert_eq!(panel.events("unmirrored").len(), 1);
    std::fs::remove_file(mirrored.forge.join("hooks/pre-receive")).unwrap();
    assert!(mirrored.obey());
    mirrored.has("readme");
}

#[test]
fn foreign_commits_enter_by_one_merge_each_despite_a_rival_and_a_crash() {
    let mirrored = Mirrored::new("");
    let panel = &mirrored.panel;
    let hold = r#"case $prompt in *"+from the bot"*)
        touch "$HOME/reading"; while [ ! -e "$HOME/go" ]; do sleep 0.2; done
    esac"#;
    panel.before("rev-a", hold);
    let serving = mirrored.serve();
    mirrored.has("readme");
    let bot = mirrored.bot();
    let first = push_foreign(&bot, "first", "from the bot");
    let merge = mirrored.until("merging")["change"].take();
    panel.wait(|| panel.home("rev-a").join("reading").exists());
    assert_eq!(panel.events("diverged")[0]["change_id"], merge);

    let second = push_foreign(&bot, "second", "later");
    drop(serving);
    let _serving = mirrored.serve();
    mirrored.land("own", "fine");
    panel.wait(|| mirrored.state()["forge"] == second);
    assert_eq!(mirrored.state()["change"], merge);
    std::fs::write(panel.home("rev-a").join("go"), "").unwrap();
    mirrored.has("own");

    panel.lands(merge.as_str().unwrap());
    let own_line = mirrored.on_forge(&["rev-list", "--first-parent", "main"]);
    let all = mirrored.on_forge(&["rev-list", "main"]);
    for commit in [first, second] {
        assert!(all.contains(&commit) && !own_line.contains(&commit));
    }
    let mut proposed = panel.events("proposed");
    proposed.retain(|event| event["member"] == "forge" && event["reason"] == "");
    assert_eq!(proposed.len(), 2, "{proposed:?}");
    panel.ann.sync();
    panel.ann.verify();
}

#[test]
fn a_rejected_merge_ends_by_a_fix_on_the_forge_or_by_the_owners_command() {
    let mirrored = Mirrored::new("");
    let panel = &mirrored.panel;
    let _serving = mirrored.serve();
    mirrored.has("readme");
    let bot = mirrored.bot();
    push_foreign(&bot, "code", "bug for rev-a");
    mirrored.until("merge-rejected");
    push_foreign(&bot, "code", "fine");
    mirrored.has("code");
    mirrored.clear_notes();

    let broken = push_foreign(&bot, "broken", "fails the tests");
    let merge = mirrored.until("merge-rejected")["change"].take();
    assert!(mirrored.obey());
    mirrored.has("code");
    assert_eq!(mirrored.on_forge(&["rev-parse", "main^2"]), broken);
    assert_eq!(mirrored.on_forge(&["ls-tree", "main", "broken"]), "");
    panel.until(merge.as_str().unwrap(), |it| it["state"] == "withdrawn");
}

#[test]
fn a_push_to_the_forge_stays_in_the_audit_after_it_is_taken_back() {
    let mirrored = Mirrored::new("");
    let _serving = mirrored.serve();
    mirrored.has("readme");
    let bot = mirrored.bot();
    push_foreign(&bot, "code", "bug for rev-a");
    mirrored.until("merge-rejected");
    bot.git(&["push", "-qf", "origin", "HEAD~:main"]);
    mirrored.has("readme");
    let ann = &mirrored.panel.ann;
    ann.sync();
    assert_eq!(ann.ok(&["verify"])["findings"][0]["kind"], "forge-push");
}

#[test]
fn the_owner_merges_by_hand_what_is_unrelated_or_conflicts() {
    let mirrored = Mirrored::new("");
    let bot = mirrored.bot();
    bot.commit("licence", "made by the forge");
    bot.git(&["push", "-q", "origin", "HEAD:main"]);
    let serving = mirrored.serve();
    mirrored.until("unrelated");
    assert!(mirrored.obey());
    mirrored.has("readme");

    drop(serving);
    let change = mirrored.panel.propose("code", "ours");
    let paused = read(mirrored.panel.file().into()) + "paused = true\n";
    std::fs::write(mirrored.panel.file(), &paused).unwrap();
    let serving = mirrored.serve();
    mirrored.panel.lands(&change);
    mirrored.until("paused");
    push_foreign(&bot, "code", "theirs");
    drop(serving);
    std::fs::write(mirrored.panel.file(), paused.replace("paused = true", "")).unwrap();
    mirrored.clear_notes();
    let _serving = mirrored.serve();
    assert_eq!(mirrored.until("conflict")["paths"][0], "code");
    assert!(!mirrored.obey(), "the merge stops at the conflict");
    let resolve = "echo both >code && git commit -qam Merge";
    assert!(mirrored.shell(&format!(
        "{resolve} && git quorum propose --keep-commits -m Merge"
    )));
    mirrored.has("code");
    assert_eq!(mirrored.on_forge(&["show", "main:code"]), "both");
}

#[test]
fn only_the_owner_restores_a_branch_that_was_reset_rewritten_or_deleted() {
    let mirrored = Mirrored::new("");
    let _serving = mirrored.serve();
    mirrored.land("code", "fine");
    mirrored.has("code");
    let other = mirrored.on_forge(&["commit-tree", "-p", "main~", "-m", "Other", "main^{tree}"]);
    for (damage, state) in [
        (["refs/heads/main", "main~"], "rewritten"),
        (["refs/heads/main", &other], "rewritten"),
        (["-d", "refs/heads/main"], "deleted"),
    ] {
        mirrored.on_forge(&[&["update-ref"], &damage[..]].concat());
        mirrored.until(state);
        assert!(mirrored.obey(), "{damage:?}");
        mirrored.has("code");
    }
}

#[test]
fn what_a_decision_removed_is_not_merged_again_and_a_bypass_is_not_published() {
    let mirrored = Mirrored::new("");
    let panel = &mirrored.panel;
    let _serving = mirrored.serve();
    mirrored.land("code", "fine");
    mirrored.has("code");
    let propose = ["propose", "HEAD~", "--rewrite", "-m", "Remove"];
    let rewrite = id(&panel.ann.ok(&propose));
    panel.needs_person(&rewrite);
    for reviewer in testutils::fixtures::panel::REVIEWERS {
        let key = panel.world.key(reviewer);
        let signer = ["--as", reviewer, "--key", key.to_str().unwrap()];
        panel
            .clone
            .ok(&[&["approve", &rewrite, "-m", "Yes"], &signer[..]].concat());
    }
    mirrored.until("rewrite-decided");
    assert!(mirrored.obey());
    mirrored.has("readme");

    let before = mirrored.on_forge(&["rev-parse", "main"]);
    panel.ann.commit("undecided", "fine");
    let push = ["push", "-q", "--no-verify", "origin", "HEAD:main"];
    panel.ann.git(&push);
    mirrored.until("undecided");
    assert_eq!(mirrored.on_forge(&["rev-parse", "main"]), before);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn no_job_may_read_the_login_of_the_mirror() {
    let mirrored = Mirrored::new("ssh_key = 'login/key'");
    let panel = &mirrored.panel;
    std::fs::create_dir(panel.world.path("login")).unwrap();
    std::fs::write(panel.world.path("login/key"), "").unwrap();
    let settings = read(panel.file().into());
    let settings = settings.replace("[testers.ci-1]", "[testers.ci-1]\nread = ['login']");
    std::fs::write(panel.file(), settings).unwrap();
    let notes = std::fs::File::create(panel.world.path("notes")).unwrap();
    let mut serving = Watching(panel.serve_command().stderr(notes).spawn().unwrap());
    panel.wait(|| serving.0.try_wait().unwrap().is_some() || !panel.events("started").is_empty());
    let notes = read(panel.world.path("notes"));
    assert!(notes.contains("login/key"), "{notes}");
}

#[test]
fn after_start_origin_gets_no_ledger_and_nothing_undecided() {
    let solo = Solo::new();
    let (app, on_forge) = (&solo.app, |args: &[&str]| solo.world.git(&solo.forge, args));
    solo.write("code", "fine");
    let refused = app.try_git(&["push", "origin", "HEAD:main"]);
    assert!(refused.text.contains("also on the forge"), "{refused:?}");
    app.ok(&["propose", "-m", "Add"]);
    solo.wait(|| solo.has("code") && on_forge(&["rev-parse", "main"]) == solo.main());
    for command in [
        "sync", "land", "doctor", "next", "verify", "install", "join",
    ] {
        app.run(&[command]);
    }
    app.git(&["push", "-q", "origin", "HEAD:refs/heads/topic"]);
    let refs = on_forge(&["for-each-ref", "--format=%(refname)"]);
    assert_eq!(refs, "refs/heads/main\nrefs/heads/topic");
}

/// Starts a panel after a setting has sent pushes to a fork. Returns the output of `start`.
fn mirrors_to_the_fork(settings: &[(&str, &str)]) -> String {
    let solo = Solo::unstarted();
    let (app, fork) = (&solo.app, solo.world.server("fork.git"));
    let main_of = |forge| solo.world.git(forge, &["for-each-ref", "refs/heads/main"]);
    let before = main_of(&solo.forge);
    let with_paths = |text: &str| {
        let text = text.replace("FORK", fork.to_str().unwrap());
        text.replace("HUB", solo.forge.to_str().unwrap())
    };
    for (key, value) in settings {
        app.git(&["config", "--add", &with_paths(key), &with_paths(value)]);
    }
    let started = app.run(&solo.start_args(&PANEL[..1]));
    solo.wait(|| main_of(&fork).contains(&solo.main()));
    assert_eq!(main_of(&solo.forge), before, "{settings:?}");
    solo.write("code", "fine");
    let refused = app.try_git(&["push", fork.to_str().unwrap(), "HEAD:main"]);
    assert!(refused.text.contains("is protected"), "{refused:?}");
    started.out + &started.err
}

#[test]
fn the_mirror_pushes_where_git_push_does() {
    let fork = ("remote.fork.url", "FORK");
    for settings in [
        &[("remote.origin.pushurl", "FORK")][..],
        &[("url.FORK.pushInsteadOf", "HUB")],
        &[fork, ("remote.pushDefault", "fork")],
        &[
            fork,
            ("remote.pushDefault", "origin"),
            ("branch.main.pushRemote", "fork"),
        ],
    ] {
        let output = mirrors_to_the_fork(settings);
        assert!(!output.contains("pushes only to"), "{output}");
    }
    let both = ["FORK", "HUB"].map(|url| ("remote.origin.pushurl", url));
    let output = mirrors_to_the_fork(&both);
    assert!(output.contains("app.git. Update those"), "{output}");
}

/// Returns a repository in which the file `secret` has landed, and was then removed from the forge.
fn after_a_leak() -> Solo {
    let solo = Solo::unstarted();
    solo.start(&PANEL[..1]);
    solo.lands("secret");
    solo.wait(|| state_of(&solo)["mirrored"] == solo.main());
    solo.app.ok(&["stop"]);
    let reset = ["update-ref", "refs/heads/main", "main~"];
    solo.world.git(&solo.forge, &reset);
    solo
}

fn state_of(solo: &Solo) -> Value {
    serde_json::from_str(&read(solo.panel().join("mirror.json"))).unwrap_or_default()
}

fn forge_has(solo: &Solo, file: &str) -> bool {
    let listed = solo.world.git(&solo.forge, &["ls-tree", "main", file]);
    !listed.is_empty()
}

/// Waits until the mirror has visited the forge after a start, and asserts that it has paused.
fn assert_paused(solo: &Solo, state: &str) {
    solo.wait(|| state_of(solo)["state"] == state || forge_has(solo, "secret"));
    assert!(!forge_has(solo, "secret"));
}

/// Runs one of the commands that `next` shows for the mirror.
fn choose(solo: &Solo, choice: usize) {
    let needs = solo.app.ok(&["next"])["for_owner"]["shown"].take();
    let mut needs = needs.as_array().unwrap().iter();
    let need = needs.find(|it| it["kind"] == "mirror").unwrap();
    let mut shell = solo.world.command("sh", &solo.app.dir);
    shell.env("PATH", solo.world.path_with_program());
    shell.args(["-c", need["commands"][choice].as_str().unwrap()]);
    let output = shell.output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn a_removed_commit_stays_removed_through_new_settings_and_keys_until_main_is_rewritten() {
    let solo = after_a_leak();
    solo.start(&["--no-mirror"]);
    solo.start(&["--mirror"]);
    assert_paused(&solo, "rewritten");
    solo.start(&["--again"]);
    solo.lands("later");
    solo.wait(|| state_of(&solo)["landed"] == solo.main());
    assert_paused(&solo, "rewritten");

    choose(&solo, 1);
    let open = solo.app.ok(&["status"])["proposals"]["shown"].take();
    let approve = ["approve", open[0]["id"].as_str().unwrap(), "--override"];
    let owner = ["-m", "Yes", "--as", "owner", "--key", &solo.owner_key];
    solo.app.ok(&[&approve[..], &owner].concat());
    solo.wait(|| !solo.has("secret"));
    solo.lands("last");
    solo.wait(|| forge_has(&solo, "last"));
    assert!(!forge_has(&solo, "secret"));
}

#[test]
fn without_its_memory_the_mirror_waits_until_the_owner_pushes() {
    let solo = after_a_leak();
    let file = solo.panel().join("mirror.json");
    std::fs::write(&file, "").unwrap();
    solo.app.ok(&["start"]);
    assert_paused(&solo, "forgotten");
    solo.app.ok(&["stop"]);
    std::fs::remove_file(&file).unwrap();
    solo.app.ok(&["start"]);
    assert_paused(&solo, "forgotten");

    choose(&solo, 0);
    solo.lands("later");
    solo.wait(|| forge_has(&solo, "later"));
}

#[test]
fn a_foreign_commit_that_is_removed_after_its_merge_stays_removed() {
    let mirrored = Mirrored::new("");
    let panel = &mirrored.panel;
    let _serving = mirrored.serve();
    mirrored.has("readme");
    let refuse = r#"read old new name; [ -z "$(git ls-tree $old secret)" ]"#;
    panel.world.script("forge.git/hooks/pre-receive", refuse);
    push_foreign(&mirrored.bot(), "secret", "from the bot");
    mirrored.until("refused");
    mirrored.on_forge(&["update-ref", "refs/heads/main", "main~"]);
    mirrored.until("rewritten");
    assert_eq!(mirrored.on_forge(&["ls-tree", "main", "secret"]), "");
}
