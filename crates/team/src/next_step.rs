//! What to do next, as data. A front end turns it into its own words: a command line, a tool call,
//! a button.

use std::path::PathBuf;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{Digest, EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::store::BoundField;

use crate::bypass::Bypass;
use crate::forge_step::ForgeStep;

/// What precedes the command in the text of [`NextStep::Do`].
const PROMPT: &str = "\n$ ";

/// The next step after an action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextStep {
    /// Sync with the remote, and cast the votes that are due.
    Sync,
    /// Sync with a remote or clone that has the missing entry.
    SyncWithAnother,
    /// Sync, then fetch the commits with git.
    SyncAndFetch,
    /// Sync with this remote or address, and list faults.
    FetchFrom(String),
    /// Propose the branch, or go on waiting for its change.
    ProposeAndWait,
    /// Commit a fix, and propose the branch again.
    FixAndPropose,
    /// Bring the current branch on top of a commit, and propose it again.
    CatchUp {
        /// The commit.
        onto: Oid,
        /// The last commit of the branch to leave behind. `None` means a merge, which keeps all.
        after: Option<Oid>,
    },
    /// Start the user's service.
    StartService,
    /// Fetch with git.
    Fetch,
    /// Fetch the history that a shallow clone lacks.
    Unshallow,
    /// Clone the remote again, in its own object format.
    CloneInFormat(ObjectFormat),
    /// Clone again, because a partial clone cannot be completed.
    CloneAgain,
    /// Look for damage in the repository.
    Fsck,
    /// Fetch with git, sync, and verify again.
    FetchAndVerify,
    /// Show the state of one proposal.
    Status(EntryId),
    /// Show the state of all open proposals.
    Overview,
    /// Show one proposal with everything that is known about it.
    Show(EntryId),
    /// Show who decided one proposal, and why.
    Why(EntryId),
    /// The member that asks looks at the proposal, to judge it then.
    Review(EntryId),
    /// Read the change between two commits, to judge a proposal that was just shown.
    ReadChange {
        /// The commit before.
        from: Oid,
        /// The commit after.
        to: Oid,
    },
    /// Approve a proposal that was just shown whole.
    Approve(EntryId),
    /// Approve a change of the charter that was just shown.
    ApproveCharter {
        /// The proposal.
        proposal: EntryId,
        /// The digest of the proposed charter.
        seen: Digest,
    },
    /// The member that asks runs a check on the proposal, and reports the result.
    Check {
        /// The proposal.
        proposal: EntryId,
        /// The name of the check.
        name: MemberName,
    },
    /// Like [`NextStep::Check`], but with the command that the charter names.
    RunCheck {
        /// The proposal.
        proposal: EntryId,
        /// The name of the check.
        name: MemberName,
    },
    /// Propose the answer to this question.
    Answer(EntryId),
    /// Read the patch of a proposal that was just shown.
    ReadPatch(EntryId),
    /// Propose to move the ledger to the latest format version.
    ProposeUpgrade,
    /// Read this question.
    ShowQuestion(EntryId),
    /// Look at what is new in a revision, to judge it then.
    ReviewSince {
        /// The revision.
        proposal: EntryId,
        /// The proposal that the member has reviewed.
        since: EntryId,
    },
    /// Wait for new tasks. The token from an earlier response identifies the tasks already shown.
    AwaitTasks(Option<String>),
    /// List questions and their answers.
    ListQuestions,
    /// Look at a move of a ref that nobody decided, and accept it in a proposal.
    Ratify {
        /// The value that was decided last.
        decided: Option<Oid>,
        /// The value that the ref has.
        found: Option<Oid>,
    },
    /// Look at a value that nobody decided, and propose to keep or to undo it.
    ResolveBypass(Bypass),
    /// Other members look at the proposal and judge it, and whoever asks waits for them.
    OthersReview(EntryId),
    /// Other members run the checks of the proposal, and whoever asks waits for them.
    OthersCheck(EntryId),
    /// The author of a proposal has to revise it, and whoever asks waits for that.
    AuthorRevises {
        /// The proposal.
        proposal: EntryId,
        /// Its author.
        author: MemberName,
    },
    /// Reject a proposal that says something false about its commits.
    RejectFalse {
        /// The proposal.
        proposal: EntryId,
        /// The field that is false.
        field: BoundField,
    },
    /// Other members have to sync, so that their votes arrive. Whoever asks waits for
    /// the proposal.
    OthersSync(EntryId),
    /// Update protected refs to their decisions.
    Land(Option<EntryId>),
    /// Propose something in place of a rejected, stale or superseded proposal.
    Repeat(Repeat),
    /// Give up an own proposal.
    Withdraw(EntryId),
    /// Propose again, above the present value of this ref.
    ProposeAgain(String),
    /// Name one of the protected refs, such as this one.
    NameRef(String),
    /// Merge, rebase or replace history.
    MergeOrRebase,
    /// Resolve the conflict by hand.
    ResolveConflict,
    /// Merge two commits by hand, because files conflict, and propose the result.
    MergeByHand {
        /// The commit that was to be proposed.
        commit: Oid,
        /// The value that the ref will have.
        onto: Oid,
    },
    /// Like [`NextStep::MergeByHand`], where the charter protects several branches.
    MergeByHandFor {
        /// The commit that was to be proposed.
        commit: Oid,
        /// The value that the ref will have.
        onto: Oid,
        /// The ref.
        name: RefName,
    },
    /// Move the last commits of a branch onto another commit, and propose the result.
    Rebase {
        /// The commit that was to be proposed.
        commit: Oid,
        /// The last commit that stays behind.
        after: Oid,
        /// The new base.
        onto: Oid,
        /// The change that the result replaces.
        replaces: Option<EntryId>,
    },
    /// Go back to the branch or the commit that was checked out before a proposal.
    SwitchBack {
        /// The short name of the branch, or the id of the commit.
        to: String,
        /// Whether it is a commit.
        detach: bool,
    },
    /// Update the checked-out branch with git.
    FastForward(Option<Oid>),
    /// Update a branch that another working tree has checked out, in that working tree. Without a
    /// value, the working tree must leave the branch.
    FastForwardIn(PathBuf, Option<Oid>),
    /// Remove a file that another program put among the refs of this clone.
    RemoveStrayFile(PathBuf),
    /// Update a branch that is not checked out.
    MoveBranch {
        /// The branch.
        branch: RefName,
        /// Its new value, a descendant of the present one.
        to: Oid,
    },
    /// Propose what this protected branch of the clone holds.
    ProposeOwnWork(RefName),
    /// Show the charter in force.
    ShowCharter,
    /// Propose the charter in this file.
    ProposeCharter {
        /// The file.
        file: PathBuf,
    },
    /// Found a ledger whose first charter is in this file.
    FoundWith {
        /// The file.
        file: PathBuf,
    },
    /// Verify the ledger; the report names the members that broke agreement.
    Verify,
    /// Compare the ledger id with the creator's, and verify with it.
    VerifyGenesis(EntryId),
    /// Find out who moved the ref past the gate.
    FindWhoMovedIt,
    /// Find out who moved the ref past the gate, and propose to restore the last decided value.
    ProposeDecidedValue {
        /// The ref.
        name: RefName,
        /// The value that was decided last.
        to: Oid,
    },
    /// These members are convicted by their own votes.
    Convicted(Vec<MemberName>),
    /// Pin the ledger by its id.
    JoinGenesis(Option<EntryId>),
    /// Take part in the ledger that is here.
    Join,
    /// Take part as this member, with a key.
    JoinAs(MemberName),
    /// Name the place where this member's key file is now. If the key is lost, another member
    /// proposes a new one.
    FindKey(MemberName),
    /// Read what an agent must know, in the directory of a member.
    Prime(PathBuf),
    /// Wait for the decision to remove a member, and then delete what the member leaves behind.
    FinishRemoval {
        /// The member.
        member: MemberName,
        /// The proposal that removes it.
        proposal: EntryId,
    },
    /// Save or delete the files of this working tree that are in no commit.
    SaveWork(PathBuf),
    /// Join or found a ledger.
    JoinOrInit,
    /// The creator tells the other members the ledger id, and each joins.
    TellMembers(EntryId),
    /// See what it means to go on with another ledger, or accept it.
    Succeed {
        /// The ledger to go on with.
        ledger: EntryId,
        /// Whether to accept it.
        accept: bool,
    },
    /// Ask the creator for the id, and whether the remote is right.
    AskFounder,
    /// Remove the pin of the ledger.
    Unpin,
    /// Give up the ledger that was created here, and take part in the remote's.
    GiveUpOwnLedger {
        /// The genesis ref of the ledger created here.
        genesis: String,
    },
    /// Delete a ref of a remote.
    DeleteOnRemote {
        /// The remote.
        remote: String,
        /// The full name of the ref.
        name: String,
    },
    /// Found a ledger, or name the remote that has one.
    Found,
    /// Follow the ledger without a member.
    Observe,
    /// Follow the ledger without a member in this linked working tree. The settings file names the
    /// member for it alone.
    ObserveHere(PathBuf),
    /// Configure a remote.
    NameRemote,
    /// Let git push to the repository that it fetches from under this remote's name.
    PushWhereFetched(String),
    /// Choose this remote, or another one.
    ChooseRemote(String),
    /// Configure the remote again that this clone synced with, or work without one.
    RestoreRemote {
        /// The address that the remote had. `None` if it is not known.
        address: Option<String>,
    },
    /// List the creator among the members of the first charter.
    AddMember,
    /// Choose a ledger: join one in a clone, or name one on a server.
    ChooseLedger,
    /// Install the server gate, in a repository that people push to.
    InstallServer,
    /// Confirm that the gate of a server is to be removed.
    ConfirmUninstallServer,
    /// Remove one of two hooks of which only one can run.
    KeepOneHook {
        /// The hook that is in place.
        hook: PathBuf,
        /// The hook that was there before.
        original: PathBuf,
    },
    /// Move a hook to where it belongs.
    MoveHook {
        /// Where it is.
        from: PathBuf,
        /// Where it belongs.
        to: PathBuf,
    },
    /// List the remotes.
    ListRemotes,
    /// Type more digits of the id.
    MoreDigits,
    /// Set the round timeout to a number of seconds.
    SetPatience,
    /// Allow one fault domain to hold many votes, or spread the votes.
    SpreadDomains,
    /// Use the key that exists.
    UseExistingKey,
    /// List faults with the entries that prove them.
    ListFaults,
    /// Write a proof of this fault.
    Prove(Digest),
    /// Check a proof against the ledger id.
    CheckProof {
        /// The file.
        file: PathBuf,
        /// The ledger.
        ledger: Option<EntryId>,
    },
    /// Check a proof with more memory.
    AllowMoreMemory {
        /// The file.
        file: PathBuf,
    },
    /// Check a certificate again, with the digest of its charter from somebody you trust.
    CheckCertificate {
        /// The file.
        file: PathBuf,
    },
    /// Compare a clone with this checkpoint, at a later time.
    CompareWith(PathBuf),
    /// Check an evidence directory with its own script.
    CheckEvidence {
        /// The directory.
        folder: PathBuf,
        /// The ledger that it is about.
        ledger: EntryId,
    },
    /// Ask for the proof again: the file is not one.
    AskForProof,
    /// Believe nothing that was said about the file.
    DistrustFile,
    /// The ledger is not the one that the caller knows. Its members may have the same names.
    DistrustLedger,
    /// Do what a panel cannot do for its forge.
    Forge(ForgeStep),
    /// Ask whoever runs the remote.
    AskOperator,
    /// The owner settles a proposal.
    Rule {
        /// The change.
        proposal: EntryId,
        /// The member that signs.
        owner: MemberName,
        /// What she signs.
        ruling: Ruling,
    },
    /// The owner pauses or resumes a reviewer.
    Pause {
        /// The reviewer.
        reviewer: MemberName,
        /// The member that signs.
        owner: MemberName,
        /// Whether the pause ends.
        resumes: bool,
    },
    /// Log this reviewer in again.
    LogIn(MemberName),
    /// Hide the notices that need no decision.
    Dismiss,
    /// End the user's service.
    StopService,
    /// Like [`NextStep::AllowMoreMemory`], against the ledger that was named.
    AllowMoreMemoryFor {
        /// The file.
        file: PathBuf,
        /// The ledger.
        ledger: EntryId,
    },
    /// The owner runs `start`, which needs her key.
    OwnerStarts,
    /// The owner replaces a ledger that somebody else has put in place of hers.
    TakeLedgerBack,
    /// Ask the owner to judge a change that no program takes further.
    AskOwner(EntryId),
    /// Read a patch of which only a part was shown.
    ReadWholePatch {
        /// The proposal.
        proposal: EntryId,
        /// The earlier version to compare it with.
        since: Option<EntryId>,
    },
    /// Look at the commit of a proposal that conflicts with its branch.
    CheckOutUnmerged(EntryId),
    /// Repeat a question of `why` for another protected branch.
    WhyOnRef {
        /// What was asked.
        asked: String,
        /// The branch.
        name: String,
    },
    /// Make a key that belongs to no member.
    MakeAuditorKey,
    /// Set the share and the seed of spot checks.
    SetSpotChecks,
    /// Correct a setting of Git.
    Configure {
        /// The name of the setting.
        key: &'static str,
        /// A value that works.
        value: String,
    },
    /// Advice in words. If a command goes with it, that is the last line, which begins with `$ `.
    Do(String),
}

