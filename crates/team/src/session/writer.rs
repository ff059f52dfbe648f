//! A member's tool: it appends what the member says, casts every vote that is due, and syncs
//! entries with a remote.
//!
//! This is the one implementation of a member's duties (`ledger-spec/duties.md`).
//! Commands, the public library and the simulator all run it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_audit::account::notices::Seen;
use git_quorum_core::charter::{Charter, Version};
use git_quorum_core::consensus::Timers;
use git_quorum_core::consensus::{
    Admission, Discount, Draft, DueVote, Slot, State, Tally, Timer, TimerEvent, Waiting, own_tips,
    parents_for,
};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, Prevote, Round, Statement, Withdraw, limits};
use git_quorum_repository::store::{
    HomeLane, Lacking, NewEntry, PushOutcome, RefUpdate, RefusedProposal, lane_end,
};
use git_quorum_repository::wording::{discount_detail, discount_reason};

use super::close_lane::{Closing, closing, not_closed};
use super::identity::{Identity, not_a_member};
use super::remote::{GitRemote, PUSH_TRIES, PushReply, Remote, lane_blocked, proposal_refused};
use super::test_queue::TestQueue;
use super::workspace::{MemberClone, Workspace};
use crate::Code;
use crate::clock::Clock;
use crate::context::{Context, WriteOptions};
use crate::error::{Error, Result};
use crate::hints;
use crate::masking::{MemberTexts, mask};
use crate::note::Note;
use crate::session::{Session, required_charter};

/// For how many round timeouts a renewal or batch that waits for checks holds its slot.
const HOLD_TIMEOUTS: usize = 10;

/// A member that signs: a workspace, a remote to sync with, and timers.
pub struct Writer<W: Workspace = MemberClone, R: Remote<W> = GitRemote> {
    workspace: W,
    remote: Option<R>,
    /// Whether votes may be cast: they reach the home remote in this run, or the repository is its
    /// own home.
    reaches_home: bool,
    /// Whether the key has signed votes that this run neither knows nor may publish.
    is_withheld: bool,
    /// Whether the member's lane stays where it is, until the entries that belong together are signed.
    is_lane_held: bool,
    clock: Arc<dyn Clock>,
    timers: Timers,
    waiting: Vec<Waiting>,
    appended: Vec<EntryId>,
    /// Whether one of those entries has more than the votes that were due.
    has_signed_statement: bool,
    /// The judgements of this run, with the entries that make them.
    judged: Vec<(EntryId, Statement)>,
    /// The proposals that this writer has withdrawn for their refused commits, since it last
    /// finished.
    given_up: Vec<RefusedProposal>,
    /// The forge proposals for which the member may vote.
    confirmed: BTreeSet<EntryId>,
    /// What the member's panel says about its tests.
    pub test_queue: TestQueue,
}

impl Writer {
    /// Opens the ledger of a session for a member: locks its sign state, fetches, and makes sure
    /// that everything that its key has signed is here.
    pub fn open(session: Session, context: &Context, options: &WriteOptions) -> Result<Writer> {
        let identity = Identity::resolve(&session.repo, options)?;
        let (mut workspace, timers) = MemberClone::open(session, context, &identity)?;
        let remote = workspace.session.exchange_remote(options)?;
        if remote.is_none() {
            // With a remote, the fetch does this.
            workspace.session.repo.remove_stale_locks();
        }
        let reaches_home = workspace.session.reaches_home(remote.as_deref())?;
        let remote = remote.map(GitRemote::new);
        let clock = context.clock.clone();
        let mut writer = Writer::new(workspace, (remote, reaches_home), clock, timers);
        writer.refresh()?;
        Ok(writer)
    }

    /// Returns the session, which holds the loaded ledger.
    pub fn session(&self) -> &Session {
        &self.workspace.session
    }

    /// Returns the remote and the session, for a push that has no entries.
    pub(super) fn remote_and_session(&mut self) -> (Option<&mut GitRemote>, &mut Session) {
        (self.remote.as_mut(), &mut self.workspace.session)
    }

    /// Releases the key, and returns the session.
    pub fn into_session(self) -> Session {
        self.workspace.session
    }

