//! Every result code, with its exit status, whether a retry can help, and its meaning.
//!
//! The codes are stable: programs match on them. `docs/reference/json.md` prints this list, and a test keeps
//! the two equal. Refusals of the gate and of a clone's hooks have codes of their own
//! ([`RefusalCode`](git_quorum_gate::RefusalCode)).

/// The exit status of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exit {
    /// The command did what it was asked to do.
    Done = 0,
    /// The command failed.
    Failed = 1,
    /// The command was called with wrong or missing arguments.
    Usage = 2,
    /// Something that the caller named does not exist.
    NotFound = 3,
    /// Something else changed at the same time.
    Conflict = 4,
    /// A negative result: refused, or no quorum.
    No = 6,
    /// Verification failed, faults were found, or the ledger id is not pinned.
    Unverified = 7,
    /// The change is still on its way.
    Pending = 8,
    /// No program takes the change further.
    NeedsPerson = 9,
}

impl Exit {
    /// Every exit status, in numerical order.
    pub const ALL: [Exit; 9] = [
        Exit::Done,
        Exit::Failed,
        Exit::Usage,
        Exit::NotFound,
        Exit::Conflict,
        Exit::No,
        Exit::Unverified,
        Exit::Pending,
        Exit::NeedsPerson,
    ];

    /// The number that the process returns.
    pub fn number(self) -> u8 {
        self as u8
    }

    /// What the status means, in a few words.
    pub fn meaning(self) -> &'static str {
        match self {
            Exit::Done => "success",
            Exit::Failed => "the command failed",
            Exit::Usage => "wrong or missing arguments",
            Exit::NotFound => "not found",
            Exit::Conflict => "conflict: something else changed, try again",
            Exit::No => "negative result: refused, or no quorum",
            Exit::Unverified => {
                "verification failed, faults were found, or the ledger id is UNPINNED"
            }
            Exit::Pending => "`propose --wait`: the change is still pending, run it again",
            Exit::NeedsPerson => "`propose --wait`: the change needs the owner, or your own review",
        }
    }
}

/// Whether the same request can succeed later.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Retry {
    /// The same request gives the same result until somebody changes something.
    Never,
    /// The same request can succeed at once. Somebody else was faster this time.
    Now,
    /// The same request can succeed later: it waits for other members or for the network.
    Later,
}

impl Retry {
    /// The name of the class in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Retry::Never => "never",
            Retry::Now => "now",
            Retry::Later => "later",
        }
    }
}

macro_rules! codes {
    ($($variant:ident $name:literal $exit:ident $retry:ident $meaning:literal;)*) => {
        /// Why a result is not a plain success.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Code {
            $(#[doc = $meaning] $variant,)*
        }

        impl Code {
            /// Every code, in alphabetical order of its name.
            pub const ALL: &[Code] = &[$(Code::$variant,)*];

            /// The stable name, in UPPER_SNAKE case.
            pub fn as_str(self) -> &'static str {
                match self { $(Code::$variant => $name,)* }
            }

            /// The exit status of a command that ends with this code.
            pub fn exit(self) -> Exit {
                match self { $(Code::$variant => Exit::$exit,)* }
            }

            /// Whether the same request can succeed later.
            pub fn retry(self) -> Retry {
                match self { $(Code::$variant => Retry::$retry,)* }
            }

            /// What the code means, in one sentence.
            pub fn meaning(self) -> &'static str {
                match self { $(Code::$variant => $meaning,)* }
            }
        }
    };
}

