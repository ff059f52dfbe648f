//! Pull requests that a panel proposes.

use git_quorum_core::ledger::{PullRequest, Receipt};
use serde_json::{Value, json};
use testutils::fixtures::dashboard::client::text;
use testutils::fixtures::dashboard::dashboard;
use testutils::forge_desk::{ForgeDesk, VOTER};
use testutils::lab;
use testutils::lab::forge;

use super::{events, needs, view};
use crate::e2e::dashboard::{HOSTILE, assert_quoted};

const URL: &str = "https://example.org/team/app/pulls/17";

/// Returns the state, the blocker and the stage of request 17.
fn standing(desk: &ForgeDesk) -> Value {
    let view = view(&desk.author, "#17");
    json!([view["state"], view["blocker"], view["request"]["stage"]])
}

fn listed(desk: &ForgeDesk) -> usize {
    desk.author.sync();
    let status = desk.author.ok(&["status"]);
    let count = |list: &str| status[list]["shown"].as_array().unwrap().len();
    count("proposals") + count("waiting_for_authors")
}

fn request() -> PullRequest {
    forge::pull_request(17, forge::OTHER_ACCOUNT)
}

#[test]
fn a_request_is_listed_from_its_reviews_until_its_merge() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    assert_eq!(standing(&desk), json!(["open", "reviews", "reviews"]));
    desk.approve(id);
    assert_eq!(standing(&desk), json!(["open", "checks", "checks"]));
    desk.report(id, head, None);
    assert_eq!(standing(&desk), json!(["approved", "votes", "votes"]));
    desk.decide(id);
    assert_eq!(standing(&desk), json!(["decided", "votes", "votes"]));
    desk.sign_tip(Some((id, head)));
    assert_eq!(standing(&desk), json!(["decided", "merge", "cleared"]));

    assert_eq!(listed(&desk), 1);
    let agenda = desk.author.ok(&["next"]);
    assert_eq!(agenda["tasks"]["shown"], json!([]), "nobody lands it");
    desk.author
        .no(6, "TIMEOUT", &["wait", "#17", "--timeout=0"]);

    desk.confirm(desk.merge(id, head));
    assert_eq!(standing(&desk), json!(["landed", null, "merged"]));
    assert_eq!(listed(&desk), 0);
    desk.author.ok(&["wait", "#17", "--timeout=0"]);
}

#[test]
fn a_request_stays_as_it_is_when_main_moves() {
    let desk = ForgeDesk::new();
    let (id, _) = desk.open(17);
    desk.approve(id);
    let (other, head) = desk.open(18);
    desk.approve(other);
    desk.clear(other, head);
    desk.confirm(desk.merge(other, head));

    assert_eq!(standing(&desk), json!(["open", "checks", "checks"]));
    assert_eq!(desk.author.sync()["entries"], json!([]), "nobody renews it");
    assert_eq!(view(&desk.author, id)["rivals"]["shown"], json!([]));
}

#[test]
fn failed_ci_and_a_rejection_block_a_request_and_leave_it_open() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    desk.approve(id);
    desk.report(id, head, Some("test greet failed"));
    assert_eq!(
        standing(&desk),
        json!(["open", "failed-check", "failed-check"])
    );
    let waited = desk
        .author
        .no(6, "NOT_DECIDED", &["wait", "#17", "--timeout=0"]);
    assert_eq!(
        waited["data"]["objection"],
        "forge: ci failed: test greet failed"
    );
    assert_eq!(
        waited["hint"],
        format!("push a fix to the pull request #17 {URL}")
    );

    desk.report(id, head, None);
    assert_eq!(standing(&desk), json!(["approved", "votes", "votes"]));
    desk.reject(VOTER, id, "It is rude.");
    assert_eq!(standing(&desk), json!(["open", "objection", "objection"]));
    assert_eq!(listed(&desk), 1);
    let owed = &desk.author.ok(&["status"])["owed"]["shown"];
    assert_eq!(*owed, json!([]), "the member forge revises nothing");
}

