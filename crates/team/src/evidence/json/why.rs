//! Why a protected ref has a line or a commit: the decision that let it in.

use git_quorum_audit::account::CommitStatus;
use git_quorum_core::charter::RefName;
use schemars::JsonSchema;
use serde::Serialize;

use crate::evidence::explanation::explain;
use crate::evidence::explanation::model::{Explanation, LineRange, Source, Why};
use crate::evidence::facts::ProposalFacts;
use git_quorum_core::id::{EntryId, Oid};

use crate::evidence::merges::origins::ForgeOrigin;
use crate::evidence::records::defects::KnownDefect;
use crate::evidence::records::record::ChangeRecord;
use crate::evidence::wording::rows::remarks_on_source;
use crate::questions::design_list::DesignDecisionView;
use crate::session::Session;
use crate::{Answer, Bounded, Result};

/// Where something comes from, and what was decided about it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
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
    pub decisions: Bounded<ProposalFacts>,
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
    /// The status of each listed commit. Absent if the ref has none of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    commits: Vec<AccountRow>,
    /// Whether a whole file was asked about, and has other lines in the working tree. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    differs_here: bool,
    /// The design decisions that were made before the first listed change, and that a quorum has
    /// decided. Those that it cites come last. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    design: Option<Bounded<DesignDecisionView>>,
    /// All that was found, whatever the limit.
    #[serde(skip)]
    pub explanation: Explanation,
}

/// The row of a commit in the account of the ref.
#[derive(Debug, Clone, Serialize, JsonSchema)]
struct AccountRow {
    /// The commit.
    commit: Oid,
    /// Its status, as `audit --commits` has it.
    status: CommitStatus,
    /// The commits that wrote the lines which it has moved or copied.
    earlier: Vec<Oid>,
    /// What stands beside the status, such as a rejection or a sighting.
    remarks: Vec<String>,
}

impl WhyView {
    /// Keeps the first `limit` origins and decisions, and what belongs to them.
    fn of(found: Explanation, limit: usize) -> Self {
        let sources = Bounded::first(Vec::from_iter(&found.sources), limit);
        let decisions = Bounded::first(Vec::from_iter(&found.decisions), limit);
        let mut forge = found.forge.clone();
        let mut records = found.records.clone();
        if sources.more > 0 {
            forge.retain(|merged| {
                sources
                    .shown
                    .iter()
                    .any(|it| it.commit == Some(merged.commit))
            });
            records.retain(|record| {
                forge.iter().any(|it| it.carrier() == record.commit)
                    || decisions
                        .shown
                        .iter()
                        .any(|it| Some(it.proposal) == record.proposal)
            });
        }
        let rows = sources
            .shown
            .iter()
            .filter(|it| !it.is_outside)
            .filter_map(|it| {
                Some(AccountRow {
                    commit: it.commit?,
                    status: it.status()?,
                    earlier: it.earlier.keys().copied().collect(),
                    remarks: remarks_on(&found, it),
                })
            });
        Self {
            commits: rows.collect(),
            name: found.name.clone(),
            value: found.value,
            path: found.path.clone(),
            origins: sources.map(|it| origin(it.clone())),
            decisions: decisions.map(Clone::clone),
            forge,
            records,
            known_defects: found.known_defects.clone(),
            differs_here: found.differs_here,
            design: found.design.clone(),
            explanation: found,
        }
    }
}

/// Returns what stands beside the status of a commit, with the earlier rejections of its change.
fn remarks_on(found: &Explanation, source: &Source) -> Vec<String> {
    let record = found.record_of(source);
    remarks_on_source(source, record.map_or(&[], |it| &it.earlier_verdicts))
}

/// How something came into the protected ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OriginState {
    /// A decision let it in.
    Decided,
    /// The ref had it before the first decision about the ref. Nobody decided about it.
    OlderThanDecisions,
    /// Somebody moved the ref without a decision, or the decision that brought it is not known to
    /// have the approved files.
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

fn origin(source: Source) -> Origin {
    let decision = source.cause().and_then(|it| it.decision);
    let state = match source.status() {
        None => OriginState::NotInRef,
        Some(CommitStatus::Approved) => OriginState::Decided,
        Some(CommitStatus::BeforeLedger) => OriginState::OlderThanDecisions,
        Some(_) if decision.is_none() => OriginState::NotDecided,
        Some(_) if source.doubt().is_some() => OriginState::Unexplained,
        Some(CommitStatus::Unknown) => OriginState::OlderThanDecisions,
        Some(CommitStatus::Bypass | CommitStatus::Unprotected) => OriginState::Unexplained,
    };
    Origin {
        state,
        commit: source.commit,
        title: source.head.title,
        author: source.head.author,
        lines: source.lines,
        text: source.text,
        moved_from: source.moved_from,
        decision,
        cherry_pick: source.cherry_pick,
    }
}

/// Explains lines of a file, a commit or a proposal. The result is negative if a part of it was not
/// decided.
pub fn why(session: &Session, request: &Why) -> Result<Answer<WhyView>> {
    Ok(explain(session, request)?.map(|found| WhyView::of(found, request.limit)))
}
