//! Tests batches: accepted proposals that wait together land by one decision, and nothing that
//! nobody reviewed comes along.

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use git_quorum_repository::store::{
    Carrier, Loaded, MergedParts, ProposedMove, compute_binding, merge_parts,
};
use serde_json::json;
use testutils::world::{Seat, Team, id};

use super::queue::files_on_main;

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

fn main_branch() -> Subject {
    Subject::Ref("refs/heads/main".parse().unwrap())
}

/// The decisions about main, the first one first.
fn decisions(loaded: &Loaded) -> Vec<EntryId> {
    loaded.tally.chain(&main_branch()).unwrap().decided
}

/// Proposes a change of one file on top of main.
fn change(seat: &Seat, file: &str) -> String {
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    if let Some((directory, _)) = file.split_once('/') {
        std::fs::create_dir_all(seat.dir.join(directory)).unwrap();
    }
    seat.commit(file, file);
    id(&seat.ok(&["propose", "-m", file]))
}

/// Lets these members sync until so many decisions are on the server.
fn sync_until_decided(team: &Team, members: &[&Seat], count: usize) {
    for _ in 0..20 {
        if decisions(&team.world.load(&team.server)).len() >= count {
            break;
        }
        members.iter().for_each(|seat| drop(seat.sync()));
    }
}

/// The first file is decided and has landed, by the votes of alice, carol and dave. The other
/// proposals are approved and wait. They are bob's, who would renew what is not approved yet.
fn waiting(team: &Team, files: &[&str]) -> Vec<EntryId> {
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let first = change(alice, files[0]);
    let others: Vec<_> = files[1..].iter().map(|file| change(bob, file)).collect();
    let voters = [alice, carol, dave];
    voters.iter().for_each(|seat| drop(seat.approve(&first)));
    sync_until_decided(team, &voters, 1);
    alice.ok(&["land"]);
    // Approvals alone carry nothing over.
    for seat in voters {
        others.iter().for_each(|other| drop(seat.approve(other)));
    }
    others.iter().map(|id| id.parse().unwrap()).collect()
}

#[test]
fn accepted_proposals_that_wait_land_with_one_decision() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let [alice, _, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    alice
        .at(team.server.clone())
        .ok(&["install", "--server", "--auto-land"]);
    let files = ["1", "2", "3", "4", "5", "6", "7"];
    let proposals: Vec<_> = files
        .iter()
        .zip(team.seats.iter().cycle())
        .map(|(file, seat)| change(seat, file))
        .collect();
    for seat in &team.seats {
        for proposal in &proposals {
            seat.approve(proposal);
        }
    }
    for _ in 0..20 {
        team.sync(1);
        if files_on_main(&team).lines().count() == 1 + files.len() {
            break;
        }
    }
    let server = team.world.load(&team.server);
    let decided = decisions(&server);
    let parts: Vec<_> = decided.iter().map(|id| server.tally.parts(*id)).collect();
    assert_eq!(decided.len(), 2, "{parts:?}");
    assert_eq!(parts[1].len(), 6);
    for (seat, proposal) in team.seats.iter().cycle().zip(&proposals) {
        assert_eq!(seat.ok(&["status"])["lost"]["shown"], json!([]));
        let waited = seat.ok(&["wait", proposal, "--timeout", "0"]);
        assert_eq!(waited["proposal"]["state"], "landed", "{waited}");
        assert_eq!(seat.state(proposal), "landed");
    }
    carol.verify();
    dave.ok(&["audit"]);
    team.assert_honest();
}

/// A batch that dave could propose, as the rules want it.
struct Honest<'a> {
    team: &'a Team,
    loaded: Loaded,
    base: EntryId,
    from: Oid,
    parts: Vec<EntryId>,
}

impl<'a> Honest<'a> {
    fn new(team: &'a Team, parts: Vec<EntryId>) -> Self {
        let loaded = team.world.load(&team.server);
        let base = *decisions(&loaded).last().unwrap();
        let from = loaded.tally.ref_change(base).unwrap().to.unwrap();
        let mut parts = parts;
        parts.sort();
        Self {
            team,
            loaded,
            base,
            from,
            parts,
        }
    }

    fn carrier(&self) -> Carrier<'_> {
        let tally = &self.loaded.tally;
        let node = tally.dag().charter(tally.charter_in_force()).unwrap();
        Carrier::new(tally, self.loaded.objects(), &node.charter, self.base)
    }

    fn merge(&self, parts: &[EntryId]) -> MergedParts {
        merge_parts(self.carrier(), self.from, parts)
            .unwrap()
            .unwrap()
    }

    /// A batch that proposes this commit, with everything else as its objects say.
    fn of(&self, to: Oid) -> RefProposal {
        let tally = &self.loaded.tally;
        let old = tally.ref_change(self.parts[0]).unwrap().clone();
        let charter: &Charter = &tally
            .dag()
            .charter(tally.charter_in_force())
            .unwrap()
            .charter;
        let proposed = ProposedMove {
            charter,
            base: self.base,
            name: &old.name,
            from: Some(self.from),
            to: Some(to),
            brings: &[],
        };
        let bound = compute_binding(tally, self.loaded.objects(), proposed).unwrap();
        RefProposal {
            base: self.base,
            because: vec![],
            carries: self.parts.clone(),
            change: bound.change,
            from: Some(self.from),
            state: bound.state,
            title: RefProposal::batch_title(self.parts.len()),
            to: Some(to),
            ..old
        }
    }

    /// Stores the batch in an entry of dave's on the server. No lane leads to it.
    fn propose(&self, batch: RefProposal) -> (EntryId, Oid) {
        let (world, server) = (&self.team.world, &self.team.server);
        let tips = ["dave", "alice", "bob", "carol"].map(|member| world.tip(server, member));
        world.forge(server, "dave", &tips, vec![Statement::Propose(batch)])
    }

    /// A commit with other bytes.
    fn changed(&self, commit: Oid, change: impl Fn(&str) -> String) -> Oid {
        let (world, server) = (&self.team.world, &self.team.server);
        let text = world.git(server, &["cat-file", "commit", &commit.to_string()]);
        let raw = change(&(text + "\n"));
        assert_ne!(raw, "");
        world
            .store(server, "commit", raw.as_bytes())
            .parse()
            .unwrap()
    }
}

