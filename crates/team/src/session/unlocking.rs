//! Shows a person what she is about to sign, and only then asks for her passphrase
//! (`ledger-spec/keys.md`).
//!
//! Every signature of a [`Writer`] passes through here, after the action has made all its checks.

use std::slice;

use git_quorum_core::ledger::Statement;

use super::agreed_ledger;
use super::workspace::MemberClone;
use super::writer::Writer;
use crate::{Result, Session, Terminal};

impl Writer {
    /// Says what an action with several entries will sign. Without this, she reads the statements of
    /// its first entry.
    pub(crate) fn announce(&mut self, lines: Vec<String>) {
        self.workspace_mut().announced = lines;
    }

    /// The same for statements that are known already. Each is followed by its `warnings`, which are
    /// computed only if somebody will read them.
    pub(crate) fn announce_statements(
        &mut self,
        statements: &[Statement],
        warnings: impl Fn(&Session, &Statement) -> Vec<String>,
    ) {
        let mut lines = Vec::new();
        for statement in statements {
            let described = self.workspace().describe(slice::from_ref(statement));
            if !described.is_empty() {
                lines.extend(described);
                let found = warnings(self.session(), statement);
                lines.extend(found.iter().map(|text| format!("    WARNING: {text}")));
            }
        }
        self.announce(lines);
    }

    /// Returns the terminal of the person who runs this action.
    pub(crate) fn terminal(&self) -> Option<&dyn Terminal> {
        self.workspace().context.terminal.as_deref()
    }
}

impl MemberClone {
    /// Does nothing unless the key waits for its passphrase. `lines` say what is signed next.
    pub(super) fn show_and_unlock(&self, lines: &[String]) -> Result<()> {
        let Some(signer) = self.locked_signer() else {
            return Ok(());
        };
        let shown = match (self.announced.as_slice(), lines) {
            ([], []) => &["signs what is due".to_owned()],
            ([], lines) => lines,
            (announced, _) => announced,
        };
        if let Some(terminal) = &self.context.terminal {
            let mut all = vec![format!("With this passphrase, {}", self.member)];
            all.extend(shown.iter().map(|line| format!("    {line}")));
            terminal.tell(&all);
        }
        signer.unlock()?;
        agreed_ledger::record_unlock(&self.session, &self.context, &self.member, signer);
        Ok(())
    }

    /// Returns nothing if nobody will read it.
    pub(super) fn describe(&self, statements: &[Statement]) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(terminal) = &self.context.terminal
            && self.locked_signer().is_some()
        {
            for statement in statements {
                lines.extend(terminal.describe(
                    &self.session.loaded.tally,
                    &self.member,
                    statement,
                ));
            }
        }
        lines
    }
}
