//! A box decides other files than were approved, or holds objects back (`ledger-spec/comparison.md`).

use git_quorum_core::id::EntryId;
use serde_json::{Value, json};
use testutils::fixtures::box_team::{BoxTeam, entry, too_deep};
use testutils::world::{Seat, id};

const BACKED: [&str; 3] = ["verify", "--backed", "origin/main"];

/// Returns a team in which the approved changes `b` and `c` wait, because `a` has landed first.
fn overtaken(history: &str) -> (BoxTeam, [EntryId; 2]) {
    let team = BoxTeam::new(history);
    let parts = ["b", "c"].map(|file| team.approved(file));
    team.decide_and_land(team.approved("a"));
    (team, parts)
}

/// Lands a batch that has the file `backdoor` too, and then an honest change.
fn forged_and_buried() -> (BoxTeam, EntryId) {
    let (team, parts) = overtaken("merges");
    let batch = team.carry_with_file(&parts, "backdoor");
    team.set_main(team.commit_of(batch));
    team.decide_and_land(team.approved("later"));
    catch_up(&team.ann);
    (team, batch)
}

/// Lands a true batch of cherry-picks, and then an honest change.
fn picked_and_buried() -> (BoxTeam, EntryId) {
    let (team, parts) = overtaken("linear");
    let batch = team.carry(&parts);
    team.set_main(team.commit_of(batch));
    team.decide_and_land(team.approved("later"));
    (team, batch)
}

fn catch_up(seat: &Seat) {
    seat.works("git quorum sync; git fetch -q && git switch -q --detach origin/main");
}

/// Deletes the refs that keep proposed commits on the server. Returns a new clone of a member.
fn clone_without_originals(team: &BoxTeam, member: &str) -> Seat {
    team.server.works(
        "git --git-dir=. for-each-ref --format='delete %(refname)' 'refs/quorum/*/proposal/*' \
         'refs/quorum/*/kept/*' | git --git-dir=. update-ref --stdin",
    );
    let world = &team.server.world;
    let url = format!("file://{}", team.server.dir.display());
    let seat = world.seat(&format!("{member}-again"), &url);
    seat.join(member);
    catch_up(&seat);
    seat
}

fn finding<'a>(data: &'a Value, kind: &str) -> &'a Value {
    let findings = data["findings"].as_array().unwrap();
    let found = findings.iter().find(|it| it["kind"] == kind);
    found.unwrap_or_else(|| panic!("no {kind} in {findings:?}"))
}

/// Fails if a command names an approver of the files `b` or `c`.
fn assert_never_called_approved(seat: &Seat, batch: EntryId) {
    for asked in ["b", "c:1", &batch.to_string()] {
        let run = seat.run(&["why", asked, "--ref", "main"]);
        assert_eq!(run.code, 6, "{run:?}");
        assert!(!run.out.contains("approved by"), "{}", run.out);
        assert!(run.out.contains("what was approved"), "{}", run.out);
    }
    let report = seat.run(&["audit"]).out;
    assert!(report.contains("approved 2 of 4 changes"), "{report}");
    let table = seat.works(r"git quorum audit --format csv | tr -d '\r'");
    let approved_by_ann = table.lines().filter(|it| it.contains(",\"ann\","));
    assert_eq!(approved_by_ann.count(), 2, "{table}");
    let report: Value = serde_json::from_str(&seat.run(&["audit", "--json"]).out).unwrap();
    for record in report["data"]["records"].as_array().unwrap() {
        let is_doubted = record["decision"] == json!(batch);
        assert_eq!(record["doubt"].is_string(), is_doubted, "{record}");
        assert_eq!(record["people"] == json!([]), is_doubted, "{record}");
    }
}

#[test]
fn a_mismatch_fails_in_every_period_and_its_finding_names_files_and_voters() {
    let (team, batch) = forged_and_buried();
    let failed = team.ann.no(
        7,
        "VERIFICATION_FAILED",
        &["verify", "--from", "2100-01-01"],
    );
    let found = finding(&failed["data"], "violation");
    assert_eq!(found["proposal"], json!(batch));
    assert_eq!(found["details"][0], "decided by box");
    assert_eq!(
        found["details"][1],
        "files that nobody approved in this form: backdoor"
    );
    assert_never_called_approved(&team.ann, batch);
    team.ann.no(6, "NO_DECISION", &["why", "backdoor"]);
    team.ann.ok(&["why", "later"]);
}

