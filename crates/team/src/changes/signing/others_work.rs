//! Proposing approves only the author's own work (`ledger-spec/view.md`, "An author's own approval").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::objects::patch::{FileChange, Span};
use git_quorum_repository::repo::{Ancestry, Objects, if_usable};

use crate::Result;
use crate::changes::discussion::former_members::present_name;
use crate::changes::reading::base::review_base;
use crate::changes::reading::doubted_base::DoubtedBase;
use crate::changes::reading::edit::Edit;
use crate::changes::reading::history::new_commits;
use crate::changes::workspace::withheld::{record_withheld, withheld_because_of};
use crate::session::Session;

/// How many decisions of a branch back its undecided changes are looked for.
const SLOTS_SEARCHED: usize = 256;

/// In how many of each member's last entries stacked proposals are looked for.
const ENTRIES_SEARCHED: u64 = 1024;

/// Decides whether the tool must leave the approval of a member's own proposal to her, and notes that
/// for her tasks.
pub(crate) fn withhold_approval(
    session: &Session,
    member: &MemberName,
    id: EntryId,
) -> Result<bool> {
    let change = session.change_id(id);
    let tally = &session.loaded.tally;
    // An owner who overrides for the author of her clone knows that the work is not her own.
    let is_author = tally
        .proposal(change)
        .is_some_and(|it| it.author == *member);
    if !is_author || tally.opinion(member, change) == Some(Verdict::Approve) {
        return Ok(false);
    }
    let Some(other) = others_work(session, member, change)? else {
        return Ok(false);
    };
    record_withheld(session, change, other);
    Ok(true)
}

/// Tells an author why her change lacks her approval. `None` unless it was withheld.
pub(crate) fn note_on_withheld_approval(session: &Session, change: EntryId) -> Option<String> {
    let other = withheld_because_of(session, change)?;
    Some(format!(
        "Your approval was not signed, because the change has work of {}, which {} proposed and you \
         have not approved. Read it all before you approve or override: git quorum show {}",
        other.short(),
        session.loaded.tally.proposal(other)?.author,
        change.short()
    ))
}

/// Returns an undecided change of another member, or a decision in doubt, from which `id` has work that
/// its author must read.
fn others_work(session: &Session, member: &MemberName, id: EntryId) -> Result<Option<EntryId>> {
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(id) else {
        return Ok(None);
    };
    let view = session.view_without_rivals(id)?;
    if let Some(doubted) = DoubtedBase::of(session, &view)?
        && doubted.is_in_patch
    {
        return Ok(Some(doubted.decision));
    }
    let mut branches = session.protected_branches()?;
    branches.remove(&change.name);
    let mut landed = Vec::from_iter(branches.values().copied());
    // A forced move may have dropped the value that was decided last.
    if let Some(base) = review_base(&view)
        && session.loaded.objects().contains(base)?
    {
        landed.push(base);
    }
    let mut commits = BTreeSet::new();
    // The changes below a stacked one land only by decisions of their own.
    if let Some(lower) = tally.lower_change(id) {
        for commit in session.commits_of(lower)? {
            if session.loaded.objects().contains(commit)? {
                landed.push(commit);
            }
        }
    }
    // A squash hides the commits that it was made of.
    for tip in session.commits_of(id)? {
        if !commits.contains(&tip) {
            commits.extend(session.repo.commits_between(&landed, tip)?);
        }
    }

    let names = branches.keys().chain([&change.name]);
    let changes = changes_to_compare(tally, names, &commits);
    let is_hers = |it: &Proposal| present_name(tally, &it.author) == Some(member);
    let is_vouched_for = |it: &Proposal| {
        tally.was_decided(it.id) || tally.opinion(member, it.id) == Some(Verdict::Approve)
    };
    let mut others = Vec::from_iter(changes.values());
    others.retain(|it| !is_hers(it) && !is_vouched_for(it));
    if others.is_empty() {
        return Ok(None);
    }
    let mut work = Work::of(session, &commits)?;
    for other in others {
        let mut unread = work.shared_with(other.id)?;
        for known in changes.values() {
            if unread.is_empty() {
                break;
            }
            if is_vouched_for(known) || (is_hers(known) && knows(tally, other, known)) {
                unread = &unread - &work.shared_with(known.id)?;
            }
        }
        if !unread.is_empty() {
            return Ok(Some(other.id));
        }
    }
    Ok(None)
}

