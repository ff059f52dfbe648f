//! The one word that tells the owner all about a machine that has joined. It holds no secret.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use git_quorum_core::charter::{AccountId, MemberName, PublicKey};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::quote;
use git_quorum_team::Result;

use crate::start::request::usage;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Ticket {
    /// The name of the machine, and of its voter.
    pub name: MemberName,
    pub account: AccountId,
    pub voter: PublicKey,
    pub witness: PublicKey,
    /// `None` for a command that names no model.
    pub model: Option<String>,
}

impl Ticket {
    pub(crate) fn text(&self, ledger: EntryId) -> String {
        let fields = [
            self.name.to_string(),
            self.account.to_string(),
            URL_SAFE_NO_PAD.encode(self.voter.bytes()),
            URL_SAFE_NO_PAD.encode(self.witness.bytes()),
            URL_SAFE_NO_PAD.encode(self.model.as_deref().unwrap_or_default()),
        ];
        let body = fields.join(":");
        let checksum = Digest::of(format!("{ledger}:{body}").as_bytes());
        format!("{body}:{}", checksum.short())
    }

    /// Ignores the white space that a chat or a terminal adds around a ticket.
    pub(crate) fn parse(pasted: &str, ledger: EntryId) -> Result<Self> {
        let text = pasted.trim();
        match Self::from_fields(text) {
            Some(ticket) if ticket.text(ledger) == text => Ok(ticket),
            _ => {
                let message = format!(
                    "The ticket that begins with \"{:.20}\" is damaged, or not for ledger {}.",
                    quote::line(text),
                    ledger.short()
                );
                let next = "repeat the command with --join on that machine, and copy its ticket";
                Err(usage(message, next))
            }
        }
    }

    fn from_fields(text: &str) -> Option<Self> {
        let [name, account, voter, witness, model, _checksum] = *Vec::from_iter(text.split(':'))
        else {
            return None;
        };
        let model = String::from_utf8(URL_SAFE_NO_PAD.decode(model).ok()?).ok()?;
        Some(Self {
            name: name.parse().ok()?,
            account: account.parse().ok()?,
            voter: decode_key(voter)?,
            witness: decode_key(witness)?,
            model: (!model.is_empty()).then_some(model),
        })
    }
}

fn decode_key(text: &str) -> Option<PublicKey> {
    let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
    PublicKey::admit(bytes.try_into().ok()?).ok()
}
