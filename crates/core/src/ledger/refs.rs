//! The names of a ledger's refs (`ledger-spec/entry.md`, section 1).

use crate::charter::{MemberName, Version};
use crate::id::{Digest, EntryId};

/// A ref below `refs/quorum/<ledger>/` that the format defines.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum LaneRef {
    /// The genesis.
    Genesis,
    /// The last entry of a member's lane. In an upgraded ledger, its last entry of one version.
    Lane(MemberName),
    /// The commit of a proposal.
    Proposal(EntryId),
    /// The last entry of a lane that was admitted from a remote. Only clones have such refs.
    Remote(String, MemberName),
    /// A tip that no other ref keeps. Only clones have such refs.
    Fork(MemberName, EntryId),
    /// The first versions of a member's decided renewals and batches under linear history.
    Kept(MemberName),
}

/// A ref that a fetch copied from a remote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FetchedRef {
    /// The remote, as [`remote_part`] writes it.
    pub remote: String,
    /// The name of the ref on the remote.
    pub name: String,
}

/// The directory of unchecked refs. It has a directory for each remote.
const INCOMING: &str = "incoming";

/// The directory of lanes. After an upgrade its name is followed by a format version.
const LANE: &str = "lane";

/// The directory of checked lanes. It has a directory for each remote, and a version as [`LANE`]
/// has.
const REMOTE: &str = "remote";

/// The directory below a remote's incoming refs for refs that do not belong to the ledger.
const OTHERS: &str = "ref/";

/// The directory below a remote's incoming refs for values that the remote has set back.
const LANDED: &str = "landed/";

/// The refs of one ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LedgerRefs {
    prefix: String,
}

/// The parts of a ref that belongs to a remote.
struct RemoteRef<'a> {
    /// [`INCOMING`], or [`REMOTE`] with or without a version.
    directory: &'a str,
    /// The remote, as [`remote_part`] writes it.
    remote: &'a str,
    /// The rest of the name.
    rest: &'a str,
}

impl LedgerRefs {
    /// Returns the refs of the ledger with this id.
    pub fn of(ledger: EntryId) -> Self {
        let mut name = ledger.to_string();
        name.truncate(16);
        Self {
            prefix: format!("refs/quorum/{name}/"),
        }
    }

    /// Returns the text that all names begin with.
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Returns the name of the genesis ref.
    pub fn genesis(&self) -> String {
        format!("{}genesis", self.prefix)
    }

    /// Returns the name of a member's lane.
    pub fn lane(&self, member: &MemberName) -> String {
        format!("{}lane/{member}", self.prefix)
    }

    /// Returns the name of the ref on which a member's lane goes on after an upgrade to version 2.
    pub fn lane2(&self, member: &MemberName) -> String {
        self.later_lane(Version::TWO, member)
    }

    /// Returns the name of the ref on which a member's lane goes on after an upgrade to a version.
    pub fn later_lane(&self, version: Version, member: &MemberName) -> String {
        format!("{}{LANE}{}/{member}", self.prefix, version.number)
    }

    /// Returns the names of all directories that can hold lanes: `lane`, `lane2` and so on.
    pub fn lane_directories() -> impl Iterator<Item = String> {
        Self::suffixes().map(|suffix| format!("{LANE}{suffix}"))
    }

    /// Returns the names of all directories that can hold checked lanes: `remote`, `remote2` and so
    /// on.
    pub fn remote_directories() -> impl Iterator<Item = String> {
        Self::suffixes().map(|suffix| format!("{REMOTE}{suffix}"))
    }

    fn suffixes() -> impl Iterator<Item = String> {
        let later = Version::KNOWN.iter().skip(1);
        std::iter::once(String::new()).chain(later.map(|version| version.number.to_string()))
    }

    /// Returns whether a ref is for entries after an upgrade, such as one under `lane2/`.
    pub fn is_after_upgrade(&self, name: &str) -> bool {
        !self.suffix_of(name).is_empty()
    }

