//! Tests changes of one file by a team of three: approvals stay, one run of the tests covers a batch,
//! and a conflict goes back to its author.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use serde_json::json;
use testutils::fixtures::checks::{pass_by_hand, try_to_pass_by_hand};
use testutils::forgery::{merge_like, tests_pass};
use testutils::lab::prevote;
use testutils::world::{Seat, Team, id};

const THREE: [&str; 3] = ["alice", "bob", "carol"];
const FILE: &str = "src/list";
const GENERATED: &str = "src/index";
const LOCK_FILE: &str = "src/Cargo.lock";

/// Twenty numbered lines, of which these are replaced.
fn text(edits: &[(usize, &str)]) -> String {
    let mut lines: Vec<_> = (1..=20).map(|number| format!("line {number}\n")).collect();
    for (number, new) in edits {
        lines[number - 1] = format!("{new}\n");
    }
    lines.concat()
}

/// Bob's approved changes wait, because alice's change of line 1 has landed first.
struct Day {
    team: Team,
    waiting: Vec<String>,
}

impl Day {
    fn new(edits: &[(usize, &str)]) -> Self {
        Self::of_files(&Vec::from_iter(edits.iter().map(|edit| (FILE, *edit))))
    }

    fn of_files(edits: &[(&str, (usize, &str))]) -> Self {
        let team = Team::with_options(&THREE, &["--check", "true", "--lines", "/src/"]);
        let mut day = Self {
            team,
            waiting: Vec::new(),
        };
        let [alice, bob, _] = day.seats();
        std::fs::create_dir(alice.dir.join("src")).unwrap();
        std::fs::write(alice.dir.join(LOCK_FILE), text(&[])).unwrap();
        std::fs::write(alice.dir.join(GENERATED), text(&[])).unwrap();
        std::fs::write(alice.dir.join("src/.gitattributes"), "index -merge\n").unwrap();
        alice.git(&["add", "src"]);
        alice.commit(FILE, &text(&[]));
        alice.git(&["push", "-q", "origin", "HEAD:main"]);
        let first = propose(&alice, &[(1, "first")]);
        for (file, edit) in edits {
            day.waiting.push(propose_in(&bob, file, &[*edit]));
        }
        for change in &day.waiting {
            alice.approve(change);
        }
        bob.approve(&first);
        day.pass(&first);
        day
    }

    fn seats(&self) -> [Seat; 3] {
        [0, 1, 2].map(|n| self.team.seats[n].clone())
    }

    fn gate(&self) {
        self.team.seats[0]
            .at(self.team.server.clone())
            .ok(&["install", "--server"]);
    }

    /// Carol reports that the tests pass, and the proposal lands. Nobody carries anything over.
    fn pass(&self, proposal: &str) {
        let [alice, _, carol] = self.seats();
        pass_by_hand(&carol, proposal);
        alice.run(&["land"]);
        carol.ok(&["land"]);
    }

    fn fail(&self, proposal: &str) {
        self.team.seats[2].run(&["check", proposal, "--name", "tests", "--fail", "-m", "red"]);
    }

    /// Alice makes a batch, without waiting for her turn.
    fn batch(&self) -> String {
        let alice = &self.team.seats[0];
        alice.git(&["config", "quorum.patience", "0"]);
        let batch = carry_one(alice);
        alice.git(&["config", "--unset", "quorum.patience"]);
        batch
    }

    /// Accepts the files that alice pushed before the first change, so that `verify` can pass.
    fn accept_first_files(&self) {
        for seat in &self.team.seats[..2] {
            seat.ok(&["acknowledge", "--all", "-m", "The first files."]);
        }
        self.team.seats[2].sync();
    }

    fn on_main(&self) -> String {
        self.team
            .world
            .git(&self.team.server, &["show", &format!("main:{FILE}")])
            + "\n"
    }
}

fn propose(seat: &Seat, edits: &[(usize, &str)]) -> String {
    propose_in(seat, FILE, edits)
}

fn propose_in(seat: &Seat, file: &str, edits: &[(usize, &str)]) -> String {
    seat.git(&["fetch", "-q", "origin"]);
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    seat.commit(file, &text(edits));
    id(&seat.ok(&["propose", "-m", &format!("{edits:?}")]))
}

