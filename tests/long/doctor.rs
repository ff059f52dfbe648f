//! Tests `git quorum doctor`. On a sound server it proves each protection. Otherwise it names the
//! problem and a command that repairs it.
#![cfg(unix)]

use std::collections::BTreeMap;

use serde_json::Value;
use testutils::formats::Formats;
use testutils::lab::charter;
use testutils::server;
use testutils::server::*;

/// A server with the gate, and a ledger with one decision that has landed.
fn sound() -> Site {
    sound_in(Formats::chosen())
}

fn sound_in(formats: Formats) -> Site {
    let (mut site, first) = Site::in_formats(charter(&FOUR), formats);
    let second = site.commit(&[first], "second");
    let proposal = site.propose(site.lab.ledger, first, second);
    site.decide(proposal);
    let mut specs = site.lanes();
    specs.extend([site.proposal_ref(proposal), format!("{second}:{MAIN}")]);
    site.accepted(&parts(&specs));
    for (key, value) in [
        ("receive.fsckObjects", "true"),
        ("receive.maxInputSize", "100m"),
    ] {
        site.set(key, value);
    }
    site
}

/// The findings of the doctor: for each check its worst standing, and the command that repairs it.
struct Found {
    code: i32,
    checks: BTreeMap<String, (String, String)>,
}

fn examine(site: &Site) -> Found {
    let before = site.server_refs();
    let output = site.quorum(&site.server(), &["--json", "doctor"]);
    assert_eq!(site.server_refs(), before, "the doctor moves nothing");
    let text = String::from_utf8(output.stdout.clone()).unwrap();
    let answer: Value =
        serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}{}", server::text(&output)));
    let mut checks = BTreeMap::new();
    for finding in answer["data"]["findings"].as_array().unwrap() {
        let word = |key: &str| finding[key].as_str().unwrap().to_owned();
        let known = checks
            .entry(word("check"))
            .or_insert_with(|| (word("standing"), word("mend")));
        if word("standing") != "proven" {
            *known = (word("standing"), word("mend"));
        }
    }
    assert_eq!(answer["ok"], output.status.success());
    Found {
        code: output.status.code().unwrap(),
        checks,
    }
}

impl Found {
    fn standing(&self, check: &str) -> &str {
        &self
            .checks
            .get(check)
            .unwrap_or_else(|| panic!("{check} is not examined"))
            .0
    }

    fn missing(&self) -> Vec<&str> {
        self.checks
            .iter()
            .filter(|(_, (standing, _))| standing == "missing")
            .map(|(check, _)| check.as_str())
            .collect()
    }
}

#[test]
fn a_correct_server_passes_every_check() {
    let site = sound();
    let found = examine(&site);
    assert_eq!(found.missing(), Vec::<&str>::new());
    assert!(
        found
            .checks
            .values()
            .all(|(standing, mend)| standing == "proven" && mend.is_empty()),
        "{:?}",
        found.checks
    );
    assert_eq!(found.code, 0);
}

type Break = fn(&Site);

/// Ways to break a server, and the checks that must notice.
const HOLES: [(&str, Break, &[&str]); 9] = [
    (
        "no run bit",
        |site| run_bit(&site.server().join("hooks/proc-receive"), false),
        &["proc-receive"],
    ),
    (
        "no setting",
        |site| unset(site, "receive.procReceiveRefs"),
        &["receive.procReceiveRefs", "proc-receive-alone"],
    ),
    (
        "other hooks",
        |site| site.set("core.hooksPath", "/nonexistent"),
        &["core.hooksPath"],
    ),
    (
        "branches only",
        |site| site.set("receive.procReceiveRefs", "refs/heads"),
        &["receive.procReceiveRefs"],
    ),
    (
        "hidden",
        |site| site.set("transfer.hideRefs", "refs/quorum"),
        &["ledger-is-shown"],
    ),
    (
        "hidden again",
        |site| site.set("uploadpack.hideRefs", "refs"),
        &["ledger-is-shown"],
    ),
    ("no pin", |site| unset(site, "quorum.ledger"), &["pinned"]),
    (
        "no limit",
        |site| unset(site, "receive.maxInputSize"),
        &["receive.maxInputSize"],
    ),
    (
        "no check",
        |site| site.set("receive.fsckObjects", "false"),
        &["receive.fsckObjects"],
    ),
];

fn unset(site: &Site, key: &str) {
    site.git(&site.server(), &["config", "--unset-all", key], b"");
}

