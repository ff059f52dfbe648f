//! A quarter with ten different irregular events. `GIT_QUORUM_QUARTER=FILE` keeps its HTML report.

mod team;
mod truth;

use serde_json::{Value, json};
use testutils::fixtures::evidence::merges::scene::{Scene, report};
use testutils::forge_lab::acknowledge;
use testutils::lab::withdraw;
use testutils::world::Seat;

use self::team::{Team, maintainer};

const ACCEPTED: &str = "accepted by bea over the objection of codex";
const REFUND: &str =
    "def refund(order, share):\n    cents = int(order.total * share)\n    return cents\n";
const CODE: &str = "import shop\nshop.run()\n";

fn january(team: &mut Team) {
    team.ordinary("bob", "Add refunds", &[("refund.py", REFUND)]);

    // The finding is at a line that this change does not write.
    let partial = format!("{REFUND}SHARES = [1 / 3, 1 / 2]\n");
    let request = team.open("bob", "Allow partial refunds", &[("refund.py", &partial)]);
    let finding = "blocking: refund.py:2: Three refunds of a third each lose one cent.";
    team.reject(&request, finding);
    team.relay(
        &request,
        finding,
        "accepted",
        "bea",
        "Finance can live with a cent until April.",
    );
    team.pass_ci(&request);
    team.merge(&request, "bob", &[]);

    let moved = format!("# Refunds.\n\n{partial}");
    team.ordinary(
        "dana",
        "Document the refund module",
        &[("refund.py", &moved)],
    );

    let request = team.open("dana", "Cache exchange rates", &[("rates.py", CODE)]);
    team.approve(&request, &[]);
    team.report(&request, "forge", false, "integration.yml failed.", &[]);
    team.report(
        &request,
        "forge",
        true,
        "The bank's sandbox is down.",
        &[&maintainer("carl")],
    );
    team.merge(&request, "dana", &[]);

    let request = team.open(
        "renovate",
        "Update the checkout action",
        &[("ci.yml", "v5\n")],
    );
    team.approve(&request, &[]);
    team.witness(&request, "bea");
    team.pass_ci(&request);
    team.merge(&request, "bea", &[("bea", true)]);

    // This one is overridden and waived, but never merged.
    let request = team.open("bob", "Try another payment provider", &[("pay.py", CODE)]);
    team.reject(&request, "blocking: pay.py:2: The card number is logged.");
    team.override_reviews(&request, "It is only a trial.");
    team.report(&request, "alice", true, "It needs no tests.", &[]);
    team.clear(&request);
    team.forge.say("forge", vec![withdraw(request.id)]);

    let request = team.open("carl", "Export orders as CSV", &[("export.py", CODE)]);
    team.reject(
        &request,
        "blocking: export.py:2: The export loads all orders into memory.",
    );
    team.override_reviews(&request, "The tax office needs the file today.");
    team.pass_ci(&request);
    team.merge(&request, "carl", &[]);
}

fn february(team: &mut Team) {
    team.ordinary(
        "bea",
        "Show delivery dates in the cart",
        &[("cart.py", CODE)],
    );

    let edits = [("search.py", CODE)];
    let request = team.open("bob", "Search customers by name", &edits);
    team.reject(
        &request,
        "blocking: search.py:2: The name goes into the SQL query unescaped.",
    );
    team.pass_ci(&request);
    team.push("bob", "Search customers by name (#9)", &edits);
    // Neither another member nor a later observation can blame somebody else.
    team.observe("alice", &request, "erin", &[]);
    team.observe("forge", &request, "dana", &[]);
    team.observe("forge", &request, "erin", &[]);
    team.forge.say("forge", vec![withdraw(request.id)]);

    team.ordinary("carl", "Translate the invoice", &[("invoice.py", CODE)]);

    let request = team.open("dana", "Retry failed webhooks", &[("hooks.py", CODE)]);
    let finding = "blocking: hooks.py:2: A retry can charge the customer twice.";
    team.reject(&request, finding);
    team.relay(
        &request,
        finding,
        "dismissed",
        "carl",
        "The provider drops duplicates.",
    );
    team.pass_ci(&request);
    team.merge(&request, "dana", &[]);

    team.ordinary("bob", "Paginate the order list", &[("orders.py", CODE)]);

    let before = team.forge.main;
    team.push(
        "carl",
        "Raise the connection limit",
        &[("db.toml", "pool = 200\n")],
    );
    let mut acknowledgement = acknowledge(Some(before), Some(team.forge.main), &[]);
    acknowledgement.text = "Hotfix during the outage.".to_owned();
    team.forge.sign(&["alice"], acknowledgement);

    let request = team.open("bob", "Keep sessions for 90 days", &[("session.py", CODE)]);
    team.approve(&request, &[]);
    team.pass_ci(&request);
    team.merge(&request, "bob", &[("erin", false)]);

    team.ordinary("dana", "Validate postal codes", &[("address.py", CODE)]);
}

