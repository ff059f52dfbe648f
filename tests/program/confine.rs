//! Tests each rule of the confinement, by starting the helper on decoys that the test makes.
//!
//! `tests/long/e2e/confinement.rs` tests the default paths and the commands.
#![cfg(target_os = "linux")]

use std::fs;
use std::net::TcpListener;
use std::os::fd::AsRawFd as _;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::fs::symlink;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use testutils::test_dir::TestDir;

const HELPER: &str = env!("CARGO_BIN_EXE_git-quorum");

/// A directory `$TOP` with a job's directories, a secret, a readable file and another file.
struct Site {
    top: TestDir,
    /// Further options of the helper.
    options: Vec<String>,
}

impl Site {
    fn new() -> Self {
        // Not in `/dev/shm`: a job's own one would hide the decoys before Landlock is asked.
        Self::within(env!("CARGO_TARGET_TMPDIR"))
    }

    fn within(parent: &str) -> Self {
        let top = TestDir::within(parent);
        for directory in ["clone/.git/job", "home", "tmp", "readable", "other"] {
            fs::create_dir_all(top.path().join(directory)).unwrap();
        }
        for file in ["clone/file", "readable/file", "other/file"] {
            fs::write(top.path().join(file), "decoy").unwrap();
        }
        let options = Vec::new();
        Self { top, options }
    }

    fn with(mut self, options: &[&str]) -> Self {
        self.options.extend(options.iter().map(|&it| it.to_owned()));
        self
    }

    /// Gives scripts the command `syscall`, which `tests/program/confine/syscall.c` describes.
    fn with_syscalls(self) -> Self {
        let source = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/tests/program/confine/syscall.c"
        );
        let mut compiler = Command::new("cc");
        compiler.args([source, "-pthread", "-o"]);
        assert_status(compiler.arg(self.path("readable/syscall")), 0);
        self
    }

    fn path(&self, name: &str) -> PathBuf {
        self.top.path().join(name)
    }

    fn prefix(&self) -> Vec<String> {
        let path = |name| self.path(name).display().to_string();
        let mut words = vec![HELPER.to_owned(), "--confined-job".to_owned()];
        for system in ["/usr", "/bin", "/lib", "/lib64", "/etc", "/proc"] {
            words.extend(["--read".to_owned(), system.to_owned()]);
        }
        words.extend(["--read".to_owned(), path("readable")]);
        words.extend(["--secret".to_owned(), path("clone")]);
        words.extend(self.options.clone());
        words.push("--".to_owned());
        words
    }

    /// Returns a command that runs a script after these words.
    fn command(&self, before: &[String], script: &str) -> Command {
        let mut command = Command::new("/usr/bin/env");
        command
            .args(before)
            .args(["/bin/sh", "-ec", script])
            .current_dir(self.path("clone/.git/job"))
            .env_clear()
            .env(
                "PATH",
                format!("/usr/bin:/bin:{}", self.path("readable").display()),
            )
            .env("TOP", self.top.path())
            .env("HOME", self.path("home"))
            .env("TMPDIR", self.path("tmp"))
            .env("XDG_CACHE_HOME", self.path("cache"))
            .stdin(Stdio::null());
        command
    }

    fn confined(&self, script: &str) -> Command {
        self.command(&self.prefix(), script)
    }

    #[track_caller]
    fn allows(&self, script: &str) {
        assert_status(&mut self.confined(script), 0);
    }

    /// Checks that a script fails in confinement, and that it passes without.
    #[track_caller]
    fn blocks(&self, script: &str) {
        self.blocks_after(&[], script);
    }

    #[track_caller]
    fn blocks_after(&self, before: &[&str], script: &str) {
        let before: Vec<_> = before.iter().map(|&word| word.to_owned()).collect();
        let mut confined = self.command(&[before.clone(), self.prefix()].concat(), script);
        let output = confined.output().unwrap();
        assert!(
            !matches!(output.status.code(), Some(0 | 125)),
            "{script}: {output:?}"
        );
        assert_status(&mut self.command(&before, script), 0);
    }
}

