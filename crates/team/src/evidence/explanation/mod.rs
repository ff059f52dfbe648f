//! Why a protected ref has a line or a commit: its status in the ref's account, and its change.

mod history;
mod lines;
pub mod model;
mod moves;
mod query;
mod trace;

use std::collections::BTreeSet;

use git_quorum_audit::account::{CommitStatus, Row};
use git_quorum_audit::{RefHistory, known_values};
use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Ancestry;

use super::books::{fetched_value, open_books};
use super::doubted::Doubted;
use super::earlier::Predecessor;
use super::facts::proposal_facts;
use super::freshness::Freshness;
use super::merges::commits::RequestFact;
use super::merges::origins::Periods;
use super::records::defects::KnownDefect;
use super::records::earlier_verdicts::Judge;
use super::records::other_people::mark_keys_of_successors;
use super::records::record::{ChangeRecord, ChangeState};
use super::records::recorder::Recorder;
use super::records::search::Search;
use crate::changes::workspace::lookup::proposal_by_id;
use crate::session::ref_choice::choose_audited_ref;
use crate::session::{Session, check_whole, usual_remote};
use crate::{Answer, Code, Error, Note, Result, SHOWN, hints};
use lines::Lines;
use model::{Explanation, PathKind, Remark, Source, Why};
use query::{Query, parse_query};
use trace::Tracer;

const EXAMINE_DOUBT: &str = "to examine that decision: git quorum verify --backed";

/// Explains lines of a file, a commit, a tag or a proposal. The result is negative if a part of it
/// is not approved.
pub(crate) fn explain(session: &Session, request: &Why) -> Result<Answer<Explanation>> {
    check_whole(&session.repo)?;
    let mut answer = match proposal_with_prefix(session, &request.asked)? {
        Some(id) => explain_proposal(session, id)?,
        None => explain_in_ref(session, request)?,
    };
    answer.view.design = answer
        .view
        .decisions
        .first()
        .and_then(|it| session.design_before(it.proposal));
    answer.notes.splice(..0, session.notes.clone());
    Ok(answer)
}

fn explain_in_ref(session: &Session, request: &Why) -> Result<Answer<Explanation>> {
    let (name, value) = asked_ref(session, request)?;
    let mut tracer = Tracer::new(session, &name, value)?;
    let mut notes = Vec::new();
    let query = parse_query(session, request, value)
        .map_err(|error| or_other_branch(session, request, error))?;
    let found = match query {
        Query::Commit(commit) => explain_commit(&mut tracer, commit)?,
        Query::Tag(tag, value) => {
            let mut found = explain_tag(&mut tracer, &tag, value)?;
            found.local_tag = differing_local_tag(session, &tag, value)?;
            found
        }
        Query::Path(path, kind, commit) => {
            let mut source = tracer.source_of(commit)?;
            source.remarks.push(Remark::Path(kind));
            if kind == PathKind::Deleted {
                source
                    .remarks
                    .extend(history::remark_on_path(&tracer, &source, &path)?);
            }
            Explanation {
                path: Some(path),
                ..with_records(&tracer, vec![source])?
            }
        }
        Query::File(path, ranges) => {
            let lines = Lines::new(session, value, &path, &ranges)
                .map_err(|error| or_other_branch(session, request, error))?;
            let found = explain_lines(&mut tracer, &lines)?;
            for (commit, earlier) in lines
                .ignored_commits(&found.sources)
                .into_iter()
                .flatten()
                .take(SHOWN)
            {
                notes.push(Note::ToDo(format!(
                    "blame.ignoreRevsFile lists commit {}, which made the last change. For the \
                     earlier origin, run: git quorum why {earlier} --ref {}",
                    commit.short(),
                    quote::shell_word(name.as_str())
                )));
            }
            found
        }
    };
    let is_unknown =
        |it: &Source| it.status() == Some(CommitStatus::Unknown) && it.doubt().is_none();
    if found.sources.iter().any(is_unknown) {
        notes.extend(session.note_on_earlier_ledger()?);
    }
    let is_approved = found
        .sources
        .iter()
        .all(|it| it.status() == Some(CommitStatus::Approved));
    if let Some(commit) = found.local_tag {
        let next = format!("ask about the commit of your tag: git quorum why {commit}");
        return Ok(Answer::no(Code::NoDecision, found)
            .next(Hint::words(next))
            .notes(notes));
    }
    let mut next = suggest_other_branch(session, request, &found)?;
    if is_approved {
        let mut own = found
            .decisions
            .iter()
            .filter(|it| session.loaded.tally.proposal(it.proposal).is_some());
        next = own
            .nth(1)
            .map(|it| hints::why(session.change_id(it.proposal)));
    } else if found.sources.iter().any(|it| it.doubt().is_some()) {
        next = Some(Hint::words(EXAMINE_DOUBT));
    } else if next.is_none() && found.forge.iter().any(|it| it.gap.is_some()) {
        next = Some(Hint::words("to examine the gaps: git quorum audit"));
    }
    let answer = if is_approved {
        Answer::yes(found)
    } else {
        Answer::no(Code::NoDecision, found)
    };
    Ok(answer.next(next).notes(notes))
}