    /// Returns the version in the directory of a lane or checked lane. It is empty for other names.
    fn suffix_of<'a>(&self, name: &'a str) -> &'a str {
        let rest = name.strip_prefix(&self.prefix).unwrap_or_default();
        let (directory, _) = rest.split_once('/').unwrap_or_default();
        let found = suffix(directory, LANE).or_else(|| suffix(directory, REMOTE));
        found.unwrap_or_default()
    }

    /// Returns the name of the ref that keeps the first versions of a member's renewals and batches.
    pub fn kept(&self, member: &MemberName) -> String {
        format!("{}kept/{member}", self.prefix)
    }

    /// Returns the name of the ref that keeps the commits of settled proposals in a clone.
    pub fn archive(&self) -> String {
        format!("{}archive", self.prefix)
    }

    /// Returns the name of the ref that holds a proposed commit.
    pub fn proposal(&self, id: EntryId) -> String {
        format!("{}proposal/{id}", self.prefix)
    }

    /// Returns the name of the ref that holds a lane as it was admitted from a remote.
    pub fn remote(&self, remote: &str, member: &MemberName) -> String {
        format!("{}{REMOTE}/{}/{member}", self.prefix, remote_part(remote))
    }

    /// Returns the name of the ref that holds what was admitted from the ref `lane` of a remote.
    pub fn admitted(&self, remote: &str, lane: &str, member: &MemberName) -> String {
        let (suffix, remote) = (self.suffix_of(lane), remote_part(remote));
        format!("{}{REMOTE}{suffix}/{remote}/{member}", self.prefix)
    }

    /// Returns the name on the remote of a ref that [`LedgerRefs::admitted`] named.
    pub fn admitted_from(&self, name: &str, member: &MemberName) -> String {
        format!("{}{LANE}{}/{member}", self.prefix, self.suffix_of(name))
    }

    /// Returns the name of the ref that keeps a tip of a forked lane.
    pub fn fork(&self, member: &MemberName, id: EntryId) -> String {
        format!("{}fork/{member}/{id}", self.prefix)
    }

    /// Returns the name of the ref to which a fetch copies the ref `name` of a remote, before
    /// anything is checked.
    ///
    /// Refs that do not belong to the ledger get a directory of their own. So none of them can pass
    /// for a lane.
    pub fn incoming(&self, remote: &str, name: &str) -> String {
        let directory = self.incoming_prefix(remote);
        match name.strip_prefix(&self.prefix) {
            Some(own) => format!("{directory}{own}"),
            None => {
                let other = name.strip_prefix("refs/").unwrap_or(name);
                format!("{directory}{OTHERS}{other}")
            }
        }
    }

    /// Returns the name under which a sync keeps a fetched protected ref, until it has admitted the
    /// lanes of the same fetch.
    pub fn staged(&self, remote: &str, name: &str) -> String {
        let other = name.strip_prefix("refs/").unwrap_or(name);
        format!("{}staged/{other}", self.incoming_prefix(remote))
    }

    /// Returns the text that the names of all refs begin with that a fetch copies from a remote.
    pub fn incoming_prefix(&self, remote: &str) -> String {
        format!("{}{INCOMING}/{}/", self.prefix, remote_part(remote))
    }

    /// Returns the name of the ref that keeps the value of a decision that had landed on a remote,
    /// after the remote has gone back to an earlier decision.
    pub fn landed(&self, remote: &str, decision: EntryId) -> String {
        format!("{}{LANDED}{decision}", self.incoming_prefix(remote))
    }

    /// Returns the name of the ref that holds the address of a remote, as a blob. Everything that
    /// is stored under the remote's name came from this address.
    pub fn address(&self, remote: &str) -> String {
        format!("{}address", self.incoming_prefix(remote))
    }

    /// Reads the name of a ref that the format defines. Returns `None` for all other names.
    pub fn read(&self, name: &str) -> Option<LaneRef> {
        let rest = name.strip_prefix(&self.prefix)?;
        let parts: Vec<_> = rest.split('/').collect();
        match parts.as_slice() {
            ["genesis"] => Some(LaneRef::Genesis),
            [directory, member] if suffix(directory, LANE).is_some() => {
                Some(LaneRef::Lane(member.parse().ok()?))
            }
            ["kept", member] => Some(LaneRef::Kept(member.parse().ok()?)),
            ["proposal", id] => Some(LaneRef::Proposal(id.parse().ok()?)),
            [directory, remote, member] if suffix(directory, REMOTE).is_some() => {
                Some(LaneRef::Remote((*remote).to_owned(), member.parse().ok()?))
            }
            ["fork", member, id] => Some(LaneRef::Fork(member.parse().ok()?, id.parse().ok()?)),
            _ => None,
        }
    }

    /// Returns the owner of the lane that a ref keeps. Returns `None` if the ref keeps no lane.
    pub fn owner(&self, name: &str) -> Option<MemberName> {
        match self.read(name)? {
            LaneRef::Lane(member) | LaneRef::Remote(_, member) | LaneRef::Fork(member, _) => {
                Some(member)
            }
            LaneRef::Genesis | LaneRef::Proposal(_) | LaneRef::Kept(_) => None,
        }
    }

    /// Reads a name that [`LedgerRefs::incoming`] made for a ref that does not belong to the
    /// ledger. Returns `None` for all other names.
    pub fn read_incoming(&self, name: &str) -> Option<FetchedRef> {
        let incoming = self.split_incoming(name)?;
        let other = incoming.rest.strip_prefix(OTHERS)?;
        Some(FetchedRef {
            remote: incoming.remote.to_owned(),
            name: format!("refs/{other}"),
        })
    }

    /// Returns the owner of a lane that a fetch has copied and that is not checked yet. Returns
    /// `None` for all other names.
    pub fn read_incoming_lane(&self, name: &str) -> Option<MemberName> {
        let incoming = self.split_incoming(name)?;
        let (directory, member) = incoming.rest.split_once('/')?;
        suffix(directory, LANE)?;
        member.parse().ok()
    }

    /// Returns the decision in a name that [`LedgerRefs::landed`] made. Returns `None` for all
    /// other names.
    pub fn read_landed(&self, name: &str) -> Option<EntryId> {
        let incoming = self.split_incoming(name)?;
        incoming.rest.strip_prefix(LANDED)?.parse().ok()
    }

    /// Returns the remote that a ref belongs to, as [`remote_part`] writes it. Returns `None` if
    /// the ref belongs to no remote.
    pub fn remote_of<'a>(&self, name: &'a str) -> Option<&'a str> {
        self.split_at_remote(name).map(|parts| parts.remote)
    }

    /// Returns the name that a ref gets if its remote is renamed to `remote`. Returns `None` if the
    /// ref belongs to no remote.
    pub fn under_remote(&self, name: &str, remote: &str) -> Option<String> {
        let RemoteRef {
            directory, rest, ..
        } = self.split_at_remote(name)?;
        let (prefix, remote) = (&self.prefix, remote_part(remote));
        Some(format!("{prefix}{directory}/{remote}/{rest}"))
    }

    fn split_incoming<'a>(&self, name: &'a str) -> Option<RemoteRef<'a>> {
        let parts = self.split_at_remote(name)?;
        (parts.directory == INCOMING).then_some(parts)
    }

    fn split_at_remote<'a>(&self, name: &'a str) -> Option<RemoteRef<'a>> {
        let name = name.strip_prefix(&self.prefix)?;
        let (directory, below) = name.split_once('/')?;
        if directory != INCOMING && suffix(directory, REMOTE).is_none() {
            return None;
        }
        let (remote, rest) = below.split_once('/')?;
        Some(RemoteRef {
            directory,
            remote,
            rest,
        })
    }
}

