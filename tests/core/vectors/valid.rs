//! Valid entries of each kind, and one at each limit.

use std::collections::BTreeMap;

use curve25519_dalek::EdwardsPoint;
use curve25519_dalek::traits::Identity as _;
use ed25519_dalek::Signer as _;
use git_quorum_core::charter::{
    Charter, CharterRules, FORMAT_VERSION, Member, ProposedCharter, Removal, Threshold, limits,
};
use git_quorum_core::consensus::{Tally, agreement_statement, pre_authentication_encoding};
use git_quorum_core::id::{Digest, EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{
    AnswerProposal, Ask, CharterProposal, GenesisPayload, LastDecision, Payload, Precommit,
    RefProposal, Review, Round, Statement, Succession, Unsigned, Verdict, Withdraw, encode,
    encode_genesis, limits as entry_limits, parse, signed_data,
};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha512};
use testutils::lab::{
    NONCE, approve, charter_with_steps, comment_on, edited, guarded_by, in_version_3, name, oid_of,
    override_of, overrule, prevote, public_key, sign, signing_key, voter,
};

use super::craft::{Craft, sign_with_nonce};

/// The largest payload, in bytes, to repeat in the JSON file. A payload that many parsers find
/// nested too deeply is not repeated either.
const PAYLOAD_SHOWN: usize = 32_768;

/// A valid entry, and the names of the entries that it needs.
#[derive(Clone)]
pub struct Entry {
    pub name: String,
    pub about: String,
    pub context: Vec<String>,
    pub id: EntryId,
    pub oid: Oid,
    pub raw: Vec<u8>,
    payload: Value,
}

/// All valid entries, of several ledgers.
#[derive(Default)]
pub struct Valid {
    entries: Vec<Entry>,
    /// The tally of each ledger, by the name of its genesis.
    tallies: BTreeMap<String, Tally>,
    time: u64,
}

/// Creates all entries.
pub fn all() -> Valid {
    let mut valid = Valid {
        time: 1_700_000_000,
        ..Valid::default()
    };
    add_decision(&mut valid);
    add_proposals(&mut valid);
    add_charters(&mut valid);
    add_forks(&mut valid);
    add_odd_ones(&mut valid);
    add_limits(&mut valid);
    add_other_ledger(&mut valid);
    add_sha256_ledger(&mut valid);
    // Invalid entries have this time, and released vectors keep their bytes.
    let time = valid.time;
    add_version_2(&mut valid);
    add_upgrade(&mut valid);
    add_version_3(&mut valid);
    add_second_upgrade(&mut valid);
    super::valid_forge::add(&mut valid);
    super::approval::add_valid(&mut valid);
    super::trust::add_valid(&mut valid);
    valid.time = time;
    valid
}

impl Valid {
    /// Returns all entries, parents first.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the entry with this name.
    pub fn get(&self, name: &str) -> &Entry {
        self.entries
            .iter()
            .find(|e| e.name == name)
            .unwrap_or_else(|| panic!("no valid entry {name}"))
    }

    /// Returns the id of an entry.
    pub fn id(&self, name: &str) -> EntryId {
        self.get(name).id
    }

    /// Returns the parts of an entry.
    pub fn craft(&self, name: &str) -> Craft {
        Craft::of(&self.get(name).raw)
    }

    /// Returns everything that an entry with these parents needs.
    pub fn context(&self, parents: &[&str]) -> Vec<String> {
        let needed = |e: &&Entry| {
            parents
                .iter()
                .any(|p| e.name == *p || self.get(p).context.contains(&e.name))
        };
        self.entries
            .iter()
            .filter(needed)
            .map(|e| e.name.clone())
            .collect()
    }

    /// Returns the payload of an entry with these parents, with the sequence number that follows
    /// from them.
    pub fn payload(
        &self,
        member: &str,
        charter: &str,
        parents: &[&str],
        statements: Vec<Statement>,
    ) -> Payload {
        let context = self.context(parents);
        let dag = self.tallies[&context[0]].dag();
        let own = parents
            .iter()
            .map(|p| dag.entry(dag.find(self.id(p)).unwrap()));
        let seq = 1 + own
            .filter(|e| e.member == name(member))
            .map(|e| e.seq)
            .max()
            .unwrap_or(0);
        Payload {
            charter: self.id(charter),
            ledger: self.id(&context[0]),
            member: name(member),
            parents: parents.iter().map(|p| self.id(p)).collect(),
            seq,
            statements,
            v: dag.version(self.id(charter)).number,
        }
    }

    /// Returns the commits of these entries.
    pub fn oids(&self, parents: &[&str]) -> Vec<Oid> {
        parents.iter().map(|p| self.get(p).oid).collect()
    }

    /// Returns the bytes to sign for a payload that is well formed, but may be invalid in its
    /// place.
    pub fn unsigned(&self, payload: &Payload, parents: &[&str]) -> Unsigned {
        encode(payload, &self.oids(parents), self.time).unwrap()
    }

