//! Charters and statements of format version 4. A commit is given as the byte that its id repeats.

use git_quorum_core::charter::{Charter, RefName};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Acknowledge, Head, PullRequest, Receipt, Revoke, Statement, Tip};
use serde_json::json;

use super::{charter_with_steps, edited, in_version_3};

/// The `start` of main, which is also the `from` of the proposals of this lab.
pub const START: u8 = 0xaa;

/// The account that [`forge_team`] lists for Bob.
pub const BOBS_ACCOUNT: &str = "583231";

/// An account that [`forge_team`] does not list.
pub const OTHER_ACCOUNT: &str = "9919";

/// Returns the commit whose id repeats this byte.
pub fn commit(n: u8) -> Oid {
    Oid::new([n; 20])
}

/// Returns the name of main.
pub fn main_branch() -> RefName {
    "refs/heads/main".parse().unwrap()
}

/// Returns the charter after its upgrades to version 4.
pub fn in_version_4(charter: &Charter) -> Charter {
    if charter.version().has_forge {
        return charter.clone();
    }
    let three = if charter.version().has_policy {
        charter.clone()
    } else {
        in_version_3(charter)
    };
    three.next_upgrade().unwrap()
}

/// Returns the charter in version 4, with main as its only forge branch.
pub fn on_forge(charter: &Charter, start: u8) -> Charter {
    let main = json!({"ref": main_branch(), "start": commit(start)});
    edited(&in_version_4(charter), "/forge/branches", json!([main]))
}

/// Returns the charter without forge branches.
pub fn in_direct_mode(charter: &Charter) -> Charter {
    edited(charter, "/forge/branches", json!([]))
}

/// Returns a charter with the requirement `design`, the check `tests`, and the forge branch main.
/// Alice, Bob, Carol and Dave vote. Erin is the owner, and does not vote.
pub fn forge_team() -> Charter {
    let five = charter_with_steps(&["alice", "bob", "carol", "dave", "erin"]);
    let mut team = on_forge(&five, START);
    let account = json!({"account": BOBS_ACCOUNT, "member": "bob"});
    for (pointer, value) in [
        ("/members/4/vote", json!(false)),
        ("/rules/quorum", json!(3)),
        ("/policy/override", json!({"member": "erin"})),
        ("/forge/accounts", json!([account])),
    ] {
        team = edited(&team, pointer, value);
    }
    team
}

/// Returns a request for the proposal of the same entry.
pub fn pull_request(number: u64, account: &str) -> PullRequest {
    PullRequest {
        account: account.parse().unwrap(),
        login: "octocat".to_owned(),
        number,
        proposal: None,
        url: format!("https://example.org/team/app/pulls/{number}"),
    }
}

/// Returns the statement that names the request of its entry's proposal.
pub fn request(number: u64, account: &str) -> Statement {
    pull_request(number, account).into()
}

/// Returns the statement that binds an earlier proposal to a request.
pub fn late_request(proposal: EntryId, number: u64, account: &str) -> Statement {
    Statement::from(PullRequest {
        proposal: Some(proposal),
        ..pull_request(number, account)
    })
}

/// Returns a tip of main. With a proposal, it has a head with two commits by one author.
pub fn tip_of_main(proposal: Option<EntryId>, value: u8) -> Tip {
    Tip {
        commit: commit(value),
        head: proposal.map(|_| Head {
            authors: vec![Digest::new([1; 32]); 2],
            commit: commit(0xc1),
            tree: commit(0xc2),
        }),
        proposal,
        name: main_branch(),
    }
}

/// Returns a tip without a proposal.
pub fn tip(value: u8) -> Statement {
    tip_of_main(None, value).into()
}

/// Returns a tip for a proposal.
pub fn tip_for(proposal: EntryId, value: u8) -> Statement {
    tip_of_main(Some(proposal), value).into()
}

/// Returns a revocation.
pub fn revoke(proposal: EntryId, value: u8) -> Statement {
    revoke_or_veto(proposal, value, false)
}

/// Returns a veto.
pub fn veto(proposal: EntryId, value: u8) -> Statement {
    revoke_or_veto(proposal, value, true)
}

fn revoke_or_veto(proposal: EntryId, value: u8, veto: bool) -> Statement {
    Statement::from(Revoke {
        commit: commit(value),
        proposal,
        text: "Do not merge this.".to_owned(),
        veto,
    })
}

/// Returns a receipt.
pub fn receipt(proposal: EntryId, before: u8, after: u8) -> Statement {
    Statement::from(Receipt {
        after: commit(after),
        before: commit(before),
        proposal,
    })
}

/// Returns an acknowledgement of gaps of main.
pub fn acknowledge(from: Option<u8>, to: Option<u8>, paths: &[&str]) -> Statement {
    Statement::from(Acknowledge {
        from: from.map(commit),
        paths: paths.iter().map(|path| path.parse().unwrap()).collect(),
        name: main_branch(),
        text: "Hotfix.".to_owned(),
        to: to.map(commit),
    })
}
