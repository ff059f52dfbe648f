//! A panel in pull-request mode moves to another machine.

use git_quorum_forge::CheckState;
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::solo::moves::{Server, export};

#[test]
fn the_new_machine_clears_a_request_that_was_opened_during_the_move() {
    let hosted = Hosted::new(&["--maintainer=bob"]);
    let (first, head) = hosted.request("one", "one", "fine\n");
    hosted.wait_for_status(&head, CheckState::Success);
    export(&hosted.solo);
    hosted.project.merge(&hosted.ann, first, "squash");
    let (_, head) = hosted.request("two", "two", "fine\n");

    let server = Server::new(&hosted.solo, "server");
    assert_eq!(server.import()["pull_requests"]["maintainers"][0], "bob");
    hosted.wait_for_status(&head, CheckState::Success);
    // The merge that no panel has seen gets its receipt.
    hosted.solo.wait(|| {
        server.clone.sync();
        server.clone.run(&["verify"]).code == 0
    });
    hosted.solo.app.sync();
    assert!(!hosted.solo.panel().join("keys").exists());
}
