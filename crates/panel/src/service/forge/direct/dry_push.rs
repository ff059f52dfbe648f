//! Finds out whether a panel can push to its forge, and changes nothing there.

use std::time::{Duration, Instant};

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::Oid;
use git_quorum_team::session::Session;
use git_quorum_team::session::ref_choice::choose_ref;
use git_quorum_team::{Code, Error, Result};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::service::forge::condition::{ForgeResult, MirrorCondition};
use crate::service::forge::connection::Commits as _;
use crate::service::forge::remote::ForgeRemote;
use crate::service::forge::rival::{find_rival, unknown_lanes};
use crate::service::forge::settings::MirrorSettings;

/// How long a person waits for the result.
const DEADLINE: Duration = Duration::from_secs(30);

/// Whether a panel can push.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "push", rename_all = "kebab-case")]
pub enum DryPush {
    /// The forge lets the panel log in to write.
    Possible { branch: ForgeBranch },
    /// The panel cannot log in, may not write, or does not trust the host. A deploy key or a token
    /// may help. `words` are untrusted text.
    Denied { words: String },
    /// The forge did not respond, or git failed. `words` are untrusted text.
    Failed { words: String },
}

/// What the protected branch holds on the forge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ForgeBranch {
    /// The branch does not exist. The first push creates it.
    Absent,
    /// It holds what has landed.
    Current,
    /// It lacks commits, which the first push sends.
    Behind,
    /// It has commits that have not landed, for which the panel proposes a merge.
    Foreign,
}

/// The protected branch at the home of the ledger, in either mode.
struct OwnBranch {
    branch: RefName,
    commit: Oid,
}

impl OwnBranch {
    fn read(session: &Session, settings: &MirrorSettings) -> Result<Self> {
        let branch = choose_ref(session, settings.branch.as_deref())?;
        let Some(commit) = session.ref_value(branch.as_str())? else {
            let message = format!("{branch} does not exist, so the forge gets nothing.");
            return Err(Error::new(Code::NotFound, message));
        };
        Ok(Self { branch, commit })
    }
}

/// Logs in to the forge as the mirror does, also if the mirror is paused. Takes at most 30 seconds.
///
/// A forge applies its rules for branches only to a push that sends something. So it stays unknown
/// whether they admit the panel, and whether they refuse others.
pub(crate) fn dry_push(session: &Session, settings: &MirrorSettings) -> Result<DryPush> {
    let repo = session.repo.with_deadline(Instant::now() + DEADLINE);
    let forge = ForgeRemote::new(&repo, settings)?;
    Ok(
        match rehearse(&forge, &OwnBranch::read(session, settings)?) {
            Ok(branch) => DryPush::Possible { branch },
            Err(MirrorCondition::Denied { words }) => DryPush::Denied { words },
            Err(failure) => DryPush::Failed {
                words: failure.words().unwrap_or_default().to_owned(),
            },
        },
    )
}

fn rehearse(forge: &ForgeRemote, landed: &OwnBranch) -> ForgeResult<ForgeBranch> {
    forge.rehearse_push(&landed.branch, landed.commit)?;
    let objects = forge.repo.objects()?;
    Ok(
        match forge.list(&landed.branch)?.get(landed.branch.as_str()) {
            None => ForgeBranch::Absent,
            Some(&commit) if commit == landed.commit => ForgeBranch::Current,
            Some(&commit) if objects.includes(landed.commit, commit)? => ForgeBranch::Behind,
            Some(_) => ForgeBranch::Foreign,
        },
    )
}

/// Returns whether the forge has commits that have not landed, or entries of the members `own` that
/// the ledger lacks. A forge that cannot be read shows neither.
pub(crate) fn is_forge_ahead(
    mut session: Session,
    settings: &MirrorSettings,
    own: &[MemberName],
) -> Result<bool> {
    let repo = session.repo.with_deadline(Instant::now() + DEADLINE);
    let forge = ForgeRemote::new(&repo, settings)?;
    let landed = OwnBranch::read(&session, settings)?;
    let loaded = &mut session.loaded;
    let listed = forge.list(&landed.branch).unwrap_or_default();
    // A forge also merges while the panel is off. Its published lanes tell more than its branch.
    let lanes_suffice = settings.publish_ledger && loaded.tally.period(&landed.branch).is_some();
    if !lanes_suffice
        && let Some(&commit) = listed.get(landed.branch.as_str())
        && !loaded.objects().includes(landed.commit, commit)?
    {
        return Ok(true);
    }
    let unfetched = forge.fetch_each(&unknown_lanes(loaded, &listed));
    Ok(!unfetched.is_empty() || find_rival(loaded, &listed, own)?.is_some())
}
