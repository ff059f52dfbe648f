//! Section 2 of `deciding.md`, from approvals to acceptance: requirements and checks that a charter
//! adds to the quorum.

use git_quorum_core::charter::{Charter, Condition, Holders, Member, MemberKind};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{CheckReport, Statement};
use testutils::lab::{approve, charter, name, prevote, propose_touching};

use super::story::{BROKEN, FIVE, FOUR, KEPT, MAIN, Named, SIX, Story, known};

pub fn vectors() -> Vec<Named> {
    let groups = [
        required_approvals(),
        reporters(),
        requirements(),
        checks(),
        requirements_of_the_charter(),
        earlier_approvals(),
        old_proposals(),
    ];
    groups.into_iter().flatten().collect()
}

fn condition(named: &str, by: Holders) -> Condition {
    Condition {
        by,
        charter: false,
        count: 1,
        name: name(named),
        not_author: true,
        paths: vec!["src/crypto/".parse().unwrap()],
        refs: vec![],
    }
}

/// Four vote; bob and dave have the role security. Erin does not vote and reports the check unit.
/// Changes of src/crypto need an approval by security that is not the author's.
fn guarded() -> Charter {
    let plain = charter(&FIVE);
    let mut members = plain.members().to_vec();
    for member in [1, 3] {
        members[member].roles = vec![name("security")];
    }
    members[4].kind = MemberKind::Ci;
    members[4].vote = false;
    let mut rules = charter(&FOUR).rules().clone();
    rules.requirements = vec![condition("crypto", Holders::Role(name("security")))];
    let unit = condition("unit", Holders::Kind(MemberKind::Ci));
    rules.checks = vec![Condition {
        not_author: false,
        paths: vec![],
        ..unit
    }];
    Charter::new(members, plain.protected().to_vec(), vec![], rules).unwrap()
}

/// The member proposes a change that touches these.
fn proposed(member: &str, touches: &[&str]) -> (Story, EntryId) {
    let mut story = Story::under(guarded());
    let genesis = story.genesis();
    let said = propose_touching(genesis, 1, touches);
    let p = story.propose_as(member, MAIN, genesis, said);
    (story, p)
}

fn report(proposal: EntryId, check: &str, passed: bool) -> Statement {
    Statement::Check(CheckReport {
        evidence: vec!["cargo test".to_owned()],
        log: Some(Digest::of(b"log")),
        name: name(check),
        passed,
        proposal,
        text: "212 tests".to_owned(),
    })
}

fn required_approvals() -> Vec<Named> {
    const RULE: &str = "section 2, approval for a requirement";
    let mut strict = guarded();
    let mut members = strict.members().to_vec();
    members[3].vote = false;
    let mut rules = strict.rules().clone();
    rules.quorum = 2;
    strict = Charter::new(members, strict.protected().to_vec(), vec![], rules).unwrap();
    let mut story = Story::under(strict);
    let genesis = story.genesis();
    let p = story.propose_as(
        "alice",
        MAIN,
        genesis,
        propose_touching(genesis, 1, &["crypto"]),
    );
    let mut other = story.clone();
    story.say("dave", vec![approve(p)]);
    story.approvals(&["alice", "carol"], &[p]);
    story.say("alice", vec![prevote(p, 0)]);
    let about = "Dave has no vote, but he has the role that a touched requirement asks for. His approval counts.";
    let kept = story.shows(RULE, KEPT, "", about);

    let q = other.propose("alice", genesis);
    other.say_in_vain("dave", vec![approve(q)], &[(0, "NOT_A_VOTER")]);
    let about = "Dave has no vote. His role is for a requirement that the change does not touch, so his approval does not count.";
    vec![kept, other.shows(RULE, BROKEN, "", about)]
}

