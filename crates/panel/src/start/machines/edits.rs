//! The edits with which a charter gains and loses machines.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{AccountId, Charter, Member, MemberKind, MemberName};
use git_quorum_repository::wording::with_and;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::forge::ForgeEdit;
use git_quorum_team::hints;
use git_quorum_team::session::machines::{MACHINE_ROLE, witnesses};
use git_quorum_team::session::service::{CI_CHECK, FORGE_MEMBER};
use git_quorum_team::{Code, Error, Result, parse_name};
use toml_edit::value;

use super::amendment::Amendment;
use super::models::MODELS;
use super::rules;
use super::ticket::Ticket;
use crate::start::document::Document;

/// The single panel that becomes the first machine.
pub(super) struct FirstMachine {
    /// The reviewer that keeps its vote.
    pub name: MemberName,
    /// All members whose keys it has.
    pub members: Vec<MemberName>,
    pub account: AccountId,
    pub model: Option<String>,
}

/// The machines of a charter, while they change.
pub(super) struct MachineEdits<'a> {
    charter: &'a Charter,
    amendment: Amendment,
    machines: BTreeSet<MemberName>,
    /// Who uses each account. A machine that leaves still has its token, so it stays here.
    users: BTreeMap<AccountId, MemberName>,
    witness_roles: Vec<MemberName>,
}

impl<'a> MachineEdits<'a> {
    pub(crate) fn new(charter: &'a Charter, settings: Document) -> Self {
        let accounts = charter.forge().accounts.iter();
        Self {
            charter,
            amendment: Amendment::of(settings),
            machines: witnesses(charter).map(|it| it.domain.clone()).collect(),
            users: accounts
                .map(|it| (it.account.clone(), it.member.clone()))
                .collect(),
            witness_roles: witnesses(charter)
                .next()
                .map_or(Vec::new(), |it| it.roles.clone()),
        }
    }

    /// Puts all members of the single panel into one fault domain, with one vote.
    pub(crate) fn add_first(&mut self, first: &FirstMachine) -> Result<()> {
        let members = self.charter.members().iter();
        for old in members.filter(|it| first.members.contains(&it.name)) {
            let mut member = Member {
                domain: first.name.clone(),
                vote: old.name == first.name,
                ..old.clone()
            };
            if member.name.as_str() == FORGE_MEMBER {
                member.roles.push(parse_name(MACHINE_ROLE)?);
                self.witness_roles.clone_from(&member.roles);
                self.register(&member, &first.account, first.model.as_deref())?;
            }
            self.amendment.edits.extend([
                CharterEdit::RemoveMember(old.name.clone()),
                CharterEdit::AddMember(member),
            ]);
        }
        Ok(())
    }

    /// Does nothing if the charter has this machine.
    pub(crate) fn add(&mut self, ticket: &Ticket) -> Result<()> {
        if self
            .charter
            .member(&ticket.name)
            .is_some_and(|it| it.key == ticket.voter)
        {
            return Ok(());
        }
        rules::check_name_is_free(self.charter, &ticket.name)?;
        let voter = Member {
            domain: ticket.name.clone(),
            key: ticket.voter,
            kind: MemberKind::Agent,
            name: ticket.name.clone(),
            roles: Vec::new(),
            vote: true,
        };
        let witness = Member {
            domain: ticket.name.clone(),
            key: ticket.witness,
            kind: MemberKind::Ci,
            name: rules::witness_of(&ticket.name)?,
            roles: self.witness_roles.clone(),
            vote: false,
        };
        self.register(&witness, &ticket.account, ticket.model.as_deref())?;
        self.amendment
            .edits
            .extend([voter, witness].map(CharterEdit::AddMember));
        Ok(())
    }

    fn register(
        &mut self,
        witness: &Member,
        account: &AccountId,
        model: Option<&str>,
    ) -> Result<()> {
        let name = &witness.domain;
        if !self.machines.insert(name.clone()) {
            return Err(rules::name_is_taken(name));
        }
        if let Some(user) = self.users.insert(account.clone(), name.clone())
            && user != witness.name
        {
            return Err(rules::account_is_taken(account, name, &user));
        }
        self.amendment.forge_edits.push(ForgeEdit::SetAccounts {
            member: witness.name.clone(),
            accounts: vec![account.clone()],
        });
        if let Some(model) = model {
            self.amendment
                .settings
                .table(&[MODELS])?
                .insert(name.as_str(), value(model));
        }
        Ok(())
    }

    /// Removes all members of a machine. Does nothing if the charter has removed it.
    pub(crate) fn remove(&mut self, name: &MemberName) -> Result<()> {
        if self.charter.removed().iter().any(|it| it.name == *name) {
            return Ok(());
        }
        if !self.machines.remove(name) {
            let message = format!(
                "There is no machine {name}, only {}.",
                with_and(&self.machines)
            );
            return Err(Error::new(Code::NoSuchMember, message).hint(hints::show_charter()));
        }
        for member in self
            .charter
            .members()
            .iter()
            .filter(|it| it.domain == *name)
        {
            self.amendment
                .edits
                .push(CharterEdit::RemoveMember(member.name.clone()));
        }
        self.amendment
            .settings
            .table(&[MODELS])?
            .remove(name.as_str());
        Ok(())
    }

    /// Drops every check but the forge's CI, and the merging of lines, which rests on such a check.
    pub(crate) fn drop_tests(&mut self) {
        let checks = self.charter.rules().checks.iter();
        for check in checks.filter(|it| it.name.as_str() != CI_CHECK) {
            self.amendment.edits.extend([
                CharterEdit::Drop(check.name.clone()),
                CharterEdit::Lines(Vec::new()),
                CharterEdit::LinesExcept(Vec::new()),
                CharterEdit::Lists(Vec::new()),
            ]);
        }
    }

    pub(crate) fn finish(mut self) -> Result<Amendment> {
        rules::check_count(self.machines.len())?;
        // The witness that proposes a request is in the domain of a voter.
        if !self.charter.rules().own_approval_counts {
            self.amendment.edits.push(CharterEdit::Set {
                own_approval_counts: Some(true),
                carry_over: None,
                allow_concentrated_domains: None,
                patience_seconds: None,
            });
        }
        Ok(self.amendment)
    }
}
