//! What a team's clone knows about its server, without a shell there (ADR 0066).

use git_quorum_core::charter::RefName;
use git_quorum_forge_types::GitAddress;
use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{LANDING_KEY, remote_label};
use git_quorum_repository::store::has_gate;

use super::doctor::is_landing_account;
use crate::Result;
use crate::changes::standing::reader::LANDING_ACCOUNT_KEY;
use crate::session::host_answers::{HostAnswer, HostAnswers};
use crate::session::settings::team_author;
use crate::session::{Session, usual_remote};

/// The finding that says that the host has refused a landing.
pub const LANDING_REFUSED: &str = "landing-refused";

/// The finding about a landing of this clone that the server has accepted.
const LANDING_ACCEPTED: &str = "landing-accepted";

/// How many refs one finding names.
const REFS_NAMED: usize = 3;

/// Where the ledger of a clone is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ServerKind {
    /// A repository on this machine, or one whose gate has answered.
    Own,
    /// A host on which its own rules protect the refs.
    Hosted,
    Unknown,
}

/// The kind of a server, and what it has done with the landings of this clone.
pub struct ServerView {
    pub kind: ServerKind,
    pub findings: Vec<Finding>,
}

impl ServerView {
    /// Returns `None` without a remote. If the remote has accepted a landing, this asks it whether it
    /// has a gate, with a push that changes nothing.
    pub fn of(session: &Session) -> Result<Option<Self>> {
        let repo = &session.repo;
        let Some(remote) = usual_remote(repo)? else {
            return Ok(None);
        };
        let is_account = is_landing_account(repo)?;
        let address = repo.fetch_address(&remote)?;
        let has_landing_key = repo.config(LANDING_KEY)?.is_some();
        let kind = if is_account || has_landing_key || repo.is_on(LANDING_ACCOUNT_KEY)? {
            ServerKind::Hosted
        } else if GitAddress::parse(&address).local_path().is_some() {
            ServerKind::Own
        } else {
            ServerKind::Unknown
        };
        let mut view = Self {
            kind,
            findings: Vec::new(),
        };
        let answers = HostAnswers::of(session, &remote);
        let (accepted, refused): (Vec<_>, Vec<_>) = answers
            .list()
            .partition(|(_, answer)| *answer == HostAnswer::Accepted);
        if !refused.is_empty() {
            view.add_refusals(session, &remote, &answers, &refused)?;
        }
        // What the host accepts from that key says nothing about the user's own pushes.
        if !accepted.is_empty() && !has_landing_key {
            view.add_acceptances(session, &remote, &accepted, is_account);
        }
        Ok(Some(view))
    }

    fn add_refusals(
        &mut self,
        session: &Session,
        remote: &str,
        answers: &HostAnswers<'_>,
        refused: &[(&str, HostAnswer)],
    ) -> Result<()> {
        self.kind = ServerKind::Hosted;
        let mut are_reserved = true;
        for (name, _) in refused {
            let value = session.ref_value(name)?;
            are_reserved &= name
                .parse::<RefName>()
                .is_ok_and(|it| answers.is_reserved(&it, value));
        }
        let start = format!(
            "{} has refused this clone's landing on {}",
            remote_label(remote),
            names_of(refused)
        );
        if are_reserved {
            let found = format!("{start}, and another account lands there");
            self.add(LANDING_REFUSED, Status::Proven, found, "");
        } else {
            let found = format!("{start}, and nobody has landed that decision since");
            let mend =
                "start the watcher of the landing account, or let the host accept its pushes";
            self.add(LANDING_REFUSED, Status::Missing, found, mend);
        }
        Ok(())
    }

    fn add_acceptances(
        &mut self,
        session: &Session,
        remote: &str,
        accepted: &[(&str, HostAnswer)],
        is_account: bool,
    ) {
        let check = LANDING_ACCEPTED;
        let start = format!(
            "{} has accepted this clone's landing on {}",
            remote_label(remote),
            names_of(accepted)
        );
        match has_gate(&session.repo, &session.loaded.refs, remote) {
            Ok(true) => {
                self.kind = ServerKind::Own;
                self.add(
                    check,
                    Status::Proven,
                    format!("{start}, and has a gate"),
                    "",
                );
            }
            Ok(false) if is_account || is_own_box(session) => {
                let found = format!("{start}, and this clone is its landing account");
                self.add(check, Status::Proven, found, "");
            }
            Ok(false) if matches!(team_author(&session.repo), Ok(Some(_))) => {
                let found = format!(
                    "{} has no gate, so only the hooks of this clone refuse what nobody decided",
                    remote_label(remote)
                );
                let fix = "on a server of your own, run: git --git-dir=. quorum install --server";
                self.add(check, Status::Missing, found, fix);
            }
            Ok(false) => {
                if self.kind == ServerKind::Unknown {
                    self.kind = ServerKind::Hosted;
                }
                let found = format!(
                    "{start}, and has no gate, so this account can also push what nobody decided"
                );
                let mend = "unless this is the landing account, reserve the branch for that \
                            account in the host's settings";
                self.add(check, Status::Missing, found, mend);
            }
            Err(error) => {
                let found = format!("{start}, but did not say whether it has a gate: {error}");
                let mend = "repeat this command when the remote can be reached";
                self.add(check, Status::NotTestable, found, mend);
            }
        }
    }

    fn add(&mut self, check: &'static str, status: Status, found: String, mend: &str) {
        self.findings.push(Finding {
            check,
            status,
            weight: Weight::Advised,
            found,
            mend: mend.to_owned(),
        });
    }
}

/// Returns whether this clone is that of the only voter, which must be able to land.
fn is_own_box(session: &Session) -> bool {
    match (session.charter(), session.member()) {
        (Ok((_, charter)), Ok(Some(own))) => {
            charter.voters().all(|it| it.name == own) && !charter.may_approve(&own)
        }
        _ => false,
    }
}

fn names_of(answers: &[(&str, HostAnswer)]) -> String {
    let names = answers.iter().map(|(name, _)| RefName::shorten(name));
    quote::first_few(names.map(quote::line), REFS_NAMED)
}
