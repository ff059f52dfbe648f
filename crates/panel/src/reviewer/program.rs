//! Runs a reviewer program on one change.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use git_quorum_core::id::{Digest, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::quote;
use git_quorum_repository::reader::read_bytes;
use git_quorum_repository::repo::{Ending, Filtered, IsolatedCommand, Repo, Scratch};
use git_quorum_team::file::directory_of;
use git_quorum_team::host::toolchains::toolchain_variables;
use git_quorum_team::host::{Host, Installation};
use git_quorum_team::reviewer_answer::{ANSWER_BYTES, Answer, one_line};
use git_quorum_team::{Error, Result};

use super::answer_schema::answer_schema;
use super::conclusion::conclusion;
use super::design::DesignBriefing;
use super::export::{Export, Exports};
use super::isolation::{Isolation, home_of, is_for_login, prepare_home, read_secrets};
use super::material::Material;
use super::no_result::{Lack, NoResult, RunResult, shortened};
use super::output::Output;
use super::prompt::{Assignment, Prompt};
use super::readable_files::find_reviewer;
use super::reading::Reading;
use super::secrets::Secrets;
use super::settings::{ApiKey, ReviewerSettings};
use super::version;

/// How many seconds a review may take by default.
const TIMEOUT: u64 = 600;

/// How long a program may take to print its version.
const VERSION_TIMEOUT: Duration = Duration::from_secs(30);

/// The largest patch by default, in bytes. That is about 100,000 tokens.
const PATCH_BYTES: usize = 300_000;

/// The most bytes that a program may print. Agent programs print what their tools read.
const OUTPUT_BYTES: usize = 8 << 20;

/// What programs print when the confinement denies a file, on Linux and on macOS.
const DENIALS: [&str; 3] = ["Permission denied", "EACCES", "Operation not permitted"];

/// How many characters of a program's errors an operator sees.
const DETAIL_CHARS: usize = 1000;

const ANSWER_FILE: &str = "{answer_file}";

/// A reviewer program, ready to run.
#[derive(Debug)]
pub(crate) struct Program {
    settings: ReviewerSettings,
    /// Where relative paths of the command start.
    base: PathBuf,
    host: Host,
    isolation: Isolation,
    environment: Vec<(OsString, OsString)>,
    /// Its own home, which keeps its login.
    home: PathBuf,
    /// The exports that it shares with other reviewers, if it cannot write them.
    pub exports: Exports,
    /// The user's own variables, if it runs with her login. It then gets her `HOME` too.
    pub inherited: Vec<(OsString, OsString)>,
}

/// The program and the directories of one run.
struct Workspace {
    installation: Installation,
    /// The variables that lead to the user's default versions.
    toolchains: BTreeMap<OsString, OsString>,
    root: Scratch,
    files: PathBuf,
    temporary: PathBuf,
    /// Keeps the proposed files in place, if `files` names them.
    export: Option<Arc<Export>>,
}

/// Returns the prompt that a reviewer with these settings would get.
pub(crate) fn prompt_text(
    settings: &ReviewerSettings,
    assignment: &Assignment,
) -> RunResult<String> {
    let word = (settings.reads_files == Some(true)).then_some("");
    let material = material_for(settings, assignment)?;
    Ok(Prompt::new(settings, assignment, &material, word)?.text)
}

fn material_for(settings: &ReviewerSettings, assignment: &Assignment) -> RunResult<Material> {
    let limit = settings.patch_bytes.unwrap_or(PATCH_BYTES);
    Material::of(
        &assignment.repo,
        assignment.from,
        assignment.to,
        assignment.rules,
        limit,
    )
}

impl ReviewerSettings {
    pub(crate) fn time_limit(&self) -> Duration {
        Duration::from_secs(self.timeout.map_or(TIMEOUT, u64::from))
    }
}

