//! Applies Landlock to this process, and gives up its capabilities.

use std::collections::BTreeSet;
use std::io;
use std::path::PathBuf;

use landlock::{
    ABI, Access as _, AccessFs, AccessNet, NetPort, PathBeneath, PathFd, Ruleset, RulesetAttr as _,
    RulesetCreatedAttr as _, RulesetStatus, Scope, path_beneath_rules,
};
use rustix::thread::{CapabilitySet, CapabilitySets, set_capabilities};

use super::{ConfineError, other_protocols};

/// The newest rights that were tested. An older kernel enforces those that it knows.
const NEWEST: ABI = ABI::V9;

/// The devices that a job may open. `/dev/tty` is not among them: it is the user's terminal.
const DEVICES: &[&str] = &[
    "/dev/null",
    "/dev/zero",
    "/dev/full",
    "/dev/random",
    "/dev/urandom",
];

/// Restricts this thread and all that it starts to these paths, which must exist. Below `list`, it
/// can read only the names of files. It can connect to all TCP ports but the closed ones.
pub(super) fn enforce(
    read: &[PathBuf],
    write: &[PathBuf],
    list: &[PathBuf],
    closed_ports: &BTreeSet<u16>,
    version: Option<i32>,
) -> Result<(), ConfineError> {
    let status = restrict(
        read,
        write,
        list,
        closed_ports,
        version.map_or(NEWEST, ABI::from),
    )
    .map_err(io::Error::other)
    .map_err(ConfineError::system("apply Landlock"))?;
    if status == RulesetStatus::NotEnforced {
        return Err(ConfineError::NoLandlock);
    }
    if !closed_ports.is_empty() {
        other_protocols::refuse()
            .map_err(io::Error::other)
            .map_err(ConfineError::system("filter system calls"))?;
    }
    // Root could load a kernel module. Landlock has set `no_new_privs`, so `exec` restores nothing.
    let none = CapabilitySets {
        effective: CapabilitySet::empty(),
        permitted: CapabilitySet::empty(),
        inheritable: CapabilitySet::empty(),
    };
    set_capabilities(None, none).map_err(ConfineError::system("give up capabilities"))
}

fn restrict(
    read: &[PathBuf],
    write: &[PathBuf],
    list: &[PathBuf],
    closed_ports: &BTreeSet<u16>,
    abi: ABI,
) -> Result<RulesetStatus, Box<dyn std::error::Error + Send + Sync>> {
    let (all, scopes) = (AccessFs::from_all(abi), Scope::from_all(abi));
    let mut handled = Ruleset::default().handle_access(all)?;
    if !scopes.is_empty() {
        handled = handled.scope(scopes)?;
    }
    let closes_ports = !closed_ports.is_empty() && !AccessNet::from_all(abi).is_empty();
    if closes_ports {
        handled = handled.handle_access(AccessNet::ConnectTcp)?;
    }
    let mut ruleset = handled
        .create()?
        .add_rules(path_beneath_rules(DEVICES, all))?;
    for (paths, access) in [
        (read, AccessFs::from_read(abi)),
        (write, all),
        (list, AccessFs::ReadDir.into()),
    ] {
        for path in paths {
            // For a file, the crate leaves out the rights that only directories have.
            ruleset = ruleset.add_rule(PathBeneath::new(PathFd::new(path)?, access))?;
        }
    }
    if closes_ports {
        // Landlock only allows, and has no ranges.
        for port in (1..=u16::MAX).filter(|it| !closed_ports.contains(it)) {
            ruleset = ruleset.add_rule(NetPort::new(port, AccessNet::ConnectTcp))?;
        }
    }
    Ok(ruleset.restrict_self()?.ruleset)
}
