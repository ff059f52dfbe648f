//! Commits that reach the branch without a clearance.

use git_quorum_core::ledger::Acknowledge;
use serde_json::{Value, json};
use testutils::forge_desk::ForgeDesk;
use testutils::lab::forge;

use super::{events, needs};

fn branch(desk: &ForgeDesk) -> Value {
    desk.author.sync();
    desk.author.ok(&["status"])["forge_branches"][0].take()
}

#[test]
fn a_fresh_merge_needs_nobody_while_its_receipt_is_on_the_way() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    desk.approve(id);
    desk.clear(id, head);
    desk.owner.sync();
    let receipt = desk.merge(id, head);

    assert_eq!(events(&desk.owner), Vec::<Value>::new());
    assert_eq!(needs(&desk), Vec::<Value>::new());
    assert_eq!(branch(&desk)["unconfirmed"], 1);
    desk.confirm(receipt);
    let branch = branch(&desk);
    assert_eq!(
        json!([branch["unconfirmed"], branch["counts"]["backed"]]),
        json!([0, 1])
    );
}

#[test]
fn a_direct_push_needs_the_owner_once_and_until_she_acknowledges_it() {
    let desk = ForgeDesk::new();
    let start = desk.main();
    let gap = desk.push("main", "hotfix", "quick\n");
    desk.sign_tip(None);

    let reason = format!("has 1 commit that no quorum cleared ({})", gap.short());
    let news = events(&desk.owner);
    assert_eq!(
        json!([news.len(), news[0]["event"]]),
        json!([1, "needs-person"])
    );
    assert_eq!(news[0]["reason"], format!("main {reason}"));
    assert_eq!(events(&desk.owner), Vec::<Value>::new());
    assert_eq!(needs(&desk)[0]["kind"], "gaps");
    assert_eq!(branch(&desk)["gaps"]["shown"], json!([gap]));
    for command in ["status", "next", "prime"] {
        let said = desk.author.run(&[command]).out;
        assert!(
            said.contains(&format!("main {reason}: git quorum audit")),
            "{said}"
        );
    }

    let acknowledgement = Acknowledge {
        from: Some(start),
        paths: Vec::new(),
        name: forge::main_branch(),
        text: "Hotfix.".to_owned(),
        to: Some(gap),
    };
    desk.say("owner", vec![acknowledgement.into()]);
    assert_eq!(events(&desk.author), Vec::<Value>::new());
    assert_eq!(branch(&desk)["gaps"]["shown"], json!([]));
    assert_eq!(branch(&desk)["counts"]["gaps"], 1);
}

#[test]
fn a_force_push_needs_the_owner() {
    let desk = ForgeDesk::new();
    let start = desk.main().to_string();
    let (id, head) = desk.open(17);
    desk.approve(id);
    desk.clear(id, head);
    desk.confirm(desk.merge(id, head));
    desk.owner.sync();
    desk.git(&["update-ref", "refs/heads/main", &start]);

    assert_eq!(events(&desk.owner)[0]["reason"], "main was rewritten");
    assert_eq!(needs(&desk)[0]["reason"], "it was rewritten");
    assert_eq!(branch(&desk)["rewritten"], true);
}
