//! The findings about what refs hold or held without a decision. One event has one finding, however
//! many kinds of evidence show it.

use std::collections::BTreeMap;

use crate::audit::account::{Account, Books, Cause, CommitStatus, Way};
use crate::charter::RefName;
use crate::client::evidence::accounts::{Acceptance, head_of};
use crate::client::evidence::examination::Examination;
use crate::client::evidence::finding::{AuditFinding, FindingKind};
use crate::client::evidence::selection::Selection;
use crate::client::evidence::unexplained::{MoveContent, UnexplainedMove};
use crate::client::evidence::words;
use crate::client::session::Session;
use crate::client::{Bounded, Result};
use crate::consensus::{Slot, Subject};
use crate::id::{EntryId, Oid};
use crate::wording::{counted, with_and};

pub(crate) struct RefFinder<'a> {
    pub selection: &'a Selection<'a>,
    pub books: &'a Books<'a>,
    pub found: &'a Examination,
    pub findings: Vec<AuditFinding>,
}

pub(crate) fn of_move(moved: &UnexplainedMove) -> AuditFinding {
    AuditFinding {
        proposal: Some(moved.before),
        commits: Vec::from_iter(moved.found),
        details: words::content_lines(&moved.content),
        ..AuditFinding::on(FindingKind::Bypass, &moved.name, words::outcome(moved))
    }
}

