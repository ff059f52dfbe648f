//! The files that make systemd and launchd run the service.

use maud::html;

/// The name of the service for systemd, and for launchd.
pub(super) const UNIT: &str = "git-quorum.service";
pub(super) const LABEL: &str = "git-quorum.serve";

/// Returns whether the text of a unit or of a property list has its last part.
pub(super) fn is_whole(text: &str) -> bool {
    text.contains("\nWantedBy=default.target") || text.contains("</plist>")
}

/// Returns a unit for `systemd --user`.
pub(super) fn systemd(program: &str, variables: &[(&str, String)]) -> String {
    let mut environment = String::new();
    for (name, value) in variables {
        environment += &format!("Environment={}\n", quoted(&format!("{name}={value}")));
    }
    // systemd refuses some characters in the path of a program, but none in an argument.
    let program = quoted(&program.replace('$', "$$"));
    format!(
        "# Written by `git quorum start`.\n\
         [Unit]\nDescription=git-quorum: reviews, tests and lands changes\n\n\
         [Service]\nExecStart=/bin/sh -c 'exec \"$$0\" serve' {program}\n{environment}\
         SyslogIdentifier=git-quorum\n\
         Restart=on-failure\nRestartSec=2\n\
         # A test that runs out of memory must not end the service.\nOOMPolicy=continue\n\n\
         [Install]\nWantedBy=default.target\n"
    )
}

/// Quotes one word by the rules of systemd.syntax(7), and hides it from specifiers.
fn quoted(word: &str) -> String {
    let mut text = String::from('"');
    for c in word.chars() {
        match c {
            '"' | '\\' => text.extend(['\\', c]),
            '%' => text += "%%",
            _ if c.is_ascii_control() => text += &format!("\\x{:02x}", u32::from(c)),
            _ => text.push(c),
        }
    }
    text + "\""
}

/// Returns a property list for a launchd agent.
pub(super) fn launchd(program: &str, variables: &[(&str, String)], log: &str) -> String {
    let list = html! {
        plist version="1.0" { dict {
            key { "Label" } string { (LABEL) }
            key { "ProgramArguments" } array { string { (program) } string { "serve" } }
            key { "EnvironmentVariables" } dict {
                @for (name, value) in variables { key { (name) } string { (value) } }
            }
            // Otherwise launchd throttles the processor and the disk, also for the tests.
            key { "ProcessType" } string { "Interactive" }
            key { "RunAtLoad" } (maud::PreEscaped("<true/>"))
            key { "KeepAlive" } dict { key { "SuccessfulExit" } (maud::PreEscaped("<false/>")) }
            key { "StandardErrorPath" } string { (log) }
        } }
    };
    let body = list.into_string().replace("<key>", "\n<key>");
    format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{body}\n")
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    const ODD: &str = "/a b/\"c\" <d> & 100%h $HOME\\";

    #[test]
    fn a_file_that_is_cut_short_is_not_whole() {
        for text in [systemd(ODD, &[]), launchd(ODD, &[], "/log")] {
            assert!(is_whole(&text) && !is_whole(&text[..text.len() - 2]));
        }
    }

    #[test]
    fn odd_paths_stay_one_word_in_a_unit() {
        let unit = systemd(ODD, &[("PATH", ODD.to_owned())]);
        assert!(unit.contains(r#" "/a b/\"c\" <d> & 100%%h $$HOME\\""#));
        assert!(unit.contains(r#"Environment="PATH=/a b/\"c\" <d> & 100%%h $HOME\\""#));
    }

    #[test]
    #[cfg_attr(not(has_systemd), ignore = "systemd-analyze is not installed")]
    fn systemd_accepts_the_unit() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join(UNIT);
        std::fs::write(&file, systemd(ODD, &[("PATH", ODD.to_owned())])).unwrap();
        let mut verify = Command::new("systemd-analyze");
        verify.env("XDG_RUNTIME_DIR", directory.path());
        let output = verify
            .args(["--user", "verify"])
            .arg(&file)
            .output()
            .unwrap();
        let complaints = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{complaints}");
        assert!(!complaints.contains(UNIT), "{complaints}");
    }

    #[test]
    #[cfg_attr(not(has_python), ignore = "python3 is not installed")]
    fn a_reader_of_property_lists_finds_the_same_values() {
        let list = launchd(ODD, &[("PATH", ODD.to_owned())], "/log");
        let read =
            "import json, plistlib, sys; print(json.dumps(plistlib.loads(sys.argv[1].encode())))";
        let output = Command::new("python3").args(["-c", read, &list]).output();
        let found: serde_json::Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
        assert_eq!(found["ProgramArguments"], serde_json::json!([ODD, "serve"]));
        assert_eq!(found["EnvironmentVariables"]["PATH"], ODD);
        assert_eq!(found["ProcessType"], "Interactive");
        assert_eq!(found["KeepAlive"]["SuccessfulExit"], false);
    }
}
