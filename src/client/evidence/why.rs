//! Why a protected ref has a line or a commit: the decision that let it in.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use schemars::JsonSchema;
use serde::Serialize;

use super::decision_record::{Dossier, dossier};
use super::freshness::Freshness;
use super::merges::commits::RequestFact;
use super::merges::origins::{ForgeOrigin, Periods};
use super::records::defects::{KnownDefect, LineNow};
use super::records::record::ChangeRecord;
use super::records::search::Search;
use crate::audit::cherry_picks::cherry_picks;
use crate::audit::{Arrival, RefHistory, arrivals, decisions_about, known_values};
use crate::charter::{RefName, RefPattern};
use crate::client::answer::Answer;
use crate::client::error::{Error, Result};
use crate::client::list::Bounded;
use crate::client::session::ref_choice::choose_ref;
use crate::client::session::{Session, check_whole, usual_remote};
use crate::client::{Code, NextStep, Note, SHOWN};
use crate::consensus::{Subject, Tally};
use crate::id::{EntryId, Oid};
use crate::quote;
use crate::repo::{BlamedLine, FileLines, Objects};

/// What to explain.
#[derive(Debug, Clone)]
pub struct Why {
    /// `PATH`, `PATH:LINE`, `PATH:LINE,LINE`, a commit, or the first digits of a proposal's id.
    pub asked: String,
    /// The directory of the working tree that paths are relative to. Empty for the top directory.
    pub folder: String,
    /// The protected ref, as a full name or as a branch. `None` means the protected branch that
    /// HEAD belongs to, or the first ref that exists.
    pub name: Option<String>,
}

/// Where something comes from, and what was decided about it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct WhyView {
    /// The protected ref. `None` if a proposal was asked about.
    #[serde(rename = "ref")]
    pub name: Option<RefName>,
    /// The value of the ref, as the remote showed it last.
    pub value: Option<Oid>,
    /// The file that was asked about, from the top directory. `None` if no file was.
    pub path: Option<String>,
    /// The commits that were asked about, or that the lines come from.
    pub origins: Bounded<Origin>,
    /// The decisions that let them in, and proposals that were asked about.
    pub decisions: Bounded<Dossier>,
}

/// Where something comes from, with the record of each change behind it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct WhyWithRecords {
    /// The commits and their decisions.
    #[serde(flatten)]
    pub why: WhyView,
    /// How the listed commits came into a branch that a forge merges. Absent if none did.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) forge: Vec<ForgeOrigin>,
    /// The rows that the audit has for these merges and decisions. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub records: Vec<ChangeRecord>,
    /// The known defects at the lines, in the file, or of the change that was asked about. Absent if
    /// there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub known_defects: Vec<KnownDefect>,
    #[serde(skip)]
    pub(crate) freshness: Freshness,
}

impl WhyWithRecords {
    /// Returns the change or the gap that brought a commit. Returns `None` if none did.
    pub fn record_of(&self, origin: &Origin) -> Option<&ChangeRecord> {
        match self
            .forge
            .iter()
            .find(|it| Some(it.commit) == origin.commit)
        {
            Some(merged) => self.records.iter().find(|it| it.commit == merged.carrier()),
            None if origin.state == OriginState::Decided => self
                .records
                .iter()
                .find(|it| it.proposal == origin.decision),
            None => None,
        }
    }

    /// Keeps the first `limit` origins and decisions, and what belongs to them.
    pub(crate) fn first(mut self, limit: usize) -> Self {
        self.why.origins = Bounded::first(self.why.origins.shown, limit);
        self.why.decisions = Bounded::first(self.why.decisions.shown, limit);
        if self.why.origins.more > 0 {
            let WhyView {
                origins, decisions, ..
            } = &self.why;
            self.forge.retain(|merged| {
                origins
                    .shown
                    .iter()
                    .any(|it| it.commit == Some(merged.commit))
            });
            self.records.retain(|record| {
                self.forge.iter().any(|it| it.carrier() == record.commit)
                    || decisions
                        .shown
                        .iter()
                        .any(|it| Some(it.proposal) == record.proposal)
            });
        }
        self
    }
}

