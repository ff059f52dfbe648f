//! The sentences that count changes. All of them count the same list, so that they add up.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_repository::quote::{Untrusted, first_few};
use git_quorum_repository::wording::{counted, with_or};
use git_quorum_team::evidence::events::{Event, EventKind, ProvenBypass};
use git_quorum_team::evidence::examination::Examination;
use git_quorum_team::evidence::records::record::Tested;
use git_quorum_team::evidence::records::{ChangeRecord, DoubtKind, ExceptionKind, OtherPerson};
use git_quorum_team::evidence::wording::phrases;

use crate::cli::texts::records;

/// How many changes a sentence names. The table has all.
const NAMED: usize = 10;

type IsMarked = fn(&OtherPerson) -> bool;

/// What can weaken the word of a second person.
const MARKS: [(IsMarked, &str); 2] = [
    (
        |it| it.is_vouched_by_author,
        "only the author has vouched for that person's key",
    ),
    (
        |it| it.is_git_author,
        "the commits carry that person's Git name, so she or her agents may have written them",
    ),
];

/// The changes that came in during the period.
pub(crate) struct Census<'a> {
    events: Vec<Event<'a>>,
    /// Whether no other unapproved commit is known.
    is_complete: bool,
}

impl<'a> Census<'a> {
    pub(crate) fn of(examined: &'a Examination) -> Self {
        let mut findings = examined.findings.iter();
        let mut events = examined.events();
        events.retain(|it| it.kind.is_counted());
        Self {
            events,
            is_complete: !findings.any(|it| it.fails() || it.kind.is_about_unapproved_commits()),
        }
    }

    fn total(&self) -> usize {
        self.events.len()
    }

    fn has_records(&self) -> bool {
        self.records().next().is_some()
    }

