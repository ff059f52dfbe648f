//! Tests what the mirror does for a branch in pull-request mode, with real repositories.

use std::collections::{BTreeMap, BTreeSet};

use ed25519_dalek::{Signer as _, SigningKey};
use git_quorum_core::charter::{Charter, ProposedCharter, RefName};
use git_quorum_core::consensus::{Tally, agreement_statement, pre_authentication_encoding};
use git_quorum_core::id::{EntryId, LedgerNonce, ObjectFormat, Oid};
use git_quorum_core::ledger::testing::charter_protecting;
use git_quorum_core::ledger::{
    CharterProposal, GenesisPayload, LedgerRefs, Payload, Precommit, Prevote, Review, Statement,
    Unsigned, Verdict, encode, encode_genesis, parse, signed_data,
};
use git_quorum_repository::repo::testing::Sandbox;
use git_quorum_repository::repo::{RefEdit, Repo};
use git_quorum_repository::store::{exchange, lane_of, push_kept};
use git_quorum_team::session::Session;
use git_quorum_team::{Code, Context, Result, WriteOptions};
use serde_json::json;

use super::clone::{CloneState, OpenClone};
use super::driver::{Driver, DriverSettings, Step};
use super::follow::follow_forge;
use super::intake::Intake;
use super::publication::{Offer, Publisher, Selection};
use super::task::Report;
use super::testing::{MAIN, proposal_of_file};
use super::{ForgeRemote, MirrorSettings, MirrorState, is_forge_ahead};
use crate::reviewer::rules::commit_with_rules;

/// The home of a ledger of one member, a panel's clone of it, and an empty forge.
struct Panel {
    sandbox: Sandbox,
    home: Repo,
    clone: Repo,
    tally: Tally,
    refs: LedgerRefs,
    /// The member's last entry.
    last: (EntryId, Oid),
    /// The first value of main.
    start: Oid,
}

/// Returns the key of the member of [`charter_protecting`].
fn secret() -> SigningKey {
    SigningKey::from_bytes(&[7; 32])
}

fn store_signed(repo: &Repo, unsigned: &Unsigned) -> (Vec<u8>, Oid) {
    let key = charter_protecting(&[MAIN]).members()[0].key;
    let signature = secret().sign(&signed_data(&unsigned.signed_bytes));
    let raw = unsigned
        .with_signature(&key, &signature.to_bytes())
        .unwrap();
    let oid = repo.objects().unwrap().write_commit(&raw).unwrap();
    (raw, oid)
}

fn set(repo: &Repo, name: &str, value: Oid) {
    let edit = RefEdit::force(name.to_owned(), Some(value));
    repo.transaction(&[edit]).unwrap();
}

fn main() -> RefName {
    MAIN.parse().unwrap()
}

impl Panel {
    /// Creates a ledger of version 3, and upgrades it. Main is in direct mode.
    fn direct() -> Self {
        let sandbox = Sandbox::new();
        let home = sandbox.bare("home");
        let charter = charter_protecting(&[MAIN])
            .upgraded()
            .next_upgrade()
            .unwrap();
        let payload = GenesisPayload {
            succeeds: None,
            v: charter.version().number,
            member: charter.members()[0].name.clone(),
            nonce: LedgerNonce::new([7; 16]),
            charter: charter.clone(),
        };
        let unsigned = encode_genesis(&payload, ObjectFormat::Sha1, 1).unwrap();
        let (raw, genesis) = store_signed(&home, &unsigned);
        let refs = LedgerRefs::of(unsigned.id);
        let start = sandbox.commit_text(&home, &[], &[("readme", "readme")]);
        set(&home, &refs.genesis(), genesis);
        set(&home, MAIN, start);
        let clone = sandbox.bare("clone");
        home.copy_into(&clone, &[format!("{0}:{0}", refs.genesis())])
            .unwrap();
        let url = home.git_dir().to_str().unwrap();
        clone.set_config("remote.origin.url", url).unwrap();
        for repo in [&home, &clone] {
            let ledger = unsigned.id.to_string();
            repo.set_config("quorum.ledger", &ledger).unwrap();
        }
        sandbox.bare("forge");
        let mut panel = Self {
            tally: Tally::found(parse(&raw).unwrap(), genesis).unwrap(),
            last: (unsigned.id, genesis),
            sandbox,
            home,
            clone,
            refs,
            start,
        };
        panel.decide_charter(charter.next_upgrade().unwrap());
        panel
    }

