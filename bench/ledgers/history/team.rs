//! Four voting members and one that runs tests. They decide every step of a history.
//!
//! All members write to one repository in one process. So the ledger is read once, and whoever acts
//! gets it from the member that acted before.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use git_quorum_core::charter::{Condition, Holders, Member, MemberKind, RefPattern};
use git_quorum_core::id::{EntryId, LedgerNonce, Oid};
use git_quorum_core::ledger::{Ask, CheckReport, Review, Verdict};
use git_quorum_team::changes::landing::land::land;
use git_quorum_team::changes::proposing::propose::{Propose, propose};
use git_quorum_team::changes::reviewing::check::check;
use git_quorum_team::changes::reviewing::review::review;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::{RulesInput, assemble};
use git_quorum_team::charter::propose::{ProposeCharter, propose_charter};
use git_quorum_team::questions::ask::{ProposeAnswer, ask, propose_answer};
use git_quorum_team::setup::init::{Init, init};
use git_quorum_team::{
    Clock, Context, Participant, Session, WriteOptions, Writer, parse_name, public_key,
};

use super::Result;
use super::commits::{PACE, START, Step};
use super::stage::Stage;

/// The members that vote, at the start: a person and three agents.
const VOTERS: [&str; 4] = ["anna", "coder", "critic", "scout"];

/// The member that reports whether the tests pass.
const TESTER: &str = "tests";

/// A clock that the replay moves, so that every run makes the same ledger.
struct Hands(AtomicI64);

impl Clock for Hands {
    fn now(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }

    fn sleep(&self, pause: Duration) {
        self.pass(pause.as_secs());
    }
}

impl Hands {
    fn pass(&self, seconds: u64) {
        let millis = i64::try_from(seconds * 1000).unwrap_or(0);
        self.0.fetch_add(millis, Ordering::Relaxed);
    }
}

/// The members while they work.
pub struct Team<'a> {
    stage: &'a Stage,
    clock: Arc<Hands>,
    context: Context,
    /// Those of [`VOTERS`] with their present names, then the tester.
    seats: Vec<Seat>,
    /// The place of the member that acted last, whose view of the ledger is up to date.
    latest: usize,
    /// The id of the ledger.
    pub ledger: EntryId,
    /// The number of decisions, also about other things than `main`.
    pub decided: usize,
}

struct Seat {
    name: String,
    participant: Participant,
}

/// A ref that somebody proposes to move.
struct Wanted<'a> {
    onto: &'a str,
    to: Oid,
    title: &'a str,
    text: &'a str,
    replaces: Option<EntryId>,
    because: Vec<String>,
    ratify: bool,
    paths: &'a [String],
}

