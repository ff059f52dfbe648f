//! Finds out what this machine lacks that some tests need. `cargo test` then lists these tests as
//! ignored, with the reason, instead of passing them.
//!
//! For each thing that is there, the tests get a `cfg`, such as `has_zsh`. The library and the
//! program do not use these, so only a debug build in a clone looks for anything. An installation does
//! not. `cargo test -- --include-ignored` runs the tests regardless.
//!
//! Cargo compiles the whole crate again whenever this script has run, so the script watches no
//! environment variable. After you install a program, run `touch build.rs`.
//!
//! Each crate whose tests need a program has a link to this file.
//!
//! The script also links the program that the tests run at a fixed address.

use std::ffi::OsStr;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

/// The name of a `cfg`, and how to find out whether this machine has the thing.
type Need = (&'static str, fn() -> bool);

const NEEDS: &[Need] = &[
    ("has_bash_completion", has_bash_completion),
    ("has_chromium", || program("chromium")),
    ("has_exact_names", keeps_names_exact),
    ("has_fcgiwrap", || program("fcgiwrap")),
    ("has_fish", || program("fish")),
    ("has_git_lfs", || program("git-lfs")),
    ("has_gitea", has_gitea),
    ("has_gitolite", || program("gitolite")),
    ("has_go", || program("go")),
    ("has_landlock", || *LANDLOCK >= 3),
    ("has_landlock_scopes", || *LANDLOCK >= 6),
    ("has_landlock_sockets", || *LANDLOCK >= 9),
    ("has_man", || program("man")),
    ("has_mandoc", || program("mandoc")),
    ("has_mount", may_mount),
    ("has_namespaces", || *LANDLOCK >= 3 && has_namespaces()),
    ("has_nginx", || program("nginx")),
    ("has_npm", || program("npm")),
    ("has_older_git", git_is_older),
    ("has_openssh", has_openssh),
    ("has_openssl", || {
        openssl_checks_ed25519() && program("python3")
    }),
    ("has_desktop", || {
        ["dbus-run-session", "dunst", "notify-send", "Xvfb"]
            .into_iter()
            .all(program)
    }),
    ("has_postgres", || Path::new("/usr/lib/postgresql").exists()),
    ("has_python", || program("python3")),
    ("has_root", is_root),
    ("has_script", || program("script")),
    ("has_second_verifier", has_pynacl),
    ("has_sshd", || program("sshd")),
    ("has_systemd", || program("systemd-analyze")),
    ("has_zsh", || program("zsh")),
];

static LANDLOCK: LazyLock<i32> = LazyLock::new(landlock_version);

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    for (cfg, _) in NEEDS {
        println!("cargo:rustc-check-cfg=cfg({cfg})");
    }
    if !is_built_for_tests() {
        return;
    }
    for (cfg, is_there) in NEEDS {
        if is_there() {
            println!("cargo:rustc-cfg={cfg}");
        }
    }
    // Tests start the program very often, and relocating a debug build takes a third of a short run.
    if variable("CARGO_PKG_NAME") == "git-quorum" && links_glibc_dynamically() {
        println!("cargo:rustc-link-arg-bins=-no-pie");
    }
}

/// Whether this is a debug build in a clone. Only a published crate has `Cargo.toml.orig`.
fn is_built_for_tests() -> bool {
    variable("PROFILE") == "debug" && !Path::new("Cargo.toml.orig").exists()
}

/// A static program that rustc has compiled for any address crashes if it is linked with `-no-pie`.
fn links_glibc_dynamically() -> bool {
    variable("TARGET").ends_with("-linux-gnu")
        && !variable("CARGO_CFG_TARGET_FEATURE").contains("crt-static")
}

/// Returns a variable that Cargo sets for build scripts.
fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_default()
}

/// Whether a command is installed and succeeds.
fn succeeds(name: &str, args: &[&str]) -> bool {
    let output = Command::new(name).args(args).output();
    output.is_ok_and(|output| output.status.success())
}

fn has_bash_completion() -> bool {
    program("bash") && Path::new("/usr/share/bash-completion/completions/git").exists()
}