    fn in_pull_request_mode() -> Self {
        let mut panel = Self::direct();
        panel.list_main();
        panel
    }

    fn list_main(&mut self) {
        let node = self.tally.dag().charter(self.tally.charter_in_force());
        let mut charter = json!(node.unwrap().charter);
        charter["forge"]["branches"] = json!([{"ref": MAIN, "start": self.start}]);
        self.decide_charter(serde_json::from_value(charter).unwrap());
    }

    /// Appends an entry to the member's lane at the home.
    fn say(&mut self, statement: Statement) -> EntryId {
        let charter = self.tally.charter_in_force();
        let dag = self.tally.dag();
        let before = dag.entry(dag.find(self.last.0).unwrap());
        let payload = Payload {
            charter,
            ledger: dag.ledger(),
            member: before.member.clone(),
            parents: vec![before.id],
            seq: before.seq + 1,
            statements: vec![statement],
            v: dag.version(charter).number,
        };
        let unsigned = encode(&payload, &[self.last.1], 1).unwrap();
        let (raw, oid) = store_signed(&self.home, &unsigned);
        let index = self.tally.insert(parse(&raw).unwrap(), oid).unwrap();
        set(&self.home, &lane_of(self.tally.dag(), index), oid);
        self.last = (unsigned.id, oid);
        unsigned.id
    }

    fn review(&mut self, proposal: EntryId, verdict: Verdict) {
        self.say(Statement::Review(Review {
            evidence: vec![],
            proposal,
            text: String::new(),
            verdict,
        }));
    }

    fn decide(&mut self, proposal: EntryId) {
        let round = 0.into();
        self.review(proposal, Verdict::Approve);
        self.say(Statement::Prevote(Prevote { proposal, round }));
        let charter = self.tally.charter_in_force();
        let body = agreement_statement(&self.tally, charter, proposal, round).unwrap();
        let signature = secret().sign(&pre_authentication_encoding(&body));
        self.say(Statement::Precommit(Precommit {
            proposal,
            round,
            signature: signature.to_bytes(),
        }));
        assert!(self.tally.is_decided(proposal));
    }

    fn decide_charter(&mut self, charter: Charter) {
        let proposal = self.say(Statement::ProposeCharter(CharterProposal {
            base: self.tally.charter_in_force(),
            charter: ProposedCharter::Known(Box::new(charter)),
            text: String::new(),
            title: "Next".to_owned(),
        }));
        self.decide(proposal);
    }

    fn propose(&mut self, file: &str) -> (EntryId, Oid) {
        let commit = self
            .sandbox
            .commit_text(&self.home, &[self.start], &[(file, file)]);
        let charter = self.tally.charter_in_force();
        let id = self.say(proposal_of_file(file, charter, self.start, commit));
        set(&self.home, &self.refs.proposal(id), commit);
        (id, commit)
    }

    fn context(&self) -> Context {
        Context::new(self.sandbox.path().join("state"))
    }

    /// Syncs the clone as a member does, which includes the push of `kept/`.
    fn sync(&self) -> Session {
        let mut session = Session::open(self.clone.clone(), &self.context()).unwrap();
        let loaded = &mut session.loaded;
        let mut shown = exchange(&self.clone, loaded, "origin").unwrap().remote_refs;
        push_kept(&self.clone, loaded, "origin", &mut shown).unwrap();
        session
    }