#[test]
fn a_batch_that_exceeds_a_limit_is_a_mismatch() {
    let (team, parts) = overtaken("merges");
    let forged = team.altered(&team.merges(&parts).unwrap(), |index, tree| {
        team.with_file(&tree, &[too_deep(), "backdoor".to_owned()][index])
    });
    let batch = team.carry_to(&parts, forged);
    team.set_main(forged);
    team.decide_and_land(team.approved("later"));
    catch_up(&team.ann);
    let failed = team.ann.no(7, "VERIFICATION_FAILED", &["verify"]);
    assert_eq!(
        failed["data"]["violations"]["shown"][0]["kind"],
        "decision-differs"
    );
    assert_never_called_approved(&team.ann, batch);
    let preview = team.ann.run(&["acknowledge", &batch.short()]);
    assert!(preview.out.contains("+backdoor"), "{preview:?}");
}

#[test]
fn nobody_accepts_files_that_a_limit_hides() {
    let (team, parts) = overtaken("merges");
    let abyss = ["d"; 700].join("/");
    let forged = team.altered(&team.merges(&parts).unwrap(), |_, tree| {
        team.with_file(&team.with_file(&tree, "backdoor"), &abyss)
    });
    let batch = team.carry_to(&parts, forged).short();
    team.set_main(forged);
    let preview = team.ann.run(&["acknowledge", &batch]);
    assert!(preview.out.contains("+backdoor"), "{preview:?}");
    assert!(preview.out.contains("could not be listed"), "{preview:?}");
    let refused = team.ann.run(&["acknowledge", &batch, "-m", "Unread."]);
    assert!(refused.err.contains("Nothing was signed"), "{refused:?}");
}

/// Lets an approver create a successor with a new box, and switch to it. Returns the notes.
fn recover(seat: &Seat, member: &str) -> String {
    let key = |name| seat.world.key(name).display().to_string();
    let printed = seat.works(&format!(
        "git quorum init --json --succeeds 'The box was compromised.' --protect main --as {member} \
         --key {} --member ann={}.pub --member ben={}.pub --member box={}.pub 2>/dev/null",
        key(member),
        key("ann"),
        key("ben"),
        key("new-box"),
    ));
    let created: Value = serde_json::from_str(&printed).unwrap();
    let ledger = created["data"]["ledger"].as_str().unwrap();
    let switched = seat.run(&["switch-ledger", ledger, "--accept"]);
    assert_eq!(switched.code, 0, "{switched:?}");
    seat.join(member);
    switched.err
}

#[test]
fn a_handover_excuses_no_unread_decision() {
    let (team, batch) = picked_and_buried();
    let ben = clone_without_originals(&team, "ben");
    let notes = recover(&ben, "ben");
    assert!(notes.contains(&batch.short()), "{notes}");
    ben.no(6, "NO_DECISION", &["why", "b:1"]);
    ben.ok(&["why", "later:1"]);
    assert_eq!(ben.ok(&["verify"])["verdict"], "with-exceptions");
}

#[test]
fn after_a_handover_no_advice_leads_to_a_mismatch_that_never_landed() {
    let (team, parts) = overtaken("merges");
    let forged = team.commit_of(team.carry_with_file(&parts, "backdoor"));
    recover(&team.ann, "ann");
    let told = team.ann.run(&["sync"]).err + &team.ann.run(&["verify"]).err;
    assert!(told.contains("Do not go back"), "{told}");
    assert!(!told.contains(&forged.short()), "{told}");
}

