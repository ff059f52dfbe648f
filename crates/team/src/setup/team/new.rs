//! Makes the keys, the ledger and the directories of a team. Each step keeps what an earlier run
//! made.

use std::error::Error as _;
use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_audit::account::notebook::Notebook;
use git_quorum_core::charter::{
    Charter, Member, MemberKind, MemberName, PathPattern, PublicKey, RefPattern, Version,
};
use git_quorum_core::id::{EntryId, LedgerNonce, Oid};
use git_quorum_gate::settings::AUTHOR_KEY;
use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_repository::quote;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::{Repo, RepoError};
use git_quorum_repository::store::find_ledgers;
use git_quorum_repository::store::{Trust, load};
use schemars::JsonSchema;
use serde::Serialize;

use super::branch::{StartingPoint, no_remote, pushed_value};
use super::own_team::{OwnTeam, find_own_team};
use super::recorded_paths;
use crate::charter::approvals::Approvals;
use crate::charter::approvers::add_approvers;
use crate::charter::approvers::requirements_for;
use crate::charter::default_policy::with_default_policy;
use crate::charter::edit::CharterEdit;
use crate::charter::edit::Thresholds;
use crate::charter::file::{RulesInput, assemble, in_version};
use crate::charter::first_check::{
    note_on_lines, with_policy_edits, with_team_defaults, with_tests,
};
use crate::charter::policy::note_on_lists;
use crate::session::Session;
use crate::session::agreed_ledger::release_for_new_ledger;
use crate::session::own_key::{self, OwnKey};
use crate::session::project::refuse_newer_ledger;
use crate::session::remote::GateTooOld;
use crate::session::settings::{MEMBER_KEY, configured_member};
use crate::setup::init::{
    Founded, Init, founded, init, init_as, matches_request, refuse_second_ledger,
};
use crate::setup::install::{Install, install};
use crate::setup::join::{Join, join, needing_remote};
use crate::setup::keygen::{ChoosePassphrase, keygen_with};
use crate::{
    Answer, Code, Context, Error, Note, Outcome, Result, WriteOptions, check_whole, public_key,
};

/// The settings that a member's clone takes over. A worktree shares all settings.
const COPIED: &[&str] = &[
    "core.sshCommand",
    "quorum.logLines",
    "quorum.patience",
    "quorum.runner",
    "user.email",
];

/// What helps if Git cannot add a worktree.
const WITHOUT_WORKTREES: &str = "remove the cause, and run the same command again: it keeps what \
    exists; if a filter such as git-crypt fails in worktrees, add --clones";

/// A team to make.
pub struct NewTeam {
    /// The members whose keys are on this machine.
    pub names: Vec<MemberName>,
    /// The shell command of the check `tests`. `None` asks for no check.
    pub check: Option<String>,
    /// The paths that are merged line by line. They count only with a check.
    pub lines: Vec<PathPattern>,
    /// The absolute directory for the members' directories. `None` puts them beside this clone.
    pub parent: Option<PathBuf>,
    pub layout: Layout,
    /// The paths in which two insertions at one place both stay, beside the default merging of lines.
    pub found_lists: Vec<PathPattern>,
    /// Random bytes from [`new_nonce`](git_quorum_repository::signer::new_nonce).
    pub nonce: LedgerNonce,
    pub elsewhere: Vec<Elsewhere>,
    /// The kind of all members. `None` means agents.
    pub kind: Option<MemberKind>,
    /// The members that are people, whatever `kind` says.
    pub humans: Vec<MemberName>,
    /// The members that approve, but neither vote nor test.
    pub approvers: Vec<MemberName>,
    /// The members that only propose and comment.
    pub authors: Vec<MemberName>,
    /// The models that read each change first. Their keys exist already.
    pub models: Vec<Member>,
    /// How many approvals a change needs. `None` means those of a quorum.
    pub approvals: Option<Approvals>,
    /// The format version. `None` means the highest one.
    pub format: Option<Version>,
    /// The refs to protect. None means the remote's default branch.
    pub protect: Vec<RefPattern>,
    /// Changes of the first charter's policy.
    pub policy: Vec<CharterEdit>,
    /// The program that the hooks call. `None` installs no hooks.
    pub program: Option<PathBuf>,
    /// Gives the new keys of approvers their passphrases. With `None` they get none.
    pub passphrases: Option<Box<dyn ChoosePassphrase>>,
}

