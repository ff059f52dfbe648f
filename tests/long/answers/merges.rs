//! The output for auditors and owners about a branch that a forge merges.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::evidence::merges::scene::{add_four_gaps, merge, publish, report};
use testutils::forge_lab::{ForgeLab, OWNER};

#[test]
fn gaps_are_shown_listed_and_acknowledged() {
    let mut stage = Stage::new();
    let mut forge = ForgeLab::new();
    let merged = merge(&mut forge, "hello");
    let [pushed, ..] = add_four_gaps(&mut forge);
    publish(&forge, &stage.server);
    let owner = stage.seat(OWNER);
    owner.join(OWNER);

    assert_snapshot!("verify_gaps", stage.show(&owner, &["verify"]));
    assert_snapshot!("why_merged", stage.show(&owner, &["why", "hello:1"]));
    assert_snapshot!("why_gap", stage.show(&owner, &["why", "pushed:1"]));
    let pushed = pushed.to_string();
    let preview = stage.show(&owner, &["acknowledge", &pushed]);
    assert_snapshot!("acknowledge_preview", preview);
    let signed = owner.run(&["acknowledge", &pushed, "-m", "Hotfix for the outage."]);
    assert_snapshot!("acknowledge", stage.readable(&(signed.out + &signed.err)));

    stage.answer(&owner, &["audit"]);
    for format in ["text", "md", "csv"] {
        let text = stage.readable(&report(&owner, format));
        assert_snapshot!(format!("audit_gaps_{format}"), text);
    }

    let id = merged.proposal.to_string();
    let (_, written) = stage.answer(&owner, &["certificate", &id, "-o", "cert"]);
    let digest = written["data"]["charter"].as_str().unwrap();
    let checked = stage.show(&owner, &["check-certificate", "cert", "--charter", digest]);
    assert_snapshot!("check_clearance", checked);

    stage.answer(&owner, &["acknowledge", "--all", "-m", "Reverted."]);
    let key = stage.key("auditor");
    stage.answer(&owner, &["attest", "main", "--key", &key, "-o", "first"]);
    let attested = owner.run(&["attest", "main", "--key", &key, "-o", "second"]);
    assert_snapshot!("attest_merges", stage.readable(&attested.out));
}
