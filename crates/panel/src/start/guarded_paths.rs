//! The paths whose changes need a person, and how owners and maintainers divide them
//! (`ledger-spec/pull-requests.md`, "Setting up a panel").

use git_quorum_core::charter::{Charter, Condition, Holders, PathPattern};
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::guarded_files::{self, ci_and_agents, normalize, review_rules};
use git_quorum_team::{Result, parse_name};

use super::names::OWNER;
use super::owners::give_role_to_owners_and_forge;
use super::request::name_is_taken;
use crate::service::forge::requests::MAINTAINER_REQUIREMENT;

/// The role of the owners and of the member `forge`, which witnesses a maintainer's approval.
const MAINTAINER_ROLE: &str = "forge-maintainer";

/// Extends patterns to all that their links lead to.
type FollowLinks<'a> = &'a dyn Fn(&mut Vec<PathPattern>) -> Result<()>;

/// Returns whether a maintainer's approval can meet a requirement of the charter.
pub(super) fn are_divided(charter: &Charter) -> bool {
    Requirements::of(charter).maintainers.is_some()
}

/// Returns the patterns that a new panel guards, and this charter does not. There are none if it has
/// no requirement `owner`, as in a team.
pub fn unguarded_paths(charter: &Charter) -> Result<Vec<PathPattern>> {
    let requirements = Requirements::of(charter);
    if requirements.owners.is_none() {
        return Ok(Vec::new());
    }
    let mut missing = guarded_files::all()?;
    for Condition { paths, .. } in requirements.owners.iter().chain(&requirements.maintainers) {
        missing.retain(|it| !paths.is_empty() && !paths.contains(it));
    }
    Ok(missing)
}

/// Adds the edits that divide the paths or unite them, and that extend them along their links.
pub(super) fn add_edits(
    charter: &Charter,
    has_maintainers: bool,
    follow_links: FollowLinks<'_>,
    edits: &mut Vec<CharterEdit>,
) -> Result<()> {
    let mut wanted = Requirements::of(charter);
    match (has_maintainers, are_divided(charter)) {
        (true, false) => {
            wanted.divide(charter, follow_links)?;
            if wanted.maintainers.is_some() {
                give_role_to_owners_and_forge(charter, &parse_name(MAINTAINER_ROLE)?, edits)?;
            }
        }
        (false, true) => {
            wanted.unite(charter)?;
            edits.push(CharterEdit::Drop(parse_name(MAINTAINER_REQUIREMENT)?));
        }
        _ => {}
    }
    for mut requirement in wanted.owners.into_iter().chain(wanted.maintainers) {
        // After the division, because a link of the owners may lead into a path that has moved.
        follow_links(&mut requirement.paths)?;
        normalize(&mut requirement.paths);
        if !charter.rules().requirements.contains(&requirement) {
            edits.push(CharterEdit::Require(requirement));
        }
    }
    Ok(())
}

/// The two requirements that `start` manages. One without paths applies to every change.
struct Requirements {
    owners: Option<Condition>,
    maintainers: Option<Condition>,
}

impl Requirements {
    fn of(charter: &Charter) -> Self {
        let all = &charter.rules().requirements;
        let is_witnessed = |it: &&Condition| {
            it.name.as_str() == MAINTAINER_REQUIREMENT
                && matches!(&it.by, Holders::Role(role) if role.as_str() == MAINTAINER_ROLE)
        };
        Self {
            owners: all.iter().find(|it| it.name.as_str() == OWNER).cloned(),
            maintainers: all.iter().find(is_witnessed).cloned(),
        }
    }

    fn divide(&mut self, charter: &Charter, follow_links: FollowLinks<'_>) -> Result<()> {
        let name = parse_name(MAINTAINER_REQUIREMENT)?;
        if charter.rules().conditions().any(|it| it.name == name) {
            return Err(name_is_taken(&name, "A maintainer's approval"));
        }
        let Some(owners) = &mut self.owners else {
            return Ok(());
        };
        let mut moved = ci_and_agents()?;
        follow_links(&mut moved)?;
        moved.retain(|it| owners.paths.contains(it));
        if moved.is_empty() || !is_met_by_any_owner(charter, owners) {
            return Ok(());
        }
        owners.paths.retain(|it| !moved.contains(it));
        if owners.paths.is_empty() {
            owners.paths = review_rules()?;
        }
        self.maintainers = Some(Condition {
            by: Holders::Role(parse_name(MAINTAINER_ROLE)?),
            name,
            paths: moved,
            ..owners.clone()
        });
        Ok(())
    }

    fn unite(&mut self, charter: &Charter) -> Result<()> {
        let Some(moved) = self.maintainers.take() else {
            return Ok(());
        };
        match &mut self.owners {
            Some(owners) if owners.paths.is_empty() || moved.paths.is_empty() => {
                owners.paths.clear();
            }
            Some(owners) => owners.paths.extend(moved.paths),
            None => {
                let name = parse_name(OWNER)?;
                let overriders = charter.policy().overriders.clone();
                let by = overriders.unwrap_or(Holders::Member(name.clone()));
                self.owners = Some(Condition { by, name, ..moved });
            }
        }
        Ok(())
    }
}

/// A requirement that asks for more than this is not one that a single witness may meet.
fn is_met_by_any_owner(charter: &Charter, requirement: &Condition) -> bool {
    charter.policy().overriders.as_ref() == Some(&requirement.by)
        && requirement.count == 1
        && !requirement.not_author
        && charter.workflow().step(&requirement.name).is_none()
}
