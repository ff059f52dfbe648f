//! Reads the output of a project's tests.

use super::patterns::{matches, words};

/// How many characters of the first error are shown.
const ERROR_WIDTH: usize = 300;

/// The lines with which test runners begin, pass or skip a test, and those with which they fail one.
const PASSED: &str = "(pass) *|(skip) *|✓*|✔*|√*|▶*|ok *|# Subtest:*|=== RUN*|--- PASS*|--- SKIP*|PASS *|\
                      PASSED *|* PASSED*|* SKIPPED*|* ... ok|* ... ignored*|* ... skipped*";
const FAILED: &str = "(fail) *|✗*|✕*|✖*|×*|not ok *|--- FAIL*|* ... FAILED|* ... FAIL";

/// The words and the phrases of an error, and the lines that have them without being one.
const ERROR_WORDS: &str = "*error|*exception|err|fail|failed|failure|fatal|panic|panicked";
const ERROR_PHRASES: &str = "*: not found|*command not found*|*no such file*|*permission denied*";
const NO_ERROR: &str =
    "warn*|npm warn*|* 0 failed*|* 0 error*|* fail 0|Compiling *|Checking *|Download*|> *|$ *";

/// Returns whether a line reports a test. Its name may contain any words, which say nothing about
/// this run.
pub(super) fn names_a_test(line: &str) -> bool {
    matches(PASSED, line) || matches(FAILED, line)
}

/// Returns the first line of an output that reports an error.
pub fn first_error(output: &str) -> Option<String> {
    let mut lines = output.split(['\n', '\r']).map(str::trim);
    let line = lines.find(|line| is_error(line))?;
    Some(line.chars().take(ERROR_WIDTH).collect())
}

fn is_error(line: &str) -> bool {
    let is_suspect = matches(FAILED, line)
        || matches(ERROR_PHRASES, line)
        || words(line, "_-./").any(|word| matches(ERROR_WORDS, word));
    is_suspect && !matches(PASSED, line) && !matches(NO_ERROR, line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_error_is_no_passing_test_no_warning_and_no_name_of_a_package() {
        let harmless = "   Compiling thiserror v2.0.1\nnpm warn deprecated: may fail\n\
                        (pass) reports an error\ntest result: ok. 3 passed; 0 failed\n\
                        tests/test_error.py ....\n";
        for error in [
            "error[E0308]: mismatched types",
            "(fail) sums up: timed out after 5000ms",
            "ModuleNotFoundError: No module named 'a'",
            "src/a.ts(1,7): error TS2322: wrong type",
            "sh: 1: jest: not found",
        ] {
            let output = format!("{harmless}  {error}\nerror: a later one\n");
            assert_eq!(first_error(&output).as_deref(), Some(error));
        }
        assert_eq!(first_error(harmless), None);
    }
}