/// What the owner signs about a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Ruling {
    /// An approval.
    Approve {
        /// Whether it replaces those of a quorum, and ends all objections.
        overrides: bool,
        /// For a charter: the digest that comes with its changes.
        seen: Option<Digest>,
    },
    /// A pass by hand.
    Waive {
        /// The name of the check.
        check: MemberName,
        /// The version or batch that would land.
        version: EntryId,
    },
    /// A rejection.
    Reject,
}

impl Ruling {
    /// The command works as it is, so it has a reason wherever the audit asks for one.
    pub fn command(&self, proposal: EntryId, owner: &MemberName) -> String {
        let id = proposal.short();
        match self {
            Self::Approve { overrides, seen } => {
                let mut command = format!("git quorum approve {id} --as {owner}");
                if let Some(seen) = seen {
                    command += &format!(" --seen {}", seen.short());
                }
                if *overrides {
                    command += " --override -m 'I have read it.'";
                }
                command
            }
            Self::Waive { check, version } => {
                let version = version.short();
                format!("git quorum check {version} --name {check} --as {owner} --pass -m Waived.")
            }
            Self::Reject => format!("git quorum reject {id} --as {owner} -m 'I do not want it.'"),
        }
    }
}

/// How to propose something in place of a rejected, stale or superseded proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Repeat {
    /// The proposal to replace.
    pub proposal: EntryId,
    /// What to propose in its place.
    pub with: Replacement,
}