/// How something came into the protected ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OriginState {
    /// A decision let it in.
    Decided,
    /// The ref had it before the first decision about the ref. Nobody decided about it.
    OlderThanDecisions,
    /// It came in between two decisions. Somebody moved the ref without a decision.
    Unexplained,
    /// The ref has it, and no decision contains it.
    NotDecided,
    /// The ref does not have it. It is not committed, or not decided yet.
    NotInRef,
}

/// A commit, or lines without one, and how it came into the protected ref.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Origin {
    /// How it came in.
    pub state: OriginState,
    /// The commit. `None` for lines that the ref does not have.
    pub commit: Option<Oid>,
    /// The first line of the commit's message.
    pub title: String,
    /// The author, as the commit names it. Nothing proves it.
    pub author: String,
    /// The lines that come from it, as they were asked about. Empty if no lines were.
    pub lines: Vec<LineRange>,
    /// The text of the first of these lines.
    pub text: Option<String>,
    /// The path that the file had in the commit, if it was another one.
    pub moved_from: Option<String>,
    /// The decision that let it in, or the part of a decided batch. If there is none, the first
    /// decision after it came in, if one did.
    pub decision: Option<EntryId>,
    /// The cherry-pick that came into the ref in place of the commit. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cherry_pick: Option<Oid>,
}

/// A range of lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LineRange {
    /// The first line, from 1.
    pub first: usize,
    /// The last line.
    pub last: usize,
}

/// The commit or file that the caller asks about.
#[derive(Clone)]
enum Query {
    Commit(Oid),
    /// A file, and lines of it if any were named.
    File(String, Option<LineRange>),
}

/// Explains lines of a file, a commit or a proposal. The result is negative if a part of it was not
/// decided.
pub fn why(session: &Session, request: &Why) -> Result<Answer<WhyView>> {
    Ok(why_with_records(session, request)?.map(|view| view.first(SHOWN).why))
}

/// The same as [`why()`], with the record of each change, and with complete lists.
pub fn why_with_records(session: &Session, request: &Why) -> Result<Answer<WhyWithRecords>> {
    check_whole(&session.repo)?;
    if let Some(id) = proposal_with_prefix(session, &request.asked)? {
        return add_merge(session, id, explain_proposal(session, id)?);
    }
    let asked = match &request.name {
        Some(asked) => Some(asked.clone()),
        None => match session.branch_of("HEAD")? {
            Some(own) if session.is_shared(&own)? => Some(own),
            _ => None,
        },
    };
    let (name, value) = match &asked {
        Some(asked) => {
            let name = choose_ref(session, Some(asked))?;
            let value = existing_value(session, &name)?;
            (name, value)
        }
        None => first_ref(session)?,
    };
    let mut history = RefHistory::new(&session.loaded.tally, session.loaded.objects(), &name);
    let query = parse_query(session, request, value)?;
    let (path, mut origins) = match query.clone() {
        Query::Commit(commit) => (None, vec![Origin::new(Some(commit))]),
        Query::File(path, lines) => {
            let origins = origins_of_lines(session, value, &path, lines, &mut history)?;
            (Some(path), origins)
        }
    };
    trace_origins(session, (&name, value), &mut origins, history)?;
    trace_former_names(session, value, &mut origins)?;
    let periods = Periods::of(session, &name, Some(value))?;
    let forge = trace_merges(&periods, &mut origins)?;
    let mut answer = explain(session, (name.clone(), value), path, origins)?;
    if let Some(next) = suggest_other_branch(session, request, &answer.view)? {
        answer = answer.next(next);
    } else if forge.iter().any(|origin| origin.gap.is_some()) {
        answer = answer.next(NextStep::Do(
            "to examine the gaps: git quorum audit".to_owned(),
        ));
    }
    if let Query::File(path, lines) = &query {
        let ignored = ignored_commits(
            session,
            value,
            path,
            lines.is_some(),
            &answer.view.origins.shown,
        );
        for (commit, earlier) in ignored.into_iter().flatten().take(SHOWN) {
            answer.notes.push(Note::ToDo(format!(
                "blame.ignoreRevsFile lists commit {}, which made the last change. For the \
             earlier origin, run: git quorum why {earlier} --ref {}",
                commit.short(),
                quote::shell_word(name.as_str())
            )));
        }
    }
    let recorder = Search::new(session, &name, Some(value));
    let records = recorder.records(&forge, &answer.view.decisions.shown)?;
    let known_defects = match &query {
        Query::Commit(_) => defects_of(&records),
        Query::File(path, lines) => {
            let earlier = answer
                .view
                .origins
                .shown
                .iter()
                .filter_map(|it| it.moved_from.as_deref());
            let paths = earlier.chain([path.as_str()]).collect();
            let defects = recorder.defects_in(&paths, &periods, &records)?;
            defects_at(session, value, path, *lines, defects)?
        }
    };
    let freshness = Freshness::of_gaps(session, Some(value), &records)?;
    Ok(answer.map(|why| WhyWithRecords {
        why,
        forge,
        records,
        known_defects,
        freshness,
    }))
}

