//! Each tool of `tools.toml` writes its setting in her home, and must then find it in a confined test.

use std::path::Path;

use testutils::fixtures::confinement::by_default;
use testutils::fixtures::team::app;

use super::super::tool_catalog::{Catalog, Tool};
use super::super::with_tools;

/// Returns what went wrong, if the setting does not arrive.
fn try_tool(tool: &Tool) -> Result<(), String> {
    let tools = std::env::var("GIT_QUORUM_ECOSYSTEMS").unwrap_or_default();
    let mut app = with_tools(&app()).with("TOOLS", &tools);
    if let Some(repository) = &tool.checkout {
        let checkout = format!("{tools}/checkouts/{repository}");
        if !Path::new(&checkout).is_dir() {
            eprintln!("skipped, because {checkout} is missing");
            return Ok(());
        }
        app = app.with("CHECKOUT", &checkout);
    }
    by_default(&app.world);
    app.git(&["config", "--global", "--unset", "quorum.skipTrial"]);
    let check = format!(
        "{{ {}; }} >printed 2>&1; cat printed; grep -q marker printed",
        tool.get
    );
    // All in one shell, because `set` may export variables. She tries the tool herself first.
    let run = app.with("CHECK", &check).sh(&format!(
        r#"set -e; mkdir -p ~ ../hers; cd ../hers
           {}
           sh -c "$CHECK"; cd ../app
           git quorum team new box --approver ann --approvals 1 --no-passphrase --check "$CHECK""#,
        tool.set
    ));
    if !run.out.contains("The team is ready.") {
        return Err(run.out + &run.err);
    }
    for file in &tool.files {
        if !app.world.path("home").join(file).is_file() {
            return Err(format!("It has not written {file}."));
        }
    }
    Ok(())
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn each_tool_finds_the_setting_that_it_has_written() {
    let only = std::env::var("ONLY_TOOL").ok();
    let mut failures = String::new();
    for (name, tool) in Catalog::read().tools {
        if only.as_ref().is_none_or(|wanted| name.starts_with(wanted))
            && let Err(output) = try_tool(&tool)
        {
            failures += &format!("\n== {name}\n{output}");
        }
    }
    assert!(failures.is_empty(), "{failures}");
}