    pub(super) fn add(
        &mut self,
        (name, about): (&str, &str),
        (member, charter): (&str, &str),
        parents: &[&str],
        statements: Vec<Statement>,
    ) {
        self.time += 60;
        let payload = self.payload(member, charter, parents, statements);
        let raw = sign(&self.unsigned(&payload, parents), member);
        self.file((name, about), self.context(parents), raw);
    }

    /// Adds an entry with a time that is not the next one.
    fn add_at(
        &mut self,
        about: (&str, &str),
        member: &str,
        parents: &[&str],
        statement: Statement,
        time: u64,
    ) {
        let payload = self.payload(member, "genesis", parents, vec![statement]);
        let unsigned = encode(&payload, &self.oids(parents), time).unwrap();
        self.file(about, self.context(parents), sign(&unsigned, member));
    }

    /// Adds an entry again with another valid signature, which only its author can make.
    fn add_again(&mut self, about: (&str, &str), of: &str, member: &str, context: Vec<String>) {
        let craft = self.craft(of);
        let data = signed_data(&craft.signed_bytes());
        let signature = sign_with_nonce(member, &data, 7, EdwardsPoint::identity());
        self.file(about, context, craft.with_signature(member, &signature));
    }

    pub(super) fn found(&mut self, about: (&str, &str), member: &str, charter: Charter) {
        self.found_in(ObjectFormat::Sha1, about, member, charter);
    }

    pub(super) fn found_in(
        &mut self,
        format: ObjectFormat,
        about: (&str, &str),
        member: &str,
        charter: Charter,
    ) {
        let payload = GenesisPayload {
            v: charter.version().number,
            charter,
            member: name(member),
            nonce: NONCE,
            succeeds: None,
        };
        self.found_with(format, about, &payload);
    }

    fn found_with(&mut self, format: ObjectFormat, about: (&str, &str), payload: &GenesisPayload) {
        let unsigned = encode_genesis(payload, format, self.time).unwrap();
        self.file(about, vec![], sign(&unsigned, payload.member.as_str()));
    }

    fn file(&mut self, (name, about): (&str, &str), context: Vec<String>, raw: Vec<u8>) {
        let (parsed, oid) = (parse(&raw).unwrap(), oid_of(&raw));
        let id = parsed.id;
        match context.first() {
            None => drop(
                self.tallies
                    .insert(name.to_owned(), Tally::found(parsed, oid).unwrap()),
            ),
            Some(genesis) => drop(
                self.tallies
                    .get_mut(genesis)
                    .unwrap()
                    .insert(parsed, oid)
                    .unwrap(),
            ),
        }
        let payload = serde_json::from_str(&Craft::of(&raw).json()).unwrap();
        let (name, about) = (name.to_owned(), about.to_owned());
        self.entries.push(Entry {
            name,
            about,
            context,
            id,
            oid,
            raw,
            payload,
        });
    }

    fn precommit(&self, member: &str, proposal: &str, round: u32) -> Statement {
        self.precommit_in("genesis", member, proposal, round)
    }

    /// Returns a precommit in the ledger with this genesis, under its first charter.
    pub(super) fn precommit_in(
        &self,
        ledger: &str,
        member: &str,
        proposal: &str,
        round: u32,
    ) -> Statement {
        let round = Round::new(round);
        let (genesis, proposal) = (self.id(ledger), self.id(proposal));
        let body = agreement_statement(&self.tallies[ledger], genesis, proposal, round).unwrap();
        let signature = signing_key(member)
            .sign(&pre_authentication_encoding(&body))
            .to_bytes();
        Statement::Precommit(Precommit {
            proposal,
            round,
            signature,
        })
    }

    /// Returns the description of an entry.
    pub fn describe(&self, entry: &Entry) -> Value {
        let craft = Craft::of(&entry.raw);
        let signed = craft.signed_bytes();
        let genesis = entry.context.first().unwrap_or(&entry.name);
        let dag = self.tallies[genesis].dag();
        let judged = dag.entry(dag.find(entry.id).unwrap());
        let key = dag
            .charter(judged.charter)
            .unwrap()
            .charter
            .member(&judged.member)
            .unwrap()
            .key;
        let mut value = json!({
            "about": entry.about,
            "context": entry.context,
            "id": entry.id,
            "key": key,
            "member": judged.member,
            "oid": entry.oid,
            "seq": judged.seq,
            "signature": hex::encode(craft.signature()),
            "signed_bytes": {"length": signed.len(), "sha256": Digest::of(&signed), "sha512": hex::encode(Sha512::digest(&signed))},
            "signed_data": hex::encode(signed_data(&signed)),
            "size": entry.raw.len(),
            "time": judged.time,
            "verdicts": self.verdicts(genesis, entry.id),
        });
        if craft.json().len() <= PAYLOAD_SHOWN && entry.name != "limit-nesting" {
            value["payload"] = entry.payload.clone();
        }
        let agreed: Vec<_> = judged
            .statements
            .iter()
            .filter_map(|s| self.agreement(genesis, judged.charter, s))
            .collect();
        if !agreed.is_empty() {
            value["agreements"] = json!(agreed);
        }
        value
    }