/// Where the members on this machine work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Layout {
    Worktrees,
    Clones,
    /// All work in this clone, and in whatever worktrees they add.
    OneClone,
}

/// A team that is ready to work.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Team {
    /// Its ledger.
    pub founded: Founded,
    /// The directory of the private keys.
    pub keys: PathBuf,
    /// Whether members run a check for each other.
    pub checks: bool,
    /// Whether the hooks of a clone were installed.
    pub hooks: bool,
    /// The members on this machine. The charter limits their number.
    pub members: Vec<TeamMember>,
}

/// A member, and where it works.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct TeamMember {
    /// The member.
    pub name: MemberName,
    /// Its worktree or clone.
    pub folder: PathBuf,
    /// Its private key file.
    pub key: PathBuf,
}

impl TeamMember {
    fn in_this_clone(
        repo: &Repo,
        context: &Context,
        name: &MemberName,
        team: &NewTeam,
    ) -> Result<Self> {
        let key = match OwnKey::requested(repo)? {
            Some(key) => key.file,
            None => own_key::new_directory(context, team.nonce)?.join(name.as_str()),
        };
        Ok(Self {
            name: name.clone(),
            folder: repo.work_dir().to_owned(),
            key,
        })
    }

    fn with_key_of_team(
        repo: &Repo,
        context: &Context,
        name: &MemberName,
        team: &NewTeam,
    ) -> Result<Self> {
        let keys = match recorded_paths::keys(repo)? {
            Some(recorded) => recorded,
            None => own_key::team_directory(context, team.nonce)?,
        };
        let directory = match team.layout {
            Layout::OneClone => repo.work_dir().to_owned(),
            Layout::Worktrees | Layout::Clones => {
                directory_for(repo, name, team.parent.as_deref())?
            }
        };
        Ok(Self {
            name: name.clone(),
            folder: directory,
            key: keys.join(name.as_str()),
        })
    }

    fn key_directory(&self) -> &Path {
        self.key.parent().unwrap_or(&self.key)
    }
}

impl NewTeam {
    fn has_clones(&self) -> bool {
        self.layout == Layout::Clones
    }

    /// Returns the author that speaks where no member does. That needs exactly one approver, whose key
    /// is on this machine.
    fn implied_author(&self) -> Option<&MemberName> {
        match self.approvers.as_slice() {
            [only] if self.names.contains(only) && !self.has_clones() => {
                self.authors.iter().find(|it| self.names.contains(it))
            }
            _ => None,
        }
    }

    pub fn votes(&self, name: &MemberName) -> bool {
        !self.approvers.contains(name) && !self.authors.contains(name)
    }
}

/// A member that keeps its private key to itself.
pub struct Elsewhere {
    pub name: MemberName,
    pub key: PublicKey,
}

