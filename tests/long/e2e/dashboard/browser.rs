//! The dashboard in a real browser.

use serde_json::json;
use testutils::fixtures::dashboard::dashboard;
use testutils::world::Team;

use super::tab::Tab;
use super::{HOSTILE, hostile_change};

#[test]
#[cfg_attr(not(has_chromium), ignore = "needs chromium")]
fn an_update_keeps_the_focus_and_what_is_open_and_the_keyboard_copies_a_command() {
    let team = Team::new(&["ann", "bob"]);
    let (ann, bob) = (&team.seats[0], &team.seats[1]);
    let change = ann.propose("First");
    let (site, mut tab) = (dashboard(bob, &[]), Tab::new());
    // Only the stream can bring news, and no timer.
    tab.call("Page.enable", json!({}));
    tab.call(
        "Page.addScriptToEvaluateOnNewDocument",
        json!({"source": "setInterval = () => {}"}),
    );
    tab.open(&site.url(&site.home));
    tab.until("document.title == '(1) bob · git-quorum'");

    // The two links of the header, the title of the card, and its button.
    (0..4).for_each(|_| tab.tab_key());
    tab.eval("navigator.clipboard.writeText = async (text) => { window.copied = text }");
    tab.eval("window.button = document.activeElement");
    ann.with("GIT_QUORUM_TIME", "1").propose("Second");
    tab.until("document.querySelector('.need h3').textContent == 'Second'");
    assert_eq!(tab.eval("document.activeElement == window.button"), true);
    tab.enter_key();
    tab.until(&format!(
        "window.copied == 'git quorum show {}'",
        &change[..12]
    ));

    tab.open(&site.url(&format!("{}/change/{change}", site.ledger())));
    tab.eval("document.querySelector('.file summary').focus()");
    tab.enter_key();
    bob.ok(&["reject", &change, "-m", "No.", "--evidence", "I ran it."]);
    tab.until("document.querySelector('.evidence') != null");
    tab.eval("document.querySelector('.evidence summary').focus()");
    tab.enter_key();
    // This comment claims an earlier time, so it appears above the review.
    ann.with("GIT_QUORUM_TIME", "1")
        .ok(&["comment", &change, "-m", "Why not?"]);
    tab.until("document.querySelector('.remark + .remark').textContent.includes('Why not?')");
    // This puts a notice above everything.
    std::fs::rename(&team.server, team.world.path("away.git")).unwrap();
    tab.until("document.querySelector('.notice') != null");
    let open = "[...document.querySelectorAll('details')].map((it) => it.open)";
    assert_eq!(tab.eval(open), json!([true, false]));
    assert_eq!(tab.eval("document.activeElement.textContent"), "Evidence");

    drop(site);
    tab.until("document.getElementById('connection').textContent == 'Not connected'");
    assert!(tab.complaints().is_empty(), "{:?}", tab.complaints());
}

#[test]
#[cfg_attr(not(has_chromium), ignore = "needs chromium")]
fn hostile_texts_run_nothing_request_nothing_and_fit_a_narrow_screen_in_both_schemes() {
    let team = Team::new(&["ann", "bob"]);
    let (site, mut tab) = (dashboard(&team.seats[0], &[]), Tab::new());
    let screen = json!({"width": 400, "height": 800, "deviceScaleFactor": 1, "mobile": false});
    tab.call("Emulation.setDeviceMetricsOverride", screen);
    // The first page gets the texts by an update, and the second one when it loads.
    tab.open(&site.url(&site.home));
    let change = hostile_change(&team);
    tab.until("document.querySelector('.reason') != null");
    let assert_harmless = |tab: &mut Tab| {
        assert!(tab.text().contains(HOSTILE));
        let markup = "document.querySelectorAll('main :is(img, script), [style]').length";
        assert_eq!(tab.eval(markup), 0);
        assert_eq!(tab.eval("document.title.endsWith('git-quorum')"), true);
        assert_eq!(
            tab.eval("document.documentElement.scrollWidth <= 400"),
            true
        );
    };
    assert_harmless(&mut tab);
    tab.open(&site.url(&format!("{}/change/{change}", site.ledger())));
    assert_harmless(&mut tab);
    let overflows = "[...document.querySelectorAll('.diff')].some((it) => it.offsetWidth > 400)";
    assert_eq!(tab.eval(overflows), false);
    let own = site.url(&site.home);
    assert!(
        tab.requests().iter().all(|url| url.starts_with(&own)),
        "{:?}",
        tab.requests()
    );
    assert!(tab.complaints().is_empty(), "{:?}", tab.complaints());

    let backgrounds = ["light", "dark"].map(|scheme| {
        let features = json!([{"name": "prefers-color-scheme", "value": scheme}]);
        tab.call("Emulation.setEmulatedMedia", json!({"features": features}));
        tab.eval("getComputedStyle(document.body).backgroundColor")
    });
    assert_ne!(backgrounds[0], backgrounds[1]);

    // Even if some text became markup, the policy of the page would keep it from running.
    let careless = "<img src=x onerror='window.ran = true'>";
    tab.eval(&format!(
        "new Promise((done) => {{
            document.addEventListener('securitypolicyviolation', done);
            setTimeout(done, 10000);
            document.querySelector('main').innerHTML = {careless:?};
        }}).then(() => true)"
    ));
    assert_eq!(tab.eval("window.ran ?? false"), false);
}
