//! A model reads each change after its tests, and before she does.

use std::fs;

use serde_json::Value;
use testutils::fixtures::solo::REVIEWER;
use testutils::fixtures::team::{app, has_instructions, has_landed, soon};
use testutils::world::Seat;

use super::{OneClone, offer, printed};

const NEW: &str =
    "git quorum team new --yes --no-passphrase --approver ann --check 'test ! -e broken'";

/// Her team, whose model `lint` objects to a line that begins with `bug`. Its watcher runs.
pub struct ModelTeam {
    pub(super) team: OneClone,
    pub her: Seat,
}

impl Drop for ModelTeam {
    fn drop(&mut self) {
        self.her.sh("git quorum stop");
    }
}

/// Returns a clone beside the script of a reviewer.
fn project() -> Seat {
    let her = app();
    her.world.script("review.sh", REVIEWER);
    // With a runner, the box tests unapproved code on any machine.
    her.git(&["config", "quorum.runner", "env"]);
    her
}

impl ModelTeam {
    pub fn new() -> Self {
        Self::after("--reviewer lint=../review.sh")
    }

    fn after(options: &str) -> Self {
        let her = project();
        her.works(&format!("{NEW} {options}"));
        soon(|| has_instructions(&her), String::new);
        let team = OneClone { her: her.clone() };
        Self { team, her }
    }

    /// A new agent proposes the file `code`.
    pub fn offer(&self, branch: &str, text: &str) -> (Seat, String) {
        let agent = self.team.agent(branch);
        let change = offer(&agent, "code", text);
        (agent, change)
    }

    fn in_home(&self, file: &str) -> std::path::PathBuf {
        let settings = self.her.git(&["config", "quorum.reviewers"]);
        std::path::Path::new(&settings)
            .with_file_name("homes/lint")
            .join(file)
    }

    /// Lets each further run of the model do this before it answers.
    pub fn before_answers(&self, script: &str) {
        fs::write(self.in_home("before"), script).unwrap();
    }

    /// Counts the runs of the model, without its trial.
    pub(super) fn runs(&self) -> usize {
        let runs = fs::read_to_string(self.in_home("runs")).unwrap();
        runs.lines().count() - 1
    }

    fn her_review(&self, change: &str) -> Option<Value> {
        let agenda = self.team.ann(&["next", "--all"]);
        let mut tasks = agenda["tasks"]["shown"].as_array()?.iter();
        tasks
            .find(|task| task["kind"] == "review" && task["change_id"] == change)
            .cloned()
    }

    /// Waits until a change is hers to read, and returns the reason of her task.
    pub fn comes_to_her(&self, change: &str) -> String {
        self.until(|| self.her_review(change).is_some());
        let task = self.her_review(change).unwrap();
        task["reason"].as_str().unwrap_or_default().to_owned()
    }

    pub(super) fn until(&self, is_so: impl FnMut() -> bool) {
        soon(is_so, || {
            self.her
                .works("git quorum status; cat ~/.local/share/git-quorum/watchers/*/watch.log")
        });
    }

    fn has_status(&self, change: &str, words: &str) {
        self.until(|| self.her.run(&["status", change]).out.contains(words));
    }

    fn lands(&self, change: &str) {
        self.team.ann(&["approve", change]);
        self.until(|| has_landed(&self.her, "code"));
    }

    fn has_model(&self) -> bool {
        let charter = self.her.run(&["charter", "show"]).out;
        charter.contains("role reads-first")
    }
}

#[test]
fn a_finding_goes_to_the_agent_and_she_gets_only_the_revision() {
    let office = ModelTeam::new();
    let (agent, first) = office.offer("task", "bug\n");
    let waited = agent.run(&["propose", "--wait"]);
    assert_eq!(waited.code, 6, "{waited:?}");
    assert!(printed(&waited).contains("It is a bug."), "{waited:?}");
    office.has_status(&first, "rejected by lint; waits for its author");
    assert_eq!(office.her_review(&first), None);

    office.before_answers("until [ -e \"$HOME/go\" ]; do sleep 0.1; done");
    let second = offer(&agent, "code", "fine\n");
    office.has_status(&second, "waits for lint to read it, and then for ann");
    assert_eq!(office.her_review(&second), None);
    fs::write(office.in_home("go"), "").unwrap();
    office.comes_to_her(&second);
    assert!(!has_landed(&office.her, "code"));

    office.her.works("git quorum team watch --background");
    office.lands(&second);
    assert_eq!(office.runs(), 2);
    let told = office
        .her
        .works("git quorum status --all 2>&1; git quorum verify");
    assert!(
        !told.contains("count") && !told.contains("exception"),
        "{told}"
    );
}

