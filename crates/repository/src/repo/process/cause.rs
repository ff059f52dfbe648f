//! Finds the cause of a failed git command in its messages, because Git gives no error codes.
//!
//! Git prints these phrases in English, because
//! every command runs with `LC_ALL=C`. Knows nothing of what the commands are for.

/// Why a git command failed, where git's message says it clearly.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::repo) enum Cause {
    /// A setting has a value that git cannot use.
    Setting(BadSetting),
    /// The repository in this directory belongs to another user, so git does not use it.
    OtherOwner(String),
}

/// Where a setting is that git cannot use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BadSetting {
    /// The setting has this key.
    Key(String),
    /// The file with this name is malformed.
    File(String),
}

impl Cause {
    /// Returns the cause that a message names. Returns `None` if it names none of those above.
    pub(crate) fn of(message: &str) -> Option<Self> {
        if let Some(setting) = bad_setting(message) {
            return Some(Self::Setting(setting));
        }
        directory_of_other_user(message).map(Self::OtherOwner)
    }
}

/// Returns the text between two markers. Returns `None` if they are not there in this order.
fn between<'a>(text: &'a str, before: &str, after: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(before)?;
    Some(rest.split_once(after)?.0)
}

/// Returns the lock file that git's message names as the obstacle. Returns `None` if it names none.
pub(in crate::repo) fn lock_file(message: &str) -> Option<String> {
    let (before, _) = message.split_once(": File exists")?;
    if let Some((_, rest)) = before.rsplit_once("Unable to create '")
        && let Some(path) = rest.strip_suffix('\'')
        && path.ends_with(".lock")
    {
        return Some(path.to_owned());
    }
    let (_, config_file) = before.rsplit_once("could not lock config file ")?;
    Some(format!("{config_file}.lock"))
}

fn bad_setting(message: &str) -> Option<BadSetting> {
    let value = message
        .split_once("bad boolean config value '")
        .or_else(|| message.split_once("bad numeric config value '"));
    let key = value
        .and_then(|(_, rest)| between(rest, "' for '", "'"))
        .or_else(|| between(message, "bad config variable '", "'"))
        .or_else(|| between(message, "unknown value for config '", "'"));
    if let Some(key) = key {
        return Some(BadSetting::Key(key.to_owned()));
    }
    let (_, rest) = message.split_once("bad config line ")?;
    let (_, file) = rest.lines().next()?.split_once(" in file ")?;
    Some(BadSetting::File(file.to_owned()))
}

/// Returns the directory of a repository that git refuses, because it belongs to another user.
fn directory_of_other_user(message: &str) -> Option<String> {
    let directory = between(
        message,
        "detected dubious ownership in repository at '",
        "'\n",
    )
    .or_else(|| between(message, "unsafe repository ('", "' is owned by"))?;
    Some(directory.to_owned())
}

/// Returns the name of a ref that cannot be created, and of the ref that is in the way.
pub(in crate::repo) fn blocked_name(message: &str) -> Option<(String, String)> {
    let (_, rest) = message.split_once("cannot lock ref '")?;
    let (name, rest) = rest.split_once("': '")?;
    let (by, _) = rest.split_once("' exists; cannot create ")?;
    Some((name.to_owned(), by.to_owned()))
}

/// Returns whether a message says that a ref of this repository names no object.
pub(in crate::repo) fn reports_bad_ref(message: &str) -> bool {
    // A line of the remote is about a ref over there.
    message
        .lines()
        .any(|line| line.starts_with("fatal: bad object refs/"))
}

/// Returns whether a message of Git or libgit2 means that a file cannot be written.
pub fn reports_failed_write(message: &str) -> bool {
    let phrases = [
        "No space left on device",
        "Disk quota exceeded",
        "File too large",
        "Read-only file system",
        "Permission denied",
        "couldn't write",
        "unable to write",
        "insufficient permission",
    ];
    contains_any(message, &phrases)
}

