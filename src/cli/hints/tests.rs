//! Tests that the program accepts the commands in hints.

use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::store::BoundField;
use git_quorum_team::{Code, ForgeAction, ForgeStep, NextStep, Repeat, Replacement};

use super::{step, usual};
use crate::cli::command_lines;

/// Every kind of next step, each once. A new kind does not compile until it is in the chain.
fn steps() -> Vec<NextStep> {
    use NextStep as N;
    let id = EntryId::new([7; 32]);
    let oid = Oid::new([8; 20]);
    let path = || std::path::PathBuf::from("/a b/it's");
    let after = |step: &N| match step {
        N::Sync => Some(N::SyncWithAnother),
        N::SyncWithAnother => Some(N::SyncAndFetch),
        N::SyncAndFetch => Some(N::FetchFrom("/a b".to_owned())),
        N::FetchFrom(_) => Some(N::ProposeAndWait),
        N::ProposeAndWait => Some(N::FixAndPropose),
        N::FixAndPropose => Some(N::CatchUp {
            onto: oid,
            after: None,
        }),
        N::CatchUp { .. } => Some(N::StartService),
        N::StartService => Some(N::Fetch),
        N::Fetch => Some(N::Unshallow),
        N::Unshallow => Some(N::CloneAgain),
        N::CloneAgain => Some(N::Fsck),
        N::Fsck => Some(N::FetchAndVerify),
        N::FetchAndVerify => Some(N::Status(id)),
        N::Status(_) => Some(N::Overview),
        N::Overview => Some(N::Show(id)),
        N::Show(_) => Some(N::Why(id)),
        N::Why(_) => Some(N::ShowQuestion(id)),
        N::ShowQuestion(_) => Some(N::ReadPatch(id)),
        N::ReadPatch(_) => Some(N::ProposeUpgrade),
        N::ProposeUpgrade => Some(N::ReviewSince {
            proposal: id,
            since: id,
        }),
        N::ReviewSince { .. } => Some(N::AwaitTasks(None)),
        N::AwaitTasks(None) => Some(N::AwaitTasks(Some("0".to_owned()))),
        N::AwaitTasks(Some(_)) => Some(N::Review(id)),
        N::Review(_) => Some(N::ReadChange { from: oid, to: oid }),
        N::ReadChange { .. } => Some(N::Approve(id)),
        N::Approve(_) => Some(N::Check {
            proposal: id,
            name: "unit".parse().unwrap(),
        }),
        N::Check { .. } => Some(N::RunCheck {
            proposal: id,
            name: "unit".parse().unwrap(),
        }),
        N::RunCheck { .. } => Some(N::OthersCheck(id)),
        N::OthersCheck(_) => Some(N::OthersReview(id)),
        N::OthersReview(_) => Some(N::RejectFalse {
            proposal: id,
            field: BoundField::Change,
        }),
        N::RejectFalse { .. } => Some(N::OthersSync(id)),
        N::OthersSync(_) => Some(N::Land(Some(id))),
        N::Land(Some(_)) => Some(N::Land(None)),
        N::Land(None) => Some(N::ProposeAgain("refs/heads/main".to_owned())),
        N::ProposeAgain(_) => Some(N::NameRef("refs/heads/main".to_owned())),
        N::NameRef(_) => Some(N::MergeOrRebase),
        N::MergeOrRebase => Some(N::ResolveConflict),
        N::ResolveConflict => Some(N::Rebase {
            commit: oid,
            after: oid,
            onto: oid,
            replaces: Some(id),
        }),
        N::Rebase { .. } => Some(N::MergeByHandFor {
            commit: oid,
            onto: oid,
            name: "refs/heads/main".parse().unwrap(),
        }),
        N::MergeByHandFor { .. } => Some(N::SwitchBack {
            to: "main".to_owned(),
            detach: false,
        }),
        N::SwitchBack { .. } => Some(N::FastForward(Some(oid))),
        N::FastForward(Some(_)) => Some(N::FastForward(None)),
        N::FastForward(None) => Some(N::FastForwardIn(path(), Some(oid))),
        N::FastForwardIn(_, Some(_)) => Some(N::FastForwardIn(path(), None)),
        N::FastForwardIn(_, None) => Some(N::RemoveStrayFile(path())),
        N::RemoveStrayFile(_) => Some(N::MoveBranch {
            branch: "refs/heads/main".parse().unwrap(),
            to: oid,
        }),
        N::MoveBranch { .. } => Some(N::ProposeOwnWork("refs/heads/main".parse().unwrap())),
        N::ProposeOwnWork(_) => Some(N::ShowCharter),
        N::ShowCharter => Some(N::ProposeCharter { file: path() }),
        N::ProposeCharter { .. } => Some(N::FoundWith { file: path() }),
        N::FoundWith { .. } => Some(N::Verify),
        N::Verify => Some(N::VerifyGenesis(id)),
        N::VerifyGenesis(_) => Some(N::FindWhoMovedIt),
        N::FindWhoMovedIt => Some(N::ProposeDecidedValue {
            name: "refs/heads/main".parse().unwrap(),
            to: oid,
        }),
        N::ProposeDecidedValue { .. } => Some(N::Convicted(vec!["dave".parse().unwrap()])),
        N::Convicted(_) => Some(N::JoinGenesis(Some(id))),
        N::JoinGenesis(Some(_)) => Some(N::JoinGenesis(None)),
        N::JoinGenesis(None) => Some(N::Join),
        N::Join => Some(N::JoinAs("dave".parse().unwrap())),
        N::JoinAs(_) => Some(N::FindKey("dave".parse().unwrap())),
        N::FindKey(_) => Some(N::Prime(path())),
        N::Prime(_) => Some(N::FinishRemoval {
            member: "dave".parse().unwrap(),
            proposal: id,
        }),
        N::FinishRemoval { .. } => Some(N::SaveWork(path())),
        N::SaveWork(_) => Some(N::JoinOrInit),
        N::JoinOrInit => Some(N::TellMembers(id)),
        N::TellMembers(_) => Some(N::Succeed {
            ledger: id,
            accept: true,
        }),
        N::Succeed { .. } => Some(N::AskFounder),
        N::AskFounder => Some(N::Unpin),
        N::Unpin => Some(N::GiveUpOwnLedger {
            genesis: "refs/quorum/07/genesis".to_owned(),
        }),
        N::GiveUpOwnLedger { .. } => Some(N::Found),
        N::Found => Some(N::Observe),
        N::Observe => Some(N::ObserveHere("/w/quorum.config".into())),
        N::ObserveHere(_) => Some(N::NameRemote),
        N::NameRemote => Some(N::AddMember),
        N::AddMember => Some(N::ChooseLedger),
        N::ChooseLedger => Some(N::InstallServer),
        N::InstallServer => Some(N::ConfirmUninstallServer),
        N::ConfirmUninstallServer => Some(N::KeepOneHook {
            hook: path(),
            original: path(),
        }),
        N::KeepOneHook { .. } => Some(N::MoveHook {
            from: path(),
            to: path(),
        }),
        N::MoveHook { .. } => Some(N::ListRemotes),
        N::ListRemotes => Some(N::MoreDigits),
        N::MoreDigits => Some(N::SetPatience),
        N::SetPatience => Some(N::SpreadDomains),
        N::SpreadDomains => Some(N::UseExistingKey),
        N::UseExistingKey => Some(N::ListFaults),
        N::ListFaults => Some(N::Prove(Digest::new([9; 32]))),
        N::Prove(_) => Some(N::CheckProof {
            file: path(),
            ledger: Some(id),
        }),
        N::CheckProof {
            ledger: Some(_), ..
        } => Some(N::CheckProof {
            file: path(),
            ledger: None,
        }),
        N::CheckProof { ledger: None, .. } => Some(N::AllowMoreMemory { file: path() }),
        N::AllowMoreMemory { .. } => Some(N::AskForProof),
        N::AskForProof => Some(N::CheckCertificate {
            file: "release.cert".into(),
        }),
        N::CheckCertificate { .. } => Some(N::CheckEvidence {
            folder: path(),
            ledger: id,
        }),
        N::CheckEvidence { .. } => Some(N::CompareWith(path())),
        N::CompareWith(_) => Some(N::DistrustFile),
        N::DistrustFile => Some(N::DistrustLedger),
        N::DistrustLedger => Some(N::AskOperator),
        N::AskOperator => Some(N::Forge(git_quorum_team::ForgeStep::new(
            "/srv/it's",
            "refs/heads/main".parse().unwrap(),
            oid,
            git_quorum_team::ForgeAction::Merge(oid),
        ))),
        N::Forge(_) => Some(N::Do("git quorum install".to_owned())),
        N::Do(_) => Some(N::CloneInFormat(git_quorum_core::id::ObjectFormat::Sha256)),
        N::CloneInFormat(_) => Some(N::Repeat(Repeat {
            proposal: id,
            with: Replacement::Rewrite(oid),
        })),
        N::Repeat(_) => Some(N::Withdraw(id)),
        N::Withdraw(_) => Some(N::DeleteOnRemote {
            remote: "origin".to_owned(),
            name: "refs/heads/a b".to_owned(),
        }),
        N::DeleteOnRemote { .. } => Some(N::PushWhereFetched("origin".to_owned())),
        N::PushWhereFetched(_) => Some(N::ChooseRemote("origin".to_owned())),
        N::ChooseRemote(_) => Some(N::RestoreRemote {
            address: Some("/srv/it's".to_owned()),
        }),
        N::RestoreRemote { .. } => Some(N::Answer(id)),
        N::Answer(_) => Some(N::ListQuestions),
        N::ListQuestions => Some(N::Ratify {
            decided: Some(oid),
            found: Some(oid),
        }),
        N::Ratify { .. } => Some(N::ResolveBypass(git_quorum_team::Bypass::example(
            "refs/heads/main".parse().unwrap(),
            oid,
        ))),
        N::ResolveBypass(_) => Some(N::ApproveCharter {
            proposal: id,
            seen: Digest::new([9; 32]),
        }),
        N::ApproveCharter { .. } => Some(N::AuthorRevises {
            proposal: id,
            author: "alice".parse().unwrap(),
        }),
        N::AuthorRevises { .. } => Some(N::MergeByHand {
            commit: oid,
            onto: oid,
        }),
        N::MergeByHand { .. } => Some(N::Rule {
            proposal: id,
            owner: "owner".parse().unwrap(),
            ruling: git_quorum_team::Ruling::Approve {
                overrides: true,
                seen: Some(Digest::new([9; 32])),
            },
        }),
        N::Rule { .. } => Some(N::Pause {
            reviewer: "codex".parse().unwrap(),
            owner: "owner".parse().unwrap(),
            resumes: true,
        }),
        N::Pause { .. } => Some(N::LogIn("codex".parse().unwrap())),
        N::LogIn(_) => Some(N::StopService),
        N::StopService => Some(N::AllowMoreMemoryFor {
            file: path(),
            ledger: id,
        }),
        N::AllowMoreMemoryFor { .. } => Some(N::OwnerStarts),
        N::OwnerStarts => Some(N::TakeLedgerBack),
        N::TakeLedgerBack => Some(N::AskOwner(id)),
        N::AskOwner(_) => Some(N::ReadWholePatch {
            proposal: id,
            since: Some(id),
        }),
        N::ReadWholePatch { .. } => Some(N::CheckOutUnmerged(id)),
        N::CheckOutUnmerged(_) => Some(N::WhyOnRef {
            asked: "a b:1".to_owned(),
            name: "main".to_owned(),
        }),
        N::WhyOnRef { .. } => Some(N::MakeAuditorKey),
        N::MakeAuditorKey => Some(N::SetSpotChecks),
        N::SetSpotChecks => Some(N::Configure {
            key: "quorum.logLines",
            value: "20".to_owned(),
        }),
        N::Configure { .. } => Some(N::Dismiss),
        N::Dismiss => None,
    };
    std::iter::successors(Some(N::Sync), after).collect()
}

