//! Panels in pull-request mode, with the people on their forge (`docs/internals/simulator.md`,
//! "Pull requests").

mod health;
mod help;
mod liar;
mod panel;
mod promises;
mod scenarios;
mod schedules;
mod world;
