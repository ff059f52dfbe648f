//! Notes of the client as sentences.

use git_quorum_core::charter::Holders;
use git_quorum_repository::quote::{Untrusted, first_few, shell_word, without_credentials};
use git_quorum_repository::signer::state::Repair;
use git_quorum_repository::store::{KeptRemote, Resettled, Untracked};
use git_quorum_repository::wording::{and_more, counted, kind_name, with_commas};
use git_quorum_team::{
    CharterWarning, Note, describe_lane_event, describe_refused_proposal, replace_refused,
};

/// Adds the notes of a further answer, without those that would be printed twice.
pub(crate) fn add_new(known: &mut Vec<Note>, further: Vec<Note>) {
    for note in further {
        let sentence = describe(&note);
        if known.iter().all(|it| describe(it) != sentence) {
            known.push(note);
        }
    }
}

/// A note in one or two sentences.
pub(crate) fn describe(note: &Note) -> String {
    without_credentials(&sentences(note))
}

fn sentences(note: &Note) -> String {
    match note {
        Note::BadLane { name, reject } => format!("{name}: {reject}"),
        Note::HooksGone { why } => format!(
            "The hooks of git-quorum are no longer in place ({why}). Install them again: git quorum install"
        ),
        Note::ForOwner(next) => format!("In the owner's clone, {}", next.text),
        Note::NotMoved {
            branch,
            why,
            is_elsewhere,
        } => {
            let advice = if *is_elsewhere {
                "Another working tree has it, which only its owner may change."
            } else {
                "Remove the cause, and run `git quorum sync`."
            };
            format!("{branch} is behind what has landed. {advice} The cause: {why}")
        }
        Note::HeldByRemovedTree(branch) => format!(
            "{branch} is behind what has landed, because a worktree that was deleted still has it. \
             Run: git worktree prune && git quorum sync"
        ),
        Note::OpenAbove(changes) => {
            let named = changes.iter().map(|(id, title)| format!("{} {}", id.short(), Untrusted(title).quoted()));
            format!(
                "The rest of your stack is still open: {}. To hear if it needs you, run: git quorum next --wait",
                first_few(named, 3)
            )
        }
        Note::TagLeft { tag, kind, landed } => {
            let (tag, option) = (shell_word(tag), if kind.is_empty() { " --no-sign" } else { " --cleanup=whitespace" });
            format!(
                "The tag {tag} names a commit that has landed as another one. If you have pushed it, release \
                 a new version. Otherwise move it: git tag -f{kind}{option} {tag} {}",
                landed.short()
            )
        }
        Note::ForgeAhead(branch) => format!(
            "{branch} has commits that NOBODY HAS DECIDED, as of the last fetch. The panel proposes \
             their merge."
        ),
        Note::ReplaceRefs => {
            "This clone has replace refs, so `git log` and `git show` do not show what was checked. \
             List them: git replace -l"
                .to_owned()
        }
        Note::Grafts => {
            "This clone has grafts, so `git log` does not show the history that was checked. Remove \
             the file info/grafts in the git directory."
                .to_owned()
        }
        Note::SettingsSetAside { names } => format!(
            "`git -c` and GIT_CONFIG_* cannot change {} for git quorum. Your other git commands may respect it.",
            names.join(", ")
        ),
        Note::NoRemote => {
            "This repository has no remote, so nothing was synced. Add one: git remote add origin URL"
                .to_owned()
        }
        Note::NoRemoteForLanes => {
            "git fetch does not bring lanes, because no remote is chosen. Choose one: \
             git config quorum.remote NAME; git quorum install"
                .to_owned()
        }
        Note::KeyWithoutMember => {
            "A key was given, but no member, so nothing is signed. Name the member with --as NAME."
                .to_owned()
        }
        Note::Remote { remote, event } => describe_lane_event(event, remote),
        Note::Resettled(Resettled::Renamed { from, to }) => {
            format!("{from} is called {to} now. What it showed before counts for {to}.")
        }
        Note::Resettled(Resettled::Forgotten(remote)) => format!(
            "{} is no longer a remote{}, so what it showed was forgotten. Its entries stay here.",
            remote.name,
            at_address(remote)
        ),
        Note::FormerRemote { remote, ask } => {
            let sync = match ask {
                Some(name) => format!("git quorum sync --remote {}", shell_word(name)),
                None => "git quorum sync --local".to_owned(),
            };
            format!(
                "{} is no longer a remote{}, so what it showed does not count. Clear it away: {sync}",
                remote.name,
                at_address(remote)
            )
        }
        Note::AgreementBroken(subject) => format!(
            "AGREEMENT IS BROKEN: {subject} has two decisions for one slot. See who voted for both: \
             git quorum faults"
        ),
        Note::FirstVersionsMissing(count) => format!(
            "The commits that reviewers read are not all here. So the cherry-picks of {count} of the \
             decisions were NOT compared with them. If `git quorum sync` does not bring them, the \
             server lacks its kept/ refs: a sync by any member that has them restores them."
        ),
        Note::Bypassed(found) => format!(
            "{} Nothing lands there until the members decide about it.\n{}",
            found.sentence(),
            found.ways_out()
        ),
        Note::RuleWeakened {
            charter,
            rule,
            is_dropped,
            is_decided,
        } => {
            let state = if *is_decided { "decided" } else { "proposed" };
            let verb = if *is_dropped { "DROPS" } else { "WEAKENS" };
            let id = charter.short();
            format!(
                "The {state} charter {id} {verb} the rule {rule}, which you hold. See how: \
                 git quorum charter diff {id}"
            )
        }
        Note::OverrideTaken { charter, is_decided } => {
            let state = if *is_decided { "decided" } else { "proposed" };
            let id = charter.short();
            format!(
                "The {state} charter {id} TAKES override away from you. See how: \
                 git quorum charter diff {id}"
            )
        }
        Note::NoPolicy => {
            "Consider --history linear (one commit for each change), --objections (one rejection \
             stops a change), --lists and --override: git quorum charter set -h"
                .to_owned()
        }
        Note::ListsInLines(patterns) => format!(
            "Lists apply only within `lines`, so `lines` now has {} too.",
            quoted(patterns)
        ),
        Note::GameWithoutPolicy => {
            "The game counts approvals only. It leaves out objections and override, so this charter \
             can stop more or fewer bad changes."
                .to_owned()
        }
        Note::QuorumCanDrop { rule, by, domains_lacking } => format!(
            "The quorum can remove the requirement {rule} without its holders. {}",
            how_to_guard(by, *domains_lacking)
        ),
        Note::NotTracked(Untracked { name, why }) => {
            format!("{name} was not moved: {why}")
        }
        Note::Repaired(repair) => describe_repair(*repair),
        Note::TakenBackForGood { proposal, check } => {
            let what = match check {
                Some(name) => format!("report that {name} has passed on {}", proposal.short()),
                None => format!("approval of {}", proposal.short()),
            };
            format!(
                "You have retracted your {what} for the second time, and that is final. Only a new \
                 version of the change (its author runs `git quorum propose --replaces {}`) can get \
                 your support.",
                proposal.short()
            )
        }
        Note::TooLateToStop(proposal) => format!(
            "This comes too late to stop the decision: the votes for {} are cast already. To undo \
             the change, propose a commit that reverts it. If you are in doubt, ask the members: \
             git quorum ask NAME -m QUESTION",
            proposal.short()
        ),
        Note::Renewed { asked, onto, .. } => format!(
            "{} was renewed on top of {}; the change is the same.",
            asked.short(),
            onto.short()
        ),
        Note::Restored => {
            "Entries of this member that this clone lacked were restored from the sign state."
                .to_owned()
        }
        Note::VotesWait => {
            "Votes are due. This command did not cast them, because each vote must reach the home \
             remote first. Cast them: git quorum sync"
                .to_owned()
        }
        Note::Buried { repeated, dropped } => describe_buried(*repeated, *dropped),
        Note::NoSignState(member) => format!(
            "The key of {member} has signed entries, but its sign state is not on this machine. \
             That is safe as long as all machines with this key have the same home remote \
             (quorum.remote)."
        ),
        Note::ProposalRefused { remote, refused, is_withdrawn } => {
            let advice = if *is_withdrawn {
                replace_refused(refused.id)
            } else {
                format!("withdraw it: git quorum withdraw {}", refused.id.short())
            };
            let what = describe_refused_proposal(remote, refused, *is_withdrawn);
            match what.split_once('\n') {
                Some((first, quoted)) => format!("{first} To go on, {advice}\n{quoted}"),
                None => what,
            }
        }
        Note::OthersRefused { remote, reasons } => {
            let why: Vec<_> = reasons
                .iter()
                .map(|(name, why)| format!("{name}: {why}"))
                .collect();
            format!(
                "{remote} lacks entries of other members and refused them: {}",
                why.join("; ")
            )
        }
        Note::NotPassedOn { remote, why } => {
            format!("Entries of other members could not be passed on to {remote}: {why}")
        }
        Note::KeptRefStuck { remote, name, why } => format!(
            "{name} cannot move on {remote}: {why}. Votes and landings go on. If the ref holds a \
             wrong commit, the server's operator deletes it, and the next sync restores it."
        ),
        Note::UpgradeFollows(version) => format!(
            "Another upgrade follows. When this one is decided, run: git quorum charter upgrade \
             --format {version}"
        ),
        Note::PinnedOnFirstUse(ledger) => format!(
            "The ledger id was pinned on first use. Compare {ledger} with the id that its creator gives you."
        ),
        Note::PinnedByPrefix(ledger) => format!(
            "The ledger id was given in short form. Compare {ledger} with the id that its creator gives you."
        ),
        Note::Continues(ledger) => format!(
            "This ledger continues another one. To ask that one: git -c quorum.ledger={ledger} quorum …"
        ),
        Note::Charter(warning) => describe_warning(warning),
        Note::NothingProtectedYet => {
            "The genesis is not here yet, so nothing is protected until somebody pushes it."
                .to_owned()
        }
        Note::ProtectsMissingRef(name) => format!(
            "{name} is protected, but no such ref is here or on a remote. If the name is wrong, \
             docs/guides/leave.md says how to correct it."
        ),
        Note::NoLines(patterns) => {
            let mut words: Vec<_> = patterns.iter().map(|pattern| shell_word(pattern)).collect();
            if words.is_empty() {
                words.push("PATTERN".to_owned());
            }
            format!(
                "A change loses its approvals when another one changes the same file first. To \
                 keep them where lines merge: git quorum charter set --lines {}",
                words.join(" ")
            )
        }
        Note::FalseProposal(id) => format!(
            "Proposal {} does NOT match its commits, so its files are not listed. Do not judge it by \
             these commits: an approval would count for another change.",
            id.short()
        ),
        Note::ReasonNotRecorded => {
            "The reason was not recorded, because this ledger has no comments. To get them: \
             git quorum charter upgrade"
                .to_owned()
        }
        Note::MergedForFirstParent(commit) => format!(
            "Your commit {} is proposed inside a merge with the same files, so that \
             `git log --first-parent` keeps what has landed. You need do nothing.",
            commit.short()
        ),
        Note::Squashed { commit, landed } => {
            let commit = commit.short();
            match landed.map(|id| id.short()) {
                Some(id) => format!(
                    "History is linear, so one commit was made of {commit}. It has only what is \
                     new since {id}, which has landed. Your branch stays as it is."
                ),
                None => format!(
                    "History is linear, so one commit was made of {commit}. Your branch stays as \
                     it is."
                ),
            }
        }
        Note::DecidedBefore(id) => format!(
            "The proposal has the commits of {}. That change or its revision was decided before. \
             If somebody reverted it, it would come in again.",
            id.short()
        ),
        Note::BuiltOn(id) => format!(
            "The commit is built on {0}. When that is decided, your next sync \
             proposes it. Add --keep-commits to propose both now, or --replaces {0} if it is a \
             revision.",
            id.short()
        ),
        Note::StackedProposed { stacked, proposal } => format!(
            "The stacked change {} was proposed as {}.",
            stacked.short(),
            proposal.short()
        ),
        Note::ObjectionPassed { member, rejected } => format!(
            "The objection of {member} to {} has passed to this proposal. It stands until \
             {member} approves or abstains, or is overruled.",
            rejected.short()
        ),
        Note::OneUser => {
            "Every program that runs as your user can sign with those of these keys that have no \
             passphrase. To keep the members apart, let each make its own key: git quorum team new --help"
                .to_owned()
        }
        Note::NeedsGate => {
            "Nothing is protected before a hosted forge lets only a landing account push, or your \
             server has the gate. Its operator runs in the server's repository: git --git-dir=. quorum install --server"
                .to_owned()
        }
        Note::Install(text) | Note::ToDo(text) => text.clone(),
        Note::Import(remark) => remark.to_string(),
        Note::MoreInDraft(more) => format!("The draft ends with {}.", counted(*more, "more note")),
    }
}

