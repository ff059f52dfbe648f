//! Her terminal serves her, and an agent's commands stay the agent's.

use testutils::fixtures::team::app;
use testutils::world::id;

use super::{Shared, app_with, offer};

#[test]
fn her_terminal_has_her_tasks_and_the_patch_and_an_agents_terminal_does_not() {
    let team = Shared::unlocked(app(), "true");
    let her = team.her.with("GIT_PAGER", "cat").with("NO_COLOR", "1");
    her.git(&["switch", "-qc", "task"]);
    let change = offer(&her, "parser");
    assert!(her.at_terminal(&["next"]).out.contains("review \""));
    assert!(her.at_terminal(&["show", &change]).out.contains("+parser"));

    let agent = her.with("CLAUDECODE", "1");
    assert!(
        agent
            .at_terminal(&["next"])
            .out
            .contains("nothing waits for agent")
    );
    assert!(
        !agent
            .at_terminal(&["show", &change])
            .out
            .contains("+parser")
    );

    her.ok(&["reject", &change, "-m", "Say more.", "--as", "ann"]);
    let listed = her.at_terminal(&["next"]).out;
    let (_, of_agent) = listed.split_once("for agent in this worktree:").unwrap();
    assert!(of_agent.contains("fix \""), "{listed}");
}

#[test]
fn her_comment_is_hers_and_the_question_for_her_passphrase_repeats_the_warnings() {
    let team = Shared::locked(app());
    let her = &team.her;
    her.git(&["switch", "-qc", "task"]);
    her.commit(".env.production", "PASSWORD=made-up\n");
    let change = id(&her.ok(&["propose", "--allow-credentials"]));
    let asked = team.sign(&format!(
        "git quorum comment {change} -m 'Please rename it.'"
    ));
    assert!(asked.contains("With this passphrase, ann"), "{asked}");
    let waited = her.sh("git quorum propose --wait --timeout 5");
    assert!(waited.out.contains("Please rename it."), "{waited:?}");
    let answered = her
        .with("CODEX_THREAD_ID", "1")
        .at_terminal(&["comment", &change, "-m", "Done."]);
    assert_eq!(answered.code, 0, "{answered:?}");

    let asked = team.sign(&format!("git quorum approve {change}"));
    assert!(
        asked.contains("WARNING: The change adds what looks like secrets"),
        "{asked}"
    );
}

#[test]
fn the_question_for_her_passphrase_names_the_commits_that_a_rewrite_drops() {
    let team = Shared::locked(app());
    let rewrite = id(&team
        .her
        .ok(&["propose", "--rewrite", "origin/main~", "-m", "Tidy up"]));
    let own = "git quorum propose --rewrite origin/main~ -m 'Start again' --as ann";
    for line in [&format!("git quorum approve {rewrite}"), own] {
        let asked = team.sign(line);
        assert!(
            asked.contains("drops 1 commit") && asked.contains("Tell coding agents"),
            "{asked}"
        );
    }
}

#[test]
fn every_command_accepts_her_name_and_the_hook_tells_her_of_it() {
    let team = Shared::unlocked(app(), "true");
    let her = &team.her;
    let change = offer(&team.agent("task"), "task");
    for command in [
        "status",
        &format!("diff {change}"),
        "log",
        "queue",
        "verify",
        "charter show",
    ] {
        her.works(&format!("git quorum {command} --as ann"));
    }
    let mine = her.ok(&["status", "--mine", "--as", "ann"]);
    assert_eq!(mine["proposals"]["shown"], serde_json::json!([]));

    let commit = "git commit --allow-empty -m Hers";
    assert!(!her.sh(commit).err.contains("--as ann"));
    let mut terminal = super::Terminal::start(her, commit);
    terminal.until("your own work, add --as ann");
}

#[test]
fn the_plan_names_her_unpushed_commit_the_upload_and_an_agent_that_will_not_see_the_line() {
    let team = Shared::locked(app_with(
        "mkdir .gemini && git commit -q --allow-empty -m 'My draft'",
    ));
    let (plan, _) = team.told.split_once("Go on?").unwrap();
    for words in [
        "1 unpushed commit",
        "My draft",
        "is uploaded to origin",
        "Gemini CLI reads",
    ] {
        assert!(plan.contains(words), "{plan}");
    }
}

#[test]
fn gemini_gets_the_line_in_its_own_file() {
    let her = app();
    her.commit("GEMINI.md", "Use tabs.\n");
    her.git(&["push", "-q", "origin", "HEAD:main"]);
    let team = Shared::unlocked(her, "true");
    let text = team.her.git(&["show", "origin/main:GEMINI.md"]);
    assert!(text.contains("git quorum propose") && !team.told.contains("Gemini CLI"));
}