/// Why the system refused to read or write a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileObstacle {
    /// The disk or the user's quota is full.
    DiskFull,
    ReadOnly,
    /// The file's permissions or Landlock forbid it (`EACCES`).
    Denied,
    /// Something else forbids it, such as Seatbelt (`EPERM`).
    NotPermitted,
}

impl FileObstacle {
    /// Returns the obstacle that the output of Git or libgit2 names, if any.
    pub fn in_output(output: &str) -> Option<Self> {
        let known: [(Self, &[&str]); 4] = [
            (
                Self::DiskFull,
                &["No space left on device", "Disk quota exceeded"],
            ),
            (Self::ReadOnly, &["Read-only file system"]),
            (
                Self::Denied,
                &["Permission denied", "insufficient permission"],
            ),
            (
                Self::NotPermitted,
                &["not permitted", "unable to set permission"],
            ),
        ];
        known
            .into_iter()
            .find(|(_, phrases)| contains_any(output, phrases))
            .map(|(obstacle, _)| obstacle)
    }

    /// Returns whether access is forbidden, so that free space would not help.
    pub fn forbids_access(self) -> bool {
        self != Self::DiskFull
    }

    /// Returns what the user can do. `None` if no advice fits every case.
    pub fn remedy(self) -> Option<&'static str> {
        match self {
            Self::DiskFull => {
                Some("free space on that disk, and run the command again; what was signed is kept")
            }
            Self::ReadOnly => Some(
                "mount that disk writable, or work in a clone on another one; what was signed is \
                 kept",
            ),
            Self::Denied => Some(
                "run the command as the owner of that directory, or let this user write there; \
                 what was signed is kept",
            ),
            Self::NotPermitted => None,
        }
    }
}

/// Returns whether a line that a remote printed names an obstacle that stays if the push is tried
/// again.
pub(crate) fn is_lasting_obstacle(line: &str) -> bool {
    reports_failed_write(line) || line.contains("' exists; cannot create ")
}

/// Returns whether a message says that a push is larger than the remote accepts.
pub(in crate::repo) fn reports_large_push(message: &str) -> bool {
    let phrases = ["RPC failed; HTTP 413", "pack exceeds maximum allowed size"];
    contains_any(message, &phrases)
}

/// HTTP 403, in response to the listing of refs and to the request that follows it.
const FORBIDDEN: [&str; 2] = [
    "The requested URL returned error: 403",
    "RPC failed; HTTP 403",
];

/// Returns whether a message says that the remote responded with HTTP 403.
pub(in crate::repo) fn reports_forbidden(message: &str) -> bool {
    contains_any(message, &FORBIDDEN)
}

/// Why a remote did not do what git asked for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::repo) enum RemoteCause {
    /// It names objects by another hash function.
    OtherFormat,
    /// It does not support what a setting here, or this program, asks for.
    Lacks(RemoteFeature),
    /// Its address leads to no repository, or to none that this user may see.
    NoRepository,
    /// It refuses this user, or wants a user name or a password.
    Denied,
    /// This machine does not know its host key, or does not accept its certificate.
    NotTrusted,
    /// It gets too many requests (HTTP 429).
    RateLimited,
    /// The network or the connection failed.
    Unreachable,
    /// Git on the other side stopped, and said why.
    Stopped,
}

/// Something that a remote may not support.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RemoteFeature {
    /// Options that `push.pushOption` sends with each push.
    PushOptions,
    /// Pushes that `push.gpgSign` signs.
    SignedPush,
    /// Pushes that move all refs or none.
    AtomicPush,
}

