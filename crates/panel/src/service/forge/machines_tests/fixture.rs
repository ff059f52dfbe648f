//! Two machines of a ledger with four voters, and their forge.

use std::collections::{BTreeMap, BTreeSet};

use ed25519_dalek::{Signer as _, SigningKey};
use git_quorum_core::charter::{MemberName, ProposedCharter, PublicKey};
use git_quorum_core::consensus::{Tally, agreement_statement, pre_authentication_encoding};
use git_quorum_core::id::{EntryId, LedgerNonce, ObjectFormat, Oid};
use git_quorum_core::ledger::testing::charter_protecting;
use git_quorum_core::ledger::{
    CharterProposal, GenesisPayload, LedgerRefs, Payload, Precommit, Prevote, Review, Statement,
    Unsigned, Verdict, encode, encode_genesis, parse, signed_data,
};
use git_quorum_repository::repo::testing::Sandbox;
use git_quorum_repository::repo::{RefEdit, RefPush, Repo};
use git_quorum_repository::store::{exchange, push_kept};
use git_quorum_team::Context;
use git_quorum_team::changes::forge::branches::forge_branches;
use git_quorum_team::session::Session;
use serde_json::{Value, json};

use crate::service::forge::driver::{Driver, DriverSettings};
use crate::service::forge::intake::{Findings, Intake};
use crate::service::forge::network::Network;
use crate::service::forge::publication::{Offer, Publisher, Selection};
use crate::service::forge::remote::{ForgeRemote, LEDGERS};
use crate::service::forge::testing::{MAIN, proposal_of_file};

/// The voters are `v1` to `v4`, and the witnesses `w1` to `w4`.
pub(crate) struct Machines {
    pub sandbox: Sandbox,
    pub forge: Repo,
    /// Its gate gets every new entry.
    pub first: Machine,
    pub second: Machine,
    /// What the next entry knows.
    pub tally: Tally,
    pub refs: LedgerRefs,
    pub start: Oid,
}

pub(crate) struct Machine {
    pub gate: Repo,
    pub forge: ForgeRemote,
    clone: Repo,
    context: Context,
}

pub(crate) fn set(repo: &Repo, name: &str, value: Option<Oid>) {
    repo.transaction(&[RefEdit::force(name.to_owned(), value)])
        .unwrap();
}

fn secret(name: &str) -> SigningKey {
    SigningKey::from_bytes(format!("{name:32}").as_bytes().try_into().unwrap())
}

fn key(name: &str) -> PublicKey {
    PublicKey::admit(secret(name).verifying_key().to_bytes()).unwrap()
}

fn signed(unsigned: &Unsigned, signer: &str) -> Vec<u8> {
    let signature = secret(signer).sign(&signed_data(&unsigned.signed_bytes));
    unsigned
        .with_signature(&key(signer), &signature.to_bytes())
        .unwrap()
}

fn member(name: &str, roles: &[&str]) -> Value {
    json!({
        "domain": format!("m{}", &name[1..]), "key": key(name), "kind": "agent", "name": name,
        "roles": roles, "vote": roles.is_empty(),
    })
}

fn charter(witnesses: usize, start: Oid) -> Value {
    let third = charter_protecting(&[MAIN])
        .upgraded()
        .next_upgrade()
        .unwrap();
    let mut charter = json!(third.next_upgrade().unwrap());
    let voters = (1..=4).map(|it| member(&format!("v{it}"), &[]));
    let others = (1..=witnesses).map(|it| member(&format!("w{it}"), &["machine"]));
    charter["members"] = voters.chain(others).collect();
    charter["rules"]["quorum"] = json!(3);
    charter["forge"]["branches"] = json!([{"ref": MAIN, "start": start}]);
    charter
}

impl Machines {
    pub(crate) fn new() -> Self {
        Self::with_witnesses(4)
    }