    /// Returns what a precommit signs: the statement, and its pre-authentication encoding.
    fn agreement(&self, genesis: &str, charter: EntryId, statement: &Statement) -> Option<Value> {
        let Statement::Precommit(vote) = statement else {
            return None;
        };
        let body = agreement_statement(&self.tallies[genesis], charter, vote.proposal, vote.round)?;
        let pae = hex::encode(pre_authentication_encoding(&body));
        Some(json!({"statement": body, "pre_authentication_encoding": pae}))
    }

    /// Returns for each statement null, or the code that says why it does not count.
    fn verdicts(&self, genesis: &str, id: EntryId) -> Vec<Option<&'static str>> {
        let tally = &self.tallies[genesis];
        let index = tally.dag().find(id).unwrap();
        let why = |n: usize| {
            let found = tally
                .discounted()
                .iter()
                .find(|d| d.place.entry == index && d.place.statement == n);
            found.map(|d| d.discount.reason().code())
        };
        (0..tally.dag().entry(index).statements.len())
            .map(why)
            .collect()
    }
}

/// Returns a charter of four voters and a member that does not vote.
pub fn five() -> Charter {
    let mut members: Vec<_> = ["alice", "bob", "carol", "dave", "erin"].map(voter).into();
    members[0].roles = vec![name("lead"), name("security")];
    members[4].roles = vec![name("ci")];
    members[4].vote = false;
    charter_of(
        members,
        &["refs/heads/main", "refs/heads/release/*"],
        vec![],
    )
}

/// Returns a charter with the smallest quorum that ignores fault domains.
pub fn charter_of(members: Vec<Member>, protect: &[&str], removed: Vec<Removal>) -> Charter {
    let n = members.iter().filter(|m| m.vote).count();
    let rules = CharterRules::with_quorum(Threshold::of(n).q);
    Charter::new(
        members,
        protect.iter().map(|p| p.parse().unwrap()).collect(),
        removed,
        rules,
    )
    .unwrap()
}

/// Returns a proposal to move a ref.
pub fn moves(
    base: EntryId,
    ref_name: &str,
    from: Option<u8>,
    to: Option<u8>,
    rewrite: bool,
) -> RefProposal {
    let n = to.unwrap_or(0);
    RefProposal {
        base,
        change: Digest::new([n; 32]),
        from: from.map(|n| Oid::new([n; 20])),
        name: ref_name.parse().unwrap(),
        because: vec![],
        carries: vec![],
        renews: None,
        rewrite,
        state: Digest::new([n.wrapping_add(0x80); 32]),
        text: "What changes, and why.\n\nIn more than one line.".to_owned(),
        title: format!("Move {}", &ref_name[..ref_name.len().min(80)]),
        to: to.map(|n| Oid::new([n; 20])),
        touches: vec![],
    }
}

/// Returns a proposal of a charter.
pub fn proposes_charter(base: EntryId, charter: ProposedCharter) -> Statement {
    let (text, title) = (String::new(), "The next charter".to_owned());
    Statement::ProposeCharter(CharterProposal {
        base,
        charter,
        text,
        title,
    })
}

fn judge(proposal: EntryId, verdict: Verdict, text: &str, evidence: &[&str]) -> Statement {
    let evidence = evidence.iter().map(|e| (*e).to_owned()).collect();
    Statement::Review(Review {
        evidence,
        proposal,
        text: text.to_owned(),
        verdict,
    })
}

