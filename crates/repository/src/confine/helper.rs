//! The helper: restricts its own process, and then becomes the command.

use std::convert::Infallible;
use std::ffi::OsString;
use std::io::{self, IsTerminal as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use super::paths::{Secrets, resolve};
use super::policy::Restrictions;
use super::{ConfineError, mounts, rules, variables};

/// The variables that name a job's own directories.
const OWN_DIRECTORIES: [&str; 3] = ["HOME", "TMPDIR", "XDG_CACHE_HOME"];

/// Executes the command at the end of `words`. If any step fails, the command does not start.
pub(super) fn run(words: &[OsString]) -> Result<Infallible, ConfineError> {
    let Some((policy, [program, arguments @ ..])) = Restrictions::parse(words) else {
        return Err(ConfineError::Arguments);
    };
    // Landlock does not restrict what is already open.
    if io::stdin().is_terminal() || io::stdout().is_terminal() || io::stderr().is_terminal() {
        return Err(ConfineError::Terminal);
    }
    close_fds::set_fds_cloexec(3, &[]);

    let directory = env::current_dir().map_err(ConfineError::system("find its directory"))?;
    let secrets = Secrets::resolve(&policy.secrets);
    let mut writable = [policy.write, own_directories()?].concat();
    if !policy.read.contains(&directory) {
        writable.push(directory.clone());
    }
    let mut read = secrets.admit_all(&not_below(&policy.read, &writable))?;
    read.retain(|path| path.exists());
    let mut write = secrets.admit_all(&not_below(&writable, &writable))?;
    create_missing(&write)?;

    let mut command = Command::new(program);
    command.args(arguments);
    variables::set(&mut command, &policy.variables, &write);
    let programs = variables::SearchPath::within(&[read.as_slice(), &write].concat());
    let runtime = variables::missing_runtime_directory(&write);
    if policy.has_namespaces {
        let private = mounts::make_private(&secrets, &policy.hidden, &read, &write)?;
        write.extend(private);
        env::set_current_dir(&directory).map_err(ConfineError::system("enter its directory"))?;
    }
    if let Some(value) = programs.and_then(variables::SearchPath::into_value) {
        command.env("PATH", value);
    }
    let listed = listed_directory(&directory, &secrets);
    rules::enforce(
        &read,
        &write,
        listed.as_slice(),
        &policy.closed_ports,
        policy.landlock,
    )?;
    create_missing(&writable)?;
    if let Some(runtime) = runtime {
        let mut builder = fs::DirBuilder::new();
        let created = builder.recursive(true).mode(0o700).create(&runtime);
        created.map_err(ConfineError::system(format!("create {runtime:?}")))?;
        command.env("XDG_RUNTIME_DIR", runtime);
    }
    Err(ConfineError::Start {
        program: program.into(),
        source: command.exec(),
    })
}

/// Returns the directory below which a job may list names: the outermost one around its working
/// directory, such as `/var`. `None` if that holds a secret, as `/home` does.
///
/// Bun 1.3 opens each directory above the project, and Landlock grants a right only for a whole tree.
fn listed_directory(directory: &Path, secrets: &Secrets) -> Option<PathBuf> {
    let outermost = PathBuf::from_iter(directory.components().take(2));
    let is_harmless = secrets.inside(&outermost).is_none() && outermost.parent().is_some();
    is_harmless.then_some(outermost)
}

/// Returns the paths that do not lead through a writable directory.
///
/// The others need no rule, and must get none: an earlier job could have replaced `$HOME/.cache`
/// with a link to any place.
fn not_below(paths: &[PathBuf], writable: &[PathBuf]) -> Vec<PathBuf> {
    let writable: Vec<_> = writable.iter().map(|path| resolve(path)).collect();
    let is_below = |path: &Path| {
        // A path that ends in `..` has no name. What comes before it is not above `path`.
        let named = path.ancestors().take_while(|it| it.file_name().is_some());
        let mut parents = named.filter_map(Path::parent);
        parents.any(|parent| writable.contains(&resolve(parent)))
    };
    paths
        .iter()
        .filter(|path| !is_below(path))
        .cloned()
        .collect()
}

fn create_missing(directories: &[PathBuf]) -> Result<(), ConfineError> {
    for path in directories.iter().filter(|path| !path.exists()) {
        fs::create_dir_all(path).map_err(ConfineError::system(format!("create {path:?}")))?;
    }
    Ok(())
}

fn own_directories() -> Result<Vec<PathBuf>, ConfineError> {
    let mut directories = Vec::new();
    for name in OWN_DIRECTORIES {
        match variables::path(name) {
            Some(path) if path.is_relative() => return Err(ConfineError::Relative(name)),
            path => directories.extend(path),
        }
    }
    Ok(directories)
}
