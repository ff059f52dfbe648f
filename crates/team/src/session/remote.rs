//! What a [`Writer`](crate::Writer) needs from a remote, and the real one that git talks to.

use std::collections::BTreeMap;

use git_quorum_core::charter::{MemberName, Version};
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::{
    Detour, GateProbe, Loaded, MemberPush, PushOutcome, RefUpdate, RefusedProposal, probe_gate,
    push_kept, push_others, push_own, try_updates,
};
use git_quorum_repository::wording::with_commas;

use super::workspace::{MemberClone, Workspace};
use crate::Code;
use crate::error::{Error, Result};
use crate::hints;
use crate::note::{Note, describe_refused_proposal, replace_refused};
use crate::session::Session;

/// How often a push is tried again because something moved on the remote.
pub(crate) const PUSH_TRIES: usize = 8;

/// Another place that holds the ledger. `W` is the workspace that syncs with it.
pub trait Remote<W: Workspace> {
    /// Its name, for messages.
    fn name(&self) -> &str;

    /// Fetches what the workspace lacks, checks it, and adds what is well formed.
    fn fetch(&mut self, workspace: &mut W) -> Result<()>;

    /// The value of a ref as the remote showed it last. `None` if the ref is absent there.
    fn value(&self, name: &str) -> Option<Oid>;

    /// Pushes the member's own lane and proposals, and updates of protected refs with them:
    /// everything or nothing. The lane moves only if its new end builds on the end that the remote
    /// has. After that, the workspace shows the lane too.
    fn push(&mut self, workspace: &mut W, updates: &[RefUpdate]) -> Result<PushOutcome>;

    /// Returns the member's proposals whose commits the remote refused in the last push. That push
    /// left them out, unless a gate demanded them.
    fn refused_proposals(&self) -> &[RefusedProposal] {
        &[]
    }

    /// Pushes entries of other members that the remote lacks. A failure is only worth a note.
    fn pass_on(&mut self, workspace: &mut W);
}

/// A remote that git reaches by name or address.
pub struct GitRemote {
    name: String,
    /// Its refs, as it showed them last.
    refs: BTreeMap<String, Oid>,
    /// Whether something was pushed since the last fetch.
    has_pushed: bool,
    refused: Vec<RefusedProposal>,
}

impl GitRemote {
    /// A remote that nobody has asked for its refs yet.
    pub fn new(name: String) -> Self {
        Self {
            name,
            refs: BTreeMap::new(),
            has_pushed: false,
            refused: Vec::new(),
        }
    }

    /// Returns a remote that knows only its protected refs, as this clone has fetched them.
    pub(super) fn as_last_fetched(name: &str, session: &Session) -> Result<Self> {
        let values = session.protected_values()?.into_iter();
        Ok(Self {
            refs: values
                .map(|(name, oid)| (name.as_str().to_owned(), oid))
                .collect(),
            ..Self::new(name.to_owned())
        })
    }

    /// The refs of the remote, as it showed them last.
    pub fn refs(&self) -> &BTreeMap<String, Oid> {
        &self.refs
    }

    /// Whether the last push may have landed a decision. A gate can move protected refs in the
    /// push that decides about them, and does not report that.
    pub(crate) fn may_have_landed(&self, session: &Session) -> bool {
        self.has_pushed && session.can_land(|name| self.refs.get(name).copied())
    }

    /// Fetches into a session that has no member.
    pub(crate) fn fetch_into(&mut self, session: &mut Session) -> Result<()> {
        self.refs = session.peer(&self.name)?.fetch(session, &self.name)?;
        self.has_pushed = false;
        Ok(())
    }

    /// Pushes only updates of refs, and takes the first refusal for the answer.
    pub(super) fn try_updates(
        &mut self,
        session: &mut Session,
        updates: &[RefUpdate],
    ) -> Result<PushOutcome> {
        let Session { repo, loaded, .. } = session;
        let outcome = try_updates(repo, loaded, &self.name, &mut self.refs, updates)?;
        self.has_pushed |= outcome == PushOutcome::Done;
        Ok(outcome)
    }

    /// Pushes updates of refs and the genesis. With a `member`, also pushes its lane and proposals.
    pub(crate) fn push_from(
        &mut self,
        session: &mut Session,
        member: Option<&MemberName>,
        updates: &[RefUpdate],
    ) -> Result<PushOutcome> {
        let Session { repo, loaded, .. } = session;
        let before = self.refs.clone();
        let outcome = match member {
            Some(member) => MemberPush {
                repo,
                loaded,
                remote: &self.name,
                remote_refs: &mut self.refs,
                member,
                refused: &mut self.refused,
            }
            .run(updates)?,
            None => push_own(repo, loaded, &self.name, &mut self.refs, None, updates)?,
        };
        self.has_pushed |= self.refs != before;
        refuse_old_gate(repo, loaded, &self.name, &outcome)?;
        Ok(outcome)
    }
}

