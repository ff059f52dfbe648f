//! What keeps proposed code away from the keys (`ledger-spec/steps.md`, "Running proposed code").

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::OnceLock;

use git_quorum_repository::confine::Confinement;
use git_quorum_repository::repo::Repo;

use crate::Code;
use crate::error::{Error, Result};
use crate::session::settings_record::{Setting, TestSettings};

/// What to do on a machine that cannot confine.
pub const USE_RUNNER: &str = "set quorum.runner to a command that starts its arguments in a \
                              container: git quorum try --help";

/// What a command line says about confinement.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Confine {
    /// The settings and the machine decide.
    #[default]
    ByDefault,
    /// `--confine`
    Always,
    /// `--unconfined`
    Never,
}

/// What stands between proposed code and the keys.
#[derive(Debug, Clone)]
pub enum Protection {
    /// Landlock.
    Confined(Confinement),
    /// This line of `quorum.runner`.
    Runner(String),
    /// Nothing, because the user has said so.
    Waived,
    /// Nothing, because this machine cannot confine. Holds the reason, without a full stop.
    Unavailable(String),
}

/// What a confinement is made from.
#[derive(Debug, Clone)]
pub struct Surroundings {
    /// The path of this program.
    pub program: PathBuf,
    /// The toolchains that these variables name stay readable.
    pub environment: Vec<(OsString, OsString)>,
    /// The paths that must not be readable.
    pub secrets: Vec<PathBuf>,
    /// The directory for temporary files.
    pub scratch: PathBuf,
}

/// Finds the protection of a clone. It tries the confinement only once, and reads the settings each
/// time, so that a running watcher obeys them.
#[derive(Debug, Clone)]
pub struct Protector {
    surroundings: Surroundings,
    confine: Confine,
    tried: OnceLock<std::result::Result<Confinement, String>>,
}

impl Protector {
    pub fn new(surroundings: Surroundings, confine: Confine) -> Self {
        Self {
            surroundings,
            confine,
            tried: OnceLock::new(),
        }
    }

    /// # Errors
    /// If the user insists on a confinement that cannot be had.
    pub fn protection(&self, repo: &Repo) -> Result<Protection> {
        let settings = TestSettings::of(repo)?;
        if let Some(line) = settings.runner() {
            if self.confine == Confine::Always {
                let message = "--confine cannot be combined with quorum.runner. Nothing was run.";
                let hint =
                    "leave out --confine, or remove the runner: git config --unset quorum.runner";
                return Err(Error::new(Code::Usage, message).hint(hint));
            }
            return Ok(Protection::Runner(line.to_owned()));
        }
        let insists = self.confine == Confine::Always || settings.has(&Setting::Confine);
        if self.confine == Confine::Never || (!insists && settings.waives_confinement()) {
            return Ok(Protection::Waived);
        }
        match self.tried.get_or_init(|| self.try_confinement()) {
            Ok(confinement) => Ok(Protection::Confined(confinement.clone())),
            Err(why) if insists => {
                let message = format!("Nothing was run, because {why}.");
                let hint = format!("leave out --confine, and {USE_RUNNER}");
                Err(Error::new(Code::NoCommand, message).hint(hint))
            }
            Err(why) => Ok(Protection::Unavailable(why.clone())),
        }
    }

    fn try_confinement(&self) -> std::result::Result<Confinement, String> {
        let Surroundings {
            program,
            environment,
            secrets,
            scratch,
        } = self.surroundings.clone();
        match Confinement::probe(program, &environment, secrets, &scratch) {
            Ok(it) if it.holds().protects_files() => Ok(it.only_restricting()),
            Ok(it) => Err(it.holds().describe()),
            Err(error) => Err(format!("the confinement could not be tried: {error}")),
        }
    }
}

impl Protection {
    /// Says what the code that a watcher tests can reach.
    pub fn describe(&self) -> String {
        match self {
            Self::Confined(confinement) => {
                let text = "Tests run confined. They cannot read your keys, but they can use the network.";
                match confinement.holds().gaps() {
                    Some(gaps) => format!("{text} {gaps}"),
                    None => text.to_owned(),
                }
            }
            Self::Runner(_) => "Tests run through quorum.runner, also for changes that nobody has \
                                approved. They reach whatever it lets them, so it must hide your keys."
                .to_owned(),
            Self::Waived => "As you have chosen, approved changes are tested unconfined, so their code \
                             can read your keys."
                .to_owned(),
            Self::Unavailable(_) => format!(
                "This machine cannot confine tests, so the code of an approved change can read your \
                 keys. To prevent that, {USE_RUNNER}"
            ),
        }
    }
}
