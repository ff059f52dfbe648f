//! `git quorum incentives`: computes whether honest review pays.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::analysis::game::{Equilibria, Game, Solution};
use git_quorum_repository::wording::with_commas;
use git_quorum_team::charter::incentives::{
    GivenNumbers, Incentives, incentives, incentives_of_size,
};

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// The largest cost, harm or penalty.
const MOST: f64 = 1e12;

/// Compute whether honest review pays, given some numbers.
///
/// Each voting member reviews honestly, or is careless and approves everything. The command tries all
/// combinations, for up to ten members. Members err independently, and only the quorum counts: checks
/// and requirements do not. The default numbers are examples. Write a share as 0.2 or 20%.
#[derive(Debug, clap::Args)]
pub(crate) struct IncentivesArgs {
    /// Take --bad, --finds and --spot-checks from the ledger, unless they are given.
    #[arg(long)]
    measured: bool,
    /// The share of changes that are bad and pass the checks [default: 20%].
    #[arg(long, value_name = "SHARE", value_parser = parse_share)]
    bad: Option<f64>,
    /// The share of bad changes that an honest review rejects. Repeat it with NAME= for single
    /// members [default: 80%].
    #[arg(long, value_name = "[NAME=]SHARE", value_parser = parse_finds)]
    finds: Vec<(Option<MemberName>, f64)>,
    /// What a review costs its member, in any unit.
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = parse_amount)]
    cost: f64,
    /// What a bad change that lands costs each member, in the same unit.
    #[arg(long, value_name = "X", default_value_t = 10.0, value_parser = parse_amount)]
    harm: f64,
    /// The share of landed changes that get a spot check [default: 0%].
    #[arg(long, value_name = "SHARE", value_parser = parse_share)]
    spot_checks: Option<f64>,
    /// What an approval costs its member if a spot check finds a fault, in the same unit.
    #[arg(long, value_name = "X", default_value_t = 50.0, value_parser = parse_amount)]
    penalty: f64,
    /// A quorum to use instead of the charter's.
    #[arg(long, value_name = "Q")]
    quorum: Option<usize>,
    /// A team of this size instead of the charter's. Needs no ledger.
    #[arg(long, value_name = "N", conflicts_with = "measured")]
    members: Option<usize>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum incentives --measured --harm 30",
        "Your team, if a bad change costs each member as much as 30 reviews.",
    ),
    (
        "git quorum incentives --members 7 --spot-checks 10%",
        "A team that does not exist yet.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Incentives>();

pub(crate) fn run(args: IncentivesArgs) -> CommandResult {
    let given = GivenNumbers {
        quorum: args.quorum,
        bad: args.bad,
        finds: args.finds,
        spot_checks: args.spot_checks,
        cost: args.cost,
        harm: args.harm,
        penalty: args.penalty,
    };
    let answer = match args.members {
        Some(members) => incentives_of_size(members, &given)?,
        None => {
            let session = shell::open_session_to_read()?;
            incentives(&session, &given, args.measured)?
        }
    };
    reply(answer, text, never)
}

fn parse_share(text: &str) -> Result<f64, &'static str> {
    let share = match text.strip_suffix('%') {
        Some(percent) => percent.trim().parse().map(|percent: f64| percent / 100.0),
        None => text.parse(),
    };
    match share {
        Ok(share @ 0.0..=1.0) => Ok(share),
        _ => Err("a share lies between 0 and 1, or between 0% and 100%"),
    }
}

fn parse_finds(text: &str) -> Result<(Option<MemberName>, f64), String> {
    let Some((name, share)) = text.split_once('=') else {
        return Ok((None, parse_share(text)?));
    };
    let member = name.parse::<MemberName>().map_err(|e| e.to_string())?;
    Ok((Some(member), parse_share(share)?))
}

fn parse_amount(text: &str) -> Result<f64, String> {
    match text.parse() {
        Ok(amount @ 0.0..=MOST) => Ok(amount),
        _ => Err(format!("an amount is a number from 0 to {MOST:e}")),
    }
}