/// Pairs each origin that `blame.ignoreRevsFile` lists with the earlier commits of its lines.
/// `is_checked_out` says that the numbers of the lines are those of the working tree.
fn ignored_commits(
    session: &Session,
    value: Oid,
    path: &str,
    is_checked_out: bool,
    origins: &[Origin],
) -> Option<BTreeSet<(Oid, Oid)>> {
    // A failure only omits a note. A global setting often names a file that this project lacks.
    let repo = &session.repo;
    if repo.config_all("blame.ignoreRevsFile").ok()?.is_empty() {
        return None;
    }
    let here = if is_checked_out {
        repo.lines_here(value, path).ok()?.unwrap_or_default()
    } else {
        Default::default()
    };
    let mut commits = BTreeMap::new();
    for origin in origins {
        let lines = origin.lines.iter().flat_map(|it| it.first..=it.last);
        commits.extend(lines.filter_map(|line| here.in_commit(line).zip(origin.commit)));
    }
    let blamed = repo
        .blame_past_ignored(
            value,
            path,
            *commits.keys().next()?,
            *commits.keys().next_back()?,
        )
        .ok()?;
    let pairs = blamed
        .iter()
        .filter_map(|line| Some((*commits.get(&line.number)?, line.commit)));
    Some(pairs.filter(|(last, earlier)| last != earlier).collect())
}

/// Looks for the oldest origins in the refs that are no longer protected. A renamed branch keeps its
/// commits, but their decisions are about its former name.
fn trace_former_names(session: &Session, value: Oid, origins: &mut [Origin]) -> Result<()> {
    let is_older = |origin: &Origin| origin.state == OriginState::OlderThanDecisions;
    if !origins.iter().any(is_older) {
        return Ok(());
    }
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let (_, charter) = session.charter()?;
    for name in tally.proposed_refs() {
        if charter.protects(name) {
            continue;
        }
        let older = origins
            .iter()
            .filter(|it| is_older(it))
            .filter_map(|it| it.commit);
        let found = arrivals(RefHistory::new(tally, objects, name), older).found;
        for origin in origins.iter_mut() {
            if let Some(commit) = origin.commit
                && let Some(arrival @ (Arrival::Decided(id) | Arrival::Unexplained(id))) =
                    found.get(&commit)
                && let Some(result) = tally.ref_change(*id).and_then(|it| it.to)
                && objects.contains(result)?
                && objects.is_ancestor(result, value)?
            {
                (origin.state, origin.decision) = state_after(session, *arrival, commit)?;
            }
        }
    }
    Ok(())
}

