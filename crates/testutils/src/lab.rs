//! Ledgers in memory that consist of real signed entries with fixed keys and times. No Git, no
//! files.

pub mod forge;

use std::collections::BTreeMap;
use std::sync::Mutex;

use curve25519_dalek::edwards::EdwardsPoint;
use curve25519_dalek::scalar::Scalar;
use ed25519_dalek::{Signer as _, SigningKey};
use git_quorum_core::charter::{
    Charter, CharterRules, Condition, Holders, Member, MemberKind, MemberName, PublicKey, Threshold,
};
use git_quorum_core::consensus::{Tally, agreement_statement, pre_authentication_encoding};
use git_quorum_core::id::{Digest, EntryId, LedgerNonce, ObjectFormat, Oid};
use git_quorum_core::ledger::{
    AnswerProposal, Ask, CheckReport, Comment, GenesisPayload, Override, Overrule, Payload,
    Precommit, Prevote, RefProposal, Reject, Review, Round, Statement, Unsigned, Verdict, Withdraw,
    encode, encode_genesis, parse, signed_data,
};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha512};

/// Parses a name.
pub fn name(text: &str) -> MemberName {
    text.parse().unwrap()
}

/// Returns the signing key of a test member, which is derived from its name and cached.
pub fn signing_key(member: &str) -> SigningKey {
    static KNOWN: Mutex<BTreeMap<String, SigningKey>> = Mutex::new(BTreeMap::new());
    let make = || SigningKey::from_bytes(Digest::of(member.as_bytes()).bytes());
    KNOWN
        .lock()
        .unwrap()
        .entry(member.to_owned())
        .or_insert_with(make)
        .clone()
}

/// Returns the public key of a test member. Admitting a key is slow, so the result is cached.
pub fn public_key(member: &str) -> PublicKey {
    static KNOWN: Mutex<BTreeMap<String, PublicKey>> = Mutex::new(BTreeMap::new());
    let admit = || PublicKey::admit(signing_key(member).verifying_key().to_bytes()).unwrap();
    *KNOWN
        .lock()
        .unwrap()
        .entry(member.to_owned())
        .or_insert_with(admit)
}

/// Returns a voting member with its own fault domain.
pub fn voter(member: &str) -> Member {
    Member {
        domain: name(member),
        key: public_key(member),
        kind: MemberKind::Agent,
        name: name(member),
        roles: vec![],
        vote: true,
    }
}

/// Returns a charter of these voting members that protects `refs/heads/main`, with the smallest
/// quorum.
pub fn charter(members: &[&str]) -> Charter {
    let rules = CharterRules {
        allow_concentrated_domains: true,
        ..CharterRules::with_quorum(Threshold::of(members.len()).q)
    };
    let mut members: Vec<_> = members.iter().map(|m| voter(m)).collect();
    members.sort_by(|a, b| a.name.cmp(&b.name));
    Charter::new(
        members,
        vec!["refs/heads/main".parse().unwrap()],
        vec![],
        rules,
    )
    .unwrap()
}

/// Returns a charter of version 1 with the requirement `design` and the check `tests`. Both are for
/// every change, and ask for two agents other than the author.
pub fn charter_with_steps(members: &[&str]) -> Charter {
    let [design, tests] = ["design", "tests"].map(|step| Condition {
        by: Holders::Kind(MemberKind::Agent),
        charter: false,
        count: 2,
        name: name(step),
        not_author: true,
        paths: vec![],
        refs: vec![],
    });
    let with_design = edited(&charter(members), "/rules/requirements", json!([design]));
    edited(&with_design, "/rules/checks", json!([tests]))
}

/// Returns the charter with one requirement: `member` must approve each change of the charter.
pub fn guarded_by(charter: &Charter, member: &str) -> Charter {
    let guard = json!([{
        "by": {"member": member},
        "charter": true,
        "count": 1,
        "name": "guard",
        "not_author": false,
        "paths": [],
        "refs": [],
    }]);
    edited(charter, "/rules/requirements", guard)
}

/// Returns the charter with another value at a JSON pointer.
pub fn edited(charter: &Charter, pointer: &str, value: Value) -> Charter {
    let mut whole = json!(charter);
    *whole.pointer_mut(pointer).unwrap() = value;
    serde_json::from_value(whole).unwrap()
}

/// Returns the charter in version 2, where the requirement `design` asks for a cited answer.
pub fn asking_for_answer(charter: &Charter) -> Charter {
    let step = json!({"after": [], "answer": true, "name": "design", "run": null});
    edited(&charter.upgraded(), "/workflow/steps", json!([step]))
}

/// A format version that no program will know.
pub const UNKNOWN_VERSION: u64 = 999;

