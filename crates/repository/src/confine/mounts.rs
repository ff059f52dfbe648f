//! Gives a job its own temporary directories, shared memory and pseudo-terminals, and covers the
//! secrets and the sockets of the user's services.
//!
//! Landlock alone could only deny `/tmp`, `/dev/shm` and `/dev/pts`, because all programs share
//! them. Before Linux 7.1 it lets a job connect to any socket file. It also shows which files exist,
//! and Cargo fails on a `Cargo.toml` above it that it cannot read.

use std::ffi::CStr;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd as _, OwnedFd};
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags, StatVfsMountFlags};
use rustix::mount::{
    MountFlags, MountPropagationFlags, mount, mount_bind, mount_bind_recursive, mount_change,
    mount_remount,
};
use rustix::process::{getegid, geteuid};
use rustix::thread::UnshareFlags;

use super::ConfineError;
use super::hidden::PRIVATE;
use super::paths::{Secrets, is_within, resolve};

/// Enters new namespaces and changes their mounts. `read` and `write` stay where they are.
///
/// Returns the paths that now belong to this job alone.
pub(super) fn make_private(
    secrets: &Secrets,
    hidden: &[PathBuf],
    read: &[PathBuf],
    write: &[PathBuf],
) -> Result<Vec<PathBuf>, ConfineError> {
    enter_namespaces().map_err(ConfineError::system("enter new namespaces"))?;
    let mut private = Vec::from(PRIVATE.map(|path| resolve(Path::new(path))));
    private.retain(|path| path.is_dir());
    let mut covered = secrets.paths().to_vec();
    covered.retain(|path| path.is_dir() && !path.is_symlink());
    covered.extend(hidden.iter().filter_map(|path| path.canonicalize().ok()));
    covered.extend(private.iter().cloned());
    let covered = outermost(covered);

    // Writable paths come last, because one may lie inside a readable path.
    let mut kept = Vec::new();
    for (paths, is_writable) in [(read, false), (write, true)] {
        for path in outermost(paths.to_vec()) {
            if is_within(&path, &covered) && (is_writable || !is_within(&path, write)) {
                let failed = ConfineError::system(format!("open {path:?}"));
                kept.push(Kept::open(path, is_writable).map_err(failed)?);
            }
        }
    }
    for path in &covered {
        if private.contains(path) {
            mount_new("tmpfs", path, c"mode=1777")?;
        } else if path.is_dir() {
            mount_new("tmpfs", path, c"mode=0700")?;
        } else {
            mount_bind("/dev/null", path)
                .map_err(ConfineError::system(format!("hide {path:?}")))?;
        }
    }
    for kept in &kept {
        let failed = ConfineError::system(format!("mount {:?}", kept.path));
        kept.restore().map_err(failed)?;
    }
    let terminals = PathBuf::from("/dev/pts");
    mount_new("devpts", &terminals, c"newinstance,ptmxmode=0666")?;
    // A directory inside another cover is gone, and one that the job may read is the shared one.
    private.retain(|path| covered.contains(path) && !read.contains(path));
    private.extend([terminals, "/dev/ptmx".into()]);
    Ok(private)
}

#[allow(deprecated, reason = "only the flag FILES makes `unshare` unsafe")]
fn enter_namespaces() -> io::Result<()> {
    use rustix::thread::unshare;

    let flags = UnshareFlags::NEWNS | UnshareFlags::NEWIPC;
    if unshare(flags).is_err() {
        // An ordinary user needs a user namespace too, and keeps the same ids in it.
        let (user, group) = (geteuid().as_raw(), getegid().as_raw());
        unshare(flags | UnshareFlags::NEWUSER)?;
        fs::write("/proc/self/setgroups", "deny")?;
        fs::write("/proc/self/uid_map", format!("{user} {user} 1"))?;
        fs::write("/proc/self/gid_map", format!("{group} {group} 1"))?;
    }
    // Without this, the new mounts would appear outside too.
    let private = MountPropagationFlags::PRIVATE | MountPropagationFlags::REC;
    Ok(mount_change("/", private)?)
}

fn mount_new(kind: &str, path: &Path, options: &CStr) -> Result<(), ConfineError> {
    mount(kind, path, kind, MountFlags::NOSUID, options)
        .map_err(ConfineError::system(format!("mount {path:?}")))
}

/// Returns the paths that lie in none of the others.
fn outermost(mut paths: Vec<PathBuf>) -> Vec<PathBuf> {
    paths.sort();
    paths.dedup_by(|later, earlier| later.starts_with(earlier));
    paths
}

/// A path of the job that lies in a covered directory.
struct Kept {
    path: PathBuf,
    original: OwnedFd,
    is_writable: bool,
}

impl Kept {
    fn open(path: PathBuf, is_writable: bool) -> io::Result<Self> {
        let original = rustix::fs::open(&path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty())?;
        Ok(Self {
            path,
            original,
            is_writable,
        })
    }

    /// Mounts the original at its old path, inside the cover.
    fn restore(&self) -> io::Result<()> {
        let original = PathBuf::from(format!("/proc/self/fd/{}", self.original.as_raw_fd()));
        if original.is_dir() {
            fs::create_dir_all(&self.path)?;
        } else if !self.path.exists() {
            fs::create_dir_all(self.path.parent().unwrap_or(&self.path))?;
            File::create_new(&self.path)?;
        }
        mount_bind_recursive(&original, &self.path)?;
        if self.is_writable {
            return Ok(());
        }
        // Landlock lets the job write everything below its own `/tmp`, so the mount must refuse.
        // A user namespace may not clear the other flags.
        let locked =
            StatVfsMountFlags::NOSUID | StatVfsMountFlags::NODEV | StatVfsMountFlags::NOEXEC;
        let present = rustix::fs::statvfs(&self.path)?.f_flag & locked;
        let flags = MountFlags::from_bits_truncate(present.bits() as _);
        let read_only = flags | MountFlags::BIND | MountFlags::RDONLY;
        Ok(mount_remount(&self.path, read_only, "")?)
    }
}