fn state_after(
    session: &Session,
    arrival: Arrival,
    commit: Oid,
) -> Result<(OriginState, Option<EntryId>)> {
    Ok(match arrival {
        Arrival::Decided(id) => {
            let part = part_with(&session.loaded.tally, session.loaded.objects(), id, commit)?;
            (OriginState::Decided, Some(part.unwrap_or(id)))
        }
        Arrival::OlderThan(id) => (OriginState::OlderThanDecisions, Some(id)),
        Arrival::Unexplained(id) => (OriginState::Unexplained, Some(id)),
    })
}

fn defects_of(records: &[ChangeRecord]) -> Vec<KnownDefect> {
    records
        .iter()
        .flat_map(|it| it.known_defects.clone())
        .collect()
}

/// Returns the defects that are now at these lines of a file, and those about the file as a whole.
fn defects_at(
    session: &Session,
    value: Oid,
    path: &str,
    lines: Option<LineRange>,
    defects: Vec<KnownDefect>,
) -> Result<Vec<KnownDefect>> {
    if defects.is_empty() {
        return Ok(defects);
    }
    let here = session.repo.lines_here(value, path)?.unwrap_or_default();
    let is_asked = |line| {
        lines.is_none_or(|LineRange { first, last }| {
            (first..=last)
                .filter_map(|it| here.in_commit(it))
                .find(|it| *it >= line)
                == Some(line)
        })
    };
    let mut found = Vec::new();
    for mut defect in defects {
        defect.now = defect.line_in(session.loaded.objects(), value, path)?;
        let is_shown = match defect.now {
            LineNow::Present { line } => is_asked(line),
            LineNow::Changed => lines.is_none() && defect.finding.file == path,
            LineNow::Unknown => true,
        };
        if is_shown {
            found.push(defect);
        }
    }
    Ok(found)
}

/// Corrects the origins that a forge has merged, since no chain of decisions leads to them. Returns
/// their merges and gaps.
fn trace_merges(periods: &Periods<'_>, origins: &mut [Origin]) -> Result<Vec<ForgeOrigin>> {
    let mut details = Vec::new();
    for origin in origins {
        let Some(commit) = origin.commit else {
            continue;
        };
        let is_in_ref = origin.state != OriginState::NotInRef;
        let found = if is_in_ref {
            periods.origin_of(commit)?
        } else {
            periods.origin_of_head(commit)
        };
        let Some(found) = found else {
            continue;
        };
        origin.state = match found.merge {
            Some(_) => OriginState::Decided,
            None => OriginState::NotDecided,
        };
        let merge = found.merge.as_ref();
        origin.decision = merge.map(|it| it.follow_up.unwrap_or(it.proposal));
        details.push(found);
    }
    Ok(details)
}

/// Adds the merge of a clearance to its explanation, or a note that it backs none.
fn add_merge(
    session: &Session,
    id: EntryId,
    mut answer: Answer<WhyView>,
) -> Result<Answer<WhyWithRecords>> {
    let tally = &session.loaded.tally;
    let mut forge = Vec::new();
    if let Some(period) = tally.period_of(id)
        && tally.is_decided(id)
    {
        let value = session.forge_value(&period.name)?.value;
        forge.extend(Periods::of(session, &period.name, value)?.origin_of_clearance(id));
        if forge.is_empty() {
            let request = RequestFact::of(tally, id);
            let of = request.map_or(String::new(), |it| {
                format!(" of pull request #{}", it.number)
            });
            let text = format!("This clearance{of} backs no commit of {}.", period.name);
            answer.notes.push(Note::ToDo(text));
        }
    }
    let mut records = Vec::new();
    if let Some(change) = tally.ref_change(id) {
        let recorder = Search::new(session, &change.name, present_value(session, &change.name)?);
        records = recorder.records(&forge, &answer.view.decisions.shown)?;
        if records.is_empty() {
            records.extend(recorder.of_proposal(id)?);
        }
    }
    let freshness = Freshness::of_gaps(session, None, &[])?;
    let known_defects = defects_of(&records);
    Ok(answer.map(|why| WhyWithRecords {
        why,
        forge,
        records,
        known_defects,
        freshness,
    }))
}