/// Phrases that name a cause. The first match counts, so general causes come last: git also reports
/// that the connection ended, whatever the reason.
const REMOTE_PHRASES: &[(RemoteCause, &[&str])] = &[
    (
        RemoteCause::OtherFormat,
        &[
            "mismatched algorithms",
            "does not support this repository's hash algorithm",
            // An empty remote sends zeros as an id, and Git counts them.
            "unexpected capabilities^{}",
        ],
    ),
    (
        RemoteCause::Lacks(RemoteFeature::PushOptions),
        &["the receiving end does not support push options"],
    ),
    (
        RemoteCause::Lacks(RemoteFeature::SignedPush),
        &["the receiving end does not support --signed push"],
    ),
    (
        RemoteCause::Lacks(RemoteFeature::AtomicPush),
        &["the receiving end does not support --atomic push"],
    ),
    (
        RemoteCause::RateLimited,
        &[
            "The requested URL returned error: 429",
            "RPC failed; HTTP 429",
        ],
    ),
    (
        RemoteCause::NotTrusted,
        &[
            "Host key verification failed",
            "REMOTE HOST IDENTIFICATION HAS CHANGED",
            "SSL certificate problem",
            "certificate verification failed",
            "SSL certificate OpenSSL verify result",
            // The certificate is for another host.
            "certificate subject name",
            "server certificate expiration date has passed",
            "server certificate not activated yet",
            "SSL peer certificate or SSH remote key was not OK",
        ],
    ),
    (
        RemoteCause::Denied,
        &[
            "Permission denied (",
            "Too many authentication failures",
            "Authentication failed",
            "could not read Username",
            "could not read Password",
            "The requested URL returned error: 401",
            FORBIDDEN[0],
            FORBIDDEN[1],
        ],
    ),
    (
        RemoteCause::NoRepository,
        &[
            "does not appear to be a git repository",
            // A web server has answered with a page.
            "is this a git repository?",
            "Repository not found",
            "' not found",
        ],
    ),
    (
        RemoteCause::Unreachable,
        &[
            "unable to access",
            "unable to connect",
            "unable to look up",
            "Could not resolve",
            "Connection refused",
            "Connection reset",
            "Connection closed",
            "timed out",
            "No route to host",
            "Network is unreachable",
            "not available on this host",
            // Git LFS
            "dial tcp",
            "read tcp",
            // The server has stopped in the middle of its answer.
            "hung up upon initial contact",
            "expected flush after",
            "expected response end packet",
            "bytes of body are still expected",
            "bytes of length header were received",
            "RPC failed; curl ",
            "RPC failed; HTTP 5",
        ],
    ),
];

/// Phrases with which git reports only that the connection ended.
const CONNECTION_ENDED: &[&str] = &[
    "Could not read from remote repository",
    "hung up unexpectedly",
    "unexpected disconnect",
    "early EOF",
];

/// What GitHub and GitLab say about an ssh key that may only read, before they end the connection.
const READ_ONLY: &[&str] = &[
    "has been marked as read only",
    "ERROR: Permission to ",
    "does not have write access",
    "not allowed to push code to this project",
];

/// Phrases that only follow from another error, and explain nothing.
const FOLLOW_UP_ERRORS: &[&str] = &["error in sideband demultiplexer", FAILED_TO_PUSH];

/// Returns whether a failed push says no more than that it failed. Then a `pre-push` hook stopped
/// it, and the other lines are the hook's.
pub(in crate::repo) fn is_stopped_by_hook(message: &str) -> bool {
    let mut from_git = message.lines().filter(|line| is_from_git(line));
    let Some(first) = from_git.next() else {
        return false;
    };
    first.contains(FAILED_TO_PUSH) && from_git.next().is_none()
}

/// Returns whether a line begins like a message of Git.
fn is_from_git(line: &str) -> bool {
    let prefixes = ["fatal: ", "error: ", "send-pack: ", "remote: "];
    prefixes.iter().any(|prefix| line.starts_with(prefix))
}

/// With this phrase git ends the output of every failed push.
const FAILED_TO_PUSH: &str = "failed to push some refs";

impl RemoteCause {
    /// Returns the cause that the message of a fetch or a push names. Returns `None` if the cause
    /// is in this repository, or is unknown.
    pub(crate) fn of(message: &str) -> Option<Self> {
        // Lines of the remote's hooks do not count: they come from a remote that was reached.
        let local: Vec<_> = message
            .lines()
            .filter(|line| !line.starts_with("remote: "))
            .collect();
        for (cause, phrases) in REMOTE_PHRASES {
            if local.iter().any(|line| contains_any(line, phrases)) {
                return Some(cause.clone());
            }
        }
        if !local
            .iter()
            .any(|line| contains_any(line, CONNECTION_ENDED))
        {
            return None;
        }
        if contains_any(message, READ_ONLY) {
            Some(Self::Denied)
        } else if local.iter().any(|line| gives_reason(line)) {
            Some(Self::Stopped)
        } else {
            Some(Self::Unreachable)
        }
    }
}

