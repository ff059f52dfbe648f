//! The answers of the commands for auditors.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::team;

#[test]
fn an_exported_directory_is_announced_with_its_digest() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let alice = &seats[0];
    let run = alice.run(&["export", "../evidence"]);
    assert_eq!(run.code, 0, "{run:?}");
    assert_snapshot!("export", stage.readable(&run.out));
    stage.answer(alice, &["export", "../again"]);
}