    fn settings(&self) -> MirrorSettings {
        let forge = self.sandbox.path().join("forge");
        let text = format!("member = 'a'\nkey = 'key'\nurl = '{}'", forge.display());
        toml::from_str(&text).unwrap()
    }

    /// Publishes the ledger. Returns the refs that the forge has then.
    fn publish(&self) -> BTreeMap<String, Oid> {
        self.publish_selected(Selection::Except(BTreeSet::new()));
        self.forge().list(&[]).unwrap()
    }

    /// Returns the proposals whose commits the push has brought.
    fn publish_selected(&self, selection: Selection) -> Vec<EntryId> {
        let forge = ForgeRemote::new(&self.clone, &self.settings()).unwrap();
        let mut publisher = Publisher::default();
        publisher.update(&self.sync()).unwrap();
        let listed = forge.list(&main()).unwrap();
        let offer = Offer {
            publication: publisher.publication().clone(),
            selection,
            may_push: true,
        };
        let updates = offer.updates(&forge, &listed).unwrap();
        forge.push(&updates.refs).unwrap();
        Vec::from_iter(updates.proposals)
    }

    fn forge(&self) -> Repo {
        let path = self.sandbox.path().join("forge");
        self.home.open_other(&path).unwrap()
    }

    fn lane(&self) -> String {
        format!("{}lane4/a", self.refs.prefix())
    }

    fn follow(&self, value: Oid) -> Result<()> {
        follow_forge(&self.clone, self.home.git_dir(), &main(), value)
    }
}

#[test]
fn the_copy_follows_the_forge_in_both_directions_without_a_push() {
    let panel = Panel::in_pull_request_mode();
    panel.sync();
    panel.sandbox.hook(&panel.home, "pre-receive", "exit 1");
    // Like a commit that was just fetched, these have no ref in the clone.
    let commit = |parents: &[Oid], text| {
        let files = [("file", text)];
        panel.sandbox.commit_text(&panel.clone, parents, &files)
    };
    let merged = commit(&[panel.start], "merged");
    let unrelated = commit(&[], "unrelated");
    for value in [merged, merged, panel.start, unrelated] {
        panel.follow(value).unwrap();
        assert_eq!(panel.home.read(MAIN).unwrap(), Some(value));
    }
    let deletion = RefEdit::delete(MAIN.to_owned(), unrelated);
    panel.home.transaction(&[deletion]).unwrap();
    panel.follow(merged).unwrap();

    assert!(panel.follow(Oid::new([9; 20])).is_err());
    assert_eq!(panel.home.read(MAIN).unwrap(), Some(merged));
    panel.sandbox.git(panel.home.git_dir(), &["fsck"]);
}

#[test]
fn a_branch_in_direct_mode_never_follows_the_forge() {
    let panel = Panel::direct();
    let foreign = panel.sandbox.commit_text(&panel.clone, &[], &[("a", "a")]);
    assert_eq!(panel.follow(foreign).unwrap_err().code, Code::BadConfig);
    assert_eq!(panel.home.read(MAIN).unwrap(), Some(panel.start));
}

#[test]
#[ignore = "takes long"]
fn a_clone_of_the_forge_gets_every_cleared_commit_and_no_rejected_one() {
    let mut panel = Panel::in_pull_request_mode();
    let (rejected, secret) = panel.propose("secret");
    panel.review(rejected, Verdict::Reject);
    let mut cleared = Vec::new();
    for file in ["one", "two"] {
        let (id, commit) = panel.propose(file);
        panel.decide(id);
        cleared.push(commit);
        panel.publish();
    }
    let listed = panel.publish();
    let names = listed.keys().map(|it| it.replace(panel.refs.prefix(), ""));
    assert_eq!(
        Vec::from_iter(names),
        ["genesis", "kept/a", "lane/a", "lane4/a"]
    );

    let reader = panel.sandbox.bare("reader");
    let refspecs = ["refs/quorum/*:refs/quorum/*".to_owned()];
    reader.fetch(&panel.settings().url, &refspecs).unwrap();
    let objects = reader.objects().unwrap();
    assert!(cleared.iter().all(|it| objects.contains(*it).unwrap()));
    assert!(!objects.contains(secret).unwrap());
    let session = Session::open(reader, &panel.context()).unwrap();
    assert!(session.loaded.tally.dag().find(panel.last.0).is_some());
}