fn text(view: &Incentives) -> Text {
    let Incentives { game, solution, .. } = view;
    let mut lines = vec![Text::of(Role::Hint, "Given these numbers")];
    lines.extend(indented(numbers(view)));
    lines.push(Text::of(Role::Hint, "A bad change lands"));
    lines.extend(indented((0..).zip(&solution.lands).map(
        |(careless, chance)| format!("with {careless} careless: {}", percent(*chance)),
    )));
    lines.push(Text::of(
        Role::Hint,
        "Equilibria: no member gains by changing alone",
    ));
    if solution.equilibria.is_empty() {
        lines.push(Text::from(
            "  none in which each member keeps to one behaviour",
        ));
    }
    let equilibria = solution.equilibria.iter();
    lines.extend(indented(equilibria.map(|found| equilibrium(game, found))));
    lines.push(if solution.honesty_pays {
        Text::of(Role::Good, "Honest review pays if all others are honest")
    } else {
        Text::of(
            Role::Bad,
            "Honest review does not pay if all others are honest",
        )
    });
    lines.extend(indented(remedies(solution)));
    Text::lines(lines)
}

fn indented(lines: impl IntoIterator<Item = String>) -> impl Iterator<Item = Text> {
    lines.into_iter().map(|line| format!("  {line}").into())
}

fn numbers(view: &Incentives) -> Vec<String> {
    let game = &view.game;
    let own = if game.own_approval_counts {
        "the author's is one of them"
    } else {
        "the author's does not count"
    };
    let finds = match game.players.split_first() {
        Some((first, rest)) if rest.iter().all(|other| other.finds == first.finds) => {
            percent(first.finds)
        }
        _ => with_commas(
            (game.players.iter()).map(|one| format!("{} ({})", percent(one.finds), one.name)),
        ),
    };
    let mut lines = vec![
        format!(
            "{} of {} approvals decide; {own}",
            game.quorum,
            game.players.len()
        ),
        format!(
            "{} of changes are bad; an honest review rejects {finds} of those",
            percent(game.bad)
        ),
        format!(
            "a review costs {}; a bad change that lands costs each member {}",
            game.cost, game.harm
        ),
        format!(
            "{} of landed changes get a spot check; an approval that it refutes costs {}",
            percent(game.spot_checks),
            game.penalty
        ),
    ];
    if let Some(counts) = &view.measured {
        lines.push(format!(
            "the ledger has {} bad changes among {}, and {} rejections among their {} reviews",
            counts.bad, counts.changes, counts.rejections_of_bad, counts.reviews_of_bad
        ));
    }
    lines
}

fn equilibrium(game: &Game, found: &Equilibria) -> String {
    let careless = with_commas(&found.careless);
    let who = match found.careless.len() {
        0 => "all are honest".to_owned(),
        all if all == game.players.len() => "all are careless".to_owned(),
        some if found.count == 1 => format!("{some} careless ({careless})"),
        some => format!(
            "{some} careless, in {} ways (such as {careless})",
            found.count
        ),
    };
    format!("{who}: a bad change lands with {}", percent(found.lands))
}

fn remedies(solution: &Solution) -> [String; 3] {
    [
        match solution.quorum_needed {
            Some(quorum) => format!("the smallest quorum under which it pays is {quorum}"),
            None => "no quorum makes it pay".to_owned(),
        },
        match solution.spot_checks_needed {
            Some(least) => format!("it pays from {least} % of spot checks"),
            None => "no share of spot checks makes it pay".to_owned(),
        },
        match solution.spot_checks_always {
            Some(least) => format!("it pays whatever the others do from {least} % of spot checks"),
            None => "no share of spot checks makes it pay whatever the others do".to_owned(),
        },
    ]
}

/// Writes a share in whole percent, or with a decimal near 0 % and 100 %.
fn percent(share: f64) -> String {
    let percent = share * 100.0;
    match percent {
        1e-9..0.05 => "under 0.1 %".to_owned(),
        0.05..1.0 | 99.0..99.95 => format!("{percent:.1} %"),
        _ => format!("{percent:.0} %"),
    }
}
