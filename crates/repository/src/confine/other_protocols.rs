//! Refuses the system calls that reach a TCP port without Landlock noticing.

use std::collections::BTreeMap;

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter,
    SeccompRule, apply_filter,
};

// Both protocols fall back to plain TCP if the server knows nothing else.
const IPPROTO_MPTCP: u64 = 262;
const IPPROTO_SMC: u64 = 256;
const AF_SMC: u64 = 43;
/// The flag with which a write opens a connection.
const MSG_FASTOPEN: u64 = 0x2000_0000;

/// Makes these calls fail as on a kernel that lacks them, for this thread and all that it starts.
/// Programs for another architecture, such as those with 32 bits, are killed.
pub(super) fn refuse() -> Result<(), seccompiler::Error> {
    let sockets = vec![
        rule(0, SeccompCmpOp::Eq, AF_SMC)?,
        rule(2, SeccompCmpOp::Eq, IPPROTO_SMC)?,
        rule(2, SeccompCmpOp::Eq, IPPROTO_MPTCP)?,
    ];
    let calls = [
        (libc::SYS_socket, sockets),
        (libc::SYS_sendto, vec![has_fast_open(3)?]),
        (libc::SYS_sendmsg, vec![has_fast_open(2)?]),
        (libc::SYS_sendmmsg, vec![has_fast_open(3)?]),
        // It creates sockets without the call `socket`.
        (libc::SYS_io_uring_setup, Vec::new()),
    ];
    #[allow(
        clippy::useless_conversion,
        reason = "the numbers have 32 bits on some targets"
    )]
    let calls = BTreeMap::from(calls.map(|(number, rules)| (i64::from(number), rules)));
    let filter = SeccompFilter::new(
        calls,
        SeccompAction::Allow,
        SeccompAction::Errno(libc::ENOSYS.unsigned_abs()),
        std::env::consts::ARCH.try_into()?,
    )?;
    apply_filter(&BpfProgram::try_from(filter)?)
}

/// Returns a rule about the flags of a write, which are the argument with this index.
fn has_fast_open(index: u8) -> Result<SeccompRule, seccompiler::Error> {
    rule(index, SeccompCmpOp::MaskedEq(MSG_FASTOPEN), MSG_FASTOPEN)
}

/// Returns a rule about the argument with this index.
fn rule(index: u8, test: SeccompCmpOp, value: u64) -> Result<SeccompRule, seccompiler::Error> {
    let condition = SeccompCondition::new(index, SeccompCmpArgLen::Dword, test, value)?;
    Ok(SeccompRule::new(vec![condition])?)
}