/// Makes a team and pushes its ledger. This clone becomes an observer, so that a further worktree
/// does not sign in a member's name. The same request again continues an interrupted run.
///
/// If all members but one are elsewhere, this clone becomes that member's.
pub fn new_team(repo: &Repo, context: &Context, request: &NewTeam) -> Result<Answer<Team>> {
    let program = request.program.as_deref();
    let adopted = adopt_own_team(repo, context, request)?;
    let plan = TeamPlan::make(repo, context, request).map_err(needing_remote)?;
    plan.check_address()?;
    plan.check_ledger().map_err(needing_remote)?;
    plan.check_consent()?;
    let mut waiting = Vec::new();
    for member in &plan.members {
        if member.folder != repo.work_dir() && !plan.is_ready(member)? {
            waiting.push(member);
        }
    }
    // The order of the names may differ between runs, and the creator must not. Voters come first,
    // because the creator's first entry reports where the protected refs start.
    let first = plan
        .members
        .iter()
        .min_by_key(|it| (!request.votes(&it.name), &it.name));
    let Some(founder) = first else {
        let message = "A member must sign the new ledger, and none has its key here.";
        let hint = "name yourself without a key, as in `git quorum team new alice bob=KEY`";
        return Err(Error::new(Code::NoKey, message).hint(hint));
    };
    let founded = match &plan.repaired {
        Some(session) => Answer::yes(plan.existing_ledger(session)?),
        None => plan.found(founder)?,
    };
    if let Some(author) = request.implied_author() {
        repo.set_config(AUTHOR_KEY, author.as_str())?;
    }
    let mut hook_notes = Vec::new();
    for member in waiting {
        plan.make_directory(member, founded.view.ledger)
            .map_err(unfinished)?;
        // Only now, because hooks name the place of their clone.
        if request.has_clones()
            && let Some(program) = program
            && let Some(clone) = repo.working_tree_at(&member.folder)?
        {
            hook_notes.extend(install_hooks(&clone, program));
        }
    }
    if let Some(program) = program {
        hook_notes.extend(install_hooks(repo, program));
    }
    let hooks = program.is_some() && hook_notes.is_empty();
    if hooks && request.has_clones() {
        let advice = "If a container gets a clone, run `team watch` there, and not here. \
                      The hooks contain paths, so run this in it first: git quorum install";
        hook_notes.push(Note::Install(advice.to_owned()));
    }
    let checks = match &plan.repaired {
        Some(session) => !session.charter()?.1.rules().checks.is_empty(),
        None => request.check.is_some(),
    };
    let next = Hint::command(format!(
        "git -C {} quorum prime",
        shell_path(&founder.folder)
    ));
    let team = Team {
        founded: founded.view,
        keys: founder.key_directory().to_owned(),
        checks,
        hooks,
        members: plan.members,
    };
    Ok(Answer::yes(team)
        .next(next)
        .notes(adopted)
        .notes((!plan.is_own_clone).then_some(Note::OneUser))
        .notes(founded.notes)
        .notes(hook_notes))
}

/// Finds the usual reasons for which [`new_team`] refuses a request, and changes nothing. Returns
/// where the team would start.
pub fn check_new_team(repo: &Repo, context: &Context, request: &NewTeam) -> Result<StartingPoint> {
    let plan = TeamPlan::make(repo, context, request).map_err(needing_remote)?;
    plan.check_address()?;
    // Without a ledger here, the clone may still take over a team of this user.
    if !find_ledgers(repo)?.is_empty() && team_to_adopt(repo, context, request)?.is_none() {
        plan.check_ledger()?;
    }
    plan.check_can_choose()?;
    Ok(StartingPoint {
        remote: plan.remote,
        branch: plan.branch,
        commit: plan.start,
    })
}

/// Installs the hooks of a clone. A team also works without them, so a failure is only a note.
pub(super) fn install_hooks(clone: &Repo, program: &Path) -> Option<Note> {
    let request = Install::Clone {
        program: program.to_owned(),
        remote: None,
    };
    let error = install(clone, &request).err()?;
    Some(Note::Install(format!(
        "The hooks were not installed. {}\nRemove the cause, then: git -C {} quorum install",
        error.message,
        quote::shell_path(clone.work_dir())
    )))
}

/// Returns the team that a clone without a member can take over, because this user has created it and
/// has the keys of all named members.
fn team_to_adopt(repo: &Repo, context: &Context, request: &NewTeam) -> Result<Option<OwnTeam>> {
    if recorded_paths::keys(repo)?.is_some() || configured_member(repo)?.is_some() {
        return Ok(None);
    }
    find_own_team(repo, context, &request.names)
}

/// Takes that team over, and returns a note that says so.
fn adopt_own_team(repo: &Repo, context: &Context, request: &NewTeam) -> Result<Option<Note>> {
    let Some(team) = team_to_adopt(repo, context, request)? else {
        return Ok(None);
    };
    let observer = Join {
        genesis: Some(team.ledger.to_string()),
        ..Join::default()
    };
    join(repo, context, &observer)?;
    for name in &request.names {
        let directory = directory_for(repo, name, request.parent.as_deref())?;
        if request.layout != Layout::OneClone && is_absent_or_empty(&directory) {
            recorded_paths::record_directory(repo, name, &directory)?;
        }
    }
    recorded_paths::record_keys(repo, &team.keys)?;
    Ok(Some(Note::ToDo(format!(
        "You have created this team before, so this clone takes its keys in {}.",
        quote::path(&team.keys)
    ))))
}

