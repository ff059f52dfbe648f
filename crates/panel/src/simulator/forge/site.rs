//! A forge in memory, and what people do on it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge::{
    Account, Answer, CheckState, Error, Labelling, MergeMethod, Push, Request, RequestState, Run,
    Status,
};
use git_quorum_repository::repo::RefPush;

use super::git::{Files, Git};
use super::page::Page;
use crate::service::forge::MirrorCondition;
use crate::service::forge::requests::view::LABEL;

pub(crate) const BRANCH: &str = "main";

/// The workflow that the panel expects.
pub(crate) const WORKFLOW: &str = "ci.yml";

/// The only account that may write, apart from the panel's.
pub(crate) const WRITER: &str = "writer";

pub(crate) fn account(login: &str) -> Account {
    Account {
        id: format!("id-{}", login.replace(['[', ']'], "")),
        login: login.to_owned(),
    }
}

pub(crate) struct Pull {
    pub request: Request,
    /// Each head that it has had, the present one last.
    pub heads: Vec<Oid>,
    /// How many of them were no updates from the branch.
    pub versions: usize,
    pub page: Page,
    pub pushes: Vec<Push>,
    pub retargeted_at: Option<String>,
    pub labelling: Option<Labelling>,
}

/// A merge into the branch.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Merge {
    pub number: u64,
    pub head: Oid,
    pub before: Oid,
    pub after: Oid,
    pub was_green: bool,
}

/// Something that people do while the panel is between two calls.
pub(crate) type Interruption = Box<dyn FnOnce(&mut Site) + Send>;

/// Returns whether the forge refuses an update.
pub(crate) type PushRule = Box<dyn Fn(&Git, &RefPush) -> bool + Send>;

pub(crate) struct Site {
    pub git: Git,
    pub main: Oid,
    pub pulls: BTreeMap<u64, Pull>,
    /// The other branches: those that the panel has pushed, and further protected ones.
    pub branches: BTreeMap<String, Oid>,
    /// The statuses that the panel has posted, the oldest first.
    pub statuses: BTreeMap<Oid, Vec<Status>>,
    /// The panel that has posted the last of them.
    pub posters: BTreeMap<Oid, Account>,
    pub runs: BTreeMap<Oid, Vec<Run>>,
    /// Whether the token sees no runs, as on Gitea.
    pub hides_runs: bool,
    /// What others than the panel report. The API lists it as check runs.
    pub outside_ci: BTreeMap<Oid, Vec<Status>>,
    /// The other statuses, the oldest first. Only their history lists them.
    pub other_statuses: BTreeMap<Oid, Vec<(Account, Status)>>,
    pub merges: Vec<Merge>,
    pub merged_by_panel: Vec<u64>,
    /// What the API answers when it is asked who has merged a request.
    pub merger: Result<Account, Error>,
    /// The method with which it merges.
    pub method: MergeMethod,
    /// A second method that it allows.
    pub other_method: Option<MergeMethod>,
    /// The state of the first run for a new head. `None` if CI does not start.
    pub first_run: Option<CheckState>,
    /// Whether the API merges only heads that contain the branch.
    pub requires_update: bool,
    /// The request whose branch the API does not update.
    pub refuses_update_of: Option<u64>,
    /// Whether a merge makes another tree than a merge by lines does, as across a rename.
    pub merges_differently: bool,
    /// Whether it refuses every post on a request.
    pub refuses_posts: bool,
    /// Whether the token lacks the permission to read CI.
    pub refuses_ci: bool,
    /// A head whose runs cannot be read.
    pub unreadable_ci: Option<Oid>,
    /// A request whose merges fail with this error.
    pub unmergeable: Option<(u64, Error)>,
    /// The login whose writes through the API fail, and the one whose calls all do.
    pub refuses_writes_of: Option<&'static str>,
    pub refuses_calls_of: Option<&'static str>,
    /// What every call of the API fails with.
    pub outage: Option<Error>,
    /// What the reads of one request fail with.
    pub unreadable: Option<(u64, Error)>,
    pub has_graphql_budget: bool,
    /// The rule under which the API merges nothing.
    pub unmet_rule: Option<&'static str>,
    /// The logins that have changed, by the ids of their accounts. A deleted one has none.
    pub new_logins: BTreeMap<String, Option<String>>,
    /// The login whose permission the API does not tell.
    pub hides_access_of: Option<&'static str>,
    /// What the next write reports, although it succeeds.
    pub lost_response: Option<Error>,
    /// What happens after so many more calls. A look at the branch counts as a call.
    pub interruption: Option<(usize, Interruption)>,
    pub calls: u64,
    /// How long a call takes for the panel with this login. For others it takes no time.
    pub call_times: BTreeMap<String, Duration>,
    /// The time of the running task, in milliseconds since 1970.
    pub now: i64,
    /// The times of the writes through the API, and of the pushes.
    pub writes: Vec<i64>,
    pub pushes: Vec<i64>,
    /// How often the refs were listed.
    pub listings: usize,
    pub refuses: PushRule,
    /// What every listing of refs fails with.
    pub git_outage: Option<MirrorCondition>,
    pub ledger_refs: BTreeMap<String, Oid>,
    /// The entries that each panel has published.
    pub entries: BTreeMap<MemberName, Vec<Arc<[u8]>>>,
    /// Counts the changes of requests, and so stands in for the forge's clock.
    pub changes: u64,
}