#[test]
#[ignore = "takes long"]
fn the_program_accepts_every_command_in_a_hint() {
    let hints = steps().iter().map(step).collect::<Vec<_>>();
    let usual = Code::ALL.iter().map(|code| usual(*code));
    let mut count = 0;
    for hint in hints.into_iter().chain(usual) {
        let texts = [Some(hint.text), hint.command];
        for command in texts
            .iter()
            .flatten()
            .flat_map(|text| command_lines::commands_in(text))
        {
            command_lines::assert_accepted(&command);
            count += 1;
        }
    }
    assert!(count > 60, "{count}");
}

#[test]
fn every_command_that_deletes_or_drops_something_has_a_warning() {
    let oid = Oid::new([8; 20]);
    let mut all = steps();
    for action in [ForgeAction::Overwrite(oid), ForgeAction::Follow(oid)] {
        all.push(NextStep::Forge(ForgeStep::new(
            "/srv/app",
            "refs/heads/main".parse().unwrap(),
            oid,
            action,
        )));
    }
    for with in [Replacement::Delete, Replacement::RevisedRewrite] {
        let proposal = EntryId::new([7; 32]);
        all.push(NextStep::Repeat(Repeat { proposal, with }));
    }
    for hint in all.iter().map(step) {
        let command = hint.command.as_deref().unwrap_or_default();
        let options = ["--rewrite", "--delete", "--force", "update-ref -d"];
        let is_destructive = options.iter().any(|option| command.contains(option));
        assert_eq!(hint.warning.is_some(), is_destructive, "{hint:?}");
        let is_told = hint.text.contains("DROPS") || hint.text.contains("DELETES");
        assert!(is_told || !is_destructive, "{hint:?}");
    }
}
