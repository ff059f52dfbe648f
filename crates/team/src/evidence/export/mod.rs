//! A directory with the evidence of a ledger, for somebody who does not have git-quorum.

mod new_directory;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::{LoadError, Loaded, Trust, load, portable_refs};
use schemars::JsonSchema;
use serde::Serialize;

use super::certificate::certificate_text;
use super::examination::AuditVerdict;
use super::findings::kind::{FindingKind, Severity};
use super::json::conclusions::FindingView;
use super::json::violations::violations;
use super::merges::report::ForgeReport;
use super::register::model::{CharterPeriod, Question, Register};
use super::register::{Audited, report_of};
use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::session::refresh::Refresh;
use crate::session::{Session, check_whole, succession_of};
use crate::{Context, Note};
use new_directory::{FileDigest, NewDirectory};

const README: &str = include_str!("README.txt");
const VERIFY: &str = include_str!("verify.sh");

/// Where to write the evidence, and in which form people read it.
pub struct Export<'a> {
    /// The directory. It must not exist yet, or be empty.
    pub directory: &'a Path,
    /// Whether to export what this clone has, without a fetch.
    pub is_offline: bool,
    /// Makes the files for people from the report on all decisions, and from the charters.
    pub documents: fn(&Audited, &[CharterRecord]) -> Result<Vec<Document>>,
}

/// A charter that was in force.
#[derive(Debug, Clone, Serialize)]
pub struct CharterRecord {
    /// When it was in force, and what it changed.
    #[serde(flatten)]
    pub period: CharterPeriod,
    /// The SHA-256 of the charter. Certificates name the charter by it.
    pub digest: Digest,
    /// The charter as the ledger holds it, with the keys of its members.
    pub text: Charter,
}

/// A file for people.
pub struct Document {
    /// The name of the file. Slashes separate directories.
    pub name: String,
    /// The content.
    pub text: String,
}

/// A directory that was written.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Exported {
    /// The directory.
    pub folder: PathBuf,
    /// The ledger.
    pub ledger: EntryId,
    /// The SHA-256 of the manifest, which has the digests of all other files.
    pub manifest: Digest,
    /// How many files the directory has.
    pub files: usize,
    /// How many decisions it shows.
    pub decisions: usize,
    /// How many violations the report names. They are a part of the evidence.
    pub violations: usize,
    /// How many moves without a decision a later decision ratified or undid.
    pub unexplained: usize,
    /// How many changes a holder of `override` overrode. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overridden: Option<usize>,
    /// The findings about commits without a known approval, besides violations. Absent if there are
    /// none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unapproved: Vec<FindingView>,
    /// How many of the violations may only mean that this copy of the ledger is old.
    #[serde(skip)]
    pub not_synced: usize,
}

/// The file that lists the exported refs and the digests of all other files.
#[derive(Serialize)]
struct Manifest<'a> {
    about: &'static str,
    ledger: EntryId,
    refs: &'a BTreeMap<String, Oid>,
    files: &'a BTreeMap<String, FileDigest>,
    /// The findings about commits without a known approval.
    unapproved: &'a [FindingView],
    /// The verdict of the report, with all findings that are no notes. Certificates alone do not show
    /// most of them, so `verify.sh` repeats them.
    verdict: AuditVerdict,
    findings: Vec<FindingView>,
}