    /// Runs a slow step without the key's lock, and then catches up. Returns whether the writer had held
    /// the key, in which case the ledger may have changed.
    pub(crate) fn without_key(
        &mut self,
        step: impl FnOnce(&mut Self) -> Result<()>,
    ) -> Result<bool> {
        let Some(key) = self.workspace.release_key() else {
            return step(self).map(|()| false);
        };
        let result = step(self);
        let resumed = self.workspace.retake_key(key).and_then(|timers| {
            self.timers = timers;
            self.refresh()
        });
        result.and(resumed).map(|()| true)
    }

    /// Runs a step that appends several entries, and moves the member's lane past all of them at once.
    /// So no reader sees only the first ones. If the step fails, the lane does not move.
    pub(crate) fn append_together(
        &mut self,
        step: impl FnOnce(&mut Self) -> Result<()>,
    ) -> Result<()> {
        let had_unshown = self.workspace.has_unshown();
        let before = self.appended.len();
        self.is_lane_held = true;
        let result = step(self);
        self.is_lane_held = false;
        result?;
        let dag = self.workspace.tally().dag();
        let appended = self.appended.iter().skip(before);
        let has_votes = appended
            .filter_map(|id| dag.find(*id))
            .flat_map(|index| &dag.entry(index).statements)
            .any(|statement| statement.vote().is_some());
        // Votes go to the home remote first, and the lane here follows that push.
        if self.home() == HomeLane::Here || !(had_unshown || has_votes) {
            let (key, session) = self.workspace.held_key()?;
            key.show(&session.repo, &mut session.loaded)?;
        }
        Ok(())
    }

    /// Fetches again if the last push may have landed a decision, so that the output shows it.
    pub fn fetch_landings(&mut self) -> Result<()> {
        let remote = self.remote.as_ref();
        if remote.is_some_and(|remote| remote.may_have_landed(self.session())) {
            self.fetch()?;
        }
        Ok(())
    }

    /// Returns whether an error may only come from a landing that happened meanwhile.
    ///
    /// Without a remote, refs are read after the ledger. So a ref can be at a value whose decision
    /// this writer has not seen, which looks like a move that nobody decided.
    pub(crate) fn has_missed_landing(&self, error: &Error) -> Result<bool> {
        Ok(
            error.code == Code::ForcedMove
                && self.remote.is_none()
                && self.session().has_moved()?,
        )
    }

    /// Reads the ledger of this clone again.
    pub(crate) fn reread(&mut self) -> Result<()> {
        self.remote_and_session().1.reload()
    }

    /// The value of a ref on the remote. Without a remote, its value here.
    pub fn current(&self, name: &str) -> Result<Option<Oid>> {
        match &self.remote {
            Some(remote) => Ok(remote.value(name)),
            None => Ok(self.session().repo.read(name)?),
        }
    }

    /// The value that a new proposal can expect of a ref. Without network, the value that the
    /// remote showed last.
    pub fn expected(&self, name: &str) -> Result<Option<Oid>> {
        match &self.remote {
            Some(remote) => Ok(remote.value(name)),
            None => self.session().ref_value(name),
        }
    }
}

impl<W: Workspace, R: Remote<W>> Writer<W, R> {
    /// A writer over any workspace and remote. `None` as remote means no network.
    ///
    /// `reaches_home` says whether the remote is the member's home remote, or the workspace is its
    /// own home. Else the writer casts no votes.
    pub fn new(
        workspace: W,
        (remote, reaches_home): (Option<R>, bool),
        clock: Arc<dyn Clock>,
        timers: Timers,
    ) -> Self {
        Self {
            workspace,
            remote,
            reaches_home,
            is_withheld: false,
            is_lane_held: false,
            clock,
            timers,
            waiting: Vec::new(),
            appended: Vec::new(),
            has_signed_statement: false,
            judged: Vec::new(),
            given_up: Vec::new(),
            confirmed: BTreeSet::new(),
            test_queue: TestQueue::default(),
        }
    }

    /// Returns the workspace.
    pub fn workspace(&self) -> &W {
        &self.workspace
    }

