//! What the evidence of a review says about the program that made it (`ledger-spec/steps.md`,
//! "Panels").

/// How the lines of evidence begin.
pub(crate) const PROGRAM: &str = "program: ";
pub(crate) const MODEL: &str = "model: ";
pub(crate) const NOT_READ: &str = "not read: ";
pub(crate) const NOT_READ_BY: &str = "not read by: ";
pub(crate) const STAND_IN: &str = "stand-in for: ";

/// The program that made a review. Its signer claims this, and nothing checks it.
pub(crate) struct Provenance {
    /// The name and the version of the program.
    pub program: String,
    /// The model. `None` if neither the program nor its settings name one.
    pub model: Option<String>,
    /// The files whose lines the program did not get, each with the reason.
    pub not_read: Vec<String>,
    /// The other reviewers of its panel that gave no result, each with the cause.
    pub not_read_by: Vec<String>,
    /// The reviewer in whose place the program has read.
    pub stands_in_for: Option<String>,
}

impl Provenance {
    /// Reads the evidence of a review. Returns `None` if it names no program.
    pub fn of(evidence: &[String]) -> Option<Self> {
        Some(Self {
            program: values(evidence, PROGRAM).next()?,
            model: values(evidence, MODEL).next(),
            not_read: values(evidence, NOT_READ).collect(),
            not_read_by: values(evidence, NOT_READ_BY).collect(),
            stands_in_for: values(evidence, STAND_IN).next(),
        })
    }
}

fn values(evidence: &[String], label: &str) -> impl Iterator<Item = String> {
    let lines = evidence.iter();
    lines.filter_map(move |line| Some(line.strip_prefix(label)?.to_owned()))
}
