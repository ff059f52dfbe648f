//! The hint for each next step that the client names.

use std::path::Path;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{shell_path, shell_word};
use git_quorum_repository::repo::Workplace;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::changes::attention::Need;
use git_quorum_team::session::project::{CREATE_IN_A_CLONE, WAYS_TO_BEGIN};
use git_quorum_team::{NextStep, Repeat, Replacement};

use super::forge::forge;
use crate::cli::shell::opened_repo;

const PROPOSE_AND_WAIT: &str = "git quorum propose --wait";

/// A next step in words and as a command.
pub fn step(next: &NextStep) -> Hint {
    tracing::debug!(kind = %kind(next), "next step");
    match next {
        NextStep::Sync => Hint::command("git quorum sync"),
        NextStep::SyncWithAnother => Hint::both(
            "fetch from a remote that has the entry: git quorum sync --remote NAME\nif the server \
             lost it, another member that has it runs `git quorum sync` first",
            "git quorum sync --remote NAME",
        ),
        NextStep::SyncAndFetch => Hint::command("git quorum sync; git fetch"),
        NextStep::FetchFrom(remote) => Hint::after(
            "to get the entries of that copy",
            format!("git quorum faults --remote {}", shell_word(remote)),
        ),
        NextStep::ProposeAndWait => Hint::command(PROPOSE_AND_WAIT),
        NextStep::FixAndPropose => Hint::after("fix it, commit, and run", PROPOSE_AND_WAIT),
        NextStep::CatchUp { onto, after } => {
            let (command, end) = match after {
                Some(after) => (
                    format!("git rebase --onto {onto} {after}"),
                    "finish the rebase",
                ),
                // Without `--no-ff`, the setting `merge.ff = only` would refuse the merge.
                None => (format!("git merge --no-ff {onto}"), "commit"),
            };
            let then = format!("resolve any conflicts, {end}, and run: {PROPOSE_AND_WAIT}");
            Hint::both(format!("{command}; {then}"), command)
        }
        NextStep::StartService => Hint::both(
            "`git quorum start` starts it; then run the same command again",
            "git quorum start",
        ),
        NextStep::Dismiss => Hint::command("git quorum next --dismiss"),
        NextStep::StopService => Hint::after(
            "end it, and then run the same command again",
            "git quorum stop",
        ),
        NextStep::OwnerStarts => Hint::after("the owner runs on her terminal", "git quorum start"),
        NextStep::TakeLedgerBack => Hint::after(
            "if that was not you, take it back on your terminal",
            "git quorum start --again",
        ),
        NextStep::AskOwner(id) => Hint::words(format!(
            "ask the owner to judge it; `git quorum next` has her commands. To read it: git quorum show {}",
            id.short()
        )),
        NextStep::Fetch => Hint::command("git fetch"),
        NextStep::Unshallow => Hint::command("git fetch --unshallow"),
        NextStep::CloneAgain => Hint::words("clone it again, without --filter"),
        // Git 2.39 clones an empty repository in the default format, hence the variable.
        NextStep::CloneInFormat(format) => Hint::after(
            "a ledger has one object format; to work with this remote",
            format!("GIT_DEFAULT_HASH={} git clone URL", format.name()),
        ),
        NextStep::Fsck => Hint::both(
            "git fsck shows what else is missing; clone again, or fetch it from where it still is",
            "git fsck",
        ),
        NextStep::FetchAndVerify => Hint::both(
            "the decision may have come since: fetch, run `git quorum sync`, and verify again",
            "git fetch; git quorum sync; git quorum verify",
        ),
        NextStep::Status(id) => Hint::command(format!("git quorum status {}", id.short())),
        NextStep::Overview => Hint::command("git quorum status"),
        NextStep::Show(id) => Hint::command(format!("git quorum show {}", id.short())),
        NextStep::Why(id) => Hint::command(format!("git quorum why {}", id.short())),
        // Agents run the command that they are shown. So this is no approval.
        NextStep::Review(id) => Hint::command(format!("git quorum show {}", id.short())),
        // Whole ids: Git would take a short one for a tag of that name, which anyone can push.
        NextStep::ReadChange { from, to } => Hint::command(format!("git diff {from} {to}")),
        NextStep::Approve(id) => Hint::after(
            "if you agree with it",
            format!("git quorum approve {} -m TEXT", id.short()),
        ),
        NextStep::ApproveCharter { proposal, seen } => Hint::after(
            "if you agree with all of it",
            format!(
                "git quorum approve {} --seen {}",
                proposal.short(),
                seen.short()
            ),
        ),
        NextStep::Check { proposal, name } => Hint::command(format!(
            "git quorum check {} --name {name} -- COMMAND",
            proposal.short()
        )),
        NextStep::RunCheck { proposal, name } => Hint::command(format!(
            "git quorum check {} --name {name}",
            proposal.short()
        )),
        NextStep::Answer(id) => {
            Hint::command(format!("git quorum answer {} ANSWER -m WHY", id.short()))
        }
        NextStep::ReadPatch(id) => Hint::command(format!("git quorum diff {}", id.short())),
        NextStep::ReadWholePatch { proposal, since } => {
            let mut command = format!("git quorum diff {} --full", proposal.short());
            if let Some(since) = since {
                command += &format!(" --since {}", since.short());
            }
            Hint::after("read all of it", command)
        }
        NextStep::CheckOutUnmerged(id) => Hint::after(
            "its author resolves that; to see it unmerged",
            format!("git quorum checkout {}", id.short()),
        ),
        NextStep::WhyOnRef { asked, name } => Hint::after(
            "for another protected branch",
            format!(
                "git quorum why {} --ref {}",
                shell_word(asked),
                shell_word(name)
            ),
        ),
        NextStep::MakeAuditorKey => {
            Hint::after("make a key for the auditor", "git quorum keygen auditor")
        }
        NextStep::SetSpotChecks => Hint::after("set both", "git quorum spot-checks 10"),
        NextStep::Configure { key, value } => {
            Hint::command(format!("git config {key} {}", shell_word(value)))
        }
        NextStep::ProposeUpgrade => Hint::command("git quorum charter upgrade"),
        NextStep::ShowQuestion(id) => Hint::command(format!("git quorum questions {}", id.short())),
        NextStep::ReviewSince { proposal, since } => Hint::command(format!(
            "git quorum show {} --since {}",
            proposal.short(),
            since.short()
        )),
        NextStep::AwaitTasks(None) => Hint::command("git quorum next --wait"),
        NextStep::AwaitTasks(Some(seen)) => {
            Hint::command(format!("git quorum next --wait --since {seen}"))
        }
        NextStep::ListQuestions => Hint::command("git quorum questions"),
        NextStep::Ratify { decided, found } => match (decided, found) {
            (Some(decided), Some(found)) => Hint::both(
                format!("look at it: git diff {decided} {found}; to accept it, add --ratify"),
                format!("git diff {decided} {found}"),
            ),
            _ => Hint::words("to accept it, add --ratify"),
        },
        NextStep::ResolveBypass(found) => Hint::both(
            crate::cli::texts::bypass::ways_out(found),
            "git quorum verify",
        ),
        NextStep::OthersReview(id) => Hint::both(
            format!(
                "other members look at it and judge it: git quorum show {}",
                id.short()
            ),
            wait_for(id),
        ),
        NextStep::OthersCheck(id) => Hint::after("to wait for its checks", wait_for(id)),
        NextStep::AuthorRevises { proposal, author } => Hint::after(
            &format!("{author} has to revise it; to wait for that"),
            wait_for(proposal),
        ),
        NextStep::RejectFalse { proposal, field } => Hint::command(format!(
            "git quorum review {} --reject -m '{field} is false'",
            proposal.short()
        )),
        NextStep::OthersSync(id) => Hint::both(
            "the members that are missing run: git quorum sync",
            wait_for(id),
        ),
        NextStep::Land(Some(id)) => Hint::command(format!("git quorum land {}", id.short())),
        NextStep::Land(None) => Hint::command("git quorum land"),
        NextStep::ProposeAgain(name) => {
            let merge = if name.starts_with("refs/heads/") {
                " --merge"
            } else {
                ""
            };
            Hint::after(
                "check the change out, and propose it again from the value that the ref has now",
                format!(
                    "git quorum propose --onto {}{merge} -m TITLE",
                    shell_word(name)
                ),
            )
        }
        NextStep::Repeat(repeat) => {
            let command = repeat_command(*repeat);
            let withdraw = withdraw_command(repeat.proposal);
            let advice = repeat_advice(*repeat);
            Hint::both(format!("{advice}; or give it up: {withdraw}"), command)
                .warning_of(loss_of(repeat.with))
        }
        NextStep::Withdraw(id) => Hint::command(withdraw_command(*id)),
        NextStep::NameRef(name) => Hint::words(format!("name one: --onto {}", shell_word(name))),
        NextStep::MergeOrRebase => Hint::words("--merge builds the merge; or rebase"),
        NextStep::ResolveConflict => Hint::words("merge or rebase by hand, then propose again"),
        NextStep::MergeByHand { commit, onto } => merge_by_hand(*commit, *onto, ""),
        NextStep::MergeByHandFor { commit, onto, name } => {
            let option = format!(" --onto {}", shell_word(name.as_str()));
            merge_by_hand(*commit, *onto, &option)
        }
        NextStep::Rebase {
            commit,
            after,
            onto,
            replaces,
        } => {
            let rebase = Workplace::of(opened_repo(), *commit).rebase(*onto, *after);
            let Some(old) = replaces else {
                let then = "resolve any conflicts, then: git quorum propose";
                return Hint::both(format!("{rebase}; {then}"), rebase);
            };
            // Lists of tasks show the command alone, and the rebase alone would not end the task.
            let then = format!("git quorum propose --replaces {}", old.short());
            Hint::both(
                format!("{rebase}; resolve any conflicts, then: {then}"),
                format!("{rebase} && {then}"),
            )
        }
        NextStep::SwitchBack { to, detach } => {
            let option = if *detach { "--detach " } else { "" };
            let command = format!("git switch {option}{}", shell_word(to));
            Hint::after("to go back", command)
        }
        NextStep::FastForward(Some(to)) => {
            // Git would take a short id for a tag of that name.
            Hint::command(format!("git merge --ff-only {to}"))
        }
        NextStep::FastForward(None) => Hint::words("check out another branch first"),
        // Somebody removed the working tree without telling Git, which keeps its branch for it.
        NextStep::FastForwardIn(worktree, _) if matches!(worktree.try_exists(), Ok(false)) => {
            Hint::command("git worktree prune")
        }
        NextStep::FastForwardIn(worktree, to) => {
            let worktree = shell_path(worktree);
            Hint::command(match to {
                Some(to) => format!("git -C {worktree} merge --ff-only {to}"),
                None => format!("git -C {worktree} switch --detach"),
            })
        }
        NextStep::RemoveStrayFile(file) => Hint::after(
            "another program put a file among the refs, and Git stops there; remove it",
            format!("rm {}", shell_path(file)),
        ),
        // Git takes only whole ids here. It refuses a value that is no descendant.
        NextStep::MoveBranch { branch, to } if branch.as_str().starts_with("refs/tags/") => {
            Hint::both(
                "your local tag is not the approved one; replace it",
                format!("git fetch . +{to}:{}", shell_word(branch.as_str())),
            )
        }
        NextStep::MoveBranch { branch, to } => {
            Hint::command(format!("git fetch . {to}:{}", shell_word(branch.as_str())))
        }
        NextStep::ProposeOwnWork(branch) => {
            let branch = shell_word(branch.as_str());
            Hint::both(
                "this clone's branch holds commits that are not decided yet; propose them",
                format!("git quorum propose {branch} --onto {branch} -m TITLE"),
            )
        }
        NextStep::ShowCharter => Hint::command("git quorum charter show"),
        NextStep::ProposeCharter { file } => Hint::command(format!(
            "git quorum charter propose --file {} -m TITLE",
            shell_path(file)
        )),
        NextStep::FoundWith { file } => Hint::command(format!(
            "git quorum init --charter {} --as NAME --key FILE",
            shell_path(file)
        )),
        NextStep::Verify => Hint::command("git quorum verify"),
        NextStep::VerifyGenesis(ledger) => Hint::after(
            "ask its creator for the id, then",
            format!("git quorum verify --genesis {ledger}"),
        ),
        NextStep::FindWhoMovedIt => Hint::words("find out who moved the ref past the gate"),
        NextStep::ProposeDecidedValue { name, to } => Hint::destructive(
            "find out who moved the ref past the gate; to give it the decided value again",
            "DROPS the other commits",
            format!(
                "git quorum propose {} --onto {} --rewrite -m TITLE",
                to.short(),
                shell_word(name.as_str())
            ),
        ),
        NextStep::Convicted(members) => Hint::both(
            format!("convicted by their own votes: {}", with_commas(members)),
            "git quorum faults",
        ),
        NextStep::JoinGenesis(Some(ledger)) => {
            Hint::command(format!("git quorum join --genesis {ledger}"))
        }
        NextStep::JoinGenesis(None) => Hint::command("git quorum join --genesis ID"),
        NextStep::Join => Hint::both(
            "if you have no key file at hand, use `git quorum join --as NAME --request`, or \
             `--request --new-key` if you are a member",
            "git quorum join --as NAME --key FILE",
        ),
        NextStep::JoinAs(member) => Hint::both(
            format!(
                "git quorum join --as {member} --key FILE, or --agent\nif the key is lost, ask for a \
                 new one: git quorum join --as {member} --request --new-key"
            ),
            format!("git quorum join --as {member} --key FILE"),
        ),
        NextStep::FindKey(member) => Hint::both(
            format!(
                "if the file is elsewhere: git quorum join --as {member} --key FILE\nif the key is \
                 lost, ask for a new one: git quorum join --as {member} --request --new-key"
            ),
            format!("git quorum join --as {member} --key FILE"),
        ),
        NextStep::Prime(folder) => {
            Hint::command(format!("git -C {} quorum prime", shell_path(folder)))
        }
        NextStep::FinishRemoval { member, proposal } => Hint::both(
            format!(
                "the members judge and vote in their directories: git quorum next --wait\nafter the \
                 decision: git quorum team remove {member}"
            ),
            format!("{}; git quorum team remove {member}", wait_for(proposal)),
        ),
        NextStep::SaveWork(folder) => Hint::after(
            "commit, move or delete them, and run it again; to see them",
            format!("git -C {} status --ignored", shell_path(folder)),
        ),
        // `join` needs no key, and says how to begin if the remote has no ledger either.
        NextStep::JoinOrInit => Hint::both(
            "if the project is not protected yet, use `git quorum team new NAME...` or `git quorum start`\n\
             otherwise fetch its ledger, which git clone leaves out; to take part, add --as NAME --request",
            "git quorum join",
        ),
        NextStep::TellMembers(ledger) => Hint::both(
            format!(
                "give the ledger id to the other members; each runs\n  git quorum join --as NAME --key FILE --genesis {ledger}"
            ),
            format!("git quorum join --as NAME --key FILE --genesis {ledger}"),
        ),
        NextStep::Succeed { ledger, accept } => {
            let command = format!("git quorum switch-ledger {}", ledger.short());
            if *accept {
                Hint::both(
                    format!("only if the other members agree: {command} --accept"),
                    format!("{command} --accept"),
                )
            } else {
                Hint::command(command)
            }
        }
        NextStep::AskFounder => Hint::words(
            "ask the ledger's creator for its id, whether this is the right remote, and which version of git-quorum the team needs",
        ),
        NextStep::Unpin => Hint::both(
            "git config --unset quorum.ledger, if that is really meant",
            "git config --unset quorum.ledger",
        ),
        NextStep::GiveUpOwnLedger { genesis } => {
            let commands = format!(
                "git update-ref -d {genesis}; git config --unset quorum.ledger; git quorum join"
            );
            Hint::destructive(
                "to join that one",
                "DELETES the ledger of this clone",
                commands,
            )
        }
        NextStep::DeleteOnRemote { remote, name } => Hint::destructive(
            "to remove it",
            "DELETES the commits that only that ref has",
            format!(
                "git push {} --delete {}",
                shell_word(remote),
                shell_word(name)
            ),
        ),
        NextStep::Found => Hint::both(
            format!(
                "{WAYS_TO_BEGIN}\n\
                 if somebody else creates the team: git quorum join --as NAME --request\n\
                 if another remote has the ledger: git quorum join --remote NAME"
            ),
            "git quorum team new NAME...",
        ),
        NextStep::Observe => observe("git config --unset quorum.member".to_owned()),
        // Without a value here, the member of the main working tree would count.
        NextStep::ObserveHere(file) => observe(format!(
            "git config --file {} quorum.member ''",
            shell_path(file)
        )),
        NextStep::NameRemote => Hint::words("git remote add, or git config quorum.remote NAME"),
        NextStep::PushWhereFetched(remote) => {
            let key = shell_word(&format!("remote.{remote}.pushurl"));
            // Git applies no `pushInsteadOf` to this setting.
            let url = format!("\"$(git remote get-url {})\"", shell_word(remote));
            Hint::after(
                "if the second is a copy of the first, run `git quorum sync` later; else push where \
                 you fetch",
                format!("git config --replace-all {key} {url}"),
            )
        }
        NextStep::ChooseRemote(name) => {
            let command = format!("git config quorum.remote {}", shell_word(name));
            Hint::both(
                format!("choose a default: {command}; or for this command: --remote NAME"),
                command,
            )
        }
        NextStep::RestoreRemote { address } => {
            let address = address.as_deref().map_or("URL".to_owned(), shell_word);
            let command = format!("git remote add origin {address}");
            Hint::both(
                format!("{command}; or work in this repository alone: --local"),
                command,
            )
        }
        NextStep::AddMember => Hint::words("add it with --member"),
        NextStep::ChooseLedger => Hint::words(format!(
            "{CREATE_IN_A_CLONE}\n\
             if a ledger exists elsewhere, name it: git quorum install --server --genesis ID"
        )),
        NextStep::InstallServer => Hint::words(
            "in a repository that people push to: git --git-dir=. quorum install --server; otherwise run it in a working tree",
        ),
        NextStep::ConfirmUninstallServer => Hint::words(
            "to remove the gate of a server: git quorum uninstall --server --yes; the hooks of a clone are removed in its working tree",
        ),
        NextStep::KeepOneHook { hook, original } => {
            let (hook, original) = (shell_path(hook), shell_path(original));
            Hint::words(format!(
                "remove the one that is not needed, and run it again: rm {original} or mv {original} {hook}"
            ))
        }
        NextStep::MoveHook { from, to } => Hint::after(
            "move it where it belongs, and run it again",
            format!("mv {} {}", shell_path(from), shell_path(to)),
        ),
        NextStep::ListRemotes => {
            Hint::both("git remote -v lists those that exist", "git remote -v")
        }
        NextStep::MoreDigits => Hint::words("give more digits"),
        NextStep::SetPatience => Hint::both(
            "git config quorum.patience 10     (seconds, or 500ms)",
            "git config quorum.patience 10",
        ),
        NextStep::SpreadDomains => {
            Hint::words("spread the votes over domains, or pass --allow-concentrated-domains")
        }
        NextStep::UseExistingKey => Hint::words(
            "`--key FILE` uses the key that exists; `ssh-keygen -y -f FILE > FILE.pub` makes a public key that is missing",
        ),
        NextStep::ListFaults => Hint::command("git quorum faults"),
        NextStep::Prove(id) => Hint::after(
            "to make a proof for others",
            format!("git quorum faults --prove {} -o FILE", id.short()),
        ),
        NextStep::CheckProof {
            file,
            ledger: Some(ledger),
        } => Hint::command(format!(
            "git quorum check-proof {} --ledger {ledger}",
            shell_path(file)
        )),
        NextStep::CheckProof { file, ledger: None } => Hint::both(
            "get the id from a member or a clone, then: git quorum check-proof FILE --ledger ID",
            format!("git quorum check-proof {} --ledger ID", shell_path(file)),
        ),
        NextStep::AllowMoreMemory { file } => more_memory(file, ""),
        NextStep::AllowMoreMemoryFor { file, ledger } => {
            more_memory(file, &format!(" --ledger {ledger}"))
        }
        NextStep::CheckCertificate { file } => Hint::after(
            "ask somebody you trust for the digest that `git quorum certificate ID --output FILE` \
             prints, and run",
            format!(
                "git quorum check-certificate {} --charter DIGEST",
                shell_path(file)
            ),
        ),
        NextStep::CompareWith(file) => Hint::after(
            "at any later time, in any clone",
            format!("git quorum compare {}", shell_path(file)),
        ),
        NextStep::CheckEvidence { folder, ledger } => {
            let script = shell_path(&folder.join("verify.sh"));
            Hint::command(format!("sh {script} {ledger}"))
        }
        NextStep::AskForProof => Hint::words(
            "ask for the file again, as `git quorum faults --prove ID -o FILE` writes it",
        ),
        NextStep::DistrustFile => Hint::words("do not trust any claim about this file"),
        NextStep::DistrustLedger => {
            Hint::words("it says nothing about members of your ledger, whatever their names are")
        }
        NextStep::Forge(step) => forge(step),
        NextStep::AskOperator => {
            Hint::words("ask whoever runs the remote; this clone keeps what it saw before")
        }
        NextStep::Rule {
            proposal,
            owner,
            ruling,
        } => Hint::command(ruling.command(*proposal, owner)),
        NextStep::Pause {
            reviewer,
            owner,
            resumes,
        } => {
            let option = if *resumes { " --resume" } else { "" };
            Hint::command(format!("git quorum pause {reviewer} --as {owner}{option}"))
        }
        NextStep::LogIn(reviewer) => Hint::command(format!("git quorum start --login {reviewer}")),
        NextStep::Do(text) => match next.words_and_command() {
            Some((words, command)) => with_words(words, command),
            None => Hint::words(text),
        },
    }
}

