//! A ledger of format version 4, and a branch `main` that a forge merges. Entries and Git objects
//! are real, have fixed bytes, and stay in memory until [`ForgeLab::write_to`] is called.
//!
//! ```text
//! let mut forge = ForgeLab::new();
//! let request = forge.cleared(&[("new", "text\n")]);
//! let receipt = forge.squash(&request);
//! forge.record(receipt);
//! ```

pub mod files;
pub mod git_objects;

use std::path::Path;

use git_quorum_core::charter::{Charter, ProposedCharter, RefName, Threshold};
use git_quorum_core::consensus::Period;
use git_quorum_core::id::{Digest, EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{
    Acknowledge, CharterProposal, GenesisPayload, Head, LastDecision, PullRequest, Receipt,
    RefProposal, Revoke, Statement, Succession, Tip,
};
use serde_json::json;

use crate::lab::{self, Lab, NONCE, approve, edited, name, prevote};
use git_objects::{Edits, Files, GitObjects};

/// The voters of the usual charter.
pub const VOTERS: [&str; 4] = ["alice", "bob", "carol", "dave"];
/// The voters that clear requests under that charter.
pub const HONEST: [&str; 3] = ["alice", "bob", "carol"];
/// The fourth voter, who signs only what a test asks for.
pub const LIAR: &str = "dave";
/// The owner, who does not vote.
pub const OWNER: &str = "erin";
/// The member that proposes all requests, and does not vote.
pub const PROPOSER: &str = "frank";

/// The text of the file `lines` at `start`. The only other file is `readme`.
pub const LINES: &str = "1\n2\n3\n4\n5\n";

pub fn main_branch() -> RefName {
    "refs/heads/main".parse().unwrap()
}

/// Returns a charter of the six members in which these vote. `main` is a forge branch from `start`
/// on, or is in direct mode if there is none.
pub fn team(voters: &[&str], start: Option<Oid>) -> Charter {
    let members = [&VOTERS[..], &[OWNER, PROPOSER]].concat();
    let charter = lab::in_version_3(&lab::charter(&members));
    let mut whole = json!(charter.next_upgrade().unwrap());
    for (index, member) in members.iter().enumerate() {
        whole["members"][index]["vote"] = json!(voters.contains(member));
    }
    let branch = start.map(|start| json!({"ref": main_branch(), "start": start}));
    whole["forge"]["branches"] = json!(Vec::from_iter(branch));
    whole["policy"]["override"] = json!({"member": OWNER});
    whole["rules"]["quorum"] = json!(Threshold::of(voters.len()).q);
    serde_json::from_value(whole).unwrap()
}

/// A pull request, and its proposal.
#[derive(Debug, Clone)]
pub struct Request {
    /// The proposal.
    pub id: EntryId,
    pub number: u64,
    /// The merge base at the time of the proposal.
    pub from: Oid,
    /// The commits that its author wrote, oldest first.
    pub commits: Vec<Oid>,
    pub head: Head,
}

/// A ledger, and the repository of a forge.
#[derive(Clone)]
pub struct ForgeLab {
    pub lab: Lab,
    pub objects: GitObjects,
    /// The `start` of the first period. It has one parent.
    pub start: Oid,
    /// The value of the branch. Assign to it for a force-push.
    pub main: Oid,
    /// The time of the last commit.
    time: u64,
    /// The number of the last request.
    number: u64,
}

impl ForgeLab {
    /// Creates a ledger with the usual charter: four voters, an owner and a proposer.
    pub fn new() -> Self {
        Self::under(ObjectFormat::Sha1, |start| team(&VOTERS, Some(start)))
    }

    /// Creates a ledger with the charter that a function makes from `start`.
    pub fn under(format: ObjectFormat, charter: impl FnOnce(Oid) -> Charter) -> Self {
        let mut objects = GitObjects::new(format);
        let mut files = Files::from([("lines".to_owned(), LINES.to_owned())]);
        let root = store_commit(&mut objects, &[], &files, (&author_line(1), 1));
        files.insert("readme".to_owned(), "Read me.\n".to_owned());
        let start = store_commit(&mut objects, &[root], &files, (&author_line(2), 2));
        Self {
            lab: Lab::found_in(format, NONCE, "alice", charter(start)),
            objects,
            start,
            main: start,
            time: 2,
            number: 0,
        }
    }

    /// Replaces the ledger with a successor that inherits all its entries. Returns the old ledger.
    pub fn succeed(&mut self) -> Lab {
        let item = LastDecision {
            decision: self.lab.made.last().unwrap().id,
            name: main_branch(),
            value: Some(self.main),
        };
        let payload = GenesisPayload {
            charter: self.charter().clone(),
            member: name("alice"),
            nonce: NONCE,
            succeeds: Some(Succession {
                decided: vec![item],
                ledger: self.lab.ledger,
                text: "The keys are lost.".to_owned(),
            }),
            v: 4,
        };
        let successor = Lab::with_genesis(self.objects.format, &payload);
        std::mem::replace(&mut self.lab, successor)
    }

    /// Sets the time before the next commit and the next entry.
    pub fn set_time(&mut self, time: u64) {
        self.time = time;
        self.lab.time(time);
    }

    /// Returns the charter in force.
    pub fn charter(&self) -> &Charter {
        let tally = &self.lab.tally;
        &tally
            .dag()
            .charter(tally.charter_in_force())
            .unwrap()
            .charter
    }

    /// Returns the present period of `main`.
    pub fn period(&self) -> Period {
        self.lab.tally.period(&main_branch()).unwrap()
    }

    /// Writes the objects, the entries, the ledger's refs and `main` into a repository.
    pub fn write_to(&self, git_dir: &Path) {
        self.objects.write_to(git_dir);
        let entries = self.lab.made.iter().map(|made| &made.raw);
        files::write_ledger(git_dir, &self.lab.tally, entries);
        files::write_ref(git_dir, main_branch().as_str(), self.main);
    }
}

/// What happens on the forge. These methods sign nothing.
impl ForgeLab {
    /// Stores a commit with these files. It keeps the author line of `original`, if there is one.
    pub fn commit(&mut self, parents: &[Oid], files: &Files, original: Option<Oid>) -> Oid {
        self.time += 1;
        let author = match original {
            Some(commit) => self.objects.header(commit, "author ").unwrap().to_owned(),
            None => author_line(self.time),
        };
        store_commit(&mut self.objects, parents, files, (&author, self.time))
    }

    /// Stores a commit with these edits on top of another one.
    pub fn commit_on(&mut self, parent: Oid, edits: Edits<'_>) -> Oid {
        self.commit(&[parent], &self.objects.edited(parent, edits), None)
    }

    /// Pushes one commit to the branch.
    pub fn push(&mut self, edits: Edits<'_>) -> Oid {
        self.main = self.commit_on(self.main, edits);
        self.main
    }

    /// Merges the branch into the head of a request.
    pub fn update(&mut self, request: &mut Request) {
        let files = self.merged_files(request);
        request.head.commit = self.commit(&[request.head.commit, self.main], &files, None);
        request.head.tree = self.objects.tree_of(request.head.commit);
    }

    /// Merges a request as one commit. Returns the true receipt.
    pub fn squash(&mut self, request: &Request) -> Receipt {
        let after = self.commit(&[self.main], &self.merged_files(request), None);
        self.move_for(request, after)
    }

    /// Merges a request with a merge commit. Returns the true receipt.
    pub fn merge(&mut self, request: &Request) -> Receipt {
        let parents = [self.main, request.head.commit];
        let after = self.commit(&parents, &self.merged_files(request), None);
        self.move_for(request, after)
    }

    /// Merges a request by a rebase, which drops commits that change nothing. Returns the true
    /// receipt.
    pub fn rebase(&mut self, request: &Request) -> Receipt {
        let mut after = self.main;
        for commit in &request.commits {
            let parent = self.objects.parents(*commit)[0];
            let files = self.objects.merged(parent, *commit, after);
            if files != self.objects.files(after) {
                after = self.commit(&[after], &files, Some(*commit));
            }
        }
        self.move_for(request, after)
    }

    /// Merges a request as one commit that has these edits in place of the request's own. Returns
    /// the true receipt.
    pub fn merge_as(&mut self, request: &Request, edits: Edits<'_>) -> Receipt {
        let after = self.commit_on(self.main, edits);
        self.move_for(request, after)
    }

    /// Moves the branch, and returns the receipt that calls this the merge of a request.
    pub fn move_for(&mut self, request: &Request, after: Oid) -> Receipt {
        Receipt {
            after,
            before: std::mem::replace(&mut self.main, after),
            proposal: request.id,
        }
    }

    fn merged_files(&self, request: &Request) -> Files {
        let last = *request.commits.last().unwrap();
        self.objects.merged(request.from, last, self.main)
    }
}

/// What members sign. Each entry knows all earlier ones, and all its statements must count.
impl ForgeLab {
    /// Adds an entry under the charter in force.
    pub fn say(&mut self, member: &str, statements: Vec<Statement>) -> EntryId {
        self.say_under(self.lab.tally.charter_in_force(), member, statements)
    }

    /// Adds an entry under this charter.
    pub fn say_under(&mut self, charter: EntryId, member: &str, said: Vec<Statement>) -> EntryId {
        let parents = self.lab.above_all(member);
        let id = self.lab.entry(member, charter, &parents, said);
        let verdicts = self.lab.verdicts(id);
        assert!(
            verdicts.iter().all(Option::is_none),
            "{member}: {verdicts:?}"
        );
        id
    }

    /// Lets each of these members sign a statement.
    pub fn sign(&mut self, members: &[&str], statement: impl Into<Statement>) {
        let statement = statement.into();
        for member in members {
            self.say(member, vec![statement.clone()]);
        }
    }

    /// Opens and proposes a request with one commit on top of the branch.
    pub fn open(&mut self, edits: Edits<'_>) -> Request {
        self.open_from(self.main, &[edits])
    }

    /// Opens and proposes a request with these commits on top of `from`.
    pub fn open_from(&mut self, from: Oid, commits: &[Edits<'_>]) -> Request {
        self.open_with(from, commits, |_, _| ())
    }

    /// Does what [`ForgeLab::open_from`] does, and lets a function alter the statements of the
    /// proposal's entry.
    pub fn open_with(
        &mut self,
        from: Oid,
        edits: &[Edits<'_>],
        alter: impl FnOnce(&mut RefProposal, &mut PullRequest),
    ) -> Request {
        let mut commits = Vec::new();
        let mut last = from;
        for edits in edits {
            last = self.commit_on(last, edits);
            commits.push(last);
        }
        let lines = commits.iter().map(|it| self.objects.header(*it, "author "));
        let mut authors: Vec<_> = lines.map(|it| Digest::of(it.unwrap().as_bytes())).collect();
        authors.sort();
        let head = Head {
            authors,
            commit: last,
            tree: self.objects.tree_of(last),
        };
        self.number += 1;
        let mut request = pull_request(self.number);
        let mut change = self.synthetic_proposal(from, head.tree);
        alter(&mut change, &mut request);
        Request {
            number: request.number,
            id: self.say(PROPOSER, vec![Statement::Propose(change), request.into()]),
            from,
            commits,
            head,
        }
    }

    /// Opens a request with one commit on top of the branch, and clears it.
    pub fn cleared(&mut self, edits: Edits<'_>) -> Request {
        let request = self.open(edits);
        self.clear(&request);
        request
    }

    /// Lets a quorum decide a request, and sign tips for it at the value of the branch.
    pub fn clear(&mut self, request: &Request) {
        self.decide_with(request.id, Some(self.tip_for(request)));
    }

    /// Lets a quorum decide a proposal. Nobody signs a tip.
    pub fn decide(&mut self, id: EntryId) {
        self.decide_with(id, None);
    }

    /// Lets the first q voters decide a proposal in as few entries as possible. Each signs the tip
    /// with its precommit.
    pub fn decide_with(&mut self, id: EntryId, tip: Option<Tip>) {
        let charter = self.lab.tally.charter_in_force();
        let voters = VOTERS
            .into_iter()
            .filter(|it| self.charter().votes(&name(it)));
        let voters: Vec<_> = voters.take(self.charter().threshold().q).collect();
        let mut steps = Vec::new();
        steps.extend(voters.iter().map(|voter| (*voter, approve(id))));
        steps.extend(voters.iter().rev().map(|voter| (*voter, prevote(id, 0))));
        for voter in voters {
            steps.push((voter, self.lab.precommit(voter, charter, id, 0)));
            steps.extend(tip.clone().map(|tip| (voter, tip.into())));
        }
        for of_voter in steps.chunk_by(|a, b| a.0 == b.0) {
            let statements = of_voter.iter().map(|(_, it)| it.clone()).collect();
            self.say_under(charter, of_voter[0].0, statements);
        }
        assert!(self.lab.tally.is_decided(id));
    }

    /// Lets the honest voters sign what they sign after a merge: the receipt, a revocation, and the
    /// new value of the branch.
    pub fn record(&mut self, receipt: Receipt) {
        let revocation = revocation(receipt.proposal, receipt.after);
        for voter in HONEST {
            let tip = tip(receipt.after).into();
            self.say(voter, vec![receipt.into(), revocation.clone().into(), tip]);
        }
    }

    /// Lets a member propose the follow-up of a merge.
    pub fn follow_up(&mut self, member: &str, receipt: Receipt) -> EntryId {
        let change = self.synthetic_proposal(receipt.before, self.objects.tree_of(receipt.after));
        let request = self
            .lab
            .tally
            .named_request(receipt.proposal)
            .unwrap()
            .clone();
        let statements = vec![Statement::Propose(change), request.into(), receipt.into()];
        self.say(member, statements)
    }

    /// Proposes a charter that follows the one in force.
    pub fn propose_charter(&mut self, charter: Charter) -> EntryId {
        let proposal = CharterProposal {
            base: self.lab.tally.charter_in_force(),
            charter: ProposedCharter::Known(Box::new(charter)),
            text: String::new(),
            title: "Change the charter".to_owned(),
        };
        self.say(PROPOSER, vec![Statement::ProposeCharter(proposal)])
    }

    /// Proposes a charter in which the proposer is the owner, in place of [`OWNER`].
    pub fn propose_other_owner(&mut self) -> EntryId {
        let holders = json!({"member": PROPOSER});
        self.propose_charter(edited(self.charter(), "/policy/override", holders))
    }

    /// Proposes and decides a charter.
    pub fn change_charter(&mut self, charter: Charter) {
        let id = self.propose_charter(charter);
        self.decide(id);
    }

    /// Returns a tip for a request at the value of the branch.
    pub fn tip_for(&self, request: &Request) -> Tip {
        Tip {
            head: Some(request.head.clone()),
            proposal: Some(request.id),
            ..tip(self.main)
        }
    }

    /// Stores the synthetic commit with this tree, and returns its proposal.
    pub fn synthetic_proposal(&mut self, from: Oid, tree: Oid) -> RefProposal {
        let committer = self.objects.header(from, "committer ").unwrap_or_default();
        let time = committer.rsplit(' ').nth(1).and_then(|it| it.parse().ok());
        let time = time.unwrap_or(0_u64) + 1;
        let person = format!("git-quorum <request@git-quorum.invalid> {time} +0000");
        let raw =
            format!("tree {tree}\nparent {from}\nauthor {person}\ncommitter {person}\n\n{TITLE}\n");
        let to = self.objects.store("commit", raw.into_bytes());
        self.proposal_of(to)
    }

    /// Returns the proposal of a commit, from its first parent on.
    pub fn proposal_of(&self, to: Oid) -> RefProposal {
        let from = self.objects.parents(to)[0];
        let change = self.objects.change_digest(from, to);
        let previous = Digest::new([0; 32]);
        let raw = self.objects.text(to);
        let paths = self.objects.changed_paths(from, to).into_iter();
        let paths = || Ok::<_, ()>(paths.map(String::into_bytes).collect());
        RefProposal {
            base: self.period().root,
            because: vec![],
            carries: vec![],
            change,
            from: Some(from),
            name: main_branch(),
            renews: None,
            rewrite: false,
            state: Digest::of(
                format!("git-quorum state v1\n{previous}\n{change}\n{raw}").as_bytes(),
            ),
            text: String::new(),
            title: TITLE.to_owned(),
            to: Some(to),
            touches: self.charter().touched(&main_branch(), paths).unwrap(),
        }
    }
}

/// The title of each proposal, and the message of each commit.
pub const TITLE: &str = "Change files";

fn author_line(time: u64) -> String {
    format!("author Ann <ann@example.org> {time} +0000")
}

fn store_commit(
    objects: &mut GitObjects,
    parents: &[Oid],
    files: &Files,
    (author, time): (&str, u64),
) -> Oid {
    let mut raw = format!("tree {}\n", objects.store_tree(files));
    for parent in parents {
        raw += &format!("parent {parent}\n");
    }
    raw += &format!("{author}\ncommitter Forge <forge@example.org> {time} +0000\n\n{TITLE}\n");
    objects.store("commit", raw.into_bytes())
}

/// Returns the statement that names the request of its entry's proposal.
pub fn pull_request(number: u64) -> PullRequest {
    PullRequest {
        account: "1".parse().unwrap(),
        login: "ann".to_owned(),
        number,
        proposal: None,
        url: format!("https://example.org/pulls/{number}"),
    }
}

/// Returns a tip without a proposal.
pub fn tip(commit: Oid) -> Tip {
    Tip {
        commit,
        head: None,
        proposal: None,
        name: main_branch(),
    }
}

pub fn revocation(proposal: EntryId, commit: Oid) -> Revoke {
    Revoke {
        commit,
        proposal,
        text: String::new(),
        veto: false,
    }
}

pub fn veto(proposal: EntryId, commit: Oid) -> Revoke {
    Revoke {
        veto: true,
        ..revocation(proposal, commit)
    }
}

/// Returns a range, a standing rule or a starting point.
pub fn acknowledge(from: Option<Oid>, to: Option<Oid>, paths: &[&str]) -> Acknowledge {
    Acknowledge {
        from,
        paths: paths.iter().map(|path| path.parse().unwrap()).collect(),
        name: main_branch(),
        text: String::new(),
        to,
    }
}
