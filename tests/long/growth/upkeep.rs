//! What a clone does with its old refs, its loose objects and its sign states.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use git_quorum_core::id::Digest;
use serde_json::json;
use testutils::past::Shape;
use testutils::world::{Seat, id};

use super::team_after;

fn reachable(seat: &Seat) -> BTreeSet<String> {
    seat.git(&["rev-list", "--all"])
        .lines()
        .map(str::to_owned)
        .collect()
}

#[test]
fn settled_refs_are_archived_and_no_commit_is_lost_wherever_a_sync_is_killed() {
    let [team] = team_after(Shape::Format2, [60]);
    let alice = &team.seats[0];
    let proposals = format!("{}proposal/", team.refs.prefix());
    let all_refs = alice.git(&[
        "for-each-ref",
        "--format=update %(refname) %(objectname)",
        &proposals,
    ]) + "\n";
    let count_refs = || alice.git(&["for-each-ref", &proposals]).lines().count();
    let archived = || {
        alice
            .git(&["rev-list", "--grep=^Change", &team.refs.archive()])
            .lines()
            .count()
    };
    let commits = reachable(alice);
    alice.sync();
    assert_eq!(
        (count_refs(), archived()),
        (6, 72),
        "only the rejected ones keep their refs"
    );

    for point in ["objects.write:3", "refs.move", "refs.moved", "refs.moved:2"] {
        alice
            .world
            .git_with(&alice.dir, &["update-ref", "--stdin"], all_refs.as_bytes());
        alice.git(&["update-ref", "-d", &team.refs.archive()]);
        let killed = alice
            .with("GIT_QUORUM_FAULT", point)
            .sh("git quorum sync || echo killed");
        assert_eq!(killed.out.trim(), "killed", "{point}");
        assert!(count_refs() == 90 || archived() == 72, "{point}");
        std::thread::scope(|scope| {
            for seat in &team.seats {
                scope.spawn(|| seat.sync());
            }
        });
        assert_eq!((count_refs(), archived()), (6, 72), "{point}");
    }
    assert!(reachable(alice).is_superset(&commits));
    alice.works("git fsck --strict && git quorum export ../evidence");
    assert!(
        alice
            .works("git bundle list-heads ../evidence/*.bundle")
            .contains(&team.refs.archive())
    );
}

#[test]
fn upkeep_that_cannot_finish_says_so_once_and_adds_nothing() {
    let [team] = team_after(Shape::Format2, [60]);
    let alice = &team.seats[0];
    let hook = "clone/.git/hooks/reference-transaction";
    alice.works("mkdir -p .git/hooks");
    let refuse = r#"[ "$1" != prepared ] || ! grep -q ' refs/quorum/[0-9a-f]*/proposal/'"#;
    alice.world.script(hook, refuse);
    let archive = || alice.git(&["rev-parse", &team.refs.archive()]);
    let is_told = || alice.noted(&["sync"]).1.contains("upkeep");
    assert!(is_told());
    let first = archive();
    assert!(!is_told());

    fs::remove_file(alice.world.path(hook)).unwrap();
    assert!(!is_told());
    let proposals = format!("{}proposal/", team.refs.prefix());
    assert_eq!(alice.git(&["for-each-ref", &proposals]).lines().count(), 6);
    assert_eq!(archive(), first);
}

#[test]
fn packing_copies_no_borrowed_object() {
    let [team] = team_after(Shape::Format3, [10]);
    let alice = &team.seats[0];
    alice.works(
        "mkdir -p ../lender && mv .git/objects/pack ../lender && mkdir .git/objects/pack &&
         echo $PWD/../lender >.git/objects/info/alternates &&
         git rev-list --objects -n 1 HEAD | git pack-objects -q ../lender/pack/pack &&
         git rev-list --objects -n 2 HEAD | git pack-objects -q ../lender/pack/pack &&
         for n in $(seq 200); do echo $n >../blob-$n; done && git hash-object -w ../blob-* &&
         git config maintenance.auto true && git config gc.auto 1",
    );
    let borrowed = alice.git(&["rev-parse", "HEAD"]);
    assert_eq!(alice.noted(&["sync"]).1, "");
    let packed = alice.works("for it in .git/objects/pack/*.idx; do git show-index <$it; done");
    assert!(packed.lines().count() >= 200 && !packed.contains(&borrowed));
    alice.works("git fsck");
}

#[test]
fn a_watcher_packs_its_objects_unless_maintenance_is_off() {
    let [team] = team_after(Shape::Format3, [10]);
    let alice = &team.seats[0];
    alice.works("mv .git/objects/pack ../packs && cat ../packs/*.pack | git unpack-objects -q");
    for (maintenance, threshold, packs) in [
        ("false", "50", false),
        ("true", "0", false),
        ("true", "1k", false),
        ("true", "50", true),
    ] {
        alice.git(&["config", "maintenance.auto", maintenance]);
        alice.git(&["config", "gc.auto", threshold]);
        alice.works("git quorum watch --once");
        let loose = alice.git(&["count-objects"]);
        assert_eq!(
            loose.starts_with("0 objects"),
            packs,
            "{maintenance} {threshold}: {loose}"
        );
    }
    alice.works("git quorum verify");
}

#[test]
fn a_long_sign_state_is_trimmed_once_the_server_has_its_last_entry() {
    let [team] = team_after(Shape::Format3, [10]);
    let alice = &team.seats[0];
    alice.commit("new", "text");
    let id = id(&alice.ok(&["propose", "--onto", "main", "--local"]));
    let log = PathBuf::from(alice.works("ls $GIT_QUORUM_STATE/*/signed.log").trim());
    let read = || fs::read_to_string(&log).unwrap();
    // Only a record that buries the one before it may repeat a number.
    let long = read().replace('}', r#","buries":true}"#).repeat(3000);
    fs::write(&log, &long).unwrap();
    fs::write(log.with_extension("new"), format!("{long} left by a crash")).unwrap();
    alice.ok(&["sync", "--local"]);
    assert!(read() == long);

    alice.sync();
    alice.ok(&["comment", &id, "-m", "More."]);
    let short = read();
    let (kept, comment) = short.trim_end().rsplit_once('\n').unwrap();
    assert!(kept.len() < long.len() / 2 && long.trim_end().ends_with(kept));
    assert!(kept.starts_with('{') && !comment.contains("buries"));
    alice.sync();
}

#[test]
fn the_records_of_branches_are_retired_only_long_after_their_changes_have_ended() {
    let [team] = team_after(Shape::Format2, [170]);
    let alice = &team.seats[0];
    let tally = alice.world.load(&team.server).tally;
    let records = alice
        .dir
        .join(format!(".git/quorum-stacks/{}", tally.dag().ledger()));
    let file = |branch: &str| Digest::of(branch.as_bytes()).to_string();
    fs::create_dir_all(records.join("branches")).unwrap();
    for id in tally.proposals().map(|it| it.id) {
        let name = format!("refs/heads/b{id}");
        let record = json!({"name": name, "tip": tally.ref_change(id).unwrap().to, "change": id});
        fs::write(
            records.join("branches").join(file(&name)),
            record.to_string(),
        )
        .unwrap();
    }
    alice.sync();
    for proposal in tally
        .proposals()
        .filter(|it| !(40..50).contains(&it.height))
    {
        let is_retired = proposal.height < 40 && !tally.is_unsettled(proposal.id);
        let directory = records.join(if is_retired {
            "old-branches"
        } else {
            "branches"
        });
        assert!(
            directory
                .join(file(&format!("refs/heads/b{}", proposal.id)))
                .exists()
        );
    }
}
