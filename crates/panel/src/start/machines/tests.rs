use git_quorum_core::charter::{Charter, Condition, MemberName};
use git_quorum_core::id::EntryId;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::forge::{ForgeEdit, with_forge_edits};
use git_quorum_team::session::machines::Machine;
use git_quorum_team::{Note, Result};
use tempfile::TempDir;

use super::edits::{FirstMachine, MachineEdits};
use super::ticket::Ticket;
use super::{models, rules};
use crate::service::state::PanelHome;
use crate::start::charter::{Wishes, key_in};
use crate::start::document::Document;

const SETTINGS: &str = "[reviewers.a]\n[reviewers.b]\n[mirror]\nurl = 'forge'\n\
                        [pull_requests]\nmaintainers = [{ id = '12', login = 'bea' }]";

/// Names and accounts. The first machine has the account 1.
const THREE: [&str; 3] = ["m2 2", "m3 3", "m4 4"];

fn name(text: &str) -> MemberName {
    text.parse().unwrap()
}

fn document(text: &str) -> Document {
    Document::parse(Some(text), &PanelHome("panel".into())).unwrap()
}

/// A single panel with two reviewers, local tests and a maintainer.
struct Single {
    directory: TempDir,
    charter: Charter,
    drops_tests: bool,
}

impl Single {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let wishes = Wishes {
            panel: &PanelHome(directory.path().to_owned()),
            document: &document(SETTINGS),
            authors: Vec::new(),
            owners: &[],
            check: Some("make test"),
            follows_settings: true,
            commit: None,
        };
        let owner = key_in(&directory.path().join("owner")).unwrap();
        let direct = wishes.first_charter(vec!["refs/heads/main".parse().unwrap()], owner);
        let listed = ForgeEdit::ListBranch {
            name: "refs/heads/main".parse().unwrap(),
            start: "1".repeat(40).parse().unwrap(),
        };
        Self {
            directory,
            charter: with_forge_edits(direct.unwrap(), &[listed]).unwrap(),
            drops_tests: true,
        }
    }

    fn ticket(&self, applicant: &str) -> Ticket {
        let (machine, account) = applicant.split_once(' ').unwrap();
        let key = |role| key_in(&self.directory.path().join(format!("{machine}-{role}"))).unwrap();
        Ticket {
            name: name(machine),
            account: account.parse().unwrap(),
            voter: key("voter"),
            witness: key("witness"),
            model: Some("qwen:7b".to_owned()),
        }
    }

    fn admit(&self, applicants: &[&str]) -> Result<Charter> {
        let mut edits = MachineEdits::new(&self.charter, document(SETTINGS));
        edits.add_first(&FirstMachine {
            name: name("a"),
            members: ["a", "b", "forge", "tests"].map(name).into(),
            account: "1".parse().unwrap(),
            model: None,
        })?;
        for applicant in applicants {
            edits.add(&self.ticket(applicant))?;
        }
        if self.drops_tests {
            edits.drop_tests();
        }
        edits.finish()?.apply(&self.charter)
    }

    fn refuses(&self, applicants: &[&str], why: &str) {
        let message = self.admit(applicants).unwrap_err().message;
        assert!(message.contains(why), "{message}");
    }
}

#[test]
fn each_machine_has_one_vote_and_leaves_with_all_its_keys() {
    let single = Single::new();
    let four = single.admit(&THREE).unwrap();
    let describe =
        |it: &Machine<'_>| format!("{} {} {}", it.voter, it.witness, it.account.unwrap());
    let machines = Vec::from_iter(Machine::all_in(&four).iter().map(describe));
    assert_eq!(
        machines,
        [
            "a forge 1",
            "m2 forge-m2 2",
            "m3 forge-m3 3",
            "m4 forge-m4 4"
        ]
    );
    assert_eq!((four.threshold().n, four.threshold().q), (4, 3));

    let mut edits = MachineEdits::new(&four, document(SETTINGS));
    for machine in ["a", "m3", "m4"] {
        edits.remove(&name(machine)).unwrap();
    }
    assert!(edits.remove(&name("owner")).is_err());
    let one = edits.finish().unwrap().apply(&four).unwrap();
    let members = Vec::from_iter(one.members().iter().map(|it| it.name.as_str()));
    assert_eq!(members, ["forge-m2", "m2", "owner"]);
}

