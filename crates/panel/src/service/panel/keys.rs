//! The keys of a panel in its clone, and what is checked before they sign.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_team::changes::reviewing::checked_verdict::{check_objects, repeats_latest_review};
use git_quorum_team::changes::reviewing::last_word::check_may_still_count;
use git_quorum_team::runtime::member_loop::CloneNode;
use git_quorum_team::runtime::tick::Node as _;
use git_quorum_team::{Code, Error, GitRemote, MemberClone, Participant, Result, Writer};

use super::members::Keys;
use super::settings::Settings;
use crate::service::state::PanelHome;

/// The keys that the settings of a panel name.
pub(super) struct CloneKeys<'s, 'a> {
    pub settings: &'s Settings,
    /// Gets the ledger as each member leaves it.
    pub observer: &'s mut CloneNode<'a>,
}

impl Keys for CloneKeys<'_, '_> {
    type Workspace = MemberClone;
    type Remote = GitRemote;

    fn tally(&self) -> &Tally {
        &self.observer.session.loaded.tally
    }

    /// In a team's ledger, `start` writes the settings first. A key that they do not name there
    /// belongs to a reviewer that has left.
    fn has_key_of(&self, member: &MemberName) -> bool {
        let home = PanelHome(self.settings.directory.clone());
        home.repository().exists() && home.key(member).exists()
    }

    fn open(&mut self, member: &MemberName) -> Result<Writer> {
        self.observer.open_writer(&self.settings.options_of(member))
    }

    fn close(&mut self, writer: Writer, has_failed: bool) {
        let participant = Participant::Member(Box::new(writer));
        self.observer.adopt(Some(participant), has_failed);
    }

    /// Fails where `approve` and `check` would. Unlike them, accepts a version that has lost its slot.
    fn check(writer: &Writer, statement: &Statement) -> Result<()> {
        match statement {
            Statement::Review(review) if review.verdict == Verdict::Approve => {
                if repeats_latest_review(writer, review)? {
                    let message = "The approval does not count.";
                    return Err(Error::new(Code::WouldNotCount, message));
                }
                check_may_still_count(writer, review.proposal, None)?;
                check_objects(writer, review.proposal)
            }
            Statement::Check(report) if report.passed => {
                // Only a team's tester examines such a change (`ledger-spec/trust.md`, "Doubts").
                if writer
                    .session()
                    .loaded
                    .tally
                    .relies_on_trust(report.proposal)
                {
                    let message = "A panel passes no change that would land without an approval.";
                    return Err(Error::new(Code::WouldNotCount, message));
                }
                check_may_still_count(writer, report.proposal, Some(&report.name))?;
                check_objects(writer, report.proposal)
            }
            _ => Ok(()),
        }
    }

    fn fetch_landings(writer: &mut Writer) -> Result<()> {
        writer.fetch_landings()
    }

    fn may_pass(&self, error: &Error) -> bool {
        self.observer.may_pass(error)
    }
}
