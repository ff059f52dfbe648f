//! The terminal on which a person reads what she is about to sign.

use git_quorum_core::charter::{MemberName, ProposedCharter};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::charter_changes;
use git_quorum_team::changes::discussion::charter_difference::charter_difference;
use git_quorum_team::excerpt::{REASON, start_of};
use git_quorum_team::{Result, Terminal};

use super::terminal;
use super::texts::entry::statement_text;

pub(crate) struct SigningTerminal;

impl Terminal for SigningTerminal {
    fn tell(&self, lines: &[String]) {
        for line in lines {
            // If the terminal is gone, the question that follows fails too.
            let _ = terminal::show(&(quote::line(line) + "\n"));
        }
    }

    fn confirm(&self, lines: &[String], question: &str) -> Result<bool> {
        self.tell(lines);
        terminal::confirm(question)
    }

    fn describe(&self, tally: &Tally, member: &MemberName, statement: &Statement) -> Vec<String> {
        let mut heading = start_of(&statement_text(member, statement), usize::MAX);
        let mut details = Vec::new();
        if let Some(id) = statement.proposal() {
            if let (Some(content), Some(proposal)) = (tally.content_of(id), tally.proposal(id)) {
                let title = Untrusted(content.title()).quoted();
                heading += &format!(": {title} by {}", proposal.author);
            }
            if tally.first_version(id) != id {
                heading += &format!(", the renewal of {}", tally.first_version(id).short());
            }
            // A title such as "Fix a typo" says nothing about who is removed.
            details = charter_difference(tally, id);
            details.extend(loss_of(tally, id));
        }
        match statement {
            Statement::Comment(comment) => {
                details = vec![Untrusted(&start_of(&comment.text, REASON)).quoted()];
            }
            Statement::ProposeCharter(proposal) => {
                if let Some(base) = tally.dag().charter(proposal.base)
                    && let ProposedCharter::Known(next) = &proposal.charter
                {
                    details = charter_changes(&base.charter, next);
                }
            }
            _ => {}
        }
        let mut lines = vec![heading];
        lines.extend(details.iter().map(|line| format!("    {line}")));
        lines
    }
}

/// Says what a proposal takes away from its ref. Returns `None` if it only adds commits.
fn loss_of(tally: &Tally, id: EntryId) -> Option<String> {
    let change = tally.ref_change(id)?;
    let name = change.name.short();
    match (change.from, change.to) {
        (Some(_), None) => Some(format!("DELETES {name}")),
        (Some(from), Some(to)) if change.rewrite => Some(format!(
            "REWRITES {name}, and DROPS the commits that {} has and {} lacks",
            from.short(),
            to.short()
        )),
        _ => None,
    }
}