/// Returns whether a line is an error that says more than that the connection ended.
fn gives_reason(line: &str) -> bool {
    let is_error = line.starts_with("fatal: ") || line.starts_with("error: ");
    is_error && !contains_any(line, CONNECTION_ENDED) && !contains_any(line, FOLLOW_UP_ERRORS)
}

pub(in crate::repo) fn contains_any(line: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| line.contains(phrase))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_names_the_setting_that_git_cannot_use() {
        let key = |key: &str| Some(Cause::Setting(BadSetting::Key(key.to_owned())));
        for (message, cause) in [
            (
                "fatal: bad boolean config value 'maybe' for 'core.filemode'",
                key("core.filemode"),
            ),
            (
                "fatal: bad numeric config value '12x' for 'core.packedgitlimit': invalid unit",
                key("core.packedgitlimit"),
            ),
            (
                "error: malformed value for push.default: x\nfatal: bad config variable \
                 'push.default' in file '.git/config' at line 6",
                key("push.default"),
            ),
            (
                "fatal: unknown value for config 'protocol.version': 9",
                key("protocol.version"),
            ),
            (
                "fatal: bad config line 6 in file .git/config",
                Some(Cause::Setting(BadSetting::File(".git/config".to_owned()))),
            ),
            ("fatal: not a git repository", None),
            ("fatal: bad revision 'x'", None),
        ] {
            assert_eq!(Cause::of(message), cause, "{message}");
        }
    }

    #[test]
    fn a_message_names_the_directory_of_another_user() {
        let new = "fatal: detected dubious ownership in repository at '/srv/it's'\nTo add an \
                   exception for this directory, call:\n\n\tgit config ...";
        let old = "fatal: unsafe repository ('/srv/a' is owned by someone else)";
        assert_eq!(
            Cause::of(new),
            Some(Cause::OtherOwner("/srv/it's".to_owned()))
        );
        assert_eq!(Cause::of(old), Some(Cause::OtherOwner("/srv/a".to_owned())));
    }

    /// Messages as git 2.39 and ssh print them.
    #[test]
    fn a_message_tells_why_a_remote_did_not_answer() {
        let ended = "fatal: Could not read from remote repository.\n\nPlease make sure you have \
                     the correct access rights\nand the repository exists.";
        for (message, cause) in [
            (
                "fatal: the receiving end does not support push options\n\
                 fatal: the remote end hung up unexpectedly",
                Some(RemoteCause::Lacks(RemoteFeature::PushOptions)),
            ),
            (
                &format!("git@example.org: Permission denied (publickey).\n{ended}"),
                Some(RemoteCause::Denied),
            ),
            (
                &format!("ERROR: Permission to ann/p.git denied to bob.\n{ended}"),
                Some(RemoteCause::Denied),
            ),
            (
                &format!("remote: ERROR: This deploy key does not have write access.\n{ended}"),
                Some(RemoteCause::Denied),
            ),
            (
                "fatal: could not read Username for 'https://x': terminal prompts disabled",
                Some(RemoteCause::Denied),
            ),
            (
                "fatal: unable to access 'https://x/': The requested URL returned error: 403",
                Some(RemoteCause::Denied),
            ),
            (
                &format!("Host key verification failed.\n{ended}"),
                Some(RemoteCause::NotTrusted),
            ),
            (
                &format!("fatal: '/x' does not appear to be a git repository\n{ended}"),
                Some(RemoteCause::NoRepository),
            ),
            (
                "fatal: repository 'http://localhost/x/' not found",
                Some(RemoteCause::NoRepository),
            ),
            (
                "fatal: unable to access 'https://x/': Could not resolve host: x",
                Some(RemoteCause::Unreachable),
            ),
            (ended, Some(RemoteCause::Unreachable)),
            (
                "Killed\nsend-pack: unexpected disconnect while reading sideband packet\nerror: \
                 error in sideband demultiplexer\nerror: failed to push some refs to '/x'",
                Some(RemoteCause::Unreachable),
            ),
            (
                &format!("fatal: bad boolean config value 'q' for 'transfer.fsckobjects'\n{ended}"),
                Some(RemoteCause::Stopped),
            ),
            // A hook of this repository refused the push.
            ("not now\nerror: failed to push some refs to '/x'", None),
            ("remote: Permission denied (policy)", None),
            ("fatal: bad object 1234", None),
        ] {
            assert_eq!(RemoteCause::of(message), cause, "{message}");
        }
    }

    /// Messages of curl with OpenSSL and with GnuTLS.
    #[test]
    fn a_bad_certificate_is_not_an_outage_in_any_wording() {
        for words in [
            "SSL certificate problem: self-signed certificate",
            "SSL certificate OpenSSL verify result: self-signed certificate (18)",
            "SSL: no alternative certificate subject name matches target hostname 'x'",
            "SSL: certificate subject name (y) does not match target hostname 'x'",
            "server certificate verification failed. CAfile: none CRLfile: none",
            "server certificate expiration date has passed.",
        ] {
            let message = format!("fatal: unable to access 'https://x/': {words}");
            let cause = RemoteCause::of(&message);
            assert_eq!(cause, Some(RemoteCause::NotTrusted), "{words}");
        }
    }

    #[test]
    fn each_obstacle_to_writing_has_its_own_remedy() {
        for (message, remedy) in [
            ("fatal: write error: No space left on device", "free space"),
            (
                "error: unable to create temporary file: Read-only file system",
                "mount",
            ),
            (
                "could not lock config file .git/config: Permission denied",
                "owner",
            ),
            (
                "error: insufficient permission for adding an object",
                "owner",
            ),
        ] {
            let found = FileObstacle::in_output(message).unwrap().remedy().unwrap();
            assert!(found.contains(remedy), "{message}: {found}");
        }
        assert_eq!(FileObstacle::in_output("fatal: early EOF"), None);
    }

    #[test]
    fn words_of_a_hook_are_no_cause_from_git() {
        let end = "error: failed to push some refs to '/x'";
        for (message, stopped) in [
            (format!("the tests timed out\n{end}"), true),
            (end.to_owned(), true),
            (format!("send-pack: unexpected disconnect\n{end}"), false),
            (
                format!("fatal: unable to access 'https://x/'\n{end}"),
                false,
            ),
            ("fatal: unable to access 'https://x/'".to_owned(), false),
        ] {
            assert_eq!(is_stopped_by_hook(&message), stopped, "{message}");
        }
    }

    #[test]
    fn a_message_names_the_ref_that_is_in_the_way() {
        let message = "fatal: update_ref failed for ref 'refs/heads/a/b': cannot lock ref \
                       'refs/heads/a/b': 'refs/heads/a' exists; cannot create 'refs/heads/a/b'";
        let names = ("refs/heads/a/b".to_owned(), "refs/heads/a".to_owned());
        assert_eq!(blocked_name(message), Some(names));
        let other = "fatal: cannot lock ref 'refs/heads/a': is at 1 but expected 2";
        assert_eq!(blocked_name(other), None);
    }

    #[test]
    fn a_message_names_the_lock_file() {
        for (message, file) in [
            (
                "fatal: Unable to create '/r/.git/packed-refs.lock': File exists.\n\nAnother git",
                Some("/r/.git/packed-refs.lock"),
            ),
            (
                "error: could not lock config file .git/config: File exists",
                Some(".git/config.lock"),
            ),
            ("fatal: '/r/x': File exists", None),
        ] {
            assert_eq!(lock_file(message).as_deref(), file, "{message}");
        }
    }
}
