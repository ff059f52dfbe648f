//! A ledger whose main is merged by a forge, for tests of what members see and do. The test signs
//! in place of the panel and merges in place of the forge, so nothing depends on time.

use std::path::PathBuf;
use std::sync::Arc;

use git_quorum_core::consensus::head_evidence;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{
    CheckReport, Comment, Precommit, PullRequest, Receipt, Review, Revoke, Statement, Tip, Verdict,
};
use git_quorum_repository::store::{ForgeDraft, describe_head, request_proposal};

use crate::lab::{self, forge};
use crate::world::{Seat, World};

/// The only voter.
pub const VOTER: &str = "codex";

/// The members are the voter, `forge`, `author` and `owner`. Only the last two have clones.
pub struct ForgeDesk {
    pub world: Arc<World>,
    pub server: PathBuf,
    /// The clone of a member that only proposes.
    pub author: Seat,
    pub owner: Seat,
    /// A clone without a member, in which the commits of requests are made.
    pub outsider: Seat,
}

impl ForgeDesk {
    pub fn new() -> Self {
        let world = World::new();
        let server = world.server("server.git");
        let seat = |name: &str| world.seat(name, server.to_str().unwrap());
        let first = seat("first");
        first.commit("readme", "before\n");
        first.commit("readme", "one\ntwo\nthree\nfour\nfive\nsix\nseven\n");
        first.git(&["push", "-q", "origin", "HEAD:main"]);
        Self::at(world.clone(), server.clone(), seat)
    }

    /// Creates the ledger on a server that has main. `seat` makes a clone.
    pub fn at(world: Arc<World>, server: PathBuf, seat: impl Fn(&str) -> Seat) -> Self {
        let start = world.git(&server, &["rev-parse", "main"]);
        let mut charter = format!(
            "protect = ['main']\n\
             [rules]\nobjections = true\noverride = {{ member = 'owner' }}\n\
             [[forge_branches]]\nref = 'main'\nstart = '{start}'\n\
             [[checks]]\nname = 'ci'\nby = {{ role = 'ci' }}\n"
        );
        for (member, rest) in [
            (VOTER, ""),
            ("forge", "vote = false\nroles = ['ci']"),
            ("author", "vote = false"),
            ("owner", "vote = false\nroles = ['ci']\nkind = 'human'"),
        ] {
            let key = world.key(member).display().to_string();
            charter += &format!("[[members]]\nname = '{member}'\nkey_file = '{key}.pub'\n{rest}\n");
        }
        let file = world.path("charter.toml");
        std::fs::write(&file, charter).unwrap();
        let key = world.key(VOTER).display().to_string();
        let file = file.to_str().unwrap();
        seat(VOTER).ok(&["init", "--charter", file, "--as", VOTER, "--key", &key]);

        let author = seat("author");
        author.join("author");
        author.git(&["switch", "-q", "-c", "topic"]);
        let owner = seat("owner");
        owner.join("owner");
        Self {
            outsider: seat("outsider"),
            world,
            server,
            author,
            owner,
        }
    }

    /// Syncs the owner's clone, and reads it while `next` lists what needs her. The setting does not
    /// stay, because signing would then ask for a passphrase.
    pub fn read_as_owner<T>(&self, read: impl FnOnce(&Seat) -> T) -> T {
        self.owner.sync();
        self.owner.git(&["config", "quorum.owner", "owner"]);
        let found = read(&self.owner);
        self.owner.git(&["config", "--unset", "quorum.owner"]);
        found
    }

    pub fn git(&self, args: &[&str]) -> String {
        self.world.git(&self.server, args)
    }

    pub fn main(&self) -> Oid {
        self.git(&["rev-parse", "main"]).parse().unwrap()
    }

    /// Signs an entry that knows all others, and asserts that its statements count.
    pub fn say(&self, member: &str, statements: Vec<Statement>) -> EntryId {
        let before = self.world.load(&self.server);
        let dag = before.tally.dag();
        let own = dag.tips(&lab::name(member));
        let mut parents = vec![own.first().map_or(dag.ledger(), |tip| dag.entry(*tip).id)];
        for other in dag.childless().map(|tip| dag.entry(tip).id) {
            if !parents.contains(&other) && other != dag.ledger() {
                parents.push(other);
            }
        }
        let (id, oid) = self.world.forge(&self.server, member, &parents, statements);
        let lane = before.refs.lane(&lab::name(member));
        self.git(&["update-ref", &lane, &oid.to_string()]);
        let after = self.world.load(&self.server);
        assert!(after.tally.dag().find(id).is_some(), "{:?}", after.problems);
        assert_eq!(after.tally.discounted().iter().count(), 0);
        id
    }

    /// Pushes a commit on top of main to a branch of the server. Returns the commit.
    pub fn push(&self, branch: &str, file: &str, text: &str) -> Oid {
        self.outsider.git(&["fetch", "-q"]);
        self.outsider
            .git(&["switch", "-q", "--detach", "origin/main"]);
        let commit = self.outsider.commit(file, text);
        let target = format!("+HEAD:refs/heads/{branch}");
        self.outsider.git(&["push", "-q", "origin", &target]);
        commit.parse().unwrap()
    }