impl<'a> Team<'a> {
    /// Founds the ledger. It protects `main` and `release`, wants the tests of changed code to
    /// pass, and wants a maintainer to approve changes of the manifest.
    pub fn found(stage: &'a Stage) -> Result<Team<'a>> {
        let clock = Arc::new(Hands(AtomicI64::new(i64::try_from(START * 1000)?)));
        let mut context = Context::new(stage.path("sign-state"));
        context.clock = clock.clone();
        let member = |name: &&str| -> Result<Member> {
            let key = stage.key(name)?.with_extension("pub");
            let name = parse_name(name)?;
            let (kind, roles) = match name.as_str() {
                "anna" => (MemberKind::Human, vec![parse_name("maintainer")?]),
                TESTER => (MemberKind::Ci, Vec::new()),
                _ => (MemberKind::Agent, Vec::new()),
            };
            Ok(Member {
                domain: name.clone(),
                key: public_key(&key)?,
                vote: kind != MemberKind::Ci,
                kind,
                name,
                roles,
            })
        };
        let names: Vec<_> = VOTERS.iter().chain(&[TESTER]).copied().collect();
        let members = names.iter().map(member).collect::<Result<_>>()?;
        let protect: Vec<RefPattern> =
            vec!["refs/heads/main".parse()?, "refs/heads/release".parse()?];
        let rules = RulesInput {
            requirements: vec![condition(
                "manifest",
                Holders::Role(parse_name("maintainer")?),
                &["/Cargo.toml"],
            )?],
            checks: vec![condition(
                TESTER,
                Holders::Kind(MemberKind::Ci),
                &["/src/"],
            )?],
            ..RulesInput::default()
        };
        let request = Init {
            charter: assemble(members, protect, Vec::new(), rules)?,
            founder: parse_name("anna")?,
            key: stage.path("anna"),
            agent: false,
            remote: None,
            local: true,
            nonce: LedgerNonce::new([0; 16]),
        };
        let ledger = init(&stage.repo()?, &context, &request)?.view.ledger;
        let mut team = Team {
            stage,
            clock,
            context,
            seats: Vec::new(),
            latest: 0,
            ledger,
            decided: 0,
        };
        for name in names {
            let seat = team.sit(name)?;
            team.seats.push(seat);
        }
        Ok(team)
    }

    /// A place for a member whose key file exists.
    fn sit(&self, name: &str) -> Result<Seat> {
        let options = WriteOptions {
            member: Some(name.to_owned()),
            key: Some(self.stage.path(name)),
            ..WriteOptions::default()
        };
        let session = Session::open(self.stage.repo()?, &self.context)?;
        Ok(Seat {
            name: name.to_owned(),
            participant: Participant::open(session, &self.context, &options)?,
        })
    }

    /// The member at a place, with everything that the others have written.
    fn turn(&mut self, place: usize) -> Result<&mut Participant> {
        self.clock.pass(PACE / 40);
        if place != self.latest {
            let [before, now] = self.seats.get_disjoint_mut([self.latest, place])?;
            let (before, now) = (writer(before)?, writer(now)?);
            let ledger = &mut before.workspace_mut().session.loaded;
            std::mem::swap(ledger, &mut now.workspace_mut().session.loaded);
            self.latest = place;
        }
        let seat = self.seats.get_mut(place).ok_or("there is no such member")?;
        Ok(&mut seat.participant)
    }

    fn writer(&mut self, place: usize) -> Result<&mut Writer> {
        self.turn(place)?;
        writer(self.seats.get_mut(place).ok_or("there is no such member")?)
    }

    /// Decides one step and moves `main`. The number of the step chooses what else happens.
    pub fn play(&mut self, number: usize, step: &Step, ratify: bool) -> Result<()> {
        let author = number % VOTERS.len();
        let replaces = match step.at_once {
            Some(all) => self.try_at_once(number, author, all, ratify)?,
            None => None,
        };
        let because = if number.is_multiple_of(25) {
            vec![self.settle_question(number)?]
        } else {
            Vec::new()
        };
        let wanted = Wanted {
            onto: "main",
            to: step.commit,
            title: &shorten(&step.title),
            text: &step.text,
            replaces,
            because,
            ratify,
            paths: &step.paths,
        };
        self.decide_ref(number, author, &wanted)?;
        if number.is_multiple_of(50) {
            let release = Wanted {
                onto: "release",
                title: &format!("Release {}", number / 50),
                text: "Everything in main so far.",
                replaces: None,
                because: Vec::new(),
                ratify: false,
                // The paths differ in everything since the last release.
                paths: &["Cargo.toml".to_owned(), "src/lib.rs".to_owned()],
                ..wanted
            };
            self.decide_ref(number, 0, &release)?;
        }
        Ok(())
    }

    /// Proposes a whole release in one step. Others reject that, or the author withdraws it.
    /// Returns the proposal if the author still has to withdraw it.
    fn try_at_once(
        &mut self,
        number: usize,
        author: usize,
        all: Oid,
        ratify: bool,
    ) -> Result<Option<EntryId>> {
        let wanted = Wanted {
            onto: "main",
            to: all,
            title: "Take over the release at once",
            text: "It has been released, so it works.",
            replaces: None,
            because: Vec::new(),
            ratify,
            paths: &[],
        };
        let proposal = self.propose(author, &wanted)?;
        for place in [author + 1, author + 2] {
            self.say(
                place % VOTERS.len(),
                proposal,
                Verdict::Reject,
                "Too much to read.",
            )?;
        }
        Ok(number.is_multiple_of(24).then_some(proposal))
    }

    fn propose(&mut self, author: usize, wanted: &Wanted<'_>) -> Result<EntryId> {
        let request = Propose {
            onto: Some(wanted.onto.to_owned()),
            replaces: wanted.replaces.map(|id| id.to_string()),
            text: Some(wanted.text.to_owned()),
            because: wanted.because.clone(),
            ratify: wanted.ratify,
            ..Propose::new(wanted.to.to_string(), wanted.title)
        };
        let context = self.context.clone();
        Ok(propose(self.writer(author)?, &context, &request)?.view.id)
    }

    fn decide_ref(&mut self, number: usize, author: usize, wanted: &Wanted<'_>) -> Result<()> {
        let proposal = self.propose(author, wanted)?;
        // Whoever accepts a move that nobody decided needs what that move needed.
        let is_code = wanted.paths.iter().any(|path| path.starts_with("src/"));
        if wanted.ratify || is_code {
            if number.is_multiple_of(30) {
                self.report(proposal, false)?;
            }
            self.report(proposal, true)?;
        }
        let needs_anna = wanted.ratify || wanted.paths.iter().any(|path| path == "Cargo.toml");
        let mut reviewers = vec![(author + 1) % VOTERS.len(), (author + 2) % VOTERS.len()];
        if needs_anna && author != 0 && !reviewers.contains(&0) {
            reviewers.push(0);
        }
        for (turn, place) in reviewers.into_iter().enumerate() {
            let text = match (number + turn) % 5 {
                0 => "",
                1 => "I read every line of it.",
                2 => "It does what the title says.",
                _ => "Fine.",
            };
            self.say(place, proposal, Verdict::Approve, text)?;
        }
        if number.is_multiple_of(18) {
            let place = (author + 3) % VOTERS.len();
            self.say(
                place,
                proposal,
                Verdict::Reject,
                "I would wait for the next release.",
            )?;
        }
        self.vote(proposal)?;
        land(self.turn(author)?, None)?;
        Ok(())
    }

    /// Lets all members cast the votes that are due, until the proposal is decided.
    fn vote(&mut self, proposal: EntryId) -> Result<()> {
        for turn in 0..4 * VOTERS.len() {
            let writer = self.writer(turn % VOTERS.len())?;
            writer.finish(&[])?;
            if writer.session().loaded.tally.is_decided(proposal) {
                self.decided += 1;
                return Ok(());
            }
        }
        Err(format!("nobody decides {proposal}").into())
    }

    fn say(&mut self, place: usize, on: EntryId, verdict: Verdict, text: &str) -> Result<()> {
        let said = Review {
            evidence: Vec::new(),
            proposal: on,
            text: text.to_owned(),
            verdict,
        };
        let writer = self.writer(place)?;
        if !writer.session().loaded.tally.is_decided(on) {
            review(writer, said, None)?;
        }
        Ok(())
    }

    fn report(&mut self, proposal: EntryId, passed: bool) -> Result<()> {
        let report = CheckReport {
            evidence: vec!["cargo test".to_owned()],
            log: None,
            name: parse_name(TESTER)?,
            passed,
            proposal,
            text: if passed { "passed" } else { "no space left" }.to_owned(),
        };
        check(self.writer(VOTERS.len())?, report)?;
        Ok(())
    }

    /// Asks a question and decides its answer. Returns the first digits of the question.
    fn settle_question(&mut self, number: usize) -> Result<String> {
        let question = Ask {
            options: vec!["yes".to_owned(), "no".to_owned()],
            reading: Some("yes".to_owned()),
            slug: parse_name(&format!("style-{number}"))?,
            text: String::new(),
            title: format!("Do we keep the style of change {number}?"),
        };
        let question = ask(self.writer(1)?, question)?.view.id.to_string();
        let request = ProposeAnswer {
            question: question.clone(),
            answer: "yes".to_owned(),
            text: "It reads well.".to_owned(),
            approve: true,
        };
        let answer = propose_answer(self.writer(2)?, &request)?.view.id;
        for place in [0, 3] {
            self.say(place, answer, Verdict::Approve, "")?;
        }
        self.vote(answer)?;
        Ok(question)
    }

    /// Gives an agent a new key, and so a new name.
    pub fn rotate(&mut self, place: usize, generation: usize) -> Result<()> {
        let old = self.seats.get(place).ok_or("there is no such member")?;
        let old = old.name.clone();
        let name = format!(
            "{}-{generation}",
            VOTERS.get(place).ok_or("nobody votes there")?
        );
        let key = public_key(&self.stage.key(&name)?.with_extension("pub"))?;
        let edit = CharterEdit::Rotate {
            member: parse_name(&old)?,
            name: parse_name(&name)?,
            key,
        };
        let request = ProposeCharter {
            title: edit.title(),
            next: edit.into(),
            text: "The key is old.".to_owned(),
            approve: true,
        };
        let proposal = propose_charter(self.writer(0)?, &request)?.view.id;
        for reviewer in (1..VOTERS.len()).filter(|reviewer| *reviewer != place) {
            let writer = self.writer(reviewer)?;
            let node = writer.session().loaded.tally.dag().charter(proposal);
            let seen = node.ok_or("the charter is not known")?.digest.to_string();
            let approval = Review {
                evidence: Vec::new(),
                proposal,
                text: "I compared the key.".to_owned(),
                verdict: Verdict::Approve,
            };
            review(writer, approval, Some(&seen))?;
        }
        self.vote(proposal)?;
        // The former member no longer writes, so another one keeps the ledger meanwhile.
        self.turn(0)?;
        let seat = self.sit(&name)?;
        *self.seats.get_mut(place).ok_or("there is no such member")? = seat;
        Ok(())
    }
}

fn writer(seat: &mut Seat) -> Result<&mut Writer> {
    match &mut seat.participant {
        Participant::Member(writer) => Ok(writer),
        Participant::Observer(_) => Err("an observer writes nothing".into()),
    }
}

fn condition(name: &str, by: Holders, paths: &[&str]) -> Result<Condition> {
    let paths: std::result::Result<Vec<_>, _> = paths.iter().map(|path| path.parse()).collect();
    Ok(Condition {
        by,
        charter: false,
        count: 1,
        name: parse_name(name)?,
        not_author: false,
        paths: paths?,
        refs: Vec::new(),
    })
}

/// Titles have at most 200 bytes.
fn shorten(title: &str) -> String {
    title.chars().take(100).collect()
}
