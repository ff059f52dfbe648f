//! Goes back through the moves of a ref until each wanted commit has its status.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Ancestry, RepoError};

use super::books::{Books, Mode, Span};
use super::cause::{Cause, Causes, CommitStatus, Way};
use super::dates::{announces, date_of};
use super::decided::causes_of;
use super::moves::{Between, MoveKind, Moves};
use super::row::Row;
use crate::arrivals::DecidedMove;

/// A merge or a gap, as the walk of a forge branch has found it.
pub struct ForgeMove {
    pub from: Option<Oid>,
    pub to: Oid,
    pub cause: Cause,
    /// The commits that it brought, and that its request never had.
    pub strays: BTreeSet<Oid>,
}

/// The commits of one ref.
#[derive(Debug, Clone)]
pub struct Account {
    pub name: RefName,
    pub value: Option<Oid>,
    /// The latest first.
    pub rows: Vec<Row>,
    /// If not, it leaves out the history that earlier accounts have.
    pub is_whole: bool,
    /// Says that the ref was created without a decision, at commits that inherit their status.
    pub creation: Option<Cause>,
}

impl Account {
    /// Returns whether anything needs attention that does not come from the account of `first`.
    fn has_concern_beyond(&self, first: &RefName) -> bool {
        let mut causes = self.rows.iter().map(|it| &it.cause).chain(&self.creation);
        causes.any(|it| it.status.needs_attention() && it.origin(&self.name) != first)
    }
}

pub struct Accountant<'a> {
    books: &'a Books<'a>,
    ancestry: Ancestry<'a>,
    /// The moves of each forge branch, the earliest first.
    pub forge: BTreeMap<RefName, Vec<ForgeMove>>,
    /// The refs whose values can be newer than this copy of the ledger.
    pub unsynced: BTreeSet<RefName>,
}

impl<'a> Accountant<'a> {
    pub fn new(books: &'a Books<'a>, ancestry: Ancestry<'a>) -> Self {
        Self {
            books,
            ancestry,
            forge: BTreeMap::new(),
            unsynced: BTreeSet::new(),
        }
    }

    /// Returns all accounts. Thousands of tags can share one history, so an account repeats it only
    /// if it `must_be_whole`.
    pub fn accounts(&mut self, must_be_whole: impl Fn(&RefName) -> bool) -> Vec<Account> {
        let mut heritage = Causes::new();
        let mut accounts = Vec::new();
        for name in self.books.names() {
            let is_whole = must_be_whole(&name);
            accounts.push(self.account(name, is_whole, None, &mut heritage));
        }
        accounts
    }

    /// The same, but without the ancestors of the starts, where those cannot need attention
    /// (`ledger-spec/accounts.md`, section 3).
    pub fn accounts_since_start(
        &mut self,
        must_be_whole: impl Fn(&RefName) -> bool,
    ) -> Vec<Account> {
        let names = self.books.names();
        let Some(first) = names.first() else {
            return Vec::new();
        };
        let mut heritage = Causes::new();
        let mut accounts = Vec::new();
        for name in &names {
            // A start that cannot be read saves nothing.
            let start = self.books.floor(name, first);
            let floor = start.and_then(|it| self.ancestry.peel(it).ok());
            let account = self.account(name.clone(), must_be_whole(name), floor, &mut heritage);
            let is_floor_sound = match account.rows.iter().find(|it| Some(it.commit) == floor) {
                Some(lowest) => lowest.cause.status == CommitStatus::BeforeLedger,
                // Later accounts rely on the floor of the first one.
                None => name != first || floor.is_none(),
            };
            // What looks like a bypass of a later ref may inherit from a commit that was left out.
            if !is_floor_sound || account.has_concern_beyond(first) {
                return self.accounts(must_be_whole);
            }
            accounts.push(account);
        }
        accounts
    }

    /// Returns the account of a ref down to `floor`, and adds to `heritage` what it passes on.
    fn account(
        &mut self,
        name: RefName,
        is_whole: bool,
        floor: Option<Oid>,
        heritage: &mut Causes,
    ) -> Account {
        let last_merge = self.forge.get(&name).and_then(|it| Some(it.last()?.to));
        let value = self.books.value(&name).or(last_merge);
        let history = if is_whole {
            self.history_down_to(value, floor)
        } else {
            let is_last = |it| Some(it) == floor || heritage.contains_key(&it);
            self.ancestry.history(value, is_last)
        };
        let mut own = self.own_causes(&name, value, history.iter().copied().collect());
        let mut account = Account {
            name,
            value,
            rows: Vec::new(),
            is_whole,
            creation: None,
        };
        for commit in history {
            let mut cause = own.remove(&commit).unwrap_or(Cause::UNKNOWN);
            match heritage.get(&commit) {
                Some(inherited) if cause.may_inherit => {
                    if cause.status == CommitStatus::Bypass {
                        account.creation = Some(cause);
                    }
                    cause = inherited.clone();
                }
                Some(_) => {}
                None => {
                    heritage.insert(commit, cause.passed_on_by(&account.name));
                }
            }
            account.rows.push(Row::new(commit, cause));
        }
        account
    }

