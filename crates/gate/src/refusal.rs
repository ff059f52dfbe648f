//! Why the gate refuses: a stable code, the reason, what helps, and the next command.
//!
//! `git push` shows the code beside the ref. Knows no rules.

use std::fmt;

use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::repo::{RepoError, in_bare_repository};

macro_rules! refusal_codes {
    ($($variant:ident $name:literal;)*) => {
        /// A stable code that names a kind of refusal. `ledger-spec/gate.md` explains each code.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum RefusalCode {
            $(#[doc = concat!("`", $name, "`")] $variant,)*
        }

        impl RefusalCode {
            /// Returns the code as text.
            pub fn code(self) -> &'static str {
                match self { $(Self::$variant => $name,)* }
            }
        }
    };
}

refusal_codes! {
    AgreementBroken "AGREEMENT_BROKEN";
    BadGenesis "BAD_GENESIS";
    BadEntry "BAD_ENTRY";
    BadKept "BAD_KEPT";
    Blocks "BLOCKS_PROTECTED";
    Busy "GATE_BUSY";
    CharterNotDecided "CHARTER_NOT_DECIDED";
    CheckedOut "CHECKED_OUT";
    Conflict "CONFLICT";
    Contradicts "CONTRADICTS";
    EntriesFirst "ENTRIES_FIRST";
    FoldedName "FOLDED_NAME";
    Immutable "IMMUTABLE";
    LaneDeleted "LANE_DELETED";
    LaneWentBack "LANE_WENT_BACK";
    MemberRemoved "MEMBER_REMOVED";
    MisleadingName "MISLEADING_NAME";
    NamedTwice "NAMED_TWICE";
    NameTaken "NAME_TAKEN";
    Namespace "NAMESPACE";
    NoGenesis "NO_GENESIS";
    NoProposal "NO_PROPOSAL";
    NotAMember "NOT_A_MEMBER";
    NotDecided "NOT_DECIDED";
    OtherRefRefused "OTHER_REF_REFUSED";
    ProposalDiffers "PROPOSAL_DIFFERS";
    ProposalMissing "PROPOSAL_MISSING";
    ProposalUnknown "PROPOSAL_UNKNOWN";
    RemoteBranch "REMOTE_BRANCH";
    ReplaceRef "REPLACE_REF";
    SecondLedger "SECOND_LEDGER";
    ServerSetting "SERVER_SETTING";
    Shadows "SHADOWS_PROTECTED";
    Stale "STALE";
    StrayName "STRAY_NAME";
    Superseded "SUPERSEDED";
    SymbolicRef "SYMBOLIC_REF";
    TooMuch "TOO_MUCH";
    Unavailable "GATE_UNAVAILABLE";
    UnprotectedNow "UNPROTECTED_NOW";
    UpgradeNeeded "UPGRADE_NEEDED";
    WentBack "WENT_BACK";
    WrongFrom "WRONG_FROM";
}

impl fmt::Display for RefusalCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

/// A refusal. Its texts may quote what was pushed, so they must be cleaned before they are printed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The kind of refusal.
    pub code: RefusalCode,
    /// What is wrong.
    pub reason: String,
    /// What helps, and what else is known. May have several lines, and may be empty.
    pub help: String,
    /// The next command, if there is one.
    pub next: Option<NextCommand>,
}

/// A command that helps, as it can be typed, and who runs it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextCommand {
    /// Whoever was refused runs it.
    Here(String),
    /// The server's operator runs it in the server's repository.
    OnServer(String),
}

impl fmt::Display for NextCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Here(command) => write!(f, "next: {command}"),
            Self::OnServer(command) => write!(f, "on the server: {command}"),
        }
    }
}

impl Refusal {
    /// Creates a refusal without a next command.
    pub fn new(code: RefusalCode, reason: impl Into<String>, help: impl Into<String>) -> Self {
        Self {
            code,
            reason: reason.into(),
            help: help.into(),
            next: None,
        }
    }

    /// Replaces the help, and drops the next command.
    pub(super) fn with_help(self, help: &str) -> Self {
        Self {
            help: help.to_owned(),
            next: None,
            ..self
        }
    }

    /// Puts the name of the ref before the reason.
    pub(super) fn about(self, name: &str) -> Self {
        let reason = format!("{name}: {}", self.reason);
        Self { reason, ..self }
    }

    /// Adds the next command.
    pub fn then(self, command: impl Into<String>) -> Self {
        Self {
            next: Some(NextCommand::Here(command.into())),
            ..self
        }
    }

    /// Adds the next command, which the server's operator runs.
    pub(super) fn then_on_server(self, command: impl Into<String>) -> Self {
        Self {
            next: Some(NextCommand::OnServer(on_server(&command.into()))),
            ..self
        }
    }

    /// Whether both say the same. The next command may name another ref.
    pub(super) fn is_explained_by(&self, other: &Self) -> bool {
        self.code == other.code && self.reason == other.reason && self.help == other.help
    }

    /// The gate cannot judge, so it refuses.
    pub(super) fn unavailable(reason: impl Into<String>, help: impl Into<String>) -> Self {
        Self::new(RefusalCode::Unavailable, reason, help)
    }

    /// The ref does not have the value that the pusher expects.
    pub(super) fn stale(reason: impl Into<String>) -> Self {
        Self::new(RefusalCode::Stale, reason, "fetch, and push again")
    }

    /// The name of the ref is the obstacle.
    pub(super) fn bad_name(code: RefusalCode, reason: impl Into<String>) -> Self {
        Self::new(code, reason, "choose another name")
    }

    /// A ref is refused only because another ref of the same push is.
    pub(super) fn together_with(name: &str) -> Self {
        let reason = format!("another ref of the push is refused: {name}");
        Self::new(RefusalCode::OtherRefRefused, reason, "")
    }

    /// A push names the same ref more than once.
    pub(super) fn named_twice() -> Self {
        let reason = "the push names this ref more than once";
        Self::new(
            RefusalCode::NamedTwice,
            reason,
            "name the ref once, and push again",
        )
    }

    /// A name under `refs/quorum/` is not one that the pinned ledger has.
    pub(super) fn stray_name(refs: &LedgerRefs, name: &str) -> Self {
        let ours = refs.prefix();
        if !name.starts_with(ours) && name.ends_with("/genesis") {
            let reason =
                format!("this server holds the ledger under {ours}, and a server holds one ledger");
            let help = "join that ledger, or push to another server; to change members or rules, propose a charter";
            return Self::new(RefusalCode::SecondLedger, reason, help);
        }
        let reason = "no ref of this name is allowed under refs/quorum/";
        let help = format!(
            "allowed are {ours}genesis, {ours}lane/<member> (lane2/ to lane4/ after upgrades), {ours}kept/<member> and {ours}proposal/<proposal id>"
        );
        Self::new(RefusalCode::StrayName, reason, help)
    }
}

/// Returns a command for an operator whose working directory is the server's repository.
fn on_server(command: &str) -> String {
    in_bare_repository(command, ".".as_ref())
}

/// The refusal where the server's repository cannot be read.
pub(super) fn unreadable(error: RepoError) -> Refusal {
    let rule = "the gate accepts nothing that it cannot check; the server's operator must";
    let help = match error.hint() {
        Some(hint) => format!("{rule} act: {}", hint.map_command(on_server).text),
        None => format!("{rule} look into it"),
    };
    Refusal::unavailable(error.to_string(), help).then_on_server("git quorum doctor")
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} [{}]", self.reason, self.code)
    }
}
