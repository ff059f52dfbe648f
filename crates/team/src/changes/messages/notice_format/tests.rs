use super::*;
use crate::changes::messages::relayed::RelayedAct;

fn name(text: &str) -> MemberName {
    text.parse().unwrap()
}

const OBSERVATION: &str = concat!(
    r#"saw the merge: {"author":{"id":"5","login":"ann"},"#,
    r#""commit":"2222222222222222222222222222222222222222","#,
    r#""head":"1111111111111111111111111111111111111111","merged_by":null,"number":7,"omitted":3,"#,
    r#""reviews":[{"approves":true,"by":{"id":"5","login":"ann"},"is_on_head":false}],"url":"u"}"#,
);

fn observation() -> Observation {
    let ann = Account {
        id: "5".to_owned(),
        login: "ann".to_owned(),
    };
    Observation {
        number: 7,
        url: "u".to_owned(),
        author: ann.clone(),
        branch: None,
        head: "1".repeat(40).parse().unwrap(),
        commit: "2".repeat(40).parse().unwrap(),
        merged_by: None,
        reviews: Some(vec![ObservedReview {
            by: ann,
            approves: true,
            is_on_head: false,
        }]),
        omitted: 3,
    }
}

#[test]
fn every_notice_keeps_its_bytes() {
    let unchecked = format!("could not check tests: a: b\nTested: {}", "ab".repeat(32));
    let reason = OverrulingReason {
        ruling: Relayed {
            act: RelayedAct::Accepted,
            maintainers: vec!["ann".to_owned()],
            member: name("r1"),
        },
        reason: "ok".to_owned(),
    };
    let settings = TeamSettings {
        version: 2,
        text: "a = 1\n".to_owned(),
    };
    let inherited = InheritedRejection {
        request: 7,
        member: name("r1"),
        by_owner: false,
        change: "c".repeat(64).parse().unwrap(),
        text: "a\nb".to_owned(),
    };
    let inherits = format!(
        "inherits rejection: {{\"by_owner\":false,\"change\":\"{}\",\"member\":\"r1\",\"request\":7}}\na\nb",
        inherited.change
    );
    let table = [
        (
            Notice::NeedsPerson(CallReason::Other("why")),
            "needs the person: why",
        ),
        (
            Notice::NeedsNoPerson("why"),
            "no longer needs the person: why",
        ),
        (Notice::CouldNotReview("why"), "could not review: why"),
        (
            Notice::CouldNotCheck {
                check: Some(name("tests")),
                cause: "a: b",
                tested: EntryId::new([0xab; 32]),
            },
            unchecked.as_str(),
        ),
        (
            Notice::EarlySuccess {
                check: name("tests"),
                text: "2 passed: good",
            },
            "early success of tests: 2 passed: good",
        ),
        (Notice::NeedsApproval("why"), "needs approval: why"),
        (Notice::HoldsApproval("a\nb"), "holds its approval: a\nb"),
        (Notice::Pause(name("r1")), "pause reviewer: r1"),
        (Notice::Resume(name("r1")), "resume reviewer: r1"),
        (Notice::Retry, "asks for one more run of the failed checks"),
        (Notice::SawMerge(Box::new(observation())), OBSERVATION),
        (Notice::Misses(name("m2")), "misses machine: m2"),
        (Notice::IsPresent, "machine is present"),
        (Notice::AsksForTerm(3), "asks for term: 3"),
        (
            Notice::GoesOnWithout(vec![name("m4"), name("m2")]),
            "goes on without: m4 m2",
        ),
        (
            Notice::Overrules(reason),
            r#"overrules: {"act":"accepted","maintainers":["ann"],"member":"r1","reason":"ok"}"#,
        ),
        (Notice::TeamSettings(settings), "team settings: 2\na = 1\n"),
        (
            Notice::Maintainers(vec![observation().author]),
            r#"maintainers are: [{"id":"5","login":"ann"}]"#,
        ),
        (
            Notice::FromBranch(Claim {
                branch: Some("fix/cart"),
                program: Some("codex"),
            }),
            "proposed from branch: fix/cart with codex",
        ),
        (Notice::Inherits(inherited), inherits.as_str()),
        (
            Notice::LacksHistory(7),
            "lacks the history up to request: 7",
        ),
    ];
    let kinds = NoticeKind::ALL.iter().filter(|it| !it.is_for_accounts());
    assert!(table.iter().map(|row| row.0.kind()).eq(kinds.copied()));
    for (notice, text) in table {
        assert_eq!(notice.text(), text);
        assert_eq!(Notice::parse(text), Some(notice));
    }
}

#[test]
fn a_malformed_notice_has_a_kind_but_no_content() {
    for (text, kind) in [
        ("could not check tests: why", NoticeKind::CouldNotCheck),
        ("pause reviewer: R 1", NoticeKind::Pause),
        ("resume reviewer: ", NoticeKind::Resume),
        ("saw the merge: {\"author\":…", NoticeKind::SawMerge),
        ("misses machine: m2\n", NoticeKind::Misses),
        ("asks for term: 4294967296", NoticeKind::AsksForTerm),
        ("overrules: {}", NoticeKind::Overrules),
        ("inherits rejection: {}\n", NoticeKind::Inherits),
        (
            "lacks the history up to request: #7",
            NoticeKind::LacksHistory,
        ),
        ("team settings: 1", NoticeKind::TeamSettings),
        ("team settings: x\na = 1", NoticeKind::TeamSettings),
        ("team settings: 1\n[", NoticeKind::TeamSettings),
    ] {
        assert_eq!(NoticeKind::of(text), Some(kind), "{text}");
        assert_eq!(Notice::parse(text), None, "{text}");
    }
    assert_eq!(NoticeKind::of("please pause reviewer: r1"), None);
}

#[test]
fn words_that_no_tool_needs_do_not_invalidate_a_notice() {
    let tested = EntryId::new([1; 32]);
    let unchecked = format!("could not check at all: why\nTested: {tested}");
    for (text, notice) in [
        ("asks for one more run please", Notice::Retry),
        ("machine is present again", Notice::IsPresent),
        (
            "goes on without: ?  m2",
            Notice::GoesOnWithout(vec![name("m2")]),
        ),
        (
            unchecked.as_str(),
            Notice::CouldNotCheck {
                check: None,
                cause: "at all: why",
                tested,
            },
        ),
    ] {
        assert_eq!(Notice::parse(text), Some(notice));
    }
}

#[test]
fn only_the_whole_reason_is_a_call_for_the_daily_limit() {
    let reason = CallReason::DailyLimit {
        author: "ann",
        limit: 3,
    };
    let text = "ann has had the 3 reviews of a day";
    assert_eq!(reason.to_string(), text);
    assert_eq!(CallReason::parse(text), reason);
    for quoted in [format!("r1: {text}"), format!("{text}, says r1")] {
        assert_eq!(CallReason::parse(&quoted), CallReason::Other(&quoted));
    }
}

#[test]
fn a_claim_may_lack_its_branch_or_its_program() {
    let only_program = Claim {
        branch: None,
        program: Some("claude"),
    };
    for (text, claim) in [
        ("with", Claim::of_branch("with")),
        ("HEAD with claude", only_program),
    ] {
        assert_eq!(Claim::parse(text), claim);
        assert_eq!(claim.to_string(), text);
    }
}
