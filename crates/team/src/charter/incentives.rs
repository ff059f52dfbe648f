//! Sets up the game of review for a team, from given or measured numbers, and solves it.

use git_quorum_audit::review_records::review_records;
use git_quorum_core::charter::{MemberName, Threshold};
use git_quorum_repository::analysis::game::{Game, MOST_PLAYERS, Player, Solution};
use git_quorum_repository::analysis::reviewers::{Counts, counts};
use git_quorum_repository::wording::with_commas;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::input::parse_name;
use crate::session::Session;
use crate::{Code, Note};

// Examples for numbers that are neither given nor measured.
const BAD: f64 = 0.2;
const FINDS: f64 = 0.8;

/// The numbers that the caller gives. `None` takes the charter's value, the measured one, or an
/// example. [`Game`] explains them.
#[derive(Debug, Clone)]
pub struct GivenNumbers {
    /// How many approvals a change needs.
    pub quorum: Option<usize>,
    /// The share of bad changes.
    pub bad: Option<f64>,
    /// The chance that an honest review rejects a bad change: of one member, or of all. Later items
    /// override earlier ones.
    pub finds: Vec<(Option<MemberName>, f64)>,
    /// The share of landed changes that get a spot check.
    pub spot_checks: Option<f64>,
    /// The cost of a review.
    pub cost: f64,
    /// The harm of a bad change.
    pub harm: f64,
    /// The penalty for an approval of a bad change.
    pub penalty: f64,
}

/// A game, and what follows from it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Incentives {
    /// The numbers that were used.
    pub game: Game,
    /// What the ledger showed. `None` unless the numbers were to be measured.
    pub measured: Option<Counts>,
    /// What follows from these numbers. It is no proof about the team.
    pub solution: Solution,
}

/// Solves the game of the charter in force. With `measure`, the ledger supplies missing numbers.
pub fn incentives(
    session: &Session,
    given: &GivenNumbers,
    measure: bool,
) -> Result<Answer<Incentives>> {
    let (_, charter) = session.charter()?;
    let threshold = charter.approval_of_changes();
    let names = Vec::from_iter(threshold.holders().map(|it| it.name.clone()));
    let least = if threshold.is_quorum() {
        Threshold::of(names.len()).q
    } else {
        1
    };
    let rule = Rule {
        needed: threshold.needed(),
        least,
        own_approval_counts: !threshold.leaves_out_author(),
    };
    let measured = if measure {
        Some(counts(&review_records(&session.loaded, |_, _| true)))
    } else {
        None
    };
    let mut notes = session.notes.clone();
    if charter.policy().objections || charter.policy().overriders.is_some() {
        notes.push(Note::GameWithoutPolicy);
    }
    Ok(solve(&names, rule, given, measured)?.notes(notes))
}

/// Solves the game of a team of this size with the usual rules. Its members are `m1`, `m2`, and so on.
pub fn incentives_of_size(members: usize, given: &GivenNumbers) -> Result<Answer<Incentives>> {
    if !(2..=MOST_PLAYERS).contains(&members) {
        return Err(wrong_size(members));
    }
    let names = (1..=members).map(|number| parse_name(&format!("m{number}")));
    let names = names.collect::<Result<Vec<_>>>()?;
    let quorum = Threshold::of(members).q;
    let rule = Rule {
        needed: quorum,
        least: quorum,
        own_approval_counts: true,
    };
    solve(&names, rule, given, None)
}

/// How many approvals a change needs in a game.
struct Rule {
    needed: usize,
    /// The lowest number that such a charter may ask for.
    least: usize,
    own_approval_counts: bool,
}

fn solve(
    names: &[MemberName],
    rule: Rule,
    given: &GivenNumbers,
    measured: Option<Counts>,
) -> Result<Answer<Incentives>> {
    let (bad, finds, spot_checks) = match measured {
        Some(counts) => (
            estimate(counts.bad, counts.changes),
            estimate(counts.rejections_of_bad, counts.reviews_of_bad),
            counts.spot_checked as f64 / counts.decided.max(1) as f64,
        ),
        None => (BAD, FINDS, 0.0),
    };
    let game = Game {
        players: players(names, finds, given)?,
        quorum: given.quorum.unwrap_or(rule.needed),
        own_approval_counts: rule.own_approval_counts,
        bad: given.bad.unwrap_or(bad),
        cost: given.cost,
        harm: given.harm,
        spot_checks: given.spot_checks.unwrap_or(spot_checks),
        penalty: given.penalty,
    };
    let count = names.len();
    if !(rule.least..=count).contains(&game.quorum) {
        let message = format!("No charter of {count} has a quorum of {}.", game.quorum);
        let next = format!("give a quorum from {} to {count}", rule.least);
        return Err(Error::new(Code::Usage, message).hint(next));
    }
    let solution = game.solve().ok_or_else(|| wrong_size(count))?;
    Ok(Answer::yes(Incentives {
        game,
        measured,
        solution,
    }))
}

/// Estimates a chance by Laplace's rule, so that a few cases never give 0 or 1.
fn estimate(hits: usize, cases: usize) -> f64 {
    (hits + 1) as f64 / (cases + 2) as f64
}

fn players(names: &[MemberName], finds: f64, given: &GivenNumbers) -> Result<Vec<Player>> {
    let mut players: Vec<_> = names
        .iter()
        .map(|name| Player {
            name: name.clone(),
            finds,
        })
        .collect();
    for (member, finds) in &given.finds {
        if let Some(name) = member
            && !names.contains(name)
        {
            let next = format!("name one of {}", with_commas(names));
            let message = format!("{name} is not a voting member.");
            return Err(Error::new(Code::NoSuchMember, message).hint(next));
        }
        for player in &mut players {
            if member.as_ref().is_none_or(|name| *name == player.name) {
                player.finds = *finds;
            }
        }
    }
    Ok(players)
}

fn wrong_size(members: usize) -> Error {
    let message = format!(
        "The game tries every way in which members can behave, so it takes 2 to {MOST_PLAYERS} \
         voting members, and not {members}."
    );
    let next =
        format!("try a team of another size: git quorum incentives --members {MOST_PLAYERS}");
    Error::new(Code::Usage, message).hint(next)
}
