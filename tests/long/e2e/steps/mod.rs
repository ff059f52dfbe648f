//! Reaches every kind of next step, runs it in the state that printed it, and sees what it does.
//!
//! The case of a kind is the shell function of that name, in a script beside this file. `lib.sh` has
//! what they share. A new kind does not compile until it has a row here.

use std::process::Command;
use std::sync::LazyLock;

use git_quorum_team::NextStep;
use testutils::fixtures::solo::REVIEWER;
use testutils::needs::present;
use testutils::world::World;

macro_rules! cases {
    ($($script:ident: $($kind:ident)*;)*) => {
        /// No command names the kinds without a case. They stay because they are released.
        const _: fn(NextStep) = |step| match step {
            $($(NextStep::$kind { .. })|* => {})*
            NextStep::Fetch | NextStep::FoundWith { .. } => {}
            NextStep::ReadChange { .. } | NextStep::ResolveConflict => {}
        };

        $(mod $script {
            $(#[test]
            #[allow(non_snake_case, reason = "a case has the name of its kind")]
            fn $kind() {
                let script = include_str!(concat!(stringify!($script), ".sh"));
                super::follow(script, stringify!($kind));
            })*
        })*
    };
}

cases! {
    changes: Status Overview Show Why Review Approve Check RunCheck ReadPatch ReadWholePatch
        ReviewSince AwaitTasks OthersReview OthersCheck OthersSync AuthorRevises RejectFalse Repeat
        Withdraw ProposeAgain NameRef MergeOrRebase MergeByHand MergeByHandFor Rebase SwitchBack
        CheckOutUnmerged Configure MoreDigits;
    landing: Land FastForward FastForwardIn MoveBranch RemoveStrayFile ProposeOwnWork Ratify
        ResolveBypass FindWhoMovedIt ProposeDecidedValue;
    charter: ShowCharter ApproveCharter ProposeCharter ProposeUpgrade Answer ShowQuestion
        ListQuestions AddMember SpreadDomains;
    remotes: Sync SyncWithAnother SyncAndFetch FetchFrom Unshallow CloneInFormat CloneAgain
        Fsck DeleteOnRemote NameRemote PushWhereFetched ChooseRemote RestoreRemote ListRemotes
        AskOperator SetPatience;
    setup: JoinGenesis Join JoinAs FindKey Prime FinishRemoval SaveWork JoinOrInit TellMembers
        Succeed AskFounder Unpin GiveUpOwnLedger Found Observe ObserveHere ChooseLedger
        InstallServer ConfirmUninstallServer KeepOneHook MoveHook UseExistingKey Do;
    evidence: Verify VerifyGenesis FetchAndVerify Convicted ListFaults Prove CheckProof
        AllowMoreMemory
        AllowMoreMemoryFor CheckCertificate CompareWith CheckEvidence AskForProof DistrustFile
        DistrustLedger WhyOnRef MakeAuditorKey SetSpotChecks;
    service: ProposeAndWait FixAndPropose CatchUp StartService StopService
        OwnerStarts TakeLedgerBack AskOwner Forge Rule Pause LogIn Dismiss;
}

/// The interpreter itself. `python3` may be the shim of a version manager, which takes ten times as
/// long to start.
static PYTHON: LazyLock<String> = LazyLock::new(|| {
    let code = "import sys; print(sys.executable, end='')";
    let output = Command::new("python3").args(["-c", code]).output();
    String::from_utf8(present(output.ok(), "python3").stdout).unwrap()
});

fn follow(script: &str, kind: &str) {
    let world = World::new();
    world.script("review.sh", REVIEWER);
    let text = format!("{}\n{script}\n{kind}", include_str!("lib.sh"));
    let options = if testutils::needs::has_landlock() {
        ""
    } else {
        "--unconfined"
    };
    let mut command = world.command("sh", &world.path(""));
    command.env("PATH", world.path_with_program());
    command.env("PYTHON", &*PYTHON);
    command.env("KIND", kind).env("START_OPTIONS", options);
    let output = command.args(["-euc", &text]).output().unwrap();
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed);
    assert!(output.status.success(), "{printed}");
    assert!(world.path("followed").exists(), "The case follows no step.");
}
