//! An owner accepts gaps of a forge branch (`ledger-spec/pull-requests.md`, section 8).

use git_quorum_audit::walk::Walk;
use git_quorum_core::charter::{PathPattern, RefName};
use git_quorum_core::consensus::Period;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Acknowledge, ForgeStatement, Statement};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{self, shell_word};
use git_quorum_repository::repo::objects::patch::Span;
use git_quorum_repository::wording::with_commas;
use schemars::JsonSchema;
use serde::Serialize;

use super::merges::branch::{standing_rules, walk_afresh};
use super::merges::commits::{AcceptedRange, GapView, view_gaps};
use crate::changes::reading::change_view::{Extent, ReviewMaterial};
use crate::changes::reading::move_view::move_view;
use crate::changes::reviewing::overruling::check_may_override;
use crate::session::Session;
use crate::session::ref_choice::choose_ref;
use crate::session::writer::Writer;
use crate::{Answer, Bounded, Code, Error, Note, Result, SHOWN, WriteOptions, hints};

/// How many acknowledgements share an entry. Each one repeats the reason, which can be long.
const PER_ENTRY: usize = 8;

/// What an owner accepts.
#[derive(Debug, Clone)]
pub enum Scope {
    /// These commits, and ranges in the form `FROM..TO`.
    Commits(Vec<String>),
    /// All gaps that are open now.
    OpenGaps,
    /// All gaps that change only these paths, after a commit or after the present value.
    StandingRule {
        paths: Vec<PathPattern>,
        since: Option<String>,
    },
    /// No further gaps under the standing rules with exactly these paths.
    EndOfRule(Vec<PathPattern>),
    /// The whole history up to the present value. A named commit must be that value.
    StartingPoint(Option<String>),
}

/// A request to acknowledge gaps.
#[derive(Debug, Clone)]
pub struct AcknowledgeGaps {
    /// The branch. `None` means the only forge branch.
    pub name: Option<String>,
    pub scope: Scope,
}

/// What an owner has accepted, or would accept.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Acknowledged {
    /// The branch.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The acknowledgements. Empty if there is nothing to accept.
    pub ranges: Vec<AcceptedRange>,
    /// The latest of the open gaps that they cover, oldest first.
    pub gaps: Bounded<GapView>,
    /// The signed values that the branch has lost, and that a starting point excuses.
    pub lost: Bounded<Oid>,
    /// How many gaps stay open.
    pub still_open: usize,
    /// Whether the branch still counts as rewritten.
    pub still_rewritten: bool,
    /// The entries that were signed. Empty if no reason was given.
    pub entries: Vec<EntryId>,
    /// What `show` would print for a proposal of each range that has an end. Absent once a reason is
    /// given.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub views: Vec<ReviewMaterial>,
}

/// The statements for a request, and their effect.
struct Plan {
    statements: Vec<Acknowledge>,
    view: Acknowledged,
    note: Option<Note>,
}

/// Fetches, and shows what an owner would accept. Needs no key. The result is negative if there is
/// something to sign.
pub fn preview(
    mut session: Session,
    options: &WriteOptions,
    request: &AcknowledgeGaps,
    extent: Extent,
) -> Result<Answer<Acknowledged>> {
    let remote = session.exchange_remote(options)?;
    if let Some(remote) = &remote {
        session.fetch(remote)?;
    }
    let Plan { mut view, note, .. } = plan(&session, remote.as_deref(), request)?;
    for range in view.ranges.iter().filter(|it| it.paths.is_empty()) {
        let span = Span {
            // A starting point is compared with a value that the branch has lost.
            from: range.from.or(view.lost.shown.last().copied()),
            to: range.to,
        };
        view.views
            .push(move_view(&session, &view.name, span, extent));
    }
    let answer = if view.ranges.is_empty() {
        let next = after_signing(&view);
        Answer::yes(view).next(next)
    } else {
        let next = format!(
            "if you accept that, sign it with your reason: git quorum acknowledge {} --ref {} -m REASON",
            arguments(&request.scope, &view.ranges),
            shell_word(view.name.short())
        );
        Answer::no(Code::NotConfirmed, view).next(Hint::words(next))
    };
    Ok(answer.notes(session.notes).notes(note))
}

/// Signs the acknowledgements, and pushes. The same request again adds nothing.
pub fn acknowledge(
    writer: &mut Writer,
    request: &AcknowledgeGaps,
    reason: &str,
) -> Result<Answer<Acknowledged>> {
    check_may_override(writer)?;
    // Opening the writer has fetched the ledger, so the branch is fetched after every known tip.
    let remote = writer.remote_in_use();
    let Plan {
        statements,
        mut view,
        note,
    } = plan(writer.session(), remote, request)?;
    let reason = writer.masked(reason.to_owned());
    for part in statements.chunks(PER_ENTRY) {
        let with_reason = part.iter().map(|statement| {
            Statement::Forge(ForgeStatement::Acknowledge(Acknowledge {
                text: reason.clone(),
                ..statement.clone()
            }))
        });
        view.entries
            .extend(writer.append(with_reason.collect(), None)?);
    }
    writer.finish(&[])?;
    let next = after_signing(&view);
    let notes = writer.session().notes.clone();
    Ok(Answer::yes(view).next(next).notes(notes).notes(note))
}

