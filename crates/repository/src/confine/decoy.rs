//! Finds out what holds by trying it: a confined process reaches for decoys that were made for it.
//!
//! A kernel's version does not tell. Landlock can be turned off at boot, or by a container.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd as _;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::fs::{Mode, OFlags};
use rustix::process::{getppid, test_kill_process};

use super::paths::resolve;
use super::policy::Restrictions;
use super::{ConfineError, Holds};

/// The first argument, which makes this program try the decoys.
pub(super) const MODE: &str = "--confined-decoy";

/// The exit status after trying. Its five lowest bits are the fields of [`Holds`].
const TRIED: u8 = 0b10_0000;

/// Returns what holds, and whether jobs can have namespaces.
pub(super) fn probe(
    helper: &Path,
    mut policy: Restrictions,
    scratch: &Path,
) -> io::Result<(Holds, bool)> {
    fs::create_dir_all(scratch)?;
    let decoys = tempfile::Builder::new()
        .prefix("git-quorum-decoy-")
        .tempdir_in(scratch)?;
    let job = decoys.path().join("job");
    fs::create_dir(&job)?;
    fs::write(decoys.path().join("unreadable"), "decoy")?;
    fs::write(decoys.path().join("readable"), "decoy")?;
    // The path of a socket has at most 107 bytes, and `scratch` may be longer.
    let directory = File::open(decoys.path())?;
    let _by_path = UnixListener::bind(format!("/proc/self/fd/{}/socket", directory.as_raw_fd()))?;
    let name = decoys.path().file_name().unwrap_or_default();
    let _by_name = UnixListener::bind_addr(&abstract_address(name)?)?;

    policy.read.push(resolve(helper));
    policy.read.push(decoys.path().join("readable"));
    // Without namespaces: a mount that covers the decoys would hide what Landlock lets through.
    let Some(holds) = run(helper, &policy, &job, name)? else {
        return Ok((Holds::default(), false));
    };
    policy.has_namespaces = true;
    policy.hidden.push(decoys.path().to_owned());
    let Some(covered) = run(helper, &policy, &job, name)? else {
        return Ok((holds, false));
    };
    let services = covered.services;
    Ok((Holds { services, ..holds }, true))
}

/// Tries the decoys from the directory `job`. Returns `None` if the helper failed.
fn run(
    helper: &Path,
    policy: &Restrictions,
    job: &Path,
    name: &OsStr,
) -> io::Result<Option<Holds>> {
    let status = Command::new(helper)
        .args(policy.words(helper).iter().skip(1))
        .arg(resolve(helper))
        .args([OsStr::new(MODE), name])
        .current_dir(job)
        .env_clear()
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()?;
    let bits = match status.code() {
        Some(code) if code & !0b1_1111 == i32::from(TRIED) => code,
        _ => return Ok(None),
    };
    Ok(Some(Holds {
        reading: bits & 1 != 0,
        truncating: bits & 2 != 0,
        sockets: bits & 4 != 0,
        signals: bits & 8 != 0,
        services: bits & 16 != 0,
    }))
}

/// Tries the decoys in the parent directory, and returns the exit status.
pub(super) fn attempt(words: &[OsString]) -> Result<u8, ConfineError> {
    let [name] = words else {
        return Err(ConfineError::Arguments);
    };
    let reading = is_refused(File::open("../unreadable"));
    // Before Linux 6.2, these flags need only the right to read.
    let flags = OFlags::RDONLY | OFlags::TRUNC;
    let truncating = is_refused(rustix::fs::open("../readable", flags, Mode::empty()));
    let by_name = abstract_address(name).and_then(|address| UnixStream::connect_addr(&address));
    let by_path = UnixStream::connect("../socket");
    let services = by_path
        .as_ref()
        .is_err_and(|it| it.kind() == io::ErrorKind::NotFound);
    let sockets = is_refused(by_path) && is_refused(by_name);
    // This asks for the permission, and sends nothing.
    let signals = getppid().is_some_and(|parent| is_refused(test_kill_process(parent)));
    let bits = [services, signals, sockets, truncating, reading].map(u8::from);
    Ok(TRIED | bits.iter().fold(0, |all, bit| all << 1 | bit))
}

fn abstract_address(name: &OsStr) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(name.as_encoded_bytes())
}

/// Other errors, such as a missing file, prove nothing.
fn is_refused<T>(result: Result<T, impl Into<io::Error>>) -> bool {
    result.is_err_and(|error| error.into().kind() == io::ErrorKind::PermissionDenied)
}