/// Returns the first versions of the recent changes of these refs, of all unsettled changes, and of
/// those that propose one of the commits.
fn changes_to_compare<'a, 'b>(
    tally: &'a Tally,
    names: impl Iterator<Item = &'b RefName>,
    commits: &BTreeSet<Oid>,
) -> BTreeMap<EntryId, &'a Proposal> {
    let mut found = Vec::from_iter(tally.unsettled());
    for name in names {
        let subject = Subject::Ref(name.clone());
        let decisions = tally.decisions_back(&subject).into_iter().flatten();
        let slots = decisions.take(SLOTS_SEARCHED).map(|it| it.slot.clone());
        for slot in slots.chain(tally.next_slot(&subject)) {
            found.extend(tally.rivals(&slot));
        }
    }
    let dag = tally.dag();
    if dag.version(tally.charter_in_force()).has_stacks {
        // A stacked proposal is in no slot of its ref, and a withdrawal settles it.
        for member in dag.authors() {
            let recent = dag.next_seq(member).saturating_sub(ENTRIES_SEARCHED);
            found.extend(
                tally
                    .proposals_by(member, recent)
                    .filter(|it| it.is_stacked()),
            );
        }
    }
    found.extend(commits.iter().flat_map(|it| tally.proposals_of(Some(*it))));
    found
        .into_iter()
        .filter_map(|it| tally.proposal(tally.first_version(it.id)))
        .filter(|it| tally.parts(it.id).is_empty())
        .map(|it| (it.id, it))
        .collect()
}

/// Returns whether the entry of `later` builds on that of `earlier`. No author can fake that order.
fn knows(tally: &Tally, later: &Proposal, earlier: &Proposal) -> bool {
    tally.dag().reaches(earlier.place.entry, later.place.entry)
}

/// Something by which a commit, or a copy of it, is recognised.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Trace {
    Commit(Oid),
    /// What a commit does to the lines of one file. A rebase, a cherry-pick and an amendment keep that,
    /// and the `author` header with its date.
    Lines {
        origin: Origin,
        edit: Edit,
    },
    /// The same for a file without lines that could be compared.
    Contents {
        origin: Origin,
        sides: [Option<(u32, Oid)>; 2],
    },
}

/// Tells an edit from an equal one that was made independently. Agents often share a name and an
/// address, and can commit in the same second, so the `author` header alone does not.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Origin {
    /// An amendment may change the message, and keeps the path.
    File { author: String, path: Vec<u8> },
    /// A rebase may follow a renamed file, and keeps the message.
    Message { author: String, message: Digest },
}

/// The commits that a proposal would let in.
struct Work<'a> {
    session: &'a Session,
    by_author: BTreeMap<String, Vec<Heading>>,
    traces: BTreeMap<Oid, Option<BTreeSet<Trace>>>,
}

impl<'a> Work<'a> {
    fn of(session: &'a Session, commits: &BTreeSet<Oid>) -> Result<Self> {
        let mut by_author = BTreeMap::<_, Vec<_>>::new();
        for &commit in commits {
            if let Some(heading) = Heading::of(session.loaded.objects(), commit)? {
                let author = heading.author.clone();
                by_author.entry(author).or_default().push(heading);
            }
        }
        Ok(Self {
            session,
            by_author,
            traces: BTreeMap::new(),
        })
    }

