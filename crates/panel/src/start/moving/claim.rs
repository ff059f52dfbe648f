//! The ref on the forge that decides which machine runs an exported panel (`ledger-spec/steps.md`,
//! "Moved panels").

use std::time::{Duration, Instant};

use git_quorum_audit::dsse::{Envelope, EnvelopeSignature};
use git_quorum_core::consensus::dsse_encoding;
use git_quorum_core::id::{LedgerNonce, Oid};
use git_quorum_repository::failpoint;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::repo::{
    Environment, Expect, ObjectKind, PushReport, RefPush, Repo, TransportError,
};
use git_quorum_repository::signer::{PassphraseSource, Signer, new_nonce};
use git_quorum_team::file::json_line;
use git_quorum_team::host::Host;
use git_quorum_team::session::Session;
use git_quorum_team::session::service::FORGE_MEMBER;
use git_quorum_team::{Code, Error, Result, parse_name, public_key};
use serde::{Deserialize, Serialize};

use crate::service::forge::{GitLogin, find_rival, unknown_lanes};
use crate::service::panel::settings::Settings;
use crate::service::restore::own_members;
use crate::service::state::{Move, PanelHome, Rival, SignedSettings};
use crate::start::request::usage;

const PREFIX: &str = "refs/quorum-moves/";
const FILE: &str = "claim";
const PAYLOAD_TYPE: &str = "application/vnd.git-quorum.move+json";

/// The largest file of a claim, in bytes.
const FILE_BYTES: u64 = 4096;

#[derive(Serialize, Deserialize)]
struct Claim {
    id: LedgerNonce,
    claimant: LedgerNonce,
}

/// The forge of a panel, with the panel's own login.
pub(crate) struct Claims<'a> {
    panel: &'a PanelHome,
    git: GitLogin,
    url: String,
}

/// Returns the key with which a panel signs claims and adapted settings.
pub(crate) fn signer_of(panel: &PanelHome) -> Result<Signer> {
    let key = panel.key(&parse_name(FORGE_MEMBER)?);
    Ok(Signer::from_file(&key, &PassphraseSource::none())?)
}

impl<'a> Claims<'a> {
    /// Fails if the panel has no forge. Sends nothing.
    pub(crate) fn open(panel: &'a PanelHome, host: &Host) -> Result<Self> {
        let signed = SignedSettings::require(&panel.settings())?;
        let settings = Settings::parse(signed.text(), &panel.settings(), host)?;
        let Some(mirror) = &settings.mirror else {
            let message = "This panel has no forge, so no clone could reach it on another machine.";
            let next = "add a remote origin, which may be any bare repository that both machines \
                        reach, and run: git quorum start --mirror";
            return Err(usage(message, next));
        };
        let git = settings.git(&Environment::scrubbed(host.environment.clone()))?;
        let clone = Repo::discover_with(&panel.clone_directory(), git)?;
        Ok(Self {
            panel,
            git: GitLogin::new(&clone, &mirror.url, mirror.login())?,
            url: mirror.url.clone(),
        })
    }

    /// Gives the forge this much time for all further requests.
    pub(crate) fn within(mut self, limit: Duration) -> Self {
        self.git.repo = self.git.repo.with_deadline(Instant::now() + limit);
        self
    }

    /// Fails unless the forge accepts claims. Otherwise no machine could run an exported panel.
    pub(crate) fn probe(&self) -> Result<()> {
        let id = new_nonce()?;
        let commit = self.git.repo.commit_of_one_file(FILE, "Only a test.\n")?;
        let report = self.push(id, Expect::Absent, Some(commit))?;
        if !report.is_ok() {
            return Err(refused(&report));
        }
        // A ref that stays names no move, so it does no harm.
        self.push(id, Expect::Is(commit), None).map(drop)
    }

    /// Returns who has claimed a move. `None` if nobody has.
    pub(crate) fn claimant(&self, id: LedgerNonce) -> Result<Option<LedgerNonce>> {
        let name = format!("{PREFIX}{id}");
        let all = format!("{PREFIX}*");
        let listing = self.git.run(|repo| repo.ls_remote(&self.url, &[&all]))?;
        let listed = listing.map_err(not_reached)?;
        let Some(&commit) = listed.get(&name) else {
            return Ok(None);
        };
        self.fetch(std::slice::from_ref(&name))?;
        match self.read(commit)? {
            Some(claim) if claim.id == id => Ok(Some(claim.claimant)),
            _ => {
                let message = format!(
                    "{name} on the forge is not signed by this panel, so it is unknown whether \
                     another machine runs the panel."
                );
                let next = format!("if none does, delete it: git push origin --delete {name}");
                Err(Error::new(Code::Refused, message).hint(next))
            }
        }
    }