impl Site {
    pub(crate) fn new() -> Self {
        let mut git = Git::default();
        let files = Files::from([("shared:0".to_owned(), "first".to_owned())]);
        Self {
            main: git.commit(&[], files),
            git,
            pulls: BTreeMap::new(),
            branches: BTreeMap::new(),
            statuses: BTreeMap::new(),
            posters: BTreeMap::new(),
            runs: BTreeMap::new(),
            hides_runs: false,
            outside_ci: BTreeMap::new(),
            other_statuses: BTreeMap::new(),
            merges: Vec::new(),
            merged_by_panel: Vec::new(),
            merger: Ok(account(WRITER)),
            method: MergeMethod::Squash,
            other_method: None,
            first_run: Some(CheckState::Success),
            requires_update: false,
            refuses_update_of: None,
            merges_differently: false,
            refuses_posts: false,
            refuses_ci: false,
            unreadable_ci: None,
            unmergeable: None,
            refuses_writes_of: None,
            refuses_calls_of: None,
            outage: None,
            unreadable: None,
            has_graphql_budget: true,
            unmet_rule: None,
            new_logins: BTreeMap::new(),
            hides_access_of: None,
            lost_response: None,
            interruption: None,
            calls: 0,
            call_times: BTreeMap::new(),
            now: 0,
            writes: Vec::new(),
            pushes: Vec::new(),
            listings: 0,
            refuses: Box::new(|_, _| false),
            git_outage: None,
            ledger_refs: BTreeMap::new(),
            entries: BTreeMap::new(),
            changes: 0,
        }
    }

    /// Returns the account that has a login now. A stranger takes each one that is given up.
    pub(crate) fn holder_of(&self, login: &str) -> Account {
        let mut holder = account(login);
        let mut renamed = self.new_logins.iter();
        if let Some((id, _)) = renamed.find(|(_, it)| it.as_deref() == Some(login)) {
            holder.id.clone_from(id);
        } else if self.new_logins.contains_key(&holder.id) {
            holder.id += "-stranger";
        }
        holder
    }

    pub(crate) fn request(&self, number: u64) -> &Request {
        &self.pulls[&number].request
    }

    pub(crate) fn head(&self, number: u64) -> Oid {
        *self.pulls[&number].heads.last().unwrap()
    }

    pub(crate) fn is_open(&self, number: u64) -> bool {
        self.request(number).state == RequestState::Open
    }

    pub(crate) fn is_merged(&self, number: u64) -> bool {
        matches!(self.request(number).state, RequestState::Merged { .. })
    }

    /// A branch that nobody has created stands where `main` does.
    pub(crate) fn value_of(&self, branch: &str) -> Oid {
        self.branches.get(branch).copied().unwrap_or(self.main)
    }

    fn target_of(&self, number: u64) -> Oid {
        self.value_of(&self.request(number).target)
    }