    pub(crate) fn with_witnesses(count: usize) -> Self {
        let sandbox = Sandbox::new();
        let forge = sandbox.bare("forge");
        let gate = sandbox.bare("first");
        let start = sandbox.commit_text(&gate, &[], &[("readme", "readme")]);
        let payload = GenesisPayload {
            succeeds: None,
            v: 4,
            member: "v3".parse().unwrap(),
            nonce: LedgerNonce::new([7; 16]),
            charter: serde_json::from_value(charter(count, start)).unwrap(),
        };
        let unsigned = encode_genesis(&payload, ObjectFormat::Sha1, 1).unwrap();
        let raw = signed(&unsigned, "v3");
        let genesis = gate.objects().unwrap().write_commit(&raw).unwrap();
        let refs = LedgerRefs::of(unsigned.id);
        let machine = |gate: Repo, name: &str| {
            let clone = sandbox.bare(name);
            for repo in [&gate, &clone] {
                repo.objects().unwrap().write_commit(&raw).unwrap();
                set(repo, &refs.genesis(), Some(genesis));
                repo.set_config("quorum.ledger", &unsigned.id.to_string())
                    .unwrap();
            }
            clone
                .set_config("remote.origin.url", gate.git_dir().to_str().unwrap())
                .unwrap();
            let settings = json!({"member": "w1", "key": "key", "url": forge.git_dir()});
            Machine {
                forge: ForgeRemote::new(&clone, &serde_json::from_value(settings).unwrap())
                    .unwrap(),
                context: Context::new(sandbox.path().join("state")),
                gate,
                clone,
            }
        };
        Self {
            first: machine(gate, "first-clone"),
            second: machine(sandbox.bare("second"), "second-clone"),
            tally: Tally::found(parse(&raw).unwrap(), genesis).unwrap(),
            sandbox,
            forge,
            refs,
            start,
        }
    }

    /// Returns the full name of a ref of the ledger.
    pub(crate) fn name(&self, rest: &str) -> String {
        format!("{}{rest}", self.refs.prefix())
    }

    pub(crate) fn on_forge(&self) -> BTreeMap<String, Oid> {
        self.forge.list(&[]).unwrap()
    }

    pub(crate) fn charter(&self, witnesses: usize) -> Value {
        charter(witnesses, self.start)
    }

    pub(crate) fn charter_without(&self, name: &str) -> Value {
        let mut charter = self.charter(4);
        charter["members"]
            .as_array_mut()
            .unwrap()
            .retain(|it| it["name"] != name);
        let dag = self.tally.dag();
        let last = dag.entry(dag.tips(&name.parse().unwrap())[0]).id;
        charter["removed"] = json!([{"key": key(name), "last": last, "name": name}]);
        charter
    }

    pub(crate) fn say(&mut self, member: &str, statements: Vec<Statement>) -> EntryId {
        let (id, oid) = self.sign(member, member, self.tally.charter_in_force(), statements);
        set(
            &self.first.gate,
            &self.name(&format!("lane/{member}")),
            Some(oid),
        );
        id
    }

    /// Moves the branch on the forge.
    pub(crate) fn move_branch(&self, value: Oid) {
        let refspec = format!("+{value}:{MAIN}");
        self.first.gate.copy_into(&self.forge, &[refspec]).unwrap();
    }

    /// Runs the first poll of the second machine's driver. Returns whether its branch then looks
    /// rewritten.
    pub(crate) fn poll_relay(&self) -> bool {
        let machine = &self.second;
        let mirror = json!({
            "member": "w2", "key": "key", "url": self.forge.git_dir(), "publish_ledger": true,
        });
        let requests = json!({
            "forge": {"kind": "github", "api": "", "owner": "team", "repository": "app"},
            "token_file": "",
            "copy": machine.gate.git_dir(),
        });
        let settings = DriverSettings {
            mirror: serde_json::from_value(mirror).unwrap(),
            requests: serde_json::from_value(requests).unwrap(),
            members: Vec::new(),
        };
        let home = Some("origin".to_owned());
        let network = Network::new(&settings, &machine.clone, home, &machine.context).unwrap();
        let mut driver = Driver::new(settings, true);
        driver.prepare_relay(&machine.sync().loaded.tally);
        assert!(driver.begin_relay(0).unwrap().run(&network).has_relayed());
        forge_branches(&machine.sync()).unwrap()[0].rewritten
    }

    /// Proposes a charter that gives a new name a liar's key. Returns an entry with that name.
    pub(crate) fn impersonate(&mut self, name: &str) -> Oid {
        let mut charter = self.charter(1);
        let mut stranger = member(name, &["machine"]);
        stranger["key"] = json!(key("liar"));
        charter["members"].as_array_mut().unwrap().push(stranger);
        let undecided = self.propose_charter(charter);
        self.sign(name, "liar", undecided, vec![]).1
    }

