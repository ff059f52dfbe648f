//! Tests that the gate refuses false renewals and batches. Nobody reviews their commits.

use git_quorum::id::{EntryId, Oid};
use git_quorum::ledger::{RefProposal, Statement, Withdraw};
use git_quorum::store::{Carrier, MergedParts, RenewalCommit, merge_parts};

use crate::forgery::merge_like;
use crate::server::*;

/// A server on which two approved proposals wait, because another one was decided and has landed.
struct Waiting {
    site: Site,
    base: EntryId,
    from: Oid,
    parts: Vec<EntryId>,
}

impl Waiting {
    fn new() -> Self {
        let (mut site, first) = Site::new();
        let genesis = site.lab.ledger;
        let from = site.commit(&[first], "second");
        let files = [("x", "one"), ("y", "two")];
        let commits = files.map(|new| site.commit_of(&[first], &[("file", "first"), new]));
        let base = site.propose(genesis, first, from);
        let mut parts = commits.map(|to| site.propose(genesis, first, to)).to_vec();
        parts.sort();
        for part in &parts {
            site.lab.approvals(&FOUR[..3], *part);
        }
        site.decide(base);
        let mut all = site.lanes();
        all.extend(parts.iter().map(|part| site.proposal_ref(*part)));
        all.push(format!("{from}:{MAIN}"));
        site.accepted(&crate::server::parts(&all));
        Self {
            site,
            base,
            from,
            parts,
        }
    }

    /// The last merge of the parts, in this order.
    fn last_merge(&self, parts: &[EntryId]) -> Oid {
        let repo = self.site.desk_repo();
        let objects = repo.objects().unwrap();
        let tally = &self.site.lab.tally;
        let node = tally.dag().charter(tally.charter_in_force()).unwrap();
        let carrier = Carrier::new(tally, &objects, &node.charter, self.base);
        let MergedParts { parts: made, to } =
            merge_parts(carrier, self.from, parts).unwrap().unwrap();
        assert_eq!(made, parts);
        to
    }

    /// The renewal of a proposal on main, as the rules determine it.
    fn merge(&self, first: EntryId) -> Oid {
        let repo = self.site.desk_repo();
        let change = self.site.lab.tally.ref_change(first).unwrap();
        let objects = repo.objects().unwrap();
        let commit = RenewalCommit::new(&objects, first, change, self.from);
        commit.unwrap().unwrap().store(&objects).unwrap().unwrap()
    }

    /// The renewal of a proposal, but with this text in the file that both sides changed.
    fn merge_of_lines(&mut self, first: EntryId, text: &str) -> Oid {
        let merged = self.site.commit(&[], text);
        let objects = self.site.desk_repo().objects().unwrap();
        let change = self.site.lab.tally.ref_change(first).unwrap();
        merge_like(&objects, first, change, self.from, merged)
    }

    /// A proposal that leads to this commit. Everything that it says about its objects is true.
    fn move_to(&self, to: Oid) -> RefProposal {
        let proposal = self
            .site
            .proposal(self.base, MAIN, Some(self.from), Some(to));
        let Statement::Propose(proposal) = proposal else {
            panic!()
        };
        proposal
    }

    /// A batch of all parts that leads to this commit.
    fn batch(&self, to: Oid) -> RefProposal {
        RefProposal {
            title: RefProposal::batch_title(self.parts.len()),
            carries: self.parts.clone(),
            ..self.move_to(to)
        }
    }

    /// A renewal of the first part that leads to this commit.
    fn renewal(&self, to: Oid) -> RefProposal {
        RefProposal {
            renews: Some(self.parts[0]),
            ..self.move_to(to)
        }
    }

    /// A member makes the proposal. The entry alone is valid.
    fn propose(&mut self, member: &str, proposal: RefProposal) -> EntryId {
        let id = self
            .site
            .lab
            .say(member, vec![Statement::Propose(proposal)]);
        assert_eq!(self.site.lab.verdicts(id), [None]);
        id
    }

    /// A copy of a commit in which `old` is replaced.
    fn changed(&self, commit: Oid, old: &str, new: &str) -> Oid {
        let args = ["cat-file", "commit", &commit.to_string()];
        let raw = self.site.git(&self.site.desk(), &args, b"") + "\n";
        assert!(raw.contains(old), "{old:?} is not in {raw}");
        self.site.store(raw.replacen(old, new, 1).as_bytes())
    }

