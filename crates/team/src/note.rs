//! What a caller should know beside the result, as data.

use std::collections::BTreeMap;

use git_quorum_core::charter::{Holders, MemberName, RefName};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Reject;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::FileObstacle;
use git_quorum_repository::signer::state::Repair;
use git_quorum_repository::store::{KeptRemote, LaneEvent, RefusedProposal, Resettled, Untracked};
use git_quorum_repository::wording::counted;
use schemars::JsonSchema;
use serde::Serialize;

use crate::bypass::Bypass;
use git_quorum_owners::Remark;

/// Something to know beside the result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Note {
    /// A ref of the ledger in this clone does not lead to an entry of its owner.
    BadLane {
        /// The ref.
        name: String,
        /// What is wrong.
        reject: Reject,
    },
    /// Hooks that were installed here are not those that git runs.
    HooksGone {
        /// Why.
        why: String,
    },
    /// What the owner of a panel does next, in her own clone.
    ForOwner(Hint),
    /// A branch of the clone lacks commits that have landed.
    NotMoved {
        /// Its short name.
        branch: String,
        /// The cause, which may be in Git's words.
        why: String,
        /// Whether another working tree has the branch.
        is_elsewhere: bool,
    },
    /// Like [`Note::NotMoved`], because Git keeps the branch for a working tree that was deleted.
    HeldByRemovedTree(String),
    /// Changes that are built on a landed one still wait for other members. Holds their titles.
    OpenAbove(BTreeMap<EntryId, String>),
    /// A tag names a commit that has landed as another one.
    TagLeft {
        /// Its short name.
        tag: String,
        /// The option of `git tag` that makes its kind: `a`, `s`, or none.
        kind: String,
        /// The commit that has landed.
        landed: Oid,
    },
    /// The forge was seen with commits that have not landed. Holds the remote-tracking branch.
    ForgeAhead(String),
    /// Other git commands show replaced objects in this clone. The result is about the real ones.
    ReplaceRefs,
    /// Other git commands show a grafted history in this clone. The result is about the real one.
    Grafts,
    /// Settings that were made for this command have no effect on it.
    SettingsSetAside {
        /// Their names.
        names: Vec<String>,
    },
    /// No remote is known, so nothing was synced.
    NoRemote,
    /// No remote with a name is chosen, so `git fetch` brings no lanes.
    NoRemoteForLanes,
    /// A proposal or its first version does not match its objects.
    FalseProposal(EntryId),
    /// The charter merges no lines. It could list these patterns.
    NoLines(Vec<String>),
    /// The charter has neither linear history nor objections, lists or override.
    NoPolicy,
    /// These patterns of `lists` are in `lines` now, because lists apply only there.
    ListsInLines(Vec<String>),
    /// The game of review leaves out the objections or the override of the charter.
    GameWithoutPolicy,
    /// A key was given without a member, so nothing is signed.
    KeyWithoutMember,
    /// A remote showed something that its operator or a member should explain.
    Remote {
        /// The remote.
        remote: String,
        /// What it showed.
        event: LaneEvent,
    },
    /// What a former remote showed was forgotten, or belongs to another name now.
    Resettled(Resettled),
    /// This clone keeps what a former remote showed. It does not count any more.
    FormerRemote {
        /// The former remote.
        remote: KeptRemote,
        /// The remote whose next sync clears that away. `None` if there is no remote.
        ask: Option<String>,
    },
    /// This subject has two decisions for one slot.
    AgreementBroken(Subject),
    /// This many decisions have cherry-picks of commits that are not here, and were not compared.
    FirstVersionsMissing(usize),
    /// A protected ref has a value that nobody decided.
    Bypassed(Bypass),
    /// A charter drops or weakens a requirement or check that the member holds.
    RuleWeakened {
        /// The proposal of the charter.
        charter: EntryId,
        /// The name of the requirement or check.
        rule: MemberName,
        /// Whether no rule of this name is left.
        is_dropped: bool,
        /// Whether the charter is decided.
        is_decided: bool,
    },
    /// A charter takes `override` away from the member.
    OverrideTaken {
        /// The proposal of the charter.
        charter: EntryId,
        /// Whether the charter is decided.
        is_decided: bool,
    },
    /// The quorum can remove a new requirement without its holders.
    QuorumCanDrop {
        /// The name of the requirement.
        rule: MemberName,
        /// Who satisfies it.
        by: Holders,
        /// How many more fault domains of holders a requirement for the charter would need.
        domains_lacking: usize,
    },
    /// A remote-tracking ref of git could not be moved.
    NotTracked(Untracked),
    /// The end of the sign state was repaired.
    Repaired(Repair),
    /// The member retracted its approval of a proposal for the second time, or its report that a
    /// check has passed. That is final.
    TakenBackForGood {
        /// The proposal.
        proposal: EntryId,
        /// The check. `None` if it was an approval.
        check: Option<MemberName>,
    },
    /// The member speaks against a proposal that is decided, or that a quorum has prevoted.
    TooLateToStop(EntryId),
    /// The member named an earlier version of a proposal, and judged the latest one.
    Renewed {
        /// The version that was named.
        asked: EntryId,
        /// The latest version.
        renewal: EntryId,
        /// The decision that the latest version builds on.
        onto: EntryId,
    },
    /// Entries that this clone lacked were restored from the sign state.
    Restored,
    /// Votes are due, but this run does not reach the home remote, which gets every vote first.
    VotesWait,
    /// Another machine of the member voted first. The votes of this machine were dropped, and its
    /// judgements were made again if they still count.
    Buried {
        /// How many judgements were made again.
        repeated: usize,
        /// How many judgements no longer count.
        dropped: usize,
    },
    /// The member's key has signed entries, but not on this machine.
    NoSignState(MemberName),
    /// The remote refused entries of other members.
    OthersRefused {
        /// The remote.
        remote: String,
        /// Why, for each ref.
        reasons: BTreeMap<String, String>,
    },
    /// The remote refuses the commit of a proposal of the member.
    ProposalRefused {
        /// The remote.
        remote: String,
        /// The proposal, and the remote's reason.
        refused: RefusedProposal,
        /// Whether the proposal is withdrawn.
        is_withdrawn: bool,
    },
    /// Entries of other members could not be passed on to the remote.
    NotPassedOn {
        /// The remote.
        remote: String,
        /// Why.
        why: String,
    },
    /// A `kept/` ref of the remote cannot move, so first versions keep refs of their own there.
    KeptRefStuck {
        /// The remote.
        remote: String,
        /// The ref.
        name: String,
        /// Why.
        why: String,
    },
    /// The proposed upgrade is one step on the way to the format version with this number.
    UpgradeFollows(u64),
    /// The ledger id was taken from the remote, and nobody vouched for it.
    PinnedOnFirstUse(EntryId),
    /// The ledger id was given by its first digits only.
    PinnedByPrefix(EntryId),
    /// The ledger continues this one, whose decisions the result leaves out.
    Continues(EntryId),
    /// Something that everyone should know about the members and rules of a charter.
    Charter(CharterWarning),
    /// The server has no genesis yet, so its gate protects nothing.
    NothingProtectedYet,
    /// A protected ref does not exist yet, so its name may be wrong.
    ProtectsMissingRef(RefName),
    /// The ledger has no comments, so a withdrawal was recorded without its reason.
    ReasonNotRecorded,
    /// A merge of this commit was proposed in its place, to keep the branch's first-parent line.
    MergedForFirstParent(Oid),
    /// One commit was proposed in place of the author's commits, because history is linear.
    Squashed {
        /// The last of the author's commits.
        commit: Oid,
        /// The last change whose commits were left out, because it has landed.
        landed: Option<EntryId>,
    },
    /// The proposal has the commits of this change, which was decided before, or its revision was.
    DecidedBefore(EntryId),
    /// The commit is built on this open change, so it was stacked and not proposed.
    BuiltOn(EntryId),
    /// A stacked change was proposed.
    StackedProposed {
        /// The id under which it waited.
        stacked: EntryId,
        /// The proposal.
        proposal: EntryId,
    },
    /// An objection to an earlier proposal stops the new one too.
    ObjectionPassed {
        /// Who objects.
        member: MemberName,
        /// The proposal that the member rejected.
        rejected: EntryId,
    },
    /// One user of the operating system can read the keys of all members.
    OneUser,
    /// A ledger alone refuses no push. The server also needs the gate.
    NeedsGate,
    /// What the installer reports.
    Install(String),
    /// Something to know or to do, in words, such as what a draft of a charter still needs.
    ToDo(String),
    /// A place where the draft of a charter does not say the same as its source.
    Import(Remark),
    /// The number of further notes, which only the draft of the charter lists.
    MoreInDraft(usize),
}

