//! Finding her way through a patch.

use serde_json::json;
use testutils::fixtures::dashboard::client::text;
use testutils::world::id;

use super::pending_review::Sitting;
use super::review::go_on;

/// Lands what a script makes of the branch, as the start of the next change.
fn land(sitting: &Sitting, script: &str) {
    let change = propose(sitting, script);
    sitting.bob.sync();
    sitting.bob.approve(&change);
    for seat in [&sitting.alice, &sitting.bob, &sitting.alice] {
        seat.sync();
    }
    sitting.alice.ok(&["land"]);
}

fn propose(sitting: &Sitting, script: &str) -> String {
    sitting
        .alice
        .works(&format!("{script} && git add -A && git commit -qm Edit"));
    id(&sitting.alice.ok(&["propose"]))
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn a_range_stays_on_the_old_side_and_context_comes_in_steps() {
    let mut sitting = Sitting::new();
    land(&sitting, "seq 200 >numbers");
    let script =
        "(echo zero; seq 200 | sed '109s/$/a/;110d;112s/$/a/;113s/$/a/;150s/$/ /') >numbers";
    let change = propose(&sitting, script);
    sitting.open(&change);
    sitting.tab.keys("b");
    sitting.tab.eval(
        "for (const cell of document.querySelectorAll('.removed th:first-child')) cell.id = 'old-' + cell.textContent",
    );
    sitting.tab.drag("#old-109", "#old-113");
    sitting
        .tab
        .until("document.activeElement.ariaLabel == 'Remark on removed lines 109–113'");
    sitting.write("", "Keep these.");

    sitting.tab.keys("w");
    let shows = "[...document.querySelectorAll('.kept')].some((row) => row.cells[0].textContent == '149' && row.checkVisibility())";
    assert_eq!(sitting.tab.eval(shows), false);
    sitting.tab.keys("w");
    assert_eq!(sitting.tab.eval(shows), true);
    let kept = "document.querySelectorAll('.kept').length";
    let before = sitting.tab.eval(kept).as_u64().unwrap();
    for (button, count) in [
        (".hunk .expand", before + 40),
        (".end .expand", before + 60),
        ("summary .expand", 195),
    ] {
        sitting
            .tab
            .eval(&format!("document.querySelector({button:?}).click()"));
        sitting.tab.until(&format!("{kept} == {count}"));
        let has_own_number = "[...document.querySelectorAll('.kept')].every((row) => ' ' + row.cells[0].textContent == row.cells[2].textContent)";
        assert_eq!(sitting.tab.eval(has_own_number), true);
    }
    sitting.tab.keys("o");
    let listed = sitting.sign();
    assert!(
        listed.contains("109 | 109") && listed.contains("113 | 113"),
        "{listed}"
    );
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn pictures_line_endings_the_last_file_and_the_filter() {
    let mut sitting = Sitting::new();
    land(&sitting, "seq 3 >ends && printf 'PNG\\0a' >old.png");
    let script = "printf '%s\\r\\n' 1 2 3 >ends && git mv old.png moved.png && printf 'GIF\\0b' >new.gif && touch zero";
    let change = propose(&sitting, script);
    sitting.open(&change);
    let page = sitting.tab.text();
    assert!(
        page.contains("from LF to CRLF") && !page.contains("only size and digest"),
        "{page}"
    );
    assert_eq!(page.matches("Whole file").count(), 1, "{page}");

    sitting.tab.keys("nnnnf");
    let open = "[...document.querySelectorAll('.file')].map((file) => file.open)";
    assert_eq!(sitting.tab.eval(open), json!([true, true, true, false]));
    sitting.tab.eval("filter.focus()");
    sitting.tab.keys("moved");
    sitting
        .tab
        .until("document.querySelectorAll('.file:not([hidden])').length == 1");
    sitting.tab.eval("filter.blur()");
    sitting.tab.keys("a");
    assert!(sitting.sign().contains("Filtered out: 3 files."));
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn a_revision_begins_with_its_code_and_the_list_has_the_words_of_a_reply() {
    let mut sitting = Sitting::new();
    let first = go_on(&sitting.alice, "one", "a\nb\nc\n");
    sitting.bob.sync();
    sitting
        .bob
        .ok(&["comment", &first, "--at", "one:2", "-m", "Why b?"]);
    sitting.alice.sync();
    let thread = sitting.alice.ok(&["show", &first])["threads"][0]["id"].clone();
    let reply = format!("re {}: It can go.", thread.as_str().unwrap());
    sitting.alice.ok(&["comment", &first, "-m", &reply]);
    sitting.bob.sync();
    let list = text(&sitting.site.page(&sitting.site.home));
    assert!(list.contains("alice: It can go."), "{list}");

    sitting.alice.commit("one", "d\n");
    let second = id(&sitting.alice.ok(&["propose", "--replaces", &first]));
    sitting.open(&format!("{second}/whole"));
    let top =
        |selector| format!("document.querySelector('{selector}').getBoundingClientRect().top");
    let order = format!("{} < {}", top(".added"), top("[data-thread]"));
    assert_eq!(sitting.tab.eval(&order), true);
}