    /// Returns the workspace, so that the caller can change it between two steps.
    pub fn workspace_mut(&mut self) -> &mut W {
        &mut self.workspace
    }

    /// Lets the member vote for these forge proposals. The caller has asked the forge about them.
    pub fn confirm(&mut self, proposals: BTreeSet<EntryId>) {
        self.confirmed = proposals;
    }

    /// Takes in what the member has written, and notes it if a credential had to be masked.
    ///
    /// An action does this first, and not at [`Self::append`], because it compares the texts with
    /// those that the member has signed before.
    pub(crate) fn masked<T: MemberTexts>(&mut self, mut written: T) -> T {
        if let Some(note) = mask(&mut written) {
            self.workspace.note(note);
        }
        written
    }

    /// Gives the workspace and the timers back.
    pub fn into_parts(self) -> (W, Timers) {
        (self.workspace, self.timers)
    }

    /// Returns the member that writes.
    pub fn member(&self) -> &git_quorum_core::charter::MemberName {
        self.workspace.member()
    }

    /// The remote that entries are synced with. `None` without network.
    pub fn remote(&self) -> Option<&R> {
        self.remote.as_ref()
    }

    /// What votes wait for, as of the last call that looked for due votes.
    pub(crate) fn waiting(&self) -> &[Waiting] {
        &self.waiting
    }

    /// Ids of the entries that this writer has appended, in order.
    pub(crate) fn appended(&self) -> &[EntryId] {
        &self.appended
    }

    /// The time that a new entry or commit gets, in seconds since 1970.
    pub fn entry_time(&self) -> u64 {
        self.clock.entry_time()
    }

    /// Returns the clock by which this writer waits.
    pub(crate) fn clock(&self) -> Arc<dyn Clock> {
        self.clock.clone()
    }

    /// Returns how long the member waits in the first round.
    pub(crate) fn round_timeout(&self) -> Result<Duration> {
        let (_, charter) = self.charter_in_force()?;
        Ok(self.timers.patience(charter, self.clock.now()).unit)
    }

    /// Returns the name of the remote. Returns `None` without network.
    pub fn remote_in_use(&self) -> Option<&str> {
        self.remote.as_ref().map(|remote| remote.name())
    }

    fn remote_name(&self) -> &str {
        self.remote_in_use().unwrap_or_default()
    }

    /// Fetches, and brings the member's lane up to everything that its key has signed.
    ///
    /// Votes that the home remote lacks are pushed at once. So nothing new is built on an entry
    /// that may have to be buried: dropped, because another machine of the member voted first.
    pub fn refresh(&mut self) -> Result<()> {
        let mut last = PushReply::default();
        for _ in 0..PUSH_TRIES {
            // Another machine may have voted meanwhile. Then these entries are not added again.
            self.workspace.drop_unshown()?;
            self.fetch()?;
            // A fetch may bring another charter into force, and so may an own vote that was
            // restored.
            self.stop_if_removed()?;
            self.catch_up()?;
            self.stop_if_removed()?;
            if !self.workspace.has_unshown() {
                return Ok(());
            }
            match self.push(&[])? {
                // The member must be able to withdraw the proposal that blocks its lane.
                PushOutcome::Refused { .. } if !self.refused_proposals().is_empty() => {
                    return Ok(());
                }
                PushOutcome::Behind { reasons, lines } => last = PushReply::new(reasons, lines),
                outcome => return PushReply::require_done(outcome, self.remote_name()),
            }
        }
        Err(last.busy(self.remote_name()))
    }

    /// The home of the member's lane, as this run reaches it.
    fn home(&self) -> HomeLane {
        match &self.remote {
            _ if !self.reaches_home => HomeLane::OutOfReach,
            None => HomeLane::Here,
            Some(remote) => {
                let tally = self.workspace.tally();
                HomeLane::Remote(lane_end(tally, self.member(), |name| remote.value(name)))
            }
        }
    }

    /// Fails if the charter in force does not list the member. Before that, pushes its lane if
    /// others still accept the lane.
    fn stop_if_removed(&mut self) -> Result<()> {
        let (_, charter) = self.charter_in_force()?;
        let member = self.workspace.member();
        if charter.member(member).is_some() {
            return Ok(());
        }
        let error = not_a_member(self.workspace.tally(), member, self.workspace.member_file());
        self.push_last_entries()?;
        Err(error)
    }