/// Returns the charter after its upgrades to version 3.
pub fn in_version_3(charter: &Charter) -> Charter {
    charter.upgraded().next_upgrade().unwrap()
}

/// Returns the charter with this member as its only removed one.
pub fn without_member(charter: &Charter, member: &str) -> Charter {
    let removal = json!({"key": public_key(member), "last": null, "name": member});
    let mut whole = json!(charter);
    whole["members"]
        .as_array_mut()
        .unwrap()
        .retain(|m| m["name"] != member);
    whole["removed"] = json!([removal]);
    serde_json::from_value(whole).unwrap()
}

/// Returns the whole commit: the bytes with the member's signature.
pub fn sign(unsigned: &Unsigned, member: &str) -> Vec<u8> {
    let signature = signing_key(member)
        .sign(&signed_data(&unsigned.signed_bytes))
        .to_bytes();
    unsigned
        .with_signature(&public_key(member), &signature)
        .unwrap()
}

/// Returns a member's signature with R = [nonce]B + `stray`. Without a stray point the signature is
/// valid, but differs from the one with the nonce of RFC 8032.
pub fn sign_with_nonce(member: &str, message: &[u8], nonce: u64, stray: EdwardsPoint) -> [u8; 64] {
    let secret = signing_key(member).to_scalar();
    let r = Scalar::from(nonce);
    let point = (EdwardsPoint::mul_base(&r) + stray).compress();
    let hash = Sha512::new()
        .chain_update(point.as_bytes())
        .chain_update(public_key(member).bytes());
    let k = Scalar::from_bytes_mod_order_wide(&hash.chain_update(message).finalize().into());
    let mut signature = [0; 64];
    signature[..32].copy_from_slice(point.as_bytes());
    signature[32..].copy_from_slice((r + k * secret).as_bytes());
    signature
}

/// Returns the id of a commit with these bytes, in the format that the id of its tree has.
pub fn oid_of(raw: &[u8]) -> Oid {
    let first = raw.split(|b| *b == b'\n').next().unwrap_or_default();
    let tree = std::str::from_utf8(first).ok();
    let tree = tree.and_then(|line| line.strip_prefix("tree ")?.parse::<Oid>().ok());
    let is_sha256 = tree.is_some_and(|tree| tree.format() == ObjectFormat::Sha256);
    let format = if is_sha256 {
        git2::ObjectFormat::Sha256
    } else {
        git2::ObjectFormat::Sha1
    };
    let oid = git2::Oid::hash_object_ext(git2::ObjectType::Commit, raw, format).unwrap();
    Oid::read_bytes(oid.as_bytes()).unwrap()
}

/// An entry with its id and bytes.
#[derive(Debug, Clone)]
pub struct Made {
    pub id: EntryId,
    pub oid: Oid,
    pub raw: Vec<u8>,
}

/// The nonce of every ledger that tests make, so that ids are the same every time.
pub const NONCE: LedgerNonce = LedgerNonce::new(*b"drawn by a test.");

/// A ledger that a test builds, and its tally.
#[derive(Clone)]
pub struct Lab {
    pub tally: Tally,
    pub ledger: EntryId,
    /// All entries, the genesis first.
    pub made: Vec<Made>,
    oids: BTreeMap<EntryId, Oid>,
    time: u64,
}

impl Lab {
    /// Creates a ledger of these voting members, created by the first one.
    pub fn new(members: &[&str]) -> Lab {
        Lab::found(members[0], charter(members))
    }

    /// Creates a ledger with this charter.
    pub fn found(founder: &str, charter: Charter) -> Lab {
        Lab::found_with(NONCE, founder, charter)
    }

    /// Creates a ledger of these voting members in the given object format, created by the first
    /// one.
    pub fn in_format(format: ObjectFormat, members: &[&str]) -> Lab {
        Lab::found_in(format, NONCE, members[0], charter(members))
    }

    /// Creates a ledger with this charter and nonce.
    pub fn found_with(nonce: LedgerNonce, founder: &str, charter: Charter) -> Lab {
        Lab::found_in(ObjectFormat::Sha1, nonce, founder, charter)
    }

    /// Creates a ledger with this charter and nonce, in the given object format.
    pub fn found_in(
        format: ObjectFormat,
        nonce: LedgerNonce,
        founder: &str,
        charter: Charter,
    ) -> Lab {
        let payload = GenesisPayload {
            succeeds: None,
            v: charter.version().number,
            charter,
            member: name(founder),
            nonce,
        };
        Lab::with_genesis(format, &payload)
    }