#[test]
fn a_change_that_fails_its_tests_costs_no_review() {
    let office = ModelTeam::new();
    let agent = office.team.agent("task");
    offer(&agent, "broken", "1\n");
    assert_eq!(agent.run(&["propose", "--wait"]).code, 6);
    assert_eq!(office.runs(), 0);
}

#[test]
fn a_dispute_goes_to_her_and_her_approval_is_enough() {
    let office = ModelTeam::new();
    let (agent, change) = office.offer("task", "bug\n");
    office.has_status(&change, "rejected by lint");
    agent.ok(&["comment", &change, "-m", "It is meant so."]);
    assert_eq!(agent.run(&["propose", "--wait"]).code, 9);
    assert!(office.comes_to_her(&change).contains("disputes"));
    office.lands(&change);
    // Her branch follows the server's, and `why` reads hers.
    office.until(|| office.her.sh("git cat-file -e HEAD:code").code == 0);
    let why = office.her.run(&["why", "code"]).out;
    assert!(
        why.contains("Known defect") && !why.contains("nobody has answered"),
        "{why}"
    );
}

#[test]
fn a_finding_that_she_dismisses_does_not_stop_the_next_version() {
    let office = ModelTeam::new();
    let (agent, first) = office.offer("task", "bug\n");
    office.has_status(&first, "rejected by lint");
    let shown = office.team.ann(&["show", &first]);
    let finding = shown["model_findings"][0]["id"].as_str().unwrap();
    let dismissal = format!("dismiss {finding}: It is meant so.");
    office.team.ann(&["comment", &first, "-m", &dismissal]);
    office.comes_to_her(&first);

    let second = offer(&agent, "more", "1\n");
    assert!(office.comes_to_her(&second).contains("dismissed"));
}

#[test]
fn without_a_result_she_gets_the_change_and_the_cause() {
    let office = ModelTeam::new();
    for (branch, script, cause) in [
        ("crash", "exit 3", "it ended with status 3"),
        ("nonsense", "echo Looks good; exit", "lint could not review"),
    ] {
        office.before_answers(script);
        let (agent, change) = office.offer(branch, branch);
        let reason = office.comes_to_her(&change);
        assert!(reason.contains(cause), "{reason}");
        assert_eq!(agent.ok(&["next"])["tasks"]["shown"][0], Value::Null);
    }
}

#[test]
fn nobody_waits_for_a_model_that_is_paused_stopped_or_removed() {
    let office = ModelTeam::new();
    office.before_answers("sleep 600");
    let (agent, change) = office.offer("task", "fine\n");
    office.has_status(&change, "waits for lint");
    agent.no(6, "WOULD_NOT_COUNT", &["pause", "lint", "--as", "agent"]);
    office.team.ann(&["pause", "lint"]);
    assert!(office.her_review(&change).is_some());
    office.team.ann(&["pause", "lint", "--resume"]);
    assert_eq!(office.her_review(&change), None);

    office.her.works("git quorum stop");
    assert!(office.comes_to_her(&change).contains("not read by lint"));
    let doctor = office.her.run(&["doctor"]).out;
    assert!(
        doctor.contains("no watcher of this clone runs lint"),
        "{doctor}"
    );

    office.her.works("git quorum team watch --background");
    office.team.ann(&["charter", "remove-member", "lint"]);
    office.until(|| !office.has_model());
    office.comes_to_her(&change);
    office.lands(&change);
}

#[test]
fn a_running_watcher_takes_up_a_model_that_she_adds_later() {
    let office = ModelTeam::after("");
    let refused = office
        .her
        .sh(&format!("{NEW} --reviewer lint=../review.sh"));
    let step = "charter add-member lint --reviewer ../review.sh";
    assert!(refused.err.contains(step), "{refused:?}");
    office.her.works(&format!("git quorum {step} --as ann"));
    office.until(|| office.has_model());
    let (_, change) = office.offer("task", "bug\n");
    office.has_status(&change, "rejected by lint");
    // The first command can still be repeated.
    office.her.works(NEW);
}