/// Says how the holders of a requirement get a say in changes of the charter.
fn how_to_guard(by: &Holders, domains_lacking: usize) -> String {
    let command = "git quorum charter require NAME --charter";
    if domains_lacking > 0 {
        return format!(
            "No single holder may block a change of the charter. To guard the rule, give its \
             holders and {domains_lacking} more in other fault domains one role, then: \
             {command} --role ROLE"
        );
    }
    let option = match by {
        Holders::Kind(kind) => format!("--kind {}", kind_name(*kind)),
        Holders::Role(role) => format!("--role {role}"),
        Holders::Member(name) => format!("--member {name}"),
    };
    format!("To prevent that: {command} {option}")
}

fn quoted(patterns: &[String]) -> String {
    with_commas(patterns.iter().map(|pattern| format!("{pattern:?}")))
}

/// The former address of a remote, for a sentence. The name can still exist, with another address.
fn at_address(remote: &KeptRemote) -> String {
    let address = remote.address.as_ref();
    address.map_or(String::new(), |address| format!(" at {address}"))
}

fn describe_buried(repeated: usize, dropped: usize) -> String {
    let mut text = "Another machine of this member voted first, so the votes of this machine were \
                    dropped."
        .to_owned();
    if repeated > 0 {
        text.push_str(" Its reviews were signed again.");
    }
    if dropped > 0 {
        text.push_str(" Reviews that no longer count were dropped too.");
    }
    text
}