/// Opens the ledger if the request only asks to make deleted directories again. The charter may
/// have changed since the team was made, so such a request need not repeat the first one.
fn team_to_repair(repo: &Repo, context: &Context, request: &NewTeam) -> Result<Option<Session>> {
    if request.check.is_some() || !request.lines.is_empty() {
        return Ok(None);
    }
    let mut is_any_deleted = false;
    for name in &request.names {
        let Some(directory) = recorded_paths::recorded_directory(repo, name)? else {
            return Ok(None);
        };
        is_any_deleted |= is_absent_or_empty(&directory);
    }
    if !is_any_deleted || find_ledgers(repo)?.is_empty() {
        return Ok(None);
    }
    Session::open(repo.clone(), context).map(Some)
}

fn is_absent_or_empty(directory: &Path) -> bool {
    !directory.exists() || fs::read_dir(directory).is_ok_and(|mut files| files.next().is_none())
}

/// Replaces the advice of a single step, such as `sync`, which would leave the team half made.
fn unfinished(error: Error) -> Error {
    let is_about_gate = error.source().is_some_and(|it| it.is::<GateTooOld>());
    let hint = if is_about_gate {
        Hint::words("update git-quorum on the server, and run the same command again")
    } else if error.code == Code::LedgerExists {
        Hint::words(
            "to finish a team, repeat its names and options; to restore a deleted directory, name only \
         its member; `git quorum charter -h` lists how to change one",
        )
    } else if error
        .offered_hint()
        .is_some_and(|it| it.rank == Rank::Cause)
    {
        return error;
    } else {
        Hint::words("remove the cause, and run the same command again: it keeps what exists")
    };
    error.hint(hint)
}

/// A request with its defaults filled in.
struct TeamPlan<'a> {
    repo: &'a Repo,
    context: &'a Context,
    request: &'a NewTeam,
    remote: Option<String>,
    protect: Vec<RefPattern>,
    /// The protected branch that members start from.
    branch: RefPattern,
    /// The commit that new directories check out.
    start: Oid,
    members: Vec<TeamMember>,
    /// Whether the only member on this machine works in this clone.
    is_own_clone: bool,
    /// The team's ledger, if only deleted directories are to be made again.
    repaired: Option<Session>,
}

impl<'a> TeamPlan<'a> {
    fn make(repo: &'a Repo, context: &'a Context, request: &'a NewTeam) -> Result<Self> {
        if request.names.len() + request.elsewhere.len() == 1 && !request.lines.is_empty() {
            let message = "A team of one has nobody but the author to test merged lines.";
            let hint = "leave out --lines, or name a second member";
            return Err(Error::new(Code::BadCharter, message).hint(hint));
        }
        check_whole(repo)?;
        let mut repaired = None;
        if request.policy.is_empty() && request.protect.is_empty() && request.approvals.is_none() {
            repaired = team_to_repair(repo, context, request)?;
        }
        let mut protect = match &repaired {
            Some(session) => session.charter()?.1.protected().to_vec(),
            None => request.protect.clone(),
        };
        let StartingPoint {
            remote,
            branch,
            commit: start,
        } = StartingPoint::of(repo, &protect)?;
        protect.push(branch.clone());
        let has_others = !request.elsewhere.is_empty();
        if remote.is_none() && (request.has_clones() || has_others) {
            return Err(no_remote(repo, &branch));
        }
        let is_own_clone = has_others
            && request.names.len() == 1
            && request.layout == Layout::Worktrees
            && request.parent.is_none();
        let mut members = Vec::new();
        for name in &request.names {
            members.push(if is_own_clone {
                TeamMember::in_this_clone(repo, context, name, request)?
            } else {
                TeamMember::with_key_of_team(repo, context, name, request)?
            });
        }
        Ok(Self {
            repo,
            context,
            request,
            remote,
            protect,
            branch,
            start,
            members,
            is_own_clone,
            repaired,
        })
    }

