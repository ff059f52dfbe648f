//! A team with one panel, for which a test signs. Its owner is alice.

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::head_evidence;
use git_quorum_core::id::{Digest, EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{
    CheckReport, Comment, Head, PullRequest, Review, Statement, Verdict,
};
use serde_json::{Value, json};
use testutils::forge_lab::git_objects::Edits;
use testutils::forge_lab::{ForgeLab, Request, TITLE, main_branch, pull_request, revocation, tip};
use testutils::lab;
use testutils::lab::{name, prevote};

const VOTERS: [&str; 2] = ["claude", "codex"];

/// The morning of 2026-01-01.
const START: u64 = 1_767_258_000;

pub struct Team {
    pub forge: ForgeLab,
    number: u64,
}

fn charter(start: Oid) -> Charter {
    let first = lab::charter(&["alice", "claude", "codex", "forge"]);
    let mut whole = json!(lab::in_version_3(&first).next_upgrade().unwrap());
    for (index, kind) in [(0, "human"), (3, "ci")] {
        let member = &mut whole["members"][index];
        member["kind"] = json!(kind);
        member["vote"] = json!(false);
        member["roles"] = json!(["ci"]);
    }
    whole["forge"]["branches"] = json!([{"ref": main_branch(), "start": start}]);
    whole["policy"]["override"] = json!({"member": "alice"});
    whole["rules"]["quorum"] = json!(2);
    whole["rules"]["checks"] = json!([{
        "by": {"role": "ci"}, "charter": false, "count": 1, "name": "ci",
        "not_author": false, "paths": [], "refs": [],
    }]);
    whole["rules"]["requirements"] = json!([{
        "by": {"role": "ci"}, "charter": false, "count": 1, "name": "maintainer",
        "not_author": false, "paths": ["/ci.yml"], "refs": [],
    }]);
    serde_json::from_value(whole).unwrap()
}

fn account(login: &str) -> Value {
    json!({"id": format!("id-{login}"), "login": login})
}

pub fn maintainer(login: &str) -> String {
    format!("maintainer: {login} (account id-{login}, comment 345)")
}

fn review(proposal: EntryId, verdict: Verdict, text: &str, evidence: &[&str]) -> Statement {
    Statement::Review(Review {
        evidence: evidence.iter().map(ToString::to_string).collect(),
        proposal,
        text: text.to_owned(),
        verdict,
    })
}

impl Team {
    pub fn new() -> Self {
        let forge = ForgeLab::under(ObjectFormat::Sha1, charter);
        Self { forge, number: 0 }
    }

    fn now(&self) -> u64 {
        START + self.number * 4 * 86_400
    }

    /// Opens the next request, four days after the last one.
    pub fn open(&mut self, author: &str, title: &str, edits: Edits<'_>) -> Request {
        self.number += 1;
        self.forge.set_time(self.now());
        let forge = &mut self.forge;
        let from = forge.main;
        let commit = forge.commit_on(from, edits);
        let tree = forge.objects.tree_of(commit);
        let untitled = forge.synthetic_proposal(from, tree).to.unwrap();
        let raw = forge.objects.text(untitled).replace(TITLE, title);
        let proposed = forge.objects.store("commit", raw.into_bytes());
        let mut change = forge.proposal_of(proposed);
        change.title = title.to_owned();
        let request = PullRequest {
            account: format!("id-{author}").parse().unwrap(),
            login: author.to_owned(),
            ..pull_request(self.number)
        };
        let authors = vec![Digest::of(
            forge.objects.header(commit, "author ").unwrap().as_bytes(),
        )];
        Request {
            id: forge.say("forge", vec![Statement::Propose(change), request.into()]),
            number: self.number,
            from,
            commits: vec![commit],
            head: Head {
                authors,
                commit,
                tree,
            },
        }
    }

    fn judge(
        &mut self,
        request: &Request,
        voter: &str,
        verdict: Verdict,
        text: &str,
        more: &[&str],
    ) {
        let program = format!("program: {voter} 2.1");
        let model = if voter == "codex" {
            "model: gpt-5"
        } else {
            "model: opus"
        };
        let evidence = [more, &[&program, model, "panel: claude codex forge"]].concat();
        self.forge
            .say(voter, vec![review(request.id, verdict, text, &evidence)]);
    }

    /// Both models approve, with further evidence.
    pub fn approve(&mut self, request: &Request, evidence: &[&str]) {
        for voter in VOTERS {
            self.judge(
                request,
                voter,
                Verdict::Approve,
                "checked: the callers",
                evidence,
            );
        }
    }

    /// claude approves, and codex rejects.
    pub fn reject(&mut self, request: &Request, finding: &str) {
        self.judge(
            request,
            "claude",
            Verdict::Approve,
            "checked: the callers",
            &[],
        );
        self.judge(request, "codex", Verdict::Reject, finding, &[]);
    }

    /// codex passes on that a maintainer has `accepted` or `dismissed` its finding.
    pub fn relay(&mut self, request: &Request, finding: &str, mark: &str, by: &str, why: &str) {
        let id = Digest::of(format!("codex\n{finding}").as_bytes()).to_string();
        let text = format!("reason: {why}\n{mark} {id:.8}: by {by}");
        self.judge(
            request,
            "codex",
            Verdict::Approve,
            &text,
            &[&maintainer(by)],
        );
    }

    pub fn witness(&mut self, request: &Request, by: &str) {
        self.forge.say(
            "forge",
            vec![review(request.id, Verdict::Approve, "", &[&maintainer(by)])],
        );
    }

    pub fn override_reviews(&mut self, request: &Request, why: &str) {
        let approval = review(request.id, Verdict::Approve, why, &[]);
        self.forge
            .say("alice", vec![approval, lab::override_of(request.id)]);
    }

    pub fn report(
        &mut self,
        request: &Request,
        member: &str,
        passed: bool,
        text: &str,
        more: &[&str],
    ) {
        let mut evidence = vec![head_evidence(request.head.commit)];
        evidence.extend(more.iter().map(ToString::to_string));
        let report = CheckReport {
            evidence,
            log: None,
            name: name("ci"),
            passed,
            proposal: request.id,
            text: text.to_owned(),
        };
        self.forge.say(member, vec![Statement::Check(report)]);
    }

    pub fn pass_ci(&mut self, request: &Request) {
        self.report(request, "forge", true, "The forge's CI has passed.", &[]);
    }

    pub fn clear(&mut self, request: &Request) {
        let forge = &mut self.forge;
        forge.sign(&VOTERS, prevote(request.id, 0));
        for voter in VOTERS {
            let precommit = forge.lab.precommit(voter, forge.lab.ledger, request.id, 0);
            forge.say(voter, vec![precommit, forge.tip_for(request).into()]);
        }
    }

    /// Clears and merges a request. Each of `reviews` is a login, and whether it approves.
    pub fn merge(&mut self, request: &Request, by: &str, reviews: &[(&str, bool)]) {
        self.clear(request);
        let receipt = self.forge.squash(request);
        let revoked = revocation(request.id, receipt.after);
        for voter in VOTERS {
            self.forge.say(
                voter,
                vec![
                    receipt.into(),
                    revoked.clone().into(),
                    tip(receipt.after).into(),
                ],
            );
        }
        self.observe("forge", request, by, reviews);
    }

    /// Puts a commit on the branch without a clearance.
    pub fn push(&mut self, author: &str, title: &str, edits: Edits<'_>) {
        let who = format!(
            "{author} <{author}@example.org> {} +0000",
            self.now() + 3600
        );
        let forge = &mut self.forge;
        let tree = forge
            .objects
            .store_tree(&forge.objects.edited(forge.main, edits));
        let raw = format!(
            "tree {tree}\nparent {}\nauthor {who}\ncommitter {who}\n\n{title}\n",
            forge.main
        );
        forge.main = forge.objects.store("commit", raw.into_bytes());
        forge.sign(&VOTERS, tip(forge.main));
    }

    /// Signs that the last commit is the merge of a request, in the words of the specification.
    pub fn observe(&mut self, member: &str, request: &Request, by: &str, reviews: &[(&str, bool)]) {
        let named = self.forge.lab.tally.named_request(request.id).unwrap();
        let reviews = reviews.iter().map(|(login, approves)| {
            json!({"by": account(login), "approves": approves, "is_on_head": true})
        });
        let seen = json!({
            "number": named.number, "url": named.url, "author": account(&named.login),
            "head": request.head.commit, "commit": self.forge.main, "merged_by": account(by),
            "reviews": Vec::from_iter(reviews), "omitted": 0,
        });
        let comment = Comment {
            proposal: request.id,
            text: format!("saw the merge: {seen}"),
        };
        self.forge.say(member, vec![Statement::Comment(comment)]);
    }

    /// A request in which nothing is irregular.
    pub fn ordinary(&mut self, author: &str, title: &str, edits: Edits<'_>) {
        let request = self.open(author, title, edits);
        self.approve(&request, &[]);
        self.pass_ci(&request);
        self.merge(&request, author, &[("erin", true)]);
    }
}
