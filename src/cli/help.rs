//! What `--help` and the man pages show beside the options: groups of commands, exit statuses, the
//! environment, settings and files. The examples of a command are in the file of that command.

use std::collections::BTreeMap;
use std::fmt::Display;

use clap::{Arg, ArgAction, Command};
use git_quorum_team::Exit;

use super::style;
use super::table::{Examples, Group, Table};

/// A row of a help section: a name or a command line, and its description.
pub(crate) type Row = (&'static str, &'static str);

/// The commands that `-h` shows, under what they are used for.
const SUMMARY: &[(&str, &[&str])] = &[
    (
        "Install hooks that refuse what was not approved",
        &["team", "install", "doctor", "demo"],
    ),
    (
        "Push signed proposals, and review them",
        &[
            "propose", "next", "review", "show", "approve", "reject", "status",
        ],
    ),
    ("Verify who approved what", &["verify", "why", "audit"]),
    (
        "Have models review for you",
        &["preview", "start", "dashboard", "stop"],
    ),
];

/// Examples of the program as a whole.
pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum demo",
        "Watch a team decide, on real repositories in a temporary directory.",
    ),
    (
        "git quorum team new",
        "Set up you and your coding agents in this clone.",
    ),
    (
        "git quorum team new alice bob carol dave --check 'make test'",
        "Create a team of four, in which each change must pass the tests.",
    ),
    (
        "git quorum team watch",
        "Test, vote and land for the members of this clone.",
    ),
    (
        "git quorum propose -m 'Say hello'",
        "Propose HEAD for the protected branch.",
    ),
    (
        "git quorum next",
        "See what is waiting on you, with the command for each task.",
    ),
    (
        "git quorum approve 1f3a -m 'It says hello.'",
        "Approve a proposal. Votes follow automatically.",
    ),
    ("git quorum why src/main.rs:12", "See who approved a line."),
    (
        "git quorum verify",
        "Check, offline, that the refs hold what was decided.",
    ),
];

/// The environment variables that the program reads.
pub(crate) const ENVIRONMENT: &[Row] = &[
    (
        "GIT_QUORUM_MEMBER",
        "The member to write as. --as overrides it.",
    ),
    (
        "GIT_QUORUM_KEY",
        "The member's key file. --key overrides it.",
    ),
    (
        "GIT_QUORUM_PASSPHRASE",
        "The passphrase of an encrypted key.",
    ),
    (
        "GIT_QUORUM_PASSPHRASE_FILE",
        "A file that holds the passphrase.",
    ),
    (
        "GIT_QUORUM_STATE",
        "The directory of the sign state. Default: $XDG_STATE_HOME/git-quorum.",
    ),
    (
        "GIT_QUORUM_LOG",
        "What to log: info (-v), debug (-vv), or a list like info,repo=debug.",
    ),
    ("SSH_AUTH_SOCK", "The ssh-agent that signs with --agent."),
    ("NO_COLOR", "Not empty: no colours. --color overrides it."),
    (
        "CLICOLOR_FORCE",
        "Other than 0: colours even where there is no terminal.",
    ),
    ("CLICOLOR", "0: no colours."),
    (
        "GIT_PROGRESS_DELAY",
        "Seconds before progress is shown on a terminal. Default: 0.5.",
    ),
];

