//! Reads the [`Conversation`] of one request.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::id::Oid;
use git_quorum_forge::{Account, Answer, Error, Forge, Kind, Post, PostKind, Push, Result};
use git_quorum_repository::backoff::time_between;

use super::command::{Command, Place};
use super::conversation::{Conversation, OwnThread, PersonsReview};
use super::marker::{Marker, Purpose};
use super::settings::RequestSettings;
use super::verb::Verb;
use super::view::{LABEL, SeenRequest};

/// The bots that only update dependencies, so that nobody can make them propose her own change.
const UPDATERS: [&str; 2] = ["dependabot[bot]", "renovate[bot]"];

/// How often an incomplete record of pushes is read again soon. A forge writes it with a delay.
const RETRIES: u8 = 4;

/// How long the panel remembers who may write. A request does not change when a team does.
const ACCESS_LIFETIME: Duration = Duration::from_secs(3600);

/// What a panel remembers about a request from one reading to the next.
#[derive(Debug, Clone, Default)]
pub(super) struct ConversationReader {
    /// Milliseconds since 1970.
    pub read_at: i64,
    /// The id of the summary, by which it is found after somebody has removed its marker.
    pub summary: Option<u64>,
    /// Whether any machine has a summary.
    pub is_watched: bool,
    /// Whether an account may write, by its id and the time of its last post. So an account costs
    /// a call only when it has written something new, or after [`ACCESS_LIFETIME`].
    access: BTreeMap<(String, String), Answer>,
    /// When `access` was last emptied, in milliseconds since 1970.
    access_since: i64,
    /// The comments with a command that the forge has confirmed as unedited.
    unedited: Vec<Post>,
    /// They take many calls on Gitea, so a complete record is kept until the next push.
    pushes: Vec<Push>,
    /// The head for which they were read, and how many more readings may complete them.
    head: Option<Oid>,
    pub retries: u8,
}

/// Where a reading asks.
pub(super) struct Source<'a> {
    pub forge: &'a dyn Forge,
    pub settings: &'a RequestSettings,
    /// The id of the token's account.
    pub own_account: &'a str,
    /// The ids of the accounts of all machines.
    pub machines: &'a BTreeSet<String>,
}

impl ConversationReader {
    pub(crate) fn read(&mut self, source: &Source<'_>, seen: &SeenRequest) -> Result<Conversation> {
        let Source {
            forge, settings, ..
        } = source;
        let request = &seen.request;
        let posts = forge.posts(request.number)?;
        let mut conversation = self.sort(&posts, source);
        self.is_watched = conversation.any_summary().is_some();
        self.summary = conversation.summary.as_ref().map(|it| it.id);
        self.add_access(source, &posts, &mut conversation)?;
        if !conversation.threads.is_empty() {
            let states = match forge.threads(request.number) {
                Err(Error::BudgetSpent) => {
                    conversation.lacks_thread_states = true;
                    Vec::new()
                }
                states => states?.unwrap_or_default(),
            };
            for thread in &mut conversation.threads {
                thread.state = states
                    .iter()
                    .find(|it| it.first_post == thread.post.id)
                    .cloned();
            }
        }
        if !seen.is_open() {
            self.retries = 0;
            return Ok(conversation);
        }
        self.add_edits(*forge, request.number, &posts, &mut conversation)?;
        let has_maintainers = !settings.maintainers.is_empty();
        if has_maintainers || settings.merges(request) {
            self.read_pushes(*forge, seen)?;
            conversation.pushes = self.pushes.clone();
            conversation.awaits_pushes = self.retries > 0;
            if conversation.reviews.iter().any(|it| it.approves)
                && let Some(time) = forge.retargeted_at(request.number)?
            {
                conversation
                    .reviews
                    .retain(|it| !it.approves || it.at > time);
            }
        }
        conversation.is_opened_by_agent = has_maintainers && source.is_agent(&request.author)?;
        if seen.has_label()
            && let Some(labelling) = forge.labelling(request.number, LABEL)?
            && source.may_label(&labelling.account)?
        {
            conversation.labelling = Some(labelling);
        }
        Ok(conversation)
    }

    /// Has the next reading ask the forge again who may write.
    pub(crate) fn forget_access(&mut self) {
        self.access.clear();
        self.access_since = self.read_at;
    }

    fn read_pushes(&mut self, forge: &dyn Forge, seen: &SeenRequest) -> Result<()> {
        if self.head != Some(seen.head) {
            self.head = Some(seen.head);
            self.retries = RETRIES;
        }
        let ends_at_head =
            |pushes: &[Push]| pushes.last().is_some_and(|it| it.head == seen.request.head);
        if self.retries > 0 || !ends_at_head(&self.pushes) {
            self.retries = self.retries.saturating_sub(1);
            self.pushes = forge.pushes(&seen.request)?;
        }
        if ends_at_head(&self.pushes) && self.pushes.iter().all(|it| it.by.is_some()) {
            self.retries = 0;
        }
        Ok(())
    }

