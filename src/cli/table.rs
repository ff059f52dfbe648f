//! How commands are declared. The parser, the help, the man pages and the schemas all read the
//! table that `command_table!` builds.

use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::output::CommandResult;

/// Command lines for the help, each with what it does.
pub(crate) type Examples = &'static [(&'static str, &'static str)];

/// The commands of the program, or the subcommands of one command.
pub(crate) type Table = &'static [CommandRow];

/// One command of a table.
pub(crate) struct CommandRow {
    pub name: &'static str,
    /// The value of `command` in the JSON envelope. A renaming does not change it.
    pub json_name: &'static str,
    /// `None` for subcommands and hidden commands.
    pub group: Option<Group>,
    pub add_args: fn(clap::Command) -> clap::Command,
    pub examples: Examples,
    pub data: Data,
}

impl CommandRow {
    pub(crate) fn subcommands(&self) -> Table {
        match self.data {
            Data::Subcommands(table) => table,
            Data::Schema(_) | Data::Unspecified => &[],
        }
    }
}

/// A section in the list of commands. The help shows the sections in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Group {
    /// What a team needs, from its setup to its first landed change.
    Start,
    Work,
    Look,
    Questions,
    Trust,
    Evidence,
    SetUp,
    Panels,
    Tools,
}

impl Group {
    pub(crate) fn heading(self) -> &'static str {
        match self {
            Self::Start => "Start here",
            Self::Work => "Work on proposals",
            Self::Look => "Read the ledger",
            Self::Questions => "Settle questions",
            Self::Trust => "Verify the ledger",
            Self::Evidence => "Produce evidence",
            Self::SetUp => "Manage keys, rules and hooks",
            Self::Panels => "Have models review for you",
            Self::Tools => "Tools",
        }
    }
}

/// The type of `data` in the JSON envelope of a command.
#[derive(Clone, Copy)]
pub(crate) enum Data {
    Schema(fn(&mut SchemaGenerator) -> Schema),
    /// Each subcommand has its own type.
    Subcommands(Table),
    /// The output is for Git, `man` or a shell, and has no schema.
    Unspecified,
}

impl Data {
    pub(crate) const fn of<T: JsonSchema>() -> Self {
        Self::Schema(SchemaGenerator::subschema_for::<T>)
    }

    /// The data of a command with two kinds of output.
    pub(crate) const fn either<A: JsonSchema, B: JsonSchema>() -> Self {
        Self::Schema(|generator| {
            let first = generator.subschema_for::<A>();
            let second = generator.subschema_for::<B>();
            schemars::json_schema!({"anyOf": [first, second]})
        })
    }

    /// The same for five kinds.
    pub(crate) const fn any_of<
        A: JsonSchema,
        B: JsonSchema,
        C: JsonSchema,
        D: JsonSchema,
        E: JsonSchema,
    >() -> Self {
        Self::Schema(|generator| {
            let first = generator.subschema_for::<A>();
            let second = generator.subschema_for::<B>();
            let third = generator.subschema_for::<C>();
            let fourth = generator.subschema_for::<D>();
            let fifth = generator.subschema_for::<E>();
            schemars::json_schema!({"anyOf": [first, second, third, fourth, fifth]})
        })
    }
}

/// A command or subcommand with the words that call it.
pub(crate) struct Located {
    /// For example `charter show`.
    pub path: String,
    pub row: &'static CommandRow,
}

impl Located {
    /// Returns whether JSON prints this name for the command. It names no subcommand.
    pub(crate) fn is_named_in_json(&self, name: &str) -> bool {
        self.path == self.row.name && self.row.json_name == name
    }
}

/// Lists all commands, each followed by its subcommands.
pub(crate) fn walk(table: Table) -> Vec<Located> {
    let mut all = Vec::new();
    for row in table {
        all.push(Located {
            path: row.name.to_owned(),
            row,
        });
        for sub in walk(row.subcommands()) {
            all.push(Located {
                path: format!("{} {}", row.name, sub.path),
                row: sub.row,
            });
        }
    }
    all
}

/// An enum of parsed commands. `command_table!` implements this trait.
pub(crate) trait Commands {
    const TABLE: Table;

    fn json_name(&self) -> &'static str;

    fn run(self) -> CommandResult;
}

/// Declares an enum of commands and its table, from one row for each command:
///
/// ```text
/// Variant(module::Args) "name" [as "name in JSON"] [in Group] [, with(more arguments of run)];
/// ```
///
/// The module defines `run`, `EXAMPLES` and `DATA`. The doc comment of `Args` is the help.
macro_rules! command_table {
    (@optional) => { None };
    (@optional $value:expr) => { Some($value) };
    (@first $name:literal $($other:literal)?) => { $name };
    (
        $visibility:vis enum $commands:ident;
        $(
            $(#[$attribute:meta])*
            $variant:ident($module:ident::$args:ident) $name:literal
            $(as $json:literal)? $(in $group:ident)? $(, with($($more:expr),*))?;
        )*
    ) => {
        #[derive(Debug, clap::Subcommand)]
        #[allow(clippy::large_enum_variant, reason = "a process parses one command")]
        $visibility enum $commands {$(
            $(#[$attribute])*
            #[command(name = $name)]
            $variant($module::$args),
        )*}

        impl $crate::cli::table::Commands for $commands {
            const TABLE: $crate::cli::table::Table = &[$($crate::cli::table::CommandRow {
                name: $name,
                json_name: command_table!(@first $($json)? $name),
                group: command_table!(@optional $($crate::cli::table::Group::$group)?),
                add_args: <$module::$args as clap::Args>::augment_args,
                examples: $module::EXAMPLES,
                data: $module::DATA,
            }),*];

            fn json_name(&self) -> &'static str {
                match self {
                    $(Self::$variant(_) => command_table!(@first $($json)? $name),)*
                }
            }

            fn run(self) -> $crate::cli::CommandResult {
                // Commands run inside `despite_damage`, and hooks call it themselves.
                git_quorum_repository::store::reading_lazily(|| match self {
                    $(Self::$variant(args) => $module::run(args $($(, $more)*)?),)*
                })
            }
        }
    };
}

pub(super) use command_table;
