//! The charter of one person and her panel, and the edits that bring a charter up to date.

use git_quorum_core::charter::{
    Charter, Condition, History, Holders, Member, MemberKind, MemberName, PathPattern, Policy,
    PublicKey, RefPattern, Version, Workflow,
};
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::{RulesInput, assemble_in, broken_rule};
use git_quorum_team::charter::guarded_files;
use git_quorum_team::charter::merged_lines::merge_all_but;
use git_quorum_team::detection::links::cover_targets;
use git_quorum_team::file::{directory_of, remove_if_present};
use git_quorum_team::session::service::FORGE_MEMBER;
use git_quorum_team::{Result, parse_name, public_key};

use super::document::{Document, TESTER};
use super::forge::ci::CiChoice;
use super::guarded_paths;
use super::names::{AUTHOR, OWNER};
use super::owners::{self, give_role_to_owners_and_forge};
use super::request::{name_is_taken, usage};
use crate::service::forge::requests::CI_CHECK;
use crate::service::state::PanelHome;

/// The role of the check's holders.
const ROLE: &str = "tester";

/// The role of those who report the forge's CI: the member `forge`, and the owner, who can waive it.
const CI_ROLE: &str = "forge-ci";

/// What a charter should have.
pub(super) struct Wishes<'a> {
    pub panel: &'a PanelHome,
    pub document: &'a Document,
    pub authors: Vec<(MemberName, PublicKey)>,
    /// The owners beside the first one.
    pub owners: &'a [(MemberName, PublicKey)],
    /// `None` leaves the check as it is.
    pub check: Option<&'a str>,
    /// Whether the rules for CI and maintainers follow the settings. Otherwise they stay.
    pub follows_settings: bool,
    /// The commit whose links the guarded paths follow. `None` follows no links.
    pub commit: Option<(&'a Repo, Oid)>,
}

/// Returns the public key of a key file, which is created without a passphrase if it is missing.
pub(super) fn key_in(file: &std::path::Path) -> Result<PublicKey> {
    if !file.exists() {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        // A lost private key may have left its public key behind.
        remove_if_present(&file.with_file_name(format!("{name}.pub")))?;
        git_quorum_repository::signer::keygen(directory_of(file), &name, None)?;
    }
    match public_key(file) {
        // The usual advice for a damaged key is to name another file, but the user has named none.
        Err(error) if std::fs::File::open(file).is_ok() => {
            let advice = "restore that file from a backup, or move it away and repeat the command";
            Err(error.hint_of_cause(Some(advice.into())))
        }
        result => result,
    }
}

/// Returns the command of the check that `start` manages.
pub(super) fn check_of(charter: &Charter) -> Option<&str> {
    let mut steps = charter.workflow().steps.iter();
    steps.find(|it| it.name.as_str() == TESTER)?.run.as_deref()
}

fn member(name: &MemberName, key: PublicKey, kind: MemberKind, vote: bool) -> Member {
    Member {
        domain: name.clone(),
        key,
        kind,
        name: name.clone(),
        roles: Vec::new(),
        vote,
    }
}

fn condition(name: &str, by: Holders) -> Result<Condition> {
    Ok(Condition {
        by,
        charter: false,
        count: 1,
        name: parse_name(name)?,
        not_author: false,
        paths: Vec::new(),
        refs: Vec::new(),
    })
}