/// Returns what follows `stem` in the name of a directory: nothing, or a version to which an
/// upgrade leads. Returns `None` for all other directories.
fn suffix<'a>(directory: &'a str, stem: &str) -> Option<&'a str> {
    let rest = directory.strip_prefix(stem)?;
    LedgerRefs::suffixes()
        .any(|known| known == rest)
        .then_some(rest)
}

/// Returns a remote's name as one part of a ref name. A name with other characters than letters,
/// digits, `-` and `_`, such as an address, is replaced by a hash.
pub fn remote_part(remote: &str) -> String {
    let is_plain = remote
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_');
    if (1..=64).contains(&remote.len()) && is_plain {
        return remote.to_owned();
    }
    format!("address-{}", Digest::of(remote.as_bytes()).short())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refs() -> LedgerRefs {
        LedgerRefs::of(EntryId::new([7; 32]))
    }

    fn alice() -> MemberName {
        "alice".parse().unwrap()
    }

    #[test]
    fn a_name_is_read_as_it_was_written() {
        let (refs, alice, id) = (refs(), alice(), EntryId::new([7; 32]));
        assert_eq!(refs.prefix(), "refs/quorum/0707070707070707/");
        let origin = "origin".to_owned();
        for (name, expected) in [
            (refs.genesis(), LaneRef::Genesis),
            (refs.lane(&alice), LaneRef::Lane(alice.clone())),
            (refs.proposal(id), LaneRef::Proposal(id)),
            (
                refs.later_lane(Version::THREE, &alice),
                LaneRef::Lane(alice.clone()),
            ),
            (refs.kept(&alice), LaneRef::Kept(alice.clone())),
            (
                refs.remote("origin", &alice),
                LaneRef::Remote(origin, alice.clone()),
            ),
            (refs.fork(&alice, id), LaneRef::Fork(alice.clone(), id)),
        ] {
            assert_eq!(refs.read(&name), Some(expected), "{name}");
        }
    }

    #[test]
    fn a_name_that_the_format_does_not_define_is_ignored() {
        let refs = refs();
        for rest in [
            "lane/Alice",
            "lane/a/b",
            "lane1/a",
            "lane03/a",
            "lane999/a",
            "lane",
            "proposal/07",
            "x",
            "incoming/origin/lane/a",
        ] {
            let name = format!("{}{rest}", refs.prefix());
            assert_eq!(refs.read(&name), None, "{name}");
        }
    }

    #[test]
    fn a_fetched_ref_of_another_name_does_not_pass_for_a_lane() {
        let (refs, alice) = (refs(), alice());
        let lane = refs.incoming("o", &refs.lane(&alice));
        assert_eq!(refs.read_incoming_lane(&lane), Some(alice.clone()));
        assert_eq!(refs.read_incoming(&lane), None);

        let main = refs.incoming("o", "refs/heads/main");
        let expected = "refs/quorum/0707070707070707/incoming/o/ref/heads/main";
        assert_eq!(main, expected);
        let fetched = FetchedRef {
            remote: "o".to_owned(),
            name: "refs/heads/main".to_owned(),
        };
        assert_eq!(refs.read_incoming(&main), Some(fetched));

        let look_alike = refs.incoming("o", "refs/lane/alice");
        assert_ne!(look_alike, lane);
        for other in [
            main,
            look_alike,
            refs.lane(&alice),
            refs.remote("o", &alice),
        ] {
            assert_eq!(refs.read_incoming_lane(&other), None, "{other}");
        }
    }

    #[test]
    fn refs_of_a_remote_can_be_renamed_with_it() {
        let (refs, alice) = (refs(), alice());
        let main = refs.incoming("o", "refs/heads/main");
        for (name, remote) in [
            (&main, Some("o")),
            (&refs.remote("o", &alice), Some("o")),
            (&refs.address("o"), Some("o")),
            (&refs.lane(&alice), None),
            (&refs.genesis(), None),
        ] {
            assert_eq!(refs.remote_of(name), remote, "{name}");
            let renamed = refs.under_remote(name, "a/b");
            let found = renamed.as_deref().and_then(|name| refs.remote_of(name));
            let expected = remote.map(|_| remote_part("a/b"));
            assert_eq!(found, expected.as_deref(), "{name}");
        }
        let renamed = refs.under_remote(&main, "p");
        assert_eq!(renamed, Some(refs.incoming("p", "refs/heads/main")));
    }

    #[test]
    fn an_address_is_one_part_of_a_name() {
        let name = refs().remote("https://example.org/x.git", &alice());
        assert!(name.contains("/remote/address-"), "{name}");
    }
}
