//! Random charters with approval rules.

use git_quorum_core::charter::{Charter, MemberName, Threshold};
use serde_json::{Value, json};

use crate::lab::*;
use crate::rng::Rng;

/// Returns a charter with one voter or four, the approvers p, q and r, and the author w. Some have
/// version 3 or 4, and so no rules.
pub fn first(rng: &mut Rng) -> Charter {
    let voters = rng.pick(&[&["a"][..], &["a", "b", "c", "d"]]);
    let everybody = charter(&[voters, &["p", "q", "r", "w"]].concat());
    let mut whole = json!(in_version_3(&everybody));
    for member in whole["members"].as_array_mut().unwrap() {
        let name = member["name"].as_str().unwrap().to_owned();
        member["vote"] = json!(voters.contains(&name.as_str()));
        if ["p", "q", "r"].contains(&name.as_str()) {
            member["roles"] = json!(["approver"]);
        }
    }
    if rng.chance(30) {
        whole["members"][voters.len() + 1]["domain"] = json!("p");
    }
    whole["rules"]["quorum"] = json!(Threshold::of(voters.len()).q);
    // It makes an approval valid although its member holds no rule.
    whole["rules"]["requirements"] = json!([{
        "by": {"kind": "agent"},
        "charter": false,
        "count": 1,
        "name": "design",
        "not_author": false,
        "paths": [],
        "refs": [],
    }]);
    whole["policy"]["objections"] = json!(true);
    let three: Charter = serde_json::from_value(whole).unwrap();
    let four = three.next_upgrade().unwrap();
    match rng.below(10) {
        0 => three,
        1 => four,
        _ => {
            let mut five = four.next_upgrade().unwrap();
            for _ in 0..4 {
                five = valid_edit(rng, &five, change_setting);
            }
            five
        }
    }
}

/// Returns a charter that may follow this one of version 5.
pub fn varied(rng: &mut Rng, charter: &Charter) -> Charter {
    if rng.chance(20) {
        valid_edit(rng, charter, replace_member)
    } else {
        valid_edit(rng, charter, change_setting)
    }
}

/// Returns the charter in which one member alone approves changes.
pub fn approved_by(charter: &Charter, member: &str) -> Charter {
    let rule = json!({"by": {"member": member}, "count": 1, "not_author": false});
    edited(charter, "/approval/changes", rule)
}

/// Returns the charter in which a member has a new key. Returns `None` if a rule names the member.
pub fn with_new_key(charter: &Charter, member: &str) -> Option<Charter> {
    let mut whole = json!(charter);
    let index = charter
        .members()
        .iter()
        .position(|it| it.name.as_str() == member)?;
    let old = remove(&mut whole, index);
    add_again(&mut whole, &old);
    serde_json::from_value(whole).ok()
}

/// Tries a random edit until it gives a valid charter. Many rules lack holders.
fn valid_edit(rng: &mut Rng, charter: &Charter, edit: fn(&mut Rng, &mut Value)) -> Charter {
    loop {
        let mut whole = json!(charter);
        edit(rng, &mut whole);
        if let Ok(next) = serde_json::from_value(whole) {
            return next;
        }
    }
}

fn change_setting(rng: &mut Rng, whole: &mut Value) {
    let members = whole["members"].as_array().unwrap().clone();
    let index = rng.below(members.len());
    let other = rng.pick(&members);
    match rng.below(100) {
        0..45 => whole["approval"]["changes"] = rule(rng, &other),
        45..65 => whole["approval"]["charter"] = rule(rng, &other),
        65..75 => whole["members"][index]["roles"] = rng.pick(&[json!([]), json!(["approver"])]),
        75..88 => whole["members"][index]["domain"] = other["domain"].clone(),
        88..94 => whole["policy"]["override"] = json!({"member": other["name"]}),
        94..97 => whole["rules"]["own_approval_counts"] = json!(rng.chance(30)),
        _ => whole["rules"]["carry_over"] = json!(rng.chance(30)),
    }
}

fn rule(rng: &mut Rng, somebody: &Value) -> Value {
    let by = match rng.below(10) {
        0 => return Value::Null,
        1 => json!({"member": somebody["name"]}),
        2..5 => Value::Null,
        _ => json!({"role": "approver"}),
    };
    json!({"by": by, "count": rng.pick(&[1, 1, 2, 2, 3]), "not_author": rng.chance(60)})
}

/// Gives a member a new key, or removes it.
fn replace_member(rng: &mut Rng, whole: &mut Value) {
    let index = rng.below(whole["members"].as_array().unwrap().len());
    let old = remove(whole, index);
    if rng.chance(70) {
        add_again(whole, &old);
    }
}

/// Removes a member, and returns it.
fn remove(whole: &mut Value, index: usize) -> Value {
    let old = whole["members"].as_array_mut().unwrap().remove(index);
    let removed = whole["removed"].as_array_mut().unwrap();
    removed.push(json!({"key": old["key"], "last": null, "name": old["name"]}));
    sort_by_name(removed);
    old
}

/// Adds a removed member with its next name and key.
fn add_again(whole: &mut Value, old: &Value) {
    let (stem, number) = MemberName::split_number(old["name"].as_str().unwrap());
    let renamed = format!("{stem}-{}", number.unwrap_or(1) + 1);
    let mut new = old.clone();
    new["name"] = json!(renamed);
    new["key"] = json!(public_key(&renamed));
    if old["domain"] == old["name"] {
        new["domain"] = json!(renamed);
    }
    let members = whole["members"].as_array_mut().unwrap();
    members.push(new);
    sort_by_name(members);
}

fn sort_by_name(items: &mut [Value]) {
    items.sort_by_key(|it| name(it["name"].as_str().unwrap()));
}
