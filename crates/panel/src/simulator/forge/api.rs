//! The API of the forge in memory. It also asserts what a panel must never ask of it.

use std::sync::{Mutex, MutexGuard};

use git_quorum_core::id::Oid;
use git_quorum_forge::{
    Account, Address, Answer, Changes, CheckState, Comment, Cursor, Error, Forge, Job, Labelling,
    MergeEvent, MergeMethod, MergeOutcome, NewRequest, NewReview, Post, PostKind, Push, Repository,
    Request, RequestState, Result, Review, ReviewState, Rules, Run, Status, Thread, UpdateOutcome,
};

use super::site::{Site, WRITER, account};
use crate::simulator::panel::millis;

/// How many requests one call lists.
const PAGE: usize = 100;

pub(crate) struct Api<'a> {
    site: Mutex<&'a mut Site>,
    /// The account of the panel's token.
    login: &'a str,
}

fn oid(text: &str) -> Oid {
    text.parse().unwrap()
}

impl<'a> Api<'a> {
    pub(crate) fn new(site: &'a mut Site, login: &'a str) -> Self {
        let site = Mutex::new(site);
        Self { site, login }
    }

    pub(crate) fn site(&self) -> MutexGuard<'_, &'a mut Site> {
        self.site.try_lock().unwrap()
    }

    fn call<T>(&self, respond: impl FnOnce(&mut Site) -> T) -> Result<T> {
        let mut site = self.site();
        site.pass_call();
        site.calls += 1;
        site.now += site.call_times.get(self.login).copied().map_or(0, millis);
        match &site.outage {
            Some(error) => Err(error.clone()),
            None if site.refuses_calls_of == Some(self.login) => Err(Error::Unauthorized),
            None => Ok(respond(&mut site)),
        }
    }

    fn read<T>(&self, number: u64, respond: impl FnOnce(&mut Site) -> T) -> Result<T> {
        let response = self.call(respond)?;
        match &self.site().unreadable {
            Some((unreadable, error)) if *unreadable == number => Err(error.clone()),
            _ => Ok(response),
        }
    }

    fn write<T>(&self, respond: impl FnOnce(&mut Site) -> T) -> Result<T> {
        if self.site().refuses_writes_of == Some(self.login) {
            let permission = "write".to_owned();
            return Err(Error::Forbidden { permission });
        }
        let response = self.call(respond)?;
        let mut site = self.site();
        let now = site.now;
        site.writes.push(now);
        site.lost_response.take().map_or(Ok(response), Err)
    }

    fn post(&self, respond: impl FnOnce(&mut Site)) -> Result<()> {
        if self.site().refuses_posts {
            let permission = "comments".to_owned();
            return Err(Error::Forbidden { permission });
        }
        self.write(respond)
    }

    fn list(&self, is_wanted: impl Fn(&Request) -> bool) -> Result<Vec<Request>> {
        self.call(|site| {
            let all = site.pulls.values().map(|it| &it.request);
            let mut requests = Vec::from_iter(all.filter(|it| is_wanted(it)).cloned());
            requests.sort_by(|a, b| b.updated.cmp(&a.updated));
            site.calls += (requests.len() / PAGE) as u64;
            requests
        })
    }
}

