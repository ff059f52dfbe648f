//! Faults for people.

use git_quorum_repository::wording::{fault_kind, fault_rule};
use git_quorum_team::Bounded;
use git_quorum_team::evidence::fault_view::FaultView;

use crate::cli::style::{Role, Text};

/// The first faults in a line each, and how to see more of them.
pub(crate) fn lines(faults: &Bounded<FaultView>) -> Vec<Text> {
    let mut lines: Vec<_> = faults.shown.iter().map(line).collect();
    lines.extend(Text::left_out(faults.more, "more"));
    if !faults.shown.is_empty() {
        let how = "`git quorum faults` lists the entries that prove it";
        lines.push(Text::of(Role::Faint, how));
    }
    lines
}

/// A fault in a line.
pub(crate) fn line(view: &FaultView) -> Text {
    let fault = &view.fault;
    let kind = format!("  {} ({})", fault_kind(fault.kind), fault_rule(fault));
    Text::of(Role::Bad, "fault ")
        .with(Role::Id, fault.id.short())
        .with(Role::Bad, kind)
        .with(Role::Plain, format!("  {}", view.text))
}

/// The votes that prove a fault, in a line each.
pub(crate) fn votes(view: &FaultView) -> impl Iterator<Item = Text> + '_ {
    view.fault.votes.iter().map(|vote| {
        let (entry, statement, commit) = (vote.entry, vote.statement, vote.commit);
        format!("    entry {entry}, statement {statement}, commit {commit}").into()
    })
}
