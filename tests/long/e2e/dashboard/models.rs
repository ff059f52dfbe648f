//! Her page has what a model has found, and she can pass a finding on or dismiss it.

use super::review::QUESTION;
use super::tab::Tab;
use super::terminal::Terminal;
use crate::e2e::one_clone::models::ModelTeam;

const TWO_NOTES: &str = r#"findings='{"blocking":false,"file":"code","line":1,"what":"Name it <b>well</b>."},
{"blocking":false,"file":"code","line":2,"what":"Add a comment."}'"#;

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn she_passes_one_finding_on_and_dismisses_the_other() {
    let office = ModelTeam::new();
    office.before_answers(TWO_NOTES);
    let (agent, change) = office.offer("task", "one\ntwo\n");
    office.comes_to_her(&change);
    let command = format!("git quorum review {change} --as ann");
    let mut terminal = Terminal::start(&office.her, &command);
    let site = terminal.page();
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    let top = tab.eval("document.querySelector('#latest .model').textContent");
    assert!(top.as_str().unwrap().contains("Read it."), "{top}");

    tab.drag("#finding-0 .pass-on", "#finding-0 .pass-on");
    tab.drag("#finding-1 .dismiss", "#finding-1 .dismiss");
    tab.keys("rs");
    let listed = terminal.until(QUESTION);
    for words in [
        "| Name it <b>well</b>.",
        "dismiss the finding of lint: note: code:2: Add a comment.",
    ] {
        assert!(listed.contains(words), "{listed}");
    }
    terminal.type_line("y");
    assert_eq!(terminal.status(), 0);

    let waited = agent.run(&["propose", "--wait"]);
    let told = waited.out + &waited.err;
    assert!(
        told.contains("Name it") && !told.contains("Add a comment"),
        "{told}"
    );
    let shown = office.her.ok(&["show", &change, "--as", "ann"]);
    assert!(
        !shown["model_findings"]
            .to_string()
            .contains("Add a comment"),
        "{shown}"
    );
}
