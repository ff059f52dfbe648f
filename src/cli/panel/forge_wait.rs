//! The short wait of `propose --wait` for the push of its landing.

use std::time::{Duration, Instant};

use git_quorum_panel::service::forge::{Delivery, MirrorState};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::agenda::progress::Progress;
use git_quorum_team::changes::standing::value::Stage;

use super::home::health_of;
use crate::cli::style::Text;

/// How long the author waits for a push. A forge that hangs delays her no longer.
const LONGEST: Duration = Duration::from_secs(5);

/// The pause between two readings of the mirror's state.
const INTERVAL: Duration = Duration::from_millis(100);

/// Waits for the push of a landed change, and says if the forge still lacks it.
pub(crate) fn await_delivery(repo: &Repo, progress: &Progress) -> Vec<Text> {
    match await_push(repo, progress) {
        None | Some((Delivery::Confirmed, _)) => Vec::new(),
        Some((Delivery::HeldBack, mirror)) => {
            let why = quote::continued(&mirror.describe());
            vec![
                format!("nobody can pull it from the forge yet, because {why}").into(),
                "tell the owner; `git quorum next` shows her what to do".into(),
            ]
        }
        Some(_) => {
            vec!["the forge has not confirmed it yet; `git quorum status` shows when it has".into()]
        }
    }
}

/// Waits while the panel pushes a landed change, but not for a push that is due only later. Returns
/// `None` unless the change has landed on a branch that a panel on this machine mirrors.
fn await_push(repo: &Repo, progress: &Progress) -> Option<(Delivery, MirrorState)> {
    let started = Instant::now();
    loop {
        let (delivery, mirror) = delivery(repo, progress)?;
        if delivery != Delivery::UnderWay || started.elapsed() >= LONGEST {
            return Some((delivery, mirror));
        }
        std::thread::sleep(INTERVAL);
    }
}

fn delivery(repo: &Repo, progress: &Progress) -> Option<(Delivery, MirrorState)> {
    let view = &progress.proposal;
    if progress.stage != Stage::Landed || view.status.is_for_forge {
        return None;
    }
    let commit = progress.commit?;
    let mirror = health_of(repo)?.mirror?;
    if view.subject.ref_name() != Some(&mirror.branch) {
        return None;
    }
    let found = repo.objects().and_then(|it| mirror.delivery(&it, commit));
    // The change has landed, so this failure must not become the result of the command.
    found
        .inspect_err(|error| tracing::info!(%error, "the state of the push is not known"))
        .ok()
        .map(|delivery| (delivery, mirror))
}