/// Adds to an error that what was not found may be on another protected branch.
fn or_other_branch(session: &Session, request: &Why, error: Error) -> Error {
    // A hint that cannot be made must not hide the error.
    if error.code != Code::NotFound || !session.protects_several_branches().unwrap_or(false) {
        return error;
    }
    error.hint(ask_on_ref(&request.asked, "BRANCH"))
}

fn explain_commit(tracer: &mut Tracer<'_>, commit: Oid) -> Result<Explanation> {
    let mut source = tracer.source_of(commit)?;
    source
        .remarks
        .extend(history::remark_on_commit(tracer, &source)?);
    with_records(tracer, vec![source])
}

/// An old tag has no decision of its own, so it stands for its commit on the `branch`.
fn explain_tag(branch: &mut Tracer<'_>, tag: &RefName, value: Oid) -> Result<Explanation> {
    let session = branch.session;
    if session.loaded.objects().names_blob_or_tree(value) {
        let message = format!("{tag} names a file or a directory, so it has no commit to explain.");
        let hint = Hint::after("to check that it has not moved", "git quorum verify");
        return Err(Error::new(Code::NotFound, message).hint(hint));
    }
    let commit = session.loaded.objects().peel(value)?;
    let mut tracer = Tracer::new(session, tag, value)?;
    let Some(cause) = tracer.cause_of_tag()? else {
        return explain_commit(branch, commit);
    };
    let mut source = Source {
        row: Some(Row::new(commit, cause)),
        ..Source::of(Some(commit))
    };
    source.remarks.push(Remark::Tagged {
        status: branch.source_of(commit)?.status(),
        branch: branch.name.clone(),
    });
    with_records(&tracer, vec![source])
}

/// Returns the commit that Git would check out for a tag here, unless it is that of `value`.
fn differing_local_tag(session: &Session, tag: &RefName, value: Oid) -> Result<Option<Oid>> {
    let Some(local) = session.repo.read(tag.as_str())? else {
        return Ok(None);
    };
    let objects = session.loaded.objects();
    let commit = objects.peel(local)?;
    Ok((commit != objects.peel(value)?).then_some(commit))
}

fn explain_lines(tracer: &mut Tracer<'_>, lines: &Lines<'_>) -> Result<Explanation> {
    let session = tracer.session;
    let mut history = RefHistory::new(&session.loaded.tally, session.loaded.objects(), tracer.name);
    let blamed = lines.blame(&mut history)?;
    let commits = blamed
        .iter()
        .flat_map(|(line, origin)| [line.commit, origin.commit]);
    let mut causes = tracer.causes(commits.collect(), history.into_ancestry())?;
    let changed = Vec::from_iter(blamed.iter().map(|(line, _)| line));
    let returned = moves::returned_lines(tracer, lines.path, &changed, &causes)?;
    let mut sources = lines.sources(blamed, &returned)?;
    let without_lines = sources.iter().filter(|it| it.lines.is_empty());
    let commits = without_lines.filter_map(|it| it.commit).collect();
    causes.extend(tracer.causes(commits, Ancestry::new(session.loaded.objects()))?);
    for source in &mut sources {
        if source.is_return {
            let writers = source.earlier.keys().copied();
            source.remarks.extend(writers.map(Remark::BroughtBack));
            continue;
        }
        source.row = source
            .commit
            .and_then(|it| Some(Row::new(it, causes.get(&it)?.clone())));
        for (commit, path) in &source.earlier {
            let status = causes
                .get(commit)
                .map_or(CommitStatus::Unknown, |it| it.status);
            source.remarks.push(Remark::Moved {
                path: path.clone(),
                commit: *commit,
                status,
            });
        }
    }
    // An ordinary rename says nothing about single lines.
    sources.retain(|it| {
        lines.is_whole_file
            || !it.lines.is_empty()
            || it.status().is_some_and(CommitStatus::needs_attention)
    });
    let mut found = with_records(tracer, sources)?;
    let earlier = found
        .sources
        .iter()
        .flat_map(|it| it.moved_from.iter().chain(it.earlier.values()));
    let paths = earlier.map(String::as_str).chain([lines.path]).collect();
    let defects = Search::new(session, tracer.name, Some(tracer.value)).defects_in(
        &paths,
        &tracer.periods,
        &found.records,
    )?;
    found.known_defects = lines.defects_among(defects)?;
    found.path = Some(lines.path.to_owned());
    found.differs_here = lines.differs_here()?;
    Ok(found)
}