fn after_signing(view: &Acknowledged) -> Option<Hint> {
    if view.still_open == 0 && !view.still_rewritten {
        return None;
    }
    let advice = "the branch does not pass yet; to see why: git quorum audit";
    Some(Hint::words(advice))
}

/// Returns the arguments that sign exactly what was shown, whatever reaches the branch meanwhile.
fn arguments(scope: &Scope, ranges: &[AcceptedRange]) -> String {
    let mut words = Vec::new();
    for range in ranges {
        let paths = range.paths.iter();
        let paths: String = paths
            .map(|it| format!(" --path {}", shell_word(it)))
            .collect();
        words.push(match (scope, range.from, range.to) {
            (Scope::EndOfRule(_), ..) => return format!("--end{paths}"),
            (_, Some(from), Some(to)) => format!("{from}..{to}"),
            (_, Some(from), None) => format!("--since {from}{paths}"),
            (_, None, Some(to)) => format!("--starting-point {to}"),
            (_, None, None) => continue,
        });
    }
    words.join(" ")
}

fn plan(session: &Session, remote: Option<&str>, request: &AcknowledgeGaps) -> Result<Plan> {
    let period = choose_period(session, request.name.as_deref())?;
    let is_starting_point = matches!(request.scope, Scope::StartingPoint(_));
    if is_starting_point && remote.is_none() && session.repo.has_remotes()? {
        let message = "A starting point must name the forge's present value, so it needs a fetch.";
        let next = "run the command without --local";
        return Err(Error::new(Code::Usage, message).hint(next));
    }
    let fetched = session.fetch_forge_branch(&period.name, remote)?;
    let mut value = fetched.found.value;
    if value.is_none() && !is_starting_point {
        // The branch may have been renamed. `verify` then reports the gaps of its last known value.
        value = session.forge_value(&period.name)?.value;
    }
    let walk = walk_afresh(session, &period, value)?;
    let planner = Planner {
        session,
        walk: &walk,
    };
    let statements = planner.statements(&request.scope)?;
    let covered = walk.open_gaps_covered_by(session.loaded.objects(), &statements)?;
    let still_open = walk.counts().open_gaps - covered.len();
    let Bounded { shown, more } = Bounded::last(covered, SHOWN);
    let mut lost = Vec::new();
    if is_starting_point && let Some(rewrite) = walk.rewrite() {
        lost.extend(rewrite.lost_tips.iter().map(|tip| tip.commit));
        lost.dedup();
    }
    let view = Acknowledged {
        name: period.name.clone(),
        ranges: statements.iter().map(AcceptedRange::of).collect(),
        gaps: Bounded {
            shown: view_gaps(session, &walk, &shown)?,
            more,
        },
        lost: Bounded::first(lost, SHOWN),
        still_open,
        still_rewritten: walk.rewrite().is_some() && !is_starting_point,
        entries: Vec::new(),
        views: Vec::new(),
    };
    Ok(Plan {
        statements,
        view,
        note: fetched.note,
    })
}

fn choose_period(session: &Session, asked: Option<&str>) -> Result<Period> {
    let tally = &session.loaded.tally;
    let mut periods = tally.periods();
    if asked.is_some() {
        let name = choose_ref(session, asked)?;
        periods.retain(|period| period.name == name);
    }
    if periods.len() > 1 {
        let names = with_commas(periods.iter().map(|period| period.name.short()));
        let message = format!("The forge merges several branches: {names}.");
        let next = "name one of them with --ref BRANCH";
        return Err(Error::new(Code::WhichRef, message).hint(next));
    }
    periods.pop().ok_or_else(|| {
        let message = "Only a branch in pull-request mode has gaps, standing rules and starting \
                       points. In direct mode, a decision ratifies or undoes a move, and \
                       `git quorum acknowledge --all` shows one before the first decision.";
        Error::new(Code::NotFound, message).hint(hints::verify())
    })
}

/// Turns a scope into statements without a reason.
struct Planner<'a> {
    session: &'a Session,
    walk: &'a Walk,
}