    fn parse(&self, revision: String) -> Oid {
        let args = ["rev-parse", &revision];
        self.site
            .git(&self.site.desk(), &args, b"")
            .parse()
            .unwrap()
    }

    /// The refspecs of all lanes, and of main at this commit.
    fn with_main(&self, to: Oid) -> Vec<String> {
        let mut all = self.site.lanes();
        all.push(format!("{to}:{MAIN}"));
        all
    }

    /// The gate takes neither the proposal nor its commit as the value of main. It does not take the
    /// commit either after a quorum has voted for the proposal.
    fn refuses(&mut self, member: &str, proposal: RefProposal, why: &str) {
        let before = self.site.lab.clone();
        let to = proposal.to.unwrap();
        let lie = self.propose(member, proposal);
        let withdraw = format!("next: git quorum withdraw {}", lie.short());
        let lane = [self.site.lane(member), self.site.proposal_ref(lie)];
        let says = ["PROPOSAL_DIFFERS", why, &withdraw];
        self.site.refused(&parts(&lane), &says);
        let main = format!("{to}:{MAIN}");
        self.site.refused(&[&main], &["NO_PROPOSAL"]);
        self.site.decide(lie);
        self.site.refused(&parts(&self.with_main(to)), &says[..2]);
        self.site.lab = before;
    }

    /// The gate takes the proposal, and its commit after the decision.
    fn accepts(&mut self, member: &str, proposal: RefProposal) {
        let to = proposal.to.unwrap();
        let id = self.propose(member, proposal);
        let lane = [self.site.lane(member), self.site.proposal_ref(id)];
        self.site.accepted(&parts(&lane));
        self.site.decide(id);
        let all = self.with_main(to);
        self.site.accepted(&parts(&all));
    }
}

const FALSE_BATCH: &str = "the proposals that it carries is not what its commits say";

/// GitHub's merge queue, 23 April 2026: groups of two or more were merged on a wrong base, which
/// reverted earlier work.
#[test]
#[ignore = "takes long"]
fn a_batch_with_other_commits_than_the_rules_determine_is_refused() {
    let mut waiting = Waiting::new();
    let last = waiting.last_merge(&waiting.parts);
    let middle = waiting.parse(format!("{last}^1"));

    let reversed: Vec<_> = waiting.parts.iter().rev().copied().collect();
    let another_order = waiting.last_merge(&reversed);

    let unseen = waiting.site.commit(&[], "unseen");
    let with_unseen = format!("\nparent {unseen}\nauthor");
    let smuggled = waiting.changed(middle, "\nauthor", &with_unseen);

    // The first merge has the files of the second one already.
    let trees = [middle, last].map(|commit| waiting.parse(format!("{commit}^{{tree}}")));
    let early = waiting.changed(middle, &trees[0].to_string(), &trees[1].to_string());

    let on =
        |middle_of_lie: Oid| waiting.changed(last, &middle.to_string(), &middle_of_lie.to_string());
    for lie in [another_order, on(smuggled), on(early)] {
        waiting.refuses("d", waiting.batch(lie), FALSE_BATCH);
    }
    waiting.accepts("d", waiting.batch(last));
}

#[test]
#[ignore = "takes long"]
fn a_renewal_with_another_commit_than_the_rules_determine_is_refused() {
    let mut waiting = Waiting::new();
    // A batch begins with the renewal of its first part.
    let last = waiting.last_merge(&waiting.parts);
    let merge = waiting.parse(format!("{last}^1"));
    let unseen = waiting.site.commit(&[], "unseen");
    let with_unseen = format!("\nparent {unseen}\nauthor");
    let smuggled = waiting.changed(merge, "\nauthor", &with_unseen);
    let why = "to renew another proposal is not what its commits say";
    waiting.refuses("a", waiting.renewal(smuggled), why);
    waiting.accepts("a", waiting.renewal(merge));
}

