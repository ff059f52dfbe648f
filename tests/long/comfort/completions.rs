//! The long stories that go with `tests/program/comfort/completions.rs`.

use std::path::Path;

use testutils::fixtures::comfort::{finished, install, with_path};
use testutils::world::World;

/// The beginnings of command lines, and a word that must be among the completions of each.
const LINES: &[(&str, &str)] = &[
    ("git-quorum propo", "propose"),
    ("git-quorum propose --mer", "--merge"),
    ("git-quorum charter sho", "show"),
    ("git quorum propo", "propose"),
    ("git quorum propose --mer", "--merge"),
    ("git quorum charter sho", "show"),
];

/// Git's own completion for bash, where Debian installs it.
const GIT_FOR_BASH: &str = "/usr/share/bash-completion/completions/git";

#[test]
fn bash_completes() {
    let world = World::new();
    let prefix = install(&world);
    let script = r#"
        . "$1"; . "$2"; shift 2
        for line; do
            COMP_WORDS=($line); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); COMP_LINE=$line; COMP_POINT=${#line}; COMPREPLY=()
            name=$(complete -p ${COMP_WORDS[0]} | sed 's/.*-F \([^ ]*\) .*/\1/')
            $name "${COMP_WORDS[0]}" "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD-1]}"
            echo ${COMPREPLY[@]}
        done"#;
    let mut bash = world.command("bash", &world.path(""));
    with_path(&mut bash, &prefix);
    bash.args(["--norc", "--noprofile", "-c", script, "bash", GIT_FOR_BASH]);
    bash.arg(prefix.join("share/bash-completion/completions/git-quorum"));
    let more = [("git -C . quorum propo", "propose"), ("git quo", "quorum")];
    let lines: Vec<_> = LINES.iter().chain(&more).collect();
    let out = finished(bash.args(lines.iter().map(|(line, _)| *line)));
    let found: Vec<_> = out.lines().map(str::trim).collect();
    assert_eq!(
        found,
        lines.iter().map(|(_, word)| *word).collect::<Vec<_>>()
    );
}

#[test]
fn zsh_completes() {
    let world = World::new();
    let prefix = install(&world);
    // Starts a second shell at its own terminal. It types each line and a tab, and writes the
    // completed line to a file.
    let script = r#"
        zmodload zsh/zpty
        zpty z 'TERM=dumb zsh -f -i'
        zpty -w z "PS1=; fpath=($1 \$fpath); autoload -Uz compinit; compinit -u -D; bindkey '^I' complete-word; print -r RE''ADY"
        zpty -r z out '*READY*'
        for line in "${@:2}"; do
            zpty -n -w z "$line"$'\t\001print -r "\005" >> lines; print DO\'\'NE\n'
            zpty -r z out '*DONE*'
        done
        zpty -d z
        cat lines"#;
    let mut zsh = world.command("zsh", &world.path(""));
    with_path(&mut zsh, &prefix);
    zsh.args(["-f", "-c", script, "zsh"])
        .arg(prefix.join("share/zsh/site-functions"));
    let out = finished(zsh.args(LINES.iter().map(|(line, _)| *line)));
    let expected = LINES.iter().map(|(line, word)| whole(line, word));
    assert_eq!(
        out.lines().map(str::trim_end).collect::<Vec<_>>(),
        expected.collect::<Vec<_>>()
    );
}

/// The line with its last word completed.
fn whole(line: &str, word: &str) -> String {
    format!("{} {word}", line.rsplit_once(' ').unwrap().0)
}

#[test]
fn fish_completes() {
    let world = World::new();
    let prefix = install(&world);
    let installed = Path::new("share/fish/vendor_completions.d/git-quorum.fish");
    for (line, word) in LINES {
        let mut fish = world.command("fish", &world.path(""));
        with_path(&mut fish, &prefix);
        let script = format!(
            "source {}; complete -C '{line}'",
            prefix.join(installed).display()
        );
        let out = finished(fish.args(["--no-config", "-c", &script]));
        let found: Vec<_> = out
            .lines()
            .filter_map(|line| line.split('\t').next())
            .collect();
        assert!(found.contains(word), "{line}: {out}");
    }
}