impl RefFinder<'_> {
    /// Adds the moves that a later decision has accepted or undone.
    pub fn add_moves(&mut self) {
        let tally = &self.selection.session.loaded.tally;
        for moved in &self.found.moves {
            let mut finding = of_move(moved);
            if !moved.is_undone {
                finding
                    .details
                    .extend(Acceptance::in_decision(tally, moved.before).map(|it| it.words()));
            }
            self.findings.push(finding);
        }
    }

    /// Adds the commits of an account that are neither approved nor older than its start.
    pub fn add_commits(&mut self, account: &Account) {
        let name = &account.name;
        let mut groups: BTreeMap<&Cause, Vec<Oid>> = BTreeMap::new();
        for (commit, cause) in &account.commits {
            let is_listed_elsewhere = match &cause.inherited_from {
                Some(other) => self.selection.has_ref(other),
                None => matches!(cause.way, Way::Forge(_) | Way::Decision),
            };
            if cause.status.needs_attention() && !is_listed_elsewhere {
                groups.entry(cause).or_default().push(*commit);
            }
        }
        for (cause, commits) in groups {
            if !self
                .selection
                .has_move(commits.last().copied(), cause.decision)
            {
                continue;
            }
            let is_same = |it: &&mut AuditFinding| {
                it.name.as_ref() == Some(name)
                    && it.proposal == cause.decision
                    && it.commits.first() == commits.first()
                    && it.kind != FindingKind::Missing
            };
            match self.findings.iter_mut().find(is_same) {
                Some(same) => same.commits = commits,
                None => self.findings.push(self.of_commits(name, cause, commits)),
            }
        }
        if let Some(cause) = &account.creation
            && self.selection.has_move(None, cause.decision)
            && !self.is_listed(name, cause.decision)
        {
            let (kind, doubt) = match cause.way {
                Way::ByDate => (FindingKind::BypassByDate, ", by date only"),
                _ => (FindingKind::Bypass, ""),
            };
            let text = format!("{} was created without a decision{doubt}", name.short());
            self.findings.push(AuditFinding {
                proposal: cause.decision,
                commits: Vec::from_iter(account.value),
                ..AuditFinding::on(kind, name, text)
            });
        }
    }

    /// Adds the refs that were asked about, and of which nothing is known. A pattern can cover a
    /// mistyped name.
    pub fn add_unknown_refs(&mut self, accounts: &[Account]) {
        for name in &self.selection.names {
            if !accounts.iter().any(|it| it.name == *name) && !self.is_listed(name, None) {
                let text = format!("neither the ledger nor its repository has {name}");
                self.findings
                    .push(AuditFinding::on(FindingKind::Missing, name, text));
            }
        }
    }

    /// Returns whether the move of a ref before the `next` decision has a finding already.
    fn is_listed(&self, name: &RefName, next: Option<EntryId>) -> bool {
        self.findings.iter().any(|it| {
            it.name.as_ref() == Some(name) && it.proposal == next && it.kind != FindingKind::Missing
        })
    }

    fn of_commits(&self, name: &RefName, cause: &Cause, commits: Vec<Oid>) -> AuditFinding {
        let (kind, what) = match (cause.status, cause.way) {
            (_, Way::Mirror) => (
                FindingKind::ForgePush,
                "that reached the forge without a decision",
            ),
            (_, Way::ByDate) => (
                FindingKind::BypassByDate,
                "dated after its protection began, and before any approved change: a bypass, by date only",
            ),
            (_, Way::AfterUnknownEnd) => (
                FindingKind::Unprotected,
                "from between two protections, and it is not known where the first one ended",
            ),
            (CommitStatus::Unprotected, _) => (
                FindingKind::Unprotected,
                "that came in while it was not protected",
            ),
            (CommitStatus::Bypass, _) => (FindingKind::Bypass, "that came in without approval"),
            _ => (
                FindingKind::Missing,
                "of unknown origin, because commits or entries are missing here",
            ),
        };
        let mut details = self.commit_lines(&commits);
        details.extend(cause.inherited_from.iter().map(words::inherited));
        details.extend(Acceptance::of(self.books, cause).map(|it| it.words()));
        let is_open = cause.status == CommitStatus::Bypass && cause.way == Way::Undecided;
        if is_open {
            details.push(words::OPEN.to_owned());
        }
        if is_open && let [Some(start)] = self.books.starts(name).as_slice() {
            details.push(format!(
                "when its protection began, {} saw it {}",
                start.source,
                position(start.value)
            ));
        }
        let text = format!(
            "{} has {} {what}",
            name.short(),
            counted(commits.len(), "commit")
        );
        AuditFinding {
            proposal: cause.decision,
            commits,
            details,
            ..AuditFinding::on(kind, name, text)
        }
    }

    fn commit_lines(&self, commits: &[Oid]) -> Vec<String> {
        let commits = Bounded::first(commits.to_vec(), words::NAMED)
            .map(|it| head_of(self.books.objects, it));
        words::commit_lines(&MoveContent {
            commits,
            ..MoveContent::default()
        })
    }

    /// Adds the starts on which members differ, and those that refs have left without a new commit.
    pub fn add_starts(&mut self, accounts: &[Account]) {
        for account in accounts {
            let name = &account.name;
            self.findings.extend(self.of_left_start(account));
            for start in self.books.starts(name).into_iter().flatten() {
                for (member, value) in start.others {
                    let text = format!(
                        "the starts of {} differ: {} saw it {}, which counts, and {member} saw it {}",
                        name.short(),
                        start.source,
                        position(start.value),
                        position(value)
                    );
                    self.findings
                        .push(AuditFinding::on(FindingKind::Claim, name, text));
                }
            }
        }
        self.add_unmatched_digests();
    }

    /// Adds the patterns whose old refs no longer match the digests of their start.
    fn add_unmatched_digests(&mut self) {
        let protected = self
            .selection
            .session
            .loaded
            .charter()
            .map_or(&[][..], |it| it.protected());
        for transition in self
            .books
            .ledgers
            .last()
            .iter()
            .flat_map(|it| it.starts.unmatched())
        {
            let mut patterns = transition.patterns();
            patterns.retain(|it| it.exact().is_none() && protected.contains(it));
            if !patterns.is_empty() {
                let text = format!(
                    "some old refs among {} are not what they were when their protection began",
                    with_and(patterns)
                );
                self.findings
                    .push(AuditFinding::new(FindingKind::Missing, text));
            }
        }
    }

    fn of_left_start(&self, account: &Account) -> Option<AuditFinding> {
        let name = &account.name;
        let tally = &self.selection.session.loaded.tally;
        let start = self.books.starts(name).pop()??;
        let slot = Slot {
            subject: Subject::Ref(name.clone()),
            base: tally.ref_progress(name, account.value)?.root,
        };
        let proposal = tally.decided_in(&slot).pop();
        let first = match proposal {
            Some(id) => tally.ref_change(id)?.from,
            None => account.value,
        };
        // The creator of a ledger may have yet to push her branch.
        let is_unpushed = first.is_none()
            && slot.base == self.found.ledger
            && name.as_str().starts_with("refs/heads/");
        if first == start.value
            || is_unpushed
            || first.is_some_and(|it| self.found.freshness.may_precede(name, it))
            || self.is_late_landing(name, start.value, first)
            || self.is_listed(name, proposal)
            || !self.selection.has_move(None, proposal)
        {
            return None;
        }
        let text = format!(
            "{} was {} without a decision; when its protection began, {} saw it {}",
            name.short(),
            position(first),
            start.source,
            position(start.value)
        );
        Some(AuditFinding {
            proposal,
            commits: Vec::from_iter(first),
            ..AuditFinding::on(FindingKind::Bypass, name, text)
        })
    }

    /// Returns whether a move only lands what the earlier ledger had decided before the handover.
    fn is_late_landing(&self, name: &RefName, from: Option<Oid>, to: Option<Oid>) -> bool {
        let handover = self.books.ledgers.last().and_then(|it| it.handover(name));
        let objects = self.books.objects;
        handover.is_some_and(|it| it.value == to)
            && from
                .zip(to)
                .is_none_or(|(from, to)| matches!(objects.is_ancestor(from, to), Ok(true)))
    }

    /// Adds what the members of one ledger saw, and what this clone saw.
    pub fn add_sightings(&mut self, ledger: &Session) -> Result<()> {
        for sighted in ledger.sighted()? {
            let name = &sighted.name;
            let is_in_period = sighted
                .signed
                .values()
                .any(|it| self.selection.has_entry(*it))
                || sighted
                    .seen_here
                    .is_some_and(|it| self.selection.has_time(it));
            if !is_in_period || !self.selection.has_ref(name) {
                continue;
            }

            let values = with_and(
                sighted
                    .values
                    .iter()
                    .take(words::NAMED)
                    .copied()
                    .map(position),
            );
            let text = format!(
                "{} saw {} {values}, which no decision explained at that time",
                with_and(sighted.witnesses()),
                name.short()
            );
            // An annotated tag stands for its commit, and a value that is gone for itself.
            let peeled = |value: &Oid| self.books.objects.peel(*value).unwrap_or(*value);
            let commits = Vec::from_iter(sighted.values.iter().flatten().map(peeled));
            let is_same = |it: &&mut AuditFinding| {
                it.name.as_ref() == Some(name)
                    && matches!(it.kind, FindingKind::Violation | FindingKind::Bypass)
                    && commits.is_empty() == it.commits.is_empty()
                    && commits
                        .iter()
                        .all(|seen| it.commits.iter().any(|own| peeled(own) == *seen))
            };
            match self.findings.iter_mut().find(is_same) {
                Some(_) if sighted.signed.is_empty() => {}
                Some(same) => same.details.push(text),
                None => {
                    let kind = if sighted.is_established {
                        FindingKind::Sighting
                    } else {
                        FindingKind::Claim
                    };
                    let readable = sighted.commits(&ledger.loaded.tally, self.books.objects);
                    let mut details = self.commit_lines(&readable);
                    if !self.found.is_about_named_value() {
                        details.extend(commits.first().map(|it| self.fate_of(name, *it)));
                    }
                    let commits = if readable.is_empty() || !sighted.is_established {
                        commits
                    } else {
                        readable
                    };
                    self.findings.push(AuditFinding {
                        details,
                        commits,
                        ..AuditFinding::on(kind, name, text)
                    });
                }
            }
        }
        Ok(())
    }

    /// Says what has become of a sighted commit. One that cannot be read is not on the ref.
    fn fate_of(&self, name: &RefName, commit: Oid) -> String {
        match self
            .books
            .value(name)
            .map(|value| self.books.objects.is_ancestor(commit, value))
        {
            Some(Ok(true)) => format!(
                "it is still on {}, and any approval came only afterwards",
                name.short()
            ),
            _ => format!("{} no longer has it", name.short()),
        }
    }

    /// Adds what the forge behind a panel has, and the panel has not.
    pub fn add_forge(&mut self) -> Result<()> {
        for ahead in self.selection.session.forge_ahead()? {
            if self.selection.has_ref(&ahead.branch) {
                let content =
                    MoveContent::of(self.books.objects, Some(ahead.landed), Some(ahead.seen));
                let text = format!("{} has commits that nobody has decided", ahead.tracking);
                self.findings.push(AuditFinding {
                    commits: content.commits.shown.iter().map(|it| it.commit).collect(),
                    details: words::commit_lines(&content),
                    ..AuditFinding::on(FindingKind::ForgePush, &ahead.branch, text)
                });
            }
        }
        Ok(())
    }
}

fn position(value: Option<Oid>) -> String {
    value.map_or("absent".to_owned(), |it| format!("at {}", it.short()))
}