/// Suggests another protected branch if this one lacks what was asked about.
fn suggest_other_branch(
    session: &Session,
    request: &Why,
    view: &WhyView,
) -> Result<Option<NextStep>> {
    let is_missing = |origin: &&Origin| origin.state == OriginState::NotInRef;
    let Some(missing) = view.origins.shown.iter().find(is_missing) else {
        return Ok(None);
    };
    if !session.protects_several_branches()? {
        return Ok(None);
    }
    let mut name = "BRANCH".to_owned();
    if let Some(commit) = missing.commit {
        for (branch, value) in session.protected_branches()? {
            if session.loaded.objects().is_ancestor(commit, value)? {
                name = branch.as_str().to_owned();
                break;
            }
        }
    }
    let asked = request.asked.clone();
    Ok(Some(NextStep::WhyOnRef { asked, name }))
}

/// Builds the response, with the decisions behind the origins.
fn explain(
    session: &Session,
    (name, value): (RefName, Oid),
    path: Option<String>,
    origins: Vec<Origin>,
) -> Result<Answer<WhyView>> {
    let decided = origins
        .iter()
        .filter(|origin| origin.state == OriginState::Decided);
    let ids: BTreeSet<_> = decided.filter_map(|origin| origin.decision).collect();
    let decisions: Vec<_> = ids
        .iter()
        .filter_map(|id| dossier(&session.loaded.tally, session.loaded.objects(), *id))
        .collect();
    let is_decided = origins
        .iter()
        .all(|origin| origin.state == OriginState::Decided);
    let next = match decisions.as_slice() {
        [_, second, ..] => Some(NextStep::Why(session.change_id(second.proposal))),
        _ => None,
    };
    let has_older = origins
        .iter()
        .any(|origin| origin.state == OriginState::OlderThanDecisions);
    let earlier = if has_older {
        session.note_on_earlier_ledger()?
    } else {
        None
    };
    let view = WhyView {
        name: Some(name),
        value: Some(value),
        path,
        origins: Bounded::first(origins, usize::MAX),
        decisions: Bounded::first(decisions, usize::MAX),
    };
    let answer = if is_decided {
        Answer::yes(view).next(next)
    } else {
        Answer::no(Code::NoDecision, view)
    };
    Ok(answer.notes(session.notes.iter().cloned().chain(earlier)))
}

/// Fills in the title and the author of each origin, and how it came into the ref.
fn trace_origins(
    session: &Session,
    (name, value): (&RefName, Oid),
    origins: &mut [Origin],
    history: RefHistory<'_>,
) -> Result<()> {
    let (tally, objects) = (&session.loaded.tally, session.loaded.objects());
    let commits = origins.iter().filter_map(|origin| origin.commit);
    let arrivals = arrivals(history, commits);
    for origin in origins {
        let Some(commit) = origin.commit else {
            continue;
        };
        let head = objects.commit_head(commit)?;
        (origin.title, origin.author) = (head.title, head.author);
        (origin.state, origin.decision) = match arrivals.found.get(&commit).copied() {
            Some(arrival) => state_after(session, arrival, commit)?,
            // A part of the history is missing, so nothing can be said about the rest.
            None if arrivals.unread.is_some() => {
                let message = format!(
                    "Some commits of the decisions about {name} are not here, so nobody can tell \
                     which one contains {}.",
                    commit.short()
                );
                return Err(Error::new(Code::Incomplete, message).next(NextStep::SyncAndFetch));
            }
            None if objects.is_ancestor(commit, value)? => {
                let state = if arrivals.has_decisions {
                    OriginState::NotDecided
                } else {
                    OriginState::OlderThanDecisions
                };
                (state, None)
            }
            None => match decided_cherry_pick(tally, objects, name, commit) {
                Some((id, pick)) => {
                    origin.cherry_pick = Some(pick);
                    (OriginState::Decided, Some(id))
                }
                None => (OriginState::NotInRef, None),
            },
        };
    }
    Ok(())
}