#[test]
fn the_doctor_finds_each_hole_and_its_advice_closes_it() {
    for (what, breaks, noticed) in HOLES {
        let site = sound();
        breaks(&site);
        let found = examine(&site);
        for check in noticed {
            assert_eq!(
                found.standing(check),
                "missing",
                "{what}: {check}: {:?}",
                found.checks
            );
        }
        let advice = noticed
            .iter()
            .all(|check| check.starts_with("receive.max") || check.starts_with("receive.fsck"));
        assert_eq!(found.code, if advice { 0 } else { 7 }, "{what}");
        let mends: Vec<_> = found
            .checks
            .values()
            .filter(|(s, _)| s == "missing")
            .map(|(_, mend)| mend)
            .collect();
        for mend in mends {
            site.shell(&site.server(), mend);
        }
        assert_eq!(
            examine(&site).missing(),
            Vec::<&str>::new(),
            "{what}: mended"
        );
    }
}

#[test]
fn a_required_check_that_cannot_run_is_a_finding_with_a_remedy() {
    // Without atomic pushes no member can push entries, although the gate enforces all rules.
    let site = sound();
    site.set("receive.advertiseAtomic", "false");
    let found = examine(&site);
    let (standing, mend) = &found.checks["ordinary-branch"];
    assert_eq!((found.code, standing.as_str()), (7, "not-testable"));
    site.shell(&site.server(), mend);
    assert_eq!(examine(&site).code, 0);

    // The program that the hooks call is gone, so the server refuses every push.
    let program = site.path("program");
    let content = std::fs::read(env!("CARGO_BIN_EXE_git-quorum")).unwrap();
    testutils::world::write_program(&program, content);
    site.shell(&site.server(), "../program install --server");
    assert_eq!(examine(&site).code, 0);
    std::fs::remove_file(&program).unwrap();
    let found = examine(&site);
    assert_eq!((found.code, found.standing("program")), (7, "missing"));
    for check in ["protected-move", "ordinary-branch", "proc-receive-alone"] {
        let (standing, mend) = &found.checks[check];
        assert_eq!(
            (standing.as_str(), mend.as_str()),
            ("not-testable", "git quorum install --server")
        );
    }
    site.shell(&site.server(), &found.checks["program"].1);
    assert_eq!(examine(&site).code, 0);

    // The gate refuses each attempt because of a bad setting, and not because of the attempt
    // itself.
    site.set("quorum.gatePatience", "soon");
    let found = examine(&site);
    assert_eq!(
        (found.code, found.standing("proc-receive-alone")),
        (7, "not-testable")
    );
    site.git(
        &site.server(),
        &["config", "--unset", "quorum.gatePatience"],
        b"",
    );
    site.set("receive.maxInputSize", "1000");
    assert_eq!(
        examine(&site).code,
        7,
        "every entry is larger than the limit"
    );
}

#[test]
fn the_doctor_finds_files_that_users_of_a_shared_server_cannot_use() {
    for value in ["group", "all", "0660", "0640", "0664"] {
        let site = sound();
        site.set("core.sharedRepository", value);
        let found = examine(&site);
        assert_eq!(
            (found.code, found.standing("shared-files")),
            (7, "missing"),
            "{value}"
        );
        site.shell(&site.server(), &found.checks["shared-files"].1);
        let found = examine(&site);
        assert_eq!(
            (found.code, found.standing("shared-files")),
            (0, "proven"),
            "{value}"
        );
    }
}

#[test]
fn the_doctor_reports_a_value_that_no_decision_backs() {
    let mut site = sound();
    let stray = site.commit(&[], "nobody decided this");
    site.accepted(&[&format!("{stray}:refs/heads/x")]);
    site.git(
        &site.server(),
        &["update-ref", MAIN, &stray.to_string()],
        b"",
    );
    let found = examine(&site);
    assert_eq!((found.standing("values"), found.code), ("missing", 7));
}

#[test]
fn the_doctor_reports_settings_that_make_git_show_other_objects() {
    let site = sound();
    let (old, new) = (
        site.git(&site.server(), &["rev-parse", "main"], b""),
        site.oid(site.lab.ledger).to_string(),
    );
    site.git(&site.server(), &["replace", &old, &new], b"");
    std::fs::create_dir_all(site.server().join("info")).unwrap();
    std::fs::write(site.server().join("info/grafts"), format!("{old}\n")).unwrap();
    std::fs::write(
        site.server().join("objects/info/alternates"),
        "/nonexistent\n",
    )
    .unwrap();
    let found = examine(&site);
    assert_eq!(
        found.missing(),
        ["no-alternates", "no-grafts", "no-replace-refs"]
    );
    assert_eq!(found.code, 0, "advice");
    std::fs::write(site.server().join("shallow"), format!("{old}\n")).unwrap();
    let found = examine(&site);
    assert_eq!((found.standing("complete"), found.code), ("missing", 7));
    assert_eq!(
        found.standing("protected-move"),
        "not-testable",
        "the gate refuses everything"
    );
}