impl Wishes<'_> {
    /// Returns the first charter of a ledger.
    pub(crate) fn first_charter(
        &self,
        branches: Vec<RefPattern>,
        owner_key: PublicKey,
    ) -> Result<Charter> {
        let owner = parse_name(OWNER)?;
        let by = Holders::Member(owner.clone());
        let mut members = self.reviewers()?;
        members.push(Member {
            // `not_author` needs a second holder of the check. It also lets her waive the check.
            roles: vec![parse_name(ROLE)?],
            ..member(&owner, owner_key, MemberKind::Human, false)
        });
        let on_charter = Condition {
            charter: true,
            ..condition("charter", by.clone())?
        };
        let on_paths = Condition {
            paths: guarded_files::all()?,
            ..condition(OWNER, by.clone())?
        };
        let rules = RulesInput {
            requirements: vec![on_charter, on_paths],
            ..RulesInput::default()
        };
        let mut policy = Policy::default();
        (policy.history, policy.objections) = (History::Linear, true);
        policy.overriders = Some(by);
        let parts = (members, branches, Vec::new());
        let base = assemble_in(Version::THREE, parts, (rules, Workflow::default(), policy))
            .map_err(|error| broken_rule(&error))?;
        CharterEdit::Several(self.edits(&base)?).apply(&base, None, |_| Vec::new())
    }

    /// Returns the edits that a charter lacks. What the owner has changed by other commands stays.
    pub(crate) fn edits(&self, charter: &Charter) -> Result<Vec<CharterEdit>> {
        let mut wanted = self.reviewers()?;
        for old in charter.voters() {
            // A removed name can never return. Without its vote, a reviewer can.
            if self.panel.key(&old.name).exists() && wanted.iter().all(|it| it.name != old.name) {
                wanted.push(member(&old.name, old.key, old.kind, false));
            }
        }
        for (name, key) in &self.authors {
            wanted.push(member(name, *key, MemberKind::Agent, false));
        }
        if self.document.mirror().is_some() {
            wanted.push(self.of_panel(&parse_name(FORGE_MEMBER)?, MemberKind::Ci, false)?);
        }
        if self.check.is_some() {
            wanted.push(Member {
                roles: vec![parse_name(ROLE)?],
                ..self.of_panel(&parse_name(TESTER)?, MemberKind::Ci, false)?
            });
        }
        let mut edits = Vec::new();
        for new in wanted {
            match charter.member(&new.name) {
                None => edits.push(CharterEdit::AddMember(new)),
                Some(old) if old.key != new.key => return Err(other_key(&new.name)),
                Some(old) if old.vote != new.vote => {
                    let changed = Member {
                        vote: new.vote,
                        ..old.clone()
                    };
                    edits.push(CharterEdit::RemoveMember(new.name));
                    edits.push(CharterEdit::AddMember(changed));
                }
                Some(_) => {}
            }
        }
        edits.extend(self.check_edits(charter)?);
        if self.follows_settings {
            self.add_ci_edits(charter, &mut edits)?;
        }
        self.add_path_edits(charter, &mut edits)?;
        owners::add_edits(charter, self.owners, &mut edits)?;
        Ok(edits)
    }

    /// Makes the charter ask for the forge's CI in pull-request mode, and only then.
    fn add_ci_edits(&self, charter: &Charter, edits: &mut Vec<CharterEdit>) -> Result<()> {
        let role = parse_name(CI_ROLE)?;
        let check = condition(CI_CHECK, Holders::Role(role.clone()))?;
        let has_requests = self.document.has_pull_requests();
        let choice = CiChoice::of(self.document);
        let enters_mode = charter.forge().branches.is_empty();
        // A panel of 0.4.0 that expects nothing keeps its charter until the owner chooses a rule.
        let is_wanted =
            has_requests && (enters_mode || choice.rule.is_some() || !choice.expect.is_empty());
        let mut conditions = charter.rules().conditions();
        match conditions.find(|it| it.name == check.name) {
            Some(old) if old.by == check.by && !has_requests => {
                edits.push(CharterEdit::Drop(check.name));
            }
            Some(old) if old.by != check.by && is_wanted => {
                return Err(name_is_taken(&check.name, "The forge's CI"));
            }
            None if is_wanted => {
                give_role_to_owners_and_forge(charter, &role, edits)?;
                edits.push(CharterEdit::Check(check));
            }
            _ => {}
        }
        Ok(())
    }

    fn add_path_edits(&self, charter: &Charter, edits: &mut Vec<CharterEdit>) -> Result<()> {
        let has_maintainers = if self.follows_settings {
            !self.document.maintainers().is_empty()
        } else {
            guarded_paths::are_divided(charter)
        };
        let follow_links = |paths: &mut Vec<PathPattern>| match self.commit {
            Some((repo, commit)) => cover_targets(&repo.objects()?, commit, paths),
            None => Ok(()),
        };
        guarded_paths::add_edits(charter, has_maintainers, &follow_links, edits)
    }

    fn check_edits(&self, charter: &Charter) -> Result<Vec<CharterEdit>> {
        let Some(command) = self.check.filter(|it| check_of(charter) != Some(it)) else {
            return Ok(Vec::new());
        };
        let run = CharterEdit::Run(parse_name(TESTER)?, command.to_owned());
        if check_of(charter).is_some() {
            return Ok(vec![run]);
        }
        let check = Condition {
            not_author: true,
            ..condition(TESTER, Holders::Role(parse_name(ROLE)?))?
        };
        Ok(vec![
            CharterEdit::Check(check),
            run,
            merge_all_but(guarded_files::all()?)?,
        ])
    }

    fn reviewers(&self) -> Result<Vec<Member>> {
        let mut members = Vec::new();
        for name in self.document.reviewers()? {
            if [OWNER, AUTHOR, TESTER, FORGE_MEMBER].contains(&name.as_str()) {
                let message = format!("The name {name} belongs to another member of the panel.");
                return Err(usage(message, "give the reviewer another name"));
            }
            members.push(self.of_panel(&name, MemberKind::Agent, true)?);
        }
        Ok(members)
    }

    fn of_panel(&self, name: &MemberName, kind: MemberKind, vote: bool) -> Result<Member> {
        Ok(member(name, key_in(&self.panel.key(name))?, kind, vote))
    }
}

fn other_key(name: &MemberName) -> git_quorum_team::Error {
    let message = format!("The charter lists {name} with a key that is not here.");
    let next = "restore its key from a backup, or give a new member another name; if the key is \
                lost, run: git quorum start --again";
    usage(message, next)
}

#[cfg(test)]
mod tests;