impl Note {
    /// Whether the note says that something could not be fetched.
    pub(crate) fn is_not_fetched(&self) -> bool {
        self.why_not_fetched().is_some()
    }

    /// Why something could not be fetched. `None` if the note is about something else.
    pub fn why_not_fetched(&self) -> Option<&str> {
        match self {
            Note::Remote {
                event: LaneEvent::NotFetched { message, .. },
                ..
            } => Some(message),
            _ => None,
        }
    }

    /// Returns the obstacle that Git named when a part of a sync failed, if any.
    pub fn file_obstacle(&self) -> Option<FileObstacle> {
        match self {
            Note::NotPassedOn { why, .. } | Note::NotMoved { why, .. } => {
                FileObstacle::in_output(why)
            }
            _ => FileObstacle::in_output(self.why_not_fetched()?),
        }
    }
}

/// Something that everyone should know about the members and rules of a charter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum CharterWarning {
    /// The voting members are too few to tolerate a faulty one.
    ToleratesNone {
        /// How many vote.
        n: usize,
    },
    /// The quorum is so large that members which may be faulty can stop every decision.
    QuorumNeedsFaulty {
        /// How many vote.
        n: usize,
        /// How many may be faulty.
        f: usize,
        /// The quorum.
        q: usize,
    },
    /// One fault domain holds more votes than may fail together.
    ConcentratedDomain {
        /// The domain.
        domain: MemberName,
        /// Its votes.
        votes: usize,
        /// How many vote.
        n: usize,
        /// How many may be faulty.
        f: usize,
    },
    /// Patterns of paths have letters that a file system can also take for others.
    Spellings {
        /// The first of these patterns.
        patterns: Vec<String>,
        /// How many more there are.
        more: usize,
    },
    /// Members that are no persons hold `override`.
    ProgramsOverride {
        /// These members.
        members: Vec<MemberName>,
    },
    /// Patterns of `lists` name paths that are not merged line by line.
    ListsOutsideLines {
        /// These patterns.
        patterns: Vec<String>,
    },
    /// The charter has `lines_except`, and no `lines`.
    ExceptionsWithoutLines,
    /// Too few voters are in other fault domains to overrule these members, whoever proposes.
    Vetoes {
        /// The members.
        members: Vec<MemberName>,
    },
}

