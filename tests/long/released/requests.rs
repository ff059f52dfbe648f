//! A panel in pull-request mode of an earlier release goes on under today's program.
//!
//! The recording includes Gitea's database and repository. So the panel finds its old posts on a
//! real forge, whichever calls of the API it uses today.

use std::fs;

use serde_json::json;

use super::gitea::{ADDRESS, Gitea, backed_requests};
use super::panel::{in_namespaces, readings, signed_settings, unpack};

// The numbers of the requests that the README of the release describes.
const FOR_THE_OWNER: u64 = 1;
const MERGED: u64 = 2;
const REJECTED: u64 = 3;
const CLEARED: u64 = 4;
const OPEN: u64 = 5;

#[test]
#[cfg_attr(
    not(all(has_gitea, has_namespaces)),
    ignore = "needs Gitea, Landlock and namespaces"
)]
fn an_old_panel_goes_on_with_its_pull_requests_and_repeats_nothing() {
    in_namespaces(|| go_on("0.4.0-5059ef47", Page::Reviews));
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_namespaces)),
    ignore = "needs Gitea, Landlock and namespaces"
)]
fn a_panel_of_0_5_0_goes_on_with_its_summaries_and_threads() {
    in_namespaces(|| go_on("0.5.0-68018691", Page::Summary));
}

#[test]
#[cfg_attr(
    not(all(has_gitea, has_namespaces)),
    ignore = "needs Gitea, Landlock and namespaces"
)]
fn a_panel_of_0_6_0_goes_on_with_its_summaries_and_threads() {
    in_namespaces(|| go_on("0.6.0-adc4772c", Page::Summary));
}

/// What a release posted on a request.
#[derive(Clone, Copy, PartialEq)]
enum Page {
    Reviews,
    /// One summary, and a thread for each problem.
    Summary,
}

fn go_on(release: &str, page: Page) {
    let solo = unpack(release, "requests.tgz");
    let gitea = Gitea::start(&solo);
    let ledger = solo.app.git(&["config", "quorum.ledger"]);
    let url = format!("http://{ADDRESS}/ann/app.git");
    let auditor = solo.world.seat("auditor", &url);
    assert_eq!(backed_requests(&auditor, &ledger), [MERGED]);
    let reviewed = [FOR_THE_OWNER, MERGED, REJECTED, CLEARED];
    let old_posts = reviewed.map(|number| gitea.posts(number));
    let old_settings = signed_settings(&solo);

    // Work on the forge continues while the owner upgrades the program.
    let open_head = gitea.head(OPEN);
    gitea.merge(&solo, CLEARED);
    gitea.pass_ci(&open_head);

    solo.app.ok(&["start"]);
    solo.wait(|| gitea.state(&open_head) == "success");
    solo.wait(|| !gitea.posts(OPEN).comments.is_empty());
    if page == Page::Reviews {
        solo.wait(|| gitea.posts(REJECTED).reviews.len() > old_posts[2].reviews.len());
    }
    gitea.merge(&solo, OPEN);
    assert_eq!(backed_requests(&auditor, &ledger), [MERGED, CLEARED, OPEN]);
    solo.app.ok(&["stop"]);

    for (number, old) in reviewed.into_iter().zip(old_posts) {
        let new = gitea.posts(number);
        match page {
            Page::Reviews => {
                // An open request gains its summary, and a problem its thread.
                let comments = new.comments.strip_prefix(&old.comments[..]).unwrap();
                let reviews = new.reviews.strip_prefix(&old.reviews[..]).unwrap();
                let is_open = [FOR_THE_OWNER, REJECTED].contains(&number);
                assert_eq!(comments.len(), usize::from(is_open), "{new:#?}");
                assert_eq!(reviews.len(), usize::from(number == REJECTED), "{new:#?}");
            }
            Page::Summary => {
                // The panel may edit a summary, but posts no second one.
                assert_eq!(new.comments.len(), old.comments.len(), "{new:#?}");
                assert_eq!(new.reviews, old.reviews);
            }
        }
        // The head of `CLEARED` is merged now.
        let state = if number == CLEARED {
            json!("pending")
        } else {
            old.state
        };
        assert_eq!(new.state, state);
    }
    assert_eq!(gitea.posts(OPEN).comments.len(), 1);
    assert_eq!(gitea.list("pulls?state=all").len(), 5);
    for number in FOR_THE_OWNER..=OPEN {
        gitea.assert_no_status_is_repeated(number);
    }

    for line in [
        "work that is merged",
        "work with a bug",
        "work that is cleared",
    ] {
        assert_eq!(readings(&solo, "a", line), 1, "{line}");
        assert_eq!(readings(&solo, "b", line), 1, "{line}");
    }
    // `a` had approved the open request, and `b` was still reading it.
    assert_eq!(readings(&solo, "a", "work that is open"), 1);
    assert_eq!(readings(&solo, "b", "work that is open"), 2);

    assert_eq!(signed_settings(&solo), old_settings);
    let events = fs::read_to_string(solo.panel().join("events.jsonl")).unwrap();
    assert!(!events.contains("damaged"), "{events}");
}
