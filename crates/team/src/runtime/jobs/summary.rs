//! Reads what a run says about its tests. Only numbers come of it, so a report may have them.

use std::fmt;
use std::sync::LazyLock;

use git_quorum_core::id::Digest;
use regex_lite::Regex;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};

use crate::error::{Error, Result};

static TABLE: LazyLock<std::result::Result<Table, toml::de::Error>> =
    LazyLock::new(|| toml::from_str(include_str!("summaries.toml")));

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    times: Pattern,
    runners: Vec<Runner>,
}

/// A row of `summaries.toml`, which explains the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Runner {
    lines: Pattern,
    quiet: Option<Pattern>,
    total: Option<Pattern>,
    passed: Option<Pattern>,
    failed: Pattern,
    skipped: Pattern,
}

struct Pattern(Regex);

/// How many tests a run has counted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Summary {
    passed: u64,
    failed: u64,
    pub skipped: u64,
}

/// What the output of a run shows.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct Shown {
    /// `None` if no runner of the table has printed one.
    pub summary: Option<Summary>,
    /// Whether a runner has run that does not say which tests it skips.
    pub hides_skips: bool,
    /// Without a summary, the digest of its lines without their times. They are sorted, because tests
    /// run in parallel.
    lines: Digest,
}

impl Shown {
    /// Reads an output that has no colors.
    pub(super) fn read(output: &str) -> Result<Self> {
        let table = TABLE
            .as_ref()
            .map_err(|error| Error::internal(format!("summaries.toml is malformed: {error}")))?;
        let mut summary = None;
        let mut hides_skips = false;
        for runner in &table.runners {
            // Line by line, a pattern that begins with `^` gives up after a few characters.
            let found = output.lines().filter_map(|line| runner.lines.0.find(line));
            let lines = Vec::from_iter(found.map(|line| line.as_str()));
            if !lines.is_empty() {
                runner.add_counts(&lines, summary.get_or_insert_default());
            } else if let Some(quiet) = &runner.quiet {
                hides_skips |= output.lines().any(|line| quiet.0.is_match(line));
            }
        }
        let mut lines = Vec::new();
        if summary.is_none() {
            lines.extend(output.lines().map(|line| table.times.remove_from(line)));
            lines.sort_unstable();
        }
        Ok(Self {
            summary,
            hides_skips,
            lines: Digest::of(lines.join("\n").as_bytes()),
        })
    }

    pub(super) fn skipped(&self) -> u64 {
        self.summary.map_or(0, |summary| summary.skipped)
    }

    /// Compares the summaries of two runs, or else their outputs.
    pub(super) fn differs_from(&self, other: &Self) -> bool {
        match (self.summary, other.summary) {
            (None, None) => self.lines != other.lines,
            (own, others) => own != others,
        }
    }
}

impl Runner {
    /// Adds the counts in the lines of this runner's summaries. Tests can print any number, so sums
    /// saturate.
    fn add_counts(&self, lines: &[&str], sum: &mut Summary) {
        let failed = self.failed.count(lines);
        let skipped = self.skipped.count(lines);
        let passed = match (&self.passed, &self.total) {
            (Some(passed), _) => passed.count(lines),
            (None, Some(total)) => total
                .count(lines)
                .saturating_sub(failed)
                .saturating_sub(skipped),
            (None, None) => 0,
        };
        sum.passed = sum.passed.saturating_add(passed);
        sum.failed = sum.failed.saturating_add(failed);
        sum.skipped = sum.skipped.saturating_add(skipped);
    }
}

impl Pattern {
    /// Returns a line without the matches that begin where a number does.
    fn remove_from(&self, line: &str) -> String {
        let mut kept = String::new();
        let mut rest = line;
        while let Some(start) = rest.find(|c: char| c.is_ascii_digit()) {
            let (before, number) = rest.split_at(start);
            kept += before;
            rest = match self.0.find(number) {
                Some(found) => &number[found.end()..],
                None => {
                    let after = number.trim_start_matches(|c: char| c.is_ascii_digit());
                    kept += &number[..number.len() - after.len()];
                    after
                }
            };
        }
        kept + rest
    }