    /// Pushes what the member signed while it was a member, as far as others still accept it. The
    /// charter that removes it may rest on a vote of its own that nobody else has yet.
    fn push_last_entries(&mut self) -> Result<()> {
        self.workspace.catch_up(self.home())?;
        if !self.is_admitted() {
            return Ok(());
        }
        match self.push(&[])? {
            // Another holder of the key has moved the lane. A retry would hide the removal for ever.
            PushOutcome::Behind { .. } if self.is_lane_published() => Ok(()),
            outcome => PushReply::require_done(outcome, self.remote_name()),
        }
    }

    /// Whether the home remote has all known entries of the member.
    fn is_lane_published(&self) -> bool {
        let tally = self.workspace.tally();
        let HomeLane::Remote(Some(end)) = self.home() else {
            return false;
        };
        let tips = own_tips(tally, self.member());
        tips.iter().all(|tip| tally.dag().entry(*tip).oid == end)
    }

    /// Whether others still accept the whole lane of the member, which may have been removed.
    fn is_admitted(&self) -> bool {
        let tally = self.workspace.tally();
        let admission = Admission::of(tally);
        let tips = own_tips(tally, self.member());
        tips.iter().all(|tip| admission.admits(*tip))
    }

    /// Casts every vote that is due, as long as one is, and pushes everything with these updates.
    /// Fetches and tries again when something moved on the remote.
    ///
    /// # Errors
    /// Also if the remote refuses the commit of a proposal that this writer has made. The proposal
    /// is withdrawn then, and everything else is pushed.
    pub fn finish(&mut self, updates: &[RefUpdate]) -> Result<()> {
        self.vote_and_push(updates)
            .map_err(|error| error.kept_if(self.has_signed_statement))
    }

    fn vote_and_push(&mut self, updates: &[RefUpdate]) -> Result<()> {
        let mut last = PushReply::default();
        for _ in 0..PUSH_TRIES {
            self.cast_due_votes()?;
            match self.push(updates)? {
                PushOutcome::Done => {
                    self.pass_on();
                    let given_up = std::mem::take(&mut self.given_up);
                    return match given_up.iter().find(|new| self.appended.contains(&new.id)) {
                        Some(new) => Err(proposal_refused(self.remote_name(), new, true)),
                        None => Ok(()),
                    };
                }
                PushOutcome::Behind { reasons, lines } => {
                    last = PushReply::new(reasons, lines);
                    self.refresh()?;
                }
                outcome @ (PushOutcome::Refused { .. } | PushOutcome::Elsewhere(_)) => {
                    if outcome.is_member_removed() {
                        // The removal has overtaken this push. Its own error says how to go on.
                        self.refresh()?;
                    }
                    if let [first, others @ ..] = self.refused_proposals() {
                        return Err(lane_blocked(self.remote_name(), first, others));
                    }
                    return PushReply::require_done(outcome, self.remote_name());
                }
            }
        }
        Err(last.busy(self.remote_name()))
    }

    /// Fetches from the remote, if there is one.
    pub fn fetch(&mut self) -> Result<()> {
        match &mut self.remote {
            Some(remote) => remote.fetch(&mut self.workspace),
            None => Ok(()),
        }
    }

    /// Brings the member's lane up to everything that its key has signed on this machine.
    fn catch_up(&mut self) -> Result<()> {
        let lacking = self.workspace.catch_up(self.home())?;
        if lacking == Lacking::Restored {
            self.workspace.note(Note::Restored);
        }
        self.is_withheld = lacking == Lacking::Withheld;
        let remote = self.remote.as_ref();
        self.workspace
            .repair_refs(&|name| remote.is_some_and(|remote| remote.value(name).is_some()))?;
        let Lacking::Buried(judgements) = lacking else {
            return Ok(());
        };
        let dag = self.workspace.tally().dag();
        self.appended.retain(|entry| dag.find(*entry).is_some());
        // A judgement of this run is the member's last word, whatever another machine said
        // meanwhile. An older one is not: `judgements` leaves it out if there is a newer one.
        let judged = std::mem::take(&mut self.judged);
        let (kept, buried): (Vec<_>, Vec<_>) = judged
            .into_iter()
            .partition(|(entry, _)| dag.find(*entry).is_some());
        self.judged = kept;
        let new: Vec<_> = buried.into_iter().map(|(_, judgement)| judgement).collect();
        let mut again = judgements;
        again.retain(|judgement| !new.contains(judgement));
        again.extend(new);
        // The clone still has these, and adds them to the next entry.
        again.retain(|judgement| !Seen::is_in(judgement));
        if again.is_empty() {
            return Ok(());
        }
        self.repeat(again)
    }

