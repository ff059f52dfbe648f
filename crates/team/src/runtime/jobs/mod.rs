//! Commands that run on proposed files: checks beside the loop, and trials by a reviewer.

mod check_run;
mod checker;
pub mod checks_directory;
pub mod ci;
mod closed_ports;
mod command;
mod company;
mod deletions;
mod due;
mod early_runs;
mod editable_installs;
mod extra_files;
mod files;
mod fixed_directory;
mod full_disk;
mod job;
mod job_environment;
mod launcher;
mod log;
mod missing_toolchain;
mod neighbours;
mod protection;
mod reports;
pub mod reruns;
pub mod schedule;
mod trial;
mod tried_review;
pub mod turns;
mod working_trees;

pub use check_run::{CheckRun, Finished, Tested};
pub use checker::Checker;
pub(crate) use checker::{CheckNews, CheckStage};
pub use closed_ports::{ports_of_early_test, waits_for_approvals};
pub use command::{CheckCommand, RunOptions, runner, shell_command};
pub use company::{Checks, Company};
pub use deletions::{is_deletion, nothing_to_test};
pub use due::CheckId;
pub use due::has_reported;
pub(crate) use editable_installs::imported_by_shell;
pub use extra_files::ExtraFiles;
pub use files::CheckFiles;
pub use fixed_directory::{FixedDirectory, Location, Reuse};
pub use job::{Alarm, Job};
pub use job_environment::JobEnvironment;
pub use launcher::{Launcher, Purpose, places_of_checks};
pub use log::{Logs, RunLog};
pub(crate) use missing_toolchain::is_missing_toolchain;
pub(crate) use protection::Surroundings;
pub use protection::{Confine, Protection, Protector, USE_RUNNER};
pub use reports::{
    CHECK_BACKOFF, check_report, describe_run, disputed_version, is_safe_to_check, outcome_text,
};
pub use trial::{Switched, Trial, Tried, checkout, try_proposal};
pub use tried_review::{TriedReview, review_after_trial};
pub use working_trees::WorkingTrees;