/// Syncs, which must make exactly one renewal or batch.
fn carry_one(seat: &Seat) -> String {
    let synced = seat.sync();
    assert_eq!(synced["renewed"].as_array().unwrap().len(), 1, "{synced}");
    id(&synced["renewed"][0])
}

const EDITS: [(usize, &str); 6] = [
    (1, "first"),
    (4, "b"),
    (7, "c"),
    (10, "d"),
    (13, "e"),
    (16, "f"),
];

#[test]
fn a_merged_change_keeps_its_approvals_and_lands_once_the_result_is_tested() {
    let day = Day::new(&EDITS[1..2]);
    day.gate();
    let [alice, bob, carol] = day.seats();
    let renewal = carry_one(&bob);
    alice.sync();
    assert_eq!(alice.state(&renewal), "open");
    day.pass(&renewal);
    assert_eq!(day.on_main(), text(&EDITS[..2]));

    let merges = json!([{
        "change_id": day.waiting[0],
        "result": renewal,
        "files": {"shown": [FILE], "more": 0},
        "approvals": ["alice", "bob"],
        "checks": {"tests": ["carol"]},
    }]);
    day.accept_first_files();
    assert_eq!(carol.verify()["decisions"]["shown"][1]["merges"], merges);
    for command in [
        &["verify", "--all"][..],
        &["why", &renewal, "--all"],
        &["audit", "--all"],
        &["audit", "--format", "html"],
        &["audit", "--format", "md", "--all"],
    ] {
        let run = carol.run(command);
        let words = "approved by alice, bob; check tests passed on the result (carol)";
        assert!(
            run.out.contains(words),
            "{command:?}: {}{}",
            run.out,
            run.err
        );
    }
}

#[test]
fn five_changes_of_one_file_land_with_one_run_of_the_tests() {
    let day = Day::new(&EDITS[1..]);
    day.gate();
    let batch = day.batch();
    for seat in day.seats() {
        assert_eq!(
            seat.sync()["renewed"],
            json!([]),
            "the batch holds the slot"
        );
    }
    day.pass(&batch);
    assert_eq!(day.on_main(), text(&EDITS));
    let carol = &day.team.seats[2];
    day.accept_first_files();
    let merges = &carol.verify()["decisions"]["shown"][1]["merges"];
    assert_eq!(merges.as_array().unwrap().len(), day.waiting.len());
    let part = &carol.ok(&["why", &day.waiting[0]])["decisions"]["shown"][0];
    assert_eq!(part["merges"][0]["result"], batch);
    assert_eq!(part["checks"][0]["passed"], true);
}

#[test]
fn neither_a_batch_nor_a_renewal_merges_a_lock_file() {
    assert_one_of_two_edits_lands(LOCK_FILE);
}

#[test]
fn neither_a_batch_nor_a_renewal_merges_a_file_that_git_must_not_merge() {
    assert_one_of_two_edits_lands(GENERATED);
}

fn assert_one_of_two_edits_lands(file: &str) {
    let day = Day::of_files(&[(file, EDITS[1]), (file, EDITS[3]), (FILE, EDITS[2])]);
    let [_, bob, _] = day.seats();
    day.pass(&day.batch());
    assert_eq!(day.on_main(), text(&[EDITS[0], EDITS[2]]));
    assert_eq!(bob.sync()["renewed"], json!([]));
    let mut states = [0, 1].map(|index| bob.state(&day.waiting[index]));
    states.sort();
    assert_eq!(states, ["landed", "superseded"]);
}

#[test]
fn a_part_that_fails_does_not_block_the_others() {
    let day = Day::new(&EDITS[1..5]);
    let [alice, bob, _] = day.seats();
    day.fail(&day.batch());
    // Alice has had her batch in this slot, so bob makes that of the older half.
    bob.git(&["config", "quorum.patience", "200ms"]);
    let mut syncs = (0..1000).map(|_| bob.sync());
    let synced = syncs.find(|synced| synced["renewed"] != json!([])).unwrap();
    let half = id(&synced["renewed"][0]);
    let parts = bob.ok(&["status", &half])["proposal"]["parts"].clone();
    assert_eq!(parts.as_array().unwrap().len(), 2);
    bob.git(&["config", "--unset", "quorum.patience"]);
    day.pass(&half);
    assert_eq!(alice.sync()["lost"]["shown"], json!([]));
    let culprit = carry_one(&bob);
    day.fail(&culprit);
    day.pass(&carry_one(&bob));
    let first = bob.ok(&["status", &culprit])["change_id"].clone();
    let mut landed = EDITS[..5].to_vec();
    landed.remove(1 + day.waiting.iter().position(|id| first == *id).unwrap());
    assert_eq!(day.on_main(), text(&landed));
}