impl Planner<'_> {
    /// Leaves out statements that would change nothing.
    fn statements(&self, scope: &Scope) -> Result<Vec<Acknowledge>> {
        let mut statements = Vec::new();
        match scope {
            Scope::Commits(typed) => {
                for text in typed {
                    let range = self.typed_range(text)?;
                    if self.covers_open_gap(&range)? && !statements.contains(&range) {
                        statements.push(range);
                    }
                }
            }
            // One range over all gaps would also accept a merge between them that a late veto
            // turns into a gap.
            Scope::OpenGaps => {
                let open = self.walk.commits().filter(|it| it.is_open_gap());
                let positions: Vec<_> = open.map(|gap| gap.position).collect();
                for run in positions.chunk_by(|one, next| one + 1 == *next) {
                    if let (Some(first), Some(last)) = (run.first(), run.last()) {
                        statements.push(self.range(first - 1, *last)?);
                    }
                }
            }
            Scope::StandingRule { paths, since } => {
                let from = match since {
                    Some(text) => self.commit_at(self.position_of(text)?)?,
                    None => self.value()?,
                };
                let rule = self.statement(Some(from), None, paths);
                if self.rules_with(paths).is_empty() || self.covers_open_gap(&rule)? {
                    statements.push(rule);
                }
            }
            Scope::EndOfRule(paths) => {
                for from in self.rules_with(paths) {
                    statements.push(self.statement(Some(from), Some(self.value()?), paths));
                }
                if statements.is_empty() {
                    let paths = quote::line(&with_commas(paths));
                    let message = format!("No standing rule has exactly the paths {paths}.");
                    let next = "to list the rules: git quorum audit".to_owned();
                    return Err(Error::new(Code::NotFound, message).hint(next));
                }
            }
            Scope::StartingPoint(named) => {
                statements.extend(self.starting_point(named.as_deref())?)
            }
        }
        Ok(statements)
    }

    /// Returns `None` if the branch passes already.
    fn starting_point(&self, named: Option<&str>) -> Result<Option<Acknowledge>> {
        let value = self.value()?;
        if let Some(text) = named
            && self.resolve(text)? != value
        {
            let message = format!(
                "A starting point must be the present value of the branch, which is {}. An earlier \
                 one would let a later force-push go unnoticed. Nothing was signed.",
                value.short()
            );
            let next = "look again: git quorum acknowledge --starting-point".to_owned();
            return Err(Error::new(Code::RefMoved, message).hint(next));
        }
        if self.walk.passes() {
            return Ok(None);
        }
        if self.walk.rewrite().is_none() {
            let message = "The branch is not rewritten, so it needs no starting point.";
            let next = "accept its gaps instead: git quorum acknowledge --all".to_owned();
            return Err(Error::new(Code::Usage, message).hint(next));
        }
        Ok(Some(self.statement(None, Some(value), &[])))
    }

    fn typed_range(&self, text: &str) -> Result<Acknowledge> {
        let (before, last) = match text.split_once("..") {
            Some((from, to)) => (self.position_of(from)?, self.position_of(to)?),
            None => {
                let position = self.position_of(text)?;
                (position.saturating_sub(1), position)
            }
        };
        if before >= last {
            let message = format!("{text:?} names no commit after the start of the branch.");
            let next = "write a range as OLDER..NEWER, which leaves out OLDER".to_owned();
            return Err(Error::new(Code::Usage, message).hint(next));
        }
        self.range(before, last)
    }

    fn range(&self, before: usize, last: usize) -> Result<Acknowledge> {
        let from = self.commit_at(before)?;
        Ok(self.statement(Some(from), Some(self.commit_at(last)?), &[]))
    }

    fn statement(&self, from: Option<Oid>, to: Option<Oid>, paths: &[PathPattern]) -> Acknowledge {
        Acknowledge {
            from,
            paths: paths.to_vec(),
            name: self.walk.period().name.clone(),
            text: String::new(),
            to,
        }
    }

    /// Returns the `from` of each standing rule with these paths, once.
    fn rules_with(&self, paths: &[PathPattern]) -> Vec<Oid> {
        let mut rules = standing_rules(&self.session.loaded.tally, self.walk.period());
        rules.retain(|rule| rule.statement.paths == paths);
        let mut starts: Vec<_> = rules.iter().filter_map(|it| it.statement.from).collect();
        starts.sort();
        starts.dedup();
        starts
    }

    fn covers_open_gap(&self, statement: &Acknowledge) -> Result<bool> {
        let objects = self.session.loaded.objects();
        let statements = std::slice::from_ref(statement);
        Ok(!self
            .walk
            .open_gaps_covered_by(objects, statements)?
            .is_empty())
    }

    fn resolve(&self, text: &str) -> Result<Oid> {
        self.session.repo.resolve(text)?.ok_or_else(|| {
            let message = format!("{text:?} does not name a commit here.");
            Error::new(Code::NotFound, message)
        })
    }

    fn position_of(&self, text: &str) -> Result<usize> {
        self.walk.position(self.resolve(text)?).ok_or_else(|| {
            let message = format!(
                "{text:?} is not among the first parents of {} since its start, so it is no gap.",
                self.walk.period().name
            );
            let next = "to list the gaps: git quorum acknowledge --all".to_owned();
            Error::new(Code::NotFound, message).hint(next)
        })
    }

    fn commit_at(&self, position: usize) -> Result<Oid> {
        self.walk.commit_at(position).ok_or_else(|| {
            let message = "The branch has lost its start, so no range can begin there.";
            let next = "accept the new history: git quorum acknowledge --starting-point";
            Error::new(Code::NotFound, message).hint(next)
        })
    }

    fn value(&self) -> Result<Oid> {
        self.walk.value().ok_or_else(|| {
            let message = format!("{} does not exist on the forge.", self.walk.period().name);
            let next = "create the branch there again";
            Error::new(Code::NotFound, message).hint(next)
        })
    }
}
