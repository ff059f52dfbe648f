//! Reaches a hint, runs it in the state that printed it, and sees what it does.
//!
//! A case is the shell function of that name, in a script beside this file. `lib.sh` has what they
//! share. Each row has words by which the case knows that it has reached its hint.

use std::process::Command;
use std::sync::LazyLock;

use testutils::fixtures::solo::REVIEWER;
use testutils::needs::present;
use testutils::world::World;

macro_rules! cases {
    ($($script:ident { $($kind:ident $words:literal)* })*) => {
        $(mod $script {
            $(#[test]
            #[allow(non_snake_case, reason = "a case has the name of its shell function")]
            fn $kind() {
                let script = include_str!(concat!(stringify!($script), ".sh"));
                super::follow(script, stringify!($kind), $words);
            })*
        })*
    };
}

cases! {
    changes {
        Status "git quorum status "
        Overview "git quorum status"
        Show "git quorum show"
        Why "git quorum why"
        Review "git quorum show"
        Approve "git quorum approve"
        Check " -- COMMAND"
        RunCheck " --name "
        ReadPatch "git quorum diff"
        ReadWholePatch " --full"
        ReviewSince " --since "
        AwaitTasks "git quorum next --wait"
        OthersReview "git quorum wait"
        OthersCheck "git quorum wait"
        OthersSync "git quorum wait"
        AuthorRevises "has to revise it"
        RejectFalse " is false"
        Repeat "git quorum propose --replaces"
        Withdraw "git quorum withdraw"
        ProposeAgain "git quorum propose --onto"
        NameRef "name one: --onto"
        MergeOrRebase "--merge builds the merge; or rebase"
        MergeByHand "resolve the conflicts, commit, then"
        MergeByHandFor "then: git quorum propose --onto"
        Rebase "git rebase --onto"
        SwitchBack "git switch"
        CheckOutUnmerged "its author resolves that; to see it unmerged"
        Configure "git config "
        MoreDigits "give more digits"
    }
    landing {
        Land "git quorum land"
        FastForward "git merge --ff-only"
        FastForwardIn "git -C "
        MoveBranch "git fetch . "
        RemoveStrayFile "another program put a file among the refs,"
        ProposeOwnWork "commits that are not decided yet"
        Ratify "add --ratify"
        ResolveBypass "To undo it"
        FindWhoMovedIt "find out who moved the ref past the gate"
        ProposeDecidedValue "find out who moved the ref past the gate; to"
    }
    charter {
        ShowCharter "git quorum charter show"
        ApproveCharter "if you agree with all of it"
        ProposeCharter "git quorum charter propose --file"
        ProposeUpgrade "git quorum charter upgrade"
        Answer "git quorum answer"
        ShowQuestion "git quorum questions"
        ListQuestions "git quorum questions"
        AddMember "add it with --member"
        SpreadDomains "spread the votes over domains, or pass"
    }
    remotes {
        Sync "git quorum sync"
        SyncWithAnother "fetch from a remote that has the entry: git"
        SyncAndFetch "git quorum sync; git fetch"
        FetchFrom "git quorum faults --remote"
        Unshallow "git fetch --unshallow"
        CloneInFormat "a ledger has one object format; to work with"
        CloneAgain "clone it again, without --filter"
        Fsck "git fsck shows what else is missing; clone"
        DeleteOnRemote "to remove it"
        NameRemote "git remote add, or git config quorum.remote"
        PushWhereFetched "if the second is a copy"
        ChooseRemote "choose a default"
        RestoreRemote "or work in this repository alone"
        ListRemotes "git remote -v lists those that exist"
        AskOperator "ask whoever runs the remote; this clone keeps"
        SetPatience "git config quorum.patience"
    }
    setup {
        JoinGenesis "git quorum join --genesis"
        Join "if you have no key file at hand, use `git"
        JoinAs ", or --agent"
        FindKey "if the file is elsewhere: git quorum join --as"
        Prime "quorum prime"
        FinishRemoval "the members judge and vote in their"
        SaveWork "commit, move or delete them, and run it"
        JoinOrInit "if the project is not protected yet, use `git"
        TellMembers "git quorum join --as"
        Succeed "git quorum switch-ledger"
        AskFounder "ask the ledger's creator for its id, whether"
        Unpin "if that is really meant"
        GiveUpOwnLedger "to join that one"
        Found "if somebody else creates the team"
        Observe "git config --unset quorum.member"
        ObserveHere "git config --file"
        ChooseLedger "if a ledger exists elsewhere"
        InstallServer "in a repository that people push to: git"
        ConfirmUninstallServer "to remove the gate of a server: git quorum"
        KeepOneHook "remove the one that is not needed"
        MoveHook "move it where it belongs, and run it again"
        UseExistingKey "`--key FILE` uses the key that exists;"
        Do "git quorum install"
    }
    evidence {
        Verify "git quorum verify"
        VerifyGenesis "ask its creator for the id, then"
        FetchAndVerify "the decision may have come since: fetch, run"
        Convicted "convicted by their own votes"
        ListFaults "git quorum faults"
        Prove "to make a proof for others"
        CheckProof "git quorum check-proof"
        AllowMoreMemory "few ledgers have forks"
        AllowMoreMemoryFor " --ledger "
        CheckCertificate "ask somebody you trust for the digest that"
        CompareWith "git quorum compare"
        CheckEvidence "verify.sh"
        AskForProof "ask for the file again, as `git quorum faults"
        DistrustFile "do not trust any claim about this file"
        DistrustLedger "it says nothing about members of your ledger,"
        WhyOnRef "for another protected branch"
        MakeAuditorKey "make a key for the auditor"
        SetSpotChecks "set both"
    }
    service {
        ProposeAndWait "git quorum propose --wait"
        FixAndPropose "fix it, commit, and run"
        CatchUp "and run: git quorum propose --wait"
        StartService "`git quorum start` starts it; then run the"
        StopService "end it, and then run the same command again"
        OwnerStarts "the owner runs on her terminal"
        TakeLedgerBack "git quorum start --again"
        AskOwner "ask the owner to judge it; `git quorum next`"
        Forge "git push"
        Rule " --as "
        Pause "git quorum pause"
        LogIn "git quorum start --login"
        Dismiss "git quorum next --dismiss"
    }
}

/// The interpreter itself. `python3` may be the shim of a version manager, which takes ten times as
/// long to start.
static PYTHON: LazyLock<String> = LazyLock::new(|| {
    let code = "import sys; print(sys.executable, end='')";
    let output = Command::new("python3").args(["-c", code]).output();
    String::from_utf8(present(output.ok(), "python3").stdout).unwrap()
});

fn follow(script: &str, kind: &str, words: &str) {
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
    command.env("WORDS", words);
    command.env("KIND", kind).env("START_OPTIONS", options);
    let output = command.args(["-euc", &text]).output().unwrap();
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed);
    assert!(output.status.success(), "{printed}");
    assert!(world.path("followed").exists(), "The case follows no step.");
}
