//! The files that make systemd and launchd run the service or a team's watcher.

use maud::html;

pub(super) const AGENT_SOCKET: &str = "SSH_AUTH_SOCK";

/// A process for a service manager to run.
#[derive(Clone)]
pub struct Unit {
    /// Its name for systemd, without `.service`.
    pub name: String,
    /// Its name for launchd.
    pub label: String,
    /// The command that writes the unit.
    pub origin: String,
    pub description: &'static str,
    pub program: String,
    pub arguments: Vec<String>,
    pub variables: Vec<(String, String)>,
    /// Where launchd puts the standard error. systemd has its journal.
    pub log: String,
    /// Whether launchd puts the standard output there too.
    pub logs_output: bool,
    pub restart_seconds: u32,
    /// The exit statuses after which its manager does not start it again.
    pub final_statuses: &'static [u8],
}

impl Unit {
    pub(crate) fn systemd_name(&self) -> String {
        format!("{}.service", self.name)
    }

    /// Returns the unit without its ssh-agent, if the manager provides that one. The socket will have
    /// another path after the next login, which the manager knows.
    pub(crate) fn leaving_agent_to_manager(&self, is_provided: impl Fn(&str) -> bool) -> Self {
        let mut unit = self.clone();
        unit.variables
            .retain(|(name, value)| name != AGENT_SOCKET || !is_provided(value));
        unit
    }

    fn final_statuses_with(&self, separator: &str) -> String {
        Vec::from_iter(self.final_statuses.iter().map(u8::to_string)).join(separator)
    }
}

/// Returns whether the text of a unit or of a property list has its last part.
pub(super) fn is_whole(text: &str) -> bool {
    text.contains("\nWantedBy=default.target") || text.contains("</plist>")
}

/// Returns whether the text of a unit for systemd chooses the ssh-agent itself.
pub(super) fn names_agent(text: &str) -> bool {
    text.contains(&format!("{AGENT_SOCKET}="))
}

/// Returns a unit for `systemd --user`.
pub(super) fn systemd(unit: &Unit) -> String {
    let Unit {
        origin,
        description,
        restart_seconds,
        ..
    } = unit;
    // systemd refuses some characters in the path of a program, but none in an argument.
    let mut command = String::from(r#"/bin/sh -c 'exec "$$0" "$$@"'"#);
    for word in [&unit.program].into_iter().chain(&unit.arguments) {
        command += &format!(" {}", quoted(&word.replace('$', "$$")));
    }
    let mut settings = String::new();
    for (name, value) in &unit.variables {
        settings += &format!("Environment={}\n", quoted(&format!("{name}={value}")));
    }
    if !unit.final_statuses.is_empty() {
        settings += &format!(
            "RestartPreventExitStatus={}\n",
            unit.final_statuses_with(" ")
        );
    }
    format!(
        "# Written by `{origin}`.\n\
         [Unit]\nDescription=git-quorum: {description}\n\n\
         [Service]\nExecStart={command}\n{settings}\
         SyslogIdentifier=git-quorum\n\
         Restart=on-failure\nRestartSec={restart_seconds}\n\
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
pub(super) fn launchd(unit: &Unit) -> String {
    let list = html! {
        plist version="1.0" { dict {
            key { "Label" } string { (unit.label) }
            key { "ProgramArguments" } array {
                @for word in launchd_command(unit) { string { (word) } }
            }
            key { "EnvironmentVariables" } dict {
                @for (name, value) in &unit.variables { key { (name) } string { (value) } }
            }
            // Otherwise launchd throttles the processor and the disk, also for the tests.
            key { "ProcessType" } string { "Interactive" }
            key { "RunAtLoad" } (maud::Html::from_already_escaped_const("<true/>"))
            key { "KeepAlive" } dict { key { "SuccessfulExit" } (maud::Html::from_already_escaped_const("<false/>")) }
            @if unit.logs_output { key { "StandardOutPath" } string { (unit.log) } }
            key { "StandardErrorPath" } string { (unit.log) }
        } }
    };
    let body = list.into_string().replace("<key>", "\n<key>");
    format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{body}\n")
}

/// launchd starts a program again after every status but 0, so a shell turns final ones into that.
fn launchd_command(unit: &Unit) -> Vec<String> {
    let mut words = Vec::new();
    if !unit.final_statuses.is_empty() {
        let statuses = unit.final_statuses_with("|");
        let script = format!(
            r#"trap 'kill $!' TERM; "$0" "$@" & wait $!; s=$?; case $s in {statuses}) s=0; esac; exit $s"#
        );
        words.extend(["/bin/sh".to_owned(), "-c".to_owned(), script]);
    }
    words.push(unit.program.clone());
    words.extend_from_slice(&unit.arguments);
    words
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    const ODD: &str = "/a b/\"c\" <d> & 100%h $HOME\\";

    const UNIT: &str = "git-quorum.service";

    fn odd_unit() -> Unit {
        Unit {
            name: "git-quorum".to_owned(),
            label: "git-quorum.serve".to_owned(),
            origin: "git quorum start".to_owned(),
            description: "a test",
            program: ODD.to_owned(),
            arguments: vec!["serve".to_owned()],
            variables: vec![("PATH".to_owned(), ODD.to_owned())],
            log: "/log".to_owned(),
            logs_output: true,
            restart_seconds: 2,
            final_statuses: &[6, 7],
        }
    }

    #[test]
    fn a_file_that_is_cut_short_is_not_whole() {
        for text in [systemd(&odd_unit()), launchd(&odd_unit())] {
            assert!(is_whole(&text) && !is_whole(&text[..text.len() - 2]));
        }
    }

    #[test]
    fn launchd_takes_only_a_final_status_for_a_success() {
        for (status, expected) in [(0, 0), (1, 1), (6, 0), (7, 0), (67, 67)] {
            let words = launchd_command(&Unit {
                program: "/bin/sh".to_owned(),
                arguments: vec!["-c".to_owned(), format!("exit {status}")],
                ..odd_unit()
            });
            let ended = Command::new(&words[0]).args(&words[1..]).status().unwrap();
            assert_eq!(ended.code(), Some(expected), "{status}");
        }
    }

    #[test]
    fn odd_paths_stay_one_word_in_a_unit() {
        let unit = systemd(&odd_unit());
        assert!(unit.contains(r#" "/a b/\"c\" <d> & 100%%h $$HOME\\""#));
        assert!(unit.contains(r#"Environment="PATH=/a b/\"c\" <d> & 100%%h $HOME\\""#));
    }

    #[test]
    #[cfg_attr(not(has_systemd), ignore = "systemd-analyze is not installed")]
    fn systemd_accepts_the_unit() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join(UNIT);
        std::fs::write(&file, systemd(&odd_unit())).unwrap();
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
        let list = launchd(&odd_unit());
        let read =
            "import json, plistlib, sys; print(json.dumps(plistlib.loads(sys.argv[1].encode())))";
        let output = Command::new("python3").args(["-c", read, &list]).output();
        let found: serde_json::Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
        let words = found["ProgramArguments"].as_array().unwrap();
        assert_eq!(words[3..], [ODD, "serve"]);
        assert_eq!(found["StandardOutPath"], "/log");
        assert_eq!(found["EnvironmentVariables"]["PATH"], ODD);
        assert_eq!(found["ProcessType"], "Interactive");
        assert_eq!(found["KeepAlive"]["SuccessfulExit"], false);
    }
}