    /// Claims a move for this machine. Returns `false` if another machine was first. `session` is
    /// the ledger of this copy of the panel.
    pub(crate) fn claim(&self, record: Move, session: &mut Session) -> Result<bool> {
        if let Some(claimant) = self.claimant(record.id)? {
            return Ok(claimant == record.claimant);
        }
        self.ensure_not_behind(session)?;
        let report = self.push(record.id, Expect::Absent, Some(self.write(record)?))?;
        failpoint::point("move.claimed");
        match self.claimant(record.id)? {
            Some(claimant) => Ok(claimant == record.claimant),
            None => Err(refused(&report)),
        }
    }

    /// Fails if the forge has an entry of the panel's members that this copy lacks.
    fn ensure_not_behind(&self, session: &mut Session) -> Result<()> {
        let own = own_members(self.panel, session)?;
        let loaded = &mut session.loaded;
        let lanes = format!("{}*", loaded.refs.prefix());
        let listed = self
            .git
            .run(|repo| repo.ls_remote(&self.url, &[&lanes]))??;
        let mut unknown = unknown_lanes(loaded, &listed);
        if self.fetch(&unknown).is_err() {
            // Rubbish in another member's lane must not stop the move.
            unknown.retain(|name| loaded.refs.owner(name).is_some_and(|it| own.contains(&it)));
            self.fetch(&unknown)?;
        }
        let Some(Rival { member, .. }) = find_rival(loaded, &listed, &own)? else {
            return Ok(());
        };
        let message = format!(
            "{member} has signed entries since this export, so another machine has run the panel. \
             This copy must not sign."
        );
        let next = "export the panel there; if that machine is lost, the owner runs in a new \
                    clone: git quorum start --again";
        Err(Error::new(Code::SignStateAhead, message).hint(next))
    }

    fn push(&self, id: LedgerNonce, old: Expect, new: Option<Oid>) -> Result<PushReport> {
        let pushed = RefPush {
            name: format!("{PREFIX}{id}"),
            old,
            new,
            rewrite: false,
        };
        let updates = [pushed];
        Ok(self
            .git
            .run(|repo| repo.push(&self.url, &updates, false))??)
    }

    fn fetch(&self, names: &[String]) -> Result<()> {
        Ok(self.git.run(|repo| repo.fetch(&self.url, names))??)
    }

    fn write(&self, Move { id, claimant, .. }: Move) -> Result<Oid> {
        let signer = signer_of(self.panel)?;
        let body = json_line(&Claim { id, claimant })?;
        let signature = signer.sign_move(&dsse_encoding(PAYLOAD_TYPE, &body))?;
        let signatures = vec![EnvelopeSignature::new(&signer.public(), &signature)];
        let text = json_line(&Envelope::new(PAYLOAD_TYPE, &body, signatures))?;
        Ok(self.git.repo.commit_of_one_file(FILE, &text)?)
    }

    /// Returns the claim in a commit. `None` unless this panel has signed it.
    fn read(&self, commit: Oid) -> Result<Option<Claim>> {
        let objects = self.git.repo.objects()?;
        if !matches!(objects.read_header(commit)?, Some((ObjectKind::Commit, _))) {
            return Ok(None);
        }
        let Some(file) = objects.entry_at(commit, FILE.as_bytes())? else {
            return Ok(None);
        };
        let Some((ObjectKind::Blob, ..=FILE_BYTES)) = objects.read_header(file.oid)? else {
            return Ok(None);
        };
        let bytes = objects.expect(file.oid, ObjectKind::Blob)?;
        let Ok(envelope) = serde_json::from_slice::<Envelope>(&bytes) else {
            return Ok(None);
        };
        let key = public_key(&self.panel.key(&parse_name(FORGE_MEMBER)?))?;
        let body = envelope.text().unwrap_or_default();
        let data = dsse_encoding(PAYLOAD_TYPE, &body);
        if !envelope.signatures.iter().any(|it| it.is_by(&key, &data)) {
            return Ok(None);
        }
        Ok(serde_json::from_str(&body).ok())
    }
}

/// The usual hints are about a remote of the clone, which a panel does not use.
fn not_reached(error: TransportError) -> Error {
    let next = "a panel keeps the address that its owner has signed, so let this account reach it, \
                and repeat the command\n\
                to use another address of the same forge: git config --global url.NEW.insteadOf OLD";
    Error::from(error).hint(next)
}

fn refused(report: &PushReport) -> Error {
    let message = format!(
        "The forge refuses a ref below {PREFIX}, which a move needs.{}",
        Untrusted(&report.remote_lines.join("\n")).barred()
    );
    let next = "let the panel push such refs there, and repeat the command";
    Error::new(Code::Refused, message).hint(next)
}