#[test]
fn a_batch_that_nobody_tests_holds_its_slot_for_a_time_only() {
    let day = Day::new(&EDITS[1..3]);
    let bob = &day.team.seats[1];
    day.batch();
    assert_eq!(bob.sync()["renewed"], json!([]));
    bob.git(&["config", "quorum.patience", "0"]);
    day.pass(&id(&bob.sync()["renewed"][0]));
    assert_eq!(day.on_main(), text(&EDITS[..3]));
}

#[test]
fn a_conflict_names_its_lines_and_reviewers_see_only_the_resolution() {
    let day = Day::new(&[(10, "other work")]);
    let [alice, bob, carol] = day.seats();
    let old = propose(&bob, &[(1, "first"), (5, "mine"), (15, "reviewed")]);
    let winner = propose(&alice, &[(1, "first"), (5, "theirs"), (20, "from main")]);
    carol.approve(&winner);
    day.pass(&winner);
    // The renewal of his other work does not hide the conflict.
    for command in [&["sync"][..], &["status"], &["next"], &["wait", &old]] {
        let run = bob.run(command);
        let said = run.out + &run.err;
        assert!(said.contains(", in src/list:5"), "{command:?}: {said}");
    }
    bob.git(&["fetch", "-q", "origin"]);
    let resolved = text(&[
        (1, "first"),
        (5, "both"),
        (15, "reviewed"),
        (20, "from main"),
    ]);
    for way in [
        &["merge", "-s", "ours", "--no-edit", "origin/main"][..],
        &["checkout", "--detach", "origin/main"],
    ] {
        bob.git(way);
        bob.commit(FILE, &resolved);
        let new = id(&bob.ok(&["propose", "--replaces", &old]));
        carol.sync();
        let since = carol.ok(&["show", &new, "--since", &old]);
        let shown = since["difference"]["text"].as_str().unwrap();
        assert!(
            ["\n-mine", "\n-theirs", "\n+both"]
                .iter()
                .all(|line| shown.contains(line)),
            "{shown}"
        );
        assert!(
            !shown.contains("reviewed") && !shown.contains("from main"),
            "{shown}"
        );
    }
}

