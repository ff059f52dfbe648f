//! The outcome of a push. A push that failed only because the remote moved on can be tried again.

use std::collections::BTreeMap;

use crate::repo::{PushStatus, is_lasting_obstacle};

/// The result of a push.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PushOutcome {
    /// The remote has everything.
    Done,
    /// A ref moved or was locked on the remote. Sync again and retry.
    Behind {
        /// The reason for each ref.
        reasons: BTreeMap<String, String>,
        /// The output of the remote's hooks.
        lines: Vec<String>,
    },
    /// The remote refused the push.
    Refused {
        /// The reason for each ref.
        reasons: BTreeMap<String, String>,
        /// The output of the remote's hooks.
        lines: Vec<String>,
    },
    /// The push went to another repository than the one that this clone fetches from.
    Elsewhere(Detour),
}

/// A push that does not reach the repository that entries are fetched from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Detour {
    /// The addresses that the push went to, without secrets.
    pub pushed_to: Vec<String>,
    /// The address that this clone fetches from, without secrets.
    pub fetched_from: String,
}

/// The reasons by which a remote says that a ref moved or was locked. The first ones are messages
/// of Git about a lock, a changed value, and a directory that housekeeping removed during a write.
/// The others are codes of the gate.
const MOVED: [&str; 8] = [
    "failed to update ref",
    "cannot lock ref",
    "fetch first",
    "unable to migrate objects",
    "gate: STALE",
    "gate: LANE_WENT_BACK",
    "gate: CONFLICT",
    "gate: GATE_BUSY",
];

impl PushOutcome {
    /// Returns whether the host refused the push, and neither the gate nor a full disk.
    pub fn is_refused_by_host(&self) -> bool {
        let Self::Refused { reasons, lines } = self else {
            return false;
        };
        let is_of_gate = |text: &str| text.starts_with("gate: ") || text.contains(": refused [");
        let mut texts = reasons.values().chain(lines);
        !texts.any(|text| is_of_gate(text) || is_lasting_obstacle(text))
    }

    /// Returns whether a gate refused a lane because one of its proposals lacks its ref.
    pub(super) fn is_proposal_missing(&self) -> bool {
        self.is_refused_with("PROPOSAL_MISSING")
    }

    /// Returns whether a gate refused a lane because its member was removed.
    pub fn is_member_removed(&self) -> bool {
        self.is_refused_with("MEMBER_REMOVED")
    }

    /// Returns whether a gate refused the push for its size.
    pub(super) fn is_too_much(&self) -> bool {
        self.is_refused_with("TOO_MUCH")
    }

    fn is_refused_with(&self, code: &str) -> bool {
        let Self::Refused { reasons, lines } = self else {
            return false;
        };
        let mut texts = reasons.values().chain(lines);
        texts.any(|text| text.contains(code))
    }

    /// Returns the outcome of a push that failed. `lines` are the output of the remote's hooks.
    pub(super) fn of_failure(refs: &BTreeMap<String, PushStatus>, lines: Vec<String>) -> Self {
        // Git gives the same reason for a ref that moved and for one that can never be written.
        let is_lasting = lines.iter().any(|line| is_lasting_obstacle(line));
        let lines_say_moved = lines.iter().any(|line| says_moved(line));
        let mut reasons = BTreeMap::new();
        let mut has_moved = false;
        for (name, status) in refs {
            let why = match status {
                PushStatus::Ok | PushStatus::UpToDate => continue,
                PushStatus::Rejected(why) => {
                    // The local git held the ref back: the remote's value is no ancestor of ours.
                    // In an atomic push it holds back the other refs too, and says so.
                    has_moved |= !why.contains("atomic");
                    why
                }
                PushStatus::RemoteRejected(why) => {
                    let is_moved = lines_say_moved || MOVED.iter().any(|sign| why.contains(sign));
                    has_moved |= is_moved && !is_lasting && !is_lasting_obstacle(why);
                    why
                }
                PushStatus::Unreported(why) => {
                    has_moved = true;
                    why
                }
            };
            reasons.insert(name.clone(), why.clone());
        }
        if has_moved {
            Self::Behind { reasons, lines }
        } else {
            Self::Refused { reasons, lines }
        }
    }
}

/// Returns whether a line of the remote says that a ref moved. The gate can refuse a push before
/// Git names a reason for each ref, and without a gate that reason is "atomic transaction failed".
fn says_moved(line: &str) -> bool {
    let races = [" but expected ", "reference already exists", "File exists"];
    let has_lost_race =
        line.contains("cannot lock ref") && races.iter().any(|it| line.contains(it));
    has_lost_race
        || line.ends_with(": refused [STALE]")
        || line.ends_with(": refused [LANE_WENT_BACK]")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(why: &str, line: &str) -> PushOutcome {
        let name = "refs/heads/main".to_owned();
        let refs = BTreeMap::from([(name, PushStatus::RemoteRejected(why.to_owned()))]);
        let lines = vec![line.to_owned(), "  next: git quorum sync".to_owned()];
        PushOutcome::of_failure(&refs, lines)
    }

    /// The reason that Git gives when the hook refuses the whole push.
    const BY_HOOK: &str = "pre-receive hook declined";

    #[test]
    fn a_push_can_be_tried_again_if_a_ref_moved_meanwhile() {
        for (why, line) in [
            ("gate: STALE", "x"),
            ("gate: LANE_WENT_BACK", "x"),
            ("gate: CONFLICT", "x"),
            ("failed to update ref", "x"),
            (
                "atomic transaction failed",
                "error: cannot lock ref 'refs/a': is at 12 but expected 34",
            ),
            (
                "atomic transaction failed",
                "error: cannot lock ref 'refs/a': reference already exists",
            ),
            ("unable to migrate objects to permanent storage", "x"),
            (BY_HOOK, "refs/heads/main: refused [STALE]"),
            (
                BY_HOOK,
                "refs/quorum/0123456789abcdef/lane/a: refused [LANE_WENT_BACK]",
            ),
        ] {
            let outcome = outcome(why, line);
            assert!(
                matches!(outcome, PushOutcome::Behind { .. }),
                "{why} {line}"
            );
        }
    }

    #[test]
    fn a_push_is_refused_if_another_try_cannot_help() {
        for (why, line) in [
            (BY_HOOK, "refs/heads/main: refused [NOT_DECIDED]"),
            ("gate: NOT_DECIDED", "  it is [STALE]"),
            (
                "failed to update ref",
                "error: cannot lock ref 'refs/heads/a/b': 'refs/heads/a' exists; cannot create \
                 'refs/heads/a/b'",
            ),
            (
                "unable to migrate objects to permanent storage",
                "error: unable to write file objects/12/34: No space left on device",
            ),
        ] {
            let outcome = outcome(why, line);
            assert!(
                matches!(outcome, PushOutcome::Refused { .. }),
                "{why} {line}"
            );
        }
    }
}
