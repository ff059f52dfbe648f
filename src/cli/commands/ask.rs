//! `git quorum ask`: puts a question to the members.

use git_quorum_core::ledger::Ask;
use git_quorum_team::questions::ask::{AskPlan, Asked, ask, plan_question};
use git_quorum_team::{Writer, parse_name};

use crate::cli::CommandResult;
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_line, parse_text};
use crate::cli::texts::question::ids;

/// Ask the members a question, before anybody builds on a guess.
///
/// Members propose answers, review them, and decide one as they decide a change. A question blocks
/// nothing. Until it is answered, --reading says what to assume.
///
/// In a clone of `git quorum start`, a question goes to the owner. For a design that reviewers can
/// judge, use `git quorum decide`.
#[derive(Debug, clap::Args)]
pub(crate) struct AskArgs {
    /// A short name, such as storage: letters a to z, digits and hyphens.
    slug: String,
    /// The question: one line, at most 200 bytes.
    #[arg(short = 'm', long = "message", value_name = "QUESTION", value_parser = parse_line)]
    title: String,
    /// A description, at most 16384 bytes.
    #[arg(long, value_name = "TEXT", default_value = "", value_parser = parse_text)]
    description: String,
    /// An answer to choose from. Repeat for each, at most 16. Other answers are possible too.
    #[arg(long, value_name = "TEXT", value_parser = parse_line)]
    option: Vec<String>,
    /// What to assume until the question is answered.
    #[arg(long, value_name = "TEXT", value_parser = parse_line)]
    reading: Option<String>,
    /// Show whether other questions have this name, and sign nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum ask storage -m 'Where do we keep recipes?' --option SQLite --option Files --reading Files",
    "Ask before you build. Until it is answered, everybody uses files.",
)];

pub(crate) const DATA: Data = Data::either::<Asked, AskPlan>();

pub(crate) fn run(args: AskArgs) -> CommandResult {
    let question = Ask {
        options: args.option,
        reading: args.reading,
        slug: parse_name(&args.slug)?,
        text: args.description,
        title: args.title,
    };
    let context = shell::context();
    let session = shell::open_session(&context)?;
    if args.dry_run {
        return reply(plan_question(&session, &question)?, ask_plan_text, never);
    }
    let mut writer = Writer::open(session, &context, &args.write.into())?;
    reply(ask(&mut writer, question)?, asked_text, never)
}

fn asked_text(asked: &Asked) -> String {
    let first = if asked.existing {
        "asked before"
    } else {
        "asked"
    };
    format!("{first}: {}, question {}", asked.slug, asked.id.short())
}

fn ask_plan_text(plan: &AskPlan) -> String {
    let slug = &plan.slug;
    let same = ids(&plan.same_slug);
    if same.is_empty() {
        format!("nothing was signed; {slug} would be a new question")
    } else {
        format!(
            "nothing was signed; {slug} would be the short name of several questions: {same}\n    one \
             answer can settle all of them"
        )
    }
}