/// Settings of Git that are read.
pub(crate) const SETTINGS: &[Row] = &[
    (
        "quorum.ledger",
        "The id of the only ledger that this clone trusts.",
    ),
    ("quorum.member", "The member of this clone."),
    ("quorum.key", "The file with the member's key."),
    (
        "quorum.signState",
        "A directory for the member's sign state, relative to .git. Use it only for a key that no other clone uses.",
    ),
    ("quorum.owner", "The owner of this clone's panel."),
    (
        "quorum.ownerKey",
        "The file with the owner's key. Its passphrase comes only from a terminal.",
    ),
    ("quorum.agent", "Whether the ssh-agent signs."),
    (
        "quorum.remote",
        "The remote to sync with. By default origin, or the only one.",
    ),
    (
        "quorum.testsNeedService",
        "true if the tests use a service of this machine, so that only a run after the approvals can \
         pass. false if they use none. By default the trial and later runs decide.",
    ),
    (
        "quorum.skipTrial",
        "true if no command tries the checks on the protected branch.",
    ),
    (
        "quorum.skipHooks",
        "true if `propose` skips your own pre-push and commit-msg hooks.",
    ),
    (
        "quorum.desktopNotifications",
        "false if the watcher does not notify your desktop of your tasks.",
    ),
    (
        "quorum.landingAccount",
        "true if only a landing account may push to protected refs. `team watch` and waiting commands then land nothing, and the output suggests no `land`.",
    ),
    (
        "quorum.panel",
        "The ledger id, in a clone that `start` set up.",
    ),
    (
        "quorum.runner",
        "A command that runs proposed code apart from your keys.",
    ),
    (
        "quorum.confine",
        "true if no proposed code runs without confinement or a runner, whatever approvals it has. It wins over quorum.unconfined. A watcher with --confine sets it.",
    ),
    (
        "quorum.unconfined",
        "true if proposed code runs unconfined, as with --unconfined, so that it can read your keys. A watcher then tests only approved changes.",
    ),
    (
        "quorum.read",
        "A further path that confined tests may read. It can have several values, and --read adds one.",
    ),
    (
        "quorum.reviewers",
        "The file with the programs of the team's models. --reviewer writes both.",
    ),
    (
        "quorum.ciTokenFile",
        "The file with the token that reads the forge's CI, for checks that name workflows or statuses.",
    ),
    (
        "quorum.ciUrl",
        "The address of the repository's page on the forge, for those checks. By default it follows from the remote.",
    ),
    (
        "quorum.logLines",
        "How many of the last lines of a failure's log are shown. By default 20. With 0, no log of a failure leaves this tester.",
    ),
    (
        "quorum.maxUnreviewed",
        "How many open proposals that nobody has reviewed a member of a team may have. For agents \
         that share a key, it applies to each worktree. By default 200.",
    ),
    (
        "quorum.patience",
        "The round timeout: how long a member waits for others before it starts another round, in seconds, or as 500ms. By default the charter's patience_seconds, which is 10 if not set. All members should use the same value.",
    ),
    (
        "quorum.syncTimeout",
        "How long a remote may stay silent before the command fails with UNREACHABLE, in seconds, or as 500ms. By default 120, and 10 for the first answer of the service of `start`; 0 means no limit. A slow transfer and a prompt for a passphrase do not count as silence.",
    ),
    (
        "quorum.landingKey, quorum.landingUrl",
        "The private SSH key with which this clone lands decisions, and the address at which it logs in. `team reserve` sets both. The server's key is pinned in a file beside the key, whose name ends in .known_hosts.",
    ),
    (
        "quorum.spotChecks, quorum.spotSeed",
        "The percentage of decided changes that `next` offers for a spot check, and the seed of that sample.",
    ),
    (
        "quorum.requestedKey",
        "The key file of `join --request`. The clone joins with it once the charter lists it.",
    ),
    (
        "quorum.team.author",
        "The author that speaks in a working tree without a member of its own.",
    ),
    (
        "quorum.team.keys, quorum.team.NAME.folder",
        "Where `team new` put the keys, and the directory of a member.",
    ),
    (
        "color.quorum, color.ui",
        "Colours, as Git reads them: auto, always, never.",
    ),
    (
        "core.pager, pager.quorum, color.pager",
        "The pager of `show` and `diff` on a terminal, as Git reads them. `git --no-pager quorum` uses none.",
    ),
];

/// Where things are kept.
pub(crate) const FILES: &[Row] = &[
    (
        "refs/quorum/",
        "The ledger: a genesis, a lane for each member, the proposed commits, and what remotes showed.",
    ),
    (
        "refs/quorum-logs/",
        "On the server, or in a clone that has none: the logs of failures, which may be deleted.",
    ),
    (
        "<git dir>/quorum/",
        "Caches, logs and timers, which may be deleted. Keep the rest: unsigned reviews, what the clone has seen in `seen/`, and on a server the hooks in `chained/`.",
    ),
    (
        "<git dir>/hooks/quorum/",
        "The scripts and settings of a clone's hooks. If hooks/ is a link, they are in <git dir>/quorum/.",
    ),
    (
        "$XDG_DATA_HOME/git-quorum/deliveries/",
        "Which turns a watcher has taken to their agents, and how often it has started each one.",
    ),
    (
        "$XDG_DATA_HOME/git-quorum/settings/",
        "The confirmed settings of a tester that shares its clone with an author (in ~/.local/share by default).",
    ),
    (
        "$XDG_STATE_HOME/git-quorum/",
        "The sign state (~/.local/state by default): what the member's key has signed. Do not delete it: it keeps the member from voting twice. It also holds the keys that git-quorum makes, in clones/ the ledger that a person has agreed to for each clone, and in former-ledgers/ the bundles of `uninstall --all`.",
    ),
];

