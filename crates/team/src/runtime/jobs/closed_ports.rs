//! The TCP ports that a confined check cannot connect to until its change is approved
//! (`ledger-spec/steps.md`, "Running proposed code").

use std::collections::BTreeSet;
use std::ffi::OsString;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::confine::listening_ports;

use crate::changes::checks::no_result::FailedInConfinement;
use crate::changes::versions::stacks::has_closed_review;
use crate::network::proxy_ports;
use crate::{Code, Error, Result};

/// The ports from which tests download their dependencies. Landlock knows no addresses, so closing a
/// port of this machine closes that port of every host.
const WEB_PORTS: [u16; 2] = [80, 443];

/// Returns the ports of this machine's services, except for a proxy that the variables of the tests
/// name.
pub(super) fn ports_to_close(variables: &[(OsString, OsString)]) -> Result<BTreeSet<u16>> {
    Ok(&ports_in_use()? - &proxy_ports(variables))
}

pub(super) fn ports_in_use() -> Result<BTreeSet<u16>> {
    listening_ports().map_err(|error| Error::file("/proc/net".as_ref(), error))
}

/// Returns the ports that a tester closes for a run which it starts by itself.
///
/// # Errors
/// If closing them would stop all downloads. Then the run [waits](waits_for_approvals).
pub fn ports_of_early_test(variables: &[(OsString, OsString)]) -> Result<BTreeSet<u16>> {
    without_web_ports(ports_to_close(variables)?)
}

fn without_web_ports(ports: BTreeSet<u16>) -> Result<BTreeSet<u16>> {
    let Some(port) = WEB_PORTS.iter().find(|it| ports.contains(it)) else {
        return Ok(ports);
    };
    let message = format!("This machine listens on port {port}, which downloads need.");
    Err(FailedInConfinement::WebServer.explain(Error::new(Code::NotConfirmed, message)))
}

/// Returns whether a run without a result is repeated only once its change is approved. That would be
/// never if a review waits for the check, so such a run is like any other without a result.
pub fn waits_for_approvals(tally: &Tally, proposal: EntryId, error: &Error) -> bool {
    is_about_ports(error)
        && tally
            .report(proposal)
            .is_some_and(|it| !has_closed_review(tally, &it))
}

fn is_about_ports(error: &Error) -> bool {
    matches!(
        FailedInConfinement::behind(error),
        Some(FailedInConfinement::ClosedPorts | FailedInConfinement::WebServer)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_web_server_on_the_machine_makes_tests_wait_for_the_approvals() {
        assert_eq!(without_web_ports([5432].into()).unwrap(), [5432].into());
        for port in WEB_PORTS {
            let refusal = without_web_ports([port, 5432].into()).unwrap_err();
            assert!(is_about_ports(&refusal), "{refusal}");
        }
    }
}
