//! What one job may reach, and how that is written as arguments of the helper.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// The first argument, which makes this program the helper.
pub(super) const MODE: &str = "--confined-job";

#[derive(Debug, Clone, Default)]
pub(super) struct Restrictions {
    pub read: Vec<PathBuf>,
    pub write: Vec<PathBuf>,
    pub secrets: Vec<PathBuf>,
    /// Sockets, and directories of sockets, that are covered if the job has namespaces.
    pub hidden: Vec<PathBuf>,
    /// Variables that lead to the user's toolchains. The job's own values come first.
    pub variables: Vec<(OsString, OsString)>,
    /// The TCP ports to which the job cannot connect.
    pub closed_ports: BTreeSet<u16>,
    /// Whether the job gets its own mounts, temporary directories and shared memory.
    pub has_namespaces: bool,
    /// The newest version of Landlock to use. Only tests set it.
    pub landlock: Option<i32>,
}

impl Restrictions {
    /// Returns the words to put before a command.
    pub(crate) fn words(&self, helper: &Path) -> Vec<OsString> {
        let mut words = vec![helper.into(), MODE.into()];
        if self.has_namespaces {
            words.push("--namespaces".into());
        }
        if let Some(version) = self.landlock {
            words.extend(["--landlock".into(), version.to_string().into()]);
        }
        for (option, paths) in [
            ("--read", &self.read),
            ("--write", &self.write),
            ("--secret", &self.secrets),
            ("--hide", &self.hidden),
        ] {
            for path in paths {
                words.extend([option.into(), path.into()]);
            }
        }
        for port in &self.closed_ports {
            words.extend(["--close-port".into(), port.to_string().into()]);
        }
        for (name, value) in &self.variables {
            words.extend(["--default".into(), name.clone(), value.clone()]);
        }
        words.push("--".into());
        words
    }

    /// Parses the words after [`MODE`] into a policy and a command. `None` if they are malformed.
    #[cfg(target_os = "linux")]
    pub(crate) fn parse(words: &[OsString]) -> Option<(Self, &[OsString])> {
        let mut policy = Self::default();
        let mut words = words.iter();
        loop {
            match words.next()?.to_str()? {
                "--namespaces" => policy.has_namespaces = true,
                "--landlock" => policy.landlock = Some(words.next()?.to_str()?.parse().ok()?),
                "--read" => policy.read.push(words.next()?.into()),
                "--write" => policy.write.push(words.next()?.into()),
                "--secret" => policy.secrets.push(words.next()?.into()),
                "--hide" => policy.hidden.push(words.next()?.into()),
                "--close-port" => {
                    policy
                        .closed_ports
                        .insert(words.next()?.to_str()?.parse().ok()?);
                }
                "--default" => {
                    let variable = (words.next()?.clone(), words.next()?.clone());
                    policy.variables.push(variable);
                }
                "--" => return Some((policy, words.as_slice())),
                _ => return None,
            }
        }
    }
}

/// Splits words into those of the helper and the command. Returns `None` if they have no helper.
pub fn split(words: &[OsString]) -> Option<(&[OsString], &[OsString])> {
    if words.get(1)? != MODE {
        return None;
    }
    words.split_at_checked(words.iter().position(|word| word == "--")? + 1)
}
