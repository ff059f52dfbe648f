//! The text of `why`: the answer in one sentence, and below it who approved and who rejected.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::account::{CommitStatus, Way};
use git_quorum_audit::walk::CommitResult;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{TRUSTED_PATHS, counted, with_and};
use git_quorum_team::evidence::explanation::model::{Explanation, Source};
use git_quorum_team::evidence::merges::origins::ForgeOrigin;
use git_quorum_team::evidence::records::{ChangeRecord, ChangeState, CheckOutcome, DoubtKind};
use git_quorum_team::evidence::wording::phrases;
use git_quorum_team::evidence::wording::rows::remarks_on_source;
use git_quorum_team::{Bounded, SHOWN, Session};

use crate::cli::report::parts::verdict::omissions;
use crate::cli::report::terminal::indented;
use crate::cli::style::{Role, Text};
use crate::cli::texts::{decision_record, defects, merges, records};

/// How many ranges of lines a sentence names.
const RANGES_NAMED: usize = 8;

pub(crate) struct Story<'a> {
    pub session: &'a Session,
    pub found: &'a Explanation,
    /// Whether to add every commit, review and vote.
    pub all: bool,
}

/// Commits that came in together.
struct Group<'a> {
    status: Option<CommitStatus>,
    doubt: Option<DoubtKind>,
    record: Option<&'a ChangeRecord>,
    origins: Vec<&'a Source>,
}

impl<'a> Story<'a> {
    pub(crate) fn text(&self) -> Text {
        let Explanation {
            decisions,
            records,
            known_defects,
            freshness,
            ..
        } = self.found;
        let groups = self.groups();
        let mut lines = Vec::new();
        match groups.len() {
            0 => lines.extend(records.iter().map(|it| self.proposal(it))),
            1 => {}
            _ => lines.push(self.summary(&groups)),
        }
        let Bounded { shown, more } =
            Bounded::first(groups, if self.all { usize::MAX } else { SHOWN });
        lines.extend(shown.iter().map(|it| self.group(it)));
        lines.extend(Text::left_out(more, "more, which --all lists"));
        lines.extend(
            defects::lines(known_defects)
                .iter()
                .map(|it| Text::of(Role::Bad, quote::line(it))),
        );
        // A charter or a question has no record.
        if self.all || lines.is_empty() {
            for mut facts in decisions.iter().cloned() {
                facts.proposal = self.session.change_id(facts.proposal);
                lines.push(decision_record::lines(&facts));
            }
        }
        let mut omitted = Vec::new();
        if self.found.differs_here {
            omitted
                .push("the file in your working tree, which DIFFERS from this version".to_owned());
        }
        if let Some(commit) = self.found.local_tag {
            omitted.push(format!(
                "your local tag, which DIFFERS and names commit {}",
                commit.short()
            ));
        }
        lines.extend(
            omissions(omitted, freshness, self.session.pinned).map(|it| Text::of(Role::Faint, it)),
        );
        Text::lines(lines)
    }