    /// Returns the merge base of a request, and its head.
    pub(crate) fn change_of(&self, number: u64) -> (Oid, Oid) {
        let head = self.head(number);
        (
            self.git.merge_base(head, self.target_of(number)).unwrap(),
            head,
        )
    }

    pub(crate) fn status(&self, commit: Oid) -> Option<&Status> {
        self.statuses.get(&commit)?.last()
    }

    pub(crate) fn is_green(&self, commit: Oid) -> bool {
        let status = self.status(commit);
        status.is_some_and(|it| it.state == CheckState::Success)
    }

    /// Returns a request for a change that the next poll reports.
    pub(crate) fn edit(&mut self, number: u64) -> &mut Pull {
        self.changes += 1;
        let pull = self.pulls.get_mut(&number).unwrap();
        pull.request.updated = format!("{:09}", self.changes);
        pull
    }

    /// Opens a request that sets one line on top of the branch.
    pub(crate) fn open(&mut self, line: &str, text: &str) -> u64 {
        let head = self.git.edit(self.main, line, text);
        self.open_with(head)
    }

    pub(crate) fn open_with(&mut self, head: Oid) -> u64 {
        let number = self.pulls.len() as u64 + 1;
        let pull = Pull {
            request: Request {
                number,
                url: format!("https://forge.example/pulls/{number}"),
                title: format!("Change {number}"),
                author: account("author"),
                target: BRANCH.to_owned(),
                branch: format!("topic/{number}"),
                ..Request::default()
            },
            heads: Vec::new(),
            versions: 0,
            page: Page::default(),
            retargeted_at: None,
            pushes: Vec::new(),
            labelling: None,
        };
        self.pulls.insert(number, pull);
        self.force_push(number, head);
        number
    }

    /// Gives a request a branch that the settings let the panel merge.
    pub(crate) fn automate(&mut self, number: u64) {
        self.edit(number).request.branch = format!("bot/{number}");
    }

    pub(crate) fn push(&mut self, number: u64, line: &str, text: &str) {
        let head = self.git.edit(self.head(number), line, text);
        self.force_push(number, head);
    }

    pub(crate) fn force_push(&mut self, number: u64, head: Oid) {
        self.move_head(number, head);
        self.edit(number).versions += 1;
    }

    /// Merges the branch into a request. Returns `false` if there is a conflict or nothing new.
    pub(crate) fn update(&mut self, number: u64) -> bool {
        let (base, head) = self.change_of(number);
        match self.git.merge((base, head), self.main) {
            Some(files) if base != self.main => {
                let updated = self.git.commit(&[head, self.main], files);
                self.move_head(number, updated);
                true
            }
            _ => false,
        }
    }

    fn move_head(&mut self, number: u64, head: Oid) {
        let pull = self.edit(number);
        let mut push = Push::default();
        push.by = Some(pull.request.author.clone());
        push.head = head.to_string();
        push.at.clone_from(&pull.request.updated);
        pull.pushes.push(push);
        pull.heads.push(head);
        pull.request.head = head.to_string();
        if let Some(labelling) = &mut pull.labelling {
            labelling.is_pushed_since = Answer::Yes;
        }
        if let Some(state) = self.first_run
            && !self.runs.contains_key(&head)
        {
            self.run(head, WORKFLOW, state);
        }
    }

    /// Sets the state of the expected workflow for the head of a request.
    pub(crate) fn run_ci(&mut self, number: u64, state: CheckState) {
        self.run(self.head(number), WORKFLOW, state);
    }

    pub(crate) fn run(&mut self, commit: Oid, workflow: &str, state: CheckState) {
        let runs = self.runs.entry(commit).or_default();
        runs.push(Run {
            id: runs.len() as u64,
            attempt: 1,
            workflow: workflow.to_owned(),
            event: "pull_request".to_owned(),
            state,
            url: format!("https://forge.example/runs/{}", runs.len()),
        });
    }

    pub(crate) fn label(&mut self, number: u64, by: &str) {
        let pull = self.edit(number);
        pull.request.labels = vec![LABEL.to_owned()];
        pull.labelling = Some(Labelling {
            account: account(by),
            is_pushed_since: Answer::No,
            ..Labelling::default()
        });
    }

