//! One table of an author's situations, for a team with a server, a team without one, and `start`.
//! The results may differ only where ADR 0039 and 0053 say so.

mod ancestry;
mod credentials;
mod desk;
mod merged_history;
mod teams;

use desk::{Desk, WAIT, Way};
use testutils::world::id;

macro_rules! situations {
    ($($name:ident)*) => {$(
        mod $name {
            use super::{Desk, Way};

            #[test]
            fn in_a_team_with_a_server() {
                super::$name(&Desk::new(Way::TeamWithServer));
            }

            #[test]
            fn in_a_team_without_a_server() {
                super::$name(&Desk::new(Way::TeamWithoutServer));
            }

            #[test]
            fn behind_start() {
                super::$name(&Desk::new(Way::Start));
            }
        }
    )*};
}

situations! {
    a_branch_is_proposed_once_under_its_subject_although_main_has_moved
    a_real_conflict_is_resolved_on_the_branch
    a_fix_revises_a_rejected_change
    a_rewritten_commit_replaces_its_change_anywhere_in_a_stack
    each_level_of_a_stuck_stack_says_so
    an_amended_commit_that_has_landed_is_not_merged
    only_a_change_that_main_still_has_is_a_success
    work_on_a_withdrawn_change_stops_and_a_fix_of_it_does_not
    work_on_an_old_version_of_a_landed_change_is_rebased
    an_open_change_of_the_same_lines_is_named
    a_conflict_marker_is_pointed_out
}

/// Returns the numbers from 1 to 20, one a line, with words in place of some.
fn numbers(edits: &[(usize, &str)]) -> String {
    let mut lines = Vec::from_iter((1..=20).map(|it| format!("{it}\n")));
    for (line, word) in edits {
        lines[line - 1] = format!("{word}\n");
    }
    lines.concat()
}

fn a_branch_is_proposed_once_under_its_subject_although_main_has_moved(desk: &Desk) {
    let tip = desk.author.commit("mine", "1\n");
    desk.land_beside("theirs", "1\n");
    let first = desk.propose(&[]);
    assert_eq!(first["proposal"]["title"], "mine");
    assert_eq!(desk.author.git(&["rev-parse", "HEAD"]), tip);
    for options in [&[][..], &["-m", "mine"]] {
        let again = desk.propose(options);
        assert_eq!((id(&again), &again["existing"]), (id(&first), &true.into()));
    }
    desk.land();
    assert!(desk.landed("mine").is_some() && desk.landed("theirs").is_some());
    desk.author.no(6, "NOTHING_TO_PROPOSE", &["propose"]);
}

fn a_real_conflict_is_resolved_on_the_branch(desk: &Desk) {
    desk.author.commit("code", "mine\n");
    desk.land_beside("code", "theirs\n");
    let refusal = desk.author.no(4, "MERGE_CONFLICT", &["propose"]);
    assert!(!refusal.to_string().contains("--rewrite"), "{refusal}");
    assert_eq!(desk.author.sh(refusal["next"].as_str().unwrap()).code, 1);
    desk.author.commit("code", "both\n");
    assert_eq!(desk.author.git(&["branch", "--show-current"]), "work");
    desk.land();
    assert_eq!(desk.landed("code").unwrap(), "both\n");
}

fn a_fix_revises_a_rejected_change(desk: &Desk) {
    desk.author.commit("code", "bug\n");
    let mut old = id(&desk.propose(&["-m", "code"]));
    for (text, options) in [("bug 2\n", &["-m", "code"][..]), ("fine\n", &[])] {
        assert_eq!(desk.finish().code, 6);
        desk.author.commit("code", text);
        let revision = desk.propose(options);
        assert_eq!(revision["replaces"], old, "{options:?}");
        old = id(&revision);
        assert_eq!(desk.to_review(), [old.clone()]);
    }
    desk.land();
}

fn a_rewritten_commit_replaces_its_change_anywhere_in_a_stack(desk: &Desk) {
    desk.author.commit("a", "bad\n");
    desk.propose(&[]);
    desk.author.git(&["commit", "-q", "--amend", "-m", "Add a"]);
    let reworded = desk.propose(&[]);
    assert_eq!(reworded["proposal"]["title"], "Add a");
    assert_eq!(desk.to_review(), [id(&reworded)]);

    let top = desk.author.commit("b", "1\n");
    let stacked = id(&desk.propose(&[]));
    desk.author.works(&format!(
        "git reset -q --hard HEAD~ && echo good >a && git commit -qa --amend --no-edit && \
         git cherry-pick {top}"
    ));
    assert_eq!(desk.propose(&["HEAD~"])["replaces"], id(&reworded));
    assert_eq!(desk.propose(&[])["replaces"], stacked);
    let whole = desk.propose(&["--keep-commits"]);
    assert_eq!(whole["proposal"]["state"], "open");
}

fn each_level_of_a_stuck_stack_says_so(desk: &Desk) {
    let mut changes = Vec::new();
    for level in ["s1", "s2", "s3", "s4"] {
        desk.author.git(&["switch", "-qc", level]);
        desk.author.commit(level, "1\n");
        changes.push(id(&desk.propose(&[])));
    }
    assert_eq!(desk.author.state(&changes[3]), "stacked");
    desk.author.no(8, "PENDING", &WAIT);
    desk.author.ok(&["withdraw", &changes[0]]);
    for level in ["s2", "s3", "s4"] {
        desk.switch(level);
        let run = desk.author.run(&WAIT);
        let cause = format!("{} was withdrawn", &changes[0][..12]);
        assert!(run.code == 4 && run.out.contains(&cause), "{run:?}");
    }
}