/// The first line of the words leads to the command, and further lines follow it.
fn with_words(words: &str, command: &str) -> Hint {
    match words.split_once('\n') {
        Some((first, rest)) => Hint::both(format!("{first}: {command}\n{rest}"), command),
        None if words.is_empty() => Hint::command(command),
        None => Hint::after(words, command),
    }
}

/// Returns what settles a need of the owner, and then her other choices.
pub fn choices(need: &Need) -> Vec<Hint> {
    let steps = need.steps.iter().map(step);
    need.hint.iter().cloned().chain(steps).collect()
}

/// Returns the name of the variant. Its fields can hold addresses, which stay out of the log.
fn kind(next: &NextStep) -> String {
    let text = format!("{next:?}");
    text.chars().take_while(char::is_ascii_alphabetic).collect()
}

fn more_memory(file: &Path, option: &str) -> Hint {
    Hint::after(
        "few ledgers have forks like that; to check it all the same",
        format!(
            "git quorum check-proof {}{option} --memory BYTES",
            shell_path(file)
        ),
    )
}

/// What a removed member can do. The command makes it an observer.
fn observe(command: String) -> Hint {
    let words = "a new charter can add you under another name, with another key; to follow the \
                 ledger without signing";
    Hint::after(words, command)
}

/// The same as [`repeat_command`], with what the author does before or after.
pub fn repeat_advice(repeat: Repeat) -> String {
    let command = repeat_command(repeat);
    let advice = match repeat.with {
        // Without a new commit, the command proposes whatever is checked out.
        Replacement::Revised | Replacement::RevisedRewrite => {
            format!("commit the revision, then: {command}")
        }
        Replacement::MergedByHand { commit, onto } => format!(
            "{}; resolve the conflicts and commit, then: git quorum propose --replaces {}",
            merge_command(commit, onto),
            repeat.proposal.short()
        ),
        _ => command,
    };
    match loss_of(repeat.with) {
        Some(loss) => format!("this {loss}; {advice}"),
        None => advice,
    }
}