    /// Returns the commits of a value, without the ancestors of `floor` if it contains that.
    fn history_down_to(&mut self, value: Option<Oid>, floor: Option<Oid>) -> Vec<Oid> {
        if let Some((value, floor)) = value.zip(floor)
            && matches!(self.ancestry.contains(value, floor), Ok(true))
            && let Ok((mut commits, _)) = self.ancestry.latest_new(value, Some(floor), usize::MAX)
        {
            commits.push(floor);
            return commits;
        }
        self.ancestry.history(value, |_| false)
    }

    /// Returns the causes of some commits that a ref contains.
    pub fn causes(&mut self, name: &RefName, wanted: BTreeSet<Oid>) -> Causes {
        let end = self.books.value(name);
        let later = self.after_the_end(name, end, &wanted);
        let mut causes = self.own_causes(name, end, &wanted - &later);
        let unprotected = Cause::new(CommitStatus::Unprotected, Way::Undecided, None);
        causes.extend(later.into_iter().map(|it| (it, unprotected.clone())));
        let mut heirs =
            BTreeSet::from_iter(causes.iter().filter(|it| it.1.may_inherit).map(|it| *it.0));
        if heirs.is_empty() {
            return causes;
        }
        for other in self.books.names().iter().take_while(|it| *it != name) {
            if let Some(value) = self.books.value(other)
                && let Ok(shared) = self.ancestry.take_new(&mut heirs, value, None)
            {
                for (commit, cause) in self.own_causes(other, Some(value), shared) {
                    causes.insert(commit, cause.passed_on_by(other));
                }
            }
        }
        causes
    }

    /// Returns the wanted commits that a ref has got since its protection ended.
    fn after_the_end(
        &mut self,
        name: &RefName,
        end: Option<Oid>,
        wanted: &BTreeSet<Oid>,
    ) -> BTreeSet<Oid> {
        match self.books.values.get(name) {
            // Where the history cannot be read, the commits stay unknown.
            Some(present) if !self.books.protects(name) => self
                .ancestry
                .new_among(wanted, *present, end)
                .unwrap_or_default(),
            _ => BTreeSet::new(),
        }
    }

    /// Returns the causes of some commits that a value contains, without what they inherit.
    pub fn own_causes(
        &mut self,
        name: &RefName,
        value: Option<Oid>,
        wanted: BTreeSet<Oid>,
    ) -> Causes {
        let mut causes = Causes::from_iter(wanted.iter().map(|it| (*it, Cause::UNKNOWN)));
        if let Some(value) = value {
            // Where the history cannot be read, the remaining commits stay unknown.
            let _ = self.trace(name, value, wanted, &mut causes);
        }
        causes
    }

    fn trace(
        &mut self,
        name: &RefName,
        value: Oid,
        mut wanted: BTreeSet<Oid>,
        causes: &mut Causes,
    ) -> Result<(), RepoError> {
        for step in self.forge.get(name).into_iter().flatten().rev() {
            let brought = self.ancestry.take_new(&mut wanted, step.to, step.from)?;
            for commit in brought {
                let cause = if step.strays.contains(&commit) {
                    Cause::beside_request(step.cause.decision)
                } else {
                    step.cause.clone()
                };
                causes.insert(commit, cause);
            }
        }
        let mut moves = Moves::to(value, self.books.decisions(name));
        while !wanted.is_empty()
            && let Some(mut step) = moves.next()
        {
            let mut is_known = true;
            while step.from.is_some_and(|it| self.ancestry.peel(it).is_err())
                && let Some(earlier) = moves.next()
            {
                is_known &= matches!(earlier.kind, MoveKind::Decided(_));
                step.from = earlier.from;
            }
            let brought = self.ancestry.take_new(&mut wanted, step.to, step.from)?;
            if is_known && !brought.is_empty() {
                causes.extend(match step.kind {
                    MoveKind::Decided(it) => causes_of(&mut self.ancestry, it, step.from, brought)?,
                    MoveKind::Undecided(between) => self.undecided(name, &between, brought),
                });
            }
        }
        Ok(())
    }