    /// Proposes a head of a request as `proposer`, in place of an earlier proposal if there is one.
    pub fn propose(
        &self,
        proposer: &str,
        request: PullRequest,
        head: Oid,
        earlier: Option<EntryId>,
    ) -> EntryId {
        let loaded = self.world.load(&self.server);
        let (tally, objects) = (&loaded.tally, loaded.objects());
        let period = tally.period(&forge::main_branch()).unwrap();
        let charter = &tally.dag().charter(period.root).unwrap().charter;
        let draft = ForgeDraft::new(&period, charter, self.main(), "Greet", "");
        let tree = objects.tree_of(head).unwrap();
        let proposal = request_proposal(tally, objects, draft, tree).unwrap();
        let commit = proposal.to.unwrap().to_string();
        let mut statements = vec![Statement::Propose(proposal), request.into()];
        statements.extend(earlier.map(lab::withdraw));
        let id = self.say(proposer, statements);
        self.git(&["update-ref", &loaded.refs.proposal(id), &commit]);
        id
    }

    /// Opens a request by `octocat` that adds a file. Returns its proposal and its head.
    pub fn open(&self, number: u64) -> (EntryId, Oid) {
        let name = format!("request-{number}");
        let head = self.push(&name, &name, "hello\n");
        let request = forge::pull_request(number, forge::OTHER_ACCOUNT);
        (self.propose("forge", request, head, None), head)
    }

    /// Gives a local change its request. Returns the head.
    pub fn open_for(&self, id: EntryId, number: u64) -> Oid {
        let request = forge::late_request(id, number, forge::OTHER_ACCOUNT);
        self.say("forge", vec![request]);
        let loaded = self.world.load(&self.server);
        loaded.tally.ref_change(id).unwrap().to.unwrap()
    }

    pub fn approve(&self, id: EntryId) {
        self.say(VOTER, vec![lab::approve(id)]);
    }

    pub fn reject(&self, member: &str, id: EntryId, text: &str) {
        let review = Review {
            evidence: Vec::new(),
            proposal: id,
            text: text.to_owned(),
            verdict: Verdict::Reject,
        };
        self.say(member, vec![review.into()]);
    }

    /// Reports that CI has passed on a head, or else the text of its failure.
    pub fn report(&self, id: EntryId, head: Oid, failure: Option<&str>) {
        let report = CheckReport {
            evidence: vec![head_evidence(head)],
            log: None,
            name: lab::name("ci"),
            passed: failure.is_none(),
            proposal: id,
            text: failure.unwrap_or_default().to_owned(),
        };
        self.say("forge", vec![Statement::Check(report)]);
    }

    pub fn ask_owner(&self, id: EntryId, why: &str) {
        let text = format!("needs the person: {why}");
        let comment = Comment { proposal: id, text };
        self.say(VOTER, vec![Statement::Comment(comment)]);
    }

    /// Decides a proposal that is accepted.
    pub fn decide(&self, id: EntryId) {
        let tally = self.world.load(&self.server).tally;
        let round = 0.into();
        let precommit = Precommit {
            proposal: id,
            round,
            signature: lab::agree(&tally, VOTER, tally.charter_in_force(), (id, round)),
        };
        let votes = vec![lab::prevote(id, round), Statement::Precommit(precommit)];
        self.say(VOTER, votes);
    }

    /// Signs the value of main, and with it a head of a proposal if one is given.
    pub fn sign_tip(&self, cleared: Option<(EntryId, Oid)>) {
        let loaded = self.world.load(&self.server);
        let describe = |head| describe_head(loaded.objects(), head, self.main()).unwrap();
        let tip = Tip {
            commit: self.main(),
            head: cleared.map(|(_, head)| describe(head)),
            proposal: cleared.map(|(id, _)| id),
            name: forge::main_branch(),
        };
        self.say(VOTER, vec![tip.into()]);
    }

    /// Takes an approved proposal through CI, the votes and the tips.
    pub fn clear(&self, id: EntryId, head: Oid) {
        self.report(id, head, None);
        self.decide(id);
        self.sign_tip(Some((id, head)));
    }

    /// Squashes a head onto main. Returns the receipt, which nobody has signed yet.
    pub fn merge(&self, id: EntryId, head: Oid) -> Receipt {
        let before = self.main();
        let tree = self.git(&["merge-tree", "--write-tree", "main", &head.to_string()]);
        let after = self.git(&["commit-tree", "-p", "main", "-m", "Merged", &tree]);
        self.git(&["update-ref", "refs/heads/main", &after]);
        Receipt {
            after: after.parse().unwrap(),
            before,
            proposal: id,
        }
    }

    /// Signs what a voter signs after a merge.
    pub fn confirm(&self, receipt: Receipt) {
        let revocation = self.revocation(receipt.proposal, "The request is merged.");
        self.say(VOTER, vec![receipt.into(), revocation]);
        self.sign_tip(None);
    }

    pub fn revocation(&self, id: EntryId, text: &str) -> Statement {
        Statement::from(Revoke {
            commit: self.main(),
            proposal: id,
            text: text.to_owned(),
            veto: false,
        })
    }
}
