//! The rules of format version 3 that give verdicts on statements.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement, Verdict};
use serde_json::json;
use testutils::lab::{
    UNKNOWN_VERSION, approve, charter, charter_with_steps, edited, guarded_by, in_version_3,
    override_of, overrule, pass_tests, prevote, review, withdraw, without_member,
};

use super::batch::{batch, vote};
use super::renewal::renewal;
use super::story::{ALONE, BROKEN, FIVE, FOUR, KEPT, MAIN, Named, Story, THREE, known};
use super::version_2::{make, pass, prevote_in_vain, propose};

const UPGRADE: &str = "version 3, upgrade";
const RENEWAL: &str = "version 3, renewal";
const AUTHOR: &str = "version 3, author";
const OVERRIDE: &str = "version 3, override";

pub fn vectors() -> Vec<Named> {
    [
        upgrades(),
        no_upgrades(),
        same_steps(),
        renewals(),
        authors(),
        domains_of_authors(),
        withdrawals(),
        amendments(),
        overriders(),
        overrides(),
        overrides_and_charters(),
        overrides_and_batches(),
        objections(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Returns a charter with a requirement and a check. Four members vote, and Erin does not.
fn team() -> Charter {
    let five = in_version_3(&charter_with_steps(&FIVE));
    let four = edited(&five, "/members/4/vote", json!(false));
    edited(&four, "/rules/quorum", json!(3))
}

fn led_by(member: &str) -> Charter {
    edited(&team(), "/policy/override", json!({"member": member}))
}

/// Alice's P is decided, and the author's Q has lost its slot. Nobody has reviewed Q.
fn beaten(charter: Charter, author: &str, touches: &[&str]) -> (Story, EntryId, EntryId) {
    let mut story = Story::under(charter);
    let p = propose(&mut story, "alice", 1, &[]);
    let q = propose(&mut story, author, 2, touches);
    story.decide(&THREE, p);
    (story, p, q)
}

fn renew(story: &mut Story, member: &str, first: EntryId, base: EntryId) -> EntryId {
    make(story, member, renewal(story, first, base))
}

fn refuse(story: &mut Story, member: &str, said: Statement, code: &'static str) {
    story.say_in_vain(member, vec![said], &[(0, code)]);
}

fn overriding(proposal: EntryId) -> Vec<Statement> {
    vec![approve(proposal), override_of(proposal)]
}

fn upgrades() -> Vec<Named> {
    let one = charter(&ALONE);
    let (mut story, p) = Story::with_proposal(&ALONE);
    story.approvals(&ALONE, &[p]);
    story.change_charter(&ALONE, one.upgraded());
    story.change_charter(&ALONE, in_version_3(&one));
    story.prevotes(&ALONE, p, 0);
    story.precommits(&ALONE, p, 0);
    story.expect_decided(p, 0);
    let about = "P is approved in version 1. After two upgrades it is decided in version 3.";
    let twice = story.shows(UPGRADE, KEPT, "twice", about);

    let (mut story, p, q) = beaten(charter(&FOUR).upgraded(), "bob", &[]);
    story.approvals(&THREE, &[q]);
    let upgrade = story.change_charter(&THREE, in_version_3(&charter(&FOUR)));
    story.speak_under(story.genesis());
    let said = Statement::Propose(renewal(&story, q, p));
    refuse(&mut story, "dave", said, "NOT_A_RENEWAL");
    story.speak_under(upgrade);
    let r = renew(&mut story, "dave", q, p);
    vote(&mut story, r);
    let about = "After the upgrade Dave renews Bob's Q of version 2. That counts in an entry of version 3, and not in a late one of version 2.";
    let late = story.shows(UPGRADE, KEPT, "late entries", about);

    let mut story = Story::under(in_version_3(&one));
    for lower in [one.upgraded(), one] {
        let back = story.change_to(known(lower));
        refuse(&mut story, "alice", back, "NOT_A_SUCCESSOR");
    }
    let about = "No charter of version 1 or 2 may follow one of version 3.";
    vec![twice, late, story.shows(UPGRADE, BROKEN, "back", about)]
}

fn no_upgrades() -> Vec<Named> {
    let one = charter(&ALONE);
    let (two, three) = (one.upgraded(), in_version_3(&one));
    let with = |pointer, value| json!(edited(&three, pointer, value));
    let (mut early, mut unknown) = (json!(two), json!(three));
    early["policy"] = json!(null);
    unknown["v"] = json!(UNKNOWN_VERSION);
    let mut vectors = Vec::new();
    for (variant, first, value) in [
        ("jump", &one, json!(three)),
        ("early policy", &one, early),
        ("history", &two, with("/policy/history", json!("linear"))),
        ("lists", &two, with("/policy/lists", json!(["NEWS"]))),
        (
            "exceptions",
            &two,
            with("/policy/lines_except", json!(["keys"])),
        ),
        ("objections", &two, with("/policy/objections", json!(true))),
        (
            "override",
            &two,
            with("/policy/override", json!({"member": "alice"})),
        ),
        (
            "other rules",
            &two,
            with("/rules/patience_seconds", json!(11)),
        ),
        ("unknown version", &three, unknown),
    ] {
        let mut story = Story::under(first.clone());
        let x = story.propose_charter("alice", serde_json::from_value(value).unwrap());
        story.decide(&ALONE, x);
        story.expect_upgrade(x);
        let about = format!("A newer charter is decided that is no upgrade: {variant}.");
        vectors.push(story.shows(UPGRADE, BROKEN, variant, &about));
    }
    vectors
}

fn same_steps() -> Vec<Named> {
    let one = edited(
        &charter_with_steps(&FOUR),
        "/rules/checks/0/paths",
        json!(["/src/"]),
    );
    let (two, three) = (one.upgraded(), in_version_3(&one));
    let lists = edited(&three, "/policy/lists", json!(["NEWS"]));
    let exceptions = edited(&three, "/policy/lines_except", json!(["keys"]));
    let policy = json!({
        "history": "linear",
        "lines_except": [],
        "lists": [],
        "objections": true,
        "override": {"member": "dave"},
    });
    let others = edited(&three, "/policy", policy);
    let mut vectors = Vec::new();
    for (variant, charters, kept) in [
        ("paths of version 2", vec![&two, &three], KEPT),
        ("paths of version 1", vec![&one, &two, &three], BROKEN),
        ("other policy", vec![&three, &others], KEPT),
        ("lists", vec![&lists, &three], BROKEN),
        ("exceptions", vec![&three, &exceptions], BROKEN),
    ] {
        let mut story = Story::under(charters[0].clone());
        let p = propose(&mut story, "alice", 1, &[]);
        story.approvals(&THREE, &[p]);
        for next in &charters[1..] {
            story.change_charter(&THREE, (*next).clone());
        }
        if kept {
            story.prevotes(&["dave"], p, 0);
        } else {
            prevote_in_vain(&mut story, p);
        }
        let about = format!("Dave prevotes an approved P under a later charter: {variant}.");
        vectors.push(story.shows("version 3, same steps", kept, variant, &about));
    }
    vectors
}

fn renewals() -> Vec<Named> {
    let (mut story, p, q) = beaten(team(), "bob", &[]);
    story.approvals(&THREE, &[q]);
    let r = renew(&mut story, "erin", q, p);
    renew(&mut story, "carol", q, p);
    let mut broken = story.clone();
    renew(&mut story, "bob", q, p);
    vote(&mut story, r);
    let about = "Erin, who has no vote, renews Bob's Q. So do Carol and Bob in the same slot. Erin's renewal is decided without new approvals.";
    let kept = story.shows(RENEWAL, KEPT, "", about);

    let twin = Statement::Propose(RefProposal {
        to: Some(Oid::new([0xdd; 20])),
        ..renewal(&broken, q, p)
    });
    refuse(&mut broken, "erin", twin.clone(), "NOT_A_RENEWAL");
    renew(&mut broken, "bob", q, p);
    for member in ["bob", "dave"] {
        refuse(&mut broken, member, twin.clone(), "NOT_A_RENEWAL");
    }
    let s = broken.propose("bob", p);
    let beside = Statement::Propose(renewal(&broken, s, p));
    refuse(&mut broken, "dave", beside, "NOT_A_RENEWAL");
    let about = "Erin and Bob each renew Bob's Q a second time in one slot. Dave renews beside Bob's renewal, and beside a first version.";
    vec![kept, broken.shows(RENEWAL, BROKEN, "", about)]
}

fn authors() -> Vec<Named> {
    let strict = edited(&team(), "/rules/own_approval_counts", json!(false));
    let mut story = Story::under(strict);
    let p = propose(&mut story, "dave", 1, &[]);
    let q = propose(&mut story, "bob", 2, &["design", "tests"]);
    story.decide(&THREE, p);
    let r = renew(&mut story, "carol", q, p);
    story.approvals(&["alice", "carol", "dave"], &[r]);
    pass(&mut story, &["alice"], r);
    let mut broken = story.clone();
    pass(&mut story, &["carol"], r);
    vote(&mut story, r);
    let about = "Carol renews Bob's Q. She is not its author, so her approval and her report on her renewal count.";
    let kept = story.shows(AUTHOR, KEPT, "", about);

    let refused = [(0, "OWN_APPROVAL"), (1, "NOT_A_REPORTER")];
    broken.say_in_vain("bob", vec![approve(r), pass_tests(r)], &refused);
    prevote_in_vain(&mut broken, r);
    let about = "Carol renews Bob's Q. Bob is still its author, so neither his approval nor his report counts.";
    vec![kept, broken.shows(AUTHOR, BROKEN, "", about)]
}

fn domains_of_authors() -> Vec<Named> {
    let in_domain = |domain: &str| edited(&team(), "/members/4/domain", json!(domain));
    let mut vectors = Vec::new();
    for (variant, next, [inside, outside], about) in [
        (
            "moved",
            in_domain("bob"),
            ["bob", "alice"],
            "Erin moves from Alice's fault domain to Bob's. On Carol's renewal of her change, Alice may report and Bob may not.",
        ),
        (
            "removed",
            without_member(&team(), "erin"),
            ["alice", "bob"],
            "Erin, of Alice's fault domain, is removed. On Carol's renewal of her change, Bob may report and Alice may not.",
        ),
    ] {
        let (mut story, p, q) = beaten(in_domain("alice"), "erin", &["tests"]);
        story.approvals(&THREE, &[q]);
        story.change_charter(&THREE, next);
        let r = renew(&mut story, "carol", q, p);
        refuse(&mut story, inside, pass_tests(r), "NOT_A_REPORTER");
        pass(&mut story, &[outside, "carol"], r);
        vote(&mut story, r);
        vectors.push(story.shows(AUTHOR, BROKEN, variant, about));
    }
    vectors
}

fn withdrawals() -> Vec<Named> {
    const RULE: &str = "version 3, withdrawal";
    let (mut story, p, q) = beaten(team(), "bob", &[]);
    let r = renew(&mut story, "carol", q, p);
    let mut broken = story.clone();
    for member in ["carol", "bob"] {
        story.say(member, vec![withdraw(r)]);
    }
    refuse(&mut broken, "alice", withdraw(r), "NOT_THE_PROPOSER");
    refuse(&mut broken, "carol", withdraw(q), "NOT_THE_PROPOSER");
    let about =
        "Carol renews Bob's Q. Alice cannot withdraw the renewal, and Carol cannot withdraw Q.";
    vec![
        story.shows(
            RULE,
            KEPT,
            "",
            "Carol renews Bob's Q. Both withdraw the renewal.",
        ),
        broken.shows(RULE, BROKEN, "", about),
    ]
}

fn amendments() -> Vec<Named> {
    const RULE: &str = "version 3, amendment";
    let (mut story, p, q) = beaten(led_by("bob"), "alice", &[]);
    let mut broken = story.clone();
    let said = vec![approve(q), overrule("carol", q), overrule("mallory", q)];
    story.say_in_vain("erin", said, &[(0, "NOT_A_VOTER")]);
    let reject = review(q, Verdict::Reject);
    story.say("bob", vec![approve(q), reject.clone(), override_of(q)]);
    let about = "Erin's approval does not count, and her overrulings do, also that of a stranger. Bob's override counts although a rejection stands between it and his approval.";
    let kept = story.shows(RULE, KEPT, "", about);

    let r = renew(&mut broken, "alice", q, p);
    let both = [override_of(q), overrule("carol", q)];
    for before in [vec![], vec![approve(r)], vec![reject]] {
        let refused = [0, 1].map(|n| (before.len() + n, "NO_APPROVAL"));
        let said = [&before[..], &both, &[approve(q)]].concat();
        broken.say_in_vain("bob", said, &refused);
    }
    refuse(&mut broken, "carol", override_of(q), "NO_APPROVAL");
    let unknown = [0, 1].map(|n| (n, "UNKNOWN_PROPOSAL"));
    broken.entry("dave", &[broken.genesis()], both.to_vec(), &unknown);
    let open = broken.propose_charter("alice", known(team()));
    broken.speak_under(open);
    let undecided = [0, 1].map(|n| (n, "CHARTER_NOT_DECIDED"));
    broken.say_in_vain("erin", both.to_vec(), &undecided);
    let about = "The approval comes later, is in another entry, is of another version, or is a rejection. Or the proposal is unknown, or the charter is not decided.";
    vec![kept, broken.shows(RULE, BROKEN, "", about)]
}

fn overriders() -> Vec<Named> {
    const RULE: &str = "version 3, overrider";
    let by_role = edited(&team(), "/members/4/roles", json!(["lead"]));
    let by_role = edited(&by_role, "/policy/override", json!({"role": "lead"}));
    let mut vectors = Vec::new();
    for (variant, charter) in [("other member", by_role.clone()), ("nobody", team())] {
        let mut story = Story::under(charter);
        let p = propose(&mut story, "alice", 1, &[]);
        story.say_in_vain("bob", overriding(p), &[(1, "NOT_AN_OVERRIDER")]);
        prevote_in_vain(&mut story, p);
        let about = format!("Bob overrides. The holder of `override` is: {variant}.");
        vectors.push(story.shows(RULE, BROKEN, variant, &about));
    }
    let mut story = Story::under(by_role);
    let p = propose(&mut story, "alice", 1, &[]);
    story.approvals(&["alice", "bob", "erin"], &[p]);
    prevote_in_vain(&mut story, p);
    story.say("erin", overriding(p));
    story.prevotes(&["dave"], p, 0);
    let about = "Erin holds `override` by a role, and has no vote. Her approval counts, but not for the quorum. Her override is enough.";
    vectors.push(story.shows(RULE, KEPT, "", about));
    vectors
}

fn overrides() -> Vec<Named> {
    let strict = edited(&led_by("bob"), "/rules/own_approval_counts", json!(false));
    let mut story = Story::under(strict);
    let p = propose(&mut story, "bob", 1, &[]);
    let said = story.say("bob", overriding(p));
    let mut unknown = story.clone();
    story.say("bob", vec![review(p, Verdict::Reject)]);
    vote(&mut story, p);
    let about = "Bob overrides for his own P, which is decided without other approvals. No rule of validity reads his later rejection.";
    let own = story.shows(OVERRIDE, KEPT, "own proposal", about);

    unknown.hide(said);
    let parents = unknown.above("dave", &[p]);
    unknown.entry(
        "dave",
        &parents,
        vec![prevote(p, 0)],
        &[(0, "NOT_APPROVED")],
    );
    let unknown = unknown.shows(
        OVERRIDE,
        BROKEN,
        "unknown",
        "Dave's prevote does not know the override.",
    );

    let mut vectors = vec![own, unknown];
    for (variant, step) in [("requirement", "design"), ("check", "tests")] {
        let mut story = Story::under(led_by("bob"));
        let p = propose(&mut story, "alice", 1, &[step]);
        story.say("bob", vec![approve(p), override_of(p), pass_tests(p)]);
        prevote_in_vain(&mut story, p);
        story.say("carol", vec![approve(p), pass_tests(p)]);
        vote(&mut story, p);
        let about = format!("Despite Bob's override, the {variant} needs a second member.");
        vectors.push(story.shows(OVERRIDE, BROKEN, variant, &about));
    }
    vectors
}

fn overrides_and_charters() -> Vec<Named> {
    let first = led_by("bob");
    let with = |pointer, value| edited(&first, pointer, value);
    let mut vectors = Vec::new();
    for (variant, next, kept) in [
        (
            "other holders",
            with("/policy/override", json!({"kind": "agent"})),
            KEPT,
        ),
        ("right taken away", led_by("carol"), BROKEN),
        (
            "not carried",
            with("/rules/carry_over", json!(false)),
            BROKEN,
        ),
        (
            "other lists",
            with("/policy/lists", json!(["NEWS"])),
            BROKEN,
        ),
    ] {
        let mut story = Story::under(first.clone());
        let p = propose(&mut story, "alice", 1, &[]);
        story.say("bob", overriding(p));
        story.say_in_vain("carol", overriding(p), &[(1, "NOT_AN_OVERRIDER")]);
        story.change_charter(&THREE, next);
        if kept {
            vote(&mut story, p);
        } else {
            prevote_in_vain(&mut story, p);
        }
        let about = format!(
            "Bob overrides for P, and Carol tries to. P is prevoted under the next charter: {variant}."
        );
        vectors.push(story.shows(OVERRIDE, kept, variant, &about));
    }

    let mut story = Story::under(guarded_by(&led_by("erin"), "erin"));
    let x = story.propose_charter("alice", known(without_member(&team(), "erin")));
    story.approvals(&THREE, &[x]);
    prevote_in_vain(&mut story, x);
    let y = story.propose_charter("erin", known(led_by("erin")));
    story.say("erin", overriding(y));
    vote(&mut story, y);
    story.expect_in_force(y);
    let about = "Erin alone guards the charter. A quorum cannot remove her, and her override is enough for another charter.";
    vectors.push(story.shows(OVERRIDE, KEPT, "guard", about));
    vectors
}

fn overrides_and_batches() -> Vec<Named> {
    let (mut story, p, q) = beaten(led_by("erin"), "bob", &[]);
    let s = propose(&mut story, "carol", 3, &[]);
    story.approvals(&THREE, &[s]);
    let both = Statement::Propose(batch(&story, p, &[q, s]));
    let b = story.propose_as("alice", MAIN, p, both);
    let r = renew(&mut story, "carol", q, p);

    let mut of_batch = story.clone();
    of_batch.say("erin", overriding(b));
    prevote_in_vain(&mut of_batch, b);
    let mut of_first = story.clone();
    of_first.say("erin", overriding(q));
    vote(&mut of_first, r);
    story.say("erin", overriding(r));
    vote(&mut story, b);
    vec![
        of_batch.shows(
            OVERRIDE,
            BROKEN,
            "batch",
            "Erin overrides for a batch, of which one part lacks approvals.",
        ),
        of_first.shows(
            OVERRIDE,
            KEPT,
            "renewal",
            "Erin overrides for Q, and a renewal of Q is decided.",
        ),
        story.shows(
            OVERRIDE,
            KEPT,
            "part",
            "Erin overrides for a renewal of Q, and a batch that carries Q is decided.",
        ),
    ]
}

fn objections() -> Vec<Named> {
    let mut story = Story::under(edited(&team(), "/policy/objections", json!(true)));
    let p = propose(&mut story, "alice", 1, &[]);
    story.say("dave", vec![review(p, Verdict::Reject)]);
    story.decide(&THREE, p);
    let about = "Three members know Dave's objection, and decide P. Their votes count.";
    vec![story.shows("version 3, objection", KEPT, "", about)]
}
