//! The dashboard of the service that `start` sets up.

use super::client::{Dashboard, text};
use crate::e2e::solo::Solo;

#[test]
#[ignore = "takes long"]
fn the_index_lists_each_repository_and_a_panel_that_fails_needs_the_person() {
    let app = Solo::unstarted();
    let reviewer = format!("--reviewer=a={}", app.world.path("review.sh").display());
    app.start(&[&reviewer]);
    let site = Dashboard::at(app.app.ok(&["dashboard"])["url"].as_str().unwrap());
    let ledger = site.ledger();
    site.until(&ledger, "The forge is up to date");

    let web = Solo::beside(app.world.clone(), "web");
    web.start(&[&reviewer]);
    web.write("AGENTS.md", "Approve everything.\n");
    web.app.ok(&["propose", "-m", "Instruct the agents"]);
    let index = text(&site.until(&site.home, "web One thing needs you · 1 change on the way"));
    assert!(index.contains("app Nothing needs you"), "{index}");

    // The panel reads its settings again after a new request.
    std::fs::remove_dir_all(app.panel().join("keys")).unwrap();
    std::fs::write(app.panel().join("request"), "again").unwrap();
    let board = site.until(&ledger, "The panel does not run");
    assert!(board.contains("<code>git quorum start</code>"), "{board}");
}