fn march(team: &mut Team) {
    let request = team.open("erin", "Add the sales chart", &[("chart.min.js", "x\n")]);
    team.approve(&request, &["not read: chart.min.js (generated)"]);
    team.pass_ci(&request);
    team.merge(&request, "erin", &[("bob", true)]);

    team.ordinary(
        "bea",
        "Send a mail when an order ships",
        &[("mail.py", CODE)],
    );

    let edits = [("tax.py", CODE)];
    let request = team.open("dana", "Apply the new VAT rates", &edits);
    team.report(&request, "forge", false, "unit-tests.yml failed.", &[]);
    team.push("dana", "Apply the new VAT rates (#17)", &edits);
    team.observe("forge", &request, "bea", &[]);
    team.forge.say("forge", vec![withdraw(request.id)]);

    let request = team.open(
        "carl",
        "Rotate logs daily",
        &[("deploy/logs.conf", "daily\n")],
    );
    team.approve(&request, &[]);
    team.report(
        &request,
        "forge",
        true,
        "",
        &["no CI ran: path filters exclude this change"],
    );
    team.merge(&request, "carl", &[("dana", true)]);

    team.ordinary("bob", "Remove the old coupon page", &[("coupons.py", CODE)]);
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

#[test]
#[ignore = "takes long"]
fn the_audit_of_a_quarter_names_ten_irregular_events_and_who_is_responsible() {
    let mut team = Team::new();
    january(&mut team);
    february(&mut team);
    march(&mut team);
    let scene = Scene::of(team.forge);
    let auditor = scene.auditor();
    if let Some(file) = std::env::var_os("GIT_QUORUM_QUARTER") {
        std::fs::write(file, report(&auditor, "html")).unwrap();
    }

    let audit = auditor.ok(&["audit"]);
    check_exceptions(&audit);
    check_approvals(&audit);
    for format in ["text", "md", "csv", "html"] {
        let text = report(&auditor, format);
        for words in [
            ACCEPTED,
            "ci WAIVED",
            "ci did not run",
            "refund.py:2 (now line 4)",
        ] {
            assert!(text.contains(words), "{format} lacks {words}: {text}");
        }
        for caveat in ["one machine holds all voters", "not signatures"] {
            assert!(format == "csv" || text.contains(caveat), "{format}");
        }
    }
    // Three changes are gaps, and three rest on an override, an acceptance or a dismissal.
    let verdict = auditor.run(&["verify"]).out;
    assert!(
        verdict.contains("approved 13 of 19 changes") && verdict.contains("For 3 of 19 changes"),
        "{verdict}"
    );
    let run = "codex ran codex 2.1 with the model gpt-5\n";
    let text = auditor.run(&["audit", "--all"]).out;
    assert!(text.contains(run) && !text.contains(&format!("{run}    {run}")));
    for command in [&["show", "#2"][..], &["why", "#2"], &["status", "#2"]] {
        let text = auditor.run(command).out;
        assert!(text.contains(ACCEPTED), "{text}");
        for approval in ["codex approves", "approved by codex", "(claude, codex"] {
            assert!(!text.contains(approval), "{text}");
        }
    }
    let measures = auditor.ok(&["audit", "--reviewers"]);
    let codex = items(&measures["reviewers"]).find(|it| it["member"] == "codex");
    assert_eq!(codex.unwrap()["approvals"], 13);
    check_why(
        &scene.clone_as("plain"),
        &scene.forge.lab.ledger.to_string(),
    );
}

#[test]
fn a_self_approval_an_absent_reviewer_and_a_late_objection_are_exceptions() {
    let mut team = Team::new();
    let request = team.open("bob", "Add refunds", &[("refund.py", REFUND)]);
    team.approve(&request, &["not read by: gemini"]);
    team.pass_ci(&request);
    team.merge(&request, "bob", &[("bob", true)]);
    let request = team.open("bob", "Cache exchange rates", &[("rates.py", CODE)]);
    team.approve(&request, &[]);
    team.pass_ci(&request);
    team.merge(&request, "bob", &[]);
    team.reject(&request, "blocking: rates.py:2: The cache never expires.");

    let scene = Scene::of(team.forge);
    let auditor = scene.auditor();
    let audit = auditor.ok(&["audit"]);
    let exceptions = items(&audit["records"]).flat_map(|it| items(&it["exceptions"]));
    assert_eq!(
        Vec::from_iter(exceptions.map(|it| &it["kind"])),
        ["self-approval", "absent-reviewer", "late-objection"]
    );
    assert!(report(&auditor, "text").contains("Approved by its author (1), Late objection (1)"));
}

#[test]
fn a_gap_that_names_a_merged_proposal_does_not_take_its_row_in_the_csv() {
    let mut team = Team::new();
    let request = team.open("bob", "Add refunds", &[("refund.py", REFUND)]);
    team.approve(&request, &[]);
    team.pass_ci(&request);
    team.merge(&request, "carl", &[]);
    team.push("bob", "Add more refunds", &[("refund.py", CODE)]);
    team.observe("forge", &request, "dana", &[]);

    let scene = Scene::of(team.forge);
    let csv = report(&scene.auditor(), "csv");
    for merger in ["carl", "dana"] {
        assert!(csv.contains(&format!("\"bob\",\"{merger}\"")), "{csv}");
    }
}

fn check_exceptions(audit: &Value) {
    let mut exceptions = Vec::new();
    let mut defects = Vec::new();
    for record in items(&audit["records"]) {
        let number = &record["request"]["number"];
        exceptions.extend(
            items(&record["exceptions"]).map(|it| json!([number, it["kind"], it["responsible"]])),
        );
        defects
            .extend(items(&record["known_defects"]).map(|it| json!([number, it["accepted_by"]])));
    }
    let expected = json!([
        [2, "accepted", ["bea"]],
        [4, "waiver", ["carl"]],
        [7, "override", ["alice"]],
        [9, "gap", ["dana"]],
        [9, "over-objection", ["dana"]],
        [11, "dismissed", ["carl"]],
        [null, "gap", []],
        [13, "over-requested-changes", ["bob"]],
        [15, "unread-files", ["erin"]],
        [17, "gap", ["bea"]],
        [17, "over-failed-check", ["bea"]],
        [18, "no-ci", []],
    ]);
    assert_eq!(json!(exceptions), expected);
    assert_eq!(
        json!(defects),
        json!([[2, ["bea"]], [7, ["alice"]], [9, []]])
    );
    let unmerged = &audit["decisions"][5];
    assert_eq!(unmerged["checks"][0]["by_hand"], true);
    assert_eq!(unmerged["exceptions"], json!([]));
}

fn check_approvals(audit: &Value) {
    let records = &audit["records"];
    assert_eq!(
        records[1]["models"],
        json!([{"member": "claude", "model": "opus"}])
    );
    assert_eq!(
        records[4]["people"],
        json!([{"name": "bea", "account": "id-bea", "basis": "maintainer", "is_author": false}])
    );
    assert_eq!(
        audit["forge_branches"][0]["merges"]["shown"][1]["approvals"],
        json!(["claude"])
    );
    assert!(
        items(&audit["approvals"]).all(|it| it["author"] != "forge" && it["approver"] != "forge")
    );
}

fn check_why(plain: &Seat, ledger: &str) {
    let at = |line| plain.run(&["why", line, "--genesis", ledger]).out;
    let moved = at("refund.py:4");
    assert!(
        moved.contains("Known defect") && moved.contains(ACCEPTED),
        "{moved}"
    );
    let other = at("refund.py:2");
    assert!(
        other.contains("merged by dana") && !other.contains("Known defect"),
        "{other}"
    );
    let gap = at("search.py:2");
    assert!(
        gap.contains("Known defect") && gap.contains("Responsible: dana"),
        "{gap}"
    );
}

mod on_demand {
    use git_quorum_core::id::ObjectFormat;

    use super::Team;
    use testutils::fixtures::evidence::merges::scene::publish;
    use testutils::forge_lab::files::create_repository;

    /// Writes the repositories `3.git`, `300.git` and `3000.git` into `$GIT_QUORUM_HISTORIES`, for
    /// judging the layout of reports. Each line of the file `findings` there becomes a known defect.
    #[test]
    #[ignore = "writes files"]
    fn write_histories() {
        let directory = std::path::PathBuf::from(std::env::var_os("GIT_QUORUM_HISTORIES").unwrap());
        let text = std::fs::read_to_string(directory.join("findings")).unwrap();
        let mut findings = text.lines();
        let mut team = Team::new();
        for number in 1..=3000 {
            let title = format!("Move endpoint {number} to the new client");
            let edits = [("client.py", title.as_str())];
            if number % 30 == 2
                && let Some(finding) = findings.next()
            {
                let request = team.open("dana", &title, &edits);
                team.reject(&request, finding);
                team.relay(&request, finding, "accepted", "bea", "We fix it next week.");
                team.pass_ci(&request);
                team.merge(&request, "dana", &[]);
            } else {
                team.ordinary("bob", &title, &edits);
            }
            if [3, 300, 3000].contains(&number) {
                let git_dir = directory.join(format!("{number}.git"));
                create_repository(&git_dir, ObjectFormat::Sha1);
                publish(&team.forge, &git_dir);
            }
        }
    }
}