    /// Makes the forge name another account for the last push to a request.
    pub(crate) fn credit_push(&mut self, number: u64, login: Option<&str>) {
        self.edit(number).pushes.last_mut().unwrap().by = login.map(account);
    }

    pub(crate) fn set_state(&mut self, number: u64, state: RequestState) {
        self.edit(number).request.state = state;
    }

    pub(crate) fn retarget(&mut self, number: u64, target: &str) {
        let pull = self.edit(number);
        pull.request.target = target.to_owned();
        pull.retargeted_at = Some(pull.request.updated.clone());
    }

    /// Pushes to the branch itself.
    pub(crate) fn push_directly(&mut self, line: &str, text: &str) -> Oid {
        self.main = self.git.edit(self.main, line, text);
        self.main
    }

    /// Merges a request whatever its status is. Returns `None` if there is a conflict.
    pub(crate) fn merge(&mut self, number: u64) -> Option<Oid> {
        assert!(self.is_open(number), "#{number} is not open");
        let mut files = self
            .git
            .merge(self.change_of(number), self.target_of(number))?;
        if self.merges_differently {
            files.insert(format!("renamed:{number}"), "moved".to_owned());
        }
        let after = self.push_merge(number, self.method, files)?;
        let commit = after.to_string();
        self.set_state(number, RequestState::Merged { commit });
        Some(after)
    }

    /// Merges a request with Git, which leaves it open. Returns `None` if there is a conflict.
    pub(crate) fn merge_by_hand(&mut self, number: u64, method: MergeMethod) -> Option<Oid> {
        let files = self
            .git
            .merge(self.change_of(number), self.target_of(number))?;
        self.push_merge(number, method, files)
    }

    /// Returns whether the branch has a merge of a request, whatever the forge says.
    pub(crate) fn has_merge_of(&self, number: u64) -> bool {
        self.merges.iter().any(|it| it.number == number)
    }

    pub(crate) fn is_in_branch(&self, commit: Oid) -> bool {
        self.git.ancestors(self.main).contains(&commit)
    }

    fn push_merge(&mut self, number: u64, method: MergeMethod, files: Files) -> Option<Oid> {
        let head = self.head(number);
        let before = self.target_of(number);
        let after = match method {
            MergeMethod::Squash => self.git.commit(&[before], files),
            MergeMethod::Rebase => self.rebase(head)?,
            MergeMethod::FastForward => head,
            MergeMethod::Merge | MergeMethod::RebaseMerge => {
                self.git.commit(&[before, head], files)
            }
        };
        if self.request(number).target == BRANCH {
            self.main = after;
            self.merges.push(Merge {
                number,
                head,
                before,
                after,
                was_green: self.is_green(head),
            });
        } else if let Some(value) = self.branches.get_mut(&self.pulls[&number].request.target) {
            *value = after;
        }
        Some(after)
    }

    fn rebase(&mut self, head: Oid) -> Option<Oid> {
        let mut value = self.main;
        for id in self.git.between(self.main, head) {
            if let [parent] = self.git.commits[&id].parents[..] {
                let files = self.git.merge((parent, id), value)?;
                value = self.git.copy(id, value, files);
            }
        }
        Some(value)
    }

    /// Returns whether it has the commit of a proposal, with or without its link.
    pub(crate) fn has_commit_of(&self, proposal: EntryId) -> bool {
        self.ledger_refs
            .keys()
            .any(|it| it.contains(&proposal.to_string()))
    }

    pub(crate) fn minutes_between_pushes(&self) -> Vec<i64> {
        self.pushes
            .windows(2)
            .map(|it| (it[1] - it[0]) / 60_000)
            .collect()
    }

    /// GitHub advises at most six pushes a minute.
    #[track_caller]
    pub(crate) fn check_pace_of_pushes(&self) {
        let pushes = &self.pushes;
        assert!(
            pushes.windows(2).all(|it| it[1] - it[0] >= 10_000),
            "{pushes:?}"
        );
    }

    /// Lets the interruption happen if its call has come.
    pub(crate) fn pass_call(&mut self) {
        match self.interruption.take() {
            Some((0, interruption)) => interruption(self),
            Some((calls, interruption)) => self.interruption = Some((calls - 1, interruption)),
            None => {}
        }
    }
}
