//! Writes a charter as TOML, for people to edit.

use std::fmt::Display;

use git_quorum_core::charter::ApprovalRule;
use git_quorum_core::charter::{
    Charter, Condition, Forge, ForgeBranch, History, Holders, Member, Policy, RefPattern, Step,
    Threshold,
};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::is_unprintable;
use git_quorum_repository::wording::kind_name;
use toml_edit::{ArrayOfTables, DocumentMut, InlineTable, Item, Table, Value, value};

const FOLLOWS_COMMENT: &str =
    "# Once another charter is in force, this file is refused, because it would undo that one.\n";

/// Writes a charter in the form that [`CharterFile`](super::CharterFile) reads. `id` is the
/// charter's id, which the next charter follows.
pub fn to_toml(id: EntryId, charter: &Charter) -> String {
    to_toml_protecting(id, charter, charter.protected())
}

/// Writes a charter with other protected refs.
pub(crate) fn to_toml_protecting(
    id: EntryId,
    charter: &Charter,
    protected: &[RefPattern],
) -> String {
    let mut file = DocumentMut::new();
    file.insert("follows", string(id).into());
    comment_first_key(&mut file, FOLLOWS_COMMENT);
    file.insert("protect", array(protected).into());
    file.insert("rules", rules_table(charter).into());
    let forge = charter.forge();
    file.insert(
        "forge_branches",
        tables(forge.branches.iter().map(branch_table)),
    );
    let members = charter.members().iter().map(|it| member_table(it, forge));
    file.insert("members", tables(members));
    let rules = charter.rules();
    for (list, conditions) in [
        ("requirements", &rules.requirements),
        ("checks", &rules.checks),
    ] {
        let with_step = |it: &Condition| condition_table(it, charter.workflow().step(&it.name));
        file.insert(list, tables(conditions.iter().map(with_step)));
    }
    file.to_string()
}

/// Writes only the line with the protected refs.
pub(crate) fn protect_toml(protected: &[RefPattern]) -> String {
    let mut file = DocumentMut::new();
    file.insert("protect", array(protected).into());
    file.to_string()
}

/// Writes only one table of `list`, which is `requirements` or `checks`.
pub(crate) fn condition_toml(list: &str, condition: &Condition) -> String {
    let mut file = DocumentMut::new();
    file.insert(list, tables([condition_table(condition, None)]));
    file.to_string()
}

fn rules_table(charter: &Charter) -> Table {
    let (rules, workflow) = (charter.rules(), charter.workflow());
    let Threshold { n, q, .. } = charter.threshold();
    let mut table = Table::new();
    let mut comment = smallest_quorums(n);
    if q == Threshold::of(n).q {
        // With this number in it, the file would be refused as soon as somebody adds a member.
        comment.push_str(&format!("# quorum = {q}\n"));
    } else {
        table.insert("quorum", integer(q));
    }
    table.extend([
        ("own_approval_counts", rules.own_approval_counts),
        (
            "allow_concentrated_domains",
            rules.allow_concentrated_domains,
        ),
        ("carry_over", rules.carry_over),
    ]);
    table.insert("patience_seconds", integer(rules.patience_seconds));
    insert_unless_empty(&mut table, "lines", &workflow.lines);
    insert_unless_empty(&mut table, "review_after", &workflow.review_after);
    if charter.version().has_policy {
        insert_policy(&mut table, charter.policy());
    }
    comment_first_key(&mut table, &comment);
    table
}

/// Returns a comment with the smallest quorum for about `n` voting members.
fn smallest_quorums(n: usize) -> String {
    let nearby_sizes = n.max(2) - 1..=n + 2;
    let quorums: Vec<_> = nearby_sizes
        .map(|size| format!("{} of {size}", Threshold::of(size).q))
        .collect();
    format!(
        "# The smallest quorum is {} voting members. It is the default.\n",
        quorums.join(", ")
    )
}