    fn sign(
        &mut self,
        name: &str,
        signer: &str,
        charter: EntryId,
        statements: Vec<Statement>,
    ) -> (EntryId, Oid) {
        let member: MemberName = name.parse().unwrap();
        let dag = self.tally.dag();
        let mut parents = dag.tips(&member);
        if parents.is_empty() {
            parents.extend(dag.find(dag.ledger()));
        }
        let seq = dag.entry(parents[0]).seq + 1;
        parents.extend(dag.childless());
        parents.dedup();
        let payload = Payload {
            charter,
            ledger: dag.ledger(),
            member,
            parents: parents.iter().map(|it| dag.entry(*it).id).collect(),
            seq,
            statements,
            v: 4,
        };
        let commits = Vec::from_iter(parents.iter().map(|it| dag.entry(*it).oid));
        let unsigned = encode(&payload, &commits, 1).unwrap();
        let raw = signed(&unsigned, signer);
        let oid = self
            .first
            .gate
            .objects()
            .unwrap()
            .write_commit(&raw)
            .unwrap();
        self.tally.insert(parse(&raw).unwrap(), oid).unwrap();
        (unsigned.id, oid)
    }

    pub(crate) fn propose(&mut self, member: &str, file: &str) -> (EntryId, Oid) {
        let commit = self
            .sandbox
            .commit_text(&self.first.gate, &[self.start], &[(file, file)]);
        let proposal = proposal_of_file(file, self.tally.dag().ledger(), self.start, commit);
        let id = self.say(member, vec![proposal]);
        set(&self.first.gate, &self.refs.proposal(id), Some(commit));
        (id, commit)
    }

    pub(crate) fn propose_charter(&mut self, charter: Value) -> EntryId {
        let proposal = CharterProposal {
            base: self.tally.charter_in_force(),
            charter: ProposedCharter::Known(serde_json::from_value(charter).unwrap()),
            text: String::new(),
            title: "Next".to_owned(),
        };
        self.say("v1", vec![Statement::ProposeCharter(proposal)])
    }

    /// Decides without the second machine. `v4` casts the last vote.
    pub(crate) fn decide(&mut self, proposal: EntryId) {
        let voters = ["v1", "v3", "v4"];
        let round = 0.into();
        let approval = Statement::Review(Review {
            evidence: vec![],
            proposal,
            text: String::new(),
            verdict: Verdict::Approve,
        });
        for statement in [approval, Statement::Prevote(Prevote { proposal, round })] {
            for voter in voters {
                self.say(voter, vec![statement.clone()]);
            }
        }
        let charter = self.tally.charter_in_force();
        let body = agreement_statement(&self.tally, charter, proposal, round).unwrap();
        for voter in voters {
            let signature = secret(voter)
                .sign(&pre_authentication_encoding(&body))
                .to_bytes();
            let vote = Precommit {
                proposal,
                round,
                signature,
            };
            self.say(voter, vec![Statement::Precommit(vote)]);
        }
        assert!(self.tally.is_decided(proposal));
    }
}

impl Machine {
    pub(crate) fn value(&self, name: &str) -> Option<Oid> {
        self.gate.read(name).unwrap()
    }

    /// Syncs the clone as a member does, which includes the push of `kept/`.
    pub(crate) fn sync(&self) -> Session {
        let mut session = Session::open(self.clone.clone(), &self.context).unwrap();
        let loaded = &mut session.loaded;
        let mut shown = exchange(&self.clone, loaded, "origin").unwrap().remote_refs;
        push_kept(&self.clone, loaded, "origin", &mut shown).unwrap();
        session
    }

    pub(crate) fn updates(&self) -> Vec<RefPush> {
        let mut publisher = Publisher::default();
        publisher.update(&self.sync()).unwrap();
        let offer = Offer {
            publication: publisher.publication().clone(),
            selection: Selection::Except(BTreeSet::new()),
            may_push: true,
        };
        let listed = self.forge.list_matching(&[LEDGERS]).unwrap();
        offer.updates(&self.forge, &listed).unwrap().refs
    }

    pub(crate) fn publish(&self) {
        self.forge.push(&self.updates()).unwrap();
    }

    /// Polls as the second machine's relay, which must never find a rival.
    pub(crate) fn take(&self) -> Findings {
        let listed = self.forge.list_matching(&[LEDGERS]).unwrap();
        let intake = Intake::new(self.sync(), &self.forge, "origin", &listed).unwrap();
        let findings = intake
            .run(&["v2", "w2"].map(|it| it.parse().unwrap()))
            .unwrap();
        assert!(findings.rival.is_none());
        findings
    }
}
