//! An author's turn reaches its agent. Scripts stand in for the programs, and `tests/presets/turns.py`
//! runs the real ones.

use std::fs::{self, File};
use std::process::{Child, Command, Stdio};

use serde_json::Value;
use testutils::fixtures::team::{app, soon};
use testutils::world::Seat;

use super::{OneClone, WAIT, offer, printed};

const RESUME: &str = "--resume 'codex=resumed {conversation} {message}'";

/// A team whose watcher finds the stand-ins. Each of them adds its arguments to a file of its name.
struct Office {
    team: OneClone,
    her: Seat,
}

impl Drop for Office {
    fn drop(&mut self) {
        self.her.sh("git quorum stop");
    }
}

impl Office {
    /// `resumed` is what her command does in the worktree.
    fn new(options: &str, resumed: &str) -> Self {
        let team = OneClone::new();
        let world = &team.her.world;
        let top = world.path("").display().to_string();
        fs::create_dir_all(world.path("programs")).unwrap();
        world.script("programs/codex", &format!(r#"echo "$*" >>{top}/codex"#));
        world.script("programs/claude", &format!("cat {top}/open-in-claude"));
        world.script(
            "programs/resumed",
            &format!("echo \"$PWD $*\" >>{top}/resumed\n{resumed}"),
        );
        let her = team.her.with(
            "PATH",
            &format!("{top}/programs:{}", world.path_with_program()),
        );
        her.works(&format!("git quorum team watch --background {options}"));
        Self { team, her }
    }

    /// Adds the worktree of a Codex, whose conversation is named after its branch.
    fn codex(&self, branch: &str) -> Seat {
        self.team.agent(branch).with("CODEX_SESSION_ID", branch)
    }

    fn claude(&self, branch: &str) -> Seat {
        let agent = self
            .team
            .agent(branch)
            .with("CLAUDE_CODE_SESSION_ID", branch);
        agent.with("CLAUDE_CODE_SESSION_ATTENDED", "1")
    }

    /// Keeps a conversation of Codex open until the file is dropped.
    fn open_in_codex(&self, conversation: &str) -> File {
        let locks = self.her.world.path("home/.codex/thread-writer-locks");
        fs::create_dir_all(&locks).unwrap();
        let file = File::create(locks.join(format!("{conversation}.lock"))).unwrap();
        file.lock().unwrap();
        file
    }

    fn calls(&self, program: &str) -> Vec<String> {
        let text = fs::read_to_string(self.her.world.path(program)).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    fn reject(&self, change: &str) {
        self.team.ann(&["reject", change, "-m", "Not so."]);
    }

    fn her_list(&self) -> String {
        self.her.works("git quorum next --all --as ann")
    }

    fn until(&self, is_so: impl FnMut() -> bool) {
        soon(is_so, || {
            self.her
                .works("cat ~/.local/share/git-quorum/watchers/*/watch.log")
                + &self.her_list()
        });
    }

    fn until_her_list_has(&self, words: &str) {
        self.until(|| self.her_list().contains(words));
    }
}

fn sentence(change: &str) -> String {
    let id = &change[..12];
    format!("Your change {id} needs you. Run `git quorum next {id}`, and do what it says.")
}

/// Starts our hook for a conversation, as a Claude Code with this process id would.
fn start_hook(agent: &Seat, conversation: &str, program: u32) -> Child {
    let mut command = agent.world.command(testutils::program(), &agent.dir);
    command
        .args(["hook", "claude", &program.to_string()])
        .env("CLAUDE_CODE_SESSION_ID", conversation)
        .env("CLAUDE_CODE_SESSION_ATTENDED", "1");
    command.stdout(Stdio::piped()).spawn().unwrap()
}

fn output_of(mut hook: Child) -> String {
    soon(
        || hook.try_wait().unwrap().is_some(),
        || "the hook still waits".to_owned(),
    );
    let output = hook.wait_with_output().unwrap();
    assert!(output.status.success());
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

#[test]
fn an_open_conversation_is_told_once_of_each_turn() {
    let office = Office::new(RESUME, "");
    let _open = office.open_in_codex("topic");
    let agent = office.codex("topic");
    let change = offer(&agent, "file", "first");
    let told = format!("queue --thread topic --message {}", sentence(&change));

    office.team.ann(&["comment", &change, "-m", "Why $(this)?"]);
    office.until(|| office.calls("codex").len() == 1);
    let task = office
        .team
        .agent("other")
        .works(&format!("git quorum next {change}"));
    assert!(task.contains("Why $(this)?"), "{task}");
    assert!(
        task.contains(&format!("cd {}, and there", agent.dir.display())),
        "{task}"
    );

    office.reject(&change);
    office.until_her_list_has("its agent was told");
    let status = office.her.ok(&["status", &change]).to_string();
    assert!(status.contains(r#""agent":"told""#), "{status}");
    office.her.works("git quorum team watch --background");
    office
        .team
        .ann(&["reject", &change, "--close", "-m", "No."]);
    office.until(|| {
        agent
            .sh("ls $(git rev-parse --git-dir)/quorum/agents/*")
            .code
            != 0
    });
    assert_eq!(office.calls("codex"), [told.as_str(); 3]);
    assert_eq!(office.calls("resumed"), [""; 0]);
}

#[test]
fn an_agent_whose_wait_has_shown_the_turn_is_not_told_again() {
    let office = Office::new("", "");
    let _open = office.open_in_codex("topic");
    let agent = office.codex("topic");
    agent.commit("broken", "");
    let waited = agent.run(&["propose", "--wait"]);
    assert_eq!(waited.code, 6, "{waited:?}");
    office.until_her_list_has("its agent was told");
    assert_eq!(office.calls("codex"), [""; 0]);
}

#[test]
fn without_her_command_the_turn_of_an_ended_agent_is_hers_until_another_takes_it() {
    let office = Office::new("", "");
    let change = offer(&office.codex("topic"), "file", "first");
    office.reject(&change);
    office.until_her_list_has("no agent is listening: its conversation has ended");
    let task = office.team.ann(&["next"])["tasks"]["shown"][0].clone();
    assert_eq!(
        task["command"],
        format!("git quorum next {}", &change[..12])
    );

    let _open = office.open_in_codex("helper");
    let helper = office.her.with("CODEX_SESSION_ID", "helper");
    let shown = helper.works(task["command"].as_str().unwrap());
    assert!(shown.contains("Not so."), "{shown}");
    office.until_her_list_has("its agent was told");
}

#[test]
fn an_ended_agent_is_started_three_times_over_all_revisions() {
    let revise =
        "echo more >>broken && git commit -qam More && CODEX_SESSION_ID=$1 git quorum propose";
    let office = Office::new(RESUME, revise);
    let agent = office.codex("topic");
    let change = offer(&agent, "broken", "first");
    office.until_her_list_has("its agent was started three times already");
    let calls = office.calls("resumed");
    assert_eq!(calls.len(), 3);
    assert_eq!(
        calls[0],
        format!("{} topic {}", agent.dir.display(), sentence(&change))
    );
}

#[test]
fn a_command_that_revises_nothing_passes_the_turn_to_her() {
    let office = Office::new(
        RESUME,
        "until test -e ../go; do sleep 0.1; done; echo No quota; exit 3",
    );
    office.reject(&offer(&office.codex("topic"), "file", "first"));
    office.until_her_list_has("its agent was started again");
    office.her.works("touch ../go");
    office.until_her_list_has("has ended without a revision");
    assert_eq!(office.calls("resumed").len(), 1);
    let log = office
        .her
        .works("cat ~/.local/share/git-quorum/watchers/*/watch.log");
    assert!(log.contains("has failed: status 3. No quota"), "{log}");
}

#[test]
fn no_agent_is_started_among_files_that_steer_it_or_on_other_work() {
    let office = Office::new(RESUME, "");
    let cases = [
        (
            "committed",
            "echo obey >>AGENTS.md && git commit -qam Obey",
            "steers agents",
        ),
        (
            "untracked",
            "mkdir -p a/.codex && touch a/.codex/config.toml",
            "steers agents",
        ),
        (
            "ignored",
            "mkdir .claude && echo '*' >.claude/.gitignore",
            "steers agents",
        ),
        (
            "switched",
            "git switch -q --no-track -c next origin/main",
            "other work",
        ),
    ];
    for (branch, line, words) in cases {
        let agent = office.codex(branch);
        let change = offer(&agent, branch, "first");
        agent.works(line);
        office.reject(&change);
        office.until(|| {
            let list = office.her_list();
            list.lines()
                .any(|task| task.contains(&change[..12]) && task.contains(words))
        });
    }
    assert_eq!(office.calls("resumed"), [""; 0]);
}

#[test]
fn what_has_landed_since_keeps_no_agent_from_starting() {
    let office = Office::new(RESUME, "");
    let change = offer(&office.codex("topic"), "file", "first");
    let rules = offer(&office.team.agent("rules"), "CLAUDE.md", "New rules");
    office.team.ann(&["approve", &rules]);
    office.until(|| office.her.dir.join("CLAUDE.md").exists());
    office.reject(&change);
    office.until(|| office.calls("resumed").len() == 1);
}

#[test]
fn a_damaged_record_stops_nothing() {
    let office = Office::new(RESUME, "");
    let agent = office.codex("topic");
    let records = "$(git rev-parse --git-dir)/quorum/agents";
    let damaged = offer(&agent, "file", "first");
    agent.works(&format!(
        "echo 'codex:--yolo' >{records}/{damaged}; mkfifo {records}/{}",
        "0".repeat(64)
    ));
    office.reject(&damaged);
    let sound = offer(&office.codex("sound"), "other", "first");
    office.reject(&sound);
    office.until(|| !office.calls("resumed").is_empty());
    assert!(
        office
            .calls("resumed")
            .iter()
            .all(|call| call.contains(&sound[..12]))
    );
}

#[test]
fn the_hook_waits_only_for_an_open_change_of_its_own_conversation() {
    let office = Office::new("", "");
    let agent = office.claude("topic");
    let this = std::process::id();
    assert_eq!(output_of(start_hook(&agent, "topic", this)), "");

    let change = offer(&agent, "file", "first");
    assert_eq!(output_of(start_hook(&agent, "other", this)), "");
    let unattended = agent.with("CLAUDE_CODE_SESSION_ATTENDED", "0");
    assert_eq!(unattended.works("git quorum hook claude $PPID"), "");

    let mut program = Command::new("sleep").arg("600").spawn().unwrap();
    let orphan = start_hook(&agent, "topic", program.id());
    program.kill().unwrap();
    program.wait().unwrap();
    assert_eq!(output_of(orphan), "");

    // The program starts a hook after each turn, and only one of them may wake the agent.
    let hooks = [0, 1].map(|_| start_hook(&office.her, "topic", this));
    office.reject(&change);
    office.until_her_list_has("its agent was told");
    agent.ok(&["withdraw", &change]);
    assert_eq!(hooks.map(output_of).concat(), sentence(&change));
}

#[test]
fn no_agent_is_started_until_its_program_says_that_the_conversation_has_ended() {
    let office = Office::new(&RESUME.replace("codex", "claude"), "");
    let listed = office.her.world.path("open-in-claude");
    fs::write(&listed, r#"[{"sessionId": "busy"}]"#).unwrap();
    office.reject(&offer(&office.claude("busy"), "one", "first"));
    office.reject(&offer(&office.claude("ended"), "two", "first"));
    office.until_her_list_has("has ended without a revision");
    let calls = office.calls("resumed");
    assert!(
        calls.len() == 1 && calls[0].contains("/ended ended "),
        "{calls:?}"
    );
}

#[test]
fn a_wait_says_to_end_the_turn_only_on_evidence() {
    let office = Office::new("", "");
    let agent = office.claude("topic");
    offer(&agent, "file", "first");
    office.until_her_list_has("review");
    let unknown = printed(&agent.run(&WAIT));
    assert!(unknown.contains("next: tell your user"), "{unknown}");
    assert!(
        unknown.contains("propose --wait --timeout 3600"),
        "{unknown}"
    );

    // No process has this id, so the hook ends after it has left its mark.
    output_of(start_hook(&agent, "topic", i32::MAX.unsigned_abs()));
    let known = printed(&agent.run(&WAIT));
    assert!(known.contains("end your turn"), "{known}");
    office.her.works("git quorum stop");
    assert!(!printed(&agent.run(&WAIT)).contains("end your turn"));
}

#[test]
fn the_ledger_names_the_program_and_never_the_conversation() {
    let team = OneClone::new();
    // In her own working tree, no branch would be named without a program.
    let agent = team.her.with("CODEX_SESSION_ID", "private-id");
    agent.works("git switch -q --detach");
    let change = offer(&agent, "file", "first");
    team.land(&change, "file");
    let why = team.her.works(&format!("git quorum why {change}"));
    assert!(why.contains("agent (written with codex)"), "{why}");
    for command in [&["why", &change][..], &["audit"]] {
        assert!(
            team.her
                .ok(command)
                .to_string()
                .contains(r#""program":"codex""#)
        );
    }
    let objects = team
        .her
        .works("git cat-file --batch-all-objects --batch | grep -ac private-id || :");
    assert_eq!(objects.trim(), "0");
}

#[test]
fn the_hook_comes_and_goes_and_her_settings_keep_their_form() {
    let her = app();
    let file = her.dir.join(".claude/settings.local.json");
    let hers = "{\n\t\"z\": 1.50,\n\t\"hooks\": {\n\t\t\"Stop\": [\n\t\t\t{\"hooks\": [{\"command\": \"ring\"}]}\n\t\t]\n\t},\n";
    fs::create_dir(her.dir.join(".claude")).unwrap();
    fs::write(&file, format!("{hers}\t\"a\": []\n}}\n")).unwrap();
    let set_up = "git quorum team new --yes --no-passphrase --approver ann --check true";
    her.works(&format!("{set_up} && {set_up} && git quorum stop"));
    let settings: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    let groups = settings["hooks"]["Stop"].as_array().unwrap();
    assert_eq!(groups.len(), 2);
    assert_eq!(groups[1], settings["hooks"]["SessionStart"][0]);

    // Status 2 would wake the agent after each turn.
    let command = groups[1]["hooks"][0]["command"].as_str().unwrap();
    assert_eq!(
        her.with("CLAUDE_PROJECT_DIR", "/absent").sh(command).code,
        0
    );

    her.works("git quorum uninstall --all --yes");
    let left = fs::read_to_string(&file).unwrap();
    assert!(left.starts_with(hers), "{left}");
}

#[test]
fn a_wrong_command_is_refused_with_its_cause() {
    let team = OneClone::new();
    for (given, cause) in [
        (
            "claude -p {message}",
            "write claude=COMMAND or codex=COMMAND",
        ),
        ("codex=true", "needs the word {message}"),
        ("codex=absent {message}", "PATH has no program absent"),
        ("codex=sh resume.sh {message}", "/resume.sh does not exist"),
    ] {
        let run = team
            .her
            .run(&["team", "watch", "--background", "--resume", given]);
        assert!(run.code != 0 && run.err.contains(cause), "{run:?}");
    }
}