    /// Puts whatever lacks an approval first, so that it is never cut.
    fn groups(&self) -> Vec<Group<'a>> {
        let mut groups: Vec<Group<'a>> = Vec::new();
        for origin in &self.found.sources {
            let record = self.found.record_of(origin);
            let commit = record.map(|it| it.commit);
            match groups.iter_mut().find(|it| {
                it.status == origin.status()
                    && it.doubt == origin.doubt()
                    && it.record.map(|it| it.commit) == commit
            }) {
                Some(group) => group.origins.push(origin),
                None => groups.push(Group {
                    status: origin.status(),
                    doubt: origin.doubt(),
                    record,
                    origins: vec![origin],
                }),
            }
        }
        groups.sort_by_key(|it| it.status == Some(CommitStatus::Approved));
        groups
    }

    fn may_be_new(&self, group: &Group<'_>) -> bool {
        group
            .record
            .is_some_and(|it| self.found.freshness.may_lack(it))
    }

    /// Counts the lines by the way in which they came in.
    fn summary(&self, groups: &[Group<'_>]) -> Text {
        let mut counts: BTreeMap<_, usize> = BTreeMap::new();
        for group in groups {
            let source = match group.status {
                _ if self.may_be_new(group) => "that this copy of the ledger does not cover",
                _ if group.doubt == Some(DoubtKind::Mismatch) => {
                    "from a decision that DIFFERS from what was approved"
                }
                _ if group.doubt.is_some() => "from a decision that was NOT COMPARED",
                Some(CommitStatus::Approved) => "from approved changes",
                Some(CommitStatus::BeforeLedger) => "from before any approved change",
                Some(CommitStatus::Bypass) => "WITHOUT APPROVAL",
                Some(CommitStatus::Unprotected) => "from a time without protection",
                Some(CommitStatus::Unknown) => "of unknown origin",
                None => "not landed",
            };
            let ranges = group.origins.iter().flat_map(|it| &it.lines);
            *counts.entry(source).or_default() +=
                ranges.map(|it| it.last - it.first + 1).sum::<usize>();
        }
        let parts = counts.iter().map(|(source, count)| match count {
            0 => format!("a rename, removal or other change {source}"),
            _ => format!("{} {source}", counted(*count, "line")),
        });
        let path = quote::path(self.found.path.as_deref().unwrap_or_default());
        Text::of(Role::Id, path).with(Role::Plain, format!(": {}.", with_and(parts)))
    }

    fn group(&self, group: &Group<'_>) -> Text {
        let (role, sentence) = self.answer(group);
        let mut details = Vec::new();
        if let Some(record) = group.record
            && !self.may_be_new(group)
            && group.origins.iter().any(|it| it.is_covered_by_approvals())
        {
            details = self.details(record);
        }
        let is_summed_up =
            group.status == Some(CommitStatus::BeforeLedger) && group.origins.len() > 1;
        if self.all || !is_summed_up {
            for origin in &group.origins {
                details.extend(self.commit(origin, group));
                details.extend(remarks_on_source(origin, &[]));
            }
        }
        details.extend(
            group
                .record
                .and_then(|it| circumstances(it, &git_authors(it, &group.origins))),
        );
        Text::of(Role::Id, self.subject(group))
            .with(role, format!(" {}.", quote::line(&sentence)))
            .with(Role::Plain, indented(&details, "  "))
    }

    /// Names the lines of a group, or else its commit.
    fn subject(&self, group: &Group<'_>) -> String {
        let Some(path) = &self.found.path else {
            return with_and(
                group
                    .origins
                    .iter()
                    .filter_map(|it| it.commit)
                    .map(|it| format!("Commit {}", it.short())),
            );
        };
        let mut ranges = Vec::from_iter(group.origins.iter().flat_map(|it| &it.lines));
        if ranges.is_empty() {
            return match group.status {
                Some(_) => format!("A change of {}", quote::path(path)),
                None => quote::path(path),
            };
        }
        ranges.sort_by_key(|it| it.first);
        let numbers = ranges
            .chunk_by(|a, b| a.last + 1 == b.first)
            .filter_map(|run| {
                let first = run.first()?.first;
                let last = run.last()?.last;
                Some(if first == last {
                    first.to_string()
                } else {
                    format!("{first}-{last}")
                })
            });
        let limit = if self.all { ranges.len() } else { RANGES_NAMED };
        format!("{}:{}", quote::path(path), quote::first_few(numbers, limit))
    }

    fn answer(&self, group: &Group<'_>) -> (Role, String) {
        let name = self.found.name.as_ref().map_or("", |it| it.short());
        let change = group
            .record
            .map_or(String::new(), |it| format!(" with {}", change(it)));
        let is_outside = group.origins.iter().any(|it| it.is_outside)
            || group
                .record
                .is_some_and(|it| matches!(it.state, ChangeState::Decided | ChangeState::Missing));
        if let Some(doubt) = group.doubt {
            return (
                Role::Bad,
                format!("comes from a decision for {name} that {}", doubt.words()),
            );
        }
        match group.status {
            _ if self.may_be_new(group) => (
                Role::Pending,
                "is not covered by this copy of the ledger, which may be old".to_owned(),
            ),
            Some(CommitStatus::Approved) if is_outside => (
                Role::Pending,
                format!("was approved{change}, but {name} does not have it"),
            ),
            Some(CommitStatus::Approved) => (Role::Plain, format!("came in{change}")),
            Some(CommitStatus::BeforeLedger) => {
                let commits = match group.origins.len() {
                    1 => String::new(),
                    count => format!(" ({count} commits)"),
                };
                (
                    Role::Plain,
                    format!("was in {name} before this ledger approved any change there{commits}"),
                )
            }
            Some(CommitStatus::Bypass) => (
                Role::Bad,
                format!("came into {name} WITHOUT APPROVAL{change}"),
            ),
            Some(CommitStatus::Unprotected) => (
                Role::Bad,
                format!("came in WITHOUT APPROVAL while {name} was not protected"),
            ),
            Some(CommitStatus::Unknown) => (
                Role::Pending,
                format!("is in {name}, but the evidence of how it came in is missing"),
            ),
            None if self.found.freshness.may_be_old => {
                (Role::Pending, format!("was not in {name} at the last sync"))
            }
            None => (Role::Pending, format!("is not in {name}")),
        }
    }

    /// Explains a change that was asked about by its id or its number.
    fn proposal(&self, record: &ChangeRecord) -> Text {
        let outcome = phrases::what_became_of(record);
        Text::of(
            Role::Id,
            record.change_id.map_or(String::new(), |id| id.short()),
        )
        .with(
            Role::Plain,
            quote::line(&format!(" {outcome}: {}.", change(record))),
        )
        .with(Role::Plain, indented(&self.details(record), "  "))
        .with(
            Role::Plain,
            indented(
                circumstances(record, &records::git_authors(record)).as_slice(),
                "  ",
            ),
        )
    }

    fn details(&self, record: &ChangeRecord) -> Vec<String> {
        let mut lines = Vec::from_iter(approvals(record));
        for check in &record.checks {
            lines.extend(
                check
                    .passed_runs
                    .iter()
                    .map(|runs| format!("runs that passed: {runs}")),
            );
            // The words about a team's check name its skipped jobs already.
            if let (Some(runs), None) = (&check.skipped_runs, &check.ci) {
                lines.push(format!("runs that were skipped: {runs}"));
            }
        }
        lines.extend(records::irregularities(
            record,
            &self.found.known_defects,
            None,
        ));
        lines.extend(record.earlier_verdicts.iter().map(phrases::earlier_verdict));
        lines.extend(records::plain_facts(record));
        let mut forge = Vec::from_iter(
            record
                .merged_by
                .iter()
                .map(|login| format!("merged by {login}")),
        );
        if self.all
            && let Some(merge) = record.merge()
        {
            let is_checked = !record.checks.is_empty()
                && record
                    .checks
                    .iter()
                    .all(|it| matches!(it.outcome, CheckOutcome::Passed));
            forge.push(merges::merge_result(merge, is_checked));
        }
        forge.extend(record.request.as_ref().and_then(|it| it.url.clone()));
        if !forge.is_empty() {
            lines.push(forge.join("; "));
        }
        lines
    }

    /// Scripts read the id after "let in by decision", so it ends its line.
    fn commit(&self, origin: &Source, group: &Group<'_>) -> Option<String> {
        let commit = origin.commit?;
        let mut line = format!("commit {}", commit.short());
        if self.all || group.record.is_none() || origin.status() != Some(CommitStatus::Approved) {
            let title = Untrusted(&origin.head.title).last_field();
            line += &format!(" by {}: {title}", origin.head.author);
        }
        line.extend(
            origin
                .moved_from
                .iter()
                .map(|path| format!(", there in {}", quote::path(path))),
        );
        line.extend(
            origin
                .cherry_pick
                .map(|pick| format!("; cherry-picked as {}", pick.short())),
        );
        let is_intermediate =
            |it: &ForgeOrigin| it.commit == commit && it.result == CommitResult::Intermediate;
        if self.found.forge.iter().any(is_intermediate) {
            line += "; reviewed only as a part of the whole request";
        }
        if let Some(cause) = origin.cause()
            && let Some(id) = cause.decision.map(|id| self.session.change_id(id).short())
        {
            match cause.status {
                CommitStatus::Approved => line += &format!("; let in by decision {id}"),
                CommitStatus::Bypass if cause.way != Way::BesideRequest => {
                    line += &format!("; came in before decision {id}")
                }
                _ => {}
            }
        }
        Some(line)
    }
}

