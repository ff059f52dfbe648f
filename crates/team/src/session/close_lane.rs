//! What a member must do between an upgrade and its first entry of the new version
//! (`ledger-spec/versions.md`, "Closing a lane"). Signs and pushes nothing.

use git_quorum_core::charter::{MemberName, Version};
use git_quorum_core::consensus::{Tally, own_tips};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::EntryIndex;
use git_quorum_repository::store::{HomeLane, Upgrade, charter_in_force};

use crate::Code;
use crate::error::Error;
use crate::hints;

/// The next step that closes a member's lane in one format version.
pub(crate) enum Closing {
    /// Nothing is pending.
    Done,
    /// The lane needs an empty entry of the old version that knows the upgrade.
    Sign {
        charter: EntryId,
        parents: Vec<EntryIndex>,
    },
    /// The last entry knows the upgrade, and the home remote lacks it.
    Push,
}

pub(crate) fn closing(
    tally: &Tally,
    member: &MemberName,
    version: Version,
    home: HomeLane,
) -> Closing {
    let dag = tally.dag();
    let Some(upgrade) = Upgrade::after(tally, version) else {
        return Closing::Done;
    };
    let tips = own_tips(tally, member);
    let has_upgraded_entry = tips
        .iter()
        .any(|tip| dag.version(dag.entry(*tip).charter) > version);
    let was_member = upgrade.old_charter.member(member).is_some();
    let is_member = charter_in_force(tally).is_some_and(|it| it.member(member).is_some());
    if has_upgraded_entry || !was_member || !is_member {
        return Closing::Done;
    }
    match tips[..] {
        [tip] if upgrade.is_shown_by(&tips) => match home {
            HomeLane::Remote(end) if end != Some(dag.entry(tip).oid) => Closing::Push,
            _ => Closing::Done,
        },
        _ => Closing::Sign {
            charter: upgrade.base,
            parents: upgrade.closing_parents(&tips),
        },
    }
}

pub(crate) fn not_closed() -> Error {
    let message = "The ledger was upgraded, and the member's first entry after that must reach its \
                   home remote. This command does not reach it, so nothing was signed.";
    Error::new(Code::ExchangeIncomplete, message).hint(hints::sync())
}
