//! The file of a walk vector, as `ledger-spec/vectors/README.md` describes it.

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Receipt;
use serde_json::{Map, Value, json};
use testutils::forge_lab::git_objects::{GitObject, GitObjects};
use testutils::forge_lab::main_branch;
use testutils::lab::oid_of;

/// A ledger, Git objects and a value of `main`, with what a verifier finds.
pub struct WalkVector {
    pub about: String,
    pub entries: Vec<Vec<u8>>,
    /// The entries of the old ledger. Empty if the repository has none.
    pub old_entries: Vec<Vec<u8>>,
    pub objects: GitObjects,
    pub value: Option<Oid>,
    /// `null` if a verifier gives no result.
    pub expected: Value,
}

impl WalkVector {
    pub fn to_json(&self) -> Value {
        let texts = |entries: &[Vec<u8>]| -> Vec<_> { entries.iter().map(|it| text(it)).collect() };
        let mut objects = Map::new();
        for (oid, object) in &self.objects.all {
            let content = match object.kind.as_str() {
                "tree" => hex::encode(&object.raw),
                _ => text(&object.raw),
            };
            objects.insert(oid.to_string(), json!({&object.kind: content}));
        }
        json!({
            "about": self.about,
            "entries": texts(&self.entries),
            "expected": self.expected,
            "objects": objects,
            "old_entries": texts(&self.old_entries),
            "ref": main_branch(),
            "value": self.value,
        })
    }

    pub fn from_json(json: &Value) -> Self {
        let entries = |field: &str| -> Vec<Vec<u8>> {
            let texts = json[field].as_array().unwrap().iter();
            texts.map(|it| it.as_str().unwrap().into()).collect()
        };
        let mut objects = GitObjects::new(oid_of(&entries("entries")[0]).format());
        for (oid, object) in json["objects"].as_object().unwrap() {
            let (kind, content) = object.as_object().unwrap().iter().next().unwrap();
            let content = content.as_str().unwrap();
            let raw = match kind.as_str() {
                "tree" => hex::decode(content).unwrap(),
                _ => content.into(),
            };
            let kind = kind.clone();
            objects
                .all
                .insert(oid.parse().unwrap(), GitObject { kind, raw });
        }
        Self {
            about: json["about"].as_str().unwrap().to_owned(),
            entries: entries("entries"),
            old_entries: entries("old_entries"),
            objects,
            value: json["value"].as_str().map(|it| it.parse().unwrap()),
            expected: json["expected"].clone(),
        }
    }
}

fn text(raw: &[u8]) -> String {
    String::from_utf8(raw.to_vec()).unwrap()
}

/// Returns an item of `commits`.
pub fn commit(commit: Oid, result: Value, is_on_checked_tree: bool) -> Value {
    let mut item = json!({"checked_tree": is_on_checked_tree, "commit": commit});
    item["result"] = result;
    item
}

/// Returns an item of `receipts`.
pub fn receipt(receipt: Receipt, code: Value) -> Value {
    let mut item = json!(receipt);
    item["code"] = code;
    item
}
