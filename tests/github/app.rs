//! Logging in as an App.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use git_quorum_forge::{Address, Answer, App, Error, Installation, Kind, Network};
use serde_json::json;

use crate::mock::app::{ID, private_key};
use crate::mock::{Mock, Reply};

const LOOKUP: &str = "apps/get-repo-installation";
const ISSUE: &str = "apps/create-installation-access-token";

fn issued(mock: &Mock) -> usize {
    mock.state().installed().tokens.len()
}

#[test]
fn an_app_has_its_own_account_and_the_rights_of_its_installation() {
    let mock = Mock::with_app(ID);
    let forge = &mock.forge;
    assert_eq!(forge.account().unwrap().id, "77");
    assert_eq!(forge.tells_who_may_write(), Ok(true));
    assert!(forge.repository().unwrap().may_push);
    assert_eq!(forge.may_change_workflows(), Ok(Answer::Yes));
    assert_eq!(issued(&mock), 1);

    mock.state().installed().permissions = json!({ "contents": "read" });
    mock.state().clock += 3600;
    assert!(!forge.repository().unwrap().may_push);
    assert_eq!(forge.may_change_workflows(), Ok(Answer::No));
}

#[test]
fn a_token_that_expires_during_a_visit_loses_no_call_and_doubles_no_write() {
    let mock = Mock::with_app(ID);
    mock.state().open("topic");
    for operation in ["pulls/get", "issues/list-comments", "pulls/list-reviews"] {
        mock.after(operation, |state| state.clock += 3600);
    }
    mock.forge.request(1).unwrap();
    mock.forge.post_comment(1, "Once").unwrap();
    assert_eq!(mock.forge.posts(1).unwrap().len(), 1);
    // Meanwhile, somebody has installed the App again.
    mock.state().installed().id += 1;
    assert_eq!(mock.forge.threads(1), Ok(Some(Vec::new())));
    assert_eq!(issued(&mock), 4);
}

#[test]
fn a_token_is_replaced_before_it_expires() {
    let mock = Mock::with_app(ID);
    mock.state().installed().lifetime = 600;
    mock.forge.open_requests().unwrap();
    mock.forge.open_requests().unwrap();
    assert_eq!(issued(&mock), 2);
}

#[test]
fn a_new_token_gets_time_to_become_known() {
    let mock = Mock::with_app(ID);
    mock.state().installed().lag = 1;
    assert_eq!(mock.forge.open_requests(), Ok(Vec::new()));
}

#[test]
fn a_refused_call_gets_only_one_new_token() {
    let mock = Mock::with_app(ID);
    mock.state().installed().lifetime = 0;
    assert_eq!(mock.forge.open_requests(), Err(Error::Unauthorized));
    assert_eq!(issued(&mock), 2);
}

#[test]
fn a_failed_login_is_explained_and_never_passes_for_the_answer_to_a_call() {
    let mock = Mock::with_app(ID);
    for (operation, status, words) in [
        (LOOKUP, 404, "App 4711 is not installed on"),
        (ISSUE, 403, "gives App 4711 no token: Because"),
        (ISSUE, 500, "cannot reach the forge"),
    ] {
        mock.reply_once(operation, Reply::failure(status, "Because"));
        // This call tolerates 403 and 404.
        let error = mock.forge.threads(1).unwrap_err();
        assert!(
            error.stops_all_calls() && error.to_string().contains(words),
            "{error}"
        );
    }
    let error = Mock::with_app(1).forge.account().unwrap_err();
    assert!(error.to_string().contains("not accept the key of App 1."));
}

#[test]
fn no_error_repeats_an_issued_token() {
    let mock = Mock::with_app(ID);
    mock.reply_once("pulls/get", Reply::failure(500, "Got issued-0"));
    let error = mock.forge.request(1).unwrap_err();
    assert!(error.to_string().ends_with("Got [token]"), "{error}");
}

#[test]
fn an_app_needs_a_whole_key_and_github() {
    let key = &private_key();
    for line_break in ["\r\n", "\n    ", " ", "", "\\n", "\\r\\n"] {
        let stored = key.replace('\n', line_break);
        for text in [format!("    {stored}"), format!("\"{stored}\""), stored] {
            assert!(App::new(ID, &text).is_ok(), "{line_break:?}");
        }
    }
    for wrong in ["", "token", &key[..900], &key.replace("MII", "AAA")] {
        assert!(App::new(ID, wrong).is_err());
    }
    let gitea = Address::parse("https://forge.invalid/acme/app", Kind::Gitea).unwrap();
    let app = App::new(ID, key).unwrap();
    assert!(Installation::new(&gitea, app, &Network::default()).is_err());
}

#[test]
fn a_key_may_be_stored_as_plain_base64() {
    let key = private_key();
    let body = String::from_iter(key.lines().filter(|it| !it.starts_with('-')));
    for stored in [BASE64_STANDARD.encode(&key), body] {
        let (start, end) = stored.split_at(76);
        assert!(App::new(ID, &format!("{start}\n{end}\n")).is_ok());
        assert!(App::new(ID, &format!("\"{stored}\"")).is_ok());
        assert!(App::new(ID, start).is_err());
    }
}

#[test]
fn both_kinds_of_rule_can_tie_a_status_to_an_app() {
    let mock = Mock::with_app(ID);
    let checks = json!([{ "context": "ours", "integration_id": ID }, { "context": "free" }]);
    mock.state().rules.push(json!({
        "type": "required_status_checks",
        "parameters": { "required_status_checks": checks },
    }));
    let checks = json!([{ "context": "ours", "app_id": 5 }, { "context": "free", "app_id": -1 }]);
    let required = json!({ "contexts": ["ours", "free"], "checks": checks });
    mock.state().protection = Some(json!({ "required_status_checks": required }));
    for is_admin in [true, false] {
        mock.state().is_admin = is_admin;
        assert_eq!(mock.forge.required_apps("main", "ours"), Ok(vec![5, ID]));
        assert_eq!(mock.forge.required_apps("main", "free"), Ok(Vec::new()));
    }
}