#[test]
fn a_kept_ref_that_holds_something_else_at_the_home_is_not_published() {
    let mut panel = Panel::in_pull_request_mode();
    let (id, _) = panel.propose("cleared");
    panel.decide(id);
    let checked = panel.publish();
    let (_, secret) = panel.propose("secret");
    let kept = format!("{}kept/a", panel.refs.prefix());
    set(&panel.home, &kept, secret);
    assert_eq!(panel.publish()[&kept], checked[&kept]);
}

#[test]
#[ignore = "takes long"]
fn one_push_replaces_rubbish_under_every_name_of_the_ledger() {
    let mut panel = Panel::in_pull_request_mode();
    let (id, _) = panel.propose("cleared");
    panel.decide(id);
    let whole = panel.publish();
    let forge = panel.forge();
    let files = [("rubbish", "rubbish")];
    let unrelated = panel.sandbox.commit_text(&forge, &[], &files);
    let tree = forge.objects().unwrap().tree_of(unrelated).unwrap();
    for (name, value) in &whole {
        let on_top = panel.sandbox.commit_text(&forge, &[*value], &files);
        for rubbish in [unrelated, on_top, tree] {
            set(&forge, name, rubbish);
            assert_eq!(panel.publish(), whole, "{name}");
        }
        let deletion = RefEdit::delete(name.clone(), *value);
        forge.transaction(&[deletion]).unwrap();
        set(&forge, &format!("{name}/in-the-way"), unrelated);
        assert_eq!(panel.publish(), whole, "{name}");
    }
}

#[test]
fn entries_that_only_the_forge_has_stay_there() {
    let mut panel = Panel::in_pull_request_mode();
    panel.publish();
    let lane = panel.lane();
    let known = panel.last.1;
    panel.propose("ahead");
    let forge = panel.forge();
    let ahead = panel.last.1;
    let refspec = format!("{lane}:{lane}");
    panel.home.copy_into(&forge, &[refspec]).unwrap();
    set(&panel.home, &lane, known);
    assert_eq!(panel.publish()[&lane], ahead);

    let rubbish = panel.sandbox.commit_text(&forge, &[ahead], &[("a", "a")]);
    set(&forge, &lane, rubbish);
    assert_eq!(panel.publish()[&lane], ahead);
}

#[test]
fn only_an_entry_of_its_own_members_shows_a_panel_that_it_is_behind() {
    let mut panel = Panel::in_pull_request_mode();
    panel.publish();
    let mut settings = panel.settings();
    settings.publish_ledger = true;
    let own = ["a".parse().unwrap()];
    let forge = panel.forge();
    let lane = panel.lane();
    let known = panel.last.1;
    let rubbish = panel.sandbox.commit_text(&forge, &[known], &[("a", "a")]);
    set(&forge, &lane, rubbish);
    assert!(!is_forge_ahead(panel.sync(), &settings, &own).unwrap());

    panel.propose("lost");
    let refspec = format!("+{lane}:{lane}");
    panel.home.copy_into(&forge, &[refspec]).unwrap();
    set(&panel.home, &lane, known);
    assert!(is_forge_ahead(panel.sync(), &settings, &own).unwrap());
    assert!(!is_forge_ahead(panel.sync(), &settings, &[]).unwrap());

    let lost = panel.last.1;
    let cover = panel.sandbox.commit_text(&forge, &[lost], &[("a", "a")]);
    set(&forge, &lane, cover);
    assert!(is_forge_ahead(panel.sync(), &settings, &own).unwrap());
}