/// From the genesis to a decision.
fn add_decision(valid: &mut Valid) {
    valid.found(
        (
            "genesis",
            "founds the ledger of four voters and a member that does not vote",
        ),
        "alice",
        five(),
    );
    let g = valid.id("genesis");
    let first = Statement::Propose(moves(g, "refs/heads/main", Some(0xaa), Some(1), false));
    let alice = ("alice", "genesis");
    valid.add(
        (
            "propose",
            "a proposal for a protected ref; its id is the entry's",
        ),
        alice,
        &["genesis"],
        vec![first],
    );
    let p = valid.id("propose");
    let evidence = [
        "cargo test: 214 passed",
        "sha256:9f86d081884c7d659a2feaa0c55ad015",
    ];
    let yes = judge(p, Verdict::Approve, "Read it all.", &evidence);
    valid.add(
        ("approve", "a review with a text and evidence"),
        ("bob", "genesis"),
        &["genesis", "propose"],
        vec![yes],
    );
    let no = judge(p, Verdict::Reject, "The third file lacks a test.", &[]);
    valid.add(
        ("reject", "an objection"),
        ("carol", "genesis"),
        &["genesis", "propose"],
        vec![no],
    );
    let none = judge(p, Verdict::Abstain, "", &[]);
    valid.add(
        ("abstain", "no judgement; the worked example"),
        ("dave", "genesis"),
        &["genesis", "propose"],
        vec![none],
    );
    valid.add(
        (
            "approve-after-reject",
            "an approval that follows the member's objection",
        ),
        ("carol", "genesis"),
        &["reject"],
        vec![approve(p)],
    );
    valid.add(
        (
            "approve-and-prevote",
            "two statements in one entry: the third approval, and the vote that it permits",
        ),
        alice,
        &["propose", "approve", "approve-after-reject"],
        vec![approve(p), prevote(p, 0)],
    );
    valid.add(
        ("prevote", "a vote of the first phase"),
        ("bob", "genesis"),
        &["approve", "approve-and-prevote"],
        vec![prevote(p, 0)],
    );
    let seen = ["approve-after-reject", "approve-and-prevote", "prevote"];
    valid.add(
        ("cites-other-lanes", "an entry that builds on three lanes"),
        ("carol", "genesis"),
        &seen,
        vec![prevote(p, 0)],
    );
    for (name, member, own, about) in [
        (
            "precommit",
            "alice",
            "approve-and-prevote",
            "a vote of the second phase, with its agreement signature",
        ),
        ("precommit-2", "bob", "prevote", "a second one"),
        (
            "precommit-3",
            "carol",
            "cites-other-lanes",
            "a third one, with which the proposal is decided",
        ),
    ] {
        let vote = valid.precommit(member, "propose", 0);
        let mut parents = vec![own];
        parents.extend((own != "cites-other-lanes").then_some("cites-other-lanes"));
        valid.add((name, about), (member, "genesis"), &parents, vec![vote]);
    }
    valid.add(
        ("prevote-later-round", "a vote of round 1"),
        ("dave", "genesis"),
        &["abstain", "cites-other-lanes"],
        vec![prevote(p, 1)],
    );
}

/// Proposals of every shape.
fn add_proposals(valid: &mut Valid) {
    let (g, p) = (valid.id("genesis"), valid.id("propose"));
    let create = Statement::Propose(moves(g, "refs/heads/release/1.0", None, Some(2), false));
    valid.add(
        ("propose-create", "`from` is null"),
        ("bob", "genesis"),
        &["precommit-2"],
        vec![create],
    );
    let delete = Statement::Propose(moves(g, "refs/heads/release/0.9", Some(3), None, false));
    valid.add(
        ("propose-delete", "`to` is null"),
        ("bob", "genesis"),
        &["propose-create"],
        vec![delete],
    );
    let rewrite = Statement::Propose(moves(g, "refs/heads/main", Some(0xaa), Some(4), true));
    valid.add(
        ("propose-rewrite", "`rewrite` is true"),
        ("carol", "genesis"),
        &["precommit-3"],
        vec![rewrite],
    );
    let next = Statement::Propose(moves(p, "refs/heads/main", Some(1), Some(5), false));
    let parents = ["precommit", "precommit-2", "precommit-3"];
    valid.add(
        ("propose-next", "a proposal on the base of a decision"),
        ("alice", "genesis"),
        &parents,
        vec![next],
    );
    let withdraw = vec![Statement::Withdraw(Withdraw {
        proposal: valid.id("propose-next"),
    })];
    valid.add(
        ("withdraw", "a withdrawal"),
        ("alice", "genesis"),
        &["propose-next"],
        withdraw,
    );
    let elsewhere = Statement::Propose(moves(g, "refs/heads/feature", None, Some(6), false));
    valid.add(
        (
            "propose-unprotected",
            "a good entry whose statement does not count",
        ),
        ("carol", "genesis"),
        &["propose-rewrite"],
        vec![elsewhere],
    );
}

/// Charter proposals, and an entry under a proposed charter.
fn add_charters(valid: &mut Valid) {
    let g = valid.id("genesis");
    let removed = vec![Removal {
        key: public_key("erin"),
        last: None,
        name: name("erin"),
    }];
    let four = ["alice", "bob", "carol", "dave"].map(voter).into();
    let next = ProposedCharter::Known(Box::new(charter_of(
        four,
        &["refs/heads/main", "refs/tags/v*"],
        removed,
    )));
    let statement = proposes_charter(g, next);
    valid.add(
        ("propose-charter", "a charter that may follow: erin leaves"),
        ("dave", "genesis"),
        &["prevote-later-round"],
        vec![statement],
    );
    let value = json!({"anything": [null, true, {"at": "all"}, entry_limits::INTEGER], "v": 2});
    let newer = proposes_charter(g, ProposedCharter::Newer { version: 2, value });
    valid.add(
        (
            "propose-charter-newer",
            "a charter of a later format version, which version 1 does not look into",
        ),
        ("dave", "genesis"),
        &["propose-charter"],
        vec![newer],
    );
    let removed = vec![Removal {
        key: public_key("mallory"),
        last: Some(g),
        name: name("mallory"),
    }];
    let odd = ProposedCharter::Known(Box::new(charter_of(
        five().members().to_vec(),
        &["refs/heads/main"],
        removed,
    )));
    let statement = proposes_charter(g, odd);
    valid.add(
        (
            "propose-charter-no-successor",
            "a good entry, but the charter removes somebody who was no member",
        ),
        ("carol", "genesis"),
        &["propose-unprotected"],
        vec![statement],
    );
    let mut members = five().members().to_vec();
    members.push(voter("frank"));
    let rival = ProposedCharter::Known(Box::new(charter_of(members, &["refs/heads/main"], vec![])));
    let statement = proposes_charter(g, rival);
    valid.add(
        (
            "rival-charter",
            "another charter that may follow: frank joins",
        ),
        ("alice", "genesis"),
        &["withdraw"],
        vec![statement],
    );
    let view = judge(valid.id("propose"), Verdict::Abstain, "", &[]);
    valid.add(
        (
            "under-proposed-charter",
            "an entry under a charter that is proposed and not decided",
        ),
        ("bob", "propose-charter"),
        &["propose-delete", "propose-charter"],
        vec![view],
    );
}

