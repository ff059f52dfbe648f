//! When a failed test counts: which runs a job makes, and what they prove.
//!
//! A failure counts only if it happened cold and alone. So neither the warm state nor another check
//! can turn a change away. A batch needs only one failed run, because its failure blames no change.
//!
//! Each function takes the runs of a job so far, and returns the next run or the result. `check_run`
//! and the simulator make the runs.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Warmth;

use super::company::Company;
use super::due::CheckId;
use crate::changes::checks::retry::SECOND_RUN;
use crate::changes::reviewing::check::CheckOutcome;
use crate::{Code, Error, Result};

/// What a job does next.
pub enum Next<T> {
    Run(Run),
    /// The job ends with this result.
    Done(T),
}

/// One run of the command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Run {
    pub commit: Oid,
    /// A directory without warm state runs cold, whatever this asks for.
    pub warmth: Warmth,
    pub company: Company,
}

/// How a run ended.
pub struct Ended {
    pub outcome: CheckOutcome,
    pub was_cold_and_alone: bool,
}

/// The value of a ref without the proposal.
#[derive(Debug, Clone, Copy)]
pub struct Base {
    pub commit: Oid,
    pub has_passed_lately: bool,
}

/// What a job on a proposal tests. That decides how many failed runs its failure takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Candidate {
    /// One change, whose files have not been tested.
    Change,
    /// One change, whose files have failed before: as a batch, or before the author's retry.
    FailedBefore,
    /// Several changes. The halves that follow a failure test each of them again.
    Batch,
}

impl Candidate {
    pub fn of(tally: &Tally, run: &CheckId) -> Self {
        if !tally.parts(run.proposal).is_empty() {
            Self::Batch
        } else if run.is_retry || repeats_failed_batch(tally, run.proposal, &run.check) {
            Self::FailedBefore
        } else {
            Self::Change
        }
    }
}

/// Returns whether a version has the files of a batch on which a check has failed: all other parts
/// have landed since, and nothing else has.
fn repeats_failed_batch(tally: &Tally, version: EntryId, check: &MemberName) -> bool {
    let first = tally.first_version(version);
    tally.batches_with(first).any(|batch| {
        let mut results = tally.check_results(batch).into_iter();
        results.any(|it| it.check == *check && !it.passed)
            && has_parts_of(tally, version, batch).unwrap_or(false)
    })
}

/// Returns whether a version and the decisions since the base of a batch bring exactly its parts.
/// `None` if the version does not build on that base.
fn has_parts_of(tally: &Tally, version: EntryId, batch: EntryId) -> Option<bool> {
    let mut missing = BTreeSet::from_iter(tally.parts(batch).iter().copied());
    let start = tally.proposal(batch)?.slot.base;
    let mut latest = version;
    while latest != start {
        for change in tally.parts_or_itself(tally.first_version(latest)) {
            if !missing.remove(&change) {
                return Some(false);
            }
        }
        latest = tally.proposal(latest)?.slot.base;
    }
    Some(missing.is_empty())
}

/// The result of the daily cold job on the main branch.
pub(super) struct ColdResult {
    pub outcome: CheckOutcome,
    /// Whether the commit fails cold, but passes with the warm state.
    pub warm_hides_failure: bool,
}

impl Run {
    pub(super) fn warm(commit: Oid) -> Self {
        Self {
            commit,
            warmth: Warmth::Warm,
            company: Company::Any,
        }
    }

    fn cold(commit: Oid) -> Self {
        Self {
            commit,
            warmth: Warmth::Cold,
            company: Company::Any,
        }
    }

    fn cold_and_alone(commit: Oid) -> Self {
        Self {
            commit,
            warmth: Warmth::Cold,
            company: Company::Alone,
        }
    }
}

/// Tests a proposal. The failure of a change counts if it happens twice, and the base passes.
///
/// The second run happens even if the first one was cold and alone, because a test may be flaky. The
/// result is an error if the command has failed, and the change may not be the cause.
pub fn on_proposal(
    commit: Oid,
    candidate: Candidate,
    base: Option<Base>,
    runs: &[Ended],
) -> Next<Result<CheckOutcome>> {
    use Candidate::{Batch, Change, FailedBefore};
    match (candidate, runs) {
        (FailedBefore, []) => Next::Run(Run::cold_and_alone(commit)),
        (_, []) => Next::Run(Run::warm(commit)),
        (FailedBefore, [only]) if only.outcome.passed => {
            let mut outcome = only.outcome.clone();
            // The text of the run may name submodules that it lacked.
            let own = &only.outcome.text;
            outcome.text =
                format!("{SECOND_RUN} The same files have failed before. This time: {own}");
            Next::Done(Ok(outcome))
        }
        (_, [first]) if first.outcome.passed => Next::Done(Ok(first.outcome.clone())),
        (Change, [_]) => Next::Run(Run::cold_and_alone(commit)),
        (Change, [first, second]) if second.outcome.passed => {
            Next::Done(Ok(passed_again(&first.outcome, &second.outcome)))
        }
        (Change, [_, failed, on_base @ ..]) | (FailedBefore | Batch, [failed, on_base @ ..]) => {
            confirm(&failed.outcome, base, on_base)
        }
    }
}