#[test]
fn a_batch_gets_no_approval_by_mistake_once_a_part_is_withdrawn() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let honest = Honest::new(&team, waiting(&team, &["one", "two", "three"]));
    let (batch, oid) = honest.propose(honest.of(honest.merge(&honest.parts).to));
    team.place("dave", oid);
    let (batch, part) = (batch.to_string(), honest.parts[0].to_string());
    team.seats[1].ok(&["withdraw", &part]);
    let refused = team.seats[2].no(6, "WITHDRAWN", &["approve", &batch]);
    assert_eq!(refused["data"]["withdrawn"], part, "{refused}");
}

#[test]
fn changes_that_meet_are_not_batched() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    // The unit tests of `store::changed_paths` have the other ways in which paths meet.
    let honest = Honest::new(&team, waiting(&team, &["one", "Place", "place/file"]));
    let fitting = git_quorum_repository::store::fitting_parts(honest.carrier(), &honest.parts);
    assert_eq!(fitting.unwrap().len(), 1);
    team.sync(1);
    let server = team.world.load(&team.server);
    let mut made = server.tally.proposals();
    assert!(made.all(|made| server.tally.parts(made.id).is_empty()));
}

#[test]
fn nobody_votes_for_a_false_batch_and_the_queue_goes_on() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let honest = Honest::new(&team, waiting(&team, &["one", "two", "three"]));
    let merged = honest.merge(&honest.parts);
    let lie = honest.changed(merged.to, |raw| raw.replace("Merge: ", "Merge; "));
    let (lie, oid) = honest.propose(honest.of(lie));
    team.place("dave", oid);
    let votes = |loaded: &Loaded| {
        let rounds = loaded.tally.report(lie).unwrap().rounds;
        rounds.iter().any(|round| round.prevotes.contains_key(&lie))
    };
    let others: Vec<_> = team.seats[..3].iter().collect();
    sync_until_decided(&team, &others, 2);
    let server = team.world.load(&team.server);
    assert!(!votes(&server));
    let last = *decisions(&server).last().unwrap();
    assert_eq!(server.tally.parts(last), honest.parts, "a true batch");
}

#[test]
fn a_withdrawn_proposal_is_not_batched() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let honest = Honest::new(&team, waiting(&team, &["one", "two", "three", "four"]));
    let merged = honest.merge(&honest.parts);
    // Dave's batch knows nothing of the withdrawal.
    let (batch, oid) = honest.propose(honest.of(merged.to));
    let bob = &team.seats[1];
    let withdrawn = honest.loaded.tally.proposals();
    let withdrawn = withdrawn
        .filter(|p| p.proposer.as_str() == "bob")
        .last()
        .unwrap()
        .id;
    bob.ok(&["withdraw", &withdrawn.to_string()]);
    team.place("dave", oid);
    let others: Vec<_> = team.seats[..3].iter().collect();
    sync_until_decided(&team, &others, 2);
    let server = team.world.load(&team.server);
    let last = *decisions(&server).last().unwrap();
    assert!(!server.tally.is_decided(batch));
    assert_eq!(server.tally.parts(last).len(), 2);
    assert!(!server.tally.parts(last).contains(&withdrawn));
}

/// A broken tool made the batch. Its member learns from the answers what to do.
#[test]
fn a_member_withdraws_a_batch_that_the_gate_refuses_and_the_queue_goes_on() {
    let team = Team::with_seats(&FOUR, 4);
    team.patience("50ms");
    let dave = &team.seats[3];
    let honest = Honest::new(&team, waiting(&team, &["one", "two", "three"]));
    dave.at(team.server.clone()).ok(&["install", "--server"]);
    let merged = honest.merge(&honest.parts);
    let to = honest.changed(merged.to, |raw| raw.replace("Merge: ", "Merge; "));
    let (lie, entry) = honest.propose(honest.of(to));
    // No lane on the server leads to the entry. Dave's own lane does.
    for commit in [entry, to] {
        let aside = format!("refs/heads/aside-{commit}");
        let update = ["update-ref", &aside, &commit.to_string()];
        team.world.git(&team.server, &update);
        dave.git(&["fetch", "-q", team.server.to_str().unwrap(), &aside]);
    }
    let lane = team.ledger_ref("lane/dave");
    dave.git(&["update-ref", &lane, &entry.to_string()]);

    let refused = dave.run(&["sync"]);
    let advice = format!("next: git quorum withdraw {}", lie.short());
    assert!(refused.err.contains("PROPOSAL_DIFFERS") && refused.err.contains(&advice));
    dave.ok(&["withdraw", &lie.to_string()]);
    let server = team.world.load(&team.server);
    assert!(server.tally.is_withdrawn(lie), "the lane goes on");

    let all: Vec<_> = team.seats.iter().collect();
    sync_until_decided(&team, &all, 2);
    let server = team.world.load(&team.server);
    let last = *decisions(&server).last().unwrap();
    assert_ne!(last, lie);
    assert_eq!(server.tally.parts(last), honest.parts, "a true batch");
}