#[track_caller]
fn assert_status(command: &mut Command, status: i32) -> Output {
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(status), "{command:?} {output:?}");
    output
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_job_writes_its_own_directories_and_reads_what_it_was_given() {
    let site = Site::new();
    let given = site.path("given").display().to_string();
    let site = site.with(&["--write", &given]);
    site.allows(
        r#"for d in . "$HOME" "$TMPDIR" "$XDG_CACHE_HOME" "$TOP/given"; do echo a >"$d/a"; done"#,
    );
    site.allows(
        r#"ln a "$TMPDIR/linked"; cat "$TOP/readable/file"; head -c1 /dev/urandom >/dev/null"#,
    );
    site.allows("echo a >/dev/stdout");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_job_reaches_no_other_file() {
    let site = Site::new().with_syscalls();
    for script in [
        r#"cat "$TOP/other/file""#,
        "cat ../../file",
        "ls ..",
        r#"ln -sf "$TOP/other/file" link; cat link"#,
        r#"ln "$TOP/other/file" hard"#,
        r#"setsid -w sh -c 'cat "$TOP/other/file"'"#,
        r#"echo a >"$TOP/new""#,
        r#"echo a >>"$TOP/readable/file""#,
        r#"syscall truncate "$TOP/other/file""#,
        r#"rm "$TOP/readable/file""#,
    ] {
        site.blocks(script);
    }
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_job_inherits_no_open_file() {
    let open = ["sh", "-c", r#"exec "$@" 7<"$TOP/clone/file""#, "sh"];
    Site::new().blocks_after(&open, "cat <&7");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_job_cannot_look_into_the_process_that_started_it() {
    let parent = ["sh", "-c", r#"cd "$TOP/home"; "$@" || exit"#, "sh"];
    Site::new().blocks_after(&parent, "cat /proc/$PPID/environ");
}

#[test]
#[cfg_attr(not(all(has_landlock, has_root)), ignore = "needs Landlock and root")]
fn a_job_of_root_has_no_capabilities() {
    Site::new().blocks("grep -E '^CapPrm:.*[1-9a-f]' /proc/self/status");
}

#[test]
#[cfg_attr(not(has_landlock_scopes), ignore = "needs Landlock of Linux 6.12")]
fn a_job_reaches_no_socket_and_no_process_but_its_own() {
    let site = Site::new().with_syscalls();
    // The path of a socket must be short.
    let directory = TestDir::on_disk();
    let path = directory.path().join("socket");
    let _by_path = UnixListener::bind(&path).unwrap();
    let by_path = format!("syscall connect {path:?}");
    if cfg!(has_landlock_sockets) {
        site.blocks(&by_path);
    } else {
        // The manual states this limit for kernels before 7.1.
        site.allows(&by_path);
    }
    let name = directory.path().file_name().unwrap().to_str().unwrap();
    let _by_name = UnixListener::bind_addr(&SocketAddr::from_abstract_name(name).unwrap()).unwrap();
    site.blocks(&format!("syscall connect @{name}"));
    site.blocks(&format!("kill -0 {}", std::process::id()));
    site.allows("syscall listen-and-connect s");
    site.allows("sleep 60 & kill $!");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn the_network_stays_open() {
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = server.local_addr().unwrap().port();
    let site = Site::new().with_syscalls();
    site.allows(&format!("syscall connect-to-port {port}"));
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_job_cannot_reach_the_terminal() {
    let site = Site::new().with_syscalls();
    let before = ["syscall", "with-terminal"];
    site.blocks_after(&before, "echo a >/dev/tty");
    site.blocks_after(&before, r#"echo a >"$TERMINAL""#);
    let as_input = ["sh", "-c", r#"exec "$@" <"$TERMINAL""#, "sh"];
    let words = [&before[..], &as_input]
        .concat()
        .into_iter()
        .map(str::to_owned);
    let words: Vec<_> = words.chain(site.prefix()).collect();
    let refused = assert_status(&mut site.command(&words, "true"), 125);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("is a terminal"));
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn without_namespaces_shared_memory_is_denied() {
    Site::new().blocks(r#"rm "$(mktemp /dev/shm/git-quorum-XXXXXX)""#);
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn with_namespaces_shared_memory_and_terminals_are_the_jobs_own() {
    let site = Site::new().with_syscalls().with(&["--namespaces"]);
    // Python's `multiprocessing` needs such a semaphore.
    site.allows("syscall semaphore /git-quorum");
    site.allows("syscall with-terminal true");
    site.blocks_after(&["syscall", "with-terminal"], r#"echo a >"$TERMINAL""#);
    let left = Path::new("/dev/shm").join(site.top.path().file_name().unwrap());
    site.allows(&format!("echo a >{left:?}"));
    assert!(!left.exists());
    site.allows(&format!("test ! -e {left:?}"));
    let ours = fs::read_link("/proc/self/ns/ipc").unwrap();
    site.blocks(&format!("test $(readlink /proc/self/ns/ipc) = {ours:?}"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn with_namespaces_the_temporary_directories_are_the_jobs_own() {
    let site = Site::new().with(&["--namespaces"]);
    for parent in ["/tmp", "/var/tmp"] {
        let shared = TestDir::within(parent);
        let path = shared.path();
        site.allows(&format!("mkdir {path:?}; echo a >{path:?}/left"));
        assert!(!path.join("left").exists());
        site.blocks(&format!("test -e {path:?}"));
    }
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn with_namespaces_an_older_kernel_hides_the_sockets_of_services() {
    let site = Site::new();
    let directory = fs::File::open(site.path("other")).unwrap();
    let mut listeners = Vec::new();
    fs::create_dir(site.path("other/run")).unwrap();
    for name in ["run/bus", "docker.sock", "unknown"] {
        // The path of a socket must be short.
        let path = format!("/proc/self/fd/{}/{name}", directory.as_raw_fd());
        listeners.push(UnixListener::bind(path).unwrap());
    }
    let site = site
        .with_syscalls()
        .with(&["--namespaces", "--landlock", "6"])
        .with(&["--hide", "/sys/run", "--hide", "/sys/docker.sock"]);
    // All sockets in `/tmp` are hidden, and a packager can write nowhere else. So the sockets take
    // the place of a directory that exists everywhere and that the job does not need.
    let mount = r#"mount --bind "$TOP/other" /sys && exec "$@""#;
    let mounted = ["unshare", "-Urm", "sh", "-c", mount, "sh"];
    site.blocks_after(&mounted, "syscall connect /sys/run/bus");
    site.blocks_after(&mounted, "syscall connect /sys/docker.sock");
    let confined = [mounted.map(str::to_owned).to_vec(), site.prefix()].concat();
    assert_status(
        &mut site.command(&confined, "syscall connect /sys/unknown"),
        0,
    );
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_directory_of_path_stays_although_the_link_to_it_is_hidden() {
    let site = Site::new();
    let other = site.path("other");
    symlink("/usr/bin", other.join("bin")).unwrap();
    let site = site.with(&["--namespaces", "--hide", other.to_str().unwrap()]);
    assert_status(site.confined("ls").env("PATH", other.join("bin")), 0);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_job_has_a_runtime_directory_of_its_own() {
    let site = Site::new();
    let mut command = site.confined(
        r#"touch "$XDG_RUNTIME_DIR/lock"; test "$(stat -c %a "$XDG_RUNTIME_DIR")" = 700"#,
    );
    assert_status(command.env("XDG_RUNTIME_DIR", site.path("other")), 0);
    assert!(!site.path("other/lock").exists());
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_job_lists_the_directories_above_it_unless_they_hold_a_secret() {
    let outside = TestDir::within("/var/tmp");
    fs::create_dir(outside.path().join("job")).unwrap();
    fs::write(outside.path().join("file"), "decoy").unwrap();
    for (site, status) in [(Site::within("/dev/shm"), 0), (Site::within("/var/tmp"), 2)] {
        let mut command = site.confined("! cat ../file && ls /var /var/tmp ..");
        assert_status(command.current_dir(outside.path().join("job")), status);
    }
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn with_namespaces_a_secret_directory_looks_empty() {
    let site = Site::new().with(&["--namespaces"]);
    site.blocks("test -e ../../file");
    site.blocks(r#"chmod 600 "$TOP/clone/file""#);
    site.allows("echo a >made");
    assert!(site.path("clone/.git/job/made").exists());
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_job_in_shared_memory_keeps_its_paths_and_their_rights() {
    let site = Site::within("/dev/shm").with(&["--namespaces"]);
    site.allows(r#"cat "$TOP/readable/file" >"$HOME/copy""#);
    assert!(site.path("home/copy").exists());
    site.blocks(r#"echo a >"$TOP/readable/file""#);
    site.blocks(r#"cat "$TOP/other/file""#);
}

#[test]
#[cfg_attr(not(all(has_namespaces, has_root)), ignore = "needs Landlock and root")]
fn an_ordinary_user_gets_namespaces_too() {
    let site = Site::within("/dev/shm").with(&["--namespaces"]);
    let mut chown = Command::new("chown");
    assert_status(chown.args(["-R", "65534"]).arg(site.top.path()), 0);
    // That user may be unable to reach the directory of the build.
    let start =
        r#"exec setpriv --reuid 65534 --regid 65534 --clear-groups /proc/self/fd/7 "$@" 7<"$0""#;
    let before = ["sh", "-c", start].map(str::to_owned).to_vec();
    let script = r#"test $(id -u) = 65534; cat "$TOP/readable/file"; mktemp /dev/shm/XXXXXX"#;
    assert_status(
        &mut site.command(&[before, site.prefix()].concat(), script),
        0,
    );
}

#[test]
fn no_command_starts_if_one_of_its_directories_holds_a_secret() {
    let site = Site::new();
    symlink(site.path("clone"), site.path("link")).unwrap();
    let script = r#"touch "$TOP/clone/started""#;
    for directory in [site.path(""), site.path("clone"), site.path("link")] {
        assert_status(site.confined(script).current_dir(&directory), 125);
        for name in ["HOME", "TMPDIR", "XDG_CACHE_HOME"] {
            let refused = assert_status(site.confined(script).env(name, &directory), 125);
            assert!(String::from_utf8_lossy(&refused.stderr).contains("would expose"));
        }
    }
    assert_status(site.confined(script).env("HOME", "relative"), 125);
    assert!(!site.path("clone/started").exists());
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_link_that_one_job_leaves_opens_nothing_for_the_next() {
    let site = Site::new();
    site.allows(r#"ln -s "$TOP/other" "$HOME/.cache""#);
    let mut next = site.confined(r#"cat "$TOP/other/file""#);
    assert_status(next.env("XDG_CACHE_HOME", site.path("home/.cache")), 1);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn only_a_failure_of_the_helper_gives_125() {
    let site = Site::new();
    assert_status(&mut site.confined("exit 3"), 3);
    let missing = [site.prefix(), vec!["no-such-program".to_owned()]].concat();
    assert_status(&mut site.command(&missing, ""), 125);
    assert_status(&mut Site::new().with(&["--unknown"]).confined("true"), 125);
    assert_status(&mut site.with(&["--landlock", "0"]).confined("true"), 125);
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn variables_lead_only_to_places_that_the_job_can_use() {
    let site = Site::new().with(&["--default", "RUSTUP_HOME", "/toolchains"]);
    let other = site.path("other");
    let mut command = site.confined("env");
    command
        .env("PATH", format!("{}:/usr/bin:bin", other.display()))
        .env("CARGO_HOME", &other)
        .env("XDG_CONFIG_HOME", &other)
        .env("GOCACHE", site.path("tmp/own"))
        .env("GOFLAGS", "-v");
    let printed = String::from_utf8(assert_status(&mut command, 0).stdout).unwrap();
    let printed = printed.replace(site.top.path().to_str().unwrap(), "TOP");
    for line in [
        "PATH=/usr/bin:bin",
        "RUSTUP_HOME=/toolchains",
        "CARGO_HOME=TOP/cache/cargo",
        "npm_config_cache=TOP/cache/npm",
        "GOMODCACHE=TOP/cache/go-mod",
        "PIP_CACHE_DIR=TOP/cache/pip",
        "GOCACHE=TOP/tmp/own",
        "GOFLAGS=-modcacherw -v",
    ] {
        assert!(printed.lines().any(|it| it == line), "{line}: {printed}");
    }
    assert!(!printed.contains("TOP/other"), "{printed}");
}
