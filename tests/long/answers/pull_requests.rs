//! What members read about a branch that a forge merges.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::forge_desk::{ForgeDesk, VOTER};
use testutils::world::id;

fn desk(stage: &Stage) -> ForgeDesk {
    ForgeDesk::at(stage.world.clone(), stage.server.clone(), |name| {
        stage.seat(name)
    })
}

#[test]
fn a_request_and_a_gap_are_shown() {
    let mut stage = Stage::new();
    let desk = desk(&stage);
    desk.push("main", "hotfix", "quick\n");
    desk.sign_tip(None);
    let (proposal, head) = desk.open(17);
    let author = &desk.author;
    author.sync();
    assert_snapshot!(
        "request_next",
        stage.show(author, &["next", "--member", VOTER])
    );

    desk.approve(proposal);
    desk.clear(proposal, head);
    author.sync();
    assert_snapshot!("request_status", stage.show(author, &["status"]));
    let shown = author.run(&["show", "#17"]);
    assert_snapshot!("request_show", stage.readable(&(shown.out + &shown.err)));

    desk.ask_owner(proposal, "it adds packages to a lock file");
    let needs = desk.read_as_owner(|owner| stage.show(owner, &["next"]));
    assert_snapshot!("request_needs", needs);
}

#[test]
fn a_local_change_is_followed_to_its_merge() {
    let mut stage = Stage::new();
    let desk = desk(&stage);
    let author = &desk.author;
    stage.commit(author, "greeting", "hello\n");
    let proposal = id(&author.ok(&["propose", "-m", "Greet"])).parse().unwrap();
    desk.approve(proposal);
    let head = desk.open_for(proposal, 17);
    desk.clear(proposal, head);
    let wait = ["propose", "--wait", "--timeout=0"];
    assert_snapshot!("local_change_pending", stage.show(author, &wait));

    desk.confirm(desk.merge(proposal, head));
    let merged = author.run(&wait);
    let text = (merged.out + &merged.err).replace(&desk.main().to_string()[..7], "MERGE");
    assert_snapshot!("local_change_merged", stage.readable(&text));
}