/// Returns what is lost if a repeated proposal is decided. More may have landed since the first.
fn loss_of(replacement: Replacement) -> Option<&'static str> {
    match replacement {
        Replacement::Rewrite(_) | Replacement::RevisedRewrite => {
            Some("DROPS the landed commits that yours lacks")
        }
        Replacement::Delete => Some("DELETES the ref, with all that has landed on it"),
        Replacement::Merged(_) | Replacement::MergedByHand { .. } | Replacement::Revised => None,
    }
}

/// What an author does after a conflict. `option` is empty, or names the ref for `propose`.
fn merge_by_hand(commit: Oid, onto: Oid, option: &str) -> Hint {
    let command = merge_command(commit, onto);
    let then = "resolve the conflicts, commit, then: git quorum propose";
    Hint::both(format!("{command}\n{then}{option}"), command)
}

/// Merges a commit with the value that a ref will have, in the working tree.
fn merge_command(commit: Oid, onto: Oid) -> String {
    let switch = Workplace::of(opened_repo(), commit).switch();
    format!("{switch} && git merge --no-ff {onto}")
}

/// The command that proposes something in place of a rejected, stale or superseded proposal.
pub fn repeat_command(repeat: Repeat) -> String {
    let id = repeat.proposal.short();
    match repeat.with {
        Replacement::Merged(to) => {
            let to = to.short();
            format!("git quorum propose {to} --merge --replaces {id}")
        }
        Replacement::MergedByHand { commit, onto } => merge_command(commit, onto),
        Replacement::Rewrite(to) => {
            let to = to.short();
            format!("git quorum propose {to} --rewrite --replaces {id}")
        }
        Replacement::Delete => format!("git quorum propose --delete --replaces {id}"),
        Replacement::Revised => format!("git quorum propose --replaces {id}"),
        Replacement::RevisedRewrite => format!("git quorum propose --replaces {id} --rewrite"),
    }
}

/// The command that gives up an own proposal.
pub fn withdraw_command(proposal: EntryId) -> String {
    format!("git quorum withdraw {}", proposal.short())
}

fn wait_for(proposal: &EntryId) -> String {
    format!("git quorum wait {}", proposal.short())
}
