//! The page shows each file by its kind, and nothing in a change can run or hide there.

use serde_json::json;
use testutils::world::id;

use super::review::{QUESTION, go_on, pair};
use super::tab::Tab;
use super::terminal::Terminal;

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn hostile_markdown_links_and_pictures_run_nothing_and_load_nothing_from_elsewhere() {
    let (_team, alice, bob) = pair();
    let picture = |width| {
        format!(
            "<svg xmlns='http://www.w3.org/2000/svg' width='{width}' height='9' \
             onload='top.document.title=1'><script>top.document.title=1</script>\
             <image href='http://a.example/b.png'/></svg>\n"
        )
    };
    go_on(&alice, "a b.svg", &picture(141));
    alice.commit("a b.svg", &picture(143));
    let text = "![a](http://a.example/c.png) [b](javascript:document.title=1) \
                <img src=http://a.example/d.png>\n\n<script>document.title=1</script>";
    let change = id(&alice.ok(&["propose", "-m", "Logo", "--description", text]));
    bob.ok(&["comment", &change, "--at", "a b.svg:1", "-m", text]);
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {change}"));
    let site = terminal.page();
    let mut tab = Tab::new();
    tab.open(&site.url(&site.home));
    let widths = "[...document.querySelectorAll('main img')].map((it) => it.naturalWidth)";
    assert_eq!(tab.eval(widths), json!([141, 143]));
    let links =
        "[...new Set([...document.querySelectorAll('.markdown [href]')].map((it) => it.href))]";
    assert_eq!(tab.eval(links), json!(["http://a.example/c.png"]));
    assert_eq!(tab.eval("document.title.endsWith('git-quorum')"), true);
    assert!(tab.complaints().is_empty(), "{:?}", tab.complaints());

    let address = tab.eval("document.querySelector('main img').src");
    tab.open(address.as_str().unwrap());
    assert!(tab.text().contains("only on the page of its change"));
    let own = site.url("/");
    assert!(
        tab.requests().iter().all(|it| it.starts_with(&own)),
        "{:?}",
        tab.requests()
    );
}

#[test]
#[cfg_attr(
    not(all(has_chromium, has_script)),
    ignore = "needs chromium and script"
)]
fn the_page_and_the_terminal_say_what_is_folded_or_hidden_and_a_change_cannot_fold_itself() {
    let (_team, alice, bob) = pair();
    alice.commit(".gitattributes", "*.gen linguist-generated\n");
    go_on(&alice, "code", "a\r\nb = 1\r\nc\r\nd\r\n");
    alice.commit(".gitattributes", "* linguist-generated\n");
    alice.commit("Cargo.lock", "locked\n");
    alice.commit("a.gen", "generated\n");
    let change = go_on(&alice, "code", "a\r\nb = 2\r\nc\r\n  d\r\n");
    let mut terminal = Terminal::start(&bob, &format!("git quorum review {change}"));
    let site = terminal.page();
    let mut tab = Tab::new();
    let screen = json!({"width": 1300, "height": 900, "deviceScaleFactor": 1, "mobile": false});
    tab.call("Emulation.setDeviceMetricsOverride", screen);
    tab.open(&site.url(&site.home));
    let files = "[...document.querySelectorAll('.file')].map((it) => [JSON.parse(it.dataset.path), it.open])";
    assert_eq!(
        tab.eval(files),
        json!([
            [".gitattributes", true],
            ["code", true],
            ["Cargo.lock", false],
            ["a.gen", false]
        ])
    );
    let text = tab.text();
    assert!(
        text.contains("lines end with CRLF") && !text.contains("\\u{d}"),
        "{text}"
    );

    tab.keys("b");
    tab.until(
        "(([old, now]) => old.top == now.top && old.right <= now.left)
         (['.removed', '.added'].map((it) => document.querySelector(`#file-1 ${it}`).getBoundingClientRect()))",
    );
    tab.keys("w");
    let removed =
        "[...document.querySelectorAll('#file-1 .removed')].map((it) => it.checkVisibility())";
    assert_eq!(tab.eval(removed), json!([true, false]));
    tab.keys("as");
    let words = "Folded: Cargo.lock, a.gen. Hidden: changes of white space in 1 line.";
    let listed = terminal.until(QUESTION);
    assert!(
        listed.contains(words) && tab.text().contains(words),
        "{listed}"
    );
}