    /// Makes judgements of buried entries again, in one entry, so that a crash loses none of them.
    fn repeat(&mut self, judgements: Vec<Statement>) -> Result<()> {
        let tally = self.workspace.tally();
        let parents = parents_for(tally, self.member());
        let mut draft = Draft::new(tally, self.member(), tally.charter_in_force(), &parents);
        let count = judgements.len();
        // The charter may have changed since. A judgement that would not count now is dropped.
        let mut repeated = Vec::new();
        for judgement in judgements {
            let mut next = draft.clone();
            if next.add(judgement.clone()).is_ok() {
                draft = next;
                repeated.push(judgement);
            }
        }
        let note = Note::Buried {
            repeated: repeated.len(),
            dropped: count - repeated.len(),
        };
        self.workspace.note(note);
        if !repeated.is_empty() {
            self.append(repeated, None)?;
        }
        Ok(())
    }

    /// Appends entries as long as one is due.
    pub(crate) fn cast_due_votes(&mut self) -> Result<()> {
        while self.append(Vec::new(), None)?.is_some() {}
        Ok(())
    }

    /// Pushes the member's lane, with these updates of protected refs. Withdraws proposals whose
    /// commits the home remote refuses, and pushes again.
    pub fn push(&mut self, updates: &[RefUpdate]) -> Result<PushOutcome> {
        if self.reaches_home {
            // An author who waits looks for a log as soon as she has its report.
            let home = self.remote.as_ref().map(|it| it.name());
            self.workspace.send_logs(home);
        }
        let Some(remote) = &mut self.remote else {
            return Ok(PushOutcome::Done);
        };
        let outcome = remote.push(&mut self.workspace, updates)?;
        let mut has_withdrawn = false;
        for refused in self.refused_proposals().to_vec() {
            let is_withdrawn = self.give_up(&refused)?;
            has_withdrawn |= is_withdrawn;
            let remote = self.remote_name().to_owned();
            self.workspace.note(Note::ProposalRefused {
                remote,
                refused,
                is_withdrawn,
            });
        }
        match outcome {
            _ if !has_withdrawn => Ok(outcome),
            PushOutcome::Done => self.push(&[]),
            _ => self.push(updates),
        }
    }

    /// Withdraws a proposal whose commit is refused, if that is due. Returns whether it was.
    fn give_up(&mut self, refused: &RefusedProposal) -> Result<bool> {
        let withdrawal = Statement::Withdraw(Withdraw {
            proposal: refused.id,
        });
        // An append can push, so `given_up` also ends the recursion.
        let is_due = self.reaches_home
            && refused.is_due_for_withdrawal(self.workspace.tally())
            && self.given_up.iter().all(|known| known.id != refused.id)
            && self.check_counts(withdrawal.clone()).is_ok();
        if is_due {
            self.given_up.push(refused.clone());
            self.append(vec![withdrawal], None)?;
        }
        Ok(is_due)
    }

    fn refused_proposals(&self) -> &[RefusedProposal] {
        self.remote.as_ref().map_or(&[], Remote::refused_proposals)
    }

    /// Pushes entries of other members that the remote lacks.
    pub fn pass_on(&mut self) {
        if let Some(remote) = &mut self.remote {
            remote.pass_on(&mut self.workspace);
        }
    }