    /// Makes the keys and the ledger, unless an earlier run has made them, and pushes the ledger.
    fn found(&self, founder: &TeamMember) -> Result<Answer<Founded>> {
        // Recorded first, so that the next run finds every key that the charter may list.
        if self.is_own_clone {
            own_key::record_request(self.repo, &founder.key)?;
        } else {
            recorded_paths::record_keys(self.repo, founder.key_directory())?;
        }
        let mut first = Init {
            charter: self.make_keys_and_charter()?,
            founder: founder.name.clone(),
            key: founder.key.clone(),
            agent: own_key::needs_agent(&founder.key),
            remote: None,
            local: false,
            nonce: self.request.nonce,
        };
        self.add_defaults(&mut first)?;
        let mut advice = Vec::from_iter(note_on_lines(self.repo, &first.charter)?);
        advice.extend(note_on_lists(&self.request.lines, &first.charter));
        let created = if self.is_own_clone {
            init(self.repo, self.context, &first)
        } else {
            init_as(self.repo, self.context, &first, None)
        };
        let mut founded = created.map_err(unfinished)?;
        if self.remote.is_none() {
            founded.notes.retain(|note| *note != Note::NeedsGate);
        }
        founded.notes.splice(..0, advice);
        Ok(founded)
    }

    /// Adds the defaults to the first charter. A repeated request also accepts the charter that the
    /// library or an earlier release has made of it, with fewer defaults or with none.
    fn add_defaults(&self, first: &mut Init) -> Result<()> {
        let plain = first.charter.clone();
        let format = self.format()?;
        if let [ledger] = *find_ledgers(self.repo)? {
            if matches_request(self.repo, ledger, first)? {
                return Ok(());
            }
            first.charter = with_team_defaults(plain.clone(), format)?;
            if matches_request(self.repo, ledger, first)? {
                return Ok(());
            }
        }
        let with_policy = with_default_policy(plain, &self.request.policy)?;
        first.charter = with_team_defaults(with_policy, format)?;
        if !self.request.found_lists.is_empty() {
            let lists = CharterEdit::Lists(self.request.found_lists.clone());
            first.charter = with_policy_edits(first.charter.clone(), &[lists])?;
        }
        Ok(())
    }

    /// Returns the format version of a ledger with the defaults. A repeated request accepts the one that
    /// an earlier release has created.
    fn format(&self) -> Result<Version> {
        if let Some(asked) = self.request.format {
            return Ok(asked);
        }
        if let [ledger] = find_ledgers(self.repo)?.as_slice()
            && let Some(first) = load(self.repo, *ledger, Trust::Cache)?.first_charter()
            && (first.version() == Version::FIVE
                || (first.version() == Version::THREE && self.request.approvals.is_none()))
        {
            return Ok(first.version());
        }
        Ok(Version::HIGHEST)
    }

    /// Describes the ledger of a team that exists, under its charter in force.
    fn existing_ledger(&self, session: &Session) -> Result<Founded> {
        let (_, charter) = session.charter()?;
        let Some(creator) = session.loaded.creator() else {
            return Err(Error::internal("The genesis is not here."));
        };
        // A directory is recorded only after the push.
        let pushed_to = self.remote.clone();
        Ok(founded(
            charter,
            creator.key,
            session.ledger(),
            true,
            pushed_to,
        ))
    }

    /// Refuses a relative address of the remote that leads elsewhere from a member's worktree.
    fn check_address(&self) -> Result<()> {
        let Some(remote) = &self.remote else {
            return Ok(());
        };
        let address = PathBuf::from(self.repo.fetch_address(remote)?);
        let stays_valid = address.starts_with("..") && self.request.parent.is_none();
        if self.is_own_clone
            || self.request.layout != Layout::Worktrees
            || address.is_absolute()
            || stays_valid
        {
            return Ok(());
        }
        let Ok(absolute) = self.repo.work_dir().join(address).canonicalize() else {
            // The address is no path.
            return Ok(());
        };
        let message =
            "The remote's address is a relative path, so the worktrees would not find it.";
        let hint = Hint::after(
            "make it absolute",
            format!(
                "git remote set-url {} {}",
                quote::shell_word(remote),
                quote::shell_path(&absolute)
            ),
        );
        Err(Error::new(Code::BadPath, message).hint(hint))
    }

    /// Refuses to make keys for which an existing ledger has no use.
    fn check_ledger(&self) -> Result<()> {
        if find_ledgers(self.repo)?.is_empty() {
            refuse_newer_ledger(self.repo)?;
            return match &self.remote {
                Some(remote) => refuse_second_ledger(self.repo, remote),
                None => Ok(()),
            };
        }
        let Some(TeamMember { name, .. }) = self.members.iter().find(|member| !member.key.exists())
        else {
            return Ok(());
        };
        let message = format!("This repository has a ledger already, and no team key for {name}.");
        let hint = Hint::after(
            &format!("to join that team, run in a clone or worktree for {name}"),
            format!("git quorum join --as {name} --request"),
        );
        Err(Error::new(Code::LedgerExists, message).hint(hint))
    }

