//! Audits generated histories of pull requests in real repositories (`docs/internals/truth.md`).

#[path = "../../../../../crates/panel/src/simulator/truth/log.rs"]
mod log;

use testutils::fixtures::evidence::merges::scene::Scene;
use testutils::rng::{Rng, cases};

use self::log::Log;
use super::team::{Team, maintainer};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Story {
    Ordinary,
    Accepted,
    Waived,
    Forced,
    RejectedAfterMerge,
    Abandoned,
}

const STORIES: [Story; 6] = [
    Story::Ordinary,
    Story::Accepted,
    Story::Waived,
    Story::Forced,
    Story::RejectedAfterMerge,
    Story::Abandoned,
];

fn tell(team: &mut Team, log: &mut Log, rng: &mut Rng, story: Story, title: &str) {
    let author = rng.pick(&["bob", "erin"]);
    let merger = rng.pick(&["carl", "dana"]);
    let edits = [(title, "code\n")];
    let finding = format!("blocking: {title}:1: It is wrong.");
    let request = team.open(author, title, &edits);
    log.note(title, format!("written by {author}"));
    log.note(title, "needs 2");
    if story == Story::Waived {
        team.report(&request, "forge", true, "Flaky.", &[&maintainer("bea")]);
        log.note(title, "ci waived");
        log.note(title, "waiver (attention) by bea");
    } else {
        team.pass_ci(&request);
        log.note(title, "ci passed");
    }
    match story {
        Story::Ordinary | Story::Waived => {
            team.approve(&request, &[]);
            log.note_each(title, "approval by", &["claude", "codex"]);
        }
        Story::Accepted | Story::Forced | Story::Abandoned => {
            team.reject(&request, &finding);
            log.note(title, "approval by claude");
            log.note(title, "rejection by codex");
        }
        Story::RejectedAfterMerge => {}
    }
    match story {
        Story::Abandoned => return log.note(title, "is rejected"),
        Story::Forced | Story::RejectedAfterMerge => {
            team.push(
                author,
                "Merge\n\nCo-authored-by: Agent <a@example.org>",
                &edits,
            );
            team.observe("forge", &request, merger, &[]);
            log.note(title, "is gap");
            log.note(title, "with Agent");
            log.note(title, format!("gap (attention) by {merger}"));
        }
        Story::Ordinary | Story::Accepted | Story::Waived => {
            if story == Story::Accepted {
                team.relay(&request, &finding, "accepted", "bea", "Rare.");
                log.note(title, "accepted (attention) by bea");
                log.note(title, "finding of codex accepted by bea");
            }
            team.merge(&request, merger, &[]);
            log.note(title, "is merged");
        }
    }
    log.note(title, format!("merged by {merger}"));
    team.observe("codex", &request, "mallory", &[("mallory", false)]);
    if story == Story::Forced {
        log.note(title, format!("over-objection (attention) by {merger}"));
        log.note(title, "finding of codex");
    } else if story == Story::RejectedAfterMerge {
        team.reject(&request, &finding);
        log.note_each(
            title,
            "late",
            &[
                "approval by claude",
                "rejection by codex",
                "finding of codex",
            ],
        );
        log.note(title, "late-objection (attention)");
    }
}

/// `TRUTH_HISTORIES` sets the number of histories.
#[test]
fn the_audit_of_pull_requests_is_true_also_under_a_new_ledger() {
    for seed in 0..cases("TRUTH_HISTORIES", 1) {
        let mut rng = Rng::new(seed);
        let mut team = Team::new();
        let mut log = Log::default();
        let mut stories = STORIES.to_vec();
        stories.extend((0..3).map(|_| rng.pick(&STORIES)));
        rng.shuffle(&mut stories);
        for (index, story) in stories.into_iter().enumerate() {
            tell(
                &mut team,
                &mut log,
                &mut rng,
                story,
                &format!("{story:?}{index}"),
            );
            if rng.chance(20) {
                let title = format!("Pushed{index}");
                team.push("eve", &title, &[(&title, "code\n")]);
                log.note(&title, "is gap");
                log.note(&title, "gap (attention)");
                log.note(&title, "written by eve <eve@example.org>");
            }
        }
        let mut scene = Scene::of(team.forge);
        let auditor = scene.auditor();
        let before = auditor.ok(&["audit"]);
        assert_eq!(log.errors_in(&before), [""; 0], "seed {seed}");

        scene.forge.succeed();
        scene.fetch(&auditor);
        auditor.git(&[
            "config",
            "quorum.ledger",
            &scene.forge.lab.ledger.to_string(),
        ]);
        let after = auditor.ok(&["audit"]);
        assert_ne!(after["ledger"], before["ledger"]);
        for list in ["records", "rejected"] {
            assert_eq!(after[list], before[list], "seed {seed}");
        }
    }
}