#[test]
fn the_relay_reports_a_rival_and_gives_the_gate_nothing() {
    let mut panel = Panel::in_pull_request_mode();
    panel.publish();
    let lane = panel.lane();
    let known = panel.last.1;
    let (elsewhere, _) = panel.propose("elsewhere");
    let refspec = format!("{lane}:{lane}");
    panel.home.copy_into(&panel.forge(), &[refspec]).unwrap();
    set(&panel.home, &lane, known);

    let forge = ForgeRemote::new(&panel.clone, &panel.settings()).unwrap();
    let listed = forge.poll(panel.refs.prefix()).unwrap();
    let intake = Intake::new(panel.sync(), &forge, "origin", &listed).unwrap();
    let outcome = intake.run(&["a".parse().unwrap()]).unwrap();
    assert_eq!(outcome.rival.unwrap().entry, elsewhere);
    assert_eq!(panel.home.read(&lane).unwrap(), Some(known));
}

#[test]
fn the_chain_on_the_forge_goes_on_without_a_held_back_commit_and_gets_it_later() {
    let mut panel = Panel::in_pull_request_mode();
    let (refused, held_back) = panel.propose("refused");
    panel.decide(refused);
    let others = Selection::Except([refused].into());
    assert_eq!(panel.publish_selected(others.clone()), []);
    let forge = panel.forge();
    let is_on_forge = |commit| forge.objects().unwrap().contains(commit).unwrap();
    for file in ["one", "two"] {
        let (later, commit) = panel.propose(file);
        panel.decide(later);
        assert_eq!(panel.publish_selected(others.clone()), [later]);
        assert!(is_on_forge(commit) && !is_on_forge(held_back));
    }
    assert_eq!(
        panel.publish_selected(Selection::Unlinked(refused)),
        [refused]
    );
    assert_eq!(
        forge.read(&panel.refs.proposal(refused)).unwrap(),
        Some(held_back)
    );
    assert_eq!(
        panel.publish_selected(Selection::Only([refused].into())),
        [refused]
    );
    let complete = forge.list(&[]).unwrap();
    assert_eq!(panel.publish(), complete);
}

#[test]
fn the_mirror_pushes_no_forge_branch_even_if_the_mode_changes_while_it_runs() {
    let mut panel = Panel::direct();
    let context = panel.context();
    let directory = panel.sandbox.path().to_owned();
    let settings = DriverSettings {
        mirror: panel.settings(),
        requests: None,
        members: Vec::new(),
    };
    let mut state = CloneState::new(
        settings.clone(),
        &directory,
        &context,
        WriteOptions::default(),
    );
    let mut step = |driver: &mut Driver, session: &Session, now| {
        let mut clone = OpenClone {
            state: &mut state,
            session,
            announce: &mut |_, _| {},
        };
        let step = Step {
            tally: &session.loaded.tally,
            reading: BTreeSet::new(),
            now,
        };
        driver.step(&mut clone, step)
    };
    let mut running = Driver::new(settings.clone(), false);
    assert!(step(&mut running, &panel.sync(), 0).task.is_some());
    running.finish(Report::Aborted, 0);

    panel.list_main();
    let session = panel.sync();
    let an_hour_later = 3_600_000;
    assert!(step(&mut running, &session, an_hour_later).task.is_none());
    let stored = MirrorState::stored(&directory).unwrap().unwrap();
    assert!(stored.condition.words().unwrap().contains("forge merges"));

    let fresh = step(&mut Driver::new(settings, false), &session, an_hour_later);
    assert!(fresh.task.is_none());
    assert_eq!(fresh.errors[0].code, Code::BadConfig);
}

#[test]
fn the_rules_for_a_review_come_from_the_branch_and_not_from_the_base() {
    let mut panel = Panel::in_pull_request_mode();
    let (id, _) = panel.propose("file");
    let files = [(".gitattributes", "")];
    let present = panel
        .sandbox
        .commit_text(&panel.home, &[panel.start], &files);
    set(&panel.home, MAIN, present);
    assert_eq!(commit_with_rules(&panel.sync(), id).unwrap(), Some(present));
}