    fn count(&self, lines: &[&str]) -> u64 {
        let matches = lines.iter().flat_map(|line| self.0.captures_iter(line));
        let numbers = matches.map(|found| match found.get(1) {
            Some(digits) => digits.as_str().parse().unwrap_or(u64::MAX),
            None => 1,
        });
        numbers.fold(0, u64::saturating_add)
    }
}

impl<'de> Deserialize<'de> for Pattern {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> std::result::Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Regex::new(&text).map(Self).map_err(D::Error::custom)
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} passed", self.passed)?;
        if self.failed > 0 {
            write!(f, ", {} failed", self.failed)?;
        }
        if self.skipped > 0 {
            write!(f, ", {} skipped", self.skipped)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary_of(output: &str) -> Option<String> {
        Shown::read(output)
            .unwrap()
            .summary
            .map(|summary| summary.to_string())
    }

    #[test]
    fn the_summary_of_each_runner_is_read_once_and_several_add_up() {
        let outputs = [
            "collected 3 items\n\n========= 2 passed, 1 skipped in 0.07s =========\n",
            "..s    [100%]\n2 passed, 1 skipped, 4 warnings in 61.01s (0:01:01)\n",
            "Ran 3 tests in 0.001s\r\n\r\nOK (skipped=1)\r\n",
            "Test Suites: 1 passed, 1 total\nTests:       1 skipped, 2 passed, 3 total\n",
            " Test Files  1 passed (1)\n      Tests  2 passed | 1 skipped (3)\n",
            "  2 passing (25ms)\n  1 pending\n",
            "ℹ tests 3\nℹ pass 2\nℹ fail 0\nℹ cancelled 0\nℹ skipped 1\n",
            "ok 3 - c # SKIP\n# tests 3\n# pass 2\n# fail 0\n# skipped 1\n",
            " 2 pass\n 1 skip\n 0 fail\nRan 3 tests across 1 file. [339.00ms]\n",
            "test result: ok. 2 passed; 0 failed; 1 ignored; 0 measured; 0 filtered out; finished in 0.00s\n",
            "--- PASS: TestA (0.00s)\n--- PASS: TestB (0.00s)\n--- SKIP: TestC (0.00s)\nok  \tm\t0.006s\n",
            "[WARNING] Tests run: 3, Failures: 0, Errors: 0, Skipped: 1, Time elapsed: 0.193 s -- in ATest\n\
             [INFO] Tests run: 3, Failures: 0, Errors: 0, Skipped: 1\n",
            "> Task :test\n\nATest > a PASSED\n\nATest > b PASSED\n\nATest > c SKIPPED\n",
            "1/3 Test #1: a ....   Passed    0.01 sec\n2/3 Test #2: b ....   Passed    0.00 sec\n\
             3/3 Test #3: c ....***Skipped   0.01 sec\n",
        ];
        for output in outputs {
            assert_eq!(
                summary_of(output).unwrap(),
                "2 passed, 1 skipped",
                "{output}"
            );
            assert!(!Shown::read(output).unwrap().hides_skips, "{output}");
        }
        assert_eq!(
            summary_of(&outputs.concat()).unwrap(),
            "28 passed, 14 skipped"
        );
        let failed =
            "Ran 9 tests in 1.5s\n\nFAILED (failures=1, errors=2, skipped=1, expected failures=1)";
        assert_eq!(summary_of(failed).unwrap(), "5 passed, 3 failed, 1 skipped");
    }

    #[test]
    fn go_and_gradle_hide_their_skips_by_default() {
        for output in [
            "ok  \tm\t0.006s\n",
            "> Task :app:test\n\nBUILD SUCCESSFUL in 3s\n",
        ] {
            let shown = Shown::read(output).unwrap();
            assert!(shown.hides_skips && shown.summary.is_none(), "{output}");
        }
    }

    #[test]
    fn outputs_without_a_summary_may_differ_in_their_times_and_their_order() {
        let first = Shown::read("10:15:59 a ok (12 ms)\nb ok 0.52\n0 left out\n").unwrap();
        for (output, differs) in [
            ("b ok 1.07\n10:16:03 a ok (3 ms)\n0 left out\n", false),
            ("10:15:59 a ok (12 ms)\nb ok 0.52\n3 left out\n", true),
        ] {
            assert_eq!(
                Shown::read(output).unwrap().differs_from(&first),
                differs,
                "{output}"
            );
        }
    }
}