impl Program {
    /// Finds the program, and creates its home. Relative paths start at `base`.
    pub(crate) fn new(
        mut settings: ReviewerSettings,
        (base, home): (&Path, PathBuf),
        host: &Host,
        isolation: &Isolation,
    ) -> Result<Self> {
        let installation = find_reviewer(&settings, base, host, isolation)?;
        isolation.prefix(&installation.readable)?;
        if !isolation.allows_shell() {
            settings.remove_shell();
        }
        let mut environment = host.variables(settings.env.as_deref().unwrap_or_default());
        prepare_home(&home, &mut environment)?;
        environment.extend(read_secrets(settings.secrets.iter().flatten())?);
        Ok(Self {
            isolation: isolation.clone(),
            environment,
            base: base.to_owned(),
            host: host.clone(),
            settings,
            home,
            exports: Exports::default(),
            inherited: Vec::new(),
        })
    }

    /// Returns whether the confinement keeps it from writing its working directory.
    fn is_read_only(&self) -> bool {
        self.settings.read_only == Some(true) && self.isolation.is_confined()
    }

    pub(crate) fn shares_exports(&self) -> bool {
        (self.is_read_only() || self.exports.is_checked) && self.settings.own_files.is_none()
    }

    /// Writes the shared export of a commit, so that the next review needs only a difference.
    pub(crate) fn prepare_export(&self, repo: &Repo, commit: Oid, stop: &AtomicBool) -> Result<()> {
        // The next review meets the same failure, and reports it.
        let _ = self.exports.of(
            &repo.objects()?,
            (None, commit),
            &self.host.options.scratch,
            stop,
        );
        Ok(())
    }

    /// Returns the same program without a shell, for code that a stranger has written.
    pub(crate) fn without_shell(&self) -> Self {
        let mut settings = self.settings.clone();
        settings.remove_shell();
        Self {
            settings,
            base: self.base.clone(),
            host: self.host.clone(),
            isolation: self.isolation.clone(),
            environment: self.environment.clone(),
            home: self.home.clone(),
            exports: self.exports.clone(),
            inherited: self.inherited.clone(),
        }
    }

    /// Runs one review. Its prompt, its output and its answer stay in the directory `kept`.
    pub(crate) fn review(
        &self,
        assignment: &Assignment,
        kept: &Path,
        stop: &AtomicBool,
    ) -> RunResult<Reading> {
        let material = material_for(&self.settings, assignment)?;
        let mut workspace = self.workspace()?;
        let word = self.provide_files(&mut workspace, assignment, &material, stop)?;
        let prompt = Prompt::new(&self.settings, assignment, &material, word)?;
        let program = self.name_and_version(&workspace, stop)?;
        write(&kept.join("prompt"), &prompt.text)?;
        let input = File::open(kept.join("prompt")).map_err(|error| Error::file(kept, error))?;

        let schema = answer_schema(!assignment.asked.is_empty())?;
        let words = workspace
            .installation
            .words(self.args(&workspace, &schema)?);
        let limit = self.settings.time_limit();
        let mut ran = self.run(&workspace, words, Some(input), limit, stop)?;
        ran.stdout = self.secrets().mask_keys(&ran.stdout);
        ran.stderr = self.secrets().mask_keys(&ran.stderr);
        let printed = [&ran.stdout[..], &ran.stderr].concat();
        write(&kept.join("output"), printed)?;
        let output = Output::new(&self.settings, &ran.stdout, &ran.stderr);
        let reading = self.answer(&ran, &output, &workspace).and_then(|bytes| {
            write(&kept.join("answer"), &bytes)?;
            let answer = Answer::find(&bytes, &prompt.words)?;
            let (objects, text) = conclusion(&answer, assignment, &material, &workspace.files)?;
            let model = output.model().or(self.settings.model.clone());
            Ok(Reading {
                verdict: if objects {
                    Verdict::Reject
                } else {
                    Verdict::Approve
                },
                text: self.for_ledger(text, &workspace),
                program,
                model: model.or(answer.model),
                prompt: Digest::of(prompt.text.as_bytes()),
                answer: Digest::of(&bytes),
                not_read: material.not_read,
                usage: output.usage(),
                stands_in_for: None,
                design: assignment.design.digest,
            })
        });
        reading.map_err(|failure| self.completed(failure, &output, &workspace))
    }