    /// Tells the panel's posts from those of people. A person can use the panel's account too.
    fn sort(&self, posts: &[Post], source: &Source<'_>) -> Conversation {
        let own_account = source.own_account;
        let mut conversation = Conversation {
            own_account: own_account.to_owned(),
            reviews: PersonsReview::standing(posts),
            ..Conversation::default()
        };
        for post in posts {
            let markers = Vec::from_iter(Marker::all_in(&post.body));
            let marker_of = |purpose| markers.iter().find(|it| it.purpose == purpose);
            let is_summary = post.kind == PostKind::Comment
                && (marker_of(Purpose::Summary).is_some() || self.summary == Some(post.id));
            if post.author.id != own_account
                && source.machines.contains(&post.author.id)
                && !markers.is_empty()
            {
                if is_summary {
                    conversation.peer_summaries.push(post.clone());
                }
                // Each machine finishes its own summary.
                conversation
                    .markers
                    .extend(markers.into_iter().filter(|it| it.purpose != Purpose::End));
                continue;
            }
            if is_summary {
                conversation.summary_links.insert(post.url.clone());
            }
            if post.author.id != own_account || (markers.is_empty() && !is_summary) {
                conversation.commands.extend(Command::all_in(post));
                continue;
            }
            if is_summary {
                conversation.summary.get_or_insert_with(|| post.clone());
            } else if post.kind == PostKind::AtLine
                && let Some(marker) = marker_of(Purpose::Thread)
            {
                conversation.threads.push(OwnThread {
                    finding: marker.key.clone(),
                    post: post.clone(),
                    state: None,
                });
            }
            conversation.markers.extend(markers);
        }
        conversation
    }

    /// Asks about each comment whose command can still have an effect.
    fn add_edits(
        &mut self,
        forge: &dyn Forge,
        number: u64,
        posts: &[Post],
        conversation: &mut Conversation,
    ) -> Result<()> {
        let comments = posts.iter().filter(|it| it.kind == PostKind::Comment);
        let by_id = BTreeMap::from_iter(comments.map(|it| (it.id, it)));
        let mut commands = std::mem::take(&mut conversation.commands);
        for command in commands
            .iter_mut()
            .filter(|it| it.place == Place::Comment && it.may_write == Answer::Yes)
        {
            let Some(&post) = by_id.get(&command.post) else {
                continue;
            };
            let is_in_doubt = match command.verb {
                None => false,
                // Whoever can edit a comment could dispute in her own name too.
                Some(Verb::Dispute) => post.may_be_edited && !conversation.has_answered(command),
                Some(_) => !conversation.has_refused(command) && !self.unedited.contains(post),
            };
            if is_in_doubt {
                command.is_edited = forge.is_edited(number, post)?;
                if !command.is_edited {
                    self.unedited.push(post.clone());
                }
            }
        }
        conversation.commands = commands;
        Ok(())
    }

    fn add_access(
        &mut self,
        source: &Source<'_>,
        posts: &[Post],
        conversation: &mut Conversation,
    ) -> Result<()> {
        if time_between(self.access_since, self.read_at) >= ACCESS_LIFETIME {
            self.forget_access();
        }
        let last_posts = BTreeMap::from_iter(posts.iter().map(|it| (&*it.author.id, &*it.at)));
        let commands = conversation
            .commands
            .iter_mut()
            .map(|it| (&it.author, &mut it.may_write));
        let reviews = conversation
            .reviews
            .iter_mut()
            .map(|it| (&it.author, &mut it.may_write));
        for (account, may_write) in commands.chain(reviews) {
            let last_post = last_posts.get(&*account.id).copied().unwrap_or_default();
            let key = (account.id.clone(), last_post.to_owned());
            *may_write = match self.access.get(&key) {
                Some(known) => *known,
                None => source.may_write(account)?,
            };
            self.access.insert(key, *may_write);
        }
        Ok(())
    }
}

impl Source<'_> {
    fn is_agent(&self, account: &Account) -> Result<bool> {
        if UPDATERS.contains(&account.login.as_str()) {
            return Ok(false);
        }
        Ok(account.id == self.own_account
            || self.machines.contains(&account.id)
            || self.forge.is_bot(account)?)
    }

    fn may_write(&self, account: &Account) -> Result<Answer> {
        if self.settings.lists_writer(account) {
            return Ok(Answer::Yes);
        }
        let is_owner = account
            .login
            .eq_ignore_ascii_case(&self.settings.forge.owner);
        Ok(match self.forge.may_write(account)? {
            Answer::Unknown if is_owner => Answer::Yes,
            answer => answer,
        })
    }

    /// Gitea may not tell who may write, but lets only writers add a label.
    fn may_label(&self, account: &Account) -> Result<bool> {
        Ok(match self.may_write(account)? {
            Answer::Yes => true,
            Answer::No => false,
            Answer::Unknown => self.settings.forge.kind == Kind::Gitea,
        })
    }
}
