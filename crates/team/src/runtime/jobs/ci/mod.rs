//! Checks that the forge's CI performs (`ledger-spec/steps.md`, "Checks by a forge's CI"). Pushes the
//! commit under test, and waits for its result. Knows no forge's API, and runs no proposed code.

mod branch;
mod cleanup;
mod reader;
mod report;
mod run;
mod settings;
mod stand_in;
mod tester;

pub use cleanup::ScratchBranches;
pub(crate) use reader::ConnectCi;
pub use reader::{CiFailure, CiPass, CiReader, CiReading, CiState};
pub use report::RunResult;
pub use run::CiRun;
pub use settings::{CI_EXPOSURE, token_file};
pub(super) use tester::CiTester;

pub use crate::changes::checks::ci_cause::unchecked;
pub use reader::without_forges;
