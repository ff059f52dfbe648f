//! Forge branches and accounts in charter files, in edits of a charter, and across an upgrade.

use std::path::Path;

use git_quorum_core::charter::{Charter, Version};
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::charter_changes;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::{CharterFile, to_toml};
use serde_json::json;
use testutils::lab::forge::*;
use testutils::lab::{edited, name, public_key};
use testutils::world::{Team, id};

fn toml_of(charter: &Charter) -> String {
    to_toml(EntryId::new([7; 32]), charter)
}

fn read(text: &str) -> git_quorum_team::Result<Charter> {
    CharterFile::parse(text)?.charter(Path::new("."), |_| Vec::new())
}

fn after(edit: &CharterEdit) -> Charter {
    edit.apply(&forge_team(), None, |_| Vec::new()).unwrap()
}

#[test]
fn forge_branches_and_accounts_are_read_back_from_a_charter_file() {
    let text = toml_of(&forge_team());
    assert_eq!(read(&text).unwrap(), forge_team(), "{text}");
    let short = text.replace("ref = \"refs/heads/main\"", "ref = \"main\"");
    assert_ne!(short, text);
    assert_eq!(read(&short).unwrap(), forge_team());
}

#[test]
fn a_file_without_forge_branches_and_accounts_needs_no_version_4() {
    let plain = edited(&in_direct_mode(&forge_team()), "/forge/accounts", json!([]));
    let text = toml_of(&plain);
    assert!(
        !text.contains("forge") && !text.contains("accounts"),
        "{text}"
    );
    assert_eq!(read(&text).unwrap().version(), Version::THREE);
}

#[test]
fn a_mistake_about_the_forge_is_named_with_its_line() {
    let good = toml_of(&forge_team());
    let start = commit(START).to_string();
    let main = "ref = \"refs/heads/main\"";
    let twice = format!("{main}\nstart = \"{start}\"\n[[forge_branches]]\n{main}");
    let shared = format!("name = \"alice\"\naccounts = [\"{BOBS_ACCOUNT}\"]");
    for (from, to, expected) in [
        (main, "ref = \"release/*\"", "is a pattern"),
        (main, "ref = \"next\"", "is not protected"),
        (main, &twice, "is listed twice"),
        (&start, "abcdef", "is not the full id"),
        (BOBS_ACCOUNT, "app[bot]", "is not the id of an account"),
        ("name = \"alice\"", &shared, "belongs to alice"),
    ] {
        let error = read(&good.replacen(from, to, 1)).unwrap_err();
        let message = &error.message;
        assert!(
            message.starts_with("line ") && message.contains(expected),
            "{message}"
        );
        assert!(error.offered_hint().is_some(), "{message}");
    }
}

#[test]
fn an_edit_of_other_rules_keeps_the_forge() {
    let next = after(&CharterEdit::Objections(true));
    assert_eq!(next.forge(), forge_team().forge());
}

#[test]
fn a_members_accounts_follow_its_new_key_and_end_with_its_removal() {
    let account = BOBS_ACCOUNT.parse().unwrap();
    let rotated = after(&CharterEdit::Rotate {
        member: name("bob"),
        name: name("bob-2"),
        key: public_key("bob-2"),
    });
    assert_eq!(rotated.forge().member_with(&account), Some(&name("bob-2")));
    let removed = after(&CharterEdit::RemoveMember(name("bob")));
    assert_eq!(removed.forge().member_with(&account), None);
    assert_eq!(removed.forge().branches, forge_team().forge().branches);
}

#[test]
fn a_branch_that_loses_its_protection_loses_its_mode() {
    let next = after(&CharterEdit::Several(vec![
        CharterEdit::Protect("refs/heads/next".parse().unwrap()),
        CharterEdit::Unprotect("refs/heads/main".parse().unwrap()),
    ]));
    let changes = charter_changes(&forge_team(), &next);
    assert!(changes.contains(&"the forge NO LONGER merges refs/heads/main".to_owned()));
}

