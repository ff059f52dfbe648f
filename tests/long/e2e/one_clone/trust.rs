//! Changes of trusted paths land without her, and all others still come to her.

use serde_json::{Value, json};
use testutils::fixtures::team::{app, has_instructions, has_landed, soon, watch_until};
use testutils::world::{Seat, id};

use super::models::ModelTeam;
use super::{OneClone, printed};

/// Proposes what a script has changed, on a new branch.
fn offer(team: &OneClone, branch: &str, script: &str) -> (Seat, String) {
    let agent = team.agent(branch);
    agent.works(&format!(
        "mkdir -p docs tests && {script} && git add -A && git commit -qm {branch}"
    ));
    let change = id(&agent.ok(&["propose"]));
    (agent, change)
}

const FILES: &str = "echo a >docs/a.md && echo c >docs/conf.py && echo six >docs/requirements.txt && echo t >tests/t && echo r >README.md && \
                     echo s >code && ln -s docs/rules.md CLAUDE.md && mkdir docs/in && \
                     ln -s docs/in .cursor && ln -s ../out docs/in/rules && \
                     echo See @docs/style.md. >GEMINI.md && echo @more.md >docs/style.md";

fn with_files(team: OneClone) -> OneClone {
    let (_, change) = offer(&team, "files", FILES);
    team.land(&change, "code");
    team
}

fn trust(team: &OneClone, arguments: &[&str]) {
    let charter = id(&team.ann(&[&["charter", "trust", "--yes"], arguments].concat()));
    let is_in_force = || {
        team.her
            .works("git quorum sync && git quorum charter show")
            .contains(&charter)
    };
    watch_until(&team.her, is_in_force);
}

fn trusting_docs() -> OneClone {
    let team = with_files(OneClone::new());
    trust(&team, &["docs", "*.md"]);
    team
}

fn her_review(team: &OneClone, change: &str) -> Option<Value> {
    let agenda = team.ann(&["next", "--all"]);
    let mut tasks = agenda["tasks"]["shown"].as_array()?.iter();
    tasks
        .find(|task| task["kind"] == "review" && task["change_id"] == change)
        .cloned()
}

/// Returns the reason of her task.
fn comes_to_her(team: &OneClone, change: &str) -> String {
    watch_until(&team.her, || her_review(team, change).is_some());
    let task = her_review(team, change).unwrap();
    task["reason"].as_str().unwrap_or_default().to_owned()
}

#[test]
fn a_change_of_the_docs_lands_without_her_and_no_report_calls_it_approved() {
    let team = trusting_docs();
    let (agent, change) = offer(
        &team,
        "guide",
        "echo b >docs/b.md && git mv README.md docs/readme.txt",
    );
    watch_until(&team.her, || team.her.dir.join("docs/b.md").exists());
    assert!(
        agent
            .works("git quorum propose --wait")
            .contains("trusted paths; tests passed")
    );
    let unread = team.ann(&["next"])["unread"]["shown"].clone();
    assert_eq!(unread[0]["change_id"], change);

    // Her later approval clears the list, and does not make the change look reviewed.
    team.ann(&["approve", &change]);
    assert_eq!(team.ann(&["next"])["unread"], Value::Null);
    let reports = team
        .her
        .works("git quorum why docs/b.md && git quorum verify --backed; git quorum audit");
    for words in [
        "(trusted paths, so no person was needed)",
        "the required members approved 2 of 3 changes",
        "), and 1 needed no approval.",
        "For 1 of 3 changes, the rules required no approval",
        "A person other than the author approved 2 of 3 changes",
        "Rules weakened",
    ] {
        assert!(reports.contains(words), "{words}\n{reports}");
    }
    assert!(!reports.contains("approved by ann ("), "{reports}");
    team.her
        .works("ssh-keygen -q -t ed25519 -N '' -f ../auditor");
    let attested = team.her.ok(&[
        "attest",
        "main",
        "--key",
        "../auditor",
        "--output",
        "../attestation",
    ]);
    assert_eq!(attested["levels"][1], "ORG_SOURCE_TRUSTED_PATHS");
    let certified = team
        .her
        .ok(&["certificate", &change, "--output", "../certificate"]);
    assert_eq!(certified["trusted"], true);
}