    /// Creates a ledger with this genesis.
    pub fn with_genesis(format: ObjectFormat, payload: &GenesisPayload) -> Lab {
        let unsigned = encode_genesis(payload, format, 1_700_000_000).unwrap();
        let raw = sign(&unsigned, payload.member.as_str());
        let (id, oid) = (unsigned.id, oid_of(&raw));
        let tally = Tally::found(parse(&raw).unwrap(), oid).unwrap();
        let made = vec![Made { id, oid, raw }];
        Lab {
            tally,
            ledger: id,
            made,
            oids: BTreeMap::from([(id, oid)]),
            time: 1_700_000_000,
        }
    }

    /// Returns the payload of an entry, with the sequence number that follows from the parents.
    pub fn payload(
        &self,
        member: &str,
        charter: EntryId,
        parents: &[EntryId],
        statements: Vec<Statement>,
    ) -> Payload {
        let dag = self.tally.dag();
        let own = parents
            .iter()
            .filter_map(|p| dag.find(*p))
            .map(|p| dag.entry(p));
        let seq = 1 + own
            .filter(|e| e.member == name(member))
            .map(|e| e.seq)
            .max()
            .unwrap_or(0);
        let (parents, member) = (parents.to_vec(), name(member));
        Payload {
            charter,
            ledger: self.ledger,
            member,
            parents,
            seq,
            statements,
            v: dag.version(charter).number,
        }
    }

    /// Signs an entry without adding it to the tally.
    pub fn make(&mut self, payload: &Payload) -> Made {
        self.make_by(payload, payload.member.as_str())
    }

    /// Signs an entry with the key of another member.
    pub fn make_by(&mut self, payload: &Payload, signer: &str) -> Made {
        self.time += 1;
        let parents: Vec<_> = payload.parents.iter().map(|p| self.oids[p]).collect();
        let unsigned = encode(payload, &parents, self.time).unwrap();
        let raw = sign(&unsigned, signer);
        Made {
            id: unsigned.id,
            oid: oid_of(&raw),
            raw,
        }
    }

    /// Sets the time before the next entry.
    pub fn time(&mut self, time: u64) {
        self.time = time;
    }

    /// Adds an entry to the tally.
    pub fn take(&mut self, made: Made) -> Result<EntryId, Reject> {
        self.tally.insert(parse(&made.raw)?, made.oid)?;
        self.oids.insert(made.id, made.oid);
        let id = made.id;
        self.made.push(made);
        Ok(id)
    }

    /// Adds an entry under `charter` with exactly these parents.
    pub fn entry(
        &mut self,
        member: &str,
        charter: EntryId,
        parents: &[EntryId],
        statements: Vec<Statement>,
    ) -> EntryId {
        let payload = self.payload(member, charter, parents, statements);
        let made = self.make(&payload);
        self.take(made).unwrap()
    }

    /// Returns the last entry of the member, or the genesis.
    pub fn tip(&self, member: &str) -> EntryId {
        let dag = self.tally.dag();
        dag.tips(&name(member))
            .last()
            .map_or(self.ledger, |t| dag.entry(*t).id)
    }

    /// Returns the parents of an entry that builds on its own lane and on these entries.
    pub fn above(&self, member: &str, others: &[EntryId]) -> Vec<EntryId> {
        let own = self.tip(member);
        let mut parents = vec![own];
        parents.extend(others.iter().copied().filter(|o| *o != own));
        parents
    }

    /// Returns the parents of an entry that builds on everything there is.
    pub fn above_all(&self, member: &str) -> Vec<EntryId> {
        let dag = self.tally.dag();
        let all: Vec<_> = dag
            .childless()
            .map(|t| dag.entry(t).id)
            .filter(|id| *id != self.ledger)
            .collect();
        self.above(member, &all)
    }

    /// Adds an entry of the member under the charter in force that builds on everything there is.
    pub fn say(&mut self, member: &str, statements: Vec<Statement>) -> EntryId {
        let (charter, parents) = (self.tally.charter_in_force(), self.above_all(member));
        self.entry(member, charter, &parents, statements)
    }

    /// Each of these members approves the proposal.
    pub fn approvals(&mut self, members: &[&str], proposal: EntryId) {
        for member in members {
            self.say(member, vec![approve(proposal)]);
        }
    }

    /// Each of these members approves the proposal. Then each of them prevotes it in round 0.
    pub fn support(&mut self, members: &[&str], proposal: EntryId) {
        self.approvals(members, proposal);
        for member in members {
            self.say(member, vec![prevote(proposal, 0)]);
        }
    }