fn reporters() -> Vec<Named> {
    const RULE: &str = "section 2, check";
    let (mut story, p) = proposed("alice", &["unit"]);
    let mut other = story.clone();
    story.say(
        "erin",
        vec![report(p, "unit", false), report(p, "unit", true)],
    );
    let kept = story.shows(
        RULE,
        KEPT,
        "",
        "Erin reports that the check failed, and then that it passed.",
    );

    other.say_in_vain(
        "alice",
        vec![report(p, "unit", true)],
        &[(0, "NOT_A_REPORTER")],
    );
    other.say_in_vain(
        "erin",
        vec![report(p, "lint", true)],
        &[(0, "NOT_A_REPORTER")],
    );
    let about = "Alice is not among the holders of the check, so her report does not count. Neither does Erin's report on a check that the charter does not have.";
    vec![kept, other.shows(RULE, BROKEN, "", about)]
}

fn requirements() -> Vec<Named> {
    const RULE: &str = "section 2, acceptance by a requirement";
    let (mut story, p) = proposed("bob", &["crypto"]);
    story.approvals(&["alice", "bob", "carol"], &[p]);
    let mut without = story.clone();
    story.say("dave", vec![approve(p), prevote(p, 0)]);
    let about = "Bob and Dave have the role that the requirement asks for. Bob is the author, so Dave's approval satisfies it.";
    let kept = story.shows(RULE, KEPT, "", about);

    without.say_in_vain("alice", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    let about = "Three members approve. Only the author among them has the role that the requirement asks for, and the author does not count for it.";
    vec![kept, without.shows(RULE, BROKEN, "", about)]
}

fn checks() -> Vec<Named> {
    const RULE: &str = "section 2, acceptance by a check";
    let (mut story, p) = proposed("alice", &["unit"]);
    story.approvals(&["alice", "bob", "carol"], &[p]);
    let mut failed = story.clone();
    story.say("erin", vec![report(p, "unit", true)]);
    story.say("erin", vec![report(p, "unit", false)]);
    story.say("alice", vec![prevote(p, 0)]);
    let about =
        "Erin reports that the check passed, and later that it failed. The pass still counts.";
    let kept = story.shows(RULE, KEPT, "", about);

    failed.say("erin", vec![report(p, "unit", false)]);
    failed.say_in_vain("alice", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    let genesis = failed.genesis();
    let said = propose_touching(genesis, 2, &["nothing"]);
    let q = failed.propose_as("alice", MAIN, genesis, said);
    failed.approvals(&FOUR, &[q]);
    failed.say_in_vain("bob", vec![prevote(q, 0)], &[(0, "NOT_APPROVED")]);
    let about = "Erin reports only that the check failed, so P is not accepted. Another proposal touches a check that the charter does not have. It is not accepted either.";
    vec![kept, failed.shows(RULE, BROKEN, "", about)]
}

fn requirements_of_the_charter() -> Vec<Named> {
    const RULE: &str = "section 2, acceptance of a charter";
    let plain = charter(&SIX);
    let mut members = plain.members().to_vec();
    for owner in &mut members[..3] {
        owner.roles = vec![name("owner")];
    }
    let mut rules = plain.rules().clone();
    let owners = condition("owners", Holders::Role(name("owner")));
    rules.requirements = vec![Condition {
        charter: true,
        paths: vec![],
        ..owners
    }];
    let strict = Charter::new(members, plain.protected().to_vec(), vec![], rules).unwrap();
    let mut story = Story::under(strict);
    let x = story.propose_charter("alice", known(plain));
    story.approvals(&["alice", "dave", "erin", "frank"], &[x]);
    let mut without = story.clone();
    story.say("bob", vec![approve(x), prevote(x, 0)]);
    let about = "A quorum approves the charter change. Bob is an owner and not the author, so his approval satisfies the requirement for charter changes.";
    let kept = story.shows(RULE, KEPT, "", about);

    without.say_in_vain("dave", vec![prevote(x, 0)], &[(0, "NOT_APPROVED")]);
    let about = "A quorum approves the charter change. Only the author among them is an owner, so the requirement for charter changes is not satisfied.";
    vec![kept, without.shows(RULE, BROKEN, "", about)]
}

/// The charter of `guarded`, with other members.
fn guarded_with(change: impl Fn(&mut [Member])) -> Charter {
    let plain = guarded();
    let mut members = plain.members().to_vec();
    change(&mut members);
    let (protect, rules) = (plain.protected().to_vec(), plain.rules().clone());
    Charter::new(members, protect, vec![], rules).unwrap()
}

fn earlier_approvals() -> Vec<Named> {
    const RULE: &str = "section 2, earlier approval";
    let (mut story, p) = proposed("bob", &["crypto"]);
    let mut other = story.clone();
    story.approvals(&FOUR, &[p]);
    let promoted = guarded_with(|members| members[2].roles = vec![name("security")]);
    story.change_charter(&FOUR, promoted.clone());
    story.say("alice", vec![prevote(p, 0)]);
    let about = "All members approve, and then the charter changes. Nobody has to approve again.";
    let kept = story.shows(RULE, KEPT, "", about);

    other.approvals(&FOUR[..3], &[p]);
    other.change_charter(&FOUR, promoted);
    other.say_in_vain("alice", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    other.say("carol", vec![approve(p), prevote(p, 0)]);
    let about = "Carol approves, and gets the role security afterwards. Her earlier approval does not count for the requirement, so she must approve again.";
    vec![
        kept,
        other.shows(RULE, BROKEN, "role", about),
        not_yet_a_voter(RULE),
    ]
}

fn not_yet_a_voter(rule: &'static str) -> Named {
    let with_voter = |voter: usize| {
        guarded_with(|members| {
            members[0].roles = vec![name("security")];
            members[0].vote = voter == 0;
            members[4].vote = voter == 4;
        })
    };
    let mut story = Story::under(with_voter(4));
    let genesis = story.genesis();
    let said = propose_touching(genesis, 1, &["crypto"]);
    let p = story.propose_as("bob", MAIN, genesis, said);
    story.approvals(&["alice", "bob", "dave"], &[p]);
    story.change_charter(&["bob", "carol", "dave"], with_voter(0));
    story.say_in_vain("bob", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    story.say("alice", vec![approve(p), prevote(p, 0)]);
    let about = "Alice approves, and gets her vote afterwards. Her earlier approval counts for the requirement, but not for the quorum.";
    story.shows(rule, BROKEN, "vote", about)
}

fn old_proposals() -> Vec<Named> {
    const RULE: &str = "section 2, acceptance under another charter";
    let (mut story, p) = Story::with_proposal(&FIVE);
    let mut evading = story.clone();
    let mut rules = charter(&FIVE).rules().clone();
    rules.own_approval_counts = false;
    let next = |rules| {
        let plain = charter(&FIVE);
        Charter::new(
            plain.members().to_vec(),
            plain.protected().to_vec(),
            vec![],
            rules,
        )
        .unwrap()
    };
    story.change_charter(&FOUR, next(rules.clone()));
    story.approvals(&FIVE[1..], &[p]);
    story.say("bob", vec![prevote(p, 0)]);
    let about = "The charter changes, but its requirements and checks stay the same. The older proposal can be accepted under the new charter.";
    let kept = story.shows(RULE, KEPT, "", about);

    let everyone = condition("second-look", Holders::Kind(MemberKind::Agent));
    rules.requirements = vec![everyone];
    evading.change_charter(&FOUR, next(rules));
    evading.approvals(&FIVE[1..], &[p]);
    evading.say_in_vain("bob", vec![prevote(p, 0)], &[(0, "NOT_APPROVED")]);
    let about = "The new charter has a requirement that the old one lacked. The proposal was made before and does not name it, so it is not accepted.";
    vec![kept, evading.shows(RULE, BROKEN, "", about)]
}