fn describe_repair(repair: Repair) -> String {
    match repair {
        Repair::Cut(bytes) => format!(
            "The sign state ended in a half-written record of {bytes} bytes, which was cut off. \
             Its signature never left this machine."
        ),
        Repair::Kept => {
            "The last record of the sign state lacked its line end. It was kept.".to_owned()
        }
    }
}

/// A warning about a charter, in a sentence.
pub(crate) fn describe_warning(warning: &CharterWarning) -> String {
    match warning {
        CharterWarning::ToleratesNone { n } => {
            let members = if *n == 1 { "member" } else { "members" };
            format!(
                "With {n} voting {members}, no lying member is tolerated. Four is the \
                 smallest number that tolerates one that lies."
            )
        }
        CharterWarning::QuorumNeedsFaulty { n, f, q } => format!(
            "A quorum of {q} needs {} of the {f} members that may be faulty. They can stop every \
             decision.",
            q + f - n
        ),
        CharterWarning::ConcentratedDomain {
            domain,
            votes,
            n,
            f,
        } => format!(
            "Fault domain {domain} holds {votes} of {n} votes, more than the {} that may fail \
             together. One failure there can break every guarantee.",
            f.max(&1)
        ),
        CharterWarning::ProgramsOverride { members } => format!(
            "The charter does not call {} a person. With override, one faulty program can replace \
             the approvals of a quorum.",
            with_commas(members)
        ),
        CharterWarning::ListsOutsideLines { patterns } => format!(
            "Lists apply only within `lines`, and not within `lines_except`. So these patterns may \
             have no effect: {}.",
            quoted(patterns)
        ),
        CharterWarning::Vetoes { members } => format!(
            "An objection by {} cannot be overruled, not even one to its own removal: too few voters \
             are outside the author's fault domain. Spread the domains, or name a member with --override.",
            with_commas(members)
        ),
        CharterWarning::ExceptionsWithoutLines => {
            "`lines_except` has no effect without `lines`. To merge all other paths: \
             git quorum charter set --lines '**'"
                .to_owned()
        }
        CharterWarning::Spellings { patterns, more } => {
            let more = and_more(*more);
            format!(
                "Some systems take names for the same that differ in case or Unicode form. These \
                 patterns cover one spelling only: {}{more}. Write * for each letter beyond a to z.",
                patterns.join(", ")
            )
        }
    }
}