#[test]
fn people_accept_a_mismatch_after_reading_its_lines_and_the_box_cannot() {
    let (team, batch) = forged_and_buried();
    let BoxTeam { ann, coder, .. } = &team;
    let short = batch.short();
    let preview = ann.run(&["acknowledge", "--all"]);
    assert!(
        preview.out.contains("+backdoor") && !preview.out.contains("| +c"),
        "{preview:?}"
    );
    assert!(
        preview.err.contains(&format!("acknowledge {short} -m")),
        "{preview:?}"
    );
    let refused = ann.run(&["acknowledge", "--all", "-m", "Unread."]);
    assert!(refused.err.contains("only by its id"), "{refused:?}");

    let by_agent = coder.ok(&["acknowledge", &short, "-m", "Fine."]);
    assert_eq!(by_agent["is_accepted"], false);
    ann.sync();
    ann.no(7, "VERIFICATION_FAILED", &BACKED);

    let accept = ["acknowledge", &short, "-m", "It is harmless."];
    assert_eq!(ann.ok(&accept)["is_accepted"], true);
    let entries = ann.ok(&BACKED)["entries"].take();
    ann.ok(&accept);
    let verified = ann.ok(&BACKED);
    assert_eq!(verified["entries"], entries);
    assert_eq!(
        finding(&verified, "accepted-decision")["severity"],
        "exception"
    );
    let later = ann.ok(&["verify", "--from", "2100-01-01"]);
    assert_eq!(finding(&later, "accepted-decision")["severity"], "note");
    assert_never_called_approved(ann, batch);

    let next = team.offer("next").to_string();
    ann.sync();
    let view = ann.run(&["show", &next]).out;
    assert!(
        view.contains("+next") && !view.contains("backdoor"),
        "{view}"
    );
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_second_verifier_doubts_a_decision_until_people_accept_it() {
    for (story, comparison) in [
        (forged_and_buried(), "mismatch"),
        (picked_and_buried(), "unread"),
    ] {
        let (team, batch) = story;
        let batch = batch.to_string();
        let ben = clone_without_originals(&team, "ben");
        team.server.works("git --git-dir=. gc -q --prune=now");
        let second = team.second_verdict();
        assert_eq!(second["comparisons"][&batch], comparison);
        assert_eq!(second["doubts"], json!({ &batch: "open" }));

        // The agent has the originals, so it has no doubt about a true batch.
        if comparison == "mismatch" {
            team.coder.ok(&["acknowledge", &batch, "-m", "Fine."]);
            assert_eq!(team.second_verdict()["doubts"][&batch], "open");
        }
        ben.ok(&["acknowledge", &batch, "-m", "I have read it."]);
        assert_eq!(team.second_verdict()["doubts"][&batch], "accepted");
    }
}

#[test]
#[cfg_attr(not(has_openssl), ignore = "needs OpenSSL 3 and Python 3")]
fn the_script_of_an_export_finds_a_forged_batch_by_itself() {
    let (team, batch) = forged_and_buried();
    let ann = &team.ann;
    ann.ok(&["acknowledge", &batch.short(), "-m", "It is harmless."]);
    ann.ok(&["export", "../evidence"]);
    let script = "sh ../evidence/verify.sh $(git config quorum.ledger) 2>&1";
    let accepted = ann.works(script);
    assert!(
        accepted.contains("DIFFERS") && accepted.contains("except"),
        "{accepted}"
    );

    ann.works("perl -pi -e s/accepted-decision/claim/ ../evidence/manifest.json");
    let hidden = ann.works(&format!("! {script}"));
    assert!(
        hidden.contains("DIFFERS") && hidden.contains("FAILED"),
        "{hidden}"
    );
}

#[test]
fn the_acceptance_of_a_decision_needs_the_holders_of_each_requirement_that_it_touches() {
    let team = BoxTeam::new("merges");
    let require = [
        "charter",
        "require",
        "ops",
        "--member",
        "ben",
        "--path",
        "/backdoor",
    ];
    let charter = id(&team.ann.ok(&require));
    team.ben.approve(&charter);
    team.work();
    let parts = ["b", "c"].map(|file| team.approved(file));
    team.decide_and_land(team.approved("a"));
    let batch = team.carry_with_file(&parts, "backdoor").short();
    let by_ann = team.ann.ok(&["acknowledge", &batch, "-m", "Fine."]);
    assert_eq!(by_ann["unmet"], json!(["ops"]));
    assert_eq!(by_ann["is_accepted"], false);
    assert_eq!(
        team.ben.ok(&["acknowledge", &batch, "-m", "Fine."])["is_accepted"],
        true
    );
}

#[test]
fn an_unread_decision_fails_only_backed_until_its_objects_come_or_people_accept_it() {
    let (team, batch) = picked_and_buried();
    let ben = clone_without_originals(&team, "ben");
    let verified = ben.ok(&["verify", "--from", "2100-01-01"]);
    assert_eq!(finding(&verified, "not-compared")["severity"], "exception");
    let failed = ben.no(7, "VERIFICATION_FAILED", &BACKED);
    let way_out = &finding(&failed["data"], "missing")["details"][1];
    assert!(
        way_out.as_str().unwrap().contains("git quorum sync"),
        "{way_out}"
    );
    assert_never_called_approved(&ben, batch);

    // An ordinary change gets a warning, and no lines of others.
    ben.works("git switch -qc next && echo next >next && git add -A && git commit -qm next");
    let next = id(&ben.ok(&["propose"]));
    let view = ben.run(&["show", &next]).out;
    assert!(
        view.contains("NOT COMPARED") && !view.contains("| +b"),
        "{view}"
    );

    let preview = ben.run(&["acknowledge", &batch.short()]).out;
    assert!(
        preview.contains("| +b") && preview.contains("| +c"),
        "{preview}"
    );
    ben.ok(&[
        "acknowledge",
        &batch.short(),
        "-m",
        "The originals are lost.",
    ]);
    ben.ok(&BACKED);
}

#[test]
fn a_team_that_purges_a_secret_as_the_manual_says_still_passes() {
    let (team, _) = picked_and_buried();
    let BoxTeam { ann, coder, .. } = &team;
    catch_up(coder);
    coder.works(
        "git switch -qc purged && git reset -q --soft main && git rm -qf b && git commit -qm Purged",
    );
    let rewrite = entry(&coder.ok(&["propose", "--rewrite", "-m", "Purge a secret"]));
    ann.approve(&rewrite.to_string());
    team.decide(rewrite);
    let rewritten = team.commit_of(rewrite);

    // Its approver has seen the new value, and not the one that the box keeps on the branch.
    let ben = clone_without_originals(&team, "ben");
    ben.no(7, "VERIFICATION_FAILED", &BACKED);

    team.set_main(rewritten);
    catch_up(&ben);
    assert_eq!(ben.ok(&BACKED)["verdict"], "with-exceptions");
    ben.ok(&["why", "c"]);
    let report = ben.run(&["audit"]).out;
    assert!(report.contains("approved all 5 changes"), "{report}");
}

#[test]
fn the_view_of_a_rewrite_starts_before_a_decision_that_its_reader_cannot_compare() {
    let (team, parts) = overtaken("linear");
    let forged = team.commit_of(team.carry_with_file(&parts, "backdoor"));
    team.set_main(forged);
    let ben = clone_without_originals(&team, "ben");
    let copy = team.commit(&team.tree_of(forged), &[]);
    let rewrite = team.propose(team.move_of(forged, copy));
    ben.sync();
    let view = ben.run(&["show", &rewrite.to_string()]).out;
    assert!(view.contains("| +backdoor"), "{view}");
}

#[test]
fn a_change_on_a_mismatch_warns_its_author_and_shows_both_patches() {
    let (team, batch) = forged_and_buried();
    let BoxTeam { ann, coder, .. } = &team;
    catch_up(coder);
    coder.works("git switch -qc typo && echo typo >typo && git add -A && git commit -qm typo");
    let (change, notes) = coder.noted(&["propose"]);
    assert!(
        notes.contains(&format!("builds on decision {}", batch.short())),
        "{notes}"
    );
    ann.sync();
    let view = ann.ok(&["show", &id(&change)]);
    assert!(
        view["patch"]["text"]
            .as_str()
            .unwrap()
            .contains("+backdoor")
    );
    assert_eq!(view["patch_from_ref"]["stat"].as_array().unwrap().len(), 1);
    assert!(ann.run(&["diff", &id(&change)]).out.contains("+backdoor"));
}

#[test]
fn a_new_branch_at_a_forged_commit_has_a_patch() {
    let team = BoxTeam::new("merges");
    let charter = id(&team.ann.ok(&["charter", "protect", "refs/heads/release/*"]));
    team.ben.approve(&charter);
    team.work();
    let parts = ["b", "c"].map(|file| team.approved(file));
    team.decide_and_land(team.approved("a"));
    team.set_main(team.commit_of(team.carry_with_file(&parts, "backdoor")));
    catch_up(&team.coder);
    let branch = id(&team
        .coder
        .ok(&["propose", "--onto", "release/1", "-m", "Release"]));
    team.ann.sync();
    let view = team.ann.run(&["show", &branch]).out;
    assert!(
        view.contains("| +backdoor") && !view.contains("| +a"),
        "{view}"
    );
}

#[test]
fn a_clone_compares_a_decision_once_and_survives_the_loss_of_its_notes() {
    let (team, _) = forged_and_buried();
    let next = team.offer("next").to_string();
    let ann = &team.ann;
    ann.sync();
    let shows_backdoor = || ann.run(&["show", &next]).out.contains("+backdoor");
    assert!(shows_backdoor());
    // Only the notes can make the view trust the batch.
    ann.works(r#"perl -pi -e 's/"flawed":.*/"flawed":[]}/' .git/quorum/compared-*/*"#);
    assert!(!shows_backdoor());
    ann.no(7, "VERIFICATION_FAILED", &["verify"]);
    ann.works("for file in .git/quorum/compared-*/*; do echo '{' >$file; done");
    assert!(shows_backdoor());
}

#[test]
fn a_replaced_version_that_lands_after_its_revision_is_an_exception() {
    let team = BoxTeam::new("merges");
    let BoxTeam { ann, coder, .. } = &team;
    let first = team.approved("unsafe");
    coder.works("git mv unsafe safe && git commit -q --amend -m safe");
    let revision = entry(&coder.ok(&["propose", "--replaces", &first.to_string()]));
    ann.approve(&revision.to_string());
    team.decide_and_land(revision);
    ann.sync();
    assert_eq!(ann.ok(&BACKED)["verdict"], "verified");

    team.set_main(team.commit_of(team.carry(&[first])));
    ann.sync();
    assert_eq!(
        finding(&ann.ok(&BACKED), "exception")["label"],
        "Replaced version"
    );
    let record = &ann.ok(&["why", &first.to_string()])["records"][0];
    assert_eq!(record["exceptions"][0]["responsible"], json!(["box"]));
}
