//! How ecosystems name their test files, and how they skip a test (`docs/panels/reference/prompts.md`,
//! "Computed facts").

use git_quorum_core::charter::wildcard;

/// The conventions of one ecosystem. Spaces separate the extensions, names and directories.
struct Convention {
    extensions: &'static str,
    /// The names of test files without their extension. `*` stands for any text.
    names: &'static str,
    /// The directories in which every file belongs to the tests, whatever its extension.
    directories: &'static str,
    /// Texts that switch a test off, or all others.
    skips: &'static [&'static str],
}

/// A row for each language of `detection/ecosystems.toml`, and one for the scripts of task runners.
const CONVENTIONS: [Convention; 7] = [
    Convention {
        extensions: "js jsx mjs cjs ts tsx mts cts",
        names: "*.test *.spec *_test *-test *_spec *-spec *.cy test-* test",
        directories: "test __tests__ __snapshots__ e2e",
        skips: &[
            ".skip(",
            ".skip.",
            ".skipIf(",
            ".only(",
            ".only.",
            ".todo(",
            ".fixme(",
            ".failing(",
            ".fails(",
            "skip: true",
            "xit(",
            "xtest(",
            "xdescribe",
            "fit('",
            "fit(\"",
            "fit.each",
            "xit.each",
            "only: true",
            "fdescribe",
        ],
    },
    Convention {
        extensions: "rs",
        names: "tests test *_tests *_test",
        directories: "tests",
        skips: &[
            "#[ignore",
            ", ignore)",
            ", ignore =",
            "#[cfg(any())]",
            "#[cfg(false)]",
        ],
    },
    Convention {
        extensions: "go",
        names: "*_test",
        directories: "testdata",
        skips: &[".Skip(", ".Skipf(", ".SkipNow(", "//go:build"],
    },
    Convention {
        extensions: "py",
        names: "test_* *_test tests test",
        directories: "tests",
        skips: &[
            "mark.skip",
            "mark.xfail",
            "pytest.skip",
            "pytest.xfail",
            "importorskip",
            "unittest.skip",
            "@skip",
            "skipTest(",
            "SkipTest",
            "expectedFailure",
            "__test__ = False",
        ],
    },
    Convention {
        extensions: "java kt groovy scala",
        names: "*Test *Tests *TestCase *IT",
        directories: "test androidTest integrationTest commonTest jvmTest",
        skips: &[
            "@Disabled",
            "@Ignore",
            "assumeTrue(",
            "assumeFalse(",
            "enabled = false",
        ],
    },
    Convention {
        extensions: "c cc cpp cxx",
        names: "test_* test-* *_test *-test *_tests *_unittest test tests",
        directories: "test tests unittests",
        skips: &[
            "DISABLED_",
            "GTEST_SKIP",
            "SKIP(",
            "TEST_IGNORE",
            "doctest::skip",
            "#if 0",
        ],
    },
    Convention {
        extensions: "sh bash bats",
        names: "test_* test-* *_test *.test test",
        directories: "test tests",
        skips: &["skip", "exit 0", "exit 77"],
    },
];

/// Why a file counts as a test. A later variant is the stronger reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TestFile {
    InTestDirectory,
    CodeInTestDirectory,
    NamedAsTest,
}

impl TestFile {
    /// Returns `None` if a path is no test file.
    pub(crate) fn of(path: &str) -> Option<Self> {
        let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
        let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
        let convention = convention_of(path);
        let is_stem = |pattern: &str| {
            wildcard(
                pattern.as_bytes(),
                stem.as_bytes(),
                |it| *it == b'*',
                u8::eq,
            )
        };
        if convention.is_some_and(|it| it.names.split(' ').any(is_stem)) {
            return Some(Self::NamedAsTest);
        }
        let mut known = CONVENTIONS.iter().flat_map(|it| it.directories.split(' '));
        if !known.any(|name| directory.split('/').any(|it| it.eq_ignore_ascii_case(name))) {
            return None;
        }
        Some(match convention {
            Some(_) => Self::CodeInTestDirectory,
            None => Self::InTestDirectory,
        })
    }
}

/// Returns whether a file is written in a programming language that the table knows.
pub(crate) fn is_code(path: &str) -> bool {
    convention_of(path).is_some()
}

fn convention_of(path: &str) -> Option<&'static Convention> {
    let (_, extension) = path.rsplit_once('.')?;
    CONVENTIONS
        .iter()
        .find(|it| it.extensions.split(' ').any(|known| known == extension))
}

/// Returns whether a line of a test file switches tests off.
pub(super) fn is_skip(path: &str, line: &str) -> bool {
    let Some(convention) = convention_of(path) else {
        return false;
    };
    convention.skips.iter().any(|skip| {
        // `exit(` is not `xit(`.
        let is_word = skip.starts_with(char::is_alphabetic);
        line.split_once(skip).is_some_and(|(before, _)| {
            !(is_word && before.ends_with(|it: char| it.is_alphanumeric() || it == '-'))
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_ecosystem_has_its_test_files_and_its_skips() {
        for (path, skip, ordinary) in [
            (
                "web/cart.test.tsx",
                "  xit('adds', () => {",
                "process.exit(1)",
            ),
            (
                "test/cart.js",
                "test('adds', { skip: true })",
                "addon.fit()",
            ),
            ("src/cart/tests.rs", "#[ignore = \"slow\"]", "items.skip(1)"),
            ("cart_test.go", "\tt.Skip(\"later\")", "t.Fail()"),
            ("test_cart.py", "@pytest.mark.skipif(True)", "skip = 1"),
            ("shop/tests.py", "raise SkipTest", "pass"),
            ("src/test/java/Cart.java", "@Disabled", "@Test"),
            ("cart_test.cc", "TEST(Cart, DISABLED_Adds) {", "#if 1"),
            ("tests/sum.sh", "exit 0", "run --skip-setup"),
        ] {
            assert!(TestFile::of(path).is_some(), "{path}");
            assert!(is_skip(path, skip) && !is_skip(path, ordinary), "{path}");
        }
        for path in [
            "latest.py",
            "contest/main.go",
            "help/tests.txt",
            "Latest.java",
        ] {
            assert_eq!(TestFile::of(path), None, "{path}");
        }
    }
}