/// The part of a decided batch that brought a commit. `None` if the decision is not a batch, or if
/// the commit is one of the merges that join the parts.
fn part_with(
    tally: &Tally,
    objects: &Objects,
    decided: EntryId,
    commit: Oid,
) -> Result<Option<EntryId>> {
    let picks = cherry_picks(tally, objects, decided);
    for part in tally.parts(decided) {
        if let Some(pick) = picks.get(part) {
            if pick.commit == commit {
                return Ok(Some(*part));
            }
        } else if let Some(change) = tally.ref_change(*part)
            && let Some(to) = change.to
            && objects.is_ancestor(commit, to)?
        {
            return Ok(Some(*part));
        }
    }
    Ok(None)
}

/// Finds the latest decided cherry-pick of a proposed commit. Returns the renewal or the part of the
/// batch, and the cherry-pick.
fn decided_cherry_pick(
    tally: &Tally,
    objects: &Objects,
    name: &RefName,
    commit: Oid,
) -> Option<(EntryId, Oid)> {
    let decisions = decisions_about(tally, &Subject::Ref(name.clone()));
    for decided in decisions.into_iter().rev() {
        for id in tally.parts_or_itself(decided) {
            let first = tally.first_version(id);
            if tally
                .ref_change(first)
                .is_some_and(|change| change.to == Some(commit))
                && let Some(pick) = cherry_picks(tally, objects, decided).get(&first)
            {
                return Some((id, pick.commit));
            }
        }
    }
    None
}

/// Explains a proposal that was asked about by its id.
fn explain_proposal(session: &Session, id: EntryId) -> Result<Answer<WhyView>> {
    let Some(found) = dossier(&session.loaded.tally, session.loaded.objects(), id) else {
        return Err(Error::internal(format!("Proposal {id} is not known.")));
    };
    let is_decided = found.decision.is_some();
    let view = WhyView {
        name: None,
        value: None,
        path: None,
        origins: Bounded::default(),
        decisions: Bounded::first(vec![found], 1),
    };
    let answer = if is_decided {
        Answer::yes(view)
    } else {
        Answer::no(Code::NoDecision, view).next(NextStep::Status(session.change_id(id)))
    };
    Ok(answer.notes(session.notes.clone()))
}

/// The proposal whose id begins with these digits. `None` if there is none.
///
/// # Errors
/// If several proposals, or a proposal and a commit, begin with them.
fn proposal_with_prefix(session: &Session, typed: &str) -> Result<Option<EntryId>> {
    let id = match session.change(typed) {
        Ok(id) => id,
        Err(error) if error.code == Code::Ambiguous => return Err(error),
        Err(_) => return Ok(None),
    };
    if id.to_string() != typed && session.repo.resolve(typed)?.is_some() {
        let message = format!("Both a proposal and a commit are called {typed}.");
        return Err(Error::new(Code::Ambiguous, message).next(NextStep::MoreDigits));
    }
    Ok(Some(id))
}

fn present_value(session: &Session, name: &RefName) -> Result<Option<Oid>> {
    match session.loaded.tally.period(name) {
        Some(_) => Ok(session.forge_value(name)?.value),
        None => session.ref_value(name.as_str()),
    }
}

fn existing_value(session: &Session, name: &RefName) -> Result<Oid> {
    present_value(session, name)?.ok_or_else(|| {
        let message = format!("{name} is absent, so it has no lines and no commits.");
        Error::new(Code::NotFound, message).next(NextStep::Sync)
    })
}