/// A forked lane that its owner joins.
fn add_forks(valid: &mut Valid) {
    let p = valid.id("propose");
    let erin = ("erin", "genesis");
    let say = |text: &str| vec![judge(p, Verdict::Abstain, text, &[])];
    valid.add(
        ("before-fork", "the first entry of a lane"),
        erin,
        &["genesis", "propose"],
        say("one"),
    );
    valid.add(
        ("fork-left", "one branch of a forked lane"),
        erin,
        &["before-fork"],
        say("left"),
    );
    valid.add(
        ("fork-left-2", "the same branch, longer"),
        erin,
        &["fork-left"],
        say("left again"),
    );
    valid.add(
        ("fork-right", "the other branch"),
        erin,
        &["before-fork"],
        say("right"),
    );
    valid.add(
        (
            "join",
            "joins a fork: no statements, and 1 + the highest `seq`",
        ),
        erin,
        &["fork-right", "fork-left-2"],
        vec![],
    );
    valid.add(
        (
            "second-start",
            "a lane that starts anew at the genesis: another fork",
        ),
        erin,
        &["genesis", "propose"],
        say("from a restored backup"),
    );
}

/// Texts, times and signatures at the edges.
fn add_odd_ones(valid: &mut Valid) {
    let p = valid.id("propose");
    let text = "Grüße, 世界, שלום, مرحبا, नमस्ते 👩‍👩‍👧\n\t\"quoted\" back\\slash </slash>\n\
        composed \u{e9} decomposed e\u{301} | U+2028 \u{2028} U+202E \u{202e} U+00AD \u{ad} U+FEFF \u{feff} \
        U+FFFF \u{ffff} U+10FFFF \u{10ffff}";
    let odd = judge(
        p,
        Verdict::Abstain,
        text,
        &["Ω ≠ \u{2126}", "C:\\Temp \"x\""],
    );
    valid.add(
        (
            "unicode",
            "characters that only look alike, or reorder text, stay as they are",
        ),
        ("erin", "genesis"),
        &["join"],
        vec![odd],
    );
    let context = valid.get("abstain").context.clone();
    let about =
        "the entry `abstain` again under another true signature: another commit, the same entry";
    valid.add_again(("second-signature", about), "abstain", "dave", context);
    let about = "the genesis again under another true signature; it founds the same ledger";
    valid.add_again(
        ("genesis-second-signature", about),
        "genesis",
        "alice",
        vec!["genesis".to_owned()],
    );
    let view = |text: &str| judge(p, Verdict::Abstain, text, &[]);
    valid.add(
        (
            "cites-second-signature",
            "its parent commit is the second one of its parent entry",
        ),
        ("erin", "genesis"),
        &["unicode", "second-signature"],
        vec![view("cites")],
    );
    valid.add(
        (
            "starts-at-second-genesis",
            "its first parent is the second commit of the genesis",
        ),
        ("erin", "genesis"),
        &["genesis-second-signature", "propose"],
        vec![view("starts")],
    );
    valid.add_at(
        ("time-zero", "the earliest time"),
        "erin",
        &["cites-second-signature"],
        view("early"),
        0,
    );
    let last = entry_limits::TIME;
    valid.add_at(
        ("time-last", "the latest time: 9998-12-31T23:59:59Z"),
        "erin",
        &["time-zero"],
        view("late"),
        last,
    );
}