    /// Makes sure that a person is there for the steps that need one, before anything is created.
    fn check_consent(&self) -> Result<()> {
        self.check_can_choose()?;
        if find_ledgers(self.repo)?.is_empty() {
            release_for_new_ledger(self.repo, self.context)?;
        }
        Ok(())
    }

    fn check_can_choose(&self) -> Result<()> {
        if let Some(chooser) = &self.request.passphrases {
            for member in &self.members {
                if self.request.approvers.contains(&member.name) && !member.key.exists() {
                    chooser.check_can_choose(&member.name)?;
                }
            }
        }
        Ok(())
    }

    /// Returns whether a member's directory needs no further work. Fails if something else is
    /// there.
    fn is_ready(&self, member: &TeamMember) -> Result<bool> {
        let folder = &member.folder;
        if is_absent_or_empty(folder) {
            return Ok(false);
        }
        if recorded_paths::directory(self.repo, &member.name)?.is_some()
            && let Some(tree) = self.repo.working_tree_at(folder)?
            && tree.is_linked_worktree() != self.request.has_clones()
        {
            if tree.config_path("quorum.key")?.as_ref() == Some(&member.key) {
                // A worktree joins again, because its last fetch may have been incomplete.
                return Ok(self.request.has_clones());
            }
            let has_other_key = tree.own_file_with("quorum.key").is_some();
            if tree.is_unlocked_worktree_of(self.repo) && !has_other_key {
                return Ok(false);
            }
        }
        let kind = if self.request.has_clones() {
            "clone"
        } else {
            "worktree"
        };
        let message = format!(
            "{} exists, and is not the {kind} of {}.",
            quote::path(folder),
            member.name
        );
        let hint = "move it away, and run the command again; --dir names another parent for new directories";
        Err(Error::new(Code::FileExists, message).hint(hint))
    }

    fn make_keys_and_charter(&self) -> Result<Charter> {
        let member_with = |name: &MemberName, key| Member {
            domain: name.clone(),
            key,
            kind: if self.request.humans.contains(name) {
                MemberKind::Human
            } else {
                self.request.kind.unwrap_or(MemberKind::Agent)
            },
            name: name.clone(),
            roles: Vec::new(),
            vote: self.request.votes(name),
        };
        let mut members = Vec::new();
        for member in &self.members {
            if !member.key.exists() {
                let is_approver = self.request.approvers.contains(&member.name);
                let chooser = self.request.passphrases.as_deref().filter(|_| is_approver);
                keygen_with(member.key_directory(), &member.name, chooser)?;
            }
            members.push(member_with(&member.name, public_key(&member.key)?));
        }
        members.extend(
            self.request
                .elsewhere
                .iter()
                .map(|it| member_with(&it.name, it.key)),
        );
        members.extend(self.request.models.iter().cloned());
        let (approvers, others): (Vec<_>, Vec<_>) = members
            .into_iter()
            .partition(|it| self.request.approvers.contains(&it.name));
        let plain = assemble(
            others,
            self.protect.clone(),
            Vec::new(),
            RulesInput::default(),
        )?;
        let mut charter = in_version(plain, Version::LATEST)?;
        if !approvers.is_empty() {
            charter = add_approvers(&charter, approvers)?.apply(&charter, None, |_| Vec::new())?;
        }
        if let Some(approvals @ Approvals::Count(_)) = self.request.approvals {
            let base = in_version(charter, Version::FIVE)?;
            let thresholds = Thresholds {
                quorum: None,
                approvals: Some(approvals),
            };
            let edit = CharterEdit::Several(requirements_for(&base, approvals)?);
            charter = edit.apply_with(&base, thresholds, |_| Vec::new())?;
        }
        if let Some(command) = &self.request.check {
            charter = with_tests(&charter, command, self.request.lines.clone())?;
        }
        with_policy_edits(charter, &self.request.policy)
    }