    /// Appends one entry with these statements and the votes that they make due. Without
    /// statements, only what is due. Returns `None` if there is nothing to append.
    ///
    /// `keep` is the commit of a proposal among the statements, which gets a ref of its own.
    pub fn append(
        &mut self,
        statements: Vec<Statement>,
        keep: Option<Oid>,
    ) -> Result<Option<EntryId>> {
        if self.is_withheld {
            return if statements.is_empty() {
                Ok(None)
            } else {
                Err(votes_withheld())
            };
        }
        let needs_id = statements.iter().any(Statement::has_entry_id);
        if needs_id && self.workspace.has_unshown() {
            // A proposal or question has the id of its entry. So the entry must not build on votes
            // that may have to be buried.
            self.finish(&[])?;
        }
        if !self.close_old_lanes()? {
            return if statements.is_empty() {
                Ok(None)
            } else {
                Err(not_closed())
            };
        }
        let tally = self.workspace.tally();
        let charter = tally.charter_in_force();
        let parents = parents_for(tally, self.member());
        let mut draft = Draft::new(tally, self.member(), charter, &parents);
        let has_statement = !statements.is_empty();
        for statement in statements {
            draft.add(statement).map_err(|why| would_not_count(&why))?;
        }
        if has_statement {
            // Before the votes and notices are added, which would only distract her.
            self.workspace.unlock(draft.statements())?;
        }
        // A proposal has no id before its entry is signed, so votes on it go into the next entry.
        let must_relay = if needs_id {
            false
        } else {
            self.add_due_votes(&mut draft, charter)?
        };
        let joins_a_fork = own_tips(self.workspace.tally(), self.member()).len() > 1;
        let mut statements = draft.statements().to_vec();
        if !needs_id {
            let remote = self.remote.as_ref().map(|it| it.name());
            let notices = self.workspace.collect_notices(&statements, remote);
            let room = limits::STATEMENTS.saturating_sub(statements.len());
            statements.extend(notices.into_iter().take(room));
        }
        if statements.is_empty() && !joins_a_fork && !must_relay {
            return Ok(None);
        }
        let has_votes = statements
            .iter()
            .any(|statement| statement.vote().is_some());
        let judgements: Vec<_> = statements
            .iter()
            .filter(|statement| statement.vote().is_none() && !statement.has_entry_id())
            .cloned()
            .collect();
        let may_be_shown =
            self.home() == HomeLane::Here || !(has_votes || self.workspace.has_unshown());
        let id = self.workspace.append(NewEntry {
            charter,
            parents: &parents,
            is_shown: may_be_shown && !self.is_lane_held,
            statements,
            time: self.clock.entry_time(),
            keep,
        })?;
        self.appended.push(id);
        self.has_signed_statement |= has_statement;
        let judged = judgements.into_iter().map(|judgement| (id, judgement));
        self.judged.extend(judged);
        Ok(Some(id))
    }

    /// Appends an entry with a statement that no rule counts, and that tools read all the same.
    pub fn append_uncounted(&mut self, statement: Statement) -> Result<()> {
        if self.is_withheld {
            return Err(votes_withheld());
        }
        if !self.close_old_lanes()? {
            return Err(not_closed());
        }
        let tally = self.workspace.tally();
        let parents = parents_for(tally, self.member());
        self.append_without_votes(tally.charter_in_force(), &parents, vec![statement])
    }

    fn append_without_votes(
        &mut self,
        charter: EntryId,
        parents: &[EntryIndex],
        statements: Vec<Statement>,
    ) -> Result<()> {
        let id = self.workspace.append(NewEntry {
            charter,
            parents,
            is_shown: !self.workspace.has_unshown(),
            statements,
            time: self.clock.entry_time(),
            keep: None,
        })?;
        self.appended.push(id);
        Ok(())
    }