#[test]
fn an_admission_needs_four_machines_with_names_and_accounts_of_their_own() {
    let single = Single::new();
    single.refuses(&THREE[..2], "would make 3 machines");
    for (last, why) in [
        ("b 4", "The name b is taken"),
        ("m2 4", "The name m2 is taken"),
        ("m4 1", "because a uses it"),
        ("m4 3", "because m3 uses it"),
        ("m4 12", "bea cannot be both"),
    ] {
        single.refuses(&[THREE[0], THREE[1], last], why);
    }
}

#[test]
fn while_a_machine_is_down_no_change_makes_the_quorum_depend_on_it_or_on_a_new_one() {
    let single = Single::new();
    let four = single.admit(&THREE).unwrap();
    let is_allowed = |removed: &[&str], added: &[&str], missed: &[&MemberName]| {
        let mut edits = MachineEdits::new(&four, document(SETTINGS));
        for machine in removed {
            edits.remove(&name(machine)).unwrap();
        }
        for applicant in added {
            edits.add(&single.ticket(applicant)).unwrap();
        }
        let next = edits.finish().unwrap().apply(&four).unwrap();
        rules::check_quorum_stays(&four, &next, missed).is_ok()
    };
    let down = [&name("m4")];
    assert!(is_allowed(&[], &["m5 5", "m6 6", "m7 7"], &[]));
    assert!(is_allowed(&["m4"], &["m5 5"], &down));
    assert!(is_allowed(&["m2", "m3", "m4"], &[], &down));
    assert!(!is_allowed(&[], &["m5 5"], &down));
    assert!(!is_allowed(&["m3"], &["m5 5"], &down));
    assert!(!is_allowed(&["a", "m2", "m3"], &[], &down));
}

#[test]
fn a_charter_under_which_machines_could_not_work_is_refused() {
    let mut single = Single::new();
    let base = single.charter.clone();
    let twice = Condition {
        count: 2,
        ..base.rules().checks[0].clone()
    };
    let mut stranger = base.member(&name("a")).unwrap().clone();
    stranger.name = name("eve");
    stranger.domain = name("eve");
    stranger.key = single.ticket("eve 9").voter;
    for (edit, why) in [
        (CharterEdit::Objections(false), "need `objections`"),
        (CharterEdit::Check(twice), "`count = 1`"),
        (CharterEdit::Drop(name("ci")), "does not ask for the forge"),
        (CharterEdit::AddMember(stranger), "eve votes"),
        (
            CharterEdit::Protect("refs/tags/*".parse().unwrap()),
            "only in pull-request mode",
        ),
    ] {
        single.charter = edit.apply(&base, None, |_| Vec::new()).unwrap();
        single.refuses(&THREE, why);
    }
    single.charter = base;
    single.drops_tests = false;
    single.refuses(&THREE, "has the check tests");
}

#[test]
fn a_ticket_is_valid_only_whole_and_for_its_ledger() {
    let ledger = EntryId::new([1; 32]);
    let ticket = Single::new().ticket("m2 2");
    let text = ticket.text(ledger);
    assert_eq!(Ticket::parse(&text, ledger).unwrap(), ticket);
    for pasted in [
        format!("{text}\r"),
        format!(" \t{text} \r\n"),
        format!("\u{a0}{text}"),
    ] {
        assert_eq!(Ticket::parse(&pasted, ledger).unwrap(), ticket);
    }
    assert!(Ticket::parse(&text, EntryId::new([2; 32])).is_err());
    for damaged in ["", &text[..text.len() - 1], &text.replace(":2:", ":3:")] {
        assert!(Ticket::parse(damaged, ledger).is_err(), "{damaged}");
    }
}

#[test]
fn copies_of_a_model_get_a_warning_and_unknown_programs_do_not() {
    let settings = document(
        "[reviewers]\ncodex = {}\nm2 = { preset = 'codex' }\n\
         a = { preset = 'codex', model = 'q' }\nb = { preset = 'llm', model = 'q@http://b' }\n\
         c = { command = 'x' }\nd = { command = 'x' }\ne = { preset = 'codex', model = 'r' }",
    );
    let notes = models::warnings(&models::of_panel(&settings));
    let [Note::Install(first), Note::Install(second)] = notes.as_slice() else {
        panic!("{notes:?}");
    };
    assert!(first.starts_with("codex and m2 are the same model, codex."));
    assert!(second.starts_with("a and b are the same model, q."));
}