/// Two proposals add the same file. One is decided, and then the file is removed: by a revert, or by
/// a rewrite of main.
#[test]
#[ignore = "takes long"]
fn a_reverted_change_does_not_return_with_another_proposal() {
    for is_rewrite in [false, true] {
        let (mut site, first) = Site::new();
        let genesis = site.lab.ledger;
        let files = [("file", "first"), ("x", "bad"), ("y", "more")];
        let [bad, twin] = [&files[..2], &files].map(|files| site.commit_of(&[first], files));
        let bad_one = site.propose(genesis, first, bad);
        let twin = site.propose(genesis, first, twin);
        site.lab.approvals(&FOUR[..3], twin);
        site.decide(bad_one);
        let from = if is_rewrite {
            first
        } else {
            site.commit(&[bad], "first")
        };
        let base = site.propose(bad_one, bad, from);
        site.decide(base);

        let mut waiting = Waiting {
            site,
            base,
            from,
            parts: vec![twin],
        };
        let all = waiting.with_main(from);
        waiting.site.accepted(&parts(&all));
        let merge = waiting.merge(twin);
        let why = "to renew another proposal is not what its commits say";
        waiting.refuses("a", waiting.renewal(merge), why);
    }
}

/// Two members edit one file at different places. Git merges both edits without a conflict.
#[test]
#[ignore = "takes long"]
fn an_edit_is_not_merged_into_a_file_that_changed_since() {
    let lines = "1\n2\n3\n4\n5\n6\n7\n8\n9\n";
    let mut site = Site::bare(crate::lab::charter(&FOUR), &[]);
    let first = site.commit(&[], lines);
    let (main, genesis) = (format!("{first}:{MAIN}"), site.genesis());
    site.accepted(&[&main]);
    site.accepted(&[&genesis]);

    let from = site.commit(&[first], &format!("0\n{lines}"));
    let edit = site.commit(&[first], &format!("{lines}10\n"));
    let base = site.propose(site.lab.ledger, first, from);
    let edit = site.propose(site.lab.ledger, first, edit);
    site.lab.approvals(&FOUR[..3], edit);
    site.decide(base);
    let mut waiting = Waiting {
        site,
        base,
        from,
        parts: vec![edit],
    };
    let all = waiting.with_main(from);
    waiting.site.accepted(&parts(&all));
    let merge = waiting.merge_of_lines(edit, &format!("0\n{lines}10\n"));
    let lie = RefProposal {
        change: waiting.site.lab.tally.ref_change(edit).unwrap().change,
        ..waiting.renewal(merge)
    };
    waiting.refuses("a", lie, "digest is not what its commits say");
}

/// The approvals of the parts count for the batch. So the gate cannot wait until it has none.
#[test]
fn a_member_whose_batch_is_refused_withdraws_it_and_goes_on() {
    let mut waiting = Waiting::new();
    let last = waiting.last_merge(&waiting.parts);
    let lie = waiting.changed(last, "Merge: ", "Merge ");
    let lie = waiting.propose("d", waiting.batch(lie));
    let site = &mut waiting.site;
    let lane = [site.lane("d"), site.proposal_ref(lie)];
    site.refused(&parts(&lane), &["PROPOSAL_DIFFERS"]);
    let withdraw = Statement::Withdraw(Withdraw { proposal: lie });
    site.lab.say("d", vec![withdraw]);
    let lane = site.lane("d");
    site.accepted(&[&lane]);
}

/// Gerrit, CVE-2026-2725: a change came in without its votes, because it was submitted together with
/// others.
#[test]
fn a_batch_brings_in_no_part_that_lacks_its_approvals() {
    let mut waiting = Waiting::new();
    let site = &mut waiting.site;
    let first = waiting.from;
    let to = site.commit_of(&[first], &[("file", "second"), ("z", "unread")]);
    let unread = site.propose(waiting.base, first, to);
    site.lab.approvals(&FOUR[..2], unread);
    waiting.parts.push(unread);
    waiting.parts.sort();
    let batch = waiting.batch(to);
    let id = waiting.site.lab.say("d", vec![Statement::Propose(batch)]);
    assert_eq!(waiting.site.lab.verdicts(id), [Some("NOT_A_BATCH")]);
    // All four vote for it, as if their tools had no rule of their own.
    let lab = &mut waiting.site.lab;
    let charter = lab.tally.charter_in_force();
    lab.support(&FOUR, id);
    for member in FOUR {
        let vote = lab.precommit(member, charter, id, 0);
        lab.say(member, vec![vote]);
    }
    assert!(!lab.tally.is_decided(id));
    let main = format!("{to}:{MAIN}");
    let lanes = waiting.site.lanes();
    let mut specs = parts(&lanes);
    specs.push(&main);
    waiting.site.refused(&specs, &[]);
    assert_eq!(waiting.site.at(MAIN), Some(first));
}