/// Makes sure that the base of a failed proposal passes.
fn confirm(
    failure: &CheckOutcome,
    base: Option<Base>,
    runs: &[Ended],
) -> Next<Result<CheckOutcome>> {
    let Some(base) = base else {
        return Next::Done(Err(unconfirmed_failure(None)));
    };
    if runs.is_empty() && base.has_passed_lately {
        return Next::Done(Ok(failure.clone()));
    }
    match on_landed(base.commit, runs) {
        Next::Run(run) => Next::Run(run),
        Next::Done(outcome) if outcome.passed => Next::Done(Ok(failure.clone())),
        Next::Done(_) => Next::Done(Err(unconfirmed_failure(Some(base.commit)))),
    }
}

/// Returns the error for a failure that the change may not have caused. `before` is the value of its
/// ref, on which the command has failed too.
fn unconfirmed_failure(before: Option<Oid>) -> Error {
    let why = match before {
        Some(_) => "It also fails without the change",
        None => "The ref has no earlier value to compare with",
    };
    let message = format!(
        "The command failed. {why}, so the branch may be red, or this machine may lack a tool. No \
         result was signed."
    );
    let next = "install what is missing, or pass variables with --env; if the change is at fault, \
                report that with --fail";
    Error::new(Code::CommandFailed, message).hint(next)
}

/// Returns what to report if a first run has failed, and a second one has passed.
fn passed_again(first: &CheckOutcome, second: &CheckOutcome) -> CheckOutcome {
    CheckOutcome {
        passed: true,
        is_early_success: second.is_early_success,
        text: format!("{SECOND_RUN} The first one did not: {}", first.text),
        log: first.log,
    }
}

/// Tests a commit that has landed: the main branch, or the base of a proposal.
pub(super) fn on_landed(commit: Oid, runs: &[Ended]) -> Next<CheckOutcome> {
    match runs {
        [] => Next::Run(Run::warm(commit)),
        [first] if !first.outcome.passed && !first.was_cold_and_alone => {
            Next::Run(Run::cold_and_alone(commit))
        }
        [.., last] => Next::Done(last.outcome.clone()),
    }
}

/// Tests the main branch cold. After a failure, a warm run shows whether the warm state hides it.
/// If the job may not use that state, a pass of the second run only shows that a test is flaky.
pub(super) fn on_main_cold(commit: Oid, may_be_warm: bool, runs: &[Ended]) -> Next<ColdResult> {
    match runs {
        [] => Next::Run(Run::cold(commit)),
        [first] if first.outcome.passed => Next::Done(ColdResult {
            outcome: first.outcome.clone(),
            warm_hides_failure: false,
        }),
        [_] => Next::Run(Run::warm(commit)),
        [_, _] => Next::Run(Run::cold_and_alone(commit)),
        [.., warm, cold] => Next::Done(ColdResult {
            outcome: cold.outcome.clone(),
            warm_hides_failure: may_be_warm && warm.outcome.passed && !cold.outcome.passed,
        }),
    }
}

#[cfg(test)]
mod tests {
    use Ending::{Fails, FailsColdAndAlone, Passes};
    use git_quorum_core::id::Digest;

    use super::*;

    #[derive(Debug, Clone, Copy, PartialEq, Eq)]
    enum Ending {
        Passes,
        Fails,
        FailsColdAndAlone,
    }

    fn commit(byte: u8) -> Oid {
        Oid::read_bytes(&[byte; 20]).unwrap()
    }

    /// Returns the log of the run with this index.
    fn log_of(index: usize) -> Digest {
        Digest::of(&index.to_le_bytes())
    }

    /// Asserts that a rule asks for exactly these runs, and returns its result.
    fn play<T>(script: &[(Run, Ending)], rule: impl Fn(&[Ended]) -> Next<T>) -> T {
        let mut runs = Vec::new();
        for (index, (expected, ending)) in script.iter().enumerate() {
            let is_asked = matches!(rule(&runs), Next::Run(run) if run == *expected);
            assert!(is_asked, "run {index} of {script:?}");
            runs.push(Ended {
                outcome: CheckOutcome {
                    is_early_success: false,
                    passed: *ending == Passes,
                    text: "It lacked a submodule.".to_owned(),
                    log: log_of(index),
                },
                was_cold_and_alone: *ending == FailsColdAndAlone,
            });
        }
        match rule(&runs) {
            Next::Done(result) => result,
            Next::Run(run) => panic!("{run:?} follows {script:?}"),
        }
    }

