//! `git quorum join`: takes part in a ledger from this clone, or follows it as an observer.

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_gate::install::is_installed;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::wording::{describe_approval_rules, describe_threshold};
use git_quorum_team::session::own_key::OwnKey;
use git_quorum_team::session::settings::configured_member;
use git_quorum_team::setup::join::{Join, Joined, join};
use git_quorum_team::setup::join_request::NonVoter;
use git_quorum_team::setup::join_request::{JoinRequest, RequestNeeds, Wishes, request_to_join};
use git_quorum_team::{Answer, Code, Session, WriteOptions, parse_name};

use crate::cli::approver_keys::{ApproverKeys, PassphraseArgs};
use crate::cli::reply::{incomplete, never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, presentation};

/// Join a ledger as a member or as an observer.
///
/// Pins the ledger id, and remembers the member, the key and the remote of this clone. Without --as
/// the clone follows the ledger as an observer, which is enough to verify.
#[derive(Debug, clap::Args)]
pub(crate) struct JoinArgs {
    /// The ledger id, as its creator gave it to you. Without it, the ledger that is found is
    /// pinned.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// Do not join yet. Make a key, unless --key names one, and print what to send to the team.
    /// A new member needs --as. Running it again prints the same key.
    #[arg(long, conflicts_with = "genesis")]
    request: bool,
    /// With --request: ask to replace the key that you have. You get a new name too, such as bob-2.
    #[arg(long, requires = "request")]
    new_key: bool,
    /// With --request: ask to be a person who approves, but neither votes nor tests.
    #[arg(long, requires = "request")]
    approver: bool,
    /// With --request: ask to be a member who only proposes and comments, such as a coding agent.
    #[arg(long, requires = "request", conflicts_with = "approver")]
    author: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    #[command(flatten)]
    write: WriteArgs,
}

fn request(options: &WriteOptions, wishes: Wishes, keys: &ApproverKeys) -> CommandResult {
    let opened = shell::open_repo();
    let known = match (&options.member, &opened) {
        (None, Ok(repo)) => configured_member(repo)?,
        (given, _) => given.clone(),
    };
    let Some(member) = &known else {
        let failure = Failure::of_code(Code::Usage, "--request needs a name.");
        return Err(failure.hint("git quorum join --as NAME --request"));
    };
    let name = parse_name(member)?;
    let mut answer = match (opened, &options.key) {
        (Ok(repo), _) => request_to_join(&repo, &shell::context(), &name, options, wishes, keys)?
            .notes(keys.notes()),
        // A key that exists can be passed on without a clone.
        (Err(_), Some(file)) => Answer::yes(JoinRequest {
            needs: RequestNeeds::Proposal,
            ..JoinRequest::new(&name, OwnKey::read(file.clone())?, None, wishes)
        }),
        (Err(failure), None) => return Err(failure),
    };
    let JoinRequest {
        command,
        argument,
        key,
        needs,
    } = &answer.view;
    let mut notes = Vec::new();
    let text = match needs {
        RequestNeeds::Team => {
            notes.push(
                "Send this line to whoever creates the team, as an argument for `team new`."
                    .to_owned(),
            );
            argument.clone()
        }
        RequestNeeds::Proposal => {
            format!("send this line to a member, who can propose you with it:\n{command}")
        }
        RequestNeeds::Nothing => {
            "The team has your key already. To replace it, add --new-key.".to_owned()
        }
    };
    if options.key.is_none() {
        notes.push(format!("Your private key stays in {}.", quote::path(key)));
    }
    // Standard output ends with the line to send, so the next step is a note.
    notes.extend(answer.next.take().map(|it| format!("Next, {}", it.text)));
    Ok(reply(answer, |_| text, never)?.with_notes(notes))
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum join --as bob --request",
        "Make a key, and print what to send to the team.",
    ),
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
];

pub(crate) const DATA: Data = Data::either::<Joined, JoinRequest>();

const NOT_LISTED: &str = "The charter does not list the key of your request yet. Join again when \
                          the members have added it.";

pub(crate) fn run(args: JoinArgs) -> CommandResult {
    let mut options = WriteOptions::from(args.write);
    options.key = options.key.as_deref().map(shell::absolute).transpose()?;
    if args.request {
        let duty = if args.approver {
            Some(NonVoter::Approver)
        } else if args.author {
            Some(NonVoter::Author)
        } else {
            None
        };
        let wishes = Wishes {
            new_key: args.new_key,
            duty,
        };
        return request(&options, wishes, &ApproverKeys::new(&args.passphrase));
    }
    let repo = shell::open_repo()?;
    let request = Join {
        genesis: args.genesis,
        options,
    };
    let answer = join(&repo, &shell::context(), &request)?;
    let session = Session::open(repo.clone(), &shell::context())?;
    let (next, advice) = match &answer.view.member {
        Some(member) => (
            step_of_member(&session, member)?,
            presentation::of(&repo)?.advice_for_member(repo, member)?,
        ),
        None => (
            Hint::command("git quorum status"),
            OwnKey::requested(&repo)?.map(|_| NOT_LISTED.to_owned()),
        ),
    };
    let (_, charter) = session.charter()?;
    let joined = reply(answer, |it| text(it, charter), incomplete)?.with_notes(advice);
    Ok(joined.with_next(Some(next)))
}

/// A member without a vote runs no `team watch`, which would install her hooks.
fn step_of_member(session: &Session, member: &MemberName) -> Result<Hint, Failure> {
    // `install` reports why the hooks cannot be read.
    let has_hooks = is_installed(&session.repo).unwrap_or(false);
    if has_hooks || session.charter()?.1.votes(member) || session.has_panel_elsewhere() {
        return Ok(Hint::command("git quorum next"));
    }
    Ok(Hint::after(
        "to let hooks stop a commit or a push that bypasses the team",
        "git quorum install",
    ))
}

/// Another member has written the charter, so the text says whose approvals it asks for.
fn text(joined: &Joined, charter: &Charter) -> String {
    let who = match &joined.member {
        Some(member) => format!("as {member}"),
        None => "as an observer".to_owned(),
    };
    let mut lines = vec![
        format!("joined ledger {} {who}", joined.ledger),
        describe_threshold(joined.n, joined.f, joined.q),
    ];
    lines.extend(describe_approval_rules(charter));
    lines.join("\n")
}
