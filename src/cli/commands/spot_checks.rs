//! `git quorum spot-checks`: sets the share of spot checks, and lists those that are due.

use git_quorum_repository::quote::Untrusted;
use git_quorum_team::changes::discussion::spot_checks::{SpotChecks, spot_checks};
use git_quorum_team::setup::spot_checks::set_spot_checks;

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::parse_line;
use crate::cli::{CommandResult, shell};

/// Review a random sample of the decided changes.
///
/// `git quorum next` then offers you each sampled change that you have neither proposed nor
/// reviewed. The sample covers the last 50 decisions of each ref. Any review of the change ends the
/// task: reject it if you find a fault, and abstain if not. The share and the seed are settings of
/// this clone.
#[derive(Debug, clap::Args)]
pub(crate) struct SpotChecksArgs {
    /// The percentage to sample from now on, from 0 to 100 [default: only list what is due].
    #[arg(value_parser = parse_percent)]
    percent: Option<u8>,
    /// The seed of the sample, as for `audit --sample`. Keep it from the reviewers [default: the
    /// present one, or a random one].
    #[arg(long, value_name = "S", requires = "percent", value_parser = parse_line)]
    seed: Option<String>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum spot-checks 10",
        "Review one decided change in ten.",
    ),
    ("git quorum spot-checks 0", "End the spot checks."),
];

pub(crate) const DATA: Data = Data::of::<SpotChecks>();

pub(crate) fn run(args: SpotChecksArgs) -> CommandResult {
    let session = shell::open_session_to_read()?;
    let answer = match args.percent {
        Some(percent) => set_spot_checks(&session, percent, args.seed.as_deref())?,
        None => spot_checks(&session)?,
    };
    reply(answer, text, never)
}

fn parse_percent(text: &str) -> Result<u8, &'static str> {
    let number = text.strip_suffix('%').unwrap_or(text).parse();
    number.map_err(|_| "a share is a whole percentage from 0 to 100, such as 10")
}

fn text(view: &SpotChecks) -> Text {
    if view.percent == 0 {
        return Text::from("this clone has no spot checks; to begin: git quorum spot-checks 10");
    }
    let mut lines = vec![Text::from(format!(
        "this clone samples {} % of the decided changes; {} due",
        view.percent,
        view.due.shown.len() + view.due.more
    ))];
    for drawn in &view.due.shown {
        let rest = format!(
            "  {} (by {})",
            Untrusted(&drawn.title).last_field(),
            drawn.proposer
        );
        lines.push(Text::of(Role::Id, drawn.change_id.short()).with(Role::Plain, rest));
    }
    Text::lines(lines)
}