/// Describes that a remote refuses the commit of a proposal, and quotes the remote.
pub fn describe_refused_proposal(
    remote: &str,
    refused: &RefusedProposal,
    is_withdrawn: bool,
) -> String {
    let effect = if is_withdrawn {
        "The proposal is withdrawn, so its commit stays in this clone."
    } else {
        "Each sync pushes the commit again, until you withdraw the proposal."
    };
    let (id, lines) = (refused.id.short(), refused.lines.join("\n  "));
    format!("{remote} refused a push with the commit of proposal {id}. {effect}\n  {lines}")
}

/// Returns the advice for a withdrawn proposal whose commit a remote refuses.
pub fn replace_refused(id: EntryId) -> String {
    format!(
        "remove what the remote refuses from every commit of the change (git commit --amend, or \
         git rebase -i), then: git quorum propose --replaces {}",
        id.short()
    )
}

/// What a remote showed, in a sentence.
pub fn describe_lane_event(event: &LaneEvent, remote: &str) -> String {
    match event {
        LaneEvent::Bad(problem) => {
            let last = problem.last_good.map_or("none".to_owned(), |id| id.short());
            format!(
                "{remote}: {} was not accepted: {}. Its last well-formed entry is {last}.",
                problem.name, problem.reject
            )
        }
        LaneEvent::WentBack { member, seen, now } => {
            let now = now.map_or("no entry".to_owned(), |id| format!("entry {}", id.short()));
            format!(
                "{remote} shows {now} at the end of the lane of {member}, but it had shown entry {} \
                 before. This clone keeps that entry.",
                seen.short()
            )
        }
        LaneEvent::WentSideways { member, seen, now } => format!(
            "The lane of {member} is forked: {remote} shows entry {}, and had shown {} before. \
             This clone keeps both.",
            now.short(),
            seen.short()
        ),
        LaneEvent::NotFetched {
            name,
            more,
            message,
        } => {
            let others = match more {
                0 => String::new(),
                more => format!(" and {}", counted(*more, "more ref")),
            };
            format!("{name}{others} could not be fetched from {remote}: {message}")
        }
        LaneEvent::RefWentBack { name, seen, now } => {
            let now = now.map_or("before its first decision".to_owned(), |id| {
                format!("at decision {}", id.short())
            });
            format!(
                "{remote} shows {name} {now}, but it had shown the later decision {} before. \
                 Somebody moved the ref back. Move it forward again: git quorum land",
                seen.short()
            )
        }
        LaneEvent::Misleading { name, meant } => format!(
            "{remote} has the ref {name}, which Git can take for {meant}. Remove it: \
             git push {} --delete {}",
            shell_word(remote),
            shell_word(name)
        ),
        LaneEvent::AfterRemoval { member } => format!(
            "{remote}: the lane of former member {member} goes on after the last entry that counts. \
             The rest was not accepted, so you need do nothing. A late vote on the removal has this effect."
        ),
    }
}