/// Adds to traced commits what the ledger says about them and their changes.
fn with_records(tracer: &Tracer<'_>, mut sources: Vec<Source>) -> Result<Explanation> {
    let Tracer {
        session,
        name,
        value,
        ..
    } = *tracer;
    let objects = session.loaded.objects();
    tracer.attach_facts(&mut sources)?;
    let mut forge = Vec::new();
    for source in &mut sources {
        if let Some(commit) = source.commit {
            source.head = objects.commit_head(commit)?;
            forge.extend(tracer.forge.iter().find(|it| it.commit == commit).cloned());
        }
    }
    let search = Search::new(session, name, Some(value));
    let mut records = search.records(&forge, &[])?;
    let mut decisions = Vec::new();
    let is_in_ref = sources
        .iter()
        .all(|it| !it.is_outside && it.cherry_pick.is_none());
    for id in BTreeSet::from_iter(sources.iter().filter_map(Source::change)) {
        let Some(tally) = tracer.ledger_with(id).map(|it| &it.loaded.tally) else {
            continue;
        };
        decisions.extend(proposal_facts(tally, objects, id));
        if !is_in_ref {
            records.extend(search.of_proposal(id)?);
        } else if !tally.is_for_forge(id) {
            records.push(
                Recorder::new(tally, objects, name, Some(value))
                    .of_proposal(id, ChangeState::Landed)?,
            );
        }
    }
    mark_keys(session, &mut records)?;
    for ledger in tracer.ledgers() {
        Judge::new(&ledger.loaded.tally, objects).add_all(&mut records);
    }
    Ok(Explanation {
        name: Some(name.clone()),
        value: Some(value),
        known_defects: defects_of(&records),
        freshness: Freshness::of_gaps(session, Some(value), &records)?,
        sources,
        decisions,
        forge,
        records,
        ..Explanation::default()
    })
}

/// Explains a proposal that was asked about by its id. A batch stands for its parts.
fn explain_proposal(session: &Session, id: EntryId) -> Result<Answer<Explanation>> {
    let tally = &session.loaded.tally;
    let Some(facts) = proposal_facts(tally, session.loaded.objects(), id) else {
        return Err(Error::internal(format!("Proposal {id} is not known.")));
    };
    let is_decided = facts.decision.is_some();
    let mut found = Explanation {
        decisions: vec![facts],
        freshness: Freshness::of_gaps(session, None, &[])?,
        ..Explanation::default()
    };
    let mut note = None;
    if is_decided && let Some(period) = tally.period_of(id) {
        let value = session.forge_value(&period.name)?.value;
        found
            .forge
            .extend(Periods::of(session, &period.name, value)?.origin_of_clearance(id));
        if found.forge.is_empty() {
            let of = RequestFact::of(tally, id).map_or(String::new(), |it| {
                format!(" of pull request #{}", it.number)
            });
            note = Some(Note::ToDo(format!(
                "This clearance{of} backs no commit of {}.",
                period.name
            )));
        }
    }
    if let Some(change) = tally.ref_change(id) {
        let value = present_value(session, &change.name)?;
        let search = Search::new(session, &change.name, value);
        found.records = search.records(&found.forge, &[])?;
        if found.records.is_empty() {
            for part in tally.parts_or_itself(id) {
                found.records.extend(search.of_proposal(part)?);
            }
        }
        let mut doubted = Doubted::default();
        doubted.examine(session, id, value);
        doubted.mark_records(&mut found.records);
    }
    mark_keys(session, &mut found.records)?;
    Judge::new(tally, session.loaded.objects()).add_all(&mut found.records);
    found.known_defects = defects_of(&found.records);
    if found.records.iter().any(|it| it.doubt.is_some()) {
        return Ok(Answer::no(Code::NoDecision, found).next(Hint::words(EXAMINE_DOUBT)));
    }
    if is_decided {
        return Ok(Answer::yes(found).notes(note));
    }
    Ok(Answer::no(Code::NoDecision, found).next(hints::status(session.change_id(id))))
}