/// The first protected ref that exists, in the order of the charter, and its value.
fn first_ref(session: &Session) -> Result<(RefName, Oid)> {
    let (_, charter) = session.charter()?;
    // Only a pattern needs a listing of all refs.
    let named: Vec<_> = charter
        .protected()
        .iter()
        .map_while(RefPattern::exact)
        .collect();
    let values = session.ref_values(named.iter().map(|name| name.as_str()))?;
    for name in &named {
        if values.contains_key(name.as_str()) {
            return Ok((name.clone(), existing_value(session, name)?));
        }
    }
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let remote = usual_remote(&session.repo)?;
    let known = known_values(&session.loaded, &kept, remote.as_deref())?;
    let names: BTreeSet<_> = known
        .into_iter()
        .filter(|found| found.value.is_some())
        .map(|found| found.name)
        .collect();
    for pattern in charter.protected() {
        if let Some(name) = names.iter().find(|name| pattern.matches(name.as_str())) {
            return Ok((name.clone(), existing_value(session, name)?));
        }
    }
    let message = "No protected ref exists here, so there are no lines and no commits.";
    Err(Error::new(Code::NotFound, message).next(NextStep::Sync))
}

/// Interprets the request: first as lines of a file, then as a file, then as a commit.
fn parse_query(session: &Session, request: &Why, value: Oid) -> Result<Query> {
    let asked = request.asked.as_str();
    if let Some((path, lines)) = split_lines(asked)? {
        return Ok(Query::File(in_tree(&request.folder, path), Some(lines)));
    }
    let path = in_tree(&request.folder, asked);
    let is_here = !session.repo.is_bare() && session.repo.work_dir().join(&path).is_file();
    if is_here || session.loaded.objects().file_lines(value, &path)? != FileLines::Missing {
        return Ok(Query::File(path, None));
    }
    match session.repo.resolve(asked)? {
        Some(commit) => Ok(Query::Commit(commit)),
        None => {
            let message = format!("No file, commit or proposal here is called {asked:?}.");
            Err(Error::new(Code::NotFound, message))
        }
    }
}

/// Splits `PATH:LINE` or `PATH:LINE,LINE`. `None` if the text has neither form.
fn split_lines(text: &str) -> Result<Option<(&str, LineRange)>> {
    let Some((path, lines)) = text.rsplit_once(':') else {
        return Ok(None);
    };
    if path.is_empty() {
        return Ok(None);
    }
    let (first, last) = lines.split_once(',').unwrap_or((lines, lines));
    let (Ok(first), Ok(last)) = (first.parse::<usize>(), last.parse::<usize>()) else {
        return Ok(None);
    };
    if first == 0 || last < first {
        let message = format!(
            "{lines} is not a range of lines: lines count from 1, and the lower comes first."
        );
        return Err(Error::new(Code::Usage, message).next(NextStep::Do(
            "write it as src/main.rs:12 or src/main.rs:12,20".to_owned(),
        )));
    }
    Ok(Some((path, LineRange { first, last })))
}

/// The path from the top directory of the working tree.
fn in_tree(directory: &str, path: &str) -> String {
    let mut names: Vec<&str> = Vec::new();
    for name in directory.split('/').chain(path.split('/')) {
        match name {
            "" | "." => {}
            ".." => {
                names.pop();
            }
            name => names.push(name),
        }
    }
    names.join("/")
}