#[test]
fn whatever_else_a_change_does_brings_it_to_her() {
    let team = trusting_docs();
    let main = team.her.git(&["ls-remote", "origin", "refs/heads/main"]);
    for (branch, script, reason) in [
        ("mixed", "echo 1 >docs/1.md && echo 1 >code", ""),
        ("moved", "git mv code docs/code", ""),
        ("steering", "echo 1 >docs/AGENTS.md", ""),
        ("conftest", "echo 1 >docs/conftest.py", ""),
        (
            "hidden",
            "mkdir .windsurf && echo 1 >.windsurf/rules.md",
            "",
        ),
        (
            "directory",
            "mkdir tests/a.md && echo 1 >tests/a.md/test_a.py",
            "",
        ),
        ("link", "ln -s ../code docs/link", "docs/link is a link"),
        (
            "twice",
            "mkdir docs/out && echo 1 >docs/out/a",
            "reached from docs/in/rules",
        ),
        (
            "imported",
            "echo 1 >docs/more.md",
            "reached from docs/style.md",
        ),
        (
            "windows",
            "echo 1 >'docs/AGENTS.md '",
            "read as another one",
        ),
        (
            "run-bit",
            "chmod +x docs/conf.py",
            "docs/conf.py becomes executable",
        ),
        (
            "linked",
            "echo obey >docs/rules.md",
            "can be reached from CLAUDE.md",
        ),
        (
            "binary",
            "printf 'a\\0b' >docs/tool",
            "a warning for reviewers",
        ),
    ] {
        let (agent, change) = offer(&team, branch, script);
        let said = comes_to_her(&team, &change);
        assert!(said.contains(reason), "{branch}: {said}");
        agent.ok(&["withdraw", &change]);
    }
    assert_eq!(
        team.her.git(&["ls-remote", "origin", "refs/heads/main"]),
        main
    );
}

#[test]
fn what_she_has_rejected_does_not_come_back_in_another_change() {
    let team = trusting_docs();
    let (agent, rejected) = offer(
        &team,
        "claim",
        "printf 'It is\\nfast.\\n' >docs/claim.md && echo 1 >code",
    );
    team.ann(&["reject", &rejected, "-m", "That is not true."]);
    agent.works(
        "git checkout -q origin/main code && echo slow >docs/claim.md && git commit -qam Revise",
    );
    let revision = id(&agent.ok(&["propose"]));
    assert!(comes_to_her(&team, &revision).contains("ann has rejected"));

    let (_, copy) = offer(
        &team,
        "copy",
        "printf 'So:\\nIt is\\nfast.\\n' >docs/other.md",
    );
    assert!(comes_to_her(&team, &copy).contains("which an approver has rejected"));
    // A doubt holds no slot.
    offer(&team, "fine", "echo 'It is' >docs/fine.md");
    watch_until(&team.her, || has_landed(&team.her, "docs/fine.md"));
    team.land(&copy, "docs/other.md");
}

#[test]
fn a_link_that_lands_while_a_change_is_open_brings_that_change_to_her() {
    let team = trusting_docs();
    let (_, link) = offer(&team, "link", "ln -s docs/new.md CRUSH.md");
    let (_, change) = offer(&team, "text", "echo obey >docs/new.md");
    team.land(&link, "CRUSH.md");
    assert!(comes_to_her(&team, &change).contains("reached from CRUSH.md"));
}

#[test]
fn removing_the_trust_stops_a_change_that_is_open() {
    let team = trusting_docs();
    team.ann(&["charter", "trust", "--remove"]);
    let (_, change) = offer(&team, "late", "echo b >docs/b.md");
    comes_to_her(&team, &change);
    assert!(!has_landed(&team.her, "docs/b.md"));
    team.land(&change, "docs/b.md");
}

#[test]
fn exempt_changes_are_batched_only_with_each_other_and_a_stack_waits_for_its_lower_change() {
    let team = trusting_docs();
    let (lower_agent, lower) = offer(&team, "lower", "echo 2 >code");
    lower_agent.works(
        "git switch -qc upper && echo u >docs/upper.md && git add -A && git commit -qm upper",
    );
    lower_agent.ok(&["propose"]);
    let mut approved = Vec::new();
    for number in 1..=3 {
        offer(
            &team,
            &format!("doc{number}"),
            &format!("echo 1 >docs/{number}.md"),
        );
        approved.push(
            offer(
                &team,
                &format!("code{number}"),
                &format!("echo 1 >code{number}"),
            )
            .1,
        );
    }
    for change in &approved {
        team.ann(&["approve", change]);
    }
    let files = [
        "docs/1.md",
        "docs/2.md",
        "docs/3.md",
        "code1",
        "code2",
        "code3",
    ];
    watch_until(&team.her, || {
        files.iter().all(|file| has_landed(&team.her, file))
    });
    assert!(!has_landed(&team.her, "docs/upper.md"));
    team.land(&lower, "docs/upper.md");

    let tally = team.her.world.load(&team.her.dir.join(".git")).tally;
    let mut kinds = Vec::new();
    for batch in tally
        .proposals()
        .filter(|proposal| !tally.parts(proposal.id).is_empty())
    {
        let parts = tally.parts(batch.id).iter();
        let mut exempt = Vec::from_iter(parts.map(|part| tally.is_exempt(batch.charter, *part)));
        exempt.dedup();
        kinds.push(exempt);
    }
    kinds.sort();
    kinds.dedup();
    assert_eq!(kinds, [[false], [true]]);
}