/// Fetches, and writes everything that this clone knows of its ledger to a new directory. Checks
/// every signature anew. The same clone gives the same bytes.
///
/// A certificate has a signature for each key. No key occurs twice in a charter, because
/// [`Charter`] cannot hold such a list.
pub fn export(repo: Repo, context: &Context, request: &Export<'_>) -> Result<Answer<Exported>> {
    check_whole(&repo)?;
    let mut folder = NewDirectory::begin(request.directory)?;
    let fetched = Refresh::before_evidence(&repo, context, request.is_offline)?;
    let session = Session::open_afresh(repo, context, None)?;
    let audited = report_of(&session)?;
    let register = &audited.register;
    let mut refs = refs_of(&session, register)?;
    add_forge_refs(&session, &audited.forge, &mut refs)?;
    add_earlier_ledgers(&session, &mut refs)?;
    for document in (request.documents)(&audited, &charters_of(&session, register)?)? {
        folder.write(&document.name, document.text.as_bytes())?;
    }
    for row in &register.decisions {
        // The certificate of a batch is also that of its parts.
        if row.batch().is_some() {
            continue;
        }
        let id = row.facts.proposal;
        let certificate = certificate_text(&session.loaded.tally, id).ok_or_else(missing)?;
        folder.write(&format!("certificates/{id}.json"), certificate.as_bytes())?;
    }
    folder.write_with("ledger.bundle", |path| {
        Ok(session.repo.write_history_bundle(&refs, path)?)
    })?;
    folder.write("README.txt", README.as_bytes())?;
    folder.write("verify.sh", VERIFY.as_bytes())?;
    let examination = &audited.examination;
    let unapproved = Vec::from_iter(examination.unapproved().map(FindingView::of));
    let contents = Manifest {
        about: "git-quorum evidence v1",
        ledger: session.ledger(),
        refs: &refs,
        files: folder.files(),
        unapproved: &unapproved,
        verdict: examination.verdict(),
        findings: examination
            .findings
            .iter()
            .filter(|it| it.severity != Severity::Note)
            .map(FindingView::of)
            .collect(),
    };
    let mut manifest = serde_json::to_string_pretty(&contents)
        .map_err(|error| Error::internal(error.to_string()))?;
    manifest.push('\n');
    folder.write("manifest.json", manifest.as_bytes())?;
    let rows = register.decisions.iter();
    let overridden = rows
        .filter(|row| row.exceptions.contains(&Question::Overridden))
        .count();
    let exported = Exported {
        overridden: (overridden > 0).then_some(overridden),
        folder: request.directory.to_owned(),
        ledger: session.ledger(),
        manifest: Digest::of(manifest.as_bytes()),
        files: folder.files().len(),
        decisions: register.decisions.len(),
        violations: violations(examination).len(),
        unexplained: examination.settled_moves().len(),
        unapproved,
        not_synced: examination
            .failures()
            .filter(|(it, _)| it.kind == FindingKind::NotSynced)
            .count(),
    };
    folder.finish()?;
    let next = Hint::command(format!(
        "sh {} {}",
        shell_path(&exported.folder.join("verify.sh")),
        exported.ledger
    ));
    let mut notes = session.notes;
    if !fetched.has_fetched
        && let Some(age) = examination.freshness.age()
    {
        notes.push(Note::ToDo(format!(
            "{age} The export lacks whatever the remote has received since the last sync. To \
             include that, export to a new directory without --offline."
        )));
    }
    Ok(Answer::yes(exported)
        .next(next)
        .notes(notes)
        .notes(fetched.notes))
}

/// Returns the refs of the bundle: those that carry the ledger, and the protected refs as the
/// remote showed them last, or as they are here without a remote.
fn refs_of(session: &Session, register: &Register) -> Result<BTreeMap<String, Oid>> {
    let values = session.protected_values()?.into_iter();
    let mut refs = portable_refs(&session.loaded);
    refs.extend(values.map(|(name, value)| (name.to_string(), value)));
    // No protected ref leads to the commit behind a cherry-pick, and `verify` compares the two.
    let loaded = &session.loaded;
    for row in register
        .decisions
        .iter()
        .filter(|row| row.facts.cherry_pick.is_some())
    {
        let first = loaded.tally.first_version(row.facts.proposal);
        if let Some(commit) = loaded.tally.ref_change(first).and_then(|change| change.to)
            && loaded.objects().contains(commit)?
        {
            refs.insert(loaded.refs.proposal(first), commit);
        }
    }
    Ok(refs)
}

/// Adds what a walk needs: the forge's values, and the cleared commits.
fn add_forge_refs(
    session: &Session,
    forge: &ForgeReport,
    refs: &mut BTreeMap<String, Oid>,
) -> Result<()> {
    if forge.forge_branches.is_empty() {
        return Ok(());
    }
    for branch in forge.forge_branches.iter().filter(|it| !it.has_ended) {
        refs.remove(branch.name.as_str());
        refs.extend(branch.value.map(|value| (branch.name.to_string(), value)));
    }
    add_cleared_commits(&session.loaded, refs)
}

/// The report lists their changes too.
fn add_earlier_ledgers(session: &Session, refs: &mut BTreeMap<String, Oid>) -> Result<()> {
    let mut earlier = succession_of(&session.loaded)?;
    while let Some(succession) = earlier {
        let old = match load(&session.repo, succession.ledger, Trust::Nothing) {
            // The report says that the earlier ledger is missing.
            Err(LoadError::NoLedger) => break,
            old => old?,
        };
        refs.extend(portable_refs(&old));
        add_cleared_commits(&old, refs)?;
        earlier = succession_of(&old)?;
    }
    Ok(())
}

/// After a squash or a rebase, no branch leads to a cleared commit.
fn add_cleared_commits(loaded: &Loaded, refs: &mut BTreeMap<String, Oid>) -> Result<()> {
    let tally = &loaded.tally;
    for proposal in tally.proposals() {
        if proposal.is_for_forge()
            && tally.is_decided(proposal.id)
            && let Some(commit) = tally.ref_change(proposal.id).and_then(|change| change.to)
            && loaded.objects().contains(commit)?
        {
            refs.insert(loaded.refs.proposal(proposal.id), commit);
        }
    }
    Ok(())
}

fn charters_of(session: &Session, register: &Register) -> Result<Vec<CharterRecord>> {
    let dag = session.loaded.tally.dag();
    let mut records = Vec::new();
    for period in &register.charters {
        let node = dag.charter(period.charter).ok_or_else(missing)?;
        records.push(CharterRecord {
            period: period.clone(),
            digest: node.digest,
            text: node.charter.clone(),
        });
    }
    Ok(records)
}

fn missing() -> Error {
    Error::internal("The entries of a decision are not here.")
}
