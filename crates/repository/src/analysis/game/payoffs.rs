//! What each member loses in each profile, on average for one change.

use super::Game;

/// Two losses that differ by a smaller share are equal.
const ROUNDING: f64 = 1e-9;

/// Who is careless: one bit for each member, by its place in the game.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Profile(usize);

impl Profile {
    pub(crate) const HONEST: Self = Self(0);

    pub(crate) fn all(players: usize) -> impl Iterator<Item = Self> {
        (0..1 << players).map(Self)
    }

    pub(crate) fn is_careless(self, player: usize) -> bool {
        self.0 & (1 << player) != 0
    }

    pub(crate) fn careless_count(self) -> usize {
        self.0.count_ones() as usize
    }

    /// Returns the profile in which this member behaves the other way.
    fn changed_by(self, player: usize) -> Self {
        Self(self.0 ^ (1 << player))
    }
}

/// What happens to a bad change in one profile, on average over its authors.
struct Outcome {
    /// The chance that it lands.
    lands: f64,
    /// For each member, the chance that it lands with that member's approval as a reviewer.
    blamed: Vec<f64>,
}

/// The outcomes of all profiles under one quorum.
pub(super) struct Payoffs<'a> {
    game: &'a Game,
    /// The outcome of each profile, by its number.
    outcomes: Vec<Outcome>,
    /// The chance that a spot check finds a fault: that of an average honest review.
    spot_check_finds: f64,
}

impl<'a> Payoffs<'a> {
    pub(crate) fn of(game: &'a Game, quorum: usize) -> Self {
        let players = &game.players;
        let needed = quorum.saturating_sub(usize::from(game.own_approval_counts));
        let finds: f64 = players.iter().map(|player| player.finds).sum();
        Self {
            game,
            outcomes: Profile::all(players.len())
                .map(|profile| outcome(game, needed, profile))
                .collect(),
            spot_check_finds: finds / players.len() as f64,
        }
    }

    /// Returns the chance that a bad change lands.
    pub(crate) fn lands(&self, profile: Profile) -> f64 {
        let outcome = self.outcomes.get(profile.0);
        outcome.map_or(0.0, |outcome| outcome.lands)
    }

    /// Returns the highest chance that a bad change lands with this many careless members.
    pub(crate) fn worst_chance_with(&self, careless: usize) -> f64 {
        Profile::all(self.players())
            .filter(|profile| profile.careless_count() == careless)
            .map(|profile| self.lands(profile))
            .fold(0.0, f64::max)
    }

    /// Returns whether no member gains by changing alone, at this rate of spot checks.
    pub(crate) fn is_equilibrium(&self, profile: Profile, rate: f64) -> bool {
        (0..self.players()).all(|player| !self.gains_by_changing(profile, player, rate))
    }

    /// Returns whether no honest member gains by carelessness, whatever the others do.
    pub(crate) fn is_honesty_dominant(&self, rate: f64) -> bool {
        Profile::all(self.players()).all(|profile| {
            let mut honest = (0..self.players()).filter(|player| !profile.is_careless(*player));
            honest.all(|player| !self.gains_by_changing(profile, player, rate))
        })
    }

    fn gains_by_changing(&self, profile: Profile, player: usize, rate: f64) -> bool {
        let changed = self.loss(profile.changed_by(player), player, rate);
        changed < self.loss(profile, player, rate) * (1.0 - ROUNDING)
    }

    /// Returns what a member loses for one change: the work, the harm and the penalty.
    pub(crate) fn loss(&self, profile: Profile, player: usize, rate: f64) -> f64 {
        let game = self.game;
        // Nobody reviews its own changes.
        let reviewed = 1.0 - 1.0 / self.players() as f64;
        let work = if profile.is_careless(player) {
            0.0
        } else {
            game.cost * reviewed
        };
        let outcome = self.outcomes.get(profile.0);
        let blamed = outcome.and_then(|outcome| outcome.blamed.get(player));
        let caught = blamed.copied().unwrap_or_default() * rate * self.spot_check_finds;
        work + game.bad * (game.harm * self.lands(profile) + game.penalty * caught)
    }

    fn players(&self) -> usize {
        self.game.players.len()
    }
}

/// Computes the outcome if a change needs the approvals of `needed` reviewers.
fn outcome(game: &Game, needed: usize, profile: Profile) -> Outcome {
    let n = game.players.len();
    let mut approves = Vec::new();
    for (place, player) in game.players.iter().enumerate() {
        let finds = if profile.is_careless(place) {
            0.0
        } else {
            player.finds
        };
        approves.push(1.0 - finds);
    }
    let mut outcome = Outcome {
        lands: 0.0,
        blamed: vec![0.0; n],
    };
    for author in 0..n {
        outcome.lands += chance_of_at_least(needed, &approves, &[author]) / n as f64;
        let reviewers = outcome.blamed.iter_mut().zip(&approves).enumerate();
        for (reviewer, (blamed, own)) in reviewers {
            if reviewer != author {
                let others =
                    chance_of_at_least(needed.saturating_sub(1), &approves, &[author, reviewer]);
                *blamed += own * others / n as f64;
            }
        }
    }
    outcome
}

/// Returns the chance that at least `needed` members approve. Each does so independently, with its
/// own chance. The members at the places `left_out` do not count.
fn chance_of_at_least(needed: usize, chances: &[f64], left_out: &[usize]) -> f64 {
    // The chance that exactly 0, 1, 2, … of the members so far approve, below `needed`.
    let mut exactly = vec![0.0; needed];
    if let Some(none) = exactly.first_mut() {
        *none = 1.0;
    }
    for (place, chance) in chances.iter().enumerate() {
        if left_out.contains(&place) {
            continue;
        }
        let mut one_less = 0.0;
        for share in &mut exactly {
            let before = *share;
            *share = before * (1.0 - chance) + one_less * chance;
            one_less = before;
        }
    }
    (1.0 - exactly.iter().sum::<f64>()).max(0.0)
}