#[test]
fn reviewers_of_a_charter_see_each_change_of_a_start_or_an_account() {
    let restarted = on_forge(&forge_team(), 0xab);
    let next = edited(&restarted, "/forge/accounts/0/member", json!("carol"));
    let changes = charter_changes(&forge_team(), &next);
    assert!(changes[0].starts_with("RESTARTS the verification of refs/heads/main after abab"));
    let accounts = [
        "NO LONGER: bob uses the forge account 583231",
        "carol uses the forge account 583231",
    ];
    assert_eq!(changes[1..], accounts);
}

/// Lets both seats decide a proposal of the first one.
fn decide(team: &Team, proposal: &str) {
    team.seats[1].approve(proposal);
    for seat in [0, 1, 0, 1] {
        team.seats[seat].sync();
    }
    assert_eq!(team.seats[0].state(proposal), "decided");
}

/// Writes the charter in force to a file, with main as a forge branch and Bob as its owner.
fn file_that_lists_main(team: &Team) -> String {
    let alice = &team.seats[0];
    let text = alice.run(&["charter", "show", "--toml"]).out;
    let start = alice.git(&["rev-parse", "origin/main"]);
    let owned = text.replace("[rules]\n", "[rules]\noverride = { member = \"bob\" }\n");
    let path = team.world.path("charter.toml");
    let branch = format!(
        "[[forge_branches]]\nref = \"main\"\nstart = \"{}\"\n",
        start.trim()
    );
    std::fs::write(&path, format!("{owned}\n{branch}")).unwrap();
    path.display().to_string()
}

#[test]
#[ignore = "takes long"]
fn only_a_forge_branch_or_the_option_leads_to_version_4() {
    let team = Team::with_options(&["alice", "bob"], &["--format", "3"]);
    let alice = &team.seats[0];
    alice.ok(&["install"]);
    alice.git(&["config", "--unset-all", "remote.origin.fetch", "lane4"]);
    let plain = alice.no(6, "NOTHING_TO_PROPOSE", &["charter", "upgrade"]);
    assert_eq!(plain["next"], "git quorum charter upgrade --format 5");
    alice.sync();
    let refspecs = || alice.git(&["config", "--get-all", "remote.origin.fetch"]);
    assert!(!refspecs().contains("/lane4/*"));

    let file = file_that_lists_main(&team);
    let early = alice.no(
        2,
        "BAD_CHARTER",
        &["charter", "propose", "--file", &file, "-m", "x"],
    );
    assert!(early["hint"].as_str().unwrap().contains("--format 4"));
    let upgrade = alice.ok(&["charter", "upgrade", "--format", "4", "--yes"]);
    decide(&team, &id(&upgrade));
    team.decide("in direct mode");
    let lanes = ["for-each-ref", "refs/quorum/*/lane4/*"];
    assert_eq!(team.world.git(&team.server, &lanes).lines().count(), 2);
    assert!(refspecs().contains("/lane4/*"));
}

#[test]
fn a_proposal_that_takes_override_from_an_owner_shows_her_standing_rules() {
    let team = Team::with_options(&["alice", "bob"], &["--format", "4"]);
    let alice = &team.seats[0];
    let file = file_that_lists_main(&team);
    let listing = alice.ok(&["charter", "propose", "--file", &file, "-m", "List main"]);
    decide(&team, &id(&listing));
    let shown = alice.run(&["charter", "show"]).out;
    assert!(
        shown.contains("the forge merges refs/heads/main"),
        "{shown}"
    );

    let charter = team.world.load(&team.server).tally.charter_in_force();
    let start = alice.git(&["rev-parse", "origin/main"]);
    let mut rule = json!(acknowledge(Some(START), None, &["/NEWS"]));
    rule["from"] = json!(start.trim());
    let said = vec![serde_json::from_value(rule).unwrap()];
    let known = ["bob", "alice"].map(|member| team.world.tip(&team.server, member));
    let (_, entry) = team
        .world
        .forge_under(&team.server, "bob", charter, &known, said);
    team.place("bob", entry);
    alice.sync();
    let (_, notes) = alice.noted(&["charter", "set", "--no-override", "--dry-run"]);
    assert!(
        notes.contains("standing rule of bob") && notes.contains("/NEWS"),
        "{notes}"
    );
    let (_, notes) = alice.noted(&["charter", "set", "--objections", "--dry-run"]);
    assert!(!notes.contains("standing rule"), "{notes}");
}