    /// Fills the working directory. Returns the word in it, if the answer must repeat one.
    fn provide_files<'a>(
        &self,
        workspace: &'a mut Workspace,
        assignment: &Assignment,
        material: &Material,
        stop: &AtomicBool,
    ) -> RunResult<Option<&'a str>> {
        if let Some(files) = &self.settings.own_files {
            for (path, text) in files {
                write(&workspace.files.join(path), text)?;
            }
            return Ok(None);
        }
        let reads_files = self.settings.reads_files == Some(true);
        let base = if reads_files { material.from } else { None };
        let commits = (base, material.to);
        let exports = if self.shares_exports() {
            &self.exports
        } else {
            &Exports::default()
        };
        let export = exports.of(&material.objects, commits, &self.host.options.scratch, stop)?;
        if let Some(all) = &assignment.design.overflow {
            export.add(&DesignBriefing::path(all), all)?;
        }
        workspace.files.clone_from(&export.files);
        let word = &*workspace.export.insert(export).word;
        Ok(reads_files.then_some(word))
    }

    /// Returns the answer of a run, from the place that the settings name.
    fn answer(&self, ran: &Filtered, output: &Output, workspace: &Workspace) -> RunResult<Vec<u8>> {
        if ran.is_cut {
            let cause = format!("it printed more than {OUTPUT_BYTES} bytes");
            return Err(NoResult::retry(cause));
        }
        if ran.ending != Ending::Status(0) || output.is_error() {
            return Err(output.failure(ran.ending));
        }
        let bytes = if workspace.installation.args.contains(&ANSWER_FILE.into()) {
            self.secrets().mask_keys(&workspace.answer())
        } else if self.settings.answer_at.is_some() {
            output.answer()
        } else {
            ran.stdout.clone()
        };
        if bytes.trim_ascii().is_empty() && !(ran.stdout.is_empty() && ran.stderr.is_empty()) {
            return Err(output.failure(ran.ending));
        }
        Ok(bytes)
    }

    /// Finds the program again for each run, because agent programs update themselves.
    fn workspace(&self) -> RunResult<Workspace> {
        let toolchains = self.toolchains();
        let host = self.host.with(&toolchains);
        let found = find_reviewer(&self.settings, &self.base, &host, &self.isolation);
        let installation = found.map_err(|it| NoResult::cannot_start().with_detail(it.message))?;
        let scratch = &self.host.options.scratch;
        Ok(Workspace::new(installation, toolchains, scratch)?)
    }

    /// Returns the variables that lead to the user's default versions, except those that the
    /// reviewer's settings have. A runner has toolchains of its own.
    fn toolchains(&self) -> BTreeMap<OsString, OsString> {
        if self.isolation.has_runner() && !self.isolation.is_confined() {
            return BTreeMap::new();
        }
        let mut variables = toolchain_variables(&self.host);
        for text in self.settings.env.iter().flatten() {
            if let Some((name, _)) = text.split_once('=') {
                variables.remove(OsStr::new(name));
            }
        }
        variables
    }

    /// Returns the variables of the owner's shell whose keys could replace its login. Empty if it
    /// gets a key or another provider already.
    pub(crate) fn unused_keys(&self) -> Vec<&str> {
        for (name, _) in &self.environment {
            let name = name.to_string_lossy();
            let is_key = self.settings.keys().any(|key| key.name == name);
            if is_key || self.settings.is_for_provider(&name) {
                return Vec::new();
            }
        }
        self.settings.keys().map(ApiKey::source).collect()
    }

    pub(crate) fn has_login(&self) -> bool {
        self.settings.login_args.is_some()
    }

    /// Runs the program with `args`, and returns whether it says that it has no login.
    pub(crate) fn is_logged_out(&self, args: &[&str], stop: &AtomicBool) -> RunResult<bool> {
        let workspace = self.workspace()?;
        let words = workspace.installation.words(args);
        let ran = self.run(&workspace, words, None, VERSION_TIMEOUT, stop)?;
        let output = Output::new(&self.settings, &ran.stdout, &ran.stderr);
        Ok(output.failure(ran.ending).lacks(Lack::Login))
    }

    /// Tries to open a file with the rights of this reviewer. If the attempt cannot be made, nothing
    /// is shown, and the file counts as readable.
    pub(crate) fn can_read(&self, file: &Path) -> bool {
        const DENIED: i32 = 3;
        let script = format!("true <\"$0\" || exit {DENIED}");
        let words = vec!["/bin/sh".into(), "-c".into(), script.into(), file.into()];
        let ran = self.workspace().and_then(|workspace| {
            self.run(
                &workspace,
                words,
                None,
                VERSION_TIMEOUT,
                &AtomicBool::new(false),
            )
        });
        !ran.is_ok_and(|ran| ran.ending == Ending::Status(DENIED))
    }

    /// Returns the arguments, with what their placeholders stand for.
    fn args(&self, workspace: &Workspace, schema: &str) -> Result<Vec<OsString>> {
        let settings = &self.settings;
        let mut args = Vec::new();
        for arg in &workspace.installation.args {
            match arg.to_str() {
                Some("{schema}") => args.push(schema.into()),
                Some("{schema_file}") => {
                    let file = workspace.temporary.join("schema.json");
                    write(&file, schema)?;
                    args.push(file.into());
                }
                Some(ANSWER_FILE) => args.push(workspace.answer_file().into()),
                Some("{model}") => {
                    if let Some(model) = &settings.model {
                        args.extend(settings.model_option.iter().chain([model]).map(Into::into));
                    }
                }
                Some("{sandbox}") if self.isolation.is_confined() => {
                    args.extend(settings.confined_args.iter().flatten().map(Into::into));
                }
                Some("{sandbox}") => {
                    args.extend(settings.unconfined_args.iter().flatten().map(Into::into));
                }
                _ => args.push(arg.clone()),
            }
        }
        Ok(args)
    }

    /// Runs any command with the rights and the variables of this reviewer.
    fn run(
        &self,
        workspace: &Workspace,
        words: Vec<OsString>,
        input: Option<File>,
        time_limit: Duration,
        stop: &AtomicBool,
    ) -> RunResult<Filtered> {
        let home = home_of(&self.host, &self.settings, &self.home);
        let mut environment = [&self.inherited[..], &self.environment].concat();
        if self.inherited.iter().all(|(name, _)| name != "HOME") {
            environment.push(("HOME".into(), home.into()));
        }
        environment.extend(workspace.toolchains.clone());
        environment.extend([
            ("TMPDIR".into(), workspace.temporary.clone().into()),
            (
                "GIT_CEILING_DIRECTORIES".into(),
                directory_of(&workspace.files).into(),
            ),
            // If a shim of mise runs after all, it reads no settings here or above.
            ("MISE_CEILING_PATHS".into(), workspace.files.clone().into()),
        ]);
        if words.iter().any(|word| word == "-m" || word == "-c") {
            // Python would import the proposed files in place of its own modules.
            environment.push(("PYTHONSAFEPATH".into(), "1".into()));
        }
        let mut readable = workspace.installation.readable.clone();
        if self.is_read_only() {
            readable.push(workspace.files.clone());
        }
        let prefix = self.isolation.prefix(&readable)?;
        let request = IsolatedCommand {
            command: [prefix, words].concat(),
            environment,
            time_limit,
            scratch: self.host.options.scratch.clone(),
        };
        let ran = request.filter(&workspace.files, input, OUTPUT_BYTES, stop);
        ran.map_err(|error| NoResult::cannot_start().with_detail(error.to_string()))
    }

    /// Asks each time, because agent programs update themselves.
    fn name_and_version(&self, workspace: &Workspace, stop: &AtomicBool) -> RunResult<String> {
        if let Some(args) = &self.settings.version_args
            && let words = workspace.installation.words(args)
            && let Ok(ran) = self.run(workspace, words, None, VERSION_TIMEOUT, stop)
            && ran.ending == Ending::Status(0)
        {
            let version = one_line(&String::from_utf8_lossy(&ran.stdout));
            if let Some(oldest) = &self.settings.oldest_version {
                version::require(&version, oldest)?;
            }
            return Ok(format!("{} {version}", workspace.installation.name()));
        }
        Ok(workspace.installation.name_and_digest())
    }

    /// Removes the values of variables, other credentials and the paths of this machine. The ledger
    /// keeps a text for ever.
    fn for_ledger(&self, mut text: String, workspace: &Workspace) -> String {
        let paths = [
            (&*workspace.files, "."),
            (directory_of(&workspace.files), ".."),
            (workspace.root.0.path(), ".."),
            (&self.home, "~"),
        ];
        for (path, short) in paths {
            text = text.replace(&*path.to_string_lossy(), short);
        }
        self.secrets().mask_all(&text)
    }

    fn secrets(&self) -> Secrets {
        Secrets::of(&self.environment, &self.inherited)
    }

    /// Masks the secrets in a failure. Adds the cost of the run, and what the owner can do.
    fn completed(&self, mut failure: NoResult, output: &Output, workspace: &Workspace) -> NoResult {
        failure.usage = output.usage();
        if failure.detail.is_empty() {
            // Some programs print an error in place of an answer, and end with the status 0.
            failure.detail = output.message();
        }
        // A cut could split a secret, so it comes second.
        failure.detail = shortened(&self.secrets().mask_all(&failure.detail), DETAIL_CHARS);
        if failure.lacks(Lack::Login)
            && let Some(args) = self.settings.login_on(&self.host)
        {
            let command = self.login_command(args, workspace);
            failure.advice = Some(format!("To log in: {command}"));
        } else if self.isolation.is_confined() && may_be_denied(&failure) {
            let advice = "It runs confined. To let it read more, add this to its table in the \
                          panel's settings (panel.toml): read = [\"DIRECTORY\"]";
            failure.advice = Some(advice.to_owned());
        }
        failure
    }

    /// Returns the line of a shell that logs the reviewer in, in its own home.
    fn login_command(&self, args: &[String], workspace: &Workspace) -> String {
        let mut line = format!("HOME={}", quote::shell_path(&self.home));
        let mut variables = self.environment.clone();
        variables.retain(|it| is_for_login(&self.home, it));
        variables.extend(workspace.toolchains.clone());
        for (name, value) in variables {
            let value = quote::shell_path(Path::new(&value));
            line += &format!(" {}={value}", name.display());
        }
        let program = quote::shell_path(&workspace.installation.program);
        format!("{line} {program} {}", args.join(" "))
    }
}