    fn make_directory(&self, member: &TeamMember, ledger: EntryId) -> Result<()> {
        recorded_paths::record_directory(self.repo, &member.name, &member.folder)?;
        if self.request.has_clones()
            && let Some(remote) = &self.remote
        {
            return self.make_clone(member, remote, ledger);
        }
        let tree = if let Some(tree) = self.repo.working_tree_at(&member.folder)? {
            tree
        } else if let Some(tree) = self.repo.restore_worktree(&member.folder)? {
            tree
        } else {
            let added = self.repo.add_worktree(&member.folder, self.start);
            added
                .map_err(|error| Error::from(error).hint_of_cause(Some(WITHOUT_WORKTREES.into())))?
        };
        self.join(&tree, member, ledger)
    }

    /// A clone appears whole or not at all. So no later run fetches in it, which would run the hooks
    /// that a container may have written there.
    fn make_clone(&self, member: &TeamMember, remote: &str, ledger: EntryId) -> Result<()> {
        let folder = &member.folder;
        let parent = folder.parent().unwrap_or(folder);
        fs::create_dir_all(parent).map_err(|error| Error::file(parent, error))?;
        let scratch = tempfile::tempdir_in(parent).map_err(|error| Error::file(parent, error))?;
        let draft = scratch.path().join("clone");
        let clone = self.repo.clone_remote(remote, &draft, COPIED)?;
        clone.switch_to(pushed_value(&clone, "origin", &self.branch)?)?;
        self.hand_over_start(&clone, member, ledger)?;
        self.join(&clone, member, ledger)?;
        fs::rename(&draft, folder).map_err(|error| Error::file(folder, error))
    }

    /// The creator signs the start with her first entry, so her clone needs what this one saw. A new
    /// look at the remote could make a bypass look old.
    fn hand_over_start(&self, clone: &Repo, member: &TeamMember, ledger: EntryId) -> Result<()> {
        let here = Notebook::of(self.repo, ledger);
        let there = Notebook::of(clone, ledger);
        let all = here
            .read()
            .map_err(|error| Error::file(here.directory(), error))?;
        for noted in all {
            if noted.signer.as_ref() == Some(&member.name) {
                there
                    .write(clone.sharing()?, &noted)
                    .map_err(|error| Error::file(there.directory(), error))?;
            }
        }
        Ok(())
    }

    fn join(&self, tree: &Repo, member: &TeamMember, ledger: EntryId) -> Result<()> {
        // A new worktree has the settings of the one in which this command runs.
        if configured_member(tree)?.as_deref() != Some(member.name.as_str())
            || tree.own_file_with(MEMBER_KEY).is_none()
        {
            tree.pass_settings_to_new_worktrees()?;
            tree.set_config_of_worktree(&[("user.name", member.name.as_str())])?;
        }
        let request = Join {
            genesis: Some(ledger.to_string()),
            options: WriteOptions {
                member: Some(member.name.to_string()),
                key: Some(member.key.clone()),
                ..WriteOptions::default()
            },
        };
        match join(tree, self.context, &request)?.outcome {
            Outcome::Yes => Ok(()),
            Outcome::No(code) => {
                let message = format!(
                    "The directory of {} could not fetch the whole ledger.",
                    member.name
                );
                Err(Error::new(code, message))
            }
        }
    }
}

fn directory_for(repo: &Repo, name: &MemberName, parent: Option<&Path>) -> Result<PathBuf> {
    // A deleted directory comes back in its place, unless the request names another one.
    if let Some(recorded) = recorded_paths::recorded_directory(repo, name)?
        && (recorded.exists() || (parent.is_none() && recorded.parent().is_some_and(Path::exists)))
    {
        return Ok(recorded);
    }
    if let Some(parent) = parent {
        // Git would make such a directory, but its output about it could not be parsed.
        if parent.as_os_str().as_encoded_bytes().contains(&b'\n') {
            let error = Error::from(RepoError::LineFeed(parent.to_owned()));
            return Err(error.hint("name another directory with --dir"));
        }
        return Ok(parent.join(name.as_str()));
    }
    // Beside the clone, an address such as `../server.git` leads to the same remote.
    let mut beside = repo.work_dir().file_name().unwrap_or_default().to_owned();
    beside.push(format!("-{name}"));
    Ok(repo.work_dir().with_file_name(beside))
}