    fn records(&self) -> impl Iterator<Item = &'a ChangeRecord> {
        self.events.iter().filter_map(Event::record)
    }

    fn those(&self, is_wanted: impl Fn(&ChangeRecord) -> bool) -> Vec<&'a ChangeRecord> {
        self.records().filter(|it| is_wanted(it)).collect()
    }

    fn on(&self, kind: EventKind) -> Vec<&Event<'a>> {
        self.events.iter().filter(|it| it.kind == kind).collect()
    }

    /// Returns words such as "3 of 5 changes".
    fn share(&self, count: usize) -> String {
        match self.total() {
            total if count < total => format!("{count} of {}", counted(total, "change")),
            1 => "the 1 change".to_owned(),
            total => format!("all {total} changes"),
        }
    }

    /// Says how many changes on some refs have their approvals. Has no full stop.
    pub(crate) fn approvals(&self, place: &str) -> String {
        if !self.has_records() {
            return format!("no approved change has landed on {place}");
        }
        let approved = self.on(EventKind::Approved).len();
        // Other unapproved commits are not counted, so these would not be all changes.
        let share = if approved == self.total() && !self.is_complete {
            counted(approved, "change")
        } else {
            self.share(approved)
        };
        let who = if self.records().any(|it| it.approval_rule.is_some()) {
            "the required members"
        } else {
            "a quorum"
        };
        // Without these words, a trusted change would read like a gap.
        let rest = match self.on(EventKind::Trusted).len() {
            0 => String::new(),
            trusted => format!(", and {trusted} needed no approval"),
        };
        format!("{who} approved {share} on {place}{rest}")
    }

    /// Accounts for each change that [`Self::approvals`] does not count.
    pub(crate) fn without_approvals(&self) -> Vec<String> {
        let mut lines = Vec::new();
        let replaced = self.on(EventKind::Overridden);
        if !replaced.is_empty() {
            let records = replaced.iter().filter_map(|it| it.record());
            let acts = records.flat_map(ChangeRecord::stand_ins);
            let by = BTreeSet::from_iter(acts.map(|it| match it.kind {
                ExceptionKind::Override => "an override",
                _ => "a maintainer",
            }));
            lines.push(format!(
                "For {}, {} took the place of the required approvals, which the rules allow.",
                self.share(replaced.len()),
                with_or(by)
            ));
        }
        let trusted = self.on(EventKind::Trusted).len();
        if trusted > 0 {
            let changes = self.share(trusted);
            lines.push(format!("For {changes}, the rules required no approval, because all changed paths are trusted."));
        }
        let mut add = |count: usize, how: &str| {
            if count > 0 {
                let mut line = format!("{} came in {how}.", self.share(count));
                line[..1].make_ascii_uppercase();
                lines.push(line);
            }
        };
        for (kind, doubt) in [
            (EventKind::Mismatch, DoubtKind::Mismatch),
            (EventKind::Unread, DoubtKind::Unread),
        ] {
            let how = format!("by a decision that {}", doubt.words());
            add(self.on(kind).len(), &how);
        }
        add(self.on(EventKind::Gap).len(), "without a clearance");
        let how = "without approval, by a bypass, which the rules forbid";
        add(self.on(EventKind::Bypass).len(), how);
        lines
    }

    /// Says which rule applied to how many changes. Empty if the quorum applied to all.
    pub(crate) fn applied_rules(&self) -> Vec<String> {
        let mut counts: BTreeMap<_, usize> = BTreeMap::new();
        for record in self.those(|record| record.quorum.is_some() && !record.trusted) {
            let rule = record.approval_rule.as_ref();
            *counts.entry(rule.map(|it| it.text.as_str())).or_default() += 1;
        }
        if counts.keys().all(Option::is_none) {
            return Vec::new();
        }
        let lines = counts.into_iter().map(|(rule, count)| {
            let changes = self.share(count);
            let who = rule.unwrap_or("a quorum of the voters");
            format!("For {changes}, the rules required the approval of {who}.")
        });
        lines.collect()
    }

    /// Counts the changes that came in although a member, or a person, had rejected them.
    pub(crate) fn outvoted(&self) -> Option<String> {
        let all = self.those(ChangeRecord::is_outvoted);
        if all.is_empty() {
            return None;
        }
        let who = if all.iter().any(|it| it.approval_rule.is_some()) {
            "the approvals"
        } else {
            "the quorum"
        };
        let changes = self.share(all.len());
        let mut line = format!("For {changes}, {who} outvoted a rejection, which the rules allow.");
        let of_people = all.iter().map(|it| it.outvoted_people.len()).sum();
        if of_people > 0 {
            line += &format!(
                " That includes {} by a person.",
                counted(of_people, "rejection")
            );
        }
        Some(line)
    }

    /// Counts the changes that a person other than their authors approved, and names the others.
    pub(crate) fn other_people(&self) -> Option<String> {
        if !self.has_records() {
            return None;
        }
        let approved = self.those(|it| !it.other_people.is_empty());
        if approved.is_empty() {
            return Some("No change was approved by a person other than its author.".to_owned());
        }
        let share = self.share(approved.len());
        let mut line = format!("A person other than the author approved {share}.");
        let others = self.those(|it| it.other_people.is_empty());
        line.extend(self.name_others(others.into_iter().map(name)));
        for (is_marked, words) in MARKS {
            let marked = approved.iter();
            let count = marked
                .filter(|it| it.other_people.iter().all(is_marked))
                .count();
            if count > 0 {
                line += &format!(" For {count} of those, {words}.");
            }
        }
        Some(line)
    }

    /// Names who approved, each with the number of changes. `None` where a quorum approves, because the
    /// verdict says that.
    pub(crate) fn approvers(&self) -> Option<String> {
        let mut counts: BTreeMap<_, usize> = BTreeMap::new();
        for record in self.those(|record| record.approval_rule.is_some() && record.doubt.is_none())
        {
            for name in records::approvers(record) {
                *counts.entry(name).or_default() += 1;
            }
        }
        let shares = counts
            .iter()
            .map(|(name, count)| format!("{name} for {}", self.share(*count)));
        (!counts.is_empty())
            .then(|| format!("The approval came from {}.", first_few(shares, NAMED)))
    }

    /// Counts the changes that passed their tests, and names the others.
    pub(crate) fn tests(&self) -> Option<String> {
        if !self.has_records() {
            return None;
        }
        let mut others = self.those(|it| it.tested() != Tested::Passed);
        let passed = self.records().count() - others.len();
        if passed == 0 && others.iter().all(|it| it.tested() == Tested::NotRequired) {
            return Some("The rules required no tests for any change.".to_owned());
        }
        others.sort_by_key(|it| it.tested());
        let mut line = format!("The tests passed for {}.", self.share(passed));
        let names = others.into_iter();
        line.extend(
            self.name_others(names.map(|it| format!("{} ({})", name(it), why(it.tested())))),
        );
        Some(line)
    }

    /// Names the bypasses, and then these changes. `None` if there are neither.
    fn name_others(&self, records: impl Iterator<Item = String>) -> Option<String> {
        let bypasses = self.events.iter().filter_map(Event::bypass);
        let mut names = Vec::from_iter(bypasses.map(name_bypass));
        names.extend(records);
        let start = match names.len() {
            0 => return None,
            1 if self.total() == 1 => "That change is".to_owned(),
            count if count == self.total() => "They are".to_owned(),
            1 => "The other one is".to_owned(),
            count => format!("The other {count} are"),
        };
        let end = if names.len() > NAMED {
            " The table has them all."
        } else {
            "."
        };
        let listed = first_few(names.into_iter(), NAMED);
        Some(format!(" {start} {listed}{end}"))
    }
}

fn name(record: &ChangeRecord) -> String {
    let title = phrases::quoted_title(record);
    format!("{} {title}", phrases::commit(record))
}

/// Names a bypass by its last commit, as the table does.
fn name_bypass(bypass: ProvenBypass<'_>) -> String {
    let commit = bypass.commit.short();
    match bypass.head {
        Some(head) => format!("{commit} {} (a bypass)", Untrusted(&head.title).quoted()),
        None => format!("{commit} (a bypass)"),
    }
}

fn why(tested: Tested) -> &'static str {
    match tested {
        Tested::Failed => "failed",
        Tested::Waived => "waived",
        Tested::Unknown => "no run is established",
        Tested::WithoutConsent => "one person had changed the test command",
        Tested::NotRequired => "no tests required",
        Tested::Passed => "passed",
    }
}