#[test]
fn a_change_that_must_now_cite_an_answer_goes_back_to_its_author() {
    let team = Team::new(&THREE[..2]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    bob.propose("early");
    let charter = id(&alice.ok(&[
        "charter", "require", "design", "--kind", "agent", "--answer",
    ]));
    bob.approve(&charter);
    team.settle(&charter);
    assert_eq!(bob.sync()["lost"]["shown"][0]["lacks_answer_for"], "design");
    let refused = bob.no(6, "WOULD_NOT_COUNT", &["propose", "-m", "again"]);
    assert!(refused.to_string().contains("--because"), "{refused}");
}

#[test]
fn a_change_on_top_of_the_winner_is_not_said_to_conflict() {
    let day = Day::new(&[]);
    let [alice, _, carol] = day.seats();
    let winner = propose(&alice, &[(1, "first"), (5, "below")]);
    alice.commit(FILE, &text(&[(1, "first"), (5, "below"), (9, "above")]));
    alice.ok(&["propose", "--keep-commits", "-m", "On top"]);
    carol.approve(&winner);
    day.pass(&winner);
    alice.sync();
    let said = alice.run(&["next"]).out;
    assert!(said.contains(r#"propose "On top" again"#), "{said}");
    assert!(!said.contains("conflicts"), "{said}");
}

/// With three members f is 0, so one prevote is "more than f".
#[test]
fn one_lying_prevote_gets_a_forged_merge_no_honest_vote() {
    for are_objects_shown in [true, false] {
        let day = Day::new(&EDITS[1..2]);
        let [alice, bob, _] = day.seats();
        let (world, server) = (&day.team.world, &day.team.server);
        let (lie, to) = forge_renewal(&day);
        if are_objects_shown {
            bob.git(&["push", "-q", "origin", &format!("{to}:refs/heads/aside")]);
            alice.git(&["fetch", "-q", "origin"]);
        }
        say(&day, "carol", tests_pass(lie));
        say(&day, "bob", prevote(lie, 0));
        alice.run(&["sync"]);
        assert_eq!(alice.state(&lie.to_string()), "approved");
        let rounds = world.load(server).tally.report(lie).unwrap().rounds;
        assert_eq!(
            rounds[0].prevotes[&lie].len(),
            1,
            "shown: {are_objects_shown}"
        );
    }
}

/// Puts a statement on a member's lane, without its tool.
fn say(day: &Day, member: &str, statement: Statement) -> EntryId {
    let (world, server) = (&day.team.world, &day.team.server);
    let mut members = THREE;
    members.sort_by_key(|name| *name != member);
    let parents = members.map(|name| world.tip(server, name));
    let (id, oid) = world.forge(server, member, &parents, vec![statement]);
    day.team.place(member, oid);
    id
}

/// Bob renews his change with a line that nobody approved. Returns the renewal and its commit.
fn forge_renewal(day: &Day) -> (EntryId, Oid) {
    let (world, server, bob) = (&day.team.world, &day.team.server, &day.team.seats[1]);
    let first: EntryId = day.waiting[0].parse().unwrap();
    let tally = world.load(server).tally;
    let change = tally.ref_change(first).unwrap().clone();
    let base = tally.slot_for_renewal(first).unwrap().base;
    let decided = tally.ref_change(base).unwrap();

    bob.git(&["fetch", "-q", "origin"]);
    let forged = bob.commit(FILE, &text(&[EDITS[0], EDITS[1], (9, "back door")]));
    let objects = world.open(&bob.dir.join(".git")).objects().unwrap();
    let to: Oid = merge_like(
        &objects,
        first,
        &change,
        decided.to.unwrap(),
        forged.parse().unwrap(),
    );
    let digest = objects.change_digest(decided.to, Some(to)).unwrap();
    let state = objects
        .state_digest(decided.state, digest, Some(to))
        .unwrap();
    let renewal = RefProposal {
        base,
        from: decided.to,
        to: Some(to),
        renews: Some(first),
        state,
        ..change
    };
    let lie = say(day, "bob", Statement::Propose(renewal));
    (lie, to)
}

#[test]
fn a_forged_renewal_is_neither_shown_nor_run() {
    let day = Day::new(&EDITS[1..2]);
    let (bob, first) = (&day.team.seats[1], day.waiting[0].as_str());
    let lie = forge_renewal(&day).0.to_string();
    bob.run(&["sync"]);
    let trace = day.team.world.path("ran");
    let touch = format!("touch '{}'", trace.display());
    for command in [
        &["diff", first][..],
        &["checkout", first],
        &["show", &lie, "--since", first],
        &["try", first, "--", "sh", "-c", &touch],
        &["review", first, "--run", &touch],
        &["check", first, "tests"],
    ] {
        bob.no(7, "FALSE_PROPOSAL", command);
    }
    assert!(!trace.exists());
    let shown = bob.run(&["show", first]);
    let said = shown.out + &shown.err;
    assert!(
        said.contains("does NOT match") && !said.contains(FILE),
        "{said}"
    );
}

#[test]
fn a_report_is_not_signed_for_a_renewal_that_nobody_tested() {
    let day = Day::new(&EDITS[1..2]);
    let [_, bob, carol] = day.seats();
    let renewal = carry_one(&bob);
    let refused = try_to_pass_by_hand(&carol, &day.waiting[0]);
    assert_eq!(refused.code, 6, "{refused:?}");
    assert!(refused.out.contains("SUPERSEDED"), "{refused:?}");
    let hint = format!("git quorum check {}", &renewal[..12]);
    assert!(refused.out.contains(&hint), "{refused:?}");
    // The charter's command runs on the latest version, so `next` names the change.
    let task = &carol.ok(&["next"])["tasks"]["shown"][0];
    assert_eq!(task["proposal"], renewal);
    assert!(task["command"].to_string().contains(&day.waiting[0][..12]));
    assert_eq!(carol.state(&renewal), "open");
}