/// What to propose in place of a rejected, stale or superseded proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Replacement {
    /// The same commit, merged with the present value of the ref.
    Merged(Oid),
    /// The same commit, merged by hand with this value of the ref, because files conflict.
    MergedByHand {
        /// The commit.
        commit: Oid,
        /// The value that the ref will have.
        onto: Oid,
    },
    /// The same commit, which replaces history.
    Rewrite(Oid),
    /// The same deletion.
    Delete,
    /// A better commit, because members rejected the old one.
    Revised,
    /// A better commit, which replaces history as the old one does.
    RevisedRewrite,
}

impl NextStep {
    /// Returns a step that has only words. An error takes a `Hint` instead, which keeps a command.
    pub fn words(text: impl Into<String>) -> Self {
        Self::Do(text.into())
    }

    /// Returns a step with one line for a shell. The first line of `words` leads to that command.
    pub fn run(words: &str, command: &str) -> Self {
        Self::Do(format!("{words}{PROMPT}{command}"))
    }

    /// Returns the words and the command of a step that [`Self::run`] has made.
    pub fn words_and_command(&self) -> Option<(&str, &str)> {
        match self {
            Self::Do(text) => text.rsplit_once(PROMPT),
            _ => None,
        }
    }

    /// Returns the same step for an author who stays on one branch, and uses `propose --wait`.
    pub(crate) fn on_own_branch(self) -> Self {
        match self {
            Self::MergeByHand { onto, .. }
            | Self::MergeByHandFor { onto, .. }
            | Self::Repeat(Repeat {
                with: Replacement::MergedByHand { onto, .. },
                ..
            }) => Self::CatchUp { onto, after: None },
            Self::Rebase { onto, after, .. } => Self::CatchUp {
                onto,
                after: Some(after),
            },
            Self::Repeat(Repeat {
                with: Replacement::Revised,
                ..
            }) => Self::FixAndPropose,
            Self::Repeat(Repeat {
                with: Replacement::Merged(_),
                ..
            })
            | Self::OthersReview(_)
            | Self::OthersCheck(_)
            | Self::OthersSync(_) => Self::ProposeAndWait,
            other => other,
        }
    }
}

impl Replacement {
    pub(crate) fn revision_of(change: &RefProposal) -> Self {
        if change.rewrite {
            Self::RevisedRewrite
        } else {
            Self::Revised
        }
    }
}