/// Groups the commands in the help, and adds the text below the options of every command.
pub(crate) fn complete(root: Command, table: Table) -> Command {
    let more = format!(
        "{}\n\n{}\n\n{}\n\nMore: git quorum help COMMAND\nMan pages, for `git quorum --help`: git quorum man --install",
        example_lines(EXAMPLES),
        section("Exit status", &statuses()),
        section("Environment", ENVIRONMENT),
    );
    // `before-help` is the only part of a template above the options that differs between `-h` and
    // `--help`.
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{{before-help}}{}\n{{options}}{{after-help}}",
        heading("Options of every command"),
    );
    let groups = grouped_commands(&root, table);
    let summary = short_list(&root);
    with_examples(root, "", table)
        .help_template(template)
        .before_help(summary)
        .after_help(
            "`git quorum help` lists all commands, and `git quorum COMMAND -h` explains one.",
        )
        .before_long_help(long_list(&groups))
        .after_long_help(more)
}

type Groups = BTreeMap<Group, Vec<Command>>;

fn grouped_commands(root: &Command, table: Table) -> Groups {
    let mut groups = Groups::new();
    for row in table {
        if let (Some(group), Some(command)) = (row.group, root.find_subcommand(row.name)) {
            groups.entry(group).or_default().push(command.clone());
        }
    }
    groups
}

/// Describes every command, under the heading of its group.
fn long_list(groups: &Groups) -> String {
    let sections: Vec<_> = groups
        .iter()
        .map(|(group, commands)| command_section(group.heading(), commands))
        .collect();
    sections.join("\n\n")
}

/// Describes the commands of [`SUMMARY`].
fn short_list(root: &Command) -> String {
    let mut sections = Vec::new();
    for (title, names) in SUMMARY {
        let commands = names.iter().filter_map(|name| root.find_subcommand(name));
        let ordered = commands
            .enumerate()
            .map(|(index, command)| command.clone().display_order(index));
        sections.push(command_section(title, &Vec::from_iter(ordered)));
    }
    sections.join("\n\n")
}

/// clap has no groups of commands, so it lays out each section as a program of its own.
fn command_section(title: &str, commands: &[Command]) -> String {
    let section = Command::new("section")
        .styles(style::HELP)
        .subcommands(commands)
        .disable_help_subcommand(title != Group::Tools.heading())
        .help_template(heading(title) + "\n{subcommands}")
        .render_help();
    section.ansi().to_string().trim_end().to_owned()
}

fn heading(title: &str) -> String {
    let colour = *style::HELP.get_header();
    format!("{colour}{title}:{colour:#}")
}

/// Adds the help flag to a command, and the flag and the examples to its subcommands in `table`.
fn with_examples(mut command: Command, path: &str, table: Table) -> Command {
    for row in table {
        let sub_path = format!("{path} {}", row.name);
        command = command.mut_subcommand(row.name, |mut sub| {
            if !row.examples.is_empty() {
                sub = sub.after_long_help(example_lines(row.examples));
            }
            with_examples(sub, sub_path.trim_start(), row.subcommands())
        });
    }
    command.disable_help_flag(true).arg(help_flag(path))
}

/// The options `-h` and `--help`. The summary names `git quorum help` for more, because Git itself
/// handles `git quorum --help`, with a man page that may not be installed.
fn help_flag(path: &str) -> Arg {
    let more = ["git quorum help", path].join(" ");
    Arg::new("help")
        .short('h')
        .long("help")
        .action(ArgAction::Help)
        .help(format!("Print help (see more with '{}')", more.trim_end()))
        .long_help("Print help (see a summary with '-h')")
}

/// Every exit status as text, and its meaning.
pub(crate) fn statuses() -> Vec<(String, &'static str)> {
    Exit::ALL
        .iter()
        .map(|exit| (exit.number().to_string(), exit.meaning()))
        .collect()
}

fn example_lines(rows: &[Row]) -> String {
    let lines = rows
        .iter()
        .map(|(line, what)| format!("\n  {}\n      {what}", line.replace('\n', "\n  ")));
    format!("Examples:{}", lines.collect::<String>())
}

fn section(title: &str, rows: &[(impl AsRef<str> + Display, &str)]) -> String {
    let widths = rows.iter().map(|(name, _)| name.as_ref().len());
    let width = widths.max().unwrap_or(0);
    let lines = rows
        .iter()
        .map(|(name, meaning)| format!("\n  {name:<width$}  {meaning}"));
    format!("{title}:{}", lines.collect::<String>())
}