/// Returns whether a failure looks like a denied file. A hidden program is just not found.
fn may_be_denied(failure: &NoResult) -> bool {
    failure.lacks(Lack::Program) || DENIALS.iter().any(|it| failure.detail.contains(it))
}

impl Workspace {
    fn new(
        installation: Installation,
        toolchains: BTreeMap<OsString, OsString>,
        scratch: &Path,
    ) -> Result<Self> {
        let root = tempfile::tempdir_in(scratch).map_err(|error| Error::file(scratch, error))?;
        let (files, temporary) = (root.path().join("files"), root.path().join("tmp"));
        for directory in [&files, &temporary] {
            fs::create_dir(directory).map_err(|error| Error::file(directory, error))?;
        }
        Ok(Self {
            installation,
            toolchains,
            root: Scratch(root),
            files,
            temporary,
            export: None,
        })
    }

    fn answer_file(&self) -> PathBuf {
        self.temporary.join("answer.json")
    }

    /// Reads the answer file. The program made it, so a link could lead to a key. A file that cannot
    /// be read is an empty answer, which is no result.
    fn answer(&self) -> Vec<u8> {
        let path = self.answer_file();
        match path.symlink_metadata() {
            Ok(file) if file.is_file() => read_bytes(&path, ANSWER_BYTES).unwrap_or_default(),
            _ => Vec::new(),
        }
    }
}

fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    let parent = path.parent().unwrap_or(path);
    let written = fs::create_dir_all(parent).and_then(|()| fs::write(path, content));
    written.map_err(|error| Error::file(path, error))
}