/// Finds the commits that lines of a file come from.
///
/// Line numbers are those of the file that is checked out here. Without such a file, and without
/// line numbers, the file of the protected ref is meant.
fn origins_of_lines(
    session: &Session,
    value: Oid,
    path: &str,
    lines: Option<LineRange>,
    history: &mut RefHistory<'_>,
) -> Result<Vec<Origin>> {
    let count = match session.loaded.objects().file_lines(value, path)? {
        FileLines::Lines(count) => count,
        FileLines::NotText => {
            let name = quote::path(path);
            let message = format!("{name} is binary or very large, so it has no lines to explain.");
            let next = "name the commit that changed it last: git log -1 -- PATH";
            return Err(Error::new(Code::NotText, message).next(NextStep::Do(next.to_owned())));
        }
        FileLines::Missing if lines.is_none() => {
            return Ok(vec![Origin::new(None)]);
        }
        FileLines::Missing => 0,
    };
    // Maps a line's number in the commit to the number that was asked about.
    let mut wanted = BTreeMap::new();
    let mut unknown = Vec::new();
    match lines {
        None => wanted.extend((1..=count).map(|line| (line, line))),
        Some(LineRange { first, last }) => {
            let here = match session.repo.lines_here(value, path)? {
                None if last > count => {
                    let name = quote::path(path);
                    let message = format!("{name} has {count} lines in the protected ref.");
                    return Err(Error::new(Code::NotFound, message));
                }
                found => found.unwrap_or_default(),
            };
            // The range can be huge, so the file's length limits the work.
            for line in (first..=last).take(count.saturating_add(SHOWN)) {
                if let Some(number) = here.in_commit(line)
                    && number <= count
                {
                    wanted.insert(number, line);
                } else {
                    unknown.push(line);
                }
            }
        }
    }
    let mut found: Vec<Origin> = Vec::new();
    if let (Some(first), Some(last)) = (wanted.keys().next(), wanted.keys().next_back()) {
        let blame = || session.repo.blame(value, path, *first, *last);
        for line in read_ahead_during(history, blame)? {
            if let Some(asked) = wanted.get(&line.number) {
                add_line(&mut found, path, *asked, line);
            }
        }
    }
    if !unknown.is_empty() {
        let mut origin = Origin::new(None);
        for line in unknown {
            origin.push_line(line);
        }
        found.push(origin);
    }
    Ok(found)
}

/// Runs `git blame`, and reads the history of decisions meanwhile. A slow blame means old lines,
/// and old lines need more of the history.
fn read_ahead_during<T>(history: &mut RefHistory<'_>, blame: impl FnOnce() -> T) -> T {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| history.read_ahead(|| is_done.load(Relaxed)));
        let blamed = blame();
        is_done.store(true, Relaxed);
        // A damaged snapshot unwinds the stack with a value that the caller has to see.
        reader.join().unwrap_or_else(|cause| resume_unwind(cause));
        blamed
    })
}

/// Adds a line to the origin with its commit.
fn add_line(origins: &mut Vec<Origin>, path: &str, asked: usize, line: BlamedLine) {
    let known = origins.iter_mut().find(|o| o.commit == Some(line.commit));
    if let Some(known) = known {
        known.push_line(asked);
        return;
    }
    let mut origin = Origin::new(Some(line.commit));
    origin.push_line(asked);
    if line.path != path {
        origin.moved_from = Some(line.path);
    }
    origin.text = Some(line.text);
    origins.push(origin);
}

impl Origin {
    /// An origin of which nothing else is known yet.
    fn new(commit: Option<Oid>) -> Self {
        Self {
            state: OriginState::NotInRef,
            commit,
            title: String::new(),
            author: String::new(),
            lines: Vec::new(),
            text: None,
            moved_from: None,
            decision: None,
            cherry_pick: None,
        }
    }

    /// Adds a line that comes after those that are there.
    fn push_line(&mut self, line: usize) {
        match self.lines.last_mut() {
            Some(range) if range.last.checked_add(1) == Some(line) => range.last = line,
            _ => self.lines.push(LineRange {
                first: line,
                last: line,
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_split_from_the_path() {
        let split = |text| {
            split_lines(text)
                .unwrap()
                .map(|(path, l)| (path, l.first, l.last))
        };
        assert_eq!(split("src/a.rs:12"), Some(("src/a.rs", 12, 12)));
        assert_eq!(split("a:b:3,5"), Some(("a:b", 3, 5)));
        for text in ["src/a.rs", "a:", ":3", "HEAD:a", "a:3,", "a:-1"] {
            assert_eq!(split(text), None, "{text}");
        }
        for text in ["a:0", "a:5,3"] {
            assert_eq!(split_lines(text).unwrap_err().code, Code::Usage);
        }
    }

    #[test]
    fn a_path_is_read_in_the_directory_of_the_caller() {
        assert_eq!(in_tree("", "./a//b"), "a/b");
        assert_eq!(in_tree("src/cli", "../lib.rs"), "src/lib.rs");
    }
}
