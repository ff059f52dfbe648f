//! What an examination finds, as plain data. Knows no repository and no rule.

use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

/// What is known of a protection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// The protection was tested and held. For a setting: it was read.
    Proven,
    /// The protection did not hold, or is not there.
    Missing,
    /// The protection could not be tested, so nobody knows whether it holds.
    NotTestable,
}

/// How much depends on a protection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Weight {
    /// Without it the gate can be passed, or refuses what it should allow.
    Needed,
    /// Without it the gate holds, and something else is worse.
    Advised,
}

/// One protection, examined.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Finding {
    /// A stable name.
    pub check: &'static str,
    /// What is known of the protection.
    #[serde(rename = "standing")]
    pub status: Status,
    /// How much depends on it.
    pub weight: Weight,
    /// What was tested or read, and with what result.
    pub found: String,
    /// The command or the step that fixes it, or that makes the test possible. Empty if the
    /// protection is proven.
    pub mend: String,
}

/// Which of Git's two ends a repository is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RepositoryKind {
    /// A bare repository that people push to.
    Server,
    /// A repository with a working tree that people work in.
    Clone,
}

/// One repository, examined.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Diagnosis {
    /// Which end the repository is.
    #[serde(rename = "role")]
    pub kind: RepositoryKind,
    /// The git directory.
    pub repository: PathBuf,
    /// The pinned ledger. `None` if none is pinned.
    pub ledger: Option<EntryId>,
    /// The findings, in the order in which to read them.
    pub findings: Vec<Finding>,
}

impl Diagnosis {
    /// Whether every needed protection is proven.
    pub fn is_sound(&self) -> bool {
        self.unproven().next().is_none()
    }

    /// Iterates over the needed protections that are missing or could not be tested.
    pub fn unproven(&self) -> impl Iterator<Item = &Finding> {
        self.findings
            .iter()
            .filter(|finding| finding.status != Status::Proven && finding.weight == Weight::Needed)
    }
}

/// What to say about a protection that is there, and about one that is not.
#[derive(Debug, Clone, Copy)]
pub(super) struct Wording<'a> {
    pub holds: &'a str,
    pub missing: &'a str,
}

/// The findings so far.
#[derive(Debug, Default)]
pub(super) struct Findings(pub Vec<Finding>);

impl Findings {
    /// Adds a finding. `mend` counts only if the protection is not proven.
    pub(super) fn add(
        &mut self,
        check: &'static str,
        weight: Weight,
        status: Status,
        found: String,
        mend: &str,
    ) {
        let mend = if status == Status::Proven { "" } else { mend };
        self.0.push(Finding {
            check,
            status,
            weight,
            found,
            mend: mend.to_owned(),
        });
    }

    /// Adds a protection that either holds or is missing.
    pub(super) fn judge(
        &mut self,
        check: &'static str,
        weight: Weight,
        holds: bool,
        wording: Wording<'_>,
        mend: &str,
    ) {
        let (status, found) = if holds {
            (Status::Proven, wording.holds)
        } else {
            (Status::Missing, wording.missing)
        };
        self.add(check, weight, status, found.to_owned(), mend);
    }

    /// The same as [`Self::judge`], for a protection that is needed.
    pub(crate) fn need(
        &mut self,
        check: &'static str,
        holds: bool,
        wording: Wording<'_>,
        mend: &str,
    ) {
        self.judge(check, Weight::Needed, holds, wording, mend);
    }

    /// The same as [`Self::judge`], for a protection that is advised.
    pub(crate) fn want(
        &mut self,
        check: &'static str,
        holds: bool,
        wording: Wording<'_>,
        mend: &str,
    ) {
        self.judge(check, Weight::Advised, holds, wording, mend);
    }

    /// Adds a protection that holds if `found` is empty. Otherwise the finding lists `found` after
    /// `wording.missing`.
    pub(super) fn expect_none(
        &mut self,
        check: &'static str,
        weight: Weight,
        found: &[String],
        wording: Wording<'_>,
        mend: &str,
    ) {
        let wording = Wording {
            missing: &format!("{}: {}", wording.missing, found.join(", ")),
            ..wording
        };
        self.judge(check, weight, found.is_empty(), wording, mend);
    }

    /// Adds a needed protection that is missing, why, and what restores it.
    pub(super) fn missing(&mut self, check: &'static str, why: &str, mend: &str) {
        self.add(check, Weight::Needed, Status::Missing, why.to_owned(), mend);
    }

    /// Adds a needed protection that could not be tested, why, and what makes the test possible.
    pub(super) fn not_tested(&mut self, check: &'static str, why: &str, mend: &str) {
        let (weight, status) = (Weight::Needed, Status::NotTestable);
        self.add(check, weight, status, why.to_owned(), mend);
    }

    /// Adds a protection of which nothing is known, because a file could not be read.
    pub(super) fn not_read(&mut self, check: &'static str, weight: Weight, why: impl ToString) {
        let mend = "repair it, or run this as a user that can read it";
        self.add(check, weight, Status::NotTestable, why.to_string(), mend);
    }
}