    /// Returns what another change has in common with this work. Compares files only for commits with
    /// the same `author` header, which unrelated changes do not have.
    fn shared_with(&mut self, id: EntryId) -> Result<BTreeSet<Trace>> {
        let objects = self.session.loaded.objects();
        let mut shared = BTreeSet::new();
        for commit in commits_in(self.session, id)? {
            if let Some(heading) = Heading::of(objects, commit)?
                && let Some(own_commits) = self.by_author.get(&heading.author)
            {
                let theirs = traces_of(objects, &heading);
                for own in own_commits {
                    let traces = self.traces.entry(own.commit);
                    let ours = traces.or_insert_with(|| traces_of(objects, own));
                    match (&theirs, &*ours) {
                        (Some(theirs), Some(ours)) => {
                            shared.extend(theirs.intersection(ours).cloned());
                        }
                        // What cannot be compared may be a copy.
                        _ => shared.extend([Trace::Commit(commit)]),
                    }
                }
            }
        }
        Ok(shared)
    }
}

/// Returns the commits that a change brings in. Servers drop those of changes that have ended, and an
/// author cannot have built on commits that her clone lacks.
fn commits_in(session: &Session, id: EntryId) -> Result<BTreeSet<Oid>> {
    let objects = session.loaded.objects();
    let Some((from, Some(to))) = session
        .loaded
        .tally
        .ref_change(id)
        .map(|it| (it.from, it.to))
    else {
        return Ok(BTreeSet::new());
    };
    let Some(last) = if_usable(objects.peel(to))? else {
        return Ok(BTreeSet::new());
    };
    // Its author chooses `from`. She could name no commit, or hide even the last one behind it.
    let mut found = None;
    if from.is_some() {
        found = if_usable(Ancestry::new(objects).latest_new(last, from, usize::MAX))?;
    }
    let commits = match found {
        Some((commits, _)) => commits,
        None => new_commits(
            session,
            Span {
                from: None,
                to: Some(last),
            },
        )?,
    };
    Ok(commits.into_iter().chain([last]).collect())
}

/// What a commit says about itself.
struct Heading {
    commit: Oid,
    /// The `author` header.
    author: String,
    message: Digest,
}

impl Heading {
    /// Returns `None` if this clone has no such commit.
    fn of(objects: &Objects, commit: Oid) -> Result<Option<Self>> {
        let text = if_usable(CommitText::as_stored(objects, commit))?;
        Ok(text.map(|text| Self {
            commit,
            author: text.header("author").unwrap_or_default().to_owned(),
            message: Digest::of(text.message.as_bytes()),
        }))
    }
}

/// Returns `None` if the files of the commit cannot be compared.
fn traces_of(objects: &Objects, heading: &Heading) -> Option<BTreeSet<Trace>> {
    // Another member's commit must not fail the command. The caller withholds the approval instead.
    let mut traces = traces_of_files(objects, heading).ok()?;
    traces.insert(Trace::Commit(heading.commit));
    Some(traces)
}

fn traces_of_files(objects: &Objects, heading: &Heading) -> Result<BTreeSet<Trace>> {
    let Heading {
        commit,
        ref author,
        message,
    } = *heading;
    let mut traces = BTreeSet::new();
    let [parent] = *objects.parents(commit)? else {
        return Ok(traces);
    };
    for file in objects.changed_files(Some(parent), Some(commit))? {
        let file = FileChange::from(file);
        let edit = Edit::of(objects, &file)?;
        let origins = [
            Origin::File {
                author: author.to_owned(),
                path: file.path.clone(),
            },
            Origin::Message {
                author: author.to_owned(),
                message,
            },
        ];
        for origin in origins {
            traces.insert(if edit.is_empty() {
                let sides = file.contents();
                Trace::Contents { origin, sides }
            } else {
                let edit = edit.clone();
                Trace::Lines { origin, edit }
            });
        }
    }
    Ok(traces)
}
