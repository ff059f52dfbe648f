//! Solves a game by trying every profile.

use std::collections::BTreeMap;

use git_quorum_core::charter::{MemberName, Threshold};
use schemars::JsonSchema;
use serde::Serialize;

use super::payoffs::{Payoffs, Profile};
use super::{Game, MOST_PLAYERS};

/// The chance of a bad change is given with up to this many careless members.
const MOST_CARELESS: usize = 2;

/// What follows from the numbers of a game.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Solution {
    /// The chance that a bad change lands with 0, 1 and 2 careless members, at worst.
    pub lands: Vec<f64>,
    /// Whether honest review is each member's best answer to honest review by all others.
    pub honesty_pays: bool,
    /// The equilibria, by their number of careless members.
    pub equilibria: Vec<Equilibria>,
    /// The smallest safe quorum under which honesty pays. `None` if there is none.
    pub quorum_needed: Option<usize>,
    /// The smallest share of spot checks with which honesty pays, in percent. `None` if there is none.
    pub spot_checks_needed: Option<u8>,
    /// The smallest share with which it pays whatever the others do. `None` if there is none.
    pub spot_checks_always: Option<u8>,
}

/// The equilibria with one number of careless members.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct Equilibria {
    /// How many there are.
    pub count: usize,
    /// The careless members of the one in which a bad change lands most often.
    pub careless: Vec<MemberName>,
    /// The chance that a bad change lands there.
    pub lands: f64,
}

impl Game {
    /// Tries every profile. Returns `None` unless the game has 2 to [`MOST_PLAYERS`] members.
    pub fn solve(&self) -> Option<Solution> {
        let n = self.players.len();
        if !(2..=MOST_PLAYERS).contains(&n) {
            return None;
        }
        let payoffs = Payoffs::of(self, self.quorum);
        let mut safe_quorums = Threshold::of(n).q..=n;
        Some(Solution {
            lands: (0..=MOST_CARELESS)
                .map(|careless| rounded(payoffs.worst_chance_with(careless)))
                .collect(),
            honesty_pays: payoffs.is_equilibrium(Profile::HONEST, self.spot_checks),
            equilibria: self.equilibria(&payoffs),
            quorum_needed: safe_quorums.find(|quorum| {
                Payoffs::of(self, *quorum).is_equilibrium(Profile::HONEST, self.spot_checks)
            }),
            spot_checks_needed: least_percent(|rate| payoffs.is_equilibrium(Profile::HONEST, rate)),
            spot_checks_always: least_percent(|rate| payoffs.is_honesty_dominant(rate)),
        })
    }

    fn equilibria(&self, payoffs: &Payoffs<'_>) -> Vec<Equilibria> {
        let mut by_careless: BTreeMap<usize, Equilibria> = BTreeMap::new();
        for profile in Profile::all(self.players.len()) {
            if !payoffs.is_equilibrium(profile, self.spot_checks) {
                continue;
            }
            let known = by_careless
                .entry(profile.careless_count())
                .or_insert(Equilibria {
                    count: 0,
                    careless: Vec::new(),
                    lands: f64::NEG_INFINITY,
                });
            known.count += 1;
            let lands = rounded(payoffs.lands(profile));
            if lands > known.lands {
                known.lands = lands;
                known.careless = self.careless_in(profile);
            }
        }
        by_careless.into_values().collect()
    }

    fn careless_in(&self, profile: Profile) -> Vec<MemberName> {
        let players = self.players.iter().enumerate();
        players
            .filter(|(place, _)| profile.is_careless(*place))
            .map(|(_, player)| player.name.clone())
            .collect()
    }
}

fn least_percent(is_enough: impl Fn(f64) -> bool) -> Option<u8> {
    (0..=100).find(|percent| is_enough(f64::from(*percent) / 100.0))
}

/// Rounds a chance to nine decimals, so that the order of a sum does not show in it.
fn rounded(chance: f64) -> f64 {
    (chance * 1e9).round() / 1e9
}