fn change(record: &ChangeRecord) -> String {
    format!(
        "{} on {}, from {}",
        phrases::quoted_title(record),
        phrases::day(&record.time),
        records::author(record)
    )
}

/// Returns `None` for a commit that was never proposed, and if no approval covers what came in.
fn approvals(record: &ChangeRecord) -> Option<String> {
    let quorum = record.quorum?;
    if record.doubt.is_some() {
        return None;
    }
    let names = match records::approvers(record).as_slice() {
        [] => "nobody".to_owned(),
        names => with_and(names),
    };
    let verb = if quorum.needed == 1 { "was" } else { "were" };
    let veto = if quorum.objections && quorum.needed < quorum.voters {
        ", and no open objection"
    } else {
        ""
    };
    let needed = match &record.approval_rule {
        Some(rule) => rule.text.clone(),
        None => format!("{} of {}", quorum.needed, quorum.voters),
    };
    let mut parts = vec![if record.trusted {
        format!("approved by {names} ({TRUSTED_PATHS}, so no person was needed)")
    } else {
        format!("approved by {names} ({needed} {verb} needed{veto})")
    }];
    parts.extend(records::checks(record));
    Some(parts.join("; "))
}

/// Names the authors that the commits of some lines claim, as `git blame` does, but not the proposer.
/// A commit that was asked about and that a tool or a forge has made stands for its change.
fn git_authors(record: &ChangeRecord, origins: &[&Source]) -> Vec<String> {
    let mut names = BTreeSet::new();
    for origin in origins {
        if origin.lines.is_empty() && origin.commit == record.commit {
            names.extend(records::git_authors(record));
        } else {
            names.extend(records::other_author(record, &origin.head.author));
        }
    }
    Vec::from_iter(names)
}

/// Says what the list of approvers leaves open. Returns `None` if there is nothing to add.
fn circumstances(record: &ChangeRecord, git_authors: &[String]) -> Option<String> {
    let mut parts = Vec::new();
    if !git_authors.is_empty() {
        parts.push(format!("Git author: {}", with_and(git_authors)));
    }
    if record.own_approval_counted {
        parts.push("the proposer's own approval counted".to_owned());
    }
    for person in record
        .other_people
        .iter()
        .filter(|it| it.is_vouched_by_author)
    {
        parts.push(format!(
            "only the author vouched for the key of {}",
            person.name
        ));
    }
    for person in record.other_people.iter().filter(|it| it.is_git_author) {
        parts.push(format!("the approver {} is also a Git author", person.name));
    }
    let people = &record.approvers.people;
    let is_by_person = people.iter().any(|it| it.is_author)
        || (!people.is_empty() && !record.further_authors.is_empty());
    if is_by_person && record.decision.is_some() && record.other_people.is_empty() {
        parts.push("no other person approved".to_owned());
    }
    if records::needed_no_tests(record) {
        parts.push("no tests were required".to_owned());
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}
