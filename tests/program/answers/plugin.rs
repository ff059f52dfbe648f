//! What the programs of agents read: the marketplace file leads to the plugin, and that to the skill.

use serde_json::Value;
use testutils::session::page;

#[test]
fn the_plugin_has_this_version_and_a_skill_that_points_to_prime() {
    let market: Value = serde_json::from_str(&page(".claude-plugin/marketplace.json")).unwrap();
    let directory = market["plugins"][0]["source"].as_str().unwrap();
    let plugin: Value = serde_json::from_str(&page(&format!("{directory}/plugin.json"))).unwrap();
    assert_eq!(plugin["name"], market["plugins"][0]["name"]);
    assert_eq!(plugin["version"], env!("CARGO_PKG_VERSION"));

    let skill = page(&format!("{directory}/skills/git-quorum/SKILL.md"));
    let (head, body) = skill
        .strip_prefix("---\n")
        .unwrap()
        .split_once("---\n")
        .unwrap();
    let fields: Value = serde_saphyr::from_str(head).unwrap();
    assert_eq!(fields["name"], "git-quorum");
    assert!(fields["description"].as_str().unwrap().len() <= 1024);
    assert!(body.contains("git quorum prime"));
}
