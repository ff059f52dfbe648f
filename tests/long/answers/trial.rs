//! What a reviewer reads who looks at a proposal and tries it.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::team;
use testutils::world::id;

#[test]
fn a_proposal_is_read_tried_and_approved() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let (alice, bob) = (&seats[0], &seats[1]);
    stage.commit(alice, "greeting", "hello\n");
    let proposal = id(&alice.ok(&["propose", "-m", "Greet"]));
    let short = &proposal[..12];
    bob.sync();
    assert_snapshot!("diff", stage.show(bob, &["diff", short]));
    let tried = bob.ok(&["try", short, "--", "true"]);
    let directory = stage.readable(tried["folder"].as_str().unwrap());
    let shown = stage.show(bob, &["try", short, "--", "cat", "greeting"]);
    assert_snapshot!("try", shown.replace(&directory, "FOLDER"));
    assert_snapshot!(
        "review_run_fails",
        stage.show(bob, &["review", short, "--run", "exit 3"])
    );
    assert_snapshot!(
        "review_run",
        stage.show(bob, &["review", short, "--run", "cat greeting"])
    );
    assert_snapshot!("checkout", stage.show(bob, &["checkout", short]));
    assert!(bob.dir.join("greeting").exists());
}