#[test]
fn start_adds_a_model_and_no_service() {
    let office = ModelTeam::after("");
    let said = office
        .her
        .works("git quorum start --reviewer lint=../review.sh 2>&1");
    let (_, step) = said
        .split_once("next: git quorum charter show ")
        .expect(&said);
    let proposal = step.lines().next().unwrap();
    let shown = office.her.ok(&["charter", "show", proposal]);
    let digest = shown["digest"].as_str().unwrap();
    office.team.ann(&["approve", proposal, "--seen", digest]);
    office.until(|| office.has_model());
    let (_, change) = office.offer("task", "bug\n");
    office.has_status(&change, "rejected by lint");
    office
        .her
        .works("test ! -e ~/.local/share/git-quorum/service.json");
}

#[test]
fn doctor_says_how_to_replace_a_reviewer_that_votes() {
    // Under the quorum, `start` still adds a voter, as it did under any rule.
    let her = project();
    her.works("git quorum team new ann --kind human");
    let ann = her.at(her.world.path("app-ann"));
    ann.works("git quorum start --reviewer lint=../review.sh");
    soon(
        || {
            ann.works("git quorum sync; git quorum charter show")
                .contains("lint")
        },
        String::new,
    );
    assert!(!ann.run(&["doctor"]).out.contains("reads no change"));
    let proposal = testutils::world::id(&ann.ok(&["charter", "set", "--approvals", "1"]));
    let shown = ann.ok(&["charter", "show", &proposal]);
    ann.works("git quorum stop");
    let key = ann.works("ls ~/.local/share/git-quorum/panels/*/keys/lint");
    let digest = shown["digest"].as_str().unwrap();
    ann.ok(&[
        "approve",
        &proposal,
        "--seen",
        digest,
        "--as",
        "lint",
        "--key",
        key.trim(),
    ]);
    let doctor = || {
        ann.sh(&format!(
            "git quorum sync; git quorum sync --as lint --key {}; git quorum doctor",
            key.trim()
        ))
        .out
    };
    soon(|| doctor().contains("charter remove-member lint"), doctor);
}

#[test]
fn a_model_that_fails_its_trial_leaves_no_team() {
    let her = project();
    let refused = her.sh(&format!("{NEW} --reviewer lint=false"));
    assert!(refused.err.contains("lint could not review"), "{refused:?}");
    assert_eq!(her.git(&["for-each-ref", "refs/quorum"]), "");
}

#[test]
fn an_edit_of_its_settings_runs_nothing_until_it_is_confirmed() {
    let office = ModelTeam::new();
    let mark = office.her.world.path("ran");
    office
        .her
        .world
        .script("other.sh", &format!("touch {}", mark.display()));
    office
        .her
        .works("sed -i.old s/review.sh/other.sh/ \"$(git config quorum.reviewers)\"");
    let (_, change) = office.offer("task", "fine\n");
    office.comes_to_her(&change);
    let told = office.her.works("git quorum status 2>&1");
    assert!(
        told.contains("ignores this: add quorum.reviewers"),
        "{told}"
    );
    assert!(!mark.exists());
}

#[test]
fn in_a_team_of_voters_the_model_reads_first_too() {
    let her = project();
    her.works("git quorum team new alice bob carol dave --reviewer lint=../review.sh");
    her.works("git quorum team watch --background");
    let office = ModelTeam {
        team: OneClone { her: her.clone() },
        her: her.clone(),
    };
    let [alice, bob, carol] =
        ["alice", "bob", "carol"].map(|name| her.at(her.world.path(&format!("app-{name}"))));
    alice.works("git switch -q -c task");
    let change = offer(&alice, "code", "bug\n");
    office.has_status(&change, "rejected by lint");
    assert_eq!(bob.ok(&["next"])["tasks"]["shown"][0], Value::Null);
    bob.ok(&["approve", &change]);
    assert_eq!(carol.ok(&["next"])["tasks"]["shown"][0]["kind"], "review");
    carol.ok(&["approve", &change]);
    office.until(|| has_landed(&her, "code"));
}
