//! Commands that run on proposed files: checks beside the loop, and trials by a reviewer.

mod check_run;
mod checker;
pub mod ci;
mod command;
mod confined;
mod due;
mod extra_files;
mod files;
mod full_disk;
mod job;
mod log;
mod neighbours;
pub mod schedule;
mod trial;
mod tried_review;
pub mod turns;

pub use check_run::{
    CHECK_BACKOFF, CheckRun, check_report, create_log, describe_run, disputed_version,
    is_safe_to_check, outcome_text,
};
pub use checker::{CheckNews, CheckStage, Checker};
pub use command::{CheckCommand, SecondOpinion, passed_again, runner, unconfirmed_failure};
pub use command::{RunOptions, charter_command, confirm_failure, shell_command};
pub use confined::{describe_exposure, refuse_runner};
pub use due::CheckId;
pub use due::has_reported;
pub use extra_files::ExtraFiles;
#[doc(hidden)]
pub use files::CheckFiles;
pub use job::{Alarm, Job};
pub use log::{Logs, RunLog, masked, without_colors};
pub use trial::try_confined;
pub use trial::{Switched, Trial, Tried, checkout, try_proposal};
pub use tried_review::{TriedReview, review_after_trial};