fn insert_policy(rules: &mut Table, policy: &Policy) {
    let history = if policy.history == History::Linear {
        "linear"
    } else {
        "merges"
    };
    rules.insert("history", value(history));
    rules.insert("objections", value(policy.objections));
    insert_unless_empty(rules, "lines_except", &policy.lines_except);
    insert_unless_empty(rules, "lists", &policy.lists);
    if let Some(overriders) = &policy.overriders {
        rules.insert("override", value(holders(overriders)));
    }
    for (key, rule) in [
        ("approval", &policy.approval.changes),
        ("charter_approval", &policy.approval.charter),
    ] {
        if let Some(rule) = rule {
            rules.insert(key, value(approval_table(rule)));
        }
    }
    insert_unless_empty(rules, "trusted", &policy.trust.trusted);
    insert_unless_empty(rules, "trusted_except", &policy.trust.except);
}

fn approval_table(rule: &ApprovalRule) -> InlineTable {
    let mut table = Table::new();
    if let Some(by) = &rule.by {
        table.insert("by", value(holders(by)));
    }
    table.insert("count", integer(rule.count));
    insert_if_true(&mut table, "not_author", rule.not_author);
    table.into_inline_table()
}

fn branch_table(branch: &ForgeBranch) -> Table {
    Table::from_iter([
        ("ref", string(&branch.name)),
        ("start", string(branch.start)),
    ])
}

fn member_table(member: &Member, forge: &Forge) -> Table {
    let mut table = Table::from_iter([
        ("name", string(&member.name)),
        ("key", string(member.key)),
        ("kind", string(kind_name(member.kind))),
        ("vote", member.vote.into()),
        ("roles", array(&member.roles)),
        ("domain", string(&member.domain)),
    ]);
    let own = forge.accounts.iter().filter(|it| it.member == member.name);
    let accounts: Vec<_> = own.map(|it| &it.account).collect();
    insert_unless_empty(&mut table, "accounts", &accounts);
    table
}

/// Returns a requirement or check without its empty lists and false flags.
fn condition_table(condition: &Condition, step: Option<&Step>) -> Table {
    let mut table = Table::new();
    table.insert("name", string(&condition.name).into());
    table.insert("by", value(holders(&condition.by)));
    table.insert("count", integer(condition.count));
    insert_if_true(&mut table, "not_author", condition.not_author);
    insert_if_true(&mut table, "charter", condition.charter);
    insert_unless_empty(&mut table, "paths", &condition.paths);
    insert_unless_empty(&mut table, "refs", &condition.refs);
    if let Some(step) = step {
        insert_unless_empty(&mut table, "after", &step.after);
        insert_if_true(&mut table, "answer", step.answer);
        if let Some(command) = &step.run {
            table.insert("run", string(command).into());
        }
    }
    table
}

fn holders(holders: &Holders) -> InlineTable {
    let field = match holders {
        Holders::Kind(kind) => ("kind", kind_name(*kind)),
        Holders::Member(name) => ("member", name.as_str()),
        Holders::Role(role) => ("role", role.as_str()),
    };
    InlineTable::from_iter([field])
}

fn insert_if_true(table: &mut Table, key: &str, flag: bool) {
    if flag {
        table.insert(key, value(true));
    }
}

fn insert_unless_empty(table: &mut Table, key: &str, items: &[impl Display]) {
    if !items.is_empty() {
        table.insert(key, array(items).into());
    }
}

fn comment_first_key(table: &mut Table, comment: &str) {
    if let Some((mut key, _)) = table.iter_mut().next() {
        key.leaf_decor_mut().set_prefix(comment);
    }
}

fn tables(tables: impl IntoIterator<Item = Table>) -> Item {
    ArrayOfTables::from_iter(tables).into()
}

fn array(items: &[impl Display]) -> Value {
    items.iter().map(string).collect()
}

/// The limits of a charter keep its numbers far below those of TOML.
fn integer(number: impl TryInto<i64>) -> Item {
    value(number.try_into().unwrap_or(i64::MAX))
}

/// Returns a string that is safe to print. `toml_edit` escapes only control characters, and would
/// leave invisible ones, such as those that reverse the direction of text.
fn string(text: impl Display) -> Value {
    let text = text.to_string();
    if !text.contains(is_unprintable) {
        return text.into();
    }
    let mut escaped = String::new();
    for c in text.chars() {
        if is_unprintable(c) || matches!(c, '"' | '\\') {
            escaped.push_str(&format!("\\U{:08X}", u32::from(c)));
        } else {
            escaped.push(c);
        }
    }
    // A parsed value keeps its spelling.
    let parsed = format!("\"{escaped}\"").parse();
    parsed.unwrap_or_else(|_| text.into())
}
