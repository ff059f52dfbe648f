//! What the dashboard shows of a panel: running jobs, prompts, answers, logs, and a red branch.

use testutils::fixtures::dashboard::client::{Dashboard, text};
use testutils::fixtures::dashboard::dashboard;
use testutils::fixtures::panel::Panel;

use crate::e2e::dashboard::{HOSTILE, assert_quoted};

/// Prints the file `broken` in red, and fails, if there is one.
const CHECK: &str = r"! test -e broken || { printf '\033[31m' && cat broken && false; }";

fn dashboard_of(panel: &Panel) -> Dashboard {
    let directory = panel.world.path("panel.d");
    std::fs::create_dir_all(&directory).unwrap();
    dashboard(&panel.clone, &["--panel", directory.to_str().unwrap()])
}

#[test]
fn each_reviewer_has_a_state_and_its_prompt_and_answer_stay_text() {
    let panel = Panel::with("", CHECK, &[]);
    panel.before("rev-b", "until [ -e \"$HOME/go\" ]; do sleep 0.1; done");
    panel.before("rev-c", "echo \"$prompt\" | grep onerror >&2");
    let (_serving, site) = (panel.serve(), dashboard_of(&panel));
    let change = panel.propose("code", HOSTILE);
    let steps = "rev-a has read it rev-b is reading rev-c has read it";
    let board = text(&site.until(&site.home, steps));
    assert!(board.contains("rev-b is reading 1 run today"), "{board}");

    let page = format!("{}/change/{}", site.ledger(), &change[..12]);
    assert_quoted(&site.page(&format!("{page}/rev-b/prompt")), 1);
    assert_quoted(&site.page(&format!("{page}/rev-c/output")), 1);
    assert!(site.page(&page).contains(&format!("{page}/rev-a/answer")));
    assert!(
        site.page(&format!("{page}/rev-a/answer"))
            .contains("Read it.")
    );
    // A path with `..` would lead to this file.
    std::fs::write(panel.world.path("panel.d/reviews/prompt"), "").unwrap();
    for rest in [
        "rev-a/verdict.json",
        "../prompt",
        "%2e%2e/prompt",
        "rev-b/answer",
    ] {
        assert_eq!(site.get(&format!("{page}/{rest}")).status, 404, "{rest}");
    }

    std::fs::write(panel.home("rev-b").join("go"), "").unwrap();
    site.until(&site.home, "code from ann approved by rev-a, rev-b, rev-c");
    site.page(&format!("{page}/tests/log"));

    let broken = panel.propose("broken", HOSTILE);
    site.until(&site.home, "broken Check failed");
    let log = site.page(&format!("{}/change/{broken}/tests/log", site.ledger()));
    assert_quoted(&log, 1);
    assert!(!log.contains("[31m"), "{log}");
}

#[test]
fn a_red_branch_and_a_refusing_forge_come_first_with_their_commands() {
    let rules = ["--check", CHECK, "--override", "ann"];
    let panel = Panel::under(&rules, "", &[("broken", HOSTILE)]);
    let forge = panel.world.path("forge.git");
    panel
        .ann
        .git(&["init", "-q", "--bare", forge.to_str().unwrap()]);
    let refusal = "cat \"$(dirname \"$0\")/words\"; exit 1";
    panel.world.script(forge.join("hooks/pre-receive"), refusal);
    std::fs::write(forge.join("hooks/words"), HOSTILE).unwrap();
    let key = panel.world.key("ann");
    let mirror = format!("[mirror]\nurl = {forge:?}\nmember = 'ann'\nkey = {key:?}\n");
    std::fs::write(
        panel.file(),
        testutils::fixtures::panel::read(panel.file().into()) + &mirror,
    )
    .unwrap();

    let (_serving, site) = (panel.serve(), dashboard_of(&panel));
    let board = site.until(&site.home, "2 things need you");
    let words = text(&board);
    let order = [
        "main Red branch",
        "git quorum propose",
        "refuses the push",
        "git push",
        "On the way",
    ];
    assert!(
        order.map(|it| words.find(it).expect(&words)).is_sorted(),
        "{words}"
    );
    assert_quoted(&board, 2);
    assert_quoted(&site.page(&format!("{}/log/tests", site.ledger())), 1);
}