    #[test]
    fn a_proposal_that_passes_once_has_passed_and_keeps_the_log_of_its_first_run() {
        let warm = Run::warm(commit(1));
        let alone = Run::cold_and_alone(commit(1));
        for script in [
            vec![(warm, Passes)],
            vec![(warm, Fails), (alone, Passes)],
            vec![(warm, FailsColdAndAlone), (alone, Passes)],
        ] {
            let result = play(&script, |runs| {
                on_proposal(commit(1), Candidate::Change, None, runs)
            });
            let outcome = result.unwrap();
            assert_eq!((outcome.passed, outcome.log), (true, log_of(0)));
            assert_eq!(outcome.text.contains("second run"), script.len() == 2);
        }
    }

    #[test]
    fn a_proposal_that_fails_twice_has_failed_only_if_its_base_passes() {
        let fails_twice = [
            (Run::warm(commit(1)), Fails),
            (Run::cold_and_alone(commit(1)), FailsColdAndAlone),
        ];
        let base = |has_passed_lately| {
            Some(Base {
                commit: commit(0),
                has_passed_lately,
            })
        };
        let warm = Run::warm(commit(0));
        let alone = Run::cold_and_alone(commit(0));
        let counts = Ok((false, log_of(1)));
        let no_result = Err(Code::CommandFailed);
        for (base, on_base, expected) in [
            (None, vec![], no_result),
            (base(true), vec![], counts),
            (base(false), vec![(warm, Passes)], counts),
            (base(false), vec![(warm, Fails), (alone, Passes)], counts),
            (
                base(false),
                vec![(warm, Fails), (alone, FailsColdAndAlone)],
                no_result,
            ),
            (base(false), vec![(warm, FailsColdAndAlone)], no_result),
        ] {
            let script = [&fails_twice[..], &on_base].concat();
            let result = play(&script, |runs| {
                on_proposal(commit(1), Candidate::Change, base, runs)
            });
            let outcome = result.map(|it| (it.passed, it.log));
            assert_eq!(outcome.map_err(|it| it.code), expected, "{on_base:?}");
        }
    }

    #[test]
    fn one_run_is_enough_for_a_batch_and_for_files_that_have_failed_before() {
        let base = Base {
            commit: commit(0),
            has_passed_lately: true,
        };
        for (candidate, run) in [
            (Candidate::Batch, Run::warm(commit(1))),
            (Candidate::FailedBefore, Run::cold_and_alone(commit(1))),
        ] {
            for ending in [Passes, Fails] {
                let result = play(&[(run, ending)], |runs| {
                    on_proposal(commit(1), candidate, Some(base), runs)
                });
                let outcome = result.unwrap();
                assert_eq!(outcome.passed, ending == Passes);
                let is_second = outcome.passed && candidate == Candidate::FailedBefore;
                assert_eq!(outcome.text.starts_with(SECOND_RUN), is_second);
                assert!(outcome.text.ends_with("It lacked a submodule."));
            }
        }
    }

    #[test]
    fn a_landed_commit_runs_again_unless_it_passed_or_failed_cold_and_alone() {
        let warm = Run::warm(commit(0));
        let alone = Run::cold_and_alone(commit(0));
        for (script, passed) in [
            (vec![(warm, Passes)], true),
            (vec![(warm, FailsColdAndAlone)], false),
            (vec![(warm, Fails), (alone, Passes)], true),
            (vec![(warm, Fails), (alone, FailsColdAndAlone)], false),
        ] {
            let outcome = play(&script, |runs| on_landed(commit(0), runs));
            assert_eq!(outcome.passed, passed, "{script:?}");
            assert_eq!(outcome.log, log_of(script.len() - 1), "{script:?}");
        }
    }

    #[test]
    fn the_warm_state_hides_a_failure_if_main_passes_warm_between_two_cold_failures() {
        let order = [Run::cold, Run::warm, Run::cold_and_alone].map(|run| run(commit(0)));
        for (endings, may_be_warm, passed, hides_failure) in [
            (vec![Passes], true, true, false),
            (vec![Fails, Passes, Fails], true, false, true),
            (vec![Fails, Passes, Fails], false, false, false),
            (vec![Fails, Passes, Passes], true, true, false),
            (vec![Fails, Fails, Passes], true, true, false),
            (vec![Fails, Fails, Fails], true, false, false),
        ] {
            let script = Vec::from_iter(order.into_iter().zip(endings));
            let result = play(&script, |runs| on_main_cold(commit(0), may_be_warm, runs));
            assert_eq!(result.outcome.passed, passed, "{script:?}");
            assert_eq!(result.warm_hides_failure, hides_failure, "{script:?}");
        }
    }
}
