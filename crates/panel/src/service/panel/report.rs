//! What `start` asks of the service about a panel, and the service's answer.

use std::collections::BTreeMap;
use std::path::Path;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Digest;
use git_quorum_repository::signer::new_nonce;
use git_quorum_team::{Context, Result};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::proof::{Proof, Trial};
use crate::service::state::StateFile;

/// How the service fared with a panel.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Report {
    /// The request that it answers, and the process that wrote it.
    pub request: String,
    pub process: u32,
    /// The digest of the settings and commands that the proof has tried.
    pub basis: Option<Digest>,
    pub proof: Proof,
    /// Why the panel does not run.
    pub failure: Option<String>,
}

/// What one run of `start` has tried. The other results are those of earlier runs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TriedNow {
    /// The checks that ran.
    pub checks: Vec<MemberName>,
    /// The reviewers that ran.
    pub reviewers: Vec<MemberName>,
    /// Whether the service has tried the login to the forge.
    pub mirror: bool,
}

impl Report {
    /// Reads the last report about the panel in a directory.
    pub fn read(directory: &Path) -> Result<Option<Self>> {
        StateFile::REPORT.read(directory)
    }

    /// Returns whether this process of the service has written it after the latest request.
    pub(crate) fn is_current(&self, directory: &Path, process: Option<u32>) -> bool {
        Some(self.process) == process && self.request == request_in(directory)
    }

    /// Returns whether the panel runs, and all trials have passed.
    pub(crate) fn is_complete(&self) -> bool {
        self.failure.is_none() && self.proof.is_complete()
    }

    /// Returns what the service has tried after an earlier report.
    pub(crate) fn tried_since(&self, earlier: Option<&Self>) -> TriedNow {
        let known = match earlier {
            _ if self.basis.is_none() => return TriedNow::default(),
            Some(earlier) if earlier.basis == self.basis => {
                if earlier.request == self.request || self.failure.is_some() {
                    return TriedNow::default();
                }
                &earlier.proof
            }
            _ => &Proof::default(),
        };
        TriedNow {
            checks: not_passed_in(&known.checks, &self.proof.checks),
            reviewers: not_passed_in(&known.reviewers, &self.proof.reviewers),
            mirror: self.proof.mirror.is_some(),
        }
    }

    /// Asks the service to open a panel again, and to repeat the trials that have failed.
    pub fn request(directory: &Path) -> Result<()> {
        let nonce = new_nonce()?.to_string();
        StateFile::REQUEST.write(directory, &nonce)
    }
}

fn not_passed_in(
    known: &BTreeMap<MemberName, Trial>,
    trials: &BTreeMap<MemberName, Trial>,
) -> Vec<MemberName> {
    let names = trials.keys().cloned();
    Vec::from_iter(names.filter(|name| known.get(name) != Some(&Trial::Passed)))
}

/// Returns the latest request. One that cannot be read counts as none: `start` fails when it writes
/// the next one.
pub(crate) fn request_in(directory: &Path) -> String {
    let request = StateFile::REQUEST.read(directory);
    request.ok().flatten().unwrap_or_default()
}

/// Returns the context in which the members of the panel in a directory sign. Their sign state is
/// beside their keys, because the variables of the service depend on who has started it.
pub(crate) fn context_of_panel(context: &Context, directory: &Path) -> Context {
    Context {
        sign_state: Ok(directory.join("state")),
        ..context.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a report in which `a` has passed, and `b` has failed.
    fn report(request: &str, settings: &str) -> Report {
        let words = String::new();
        let trials = [("a", Trial::Passed), ("b", Trial::Failed { words })];
        let mut report = Report {
            request: request.to_owned(),
            basis: Some(Digest::of(settings.as_bytes())),
            ..Report::default()
        };
        report.proof.reviewers = trials.map(|(name, it)| (name.parse().unwrap(), it)).into();
        report
    }

    #[test]
    fn only_new_settings_and_a_new_request_lead_to_trials() {
        let earlier = report("1", "old");
        let unopened = Report {
            failure: Some("The clone is gone.".to_owned()),
            ..report("2", "old")
        };
        for (earlier, later, tried) in [
            (None, report("1", "old"), &["a", "b"][..]),
            (Some(&earlier), report("1", "new"), &["a", "b"]),
            (Some(&earlier), report("2", "old"), &["b"]),
            (Some(&earlier), report("1", "old"), &[]),
            (Some(&earlier), unopened, &[]),
        ] {
            let names = later.tried_since(earlier).reviewers;
            assert_eq!(Vec::from_iter(names.iter().map(MemberName::as_str)), tried);
        }
    }
}