#[test]
fn exempt_code_gets_no_secret_and_a_tester_with_secrets_hands_it_to_her() {
    let team = trusting_docs();
    let (_, change) = offer(&team, "guide", "echo b >docs/b.md");
    team.her
        .works("git quorum team watch --once --env TOKEN=secret");
    let task = her_review(&team, &change).unwrap();
    assert!(
        task["reason"]
            .as_str()
            .unwrap()
            .contains("only after an approval"),
        "{task}"
    );
    let tally = team.her.world.load(&team.her.dir.join(".git")).tally;
    assert_eq!(tally.check_results(change.parse().unwrap()), []);
    let refusal = team
        .her
        .run(&["charter", "trust", "tests", "--yes", "--as", "ann"]);
    assert!(
        printed(&refusal).contains("may be secrets"),
        "{}",
        printed(&refusal)
    );
}

#[test]
fn she_sees_what_she_gives_up_and_a_pattern_that_trusts_nothing_says_why() {
    let team = with_files(OneClone::new());
    let (_, change) = offer(&team, "typo", "echo b >docs/b.md");
    team.land(&change, "docs/b.md");
    for (pattern, words) in [
        ("./docs", "1 would have landed without an approval"),
        (
            "docs/",
            "or choose what is installed: docs/conf.py and docs/requirements.txt.",
        ),
        ("doc/", "no protected branch has such a file"),
        ("readme.md", "it misses README.md"),
        ("AGENTS.md", "always need an approval"),
        ("!code", "not a pattern of paths"),
        ("../docs", "not a pattern of paths"),
    ] {
        let run = team.her.run(&["charter", "trust", pattern, "--as", "ann"]);
        assert!(
            run.code != 0 && printed(&run).contains(words),
            "{pattern}: {}",
            printed(&run)
        );
    }
    let agent = team.agent("sly");
    assert_ne!(agent.run(&["charter", "trust", "docs", "--yes"]).code, 0);
    team.work();
    assert_eq!(
        team.her.ok(&["charter", "show"])["charter"]["trust"]["trusted"],
        json!([])
    );
}

#[test]
fn one_command_upgrades_an_older_ledger_and_trusts_and_open_changes_go_on() {
    let her = app();
    her.works(
        "git config quorum.runner env && \
         git quorum team new --yes --no-passphrase --approver ann --check true --format 5",
    );
    soon(|| has_instructions(&her), String::new);
    let team = OneClone { her };
    let (_, files) = offer(&team, "files", FILES);
    team.ann(&["approve", &files]);
    soon(|| has_landed(&team.her, "code"), String::new);
    team.her.ok(&["sync"]);
    let open = ["one", "two"].map(|name| offer(&team, name, &format!("echo 1 >{name}")).1);
    soon(
        || {
            open.iter()
                .all(|change| her_review(&team, change).is_some())
        },
        String::new,
    );
    let charter = id(&team.ann(&["charter", "trust", "docs", "--yes"]));
    team.her.ok(&["wait", &charter]);
    offer(&team, "guide", "echo b >docs/b.md");
    soon(|| has_landed(&team.her, "docs/b.md"), String::new);

    // Their agents have ended, so the box carries them over to the new charter.
    team.ann(&["approve", &open[0], &open[1]]);
    soon(
        || has_landed(&team.her, "one") && has_landed(&team.her, "two"),
        || team.her.run(&["status"]).out,
    );
    team.her
        .works("git quorum stop && git quorum sync && git quorum verify");
}

#[test]
fn a_trusted_model_approves_its_paths_and_she_can_still_land_what_it_rejects() {
    let models = ModelTeam::new();
    let team = &models.team;
    let (_, files) = offer(team, "files", FILES);
    models.comes_to_her(&files);
    team.ann(&["approve", &files]);
    models.until(|| has_landed(&team.her, "code"));
    for arguments in [&["docs"][..], &["tests", "--reviewer", "lint"]] {
        team.her.ok(&["sync"]);
        let charter = id(&team.ann(&[&["charter", "trust", "--yes"], arguments].concat()));
        team.her.ok(&["wait", &charter]);
    }
    let runs = models.runs();
    offer(team, "guide", "echo bug >docs/b.md");
    models.until(|| has_landed(&team.her, "docs/b.md"));
    assert_eq!(models.runs(), runs);

    offer(team, "sound", "echo fine >tests/sound");
    models.until(|| has_landed(&team.her, "tests/sound"));
    models.until(|| team.her.dir.join("tests/sound").exists());
    let why = team.her.works("git quorum why tests/sound");
    assert!(why.contains("approved by lint (trusted paths"), "{why}");

    let (_, mixed) = offer(team, "mixed", "echo 1 >tests/mixed && echo 1 >code");
    models.comes_to_her(&mixed);
    let (agent, faulty) = offer(team, "faulty", "echo bug >tests/faulty");
    assert_eq!(agent.run(&["propose", "--wait"]).code, 6);
    team.ann(&["approve", &faulty]);
    models.until(|| has_landed(&team.her, "tests/faulty"));
    assert!(!has_landed(&team.her, "tests/mixed"));

    let removal = id(&team.ann(&["charter", "trust", "--remove"]));
    team.her.ok(&["wait", &removal]);
    assert!(
        !team
            .her
            .works("git quorum charter show")
            .contains("read-by")
    );
    assert!(
        !team
            .her
            .works("git quorum verify --all")
            .contains("weakened: \"No longer")
    );
}
