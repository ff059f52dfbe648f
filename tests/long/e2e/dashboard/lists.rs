//! Every page lists what `next` lists.

use testutils::fixtures::dashboard::client::text;
use testutils::fixtures::dashboard::dashboard;

use super::terminal::Terminal;
use crate::e2e::agenda::Laptop;

#[test]
fn the_dashboard_has_a_task_that_is_no_duty_in_a_change() {
    let laptop = Laptop::new();
    let change = laptop.offer("a", "origin/main");
    let site = dashboard(&laptop.coder, &[]);
    site.until(&site.home, "Nothing needs you");
    laptop
        .ann
        .ok(&["comment", &change, "-m", "Why not the cache?"]);
    let page = site.until(&site.home, "One thing needs you");
    assert!(text(&page).contains("ann: Why not the cache?"), "{page}");
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn an_answer_brings_a_rejected_change_back_and_each_tab_counts_it() {
    let laptop = Laptop::new();
    let change = laptop.offer("a", "origin/main");
    laptop
        .ann
        .ok(&["reject", &change, "-m", "Why not the cache?"]);
    let mut terminal = Terminal::start(&laptop.ann, "git quorum review --wait");
    let site = terminal.page();
    let list = text(&site.page(&site.home));
    for words in [
        "No change waits for you",
        "Other open changes",
        &change[..12],
    ] {
        assert!(list.contains(words), "{words}: {list}");
    }

    laptop
        .coder
        .ok(&["comment", &change, "-m", "It is not thread-safe."]);
    let list = text(&site.until(&site.home, "1 change waits for you"));
    assert!(list.contains("coder: It is not thread-safe."), "{list}");
    for path in [format!("change/{change}"), "landed/0".to_owned()] {
        let page = site.page(&format!("{}/{path}", site.ledger()));
        assert!(page.contains("<title>(1) "), "{page}");
    }
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn the_review_page_keeps_its_port_and_takes_another_if_that_is_in_use() {
    let laptop = Laptop::new();
    let mut first = Terminal::start(&laptop.ann, "git quorum review --wait");
    let usual = first.page().host.clone();
    let mut second = Terminal::start(&laptop.ann, "git quorum review --wait");
    assert_ne!(second.page().host, usual);
    first.type_line("\u{3}");
    first.status();
    let mut third = Terminal::start(&laptop.ann, "git quorum review --wait");
    assert_eq!(third.page().host, usual);
}