fn has_gitea() -> bool {
    Path::new(&variable("GIT_QUORUM_GITEA")).is_file() || program("gitea")
}

fn has_namespaces() -> bool {
    succeeds(
        "unshare",
        &["-Urmi", "mount", "-t", "tmpfs", "tmpfs", "/dev/shm"],
    )
}

fn has_openssh() -> bool {
    program("ssh-keygen") && program("ssh-agent") && program("ssh-add")
}

fn has_pynacl() -> bool {
    succeeds("python3", &["-c", "import nacl.bindings"])
}

fn is_root() -> bool {
    status("Uid:").is_some_and(|ids| ids.starts_with("0\t"))
}

/// Whether OpenSSL can check ed25519 signatures. Version 3 was the first that can.
fn openssl_checks_ed25519() -> bool {
    let Ok(help) = Command::new("openssl").args(["pkeyutl", "-help"]).output() else {
        return false;
    };
    String::from_utf8_lossy(&[help.stdout, help.stderr].concat()).contains("-rawin")
}

/// Whether a program is installed. Also looks where servers are, which `PATH` may not contain.
fn program(name: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let servers = [
        "/usr/local/sbin",
        "/usr/sbin",
        "/sbin",
        "/usr/share/gitolite3",
    ];
    let mut directories = std::env::split_paths(&path).chain(servers.map(PathBuf::from));
    directories.any(|directory| directory.join(name).is_file())
}

/// Whether Git takes no hooks from its settings. Git 2.54 was the first version that does.
fn git_is_older() -> bool {
    let Ok(output) = Command::new("git").arg("--version").output() else {
        return false;
    };
    let text = String::from_utf8_lossy(&output.stdout);
    let version = text.trim_start_matches("git version ");
    let mut numbers = version.split('.').map(|number| number.parse::<u32>());
    match (numbers.next(), numbers.next()) {
        (Some(Ok(major)), Some(Ok(minor))) => (major, minor) < (2, 54),
        _ => false,
    }
}

/// Whether the file system of temporary directories keeps names apart that differ in case or
/// Unicode form, and accepts names that are not UTF-8. The usual file systems of macOS and Windows
/// do not.
fn keeps_names_exact() -> bool {
    let directory = std::env::temp_dir().join(format!("git-quorum-names-{}", std::process::id()));
    if std::fs::create_dir(&directory).is_err() {
        return false;
    }
    let names = [
        OsStr::new("a"),
        OsStr::new("A"),
        OsStr::new("\u{e4}"),
        OsStr::new("a\u{308}"),
        #[cfg(unix)]
        std::os::unix::ffi::OsStrExt::from_bytes(b"\xff"),
    ];
    let is_exact = names
        .into_iter()
        .all(|name| File::create_new(directory.join(name)).is_ok());
    let _ = std::fs::remove_dir_all(&directory);
    is_exact
}

/// Returns the version of Linux's Landlock, or 0 without it.
fn landlock_version() -> i32 {
    // This is `landlock_create_ruleset`, with the flag that asks for the version. Calling it from
    // Rust would need unsafe code.
    const SOURCE: &str = "long syscall(long, ...);
        int main(void) {
            long version = syscall(444, 0L, 0L, 1L);
            return version < 0 ? 0 : version;
        }";
    let probe = format!("{}/landlock", variable("OUT_DIR"));
    let source = format!("{probe}.c");
    if !cfg!(target_os = "linux") {
        return 0;
    }
    let is_built =
        std::fs::write(&source, SOURCE).is_ok() && succeeds("cc", &[&source, "-o", &probe]);
    if !is_built {
        return 0;
    }
    Command::new(probe)
        .status()
        .map_or(0, |status| status.code().unwrap_or(0))
}

/// Whether this process has the capability that mounting needs, CAP_SYS_ADMIN (bit 21).
fn may_mount() -> bool {
    let capabilities = status("CapEff:").unwrap_or_default();
    let bits = u64::from_str_radix(&capabilities, 16).unwrap_or_default();
    bits & (1 << 21) != 0
}

/// Returns a field of this process in Linux's `/proc`. `None` on other systems.
fn status(field: &str) -> Option<String> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix(field))?;
    Some(line.trim().to_owned())
}