#[test]
fn an_updated_head_needs_its_own_checks_and_tips() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    desk.approve(id);
    desk.clear(id, head);
    let updated = desk.push("updated", "other", "other\n");

    desk.report(id, updated, Some("test greet failed"));
    assert_eq!(
        standing(&desk),
        json!(["decided", "failed-check", "failed-check"])
    );
    desk.report(id, updated, None);
    assert_eq!(standing(&desk), json!(["decided", "votes", "votes"]));
    desk.sign_tip(Some((id, updated)));
    assert_eq!(standing(&desk), json!(["decided", "merge", "cleared"]));
    assert_eq!(
        view(&desk.author, id)["request"]["head"],
        updated.to_string()
    );
}

#[test]
fn a_replaced_clearance_has_not_landed_although_it_gets_a_receipt() {
    let desk = ForgeDesk::new();
    let (old, head) = desk.open(17);
    desk.approve(old);
    desk.clear(old, head);
    let head = desk.push("request-17", "request-17", "good day\n");
    let new = desk.propose("forge", request(), head, Some(old));
    desk.say(VOTER, vec![desk.revocation(old, "It was revised.")]);
    assert_eq!(view(&desk.author, "#17")["id"], new.to_string());

    desk.approve(new);
    desk.clear(new, head);
    let receipt = desk.merge(new, head);
    desk.confirm(receipt);
    desk.say(
        VOTER,
        vec![
            Receipt {
                proposal: old,
                ..receipt
            }
            .into(),
        ],
    );
    let replaced = view(&desk.author, old);
    assert_eq!(replaced["state"], "withdrawn");
    assert_eq!(replaced["request"]["stage"], "replaced");
    assert_eq!(standing(&desk), json!(["landed", null, "merged"]));
}

#[test]
fn a_revoked_clearance_is_stale_even_if_the_forge_merges_it() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    desk.approve(id);
    desk.clear(id, head);
    desk.say(VOTER, vec![desk.revocation(id, "It was closed.")]);
    assert_eq!(standing(&desk), json!(["stale", "outdated", "outdated"]));
    assert_eq!(listed(&desk), 0);
    desk.confirm(desk.merge(id, head));
    assert_eq!(standing(&desk)[0], "stale");
    desk.say("forge", vec![lab::withdraw(id)]);
    assert_eq!(standing(&desk), json!(["withdrawn", null, "closed"]));
}

#[test]
fn the_owner_waives_late_ci_and_answers_a_notice_on_a_clearance() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    desk.approve(id);
    assert_eq!(needs(&desk), Vec::<Value>::new());
    let follow = |need: &Value| {
        let command = need["commands"][0].as_str().unwrap();
        let words = Vec::from_iter(command.split(' ').skip(2));
        desk.owner.ok(&words);
    };

    desk.ask_owner(id, "CI is late");
    let need = &needs(&desk)[0];
    assert_eq!(
        json!([need["kind"], need["request"]["url"]]),
        json!(["waive", URL])
    );
    follow(need);
    assert_eq!(standing(&desk), json!(["approved", "votes", "votes"]));

    desk.decide(id);
    desk.sign_tip(Some((id, head)));
    desk.ask_owner(id, "it adds packages");
    assert_eq!(
        standing(&desk),
        json!(["decided", "person", "needs-person"])
    );
    let need = &needs(&desk)[0];
    assert_eq!(need["reason"], "codex: it adds packages");
    follow(need);
    assert_eq!(standing(&desk), json!(["decided", "merge", "cleared"]));
    assert_eq!(needs(&desk), Vec::<Value>::new());
}