/// A separate ledger that reaches every limit.
fn add_limits(valid: &mut Valid) {
    let long = |n: usize| format!("refs/heads/{n:0>244}");
    let protect: Vec<_> = (0..limits::PROTECT).map(long).collect();
    let protect: Vec<_> = protect.iter().map(String::as_str).collect();
    let members = crowd("m", limits::MEMBERS - 1);
    valid.found(
        (
            "limit-genesis",
            "128 members, 16 roles, 64 refs of 255 bytes",
        ),
        "alice",
        charter_of(members.clone(), &protect, vec![]),
    );
    let g = valid.id("limit-genesis");
    let alice = ("alice", "limit-genesis");

    let mut most = moves(g, protect[0], Some(1), Some(2), false);
    most.title = "T".repeat(entry_limits::TITLE_BYTES);
    most.text = "é".repeat(entry_limits::TEXT_BYTES / 2);
    let mut statements = vec![Statement::Propose(most)];
    statements.extend((1..entry_limits::STATEMENTS).map(|_| prevote(g, u32::MAX)));
    valid.add(
        (
            "limit-statements",
            "64 statements, a title of 200 bytes, a text of 16384, round 2^32 - 1",
        ),
        alice,
        &["limit-genesis"],
        statements,
    );

    let line = "e".repeat(entry_limits::EVIDENCE_BYTES);
    let evidence = vec![line.as_str(); entry_limits::EVIDENCE];
    let review = judge(
        g,
        Verdict::Abstain,
        &"x\n".repeat(entry_limits::TEXT_BYTES / 2),
        &evidence,
    );
    valid.add(
        ("limit-evidence", "16 items of evidence of 1024 bytes each"),
        alice,
        &["limit-statements"],
        vec![review],
    );

    let removed = crowd("r", limits::REMOVED);
    let gone = |m: Member| Removal {
        key: m.key,
        last: Some(g),
        name: m.name,
    };
    let removed = removed
        .into_iter()
        .filter(|m| m.name != name("alice"))
        .map(gone)
        .collect();
    let crowded = ProposedCharter::Known(Box::new(charter_of(members, &protect, removed)));
    let statement = proposes_charter(g, crowded);
    valid.add(
        ("limit-charter", "512 removed members"),
        alice,
        &["limit-evidence"],
        vec![statement],
    );
    valid.add(
        ("limit-nesting", "127 levels of arrays and objects"),
        alice,
        &["limit-charter"],
        vec![nested(g, 127)],
    );

    let sized = full_size(valid, &["limit-nesting"]);
    valid.add(
        ("limit-bytes", "262144 bytes"),
        alice,
        &["limit-nesting"],
        sized,
    );
}

/// Returns alice and `count` others, with names of 32 bytes.
fn crowd(letter: &str, count: usize) -> Vec<Member> {
    let mut members = vec![voter("alice")];
    members.extend((0..count).map(|n| voter(&format!("{letter}{n:0>31}"))));
    members[0].roles = (0..limits::ROLES)
        .map(|n| name(&format!("r{n:0>31}")))
        .collect();
    members
}

/// Returns a charter proposal whose payload has this nesting depth. The payload, its statements and
/// the statement are three levels, and the charter is the fourth.
pub fn nested(base: EntryId, levels: usize) -> Statement {
    let inner = (0..levels - 4).fold(Value::Null, |inner, _| Value::Array(vec![inner]));
    proposes_charter(
        base,
        ProposedCharter::Newer {
            version: 2,
            value: json!({"deep": inner, "v": 2}),
        },
    )
}

/// Returns reviews that fill an entry of alice to the last byte.
fn full_size(valid: &Valid, parents: &[&str]) -> Vec<Statement> {
    let g = valid.id("limit-genesis");
    let fill = |last: usize| -> Vec<_> {
        let mut sizes = vec![entry_limits::TEXT_BYTES; 15];
        sizes.push(last);
        sizes
            .iter()
            .map(|n| judge(g, Verdict::Abstain, &"b".repeat(*n), &[]))
            .collect()
    };
    let payload = valid.payload("alice", "limit-genesis", parents, fill(0));
    let size = sign(&valid.unsigned(&payload, parents), "alice").len();
    fill(entry_limits::ENTRY_BYTES - size)
}

/// A second ledger, whose entries are invalid in the first one.
fn add_other_ledger(valid: &mut Valid) {
    let members = vec![voter("alice")];
    valid.found(
        ("other-genesis", "founds another ledger, of one member"),
        "alice",
        charter_of(members, &["refs/heads/main"], vec![]),
    );
    add_successor(valid);
    let g = valid.id("other-genesis");
    let first = Statement::Propose(moves(g, "refs/heads/main", None, Some(1), false));
    valid.add(
        ("other-propose", "a proposal there"),
        ("alice", "other-genesis"),
        &["other-genesis"],
        vec![first],
    );
    add_question(valid);
}

