//! The parts of format version 4 that the targets `charter` and `lanes` need.

use git_quorum_core::charter::{Charter, Forge, ForgeAccount, ForgeBranch, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Acknowledge, Head, PullRequest, Receipt, Revoke, Statement, Tip};

/// The kinds of statements, as bits 4 to 6 of an argument.
pub const REQUEST: u8 = 1 << 4;
pub const TIP: u8 = 2 << 4;
pub const PLAIN_TIP: u8 = 3 << 4;
pub const REVOKE: u8 = 4 << 4;
pub const VETO: u8 = 5 << 4;
pub const RECEIPT: u8 = 6 << 4;
pub const ACKNOWLEDGE: u8 = 7 << 4;

/// Checks that an accepted charter lists only protected branches, and only accounts of members.
pub fn check_charter(charter: &Charter) {
    let forge = charter.forge();
    assert!(charter.version().has_forge || *forge == Forge::default());
    for branch in &forge.branches {
        assert!(charter.protects(&branch.name) && !branch.start.is_zero());
        assert!(branch.name.as_str().starts_with("refs/heads/"));
        assert_eq!(
            forge.branch(&branch.name),
            Some(branch),
            "a branch has one start"
        );
    }
    for listed in &forge.accounts {
        assert!(charter.member(&listed.member).is_some());
        assert_eq!(forge.member_with(&listed.account), Some(&listed.member));
    }
    if let Some(upgrade) = charter.next_upgrade() {
        assert_eq!(upgrade.forge(), forge, "an upgrade lists nothing");
    }
}

fn main_branch() -> RefName {
    "refs/heads/main".parse().expect("a name")
}

/// Returns the charter in version 4, with an account of its last member. It lists main unless
/// `start` is 0. Returns `None` if main is not protected.
pub fn listed_in(charter: Charter, start: u8) -> Option<Charter> {
    let mut forge = Forge::default();
    forge.accounts.push(ForgeAccount {
        account: "1".parse().expect("an account"),
        member: charter.members().last()?.name.clone(),
    });
    if start != 0 {
        forge.branches.push(ForgeBranch {
            name: main_branch(),
            start: Oid::new([start; 20]),
        });
    }
    charter.with_forge(forge).ok()
}

/// Returns a statement about main. Bits 0 and 1 of the argument choose its commit or request, and
/// bits 2 and 3 its account or its form.
pub fn statement(proposal: EntryId, arg: u8, follows_proposal: bool) -> Statement {
    let commit = Oid::new([1 + (arg & 3); 20]);
    let other = Oid::new([0xaa; 20]);
    let form = arg >> 2 & 3;
    match arg & 0x70 {
        REQUEST => Statement::from(PullRequest {
            account: form.to_string().parse().expect("an account"),
            login: "l".to_owned(),
            number: 1 + u64::from(arg & 3),
            proposal: (!follows_proposal).then_some(proposal),
            url: "u".to_owned(),
        }),
        kind @ (TIP | PLAIN_TIP) => Statement::from(Tip {
            commit,
            head: (kind == TIP).then_some(Head {
                authors: vec![],
                commit: other,
                tree: other,
            }),
            proposal: (kind == TIP).then_some(proposal),
            name: main_branch(),
        }),
        kind @ (REVOKE | VETO) => Statement::from(Revoke {
            commit,
            proposal,
            text: String::new(),
            veto: kind == VETO,
        }),
        RECEIPT => Statement::from(Receipt {
            after: commit,
            before: other,
            proposal,
        }),
        _ => acknowledgement(form, commit, other),
    }
}

/// Returns a starting point, a standing rule, or a range that ends this rule.
fn acknowledgement(form: u8, commit: Oid, other: Oid) -> Statement {
    let paths = vec!["NEWS".parse().expect("a pattern")];
    let (from, to, paths) = match form {
        0 => (None, Some(commit), vec![]),
        1 => (Some(commit), None, paths),
        _ => (Some(commit), Some(other), paths),
    };
    Statement::from(Acknowledge {
        from,
        paths,
        name: main_branch(),
        text: String::new(),
        to,
    })
}