/// Marks the approvers as the audit does. Reads the earlier ledgers only if there are people to mark.
fn mark_keys(session: &Session, records: &mut [ChangeRecord]) -> Result<()> {
    if records.iter().any(|it| !it.other_people.is_empty()) {
        let predecessors = Predecessor::all(session)?;
        let earlier = predecessors.iter().rev().map(|it| &it.session);
        let ledgers = Vec::from_iter(earlier.chain([session]).map(|it| &it.loaded.tally));
        mark_keys_of_successors(records, &ledgers);
    }
    Ok(())
}

fn defects_of(records: &[ChangeRecord]) -> Vec<KnownDefect> {
    records
        .iter()
        .flat_map(|it| it.known_defects.clone())
        .collect()
}

/// Suggests another protected branch if this one lacks what was asked about.
fn suggest_other_branch(
    session: &Session,
    request: &Why,
    found: &Explanation,
) -> Result<Option<Hint>> {
    let Some(missing) = found.sources.iter().find(|it| it.row.is_none()) else {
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
    Ok(Some(ask_on_ref(&asked, &name)))
}

/// The proposal whose id begins with these digits. `None` if there is none.
///
/// # Errors
/// If several proposals, or a proposal and a commit, begin with them.
fn proposal_with_prefix(session: &Session, typed: &str) -> Result<Option<EntryId>> {
    let id = match proposal_by_id(session, typed) {
        Ok(id) => session.latest_version(id),
        Err(error) if error.code == Code::Ambiguous => return Err(error),
        Err(_) => return Ok(None),
    };
    if id.to_string() != typed && session.repo.resolve(typed)?.is_some() {
        let message = format!("Both a proposal and a commit are called {typed}.");
        return Err(Error::new(Code::Ambiguous, message).hint(hints::more_digits()));
    }
    Ok(Some(id))
}

/// Returns the ref that the caller names or works on, or else the first one, with its value.
fn asked_ref(session: &Session, request: &Why) -> Result<(RefName, Oid)> {
    let asked = match &request.name {
        Some(asked) => asked.clone(),
        None => match session.branch_of("HEAD")? {
            Some(own) if session.is_shared(&own)? => own,
            _ => return first_ref(session),
        },
    };
    let name = choose_audited_ref(session, &asked)?;
    let value = existing_value(session, &name)?;
    Ok((name, value))
}

fn present_value(session: &Session, name: &RefName) -> Result<Option<Oid>> {
    match session.loaded.tally.period(name) {
        Some(_) => Ok(session.forge_value(name)?.value),
        None if session.charter()?.1.protects(name) => session.ref_value(name.as_str()),
        None => match fetched_value(session, name)? {
            None => Ok(open_books(session, &[], session.protected_values()?)?.value(name)),
            present => Ok(present),
        },
    }
}

fn existing_value(session: &Session, name: &RefName) -> Result<Oid> {
    present_value(session, name)?.ok_or_else(|| {
        let message = format!("{name} is absent, so it has no lines and no commits.");
        Error::new(Code::NotFound, message).hint(hints::sync())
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
    Err(Error::new(Code::NotFound, message).hint(hints::sync()))
}

fn ask_on_ref(asked: &str, name: &str) -> Hint {
    Hint::after(
        "for another protected branch",
        format!(
            "git quorum why {} --ref {}",
            shell_word(asked),
            shell_word(name)
        ),
    )
}