/// A question in the second ledger, its answer, and a proposal that rests on the answer.
fn add_question(valid: &mut Valid) {
    let alice = ("alice", "other-genesis");
    let question = Ask {
        options: vec!["SQLite".to_owned(), "Files".to_owned()],
        reading: Some("Files".to_owned()),
        slug: name("storage"),
        text: "They must survive a restart.".to_owned(),
        title: "Where do we keep recipes?".to_owned(),
    };
    valid.add(
        ("ask", "a question; its id is the entry's"),
        alice,
        &["other-propose"],
        vec![Statement::Ask(question)],
    );
    let question = valid.id("ask");
    let answer = AnswerProposal {
        base: question,
        question,
        text: "We need to search.".to_owned(),
        title: "SQLite".to_owned(),
    };
    valid.add(
        ("propose-answer", "a proposal of an answer"),
        alice,
        &["ask"],
        vec![Statement::ProposeAnswer(answer)],
    );
    let answer = valid.id("propose-answer");
    valid.add(
        ("answer-approve-and-prevote", "its approval and prevote"),
        alice,
        &["propose-answer"],
        vec![approve(answer), prevote(answer, 0)],
    );
    let precommit = valid.precommit_in("other-genesis", "alice", "propose-answer", 0);
    valid.add(
        (
            "answer-precommit",
            "the agreement statement holds the answer",
        ),
        alice,
        &["answer-approve-and-prevote"],
        vec![precommit],
    );
    let genesis = valid.id("other-genesis");
    let change = RefProposal {
        because: vec![answer],
        ..moves(genesis, "refs/heads/main", None, Some(2), false)
    };
    valid.add(
        (
            "propose-because",
            "a proposal that rests on a decided answer",
        ),
        alice,
        &["answer-precommit"],
        vec![Statement::Propose(change)],
    );
}

/// A ledger in a SHA-256 repository, from the genesis to a decision of its one member.
fn add_sha256_ledger(valid: &mut Valid) {
    let members = vec![voter("alice")];
    valid.found_in(
        ObjectFormat::Sha256,
        (
            "sha256-genesis",
            "founds a ledger in a SHA-256 repository, of one member",
        ),
        "alice",
        charter_of(members, &["refs/heads/main"], vec![]),
    );
    let g = valid.id("sha256-genesis");
    let ends = moves(g, "refs/heads/main", None, None, false);
    let first = Statement::Propose(RefProposal {
        from: Some(Oid::new([1; 32])),
        to: Some(Oid::new([2; 32])),
        ..ends
    });
    let alice = ("alice", "sha256-genesis");
    valid.add(
        ("sha256-propose", "a move between two SHA-256 commits"),
        alice,
        &["sha256-genesis"],
        vec![first],
    );
    let p = valid.id("sha256-propose");
    valid.add(
        (
            "sha256-approve-and-prevote",
            "an entry with a SHA-256 parent",
        ),
        alice,
        &["sha256-propose"],
        vec![approve(p), prevote(p, 0)],
    );
    let precommit = valid.precommit_in("sha256-genesis", "alice", "sha256-propose", 0);
    valid.add(
        (
            "sha256-precommit",
            "the agreement statement names SHA-256 commits; the slot is decided",
        ),
        alice,
        &["sha256-approve-and-prevote"],
        vec![precommit],
    );
}

/// The genesis of a ledger that continues the first one.
fn add_successor(valid: &mut Valid) {
    let last = |name: &str, value| LastDecision {
        decision: valid.id("propose"),
        name: name.parse().unwrap(),
        value,
    };
    let decided = vec![
        last("refs/heads/main", Some(Oid::new([1; 20]))),
        last("refs/tags/v1", None),
    ];
    let payload = GenesisPayload {
        charter: charter_of(vec![voter("alice")], &["refs/heads/main"], vec![]),
        member: name("alice"),
        nonce: NONCE,
        succeeds: Some(Succession {
            decided,
            ledger: valid.id("genesis"),
            text: "Bob, carol and dave lost their keys.".to_owned(),
        }),
        v: FORMAT_VERSION,
    };
    let about = (
        "genesis-successor",
        "founds a ledger that continues the first one, of which one member is left",
    );
    valid.found_with(ObjectFormat::Sha1, about, &payload);
}

/// A ledger that begins with version 2.
fn add_version_2(valid: &mut Valid) {
    const GENESIS: &str = "version-2-genesis";
    const PROPOSE: &str = "version-2-propose-charter";
    let plain = charter_with_steps(&["alice", "bob", "carol", "dave"]).upgraded();
    let workflow = json!({
        "lines": ["*.md", "/src/"],
        "review_after": ["tests"],
        "steps": [
            {"after": ["tests"], "answer": true, "name": "design", "run": null},
            {"after": [], "answer": false, "name": "tests", "run": "cargo test"},
        ],
    });
    let first = edited(&plain, "/workflow", workflow);
    let mut next = first.clone();
    valid.found(
        (GENESIS, "a genesis with every field of a workflow"),
        "alice",
        first,
    );
    let lines: Vec<_> = (0..limits::PATTERNS).map(|n| format!("{n:02}")).collect();
    for (pointer, value) in [
        ("/workflow/lines", json!(lines)),
        (
            "/workflow/steps/1/run",
            json!("é".repeat(limits::COMMAND_BYTES / 2)),
        ),
        ("/rules/checks/0/paths", json!(["**"])),
    ] {
        next = edited(&next, pointer, value);
    }
    let said = proposing(valid.id(GENESIS), next);
    valid.add(
        (PROPOSE, "a workflow at its limits"),
        ("alice", GENESIS),
        &[GENESIS],
        vec![said],
    );
    let said = comment_on(valid.id(PROPOSE));
    valid.add(
        ("version-2-comment", "a comment"),
        ("alice", GENESIS),
        &[PROPOSE],
        vec![said],
    );
}

