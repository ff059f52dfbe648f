//! `git quorum check-certificate`: which forms of a certificate count, and whose signatures.

use git_quorum_audit::certificate::{Agreed, Certificate, CertificateError, certify, check};
use git_quorum_core::ledger::Statement;
use serde_json::{Value, json};
use testutils::lab::{Lab, propose};

const FOUR: [&str; 4] = ["a", "b", "c", "d"];

/// The certificate of a decision by a, b and c, as its file holds it.
fn certificate() -> Value {
    let mut lab = Lab::new(&FOUR);
    let proposal = lab.say("a", vec![propose(lab.ledger, 1)]);
    let three = &FOUR[..3];
    lab.support(three, proposal);
    for member in three {
        let vote: Statement = lab.precommit(member, lab.ledger, proposal, 0);
        lab.say(member, vec![vote]);
    }
    let decision = lab.tally.decision(proposal).unwrap();
    serde_json::to_value(certify(&lab.tally, &decision).unwrap()).unwrap()
}

fn checked(file: &Value) -> Result<Agreed, CertificateError> {
    check(&serde_json::from_value::<Certificate>(file.clone()).unwrap())
}

fn url_safe(text: &mut Value) {
    let safe = text.as_str().unwrap().replace('+', "-").replace('/', "_");
    *text = json!(safe.trim_end_matches('='));
}

/// DSSE lets tools write URL-safe base64, leave out `keyid`, name keys in their own way, and add
/// members.
#[test]
fn a_certificate_that_another_tool_wrote_again_is_valid() {
    let own = certificate();
    let agreed = checked(&own).unwrap();
    assert_eq!(agreed.signers.len(), 3);
    for keyid in [
        None,
        Some(json!(null)),
        Some(json!("")),
        Some(json!("SHA256:x")),
    ] {
        let mut other = own.clone();
        other["extension"] = json!({"kind": "x"});
        url_safe(&mut other["payload"]);
        for signature in other["signatures"].as_array_mut().unwrap() {
            url_safe(&mut signature["sig"]);
            let signature = signature.as_object_mut().unwrap();
            signature.remove("keyid");
            signature.insert("cert".to_owned(), json!("x"));
            signature.extend(keyid.clone().map(|id| ("keyid".to_owned(), id)));
        }
        assert_eq!(checked(&other), Ok(agreed.clone()), "{keyid:?}");
    }
}

#[test]
fn one_key_under_several_names_counts_once() {
    let mut file = certificate();
    let signatures = file["signatures"].as_array_mut().unwrap();
    signatures.truncate(2);
    let mut again = signatures[0].clone();
    again["keyid"] = json!("another name");
    signatures.push(again);
    let too_few = CertificateError::TooFew {
        valid: 2,
        quorum: 3,
    };
    assert_eq!(checked(&file), Err(too_few));
}
