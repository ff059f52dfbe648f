//! Tests forensics: every kind of fault and the convicted member, honest members that are never
//! accused, proofs that strangers check, files that prove nothing, and the pages that describe
//! this.
//!
//! `FAULTS_CASES=20000 cargo test --profile search --test core faults::` runs more random ledgers.
//! `FAULTS_SEED=n` starts at another seed.

mod broken;
mod hands;
mod honest;
mod hostile;
mod kinds;
#[cfg(unix)]
mod real;