/// A ledger of version 1 with two proposed charters of version 2. Only one is an upgrade.
fn add_upgrade(valid: &mut Valid) {
    const GENESIS: &str = "upgrade-genesis";
    const PROPOSE: &str = "upgrade-propose";
    let first = testutils::lab::charter(&["alice", "bob"]);
    let upgrade = first.upgraded();
    let more = edited(&upgrade, "/rules/patience_seconds", json!(11));
    valid.found((GENESIS, "a genesis of version 1"), "alice", first);
    let [upgrade, more] = [upgrade, more].map(|next| vec![proposing(valid.id(GENESIS), next)]);
    valid.add(
        (PROPOSE, "an upgrade"),
        ("alice", GENESIS),
        &[GENESIS],
        upgrade,
    );
    valid.add(
        ("upgrade-and-more", "a newer charter that is no upgrade"),
        ("bob", GENESIS),
        &[GENESIS],
        more,
    );
    let said = comment_on(valid.id(PROPOSE));
    valid.add(
        (
            "upgrade-too-early",
            "an entry of version 2 under an upgrade that is not decided",
        ),
        ("alice", PROPOSE),
        &[PROPOSE],
        vec![said],
    );
}

fn add_version_3(valid: &mut Valid) {
    const GENESIS: &str = "version-3-genesis";
    const PROPOSE: &str = "version-3-propose-charter";
    let plain = in_version_3(&charter_with_steps(&["alice", "bob", "carol", "dave"]));
    let policy = json!({
        "history": "linear",
        "lines_except": ["/CODEOWNERS", "/keys/"],
        "lists": ["CHANGELOG.md"],
        "objections": true,
        "override": {"member": "alice"},
    });
    let first = guarded_by(&edited(&plain, "/policy", policy), "alice");
    let about = "a genesis with every field of a policy, whose charter one member guards";
    valid.found((GENESIS, about), "alice", first);

    let patterns: Vec<_> = (0..limits::PATTERNS).map(|n| format!("{n:02}")).collect();
    let mut next = edited(&plain, "/policy/override", json!({"kind": "agent"}));
    for pointer in ["/policy/lines_except", "/policy/lists"] {
        next = edited(&next, pointer, json!(patterns));
    }
    let said = proposing(valid.id(GENESIS), next);
    valid.add(
        (PROPOSE, "a policy at its limits"),
        ("alice", GENESIS),
        &[GENESIS],
        vec![said],
    );

    let p = valid.id(PROPOSE);
    for (about, member, parent, said) in [
        (
            ("version-3-override", "an approval with an override"),
            "alice",
            PROPOSE,
            vec![approve(p), override_of(p)],
        ),
        (
            ("version-3-overrule", "an approval that overrules a member"),
            "alice",
            PROPOSE,
            vec![approve(p), overrule("bob", p)],
        ),
        (
            (
                "version-3-amendments-in-vain",
                "amendments that do not count",
            ),
            "bob",
            GENESIS,
            vec![overrule("carol", p), approve(p), override_of(p)],
        ),
    ] {
        let mut parents = vec![parent, PROPOSE];
        parents.dedup();
        valid.add(about, (member, GENESIS), &parents, said);
    }
}

/// Goes on with the ledger of [`add_upgrade`].
fn add_second_upgrade(valid: &mut Valid) {
    let [one, two, three] = ["upgrade-genesis", "upgrade-propose", "version-3-upgrade"];
    let next = in_version_3(&testutils::lab::charter(&["alice", "bob"]));
    let [jump, upgrade] = [one, two].map(|base| vec![proposing(valid.id(base), next.clone())]);
    valid.add(
        (three, "an upgrade from version 2"),
        ("alice", two),
        &["upgrade-too-early"],
        upgrade,
    );
    let about = "a charter of version 3 on one of version 1, which is no upgrade";
    valid.add(
        ("version-3-jump", about),
        ("bob", one),
        &["upgrade-and-more"],
        jump,
    );
    let about = "an entry of version 3 under an upgrade that is not decided";
    let said = vec![override_of(valid.id(three))];
    valid.add(
        ("version-3-too-early", about),
        ("alice", three),
        &[three],
        said,
    );
}

pub(super) fn proposing(base: EntryId, next: Charter) -> Statement {
    Statement::ProposeCharter(CharterProposal {
        base,
        charter: ProposedCharter::Known(Box::new(next)),
        text: String::new(),
        title: "The next charter".to_owned(),
    })
}
