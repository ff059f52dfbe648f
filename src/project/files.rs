//! A project as detection sees it, and its tests.

use std::collections::BTreeSet;

/// The lines of the shell that prepare and run the tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Tests {
    pub setup: Option<String>,
    pub check: String,
}

/// The files of a commit, and the programs of the machine.
pub(crate) struct Project<'a> {
    pub files: BTreeSet<String>,
    pub read: &'a dyn Fn(&str) -> String,
    pub has_program: &'a dyn Fn(&str) -> bool,
}
