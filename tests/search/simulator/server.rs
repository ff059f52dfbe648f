//! A simulated server that holds lanes: with the gate, without it, or lying. Knows who asks, but
//! not what entries contain.

use std::collections::{BTreeMap, BTreeSet};

use testutils::rng::Rng;

use crate::simulator::archive::{Archive, No};
use crate::simulator::plan::Kind;

/// The last entry of each lane, by member.
pub type Lanes = BTreeMap<usize, No>;

/// A server.
pub struct Server {
    pub kind: Kind,
    /// The lanes that the server shows. A forked server has two sides, for different seats.
    pub sides: Vec<Lanes>,
    /// The side that each seat sees.
    side: Vec<usize>,
    /// Earlier states of the first side, for a rollback.
    past: Vec<Lanes>,
    /// Lanes that some seats do not see, as pairs of seat and lane.
    hidden: BTreeSet<(usize, usize)>,
}

/// What a lying server did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mischief {
    Forked,
    RolledBack,
    Hid,
}

impl Server {
    pub fn new(kind: Kind, seats: usize) -> Server {
        Server {
            kind,
            sides: vec![Lanes::new()],
            side: vec![0; seats],
            past: vec![],
            hidden: BTreeSet::new(),
        }
    }

    /// The lanes that the server shows to a seat.
    pub fn shown(&self, seat: usize) -> Lanes {
        let lanes = &self.sides[self.side[seat]];
        lanes
            .iter()
            .filter(|(lane, _)| !self.hidden.contains(&(seat, **lane)))
            .map(|(l, no)| (*l, *no))
            .collect()
    }

    pub fn side_of(&self, seat: usize) -> usize {
        self.side[seat]
    }

    /// Accepts lanes that go forward. Accepts any lane if the push is forced and there is no gate.
    /// Returns the entries that it accepted.
    pub fn receive(
        &mut self,
        archive: &Archive,
        side: usize,
        lanes: &[(usize, No)],
        forced: bool,
    ) -> Vec<No> {
        let anywhere = forced && self.kind != Kind::Gated;
        let Some(here) = self.sides.get_mut(side) else {
            return vec![];
        };
        let mut taken = vec![];
        for (lane, tip) in lanes {
            if here
                .get(lane)
                .is_none_or(|old| anywhere || archive.reaches(*old, *tip))
            {
                here.insert(*lane, *tip);
                taken.push(*tip);
            }
        }
        taken
    }

    /// Records the present state, for a later rollback.
    pub fn remember(&mut self) {
        self.past.push(self.sides[0].clone());
    }

    /// From now on shows different lanes to the two sides. Returns whether both sides have seats.
    pub fn fork(&mut self, side: Vec<usize>) -> bool {
        self.sides.push(self.sides[0].clone());
        self.side = side;
        self.side.contains(&0) && self.side.contains(&1)
    }

    /// Does one thing that an honest server never does. Returns `None` if that is not possible now.
    pub fn misbehave(
        &mut self,
        rng: &mut Rng,
        (members, side): (usize, Vec<usize>),
        lies: bool,
    ) -> Option<Mischief> {
        match if lies { rng.below(4) } else { 1 } {
            0 if self.sides.len() == 1 => self.fork(side).then_some(Mischief::Forked),
            1 if !self.past.is_empty() => {
                let back = rng.pick(&self.past);
                let side = rng.below(self.sides.len());
                let differs = self.sides[side] != back;
                self.sides[side] = back;
                differs.then_some(Mischief::RolledBack)
            }
            2 => {
                let hide = (rng.below(self.side.len()), rng.below(members));
                (self.hidden.insert(hide) && self.sides[0].contains_key(&hide.1))
                    .then_some(Mischief::Hid)
            }
            3 => {
                self.hidden.clear();
                None
            }
            _ => None,
        }
    }

    /// Makes the server honest from now on. All seats see one side, with the furthest entry of each
    /// lane.
    pub fn repent(&mut self, archive: &Archive) {
        self.hidden.clear();
        self.side.iter_mut().for_each(|side| *side = 0);
        for other in self.sides.split_off(1) {
            let lanes: Vec<_> = other.into_iter().collect();
            self.receive(archive, 0, &lanes, false);
        }
    }
}