codes! {
    AccessDenied "ACCESS_DENIED" Failed Never "The remote refused this user, or asked for a name or a password.";
    Agent "AGENT" Failed Never "The ssh-agent cannot be reached, does not have the key, or did not sign.";
    AgreementBroken "AGREEMENT_BROKEN" Unverified Never "Two proposals were decided for one slot. So more than f members are faulty.";
    AlreadyDecided "ALREADY_DECIDED" No Never "The proposal is decided, so it cannot be replaced.";
    Ambiguous "AMBIGUOUS" Usage Never "Several ids begin with the given digits, or several refs have the given name.";
    BadCharter "BAD_CHARTER" Usage Never "The charter breaks a rule, or its file cannot be read.";
    BadConfig "BAD_CONFIG" Failed Never "A setting has a value that Git or git-quorum cannot use.";
    BadEnvironment "BAD_ENVIRONMENT" Usage Never "A `GIT_*` variable points to objects or refs outside the repository.";
    BadGenesis "BAD_GENESIS" Unverified Never "The genesis ref does not hold the genesis of the pinned ledger.";
    BadId "BAD_ID" Usage Never "The text is not an id, and not the beginning of one.";
    BadInput "BAD_INPUT" Usage Never "The input cannot be used as it is, such as a text that is too long or a commit that adds a credential.";
    BadLedger "BAD_LEDGER" Unverified Never "The ledger of this repository cannot be read.";
    BadMember "BAD_MEMBER" Usage Never "The value of `--member` has the wrong form.";
    BadName "BAD_NAME" Usage Never "The text is not a valid name.";
    BadOwners "BAD_OWNERS" Usage Never "The file of owners, or the ruleset, cannot be imported.";
    BadPath "BAD_PATH" Usage Never "The path is not UTF-8, or a Git setting cannot contain it.";
    BadProof "BAD_PROOF" Unverified Never "The file is not a proof, or a check in it failed.";
    BadRef "BAD_REF" Usage Never "The text is not a ref name or a pattern of ref names.";
    Busy "BUSY" Conflict Now "The remote did not accept the push, even after several attempts.";
    CannotLand "CANNOT_LAND" No Never "The decision starts from a value that the ref does not have.";
    CannotWrite "CANNOT_WRITE" Failed Never "The disk is full, or the permissions do not allow the write.";
    CheckedOut "CHECKED_OUT" No Never "The ref is the branch that this clone has checked out.";
    CheckFailed "CHECK_FAILED" No Never "The command of the check failed. The failure was reported in the ledger.";
    CommandFailed "COMMAND_FAILED" No Never "The command failed on the proposed files. No verdict was signed.";
    DemoFailed "DEMO_FAILED" Failed Never "A step of the demonstration gave an unexpected result.";
    ExchangeIncomplete "EXCHANGE_INCOMPLETE" Failed Later "Some entries or refs could not be synced with the remote. Everything else was done.";
    FalseProposal "FALSE_PROPOSAL" Unverified Never "The proposal does not match its commits.";
    Faults "FAULTS" Unverified Never "Members broke the rules, or a lane or a remote has a problem.";
    FilesMissing "FILES_MISSING" Failed Never "This clone lacks submodules or Git LFS files of the proposal, so the check was not run.";
    FileExists "FILE_EXISTS" Conflict Never "The output file exists already. It was not overwritten.";
    ForcedMove "FORCED_MOVE" No Never "Nobody decided the present value of the ref. A proposal on top of it would accept that value.";
    ForeignHook "FOREIGN_HOOK" Conflict Never "Another program's hook is at the path that a hook of git-quorum needs.";
    GateUnavailable "GATE_UNAVAILABLE" Failed Now "The gate could not read the input from Git, so it refused the push.";
    Git "GIT" Failed Never "A git command failed.";
    HooksNotRun "HOOKS_NOT_RUN" Conflict Never "A setting would keep Git from running the hooks, so they were not installed.";
    HooksPath "HOOKS_PATH" Conflict Never "`core.hooksPath` points to a directory outside this repository.";
    Incomplete "INCOMPLETE" Conflict Later "This repository lacks commits that the command needs.";
    IncompleteClone "INCOMPLETE_CLONE" Unverified Never "The clone is shallow or partial, or entries are missing from it.";
    Internal "INTERNAL" Failed Never "git-quorum has a bug.";
    Io "IO" Failed Never "A file could not be read or written.";
    Key "KEY" Failed Never "The key cannot be read, or it cannot sign.";
    KeyExists "KEY_EXISTS" Conflict Never "A key file of this name exists already. It was not overwritten.";
    LedgerExists "LEDGER_EXISTS" Conflict Never "This repository or the remote has a ledger already.";
    LevelNotMet "LEVEL_NOT_MET" No Never "The decisions about the ref do not meet the requested SLSA source level.";
    LinkedHooks "LINKED_HOOKS" Conflict Never "The hooks directory is a link to a directory outside this repository.";
    Locked "LOCKED" Conflict Now "Another process holds a lock, or it ended without removing its lock file.";
    MemberRemoved "MEMBER_REMOVED" No Never "The charter in force lists the member as removed.";
    MergeConflict "MERGE_CONFLICT" Conflict Never "The two commits cannot be merged without a conflict.";
    MisleadingRef "MISLEADING_REF" Conflict Never "Git would push to another ref of the remote with a similar name.";
    NameTaken "NAME_TAKEN" Conflict Never "The ref cannot be created, because its name conflicts with the name of another ref.";
    NeedsPerson "NEEDS_PERSON" NeedsPerson Later "No program takes the change further. The owner has to judge it, or its author if it has another member's work.";
    NothingProved "NOTHING_PROVED" Unverified Never "The file is well formed, but does not prove a fault.";
    NothingToLand "NOTHING_TO_LAND" No Never "The decision is not about a ref, so there is nothing to move.";
    NothingToPropose "NOTHING_TO_PROPOSE" No Never "The proposal would change nothing.";
    NotAMember "NOT_A_MEMBER" No Never "The charter in force does not list the member.";
    NotASuccessor "NOT_A_SUCCESSOR" No Never "The new ledger does not continue the pinned ledger as this repository knows it.";
    NotBare "NOT_BARE" Usage Never "The repository has a working tree, so it is not a server.";
    NotConfirmed "NOT_CONFIRMED" Usage Never "The command needs an explicit confirmation.";
    NotDecided "NOT_DECIDED" No Later "The proposal is not decided yet, or can no longer be decided.";
    NotDescendant "NOT_DESCENDANT" Conflict Never "The proposed commit does not descend from the value that the ref will have.";
    NotExecutable "NOT_EXECUTABLE" Failed Never "The file system does not keep the executable bit of the hook.";
    NotFetched "NOT_FETCHED" Conflict Later "This repository does not have the present value of the ref yet.";
    NotFound "NOT_FOUND" NotFound Never "This repository has nothing with the given id or name.";
    NotLanded "NOT_LANDED" Unverified Never "A ref does not have its decided value yet.";
    NotProtected "NOT_PROTECTED" NotFound Never "The charter in force does not protect the ref.";
    NotSeen "NOT_SEEN" No Never "You must look at a charter change, or at a rejection of the same change, before you approve. The output shows it.";
    NotSound "NOT_SOUND" Unverified Never "The doctor found that a required protection is missing, or could not test it.";
    NotText "NOT_TEXT" Usage Never "The file is binary or very large, so it has no lines to explain.";
    NoCommand "NO_COMMAND" Failed Never "The command of the check could not be started, so nothing was reported.";
    NoDecision "NO_DECISION" No Later "No decision covers a line, commit or proposal that the command asks about.";
    NoEditor "NO_EDITOR" Failed Never "There is no terminal for an editor, or the editor failed.";
    NoFolder "NO_FOLDER" NotFound Never "The directory given with `-C` does not exist.";
    NoGit "NO_GIT" Failed Never "The program `git` could not be started.";
    NoKey "NO_KEY" Usage Never "No key file is configured for the member, or the file does not exist.";
    NoLedger "NO_LEDGER" NotFound Never "This repository has no ledger.";
    NoMember "NO_MEMBER" Usage Never "Neither an option nor a setting says which member you are.";
    NoProgram "NO_PROGRAM" Failed Never "The path of this program is not known.";
    NoRandomness "NO_RANDOMNESS" Failed Later "The operating system gave no random bytes for a new ledger or key.";
    NoRemote "NO_REMOTE" NotFound Never "The given remote does not exist, or there are several remotes and none is chosen.";
    NoRemoteRepository "NO_REMOTE_REPOSITORY" NotFound Never "The remote's address leads to no repository, or this user has no access to it.";
    NoRepository "NO_REPOSITORY" NotFound Never "The directory is not in a Git repository.";
    NoResult "NO_RESULT" Failed Never "The reviewer program gave no well-formed answer, or may not judge the proposal. Nothing was signed.";
    NoSuchMember "NO_SUCH_MEMBER" NotFound Never "No charter of this ledger lists the member.";
    NoWorkTree "NO_WORK_TREE" Usage Never "The repository is bare, so it is not a clone to work in.";
    Objected "OBJECTED" No Never "A member objects to the proposal, so it was not approved, or does not land. For `preview`: a reviewer objects. The output shows the objection.";
    ObjectFormat "OBJECT_FORMAT" Failed Never "The repository uses an object format that git-quorum cannot read.";
    OtherFormat "OTHER_FORMAT" Failed Never "The remote and this repository have different object formats (SHA-1, SHA-256).";
    OtherLedger "OTHER_LEDGER" Unverified Never "The ledger of the repository or file is not the expected one.";
    Passphrase "PASSPHRASE" Failed Never "The passphrase of the key is missing or wrong.";
    Pending "PENDING" Pending Later "The change has not landed yet. Without `data`, the time ran out while other commands used the key. For `decide --wait`: there is no new code yet.";
    PushedElsewhere "PUSHED_ELSEWHERE" Failed Later "Git pushes to one repository and fetches from another, so others do not get what was pushed.";
    QuorumRemains "QUORUM_REMAINS" No Never "Enough members are left for a quorum, so they can change the charter instead.";
    RateLimited "RATE_LIMITED" Conflict Later "The remote limits the rate of requests (HTTP 429), and refuses more for now.";
    Refused "REFUSED" No Never "The remote refused the push.";
    RefMoved "REF_MOVED" Conflict Now "Another process moved a ref while the command ran. For `decide`: another design decision arrived first.";
    RefRefused "REF_REFUSED" No Never "A hook of this repository refused the move of a ref.";
    RemoteLacks "REMOTE_LACKS" Failed Never "The remote does not support a feature that a setting or git-quorum needs.";
    RemoteNotTrusted "REMOTE_NOT_TRUSTED" Failed Never "This machine does not know the host key of the remote, or does not accept its certificate.";
    ServiceDown "SERVICE_DOWN" Failed Later "The service that `git quorum start` set up does not answer.";
    SeveralLedgers "SEVERAL_LEDGERS" Unverified Never "This repository has several ledgers, and none is pinned.";
    SignState "SIGN_STATE" Failed Never "The sign state could not be read or written, so nothing was signed.";
    SignStateAhead "SIGN_STATE_AHEAD" Conflict Later "The key has signed an entry that this clone does not have.";
    SplitView "SPLIT_VIEW" Unverified Never "Another copy of the ledger contradicts this one, or both copies together convict a member.";
    Stale "STALE" No Never "The decision is no longer on the chain of its ref.";
    StateDamaged "STATE_DAMAGED" Failed Never "A file of the service is damaged, and cannot be derived again.";
    StateNewer "STATE_NEWER" Failed Never "A newer git-quorum wrote a file of the service. It was not changed.";
    Superseded "SUPERSEDED" No Never "Another proposal was decided for the same slot.";
    TakenBack "TAKEN_BACK" No Never "The member has retracted its approval or its passed check twice, which is final, so nothing was signed.";
    Timeout "TIMEOUT" No Later "The time given with `--timeout` passed before the proposal was settled.";
    TooLarge "TOO_LARGE" Failed Never "A change or an object is larger than git-quorum can handle.";
    Transport "TRANSPORT" Failed Later "Git could not fetch from the remote, or push to it.";
    TrialFailed "TRIAL_FAILED" No Never "The service tried the panel, and the tests or a reviewer failed. The output says which.";
    TwoHooks "TWO_HOOKS" Conflict Never "There are two hooks of other programs for one path: the present one and an earlier, saved one.";
    UnknownForm "UNKNOWN_FORM" Failed Never "Git called a hook with arguments that this program does not know.";
    UnknownHook "UNKNOWN_HOOK" Failed Never "git-quorum has no hook of this name.";
    Unpinned "UNPINNED" Unverified Never "Everything is consistent, but the expected ledger id is not configured. So this may be another ledger.";
    Unreachable "UNREACHABLE" Conflict Later "The remote could not be reached.";
    UnsafeRepository "UNSAFE_REPOSITORY" Failed Never "Git refuses to open the repository, because of `safe.directory` or `safe.bareRepository`.";
    UnsavedWork "UNSAVED_WORK" No Never "The worktree has files that may be in no commit, so it was not deleted.";
    UpgradeNeeded "UPGRADE_NEEDED" Unverified Never "The ledger uses a newer format version than this program knows.";
    Usage "USAGE" Usage Never "The command line is wrong.";
    VerificationFailed "VERIFICATION_FAILED" Unverified Never "No decision backs the value of a protected ref, or a decision is not valid.";
    WhichRef "WHICH_REF" Usage Never "The charter protects several refs, and the command does not name one.";
    Withdrawn "WITHDRAWN" No Never "The author has withdrawn or replaced the proposal, so it was neither approved nor checked.";
    WouldNotCount "WOULD_NOT_COUNT" No Never "The statement would not count under the rules, so it was not signed.";
    WriteFailed "WRITE_FAILED" Failed Never "A hook or a setting could not be written.";
    WrongKey "WRONG_KEY" Usage Never "The charter lists another key for the member.";
}

impl std::fmt::Display for Code {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

impl serde::Serialize for Code {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_codes_are_unique_sorted_and_in_upper_snake_case() {
        let names: Vec<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
        let plain = |name: &&str| name.bytes().all(|b| b.is_ascii_uppercase() || b == b'_');
        assert!(names.iter().all(plain), "{names:?}");
        assert!(names.is_sorted_by(|a, b| a < b), "{names:?}");
    }

    #[test]
    fn no_code_means_success() {
        assert!(Code::ALL.iter().all(|code| code.exit() != Exit::Done));
    }
}
