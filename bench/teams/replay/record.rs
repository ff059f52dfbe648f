//! The record of a trial (`record/README.md`), as events in the order of their times.

use serde::Deserialize;

/// The commits of the trial.
pub const BUNDLE: &[u8] = include_bytes!("record/changes.bundle");
const PROPOSALS: &str = include_str!("record/proposals.jsonl");

/// A proposal of the trial. All versions of a change have the same title.
#[derive(Deserialize)]
pub struct Proposal {
    #[serde(rename = "n")]
    pub number: usize,
    pub author: String,
    pub title: String,
    pub base: String,
    pub commit: String,
    pub made_by_tool: bool,
    time: String,
    decided: bool,
    reviews: Vec<Review>,
}

#[derive(Deserialize)]
pub struct Review {
    pub member: String,
    /// `approve` or `reject`.
    pub verdict: String,
    pub text: String,
    time: String,
}

/// What happened to a proposal.
pub enum Event<'a> {
    Proposed,
    Reviewed(&'a Review),
    Decided,
}

pub fn proposals() -> Vec<Proposal> {
    PROPOSALS
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

/// Returns all events with their times in seconds since 1970, the earliest first. An author's own
/// approval is a part of proposing.
pub fn events(proposals: &[Proposal]) -> Vec<(u64, &Proposal, Event<'_>)> {
    let mut timed = Vec::new();
    for proposal in proposals {
        timed.push((proposal.time.as_str(), proposal, Event::Proposed));
        for review in proposal.reviews_by_others() {
            timed.push((review.time.as_str(), proposal, Event::Reviewed(review)));
        }
    }
    // The sort is stable, so a decision comes last in its second.
    for winner in proposals.iter().filter(|proposal| proposal.decided) {
        timed.push((decided_at(winner, proposals), winner, Event::Decided));
    }
    timed.sort_by_key(|(time, ..)| *time);
    timed
        .into_iter()
        .map(|(time, proposal, event)| (seconds(time), proposal, event))
        .collect()
}

/// Reads a time of the trial's day.
fn seconds(time: &str) -> u64 {
    let (first, _) = git_quorum_team::parse_date(&format!("2026-12-21T{time}Z")).unwrap();
    first
}

/// The record has no votes. So a decision follows the approval that completes the quorum, and the
/// last proposal that starts from the same value.
fn decided_at<'a>(winner: &'a Proposal, proposals: &'a [Proposal]) -> &'a str {
    let approved = winner.reviews_by_others().nth(1).unwrap().time.as_str();
    proposals
        .iter()
        .filter(|rival| rival.base == winner.base)
        .map(|rival| rival.time.as_str())
        .fold(approved, Ord::max)
}

impl Proposal {
    fn reviews_by_others(&self) -> impl Iterator<Item = &Review> {
        self.reviews
            .iter()
            .filter(|review| review.member != self.author)
    }
}