#[test]
fn the_doctor_names_refs_that_git_takes_for_guarded_ones() {
    let site = sound();
    let caught = [format!("refs/heads/{MAIN}"), format!("refs/tags/{MAIN}")];
    for name in &caught {
        site.git(&site.server(), &["update-ref", name, MAIN], b"");
    }
    let found = examine(&site);
    assert_eq!(found.missing(), ["misleading-refs"]);
    assert_eq!(found.code, 7);
    let (_, mend) = &found.checks["misleading-refs"];
    site.shell(&site.server(), mend);
    let refs = site.server_refs();
    assert!(caught.iter().all(|name| !refs.contains_key(name)));
    assert_eq!(examine(&site).missing(), Vec::<&str>::new());
}

#[test]
fn the_doctor_and_verify_report_a_ref_that_was_moved_back_to_an_older_decision() {
    let mut site = sound();
    let second = site.at(MAIN).unwrap();
    let third = site.commit(&[second], "third");
    let first_decision = site.lab.tally.proposals().next().unwrap().id;
    let proposal = site.propose(first_decision, second, third);
    site.decide(proposal);
    let mut specs = site.lanes();
    specs.push(site.proposal_ref(proposal));
    site.accepted(&parts(&specs));
    // The decision has not landed yet. This is no problem, because its proposal ref is still there.
    let verify = |site: &Site| site.quorum(&site.server(), &["verify", "--backed"]);
    assert_eq!(examine(&site).missing(), Vec::<&str>::new());
    assert!(verify(&site).status.success());
    site.accepted(&[&format!("{third}:{MAIN}")]);
    assert_eq!(examine(&site).missing(), Vec::<&str>::new());

    let back = ["update-ref", MAIN, &second.to_string()];
    site.git(&site.server(), &back, b"");
    let found = examine(&site);
    assert_eq!((found.missing(), found.code), (vec!["set-back"], 7));
    let verified = verify(&site);
    assert_eq!(verified.status.code(), Some(7), "{}", text(&verified));
    assert!(
        text(&verified).contains("moved back"),
        "{}",
        text(&verified)
    );
    let (_, mend) = &found.checks["set-back"];
    site.shell(&site.server(), mend);
    assert_eq!(site.at(MAIN), Some(third));
    assert_eq!(examine(&site).missing(), Vec::<&str>::new());
}

#[test]
fn the_doctor_names_stray_files_among_the_refs_and_what_killed_pushes_left() {
    let site = sound_in(Formats::chosen().with_files());
    let (server, lane) = (site.server(), site.refs.lane(&"a".parse().unwrap()));
    let lock = server.join(format!("{lane}.lock"));
    let left = [
        ("stray-files", server.join("refs/desktop.ini"), 7),
        ("left-locks", lock, 7),
        (
            "left-files",
            server.join("objects/tmp_objdir-incoming-x"),
            0,
        ),
        ("left-files", server.join("objects/pack/tmp_pack_x"), 0),
    ];
    for (check, file, code) in left {
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(&file, "[.ShellClassInfo]\r\n").unwrap();
        let found = examine(&site);
        assert_eq!(found.standing(check), "missing");
        assert_eq!(found.code, code, "{check}");
        let others = found
            .checks
            .values()
            .filter(|(standing, _)| standing != "proven");
        for (_, mend) in others {
            assert!(!mend.contains("install --server"), "{mend}");
        }
        site.shell(&site.server(), &found.checks[check].1);
        assert!(!file.exists());
        assert_eq!(examine(&site).code, 0);
    }
}

/// GitHub Enterprise Server, CVE-2026-116637: a link led hooks out of their directory.
#[test]
fn links_among_the_hooks_and_refs_lead_to_no_other_hook_or_ref() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let outside = site.path("outside");
    std::fs::create_dir(&outside).unwrap();
    std::fs::write(outside.join("pass"), "#!/bin/sh\nexit 0\n").unwrap();
    run_bit(&outside.join("pass"), true);
    let hook = site.server().join("hooks/pre-receive");
    std::fs::remove_file(&hook).unwrap();
    std::os::unix::fs::symlink(outside.join("pass"), &hook).unwrap();
    // The other hook holds alone.
    site.refused_late(
        &["--force"],
        &[&format!("{second}:{MAIN}")],
        &["NO_PROPOSAL"],
    );
    let hook = site.server().join("hooks/proc-receive");
    std::fs::remove_file(&hook).unwrap();
    std::os::unix::fs::symlink(outside.join("pass"), &hook).unwrap();
    // Git wants an answer that only the gate gives.
    site.refused_late(&["--force"], &[&format!("{second}:{MAIN}")], &[]);
    assert_ne!(examine(&site).code, 0);
    assert_eq!(site.at(MAIN), Some(first));
}
