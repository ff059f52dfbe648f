//! Runs a team of four with one faulty member in virtual time (`docs/internals/simulator.md`, "A
//! faulty member"). Honest members use the production tick, schedule of checks and order of tasks.
//! Further teams have an approval rule.

mod approval_rules;
mod faulty;
mod member;
mod stories;
mod work;
mod world;