fn an_amended_commit_that_has_landed_is_not_merged(desk: &Desk) {
    desk.author
        .works("echo 1 >good; echo 1 >bad; git add .; git commit -qm Both");
    desk.land();
    desk.author
        .works("git rm -q bad; echo 1 >more; git add .; git commit -q --amend -m Better");
    desk.author.no(4, "NOT_DESCENDANT", &WAIT);
    let refusal = desk.author.no(4, "NOT_DESCENDANT", &["propose"]);
    assert!(refusal.to_string().contains("add --rewrite, which DROPS"));
    desk.follow(&refusal);
    assert_eq!(desk.author.git(&["branch", "--show-current"]), "work");
    desk.land();
    let files = ["good", "bad", "more"].map(|it| desk.landed(it).is_some());
    assert_eq!(files, [true, false, true]);
}

fn only_a_change_that_main_still_has_is_a_success(desk: &Desk) {
    desk.author.commit("list", &numbers(&[]));
    desk.land();
    desk.author.commit("list", &numbers(&[(3, "three")]));
    let change = id(&desk.propose(&[]));
    desk.land();
    desk.land_beside("list", &numbers(&[(3, "edited later")]));
    assert_eq!(desk.author.run(&WAIT).code, 0);

    desk.land_beside("list", &numbers(&[(18, "other")]));
    desk.author.no(6, "NOTHING_TO_PROPOSE", &["propose"]);
    let refusal = desk.author.no(6, "NOTHING_TO_PROPOSE", &WAIT);
    assert!(refusal.to_string().contains("was reverted"), "{refusal}");
    assert_eq!(desk.author.state(&change), "landed");
    desk.follow(&refusal);
    desk.land();
    let both = numbers(&[(3, "three"), (18, "other")]);
    assert_eq!(desk.landed("list").unwrap(), both);
}

fn work_on_a_withdrawn_change_stops_and_a_fix_of_it_does_not(desk: &Desk) {
    desk.author.commit("idea", "1\n");
    // So the proposal is a merge or a squash, and its slot is decided later.
    desk.land_beside("first", "1\n");
    let idea = id(&desk.propose(&[]));
    desk.author.ok(&["withdraw", &idea]);
    desk.land_beside("second", "1\n");

    desk.author.git(&["switch", "-qc", "upper"]);
    desk.author.commit("upper", "1\n");
    desk.author.no(4, "NOT_DESCENDANT", &WAIT);
    let refusal = desk.author.no(4, "NOT_DESCENDANT", &["propose"]);
    assert!(refusal.to_string().contains(&idea[..12]), "{refusal}");
    desk.author.works(refusal["next"].as_str().unwrap());
    desk.land();
    assert!(desk.landed("upper").is_some() && desk.landed("idea").is_none());

    desk.switch("work");
    desk.author.commit("fix", "1\n");
    desk.land();
    assert!(desk.landed("idea").is_some() && desk.landed("fix").is_some());
}

fn work_on_an_old_version_of_a_landed_change_is_rebased(desk: &Desk) {
    desk.author
        .works("echo 1 >api; echo 1 >debug; git add .; git commit -qm API");
    desk.propose(&[]);
    desk.author
        .works("git branch upper; git rm -q debug; git commit -q --amend --no-edit");
    desk.propose(&[]);
    desk.land();
    desk.switch("upper");
    desk.author.commit("use", "1\n");
    let refusal = desk.author.no(4, "NOT_DESCENDANT", &["propose"]);
    desk.author.works(refusal["next"].as_str().unwrap());
    assert_eq!(desk.propose(&[])["proposal"]["title"], "use");
    desk.land();
    assert!(desk.landed("use").is_some() && desk.landed("debug").is_none());
}

fn an_open_change_of_the_same_lines_is_named(desk: &Desk) {
    desk.author.commit("code", "mine\n");
    let first = id(&desk.propose(&[]));
    desk.begin("apart");
    desk.author.commit("other", "1\n");
    assert!(
        !desk
            .author
            .works("git quorum propose")
            .contains("conflicts")
    );
    desk.begin("rival");
    desk.author.commit("code", "theirs\n");
    let printed = desk.author.works("git quorum propose");
    let words = format!(
        "conflicts with the open change {} \"code\" by",
        &first[..12]
    );
    assert!(
        printed.contains(&words) && printed.contains("in code."),
        "{printed}"
    );
    assert!(!printed.contains("rivals"), "{printed}");
}

fn a_conflict_marker_is_pointed_out(desk: &Desk) {
    desk.author.commit("notes", "mine\n>>>>>>> main\n");
    let words = "notes:2 has a conflict marker";
    let run = desk.author.run(&["propose"]);
    assert!(run.code == 2 && run.err.contains(words), "{run:?}");
    let change = id(&desk.propose(&["--ask-owner"]));
    for run in [
        desk.author.run(&WAIT),
        desk.reader().run(&["show", &change]),
    ] {
        assert!((run.out + &run.err).contains(words));
    }
}
