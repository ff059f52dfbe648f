use super::*;

#[test]
fn every_line_keeps_its_bytes() {
    use EvidenceLine as Line;
    let hex = "ab".repeat(32);
    let digest = hex.parse().unwrap();
    let act = |source| MaintainerAct {
        login: "ann".to_owned(),
        account: "5".to_owned(),
        source,
    };
    let table = [
        (Line::Program("codex 1.2"), "program: codex 1.2"),
        (Line::Model("m"), "model: m"),
        (Line::StandIn("r1"), "stand-in for: r1"),
        (Line::Prompt(digest), "prompt: sha256:HEX"),
        (Line::Answer(digest), "answer: sha256:HEX"),
        (
            Line::NotReadBy(ListItem::Named("r2 (no quota)")),
            "not read by: r2 (no quota)",
        ),
        (Line::NotRead(ListItem::More(7)), "not read: 7 more"),
        (
            Line::NotRead(ListItem::Named("007 more")),
            "not read: 007 more",
        ),
        (Line::Panel(vec!["r2", "r1"]), "panel: r2 r1"),
        (
            Line::Maintainer(act(Source::Comment(8))),
            "maintainer: ann (account 5, comment 8)",
        ),
        (
            Line::Maintainer(act(Source::Review(9))),
            "maintainer: ann (account 5, review 9)",
        ),
        (Line::Command("make test"), "$ make test"),
        (Line::CiPassed("a.yml, b"), "CI passed: a.yml, b"),
        (Line::CiSkipped("c.yml"), "CI skipped: c.yml"),
        (
            Line::NoCi(NoCi::Filtered),
            "no CI ran: path filters exclude this change",
        ),
        (
            Line::NoCi(NoCi::NoneSoFar),
            "no CI ran: the project has shown no CI for requests",
        ),
        (
            Line::NoCi(NoCi::NotAwaited),
            "no CI ran: the owner awaits none",
        ),
        (
            Line::ByHand,
            "by hand: the command of the charter did not run",
        ),
        (
            Line::Remembered(EntryId::new([0xab; 32])),
            "remembered from: HEX",
        ),
        (
            Line::Retried(vec!["1f3a", "2b4c"]),
            "retried by the author: 1f3a, 2b4c",
        ),
        (Line::Runner("docker (1f3a)"), "runner: docker (1f3a)"),
        (Line::Variables("A, B"), "variables: A, B"),
    ];
    let mut kinds = Vec::from_iter(table.iter().map(|row| row.0.kind()));
    kinds.dedup();
    assert_eq!(kinds, EvidenceKind::ALL);
    for (line, pattern) in table {
        let text = pattern.replace("HEX", &hex);
        assert_eq!(line.text(), text);
        assert_eq!(Line::parse(&text), Some(line));
    }
}

#[test]
fn the_outcome_of_a_trial_keeps_its_bytes() {
    let log = "ab".repeat(32);
    let main = "1".repeat(40);
    let passed = TrialOutcome {
        failure: None,
        log: log.parse().unwrap(),
        reused: false,
        merged_with: None,
        lacks_files: false,
    };
    let failed = TrialOutcome {
        failure: Some("No."),
        log: passed.log,
        reused: true,
        merged_with: Some(main.parse().unwrap()),
        lacks_files: true,
    };
    assert_eq!(
        passed.to_string(),
        format!("Exit status 0. Output sha256:{log} (clean folder)")
    );
    assert_eq!(
        failed.to_string(),
        format!("No. Output sha256:{log} (reused folder, merged with {main}, with files missing)")
    );
}

#[test]
fn a_malformed_line_has_a_kind_but_no_content() {
    for (text, kind) in [
        ("prompt: none", EvidenceKind::Prompt),
        ("answer: sha256:12", EvidenceKind::Answer),
        ("maintainer: ann", EvidenceKind::Maintainer),
        ("no CI ran: why not", EvidenceKind::NoCi),
        ("by hand: yes", EvidenceKind::ByHand),
        ("remembered from: Monday", EvidenceKind::Remembered),
    ] {
        assert!(kind.occurs_in(&[text.to_owned()]), "{text}");
        assert_eq!(EvidenceLine::parse(text), None, "{text}");
    }
    assert_eq!(EvidenceKind::of("cargo test: 12 passed"), None);
}