#[test]
fn a_revision_of_a_request_that_the_owner_rejected_waits_for_her() {
    let desk = ForgeDesk::new();
    let (old, head) = desk.open(17);
    desk.approve(old);
    desk.clear(old, head);
    desk.reject("owner", old, "Not now.");
    assert_eq!(
        standing(&desk),
        json!(["decided", "objection", "objection"])
    );

    let head = desk.push("request-17", "request-17", "good day\n");
    let new = desk.propose("forge", request(), head, Some(old));
    desk.approve(new);
    desk.report(new, head, None);
    assert_eq!(standing(&desk), json!(["open", "reviews", "reviews"]));
    let needs = needs(&desk);
    assert_eq!(
        json!([needs[0]["kind"], needs[0]["change_id"]]),
        json!(["approve", new])
    );
}

#[test]
fn a_number_or_an_address_names_a_request_unless_two_members_claim_it() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    assert_eq!(
        view(&desk.author, format!("{URL}/files"))["id"],
        id.to_string()
    );
    assert_eq!(
        desk.author.ok(&["show", "#17"])["proposal"]["id"],
        id.to_string()
    );
    desk.author.ok(&["diff", "#17"]);
    desk.author.no(3, "NOT_FOUND", &["status", "#18"]);
    let elsewhere = "https://example.org/team/other/pulls/17";
    desk.author.no(3, "NOT_FOUND", &["status", elsewhere]);

    let claim = desk.propose("owner", request(), head, None);
    desk.author.sync();
    desk.author
        .no(2, "AMBIGUOUS", &["comment", "#17", "-m", "Why?"]);
    let shown = desk.author.run(&["status", &claim.to_string()]).out;
    assert!(shown.contains("by octocat (according to owner)"), "{shown}");
}

#[test]
fn tasks_and_events_name_the_request_and_its_author() {
    let desk = ForgeDesk::new();
    let (id, head) = desk.open(17);
    let proposed = &events(&desk.author)[0];
    assert_eq!(proposed["event"], "proposed");
    assert_eq!(proposed["request"]["author"], "octocat");
    let task = &desk.author.ok(&["next", "--member", VOTER])["tasks"]["shown"][0];
    assert_eq!(
        json!([task["kind"], task["request"]["url"]]),
        json!(["review", URL])
    );

    desk.approve(id);
    desk.clear(id, head);
    let kinds = |events: Vec<Value>| Value::from_iter(events.iter().map(|it| it["event"].clone()));
    assert_eq!(kinds(events(&desk.author)), json!(["approved", "decided"]));
    desk.confirm(desk.merge(id, head));
    let merged = events(&desk.author);
    assert_eq!(merged[0]["request"]["stage"], "merged");
    assert_eq!(kinds(merged), json!(["landed"]));
}

#[test]
fn the_dashboard_links_only_web_addresses_and_keeps_logins_as_text() {
    let desk = ForgeDesk::new();
    let (merged, head) = desk.open(17);
    desk.approve(merged);
    desk.clear(merged, head);
    desk.confirm(desk.merge(merged, head));
    let hostile = PullRequest {
        login: HOSTILE.to_owned(),
        url: "javascript:alert(1)".to_owned(),
        ..forge::pull_request(18, forge::OTHER_ACCOUNT)
    };
    let head = desk.push("request-18", "file", "text\n");
    let open = desk.propose("forge", hostile, head, None);
    assert_eq!(view(&desk.author, open)["request"]["url"], Value::Null);

    let site = dashboard(&desk.author, &[]);
    let board = site.until(&site.home, "#18");
    assert_quoted(&board, 1);
    assert!(!board.contains("javascript:"), "{board}");
    let (_, landed) = board.split_once("id=\"landed\"").unwrap();
    assert!(
        landed.contains(&format!("<a href=\"{URL}\" rel=\"noreferrer\">#17</a>")),
        "{board}"
    );
    let page = site.page(&format!("{}/change/{merged}", site.ledger()));
    assert!(
        text(&page).contains("#17 octocat to main"),
        "{}",
        text(&page)
    );
    assert!(
        text(&page).contains(&format!("Commit {}", desk.main())),
        "{}",
        text(&page)
    );
}