impl Forge for Api<'_> {
    fn address(&self) -> &Address {
        panic!("a poll needs no address");
    }

    fn calls(&self) -> u64 {
        self.site().calls
    }

    fn account(&self) -> Result<Account> {
        self.call(|_| account(self.login))
    }

    fn repository(&self) -> Result<Repository> {
        self.call(|site| Repository {
            merge_methods: [site.method].into_iter().chain(site.other_method).collect(),
            ..Repository::default()
        })
    }

    fn rules(&self, _: &str) -> Result<Rules> {
        self.call(|_| Rules::default())
    }

    fn settings_url(&self) -> String {
        String::new()
    }

    fn may_write(&self, who: &Account) -> Result<Answer> {
        self.call(|site| match site.hides_access_of {
            Some(login) if login == who.login => Answer::Unknown,
            _ => Answer::from(*who == account(WRITER)),
        })
    }

    fn present_login(&self, who: &Account) -> Result<Option<String>> {
        let changed = self.call(|site| site.new_logins.get(&who.id).cloned())?;
        Ok(changed.unwrap_or_else(|| Some(who.login.clone())))
    }

    fn open_requests(&self) -> Result<Vec<Request>> {
        self.list(|it| it.state == RequestState::Open)
    }

    fn request(&self, number: u64) -> Result<Request> {
        let found = self.read(number, |site| {
            site.pulls.get(&number).map(|it| it.request.clone())
        })?;
        found.ok_or(Error::NotFound)
    }

    fn changed_requests(&self, cursor: &Cursor) -> Result<Changes> {
        let requests = self.list(|it| Some(&it.updated) > cursor.since.as_ref())?;
        let since = Some(format!("{:09}", self.site().changes));
        let cursor = Cursor { since };
        Ok(Changes { requests, cursor })
    }

    fn readable_changes(&self, cursor: &Cursor, unread: &mut Vec<u64>) -> Result<Changes> {
        let mut changes = self.changed_requests(cursor)?;
        let site = self.site();
        // Gitea needs a further call for each merged request.
        if let Some((number, _)) = site.unreadable
            && site.is_merged(number)
            && let Some(index) = changes.requests.iter().position(|it| it.number == number)
        {
            unread.push(changes.requests.remove(index).number);
        }
        Ok(changes)
    }

    fn request_from(&self, branch: &str) -> Result<Option<Request>> {
        let requests = self.list(|it| it.branch == branch && !it.is_fork)?;
        Ok(requests.into_iter().min_by_key(|it| it.number))
    }

    fn merged_requests(&self, target: &str, limit: usize) -> Result<Vec<Request>> {
        let mut merged =
            self.list(|it| it.target == target && matches!(it.state, RequestState::Merged { .. }))?;
        merged.truncate(limit);
        Ok(merged)
    }

    fn statuses(&self, commit: &str) -> Result<Vec<Status>> {
        self.call(|site| Vec::from_iter(site.status(oid(commit)).cloned()))
    }

    fn status_history(&self, commit: &str) -> Result<Vec<(Account, Status)>> {
        let commit = oid(commit);
        self.call(|site| {
            let mut all = site
                .other_statuses
                .get(&commit)
                .cloned()
                .unwrap_or_default();
            all.extend(
                site.posters
                    .get(&commit)
                    .cloned()
                    .zip(site.status(commit).cloned()),
            );
            all
        })
    }

    fn post_status(&self, commit: &str, status: &Status) -> Result<()> {
        self.write(|site| {
            let posted = site.statuses.entry(oid(commit)).or_default();
            // Another panel may just have posted the same.
            let is_own =
                site.posters.insert(oid(commit), account(self.login)) == Some(account(self.login));
            assert!(
                !is_own || posted.last() != Some(status),
                "the forge shows it already"
            );
            posted.push(status.clone());
        })
    }

    fn runs(&self, head: &str) -> Result<Vec<Run>> {
        if self.site().unreadable_ci == Some(oid(head)) {
            return Err(Error::TooLarge);
        }
        if self.site().refuses_ci {
            let permission = "actions".to_owned();
            return Err(Error::Forbidden { permission });
        }
        self.call(|site| site.runs.get(&oid(head)).cloned().unwrap_or_default())
    }

    fn visible_runs(&self, head: &str) -> Result<Option<Vec<Run>>> {
        let runs = self.runs(head)?;
        Ok((!self.site().hides_runs).then_some(runs))
    }

    fn check_runs(&self, commit: &str) -> Result<Option<Vec<Status>>> {
        self.call(|site| {
            Some(
                site.outside_ci
                    .get(&oid(commit))
                    .cloned()
                    .unwrap_or_default(),
            )
        })
    }

    fn jobs(&self, run: &Run) -> Result<Vec<Job>> {
        let job = Job {
            name: "build".to_owned(),
            state: run.state,
            has_started: true,
            has_failed_step: run.state == CheckState::Failure,
            ..Job::default()
        };
        self.call(|_| vec![job])
    }

    fn job_log(&self, _: &Job, _: usize) -> Result<Option<String>> {
        let tail = "error: it broke\nPost job cleanup.\n".to_owned() + &"git config\n".repeat(500);
        self.call(|_| Some(tail))
    }

    fn reviews(&self, _: u64) -> Result<Vec<Review>> {
        panic!("a panel reads all posts together");
    }

    fn comments(&self, _: u64) -> Result<Vec<Comment>> {
        panic!("a panel reads all posts together");
    }

    fn posts(&self, number: u64) -> Result<Vec<Post>> {
        self.read(number, |site| {
            // GitHub has three lists of them.
            site.calls += 2;
            site.pulls[&number].page.posts.clone()
        })
    }

    fn post_review(&self, number: u64, review: &NewReview) -> Result<()> {
        self.post(|site| {
            site.pulls[&number]
                .page
                .assert_is_new(self.login, &review.body);
            site.review(number, self.login, ReviewState::Commented)
                .body
                .clone_from(&review.body);
            for comment in &review.comments {
                site.pulls[&number]
                    .page
                    .assert_is_new(self.login, &comment.body);
                site.comment(number, self.login, &comment.body).kind = PostKind::AtLine;
            }
        })
    }

    fn post_comment(&self, number: u64, body: &str) -> Result<()> {
        self.post(|site| {
            site.pulls[&number].page.assert_is_new(self.login, body);
            site.comment(number, self.login, body);
        })
    }

    fn edit_post(&self, post: &Post, body: &str) -> Result<()> {
        assert_eq!(post.author, account(self.login));
        self.post(|site| site.edit_post(post.id, body))
    }

    fn threads(&self, number: u64) -> Result<Option<Vec<Thread>>> {
        if !self.site().has_graphql_budget {
            return Err(Error::BudgetSpent);
        }
        self.call(|site| Some(site.pulls[&number].page.threads()))
    }

    fn resolve_thread(&self, id: &str, is_resolved: bool) -> Result<()> {
        self.post(|site| site.resolve(id.parse().unwrap(), is_resolved))
    }

    fn retargeted_at(&self, number: u64) -> Result<Option<String>> {
        self.call(|site| site.pulls[&number].retargeted_at.clone())
    }

    fn pushes(&self, request: &Request) -> Result<Vec<Push>> {
        self.call(|site| site.pulls[&request.number].pushes.clone())
    }

    fn labelling(&self, number: u64, _: &str) -> Result<Option<Labelling>> {
        self.call(|site| site.pulls[&number].labelling.clone())
    }

    fn remove_label(&self, number: u64, _: &str) -> Result<()> {
        self.write(|site| {
            let pull = site.edit(number);
            pull.request.labels.clear();
            pull.labelling = None;
        })
    }

    fn open_request(&self, new: &NewRequest) -> Result<Request> {
        self.write(|site| {
            let mut requests = site.pulls.values().map(|it| &it.request);
            let is_repeated = requests.any(|it| it.branch == new.branch);
            assert!(!is_repeated, "{} has had a request", new.branch);
            let number = site.open_with(site.branches[&new.branch]);
            let request = &mut site.edit(number).request;
            request.author = account(self.login);
            request.branch.clone_from(&new.branch);
            request.title.clone_from(&new.title);
            request.body.clone_from(&new.body);
            request.clone()
        })
    }

    fn close_request(&self, number: u64) -> Result<()> {
        self.write(|site| {
            if site.is_open(number) {
                site.set_state(number, RequestState::Closed);
            }
        })
    }

    fn update_branch(&self, number: u64, head: &str) -> Result<UpdateOutcome> {
        self.write(|site| {
            assert!(!site.request(number).is_fork, "#{number} is from a fork");
            if site.head(number) != oid(head) {
                UpdateOutcome::HeadMoved
            } else if site.is_open(number)
                && site.refuses_update_of != Some(number)
                && site.update(number)
            {
                site.credit_push(number, Some(self.login));
                UpdateOutcome::Accepted
            } else {
                let message = "no update".to_owned();
                UpdateOutcome::Refused { message }
            }
        })
    }

    fn merge(&self, number: u64, head: &str, _: MergeMethod) -> Result<MergeOutcome> {
        if let Some((unmergeable, error)) = &self.site().unmergeable
            && *unmergeable == number
        {
            return Err(error.clone());
        }
        self.write(|site| merge(site, number, oid(head)))
    }

    fn merge_event(&self, _: u64) -> Result<MergeEvent> {
        let mut event = MergeEvent::default();
        event.by = Some(self.call(|site| site.merger.clone())??);
        Ok(event)
    }

    fn delete_branch(&self, branch: &str) -> Result<()> {
        self.write(|site| {
            site.branches.remove(branch);
        })
    }
}

fn merge(site: &mut Site, number: u64, head: Oid) -> MergeOutcome {
    let request = site.request(number).clone();
    assert!(!request.is_fork && !request.is_draft, "{request:?}");
    let is_repeated = site.merged_by_panel.contains(&number);
    assert!(!is_repeated, "the panel merges #{number} a second time");
    if site.head(number) != head {
        return MergeOutcome::HeadMoved;
    }
    if let RequestState::Merged { commit } = request.state {
        return MergeOutcome::Merged { commit };
    }
    if let Some(rule) = site.unmet_rule {
        let message = rule.to_owned();
        return MergeOutcome::Refused { message };
    }
    if site.requires_update && site.change_of(number).0 != site.main {
        return MergeOutcome::Behind;
    }
    if site.is_open(number)
        && !site.has_merge_of(number)
        && let Some(after) = site.merge(number)
    {
        site.merged_by_panel.push(number);
        let commit = after.to_string();
        return MergeOutcome::Merged { commit };
    }
    let message = "no merge".to_owned();
    MergeOutcome::Refused { message }
}