    /// Closes the lanes of earlier versions on the home remote, in order. Returns whether the
    /// member may sign under the charter in force.
    fn close_old_lanes(&mut self) -> Result<bool> {
        for version in Version::KNOWN {
            if !self.close_lane(*version)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Closes the lane of one version, if an upgrade asks for it. Returns `false` if it must wait.
    fn close_lane(&mut self, version: Version) -> Result<bool> {
        let mut last = PushReply::default();
        for _ in 0..PUSH_TRIES {
            match closing(self.workspace.tally(), self.member(), version, self.home()) {
                Closing::Done => return Ok(true),
                Closing::Push => {}
                Closing::Sign { .. } if !self.reaches_home => {
                    self.workspace.note(Note::VotesWait);
                    return Ok(false);
                }
                Closing::Sign { charter, parents } => {
                    self.append_without_votes(charter, &parents, Vec::new())?;
                }
            }
            match self.push(&[])? {
                PushOutcome::Behind { reasons, lines } => {
                    last = PushReply::new(reasons, lines);
                    self.refresh()?;
                }
                outcome => {
                    PushReply::require_done(outcome, self.remote_name())?;
                    return Ok(true);
                }
            }
        }
        Err(last.busy(self.remote_name()))
    }

    /// Fails if a statement by the member would not count now. Signs nothing.
    pub fn check_counts(&self, statement: Statement) -> Result<()> {
        let tally = self.workspace.tally();
        let parents = parents_for(tally, self.member());
        let mut draft = Draft::new(tally, self.member(), tally.charter_in_force(), &parents);
        draft.add(statement).map_err(|why| would_not_count(&why))
    }

    /// Returns the unreviewed proposals in open slots that are not known to match their objects, and
    /// those of them for which prevotes of others are no substitute. A proposal that is dated too
    /// late is in both sets.
    ///
    /// Merges take time. So a proposal that can get no vote in `tally` is in both sets, unexamined.
    fn doubted(&self, tally: &Tally) -> (BTreeSet<EntryId>, BTreeSet<EntryId>) {
        let (mut unsound, mut mismatched) = (BTreeSet::new(), BTreeSet::new());
        for id in self.workspace.tally().unreviewed() {
            if tally.state(id) != Some(State::Approved) || self.workspace.is_mismatched(id) {
                mismatched.insert(id);
                unsound.insert(id);
            } else if !self.workspace.is_sound(id) {
                unsound.insert(id);
            }
        }
        for slot in tally.next_ref_slots() {
            for id in tally.rivals(&slot).map(|it| it.id) {
                if tally.is_accepted(id) && self.workspace.has_late_date(id) {
                    mismatched.insert(id);
                    unsound.insert(id);
                }
            }
        }
        (unsound, mismatched)
    }

    /// Whether the member would vote for one of the proposals in a slot.
    pub fn is_under_vote(&self, slot: &Slot) -> bool {
        let tally = self.workspace.tally();
        let (unsound, mismatched) = self.doubted(tally);
        let accepted = tally.under_vote(slot, self.member(), &unsound);
        accepted
            .iter()
            .any(|id| !tally.is_refuted(*id, &mismatched))
    }

    /// Returns whether the member leaves a slot to a renewal or batch that only waits for checks. Starts
    /// the timer that ends the wait. Each further renewal or batch gets a timer of its own.
    pub fn yield_to_checks(&mut self, slot: &Slot) -> Result<bool> {
        if self.test_queue.busy.contains(slot) {
            return Ok(true);
        }
        let tally = self.workspace.tally();
        let (_, charter) = self.charter_in_force()?;
        let mut holders = self.carried_into(slot);
        holders.retain(|id| tally.awaits_checks(*id) && !self.test_queue.deferred.contains(id));
        if holders.is_empty() || !charter.version().checks_batches {
            return Ok(false);
        }
        // The voters may know that the tests still run. If they do not, they end the hold.
        if !charter.votes(self.member()) && !tally.renewers(slot).is_empty() {
            return Ok(true);
        }
        let left = self.wait_in_queue(slot, TimerEvent::Queued, HOLD_TIMEOUTS)?;
        Ok(!left.is_zero())
    }

    /// Whether it is the member's turn to make a batch in a slot. Each member before it gets one
    /// round timeout.
    pub fn is_turn_for_batch(&mut self, slot: &Slot) -> Result<bool> {
        match self.workspace.tally().turn_for_batch(slot, self.member()) {
            Some(before) => Ok(self
                .wait_in_queue(slot, TimerEvent::Vacant, before)?
                .is_zero()),
            None => Ok(false),
        }
    }

    /// The renewals and batches of a slot that have all approvals and match their objects.
    fn carried_into(&self, slot: &Slot) -> Vec<EntryId> {
        let mut carried = self.workspace.tally().carried_into(slot);
        carried.retain(|id| self.workspace.is_sound(*id) && !self.workspace.has_late_date(*id));
        carried
    }

    fn charter_in_force(&self) -> Result<(EntryId, &Charter)> {
        required_charter(self.workspace.tally())
    }

    /// Starts a timer of the queue if it is not running. Returns how long it takes until the timer
    /// has run for `timeouts` round timeouts.
    pub(crate) fn wait_in_queue(
        &mut self,
        slot: &Slot,
        event: TimerEvent,
        timeouts: usize,
    ) -> Result<Duration> {
        let now = self.clock.now();
        let carried = u32::try_from(self.carried_into(slot).len()).unwrap_or(u32::MAX);
        let timer = Timer {
            charter: self.charter_in_force()?.0,
            slot: slot.clone(),
            round: Round::new(carried),
            event,
        };
        self.timers.start(std::slice::from_ref(&timer), now);
        let patience = self.timers.patience(self.charter_in_force()?.1, now);
        let waited = patience.elapsed.get(&timer).copied().unwrap_or_default();
        self.workspace.save_timers(&self.timers)?;
        let timeouts = u32::try_from(timeouts).unwrap_or(u32::MAX);
        Ok(patience
            .unit
            .saturating_mul(timeouts)
            .saturating_sub(waited))
    }

    /// Adds every vote that is due to the draft, one after the other. Returns whether the entry is
    /// due even without a vote, because it relays entries that others lack (rule 5e).
    fn add_due_votes(&mut self, draft: &mut Draft, charter: EntryId) -> Result<bool> {
        let now = self.clock.now();
        self.timers.not_after(now);
        let (unsound, mismatched) = self.doubted(draft.tally());
        draft.distrust(unsound);
        draft.refute(mismatched);
        draft.confirm(self.confirmed.clone());
        let must_relay = loop {
            let Some(node) = draft.tally().dag().charter(charter) else {
                return Err(Error::internal("The charter in force is not known."));
            };
            let due = draft.due(&self.timers.patience(&node.charter, now));
            if !due.start.is_empty() {
                self.timers.start(&due.start, now);
                continue;
            }
            if due.vote.is_some() && !self.reaches_home {
                self.workspace.note(Note::VotesWait);
            }
            // What has no room in this entry goes into the next one.
            let has_room = draft.statements().len() < limits::STATEMENTS;
            let vote = match due.vote {
                Some(vote) if has_room && self.reaches_home => vote,
                _ => {
                    self.waiting = due.waiting;
                    break due.relay;
                }
            };
            let statement = match vote {
                DueVote::Prevote(proposal, round) => {
                    Statement::Prevote(Prevote { proposal, round })
                }
                DueVote::Precommit(proposal, round) => {
                    self.workspace.precommit(draft, charter, proposal, round)?
                }
            };
            draft.add(statement).map_err(|why| {
                let message = format!(
                    "A vote that is due would not count ({}). Nothing was signed.",
                    why.reason()
                );
                Error::internal(message)
            })?;
        };
        self.timers.keep_open(draft.tally(), charter);
        self.workspace.save_timers(&self.timers)?;
        Ok(must_relay)
    }
}

/// Returns the error for a key that has signed votes that this run does not know.
fn votes_withheld() -> Error {
    let message = "The key has signed votes that this clone does not know. Only a command that \
                   reaches the home remote can find out what became of them, so nothing was signed.";
    Error::new(Code::SignStateAhead, message).hint(hints::sync())
}

fn would_not_count(why: &Discount) -> Error {
    if let Discount::NoAnswerCited(name) = why {
        let message = format!(
            "Requirement {name} asks that this change cites a decided answer, and it cites none. \
             Propose it with --because QUESTION."
        );
        return Error::new(Code::WouldNotCount, message).hint(hints::list_questions());
    }
    let mut detail = discount_detail(why);
    if !detail.is_empty() {
        detail = format!(" ({detail})");
    }
    let message = format!(
        "This would not count: {}{detail}.",
        discount_reason(why.reason())
    );
    Error::new(Code::WouldNotCount, message)
}