impl Remote<MemberClone> for GitRemote {
    fn name(&self) -> &str {
        &self.name
    }

    fn fetch(&mut self, workspace: &mut MemberClone) -> Result<()> {
        self.fetch_into(&mut workspace.session)
    }

    fn value(&self, name: &str) -> Option<Oid> {
        self.refs.get(name).copied()
    }

    fn push(&mut self, workspace: &mut MemberClone, updates: &[RefUpdate]) -> Result<PushOutcome> {
        let (author, session) = workspace.held_key()?;
        let outcome = self.push_from(session, Some(&author.member), updates)?;
        if outcome == PushOutcome::Done {
            author.show(&session.repo, &mut session.loaded)?;
        }
        Ok(outcome)
    }

    fn refused_proposals(&self) -> &[RefusedProposal] {
        &self.refused
    }

    fn pass_on(&mut self, workspace: &mut MemberClone) {
        let member = &workspace.member;
        let Session {
            repo,
            loaded,
            notes,
            ..
        } = &mut workspace.session;
        let remote = self.name.clone();
        match push_others(repo, loaded, &remote, &mut self.refs, member) {
            // What moved on the remote meanwhile is passed on next time.
            Ok(PushOutcome::Done | PushOutcome::Behind { .. }) => {}
            Ok(PushOutcome::Refused { reasons, .. }) => {
                notes.push(Note::OthersRefused { remote, reasons });
            }
            Ok(PushOutcome::Elsewhere(detour)) => {
                let why = pushed_elsewhere(&remote, &detour).message;
                notes.push(Note::NotPassedOn { remote, why });
            }
            Err(error) => {
                let why = error.to_string();
                notes.push(Note::NotPassedOn { remote, why });
                return;
            }
        }
        // The next sync reports a remote that cannot be reached.
        let stuck = push_kept(repo, loaded, &self.name, &mut self.refs).unwrap_or_default();
        for (name, why) in stuck {
            let remote = self.name.clone();
            let note = Note::KeptRefStuck { remote, name, why };
            if !notes.contains(&note) {
                notes.push(note);
            }
        }
    }
}

/// Fails if a gate has refused the genesis because it does not know the ledger's format version.
pub(crate) fn refuse_old_gate(
    repo: &Repo,
    loaded: &Loaded,
    remote: &str,
    outcome: &PushOutcome,
) -> Result<()> {
    let PushOutcome::Refused { reasons, lines } = outcome else {
        return Ok(());
    };
    let dag = loaded.tally.dag();
    let version = dag.version(dag.ledger());
    let mut texts = reasons.values().chain(lines);
    let is_too_old = version > Version::ONE
        && texts.any(|text| text.contains("BAD_GENESIS"))
        && matches!(
            probe_gate(repo, &loaded.refs, remote, version),
            Ok(GateProbe::TooOld)
        );
    if !is_too_old {
        return Ok(());
    }
    let cause = GateTooOld {
        remote: remote.to_owned(),
        version: version.number,
    };
    let hint = Hint::after(
        "update git-quorum on the server, then run",
        "git quorum sync",
    );
    Err(Error::of(Code::UpgradeNeeded, cause).hint(hint))
}

/// A server refuses the genesis, because its gate is older than the ledger's format.
#[derive(Debug, thiserror::Error)]
#[error(
    "The gate of {} does not know format version {version}, so it cannot read the genesis.",
    quote::line(.remote)
)]
pub(crate) struct GateTooOld {
    remote: String,
    version: u64,
}

/// The push went to a repository that other members do not read.
pub(crate) fn pushed_elsewhere(remote: &str, detour: &Detour) -> Error {
    let Detour {
        pushed_to,
        fetched_from,
    } = detour;
    let pushed_to = pushed_to.join(", ");
    let message = format!(
        "Git pushes to {pushed_to} for {remote}, but fetches from {fetched_from}, which does not \
         show what was pushed."
    );
    Error::new(Code::PushedElsewhere, message).hint(push_where_fetched(remote))
}