    /// Divides the commits of an undecided move among the spans in which it can have happened.
    fn undecided(
        &mut self,
        name: &RefName,
        between: &Between<'_>,
        mut commits: BTreeSet<Oid>,
    ) -> Causes {
        let all = self.books.spans(name);
        let index_of =
            |it: DecidedMove<'_>| all.iter().rposition(|span| span.root == it.proposal.root);
        let first = between.before.and_then(index_of).unwrap_or(0);
        let last = between
            .after
            .and_then(index_of)
            .or(all.iter().rposition(Span::is_protected));
        let mut spans = all
            .iter()
            .take(last.unwrap_or(0) + 1)
            .skip(first)
            .peekable();
        let decision = between.after.map(|it| it.proposal.id);
        let is_accepted = between
            .after
            .is_some_and(|it| self.books.has_predecessor(it));
        let may_be_decided = decision.is_none() && self.unsynced.contains(name);
        let is_new_ref = match between.before {
            Some(decided) => decided.change.to.is_none(),
            None => !all.get(1).is_some_and(Span::starts_at_commit),
        };

        let mut causes = Causes::new();
        let mut too_new = BTreeSet::new();
        while let Some(span) = spans.next() {
            let next = spans.peek().copied();
            let own = match next {
                Some(next) => self.take_span(name, span, next, &mut commits, &mut too_new),
                None => Ok(take(&mut commits)),
            };
            let Ok(own) = own else { break };
            let status = match span.mode {
                Mode::NotYetProtected => CommitStatus::BeforeLedger,
                Mode::Unprotected => CommitStatus::Unprotected,
                Mode::Direct if next.is_some() || !may_be_decided => CommitStatus::Bypass,
                Mode::Direct | Mode::Lost(_) | Mode::Forge(_) => CommitStatus::Unknown,
            };
            let may_inherit = match status {
                CommitStatus::BeforeLedger => {
                    next.is_some_and(|it| it.depth > 0 && it.mode == Mode::Direct)
                }
                CommitStatus::Bypass => is_new_ref,
                _ => false,
            };
            for commit in own {
                let way = match status {
                    CommitStatus::Bypass if is_accepted => Way::Accepted,
                    CommitStatus::Bypass if too_new.contains(&commit) => Way::ByDate,
                    CommitStatus::Unprotected if span.start.is_none() => Way::AfterUnknownEnd,
                    _ => Way::Undecided,
                };
                causes.insert(
                    commit,
                    Cause {
                        may_inherit,
                        ..Cause::new(status, way, decision)
                    },
                );
            }
        }
        let unknown = Cause {
            decision,
            ..Cause::UNKNOWN
        };
        causes.extend(commits.into_iter().map(|it| (it, unknown.clone())));
        causes
    }

    /// Takes the commits that came in before the `next` span. Adds to `too_new` those that only
    /// their dates keep out.
    fn take_span(
        &mut self,
        name: &RefName,
        span: &Span<'_>,
        next: &Span<'_>,
        commits: &mut BTreeSet<Oid>,
        too_new: &mut BTreeSet<Oid>,
    ) -> Result<BTreeSet<Oid>, RepoError> {
        let needs_dates = matches!(span.mode, Mode::NotYetProtected | Mode::Unprotected)
            && next.mode == Mode::Direct
            && !next.start.as_ref().is_some_and(|it| it.is_timely);
        let end = match (span.mode, next.mode) {
            (Mode::Forge(_), _) => None,
            (Mode::Lost(handover), _) => handover,
            (_, Mode::Forge(start)) => Some(start),
            _ => next.start.as_ref().and_then(|it| it.value),
        };
        let mut own = match end {
            Some(end) => self.ancestry.take_new(commits, end, None)?,
            None if needs_dates && next.start.is_none() => take(commits),
            None => BTreeSet::new(),
        };
        if span.mode == Mode::NotYetProtected && next.mode == Mode::Direct {
            for commit in self.books.refuted(&mut self.ancestry, name, next, &own) {
                own.remove(&commit);
                commits.insert(commit);
            }
        }
        if needs_dates && let Some(date) = date_of(next.tally, next.root) {
            let ledger = next.tally.dag().ledger();
            for commit in own.clone() {
                // A commit whose files cannot be read has no excuse.
                if self.ancestry.time(commit) > date
                    && !announces(self.books.objects, commit, ledger).unwrap_or(false)
                {
                    own.remove(&commit);
                    commits.insert(commit);
                    too_new.insert(commit);
                }
            }
        }
        Ok(own)
    }
}
