//! `git quorum join`: takes part in a ledger from this clone, or follows it as an observer.

use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::hints::Hint;
use crate::cli::reply::{incomplete, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, Reply};
use crate::client::setup::join::{Join, Joined, join};
use crate::client::{Code, WriteOptions, parse_name, public_key};
use crate::wording::describe_threshold;

/// Join a ledger as a member or as an observer.
///
/// Pins the ledger id, and remembers the member, the key and the remote of this clone. Without --as
/// the clone follows the ledger as an observer, which is enough to verify.
#[derive(Debug, clap::Args)]
pub struct JoinArgs {
    /// The ledger id, as its creator gave it to you. Without it, the ledger that is found is
    /// pinned.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// Do not join yet. Print the command with which a member proposes you as a new member. Needs
    /// --as and --key.
    #[arg(long, conflicts_with = "genesis")]
    request: bool,
    #[command(flatten)]
    write: WriteArgs,
}

/// How somebody becomes a member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct JoinRequest {
    /// What a member runs.
    command: String,
}

/// Makes the command with which a member proposes to add this user.
fn request(args: &WriteArgs) -> CommandResult {
    let (Some(member), Some(key)) = (&args.member, &args.key) else {
        let failure = Failure::of_code(Code::Usage, "--request needs a name and a key.");
        return Err(failure.hint("git quorum join --as NAME --key FILE --request"));
    };
    let name = parse_name(member)?;
    let key = public_key(key)?;
    let command = format!("git quorum charter add-member {name} '{key}'");
    let text = format!("send this line to a member, who can propose you with it:\n{command}");
    Reply::new(&JoinRequest { command }, text)
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum join --as bob --key ../keys/bob --genesis ID",
        "Join as bob, with the ledger id that its creator gave you.",
    ),
    (
        "git quorum join --as bob --key bob.pub --agent",
        "The same with a key in the ssh-agent.",
    ),
    (
        "git quorum join --genesis ID",
        "Follow a ledger without a key, to verify it.",
    ),
    (
        "git quorum join --as erin --key ../keys/erin --request",
        "What erin sends to a member in order to be proposed.",
    ),
];

pub const DATA: Data = Data::either::<Joined, JoinRequest>();

pub fn run(args: JoinArgs) -> CommandResult {
    if args.request {
        return request(&args.write);
    }
    let repo = shell::open_repo()?;
    let mut options = WriteOptions::from(args.write);
    options.key = options.key.as_deref().map(shell::absolute).transpose()?;
    let request = Join {
        genesis: args.genesis,
        options,
    };
    let answer = join(&repo, &shell::context(), &request)?;
    let next = match answer.view.member {
        Some(_) => "git quorum next",
        None => "git quorum status",
    };
    let joined = reply(answer, text, incomplete)?;
    Ok(joined.with_next(Some(Hint::command(next))))
}

fn text(joined: &Joined) -> String {
    let who = match &joined.member {
        Some(member) => format!("as {member}"),
        None => "as an observer".to_owned(),
    };
    format!(
        "joined ledger {} {who}\n{}",
        joined.ledger,
        describe_threshold(joined.n, joined.f, joined.q)
    )
}