/// The remote refuses the commit of a proposal.
pub(super) fn proposal_refused(
    remote: &str,
    refused: &RefusedProposal,
    is_withdrawn: bool,
) -> Error {
    let message = describe_refused_proposal(remote, refused, is_withdrawn);
    let next = if is_withdrawn {
        Hint::words(replace_refused(refused.id))
    } else {
        hints::withdraw(refused.id)
    };
    let details = serde_json::json!({
        "refs": {}, "remote": refused.lines, "proposal": refused.id, "withdrawn": is_withdrawn,
    });
    Error::new(Code::Refused, message)
        .hint(next)
        .details(details)
}

/// A gate accepts no further entry, because the host refuses the commit of one of these proposals.
pub(super) fn lane_blocked(
    remote: &str,
    first: &RefusedProposal,
    others: &[RefusedProposal],
) -> Error {
    let mut error = proposal_refused(remote, first, false);
    if !others.is_empty() {
        let ids = with_commas(others.iter().map(|other| other.id.short()));
        let advice = format!(
            "the push also had the commits of {ids}; withdraw each proposal that has what the \
             remote refuses: git quorum withdraw ID"
        );
        error = error.hint(advice);
    }
    error
}

/// The usual cause when a host, and not a gate, refuses a decided move.
#[derive(Debug, thiserror::Error)]
#[error(
    "If the server reserves the branch for a landing account, keep the watcher of that account \
     running. Once it has landed this decision, this clone leaves landing to it."
)]
pub(crate) struct LandingForbidden;

/// What a remote said when it did not take a push.
#[derive(Debug, Clone, Default)]
pub(crate) struct PushReply {
    reasons: BTreeMap<String, String>,
    lines: Vec<String>,
}

impl PushReply {
    pub(crate) fn new(reasons: BTreeMap<String, String>, lines: Vec<String>) -> Self {
        Self { reasons, lines }
    }

    /// Succeeds if the remote has everything. Else returns why it has not, as an error.
    pub(crate) fn require_done(outcome: PushOutcome, remote: &str) -> Result<()> {
        match outcome {
            PushOutcome::Done => Ok(()),
            PushOutcome::Behind { reasons, lines } => Err(Self::new(reasons, lines).busy(remote)),
            PushOutcome::Refused { reasons, lines } => {
                Err(Self::new(reasons, lines).refused(remote))
            }
            PushOutcome::Elsewhere(detour) => Err(pushed_elsewhere(remote, &detour)),
        }
    }

    /// The remote could not take a push now, although it was tried several times.
    pub(crate) fn busy(self, remote: &str) -> Error {
        self.error(Code::Busy, &format!("{remote} could not take the push now"))
            .hint(hints::sync())
    }

    /// The remote refuses the push for good.
    pub(crate) fn refused(self, remote: &str) -> Error {
        self.error(Code::Refused, &format!("{remote} refused the push"))
    }

    /// The remote refuses a decided move. Adds advice unless a gate refused, which gives its own.
    pub(crate) fn landing_refused(self, remote: &str) -> Error {
        if self.lines.iter().any(|line| line.contains(": refused [")) {
            return self.refused(remote);
        }
        let advice = "the decision stays, and an account that may push there must land it, such as \
                      the landing account";
        self.refused(remote)
            .hint(advice)
            .caused_by(LandingForbidden)
    }

    fn error(self, code: Code, what: &str) -> Error {
        let message = format!("{what}{}", self.explanation());
        Error::new(code, message)
            .details(serde_json::json!({"refs": self.reasons, "remote": self.lines}))
    }

    /// The reasons that the remote gave. A reason that its hooks explain at length is not repeated
    /// for each ref.
    fn explanation(&self) -> String {
        let why: Vec<_> = self
            .reasons
            .iter()
            .filter(|(_, why)| !self.lines_explain(why))
            .map(|(name, why)| format!("{name}: {why}"))
            .collect();
        let mut text = if why.is_empty() {
            String::new()
        } else {
            format!(": {}", why.join("; "))
        };
        for line in &self.lines {
            text.push_str("\n  ");
            text.push_str(line);
        }
        text
    }

    /// Whether the server's lines already give this short reason in full.
    fn lines_explain(&self, reason: &str) -> bool {
        let is_short = reason.starts_with("gate: ") || reason == "pre-receive hook declined";
        is_short && !self.lines.is_empty()
    }
}

fn push_where_fetched(remote: &str) -> Hint {
    let key = shell_word(&format!("remote.{remote}.pushurl"));
    // Git applies no `pushInsteadOf` to this setting.
    let url = format!("\"$(git remote get-url {})\"", shell_word(remote));
    Hint::after(
        "if the second is a copy of the first, run `git quorum sync` later; else push where \
                 you fetch",
        format!("git config --replace-all {key} {url}"),
    )
}
