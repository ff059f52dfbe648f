//! `not_author` holds for whoever proposed the same change before.

use testutils::world::id;

use super::conditions::{condition, guarded, propose};

#[test]
fn an_author_cannot_approve_her_code_in_the_proposal_of_another_member() {
    let team = guarded();
    let [_, bob, carol, dave, _] = team.seats.as_slice() else {
        panic!()
    };
    propose(carol, "src/crypto/key");
    bob.sync();
    let commit = carol.git(&["rev-parse", "HEAD"]);
    let second = id(&bob.ok(&["propose", &commit, "--revive", "-m", "Keys"]));
    carol.approve(&second);
    let shown = carol.ok(&["status", &second]);
    assert_eq!(condition(&shown, "crypto")["satisfied"], false);
    assert_eq!(
        condition(&shown, "crypto")["missing"],
        serde_json::json!(["dave"])
    );
    dave.approve(&second);
    assert_eq!(
        condition(&dave.ok(&["status", &second]), "crypto")["satisfied"],
        true
    );
}

#[test]
fn a_change_that_all_holders_of_a_requirement_have_proposed_is_refused() {
    let team = guarded();
    let [_, bob, carol, dave, _] = team.seats.as_slice() else {
        panic!()
    };
    propose(carol, "src/crypto/key");
    let commit = carol.git(&["rev-parse", "HEAD"]);
    let again = ["propose", &commit, "--revive", "-m", "Keys"];
    dave.sync();
    let refusal = dave.no(6, "WOULD_NOT_COUNT", &again);
    let message = refusal["message"].as_str().unwrap();
    assert!(message.ends_with("Ask carol to propose it."), "{message}");
    bob.sync();
    bob.ok(&again);
}
