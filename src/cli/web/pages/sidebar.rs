//! The column beside the changes: the health of the panel, the machines, and the protected refs.

use git_quorum_core::charter::MemberName;
use git_quorum_panel::service::dashboard::board::Board;
use git_quorum_panel::service::forge::{MirrorCondition, MirrorState};
use git_quorum_panel::service::health::{PanelHealth, PanelState};
use git_quorum_panel::service::state::{Health, ReviewerHealth, ReviewerState};
use git_quorum_repository::wording::{duration, with_commas};
use git_quorum_team::changes::forge::roster::MachineRoster;
use maud::{Html, html};

use crate::cli::panel::texts as words;
use crate::cli::texts::machines::{NO_QUORUM, details, tolerance};
use crate::cli::web::frame::Place;
use crate::cli::web::parts::{Tone, ago, branch, line, seconds};

pub(crate) fn sidebar(board: &Board, place: &Place<'_>) -> Html {
    html! {
        aside {
            @if let Some(health) = &board.health {
                (panel(health, place.now))
                @if !health.work.main.is_empty() { (checks(&health.work, place)) }
                @if !health.work.reviewers.is_empty() {
                    section #reviewers {
                        h2 { "Reviewers" }
                        ul.roster { @for (name, it) in &health.work.reviewers { (reviewer(name, it, place.now)) } }
                        p.meta { (words::usage(&health.work.week, "this week")) }
                    }
                }
                @if let Some(state) = &health.mirror { (mirror(state, place.now)) }
            }
            @if let Some(roster) = &board.machines { (machines(roster, place.now)) }
            (ledger(board))
        }
    }
}

fn panel(health: &PanelHealth, now: u64) -> Html {
    let tone = match health.state {
        PanelState::Running => Tone::Good,
        PanelState::Starting => Tone::Busy,
        _ => Tone::Bad,
    };
    html! {
        section #panel {
            h2 { "Panel" }
            ul.roster {
                li {
                    (tone.icon())
                    p { (line(&words::state(&health.state))) }
                    @for job in words::jobs(health, now) { p.meta { (line(&job)) } }
                }
            }
        }
    }
}

fn checks(health: &Health, place: &Place<'_>) -> Html {
    html! {
        section #checks {
            h2 { "Checks" }
            ul.roster {
                @for check in &health.main {
                    @let (tone, verb) = if check.passed { (Tone::Good, "passed") } else { (Tone::Bad, "failed") };
                    li {
                        (tone.icon())
                        p { b { (check.check) } " " (verb) " on " (line(&check.branch)) }
                        p.meta {
                            code { (check.commit.short()) }
                            @if check.log.is_some() { a href=(place.links.branch_log(&check.check)) { "log" } }
                        }
                    }
                }
            }
        }
    }
}

fn reviewer(name: &MemberName, health: &ReviewerHealth, now: u64) -> Html {
    let tone = match health.state {
        ReviewerState::Ready => Tone::Good,
        ReviewerState::Reviewing => Tone::Busy,
        ReviewerState::Paused => Tone::Quiet,
        ReviewerState::OutOfQuota | ReviewerState::NeedsLogin => Tone::Attention,
        ReviewerState::CannotStart => Tone::Bad,
    };
    html! {
        li {
            (tone.icon())
            p { b { (name) } " " (words::reviewer_state(health.state)) }
            p.meta { (words::usage(&health.today, "today")) }
            @if let Some(cause) = &health.cause { p.meta { (line(&format!("No result: {cause}"))) } }
            @if let Some(message) = &health.message { p.meta { (line(&format!("Its message: {message}"))) } }
            @if let Some(left) = health.retry_at.and_then(|time| time.checked_sub(now)) {
                p.meta { "Tries again in " (duration(left)) }
            }
        }
    }
}

fn mirror(mirror: &MirrorState, now: u64) -> Html {
    let (tone, words) = match mirror.condition {
        MirrorCondition::Current => (Tone::Good, "The forge is up to date"),
        MirrorCondition::Pending => (Tone::Waiting, "A push is due"),
        MirrorCondition::Paused => (Tone::Quiet, "It is paused"),
        _ => (Tone::Attention, "The forge is out of step"),
    };
    html! {
        section #mirror {
            h2 { "Mirror" }
            ul.roster {
                li {
                    (tone.icon())
                    p { (words) }
                    p.meta { (line(&mirror.url)) (ago(seconds(&mirror.since), now)) }
                }
            }
        }
    }
}

fn machines(roster: &MachineRoster, now: u64) -> Html {
    html! {
        section #machines {
            h2 { "Machines" }
            ul.roster {
                @for machine in &roster.all {
                    @let tone = if machine.is_absent { Tone::Attention } else { Tone::Good };
                    li {
                        (tone.icon())
                        p { b { (machine.name) } @if machine.is_absent { " is absent" } }
                        p.meta { (details(roster, machine, now)) }
                    }
                }
            }
            p.meta { (tolerance(roster)) }
            @if !roster.has_quorum { p { (NO_QUORUM) } }
        }
    }
}

fn ledger(board: &Board) -> Html {
    html! {
        section #ledger {
            h2 { "Ledger" span.count { code { (board.ledger.short()) } } }
            dl.facts {
                @for (name, value) in &board.refs.shown {
                    dt { (branch(name)) }
                    dd { code { (value.short()) } }
                }
                @if board.refs.more > 0 { dt { "Other refs" } dd { (board.refs.more) } }
                dt { "Voters" } dd { (with_commas(&board.voters)) }
                dt { "Quorum" } dd { (board.threshold.q) " of " (board.threshold.n) }
                @if board.questions > 0 { dt { "Open questions" } dd { (board.questions) } }
            }
        }
    }
}