    /// Returns for each statement of an entry why it does not count. `None` for a statement that
    /// counts.
    pub fn verdicts(&self, entry: EntryId) -> Vec<Option<&'static str>> {
        let index = self.tally.dag().find(entry).unwrap();
        let why = |n: usize| {
            let found = self
                .tally
                .discounted()
                .iter()
                .find(|d| d.place.entry == index && d.place.statement == n);
            found.map(|d| d.discount.reason().code())
        };
        (0..self.tally.dag().entry(index).statements.len())
            .map(why)
            .collect()
    }

    /// Returns a precommit with its agreement signature.
    pub fn precommit(
        &self,
        member: &str,
        charter: EntryId,
        proposal: EntryId,
        round: impl Into<Round>,
    ) -> Statement {
        let round = round.into();
        let signature = agree(&self.tally, member, charter, (proposal, round));
        Statement::Precommit(Precommit {
            proposal,
            round,
            signature,
        })
    }
}

/// Returns a member's signature of the agreement of a precommit.
pub fn agree(
    tally: &Tally,
    member: &str,
    charter: EntryId,
    (proposal, round): (EntryId, Round),
) -> [u8; 64] {
    let body = agreement_statement(tally, charter, proposal, round).unwrap_or_default();
    signing_key(member)
        .sign(&pre_authentication_encoding(&body))
        .to_bytes()
}

/// Returns a proposal to move main. `n` makes it different from others. Nothing here looks at the
/// objects.
pub fn propose(base: EntryId, n: u8) -> Statement {
    propose_in(ObjectFormat::Sha1, base, n)
}

/// Returns an object id that consists of this byte.
pub fn oid_in(format: ObjectFormat, n: u8) -> Oid {
    Oid::read_bytes(&vec![n; format.id_bytes()]).unwrap()
}

/// Returns a proposal to move main between commits of the given object format. See [`propose`].
pub fn propose_in(format: ObjectFormat, base: EntryId, n: u8) -> Statement {
    Statement::Propose(RefProposal {
        base,
        change: Digest::new([n; 32]),
        from: Some(oid_in(format, 0xaa)),
        name: "refs/heads/main".parse().unwrap(),
        because: vec![],
        carries: vec![],
        renews: None,
        rewrite: false,
        state: Digest::new([n; 32]),
        text: String::new(),
        title: format!("change {n}"),
        to: Some(oid_in(format, n)),
        touches: vec![],
    })
}

/// Returns a proposal to move main that touches these requirements and checks. See [`propose`].
pub fn propose_touching(base: EntryId, n: u8, touches: &[&str]) -> Statement {
    match propose(base, n) {
        Statement::Propose(plain) => Statement::Propose(RefProposal {
            touches: touches.iter().map(|text| name(text)).collect(),
            ..plain
        }),
        other => other,
    }
}

/// Returns a question. `n` makes it different from others.
pub fn ask(n: usize) -> Statement {
    Statement::Ask(Ask {
        options: vec![],
        reading: None,
        slug: name("question"),
        text: String::new(),
        title: format!("question {n}"),
    })
}

/// Returns a proposal of an answer. `n` makes it different from others.
pub fn answer(question: EntryId, base: EntryId, n: usize) -> Statement {
    Statement::ProposeAnswer(AnswerProposal {
        base,
        question,
        text: String::new(),
        title: format!("answer {n}"),
    })
}

/// Returns a review.
pub fn review(proposal: EntryId, verdict: Verdict) -> Statement {
    Statement::Review(Review {
        evidence: vec![],
        proposal,
        text: String::new(),
        verdict,
    })
}

/// Returns an approval.
pub fn approve(proposal: EntryId) -> Statement {
    review(proposal, Verdict::Approve)
}

/// Returns an override. It must follow an approval.
pub fn override_of(proposal: EntryId) -> Statement {
    Statement::Override(Override { proposal })
}

/// Returns an overruling of a member. It must follow an approval.
pub fn overrule(member: &str, proposal: EntryId) -> Statement {
    let member = name(member);
    Statement::Overrule(Overrule { member, proposal })
}

/// Returns a withdrawal.
pub fn withdraw(proposal: EntryId) -> Statement {
    Statement::Withdraw(Withdraw { proposal })
}

/// Returns a report that the check `tests` has passed.
pub fn pass_tests(proposal: EntryId) -> Statement {
    Statement::Check(CheckReport {
        evidence: vec![],
        log: None,
        name: name("tests"),
        passed: true,
        proposal,
        text: String::new(),
    })
}

/// Returns a comment.
pub fn comment_on(proposal: EntryId) -> Statement {
    let text = "Why here?".to_owned();
    Statement::Comment(Comment { proposal, text })
}

/// Returns a prevote.
pub fn prevote(proposal: EntryId, round: impl Into<Round>) -> Statement {
    let round = round.into();
    Statement::Prevote(Prevote { proposal, round })
}
