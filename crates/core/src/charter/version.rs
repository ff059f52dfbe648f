//! Format versions (`ledger-spec/versions.md`). Only this file knows what a version number means.
//! A rule asks for a property of the version, never for its number.

/// A format version that this program knows, and what it allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Version {
    /// The `v` of charters and entries.
    pub number: u64,
    /// Whether a charter has a workflow.
    pub has_workflow: bool,
    /// Whether an entry may have comments.
    pub has_comments: bool,
    /// Whether checks run on a batch. Otherwise no part of a batch may touch a check.
    pub checks_batches: bool,
    /// Whether `not_author` also holds for whoever proposed the same change before.
    pub knows_earlier_authors: bool,
    /// Whether patterns of requirements and checks also cover folded paths.
    pub folds_paths: bool,
    /// Whether agreement statements name a value that may be a tag as one.
    pub names_tags: bool,
    /// Whether the commits of a first version determine the whole tree of its merge. Otherwise its
    /// `change` determines the files.
    pub determines_trees: bool,
    /// Whether a charter has a policy, and an entry may have overrides and overrulings.
    pub has_policy: bool,
    /// Whether every member may renew a change. Otherwise only its author may.
    pub lets_anybody_renew: bool,
    /// Whether an edit that the ref has already is taken once. Otherwise it is a conflict.
    pub merges_equal_edits: bool,
    /// Whether a charter can leave merging to a forge, and an entry may have statements about that.
    pub has_forge: bool,
    /// Whether a charter can say who must approve. Otherwise a quorum of the voters must.
    pub has_approval: bool,
    /// Whether a proposal may build on one that is not decided.
    pub has_stacks: bool,
    /// Whether a charter can name paths whose changes need no approval.
    pub has_trust: bool,
    /// Whether two insertions into a list may begin or end with the same lines.
    pub merges_headings: bool,
}

impl Version {
    /// The first version.
    pub const ONE: Self = Self {
        number: 1,
        has_workflow: false,
        has_comments: false,
        checks_batches: false,
        knows_earlier_authors: false,
        folds_paths: false,
        names_tags: false,
        determines_trees: false,
        has_policy: false,
        lets_anybody_renew: false,
        merges_equal_edits: false,
        has_forge: false,
        has_approval: false,
        has_stacks: false,
        has_trust: false,
        merges_headings: false,
    };

    /// The version that merges lines.
    pub const TWO: Self = Self {
        number: 2,
        has_workflow: true,
        has_comments: true,
        checks_batches: true,
        knows_earlier_authors: true,
        folds_paths: true,
        names_tags: true,
        determines_trees: true,
        ..Self::ONE
    };

    /// The version with linear history, objections and override.
    pub const THREE: Self = Self {
        number: 3,
        has_policy: true,
        lets_anybody_renew: true,
        merges_equal_edits: true,
        ..Self::TWO
    };

    /// The version with pull requests.
    pub const FOUR: Self = Self {
        number: 4,
        has_forge: true,
        ..Self::THREE
    };

    /// The version with approval rules and public stacks.
    pub const FIVE: Self = Self {
        number: 5,
        has_approval: true,
        has_stacks: true,
        ..Self::FOUR
    };

    /// The version with trusted paths.
    pub const SIX: Self = Self {
        number: 6,
        has_trust: true,
        merges_headings: true,
        ..Self::FIVE
    };

    /// The version of new ledgers whose charter needs no later one.
    pub const LATEST: Self = Self::TWO;

    /// The highest version that this program knows.
    pub const HIGHEST: Self = Self::SIX;

    /// All versions that this program knows, the oldest first.
    pub const KNOWN: &[Self] = &[
        Self::ONE,
        Self::TWO,
        Self::THREE,
        Self::FOUR,
        Self::FIVE,
        Self::SIX,
    ];

    /// Returns the version with this number. Returns `None` if this program does not know it.
    pub fn of(number: u64) -> Option<Self> {
        let mut known = Self::KNOWN.iter().copied();
        known.find(|version| version.number == number)
    }

    /// Returns the version to which an upgrade leads. Returns `None` for the highest one.
    pub fn next(self) -> Option<Self> {
        Self::of(self.number + 1)
    }
}
