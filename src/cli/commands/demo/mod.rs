//! `git quorum demo`: plays a story in a temporary folder, with a real server and real pushes. Four
//! agents get a change into `main`. Then they decide between two rivals, although one agent is
//! silent and somebody lies in its name. Each step says what it shows, and checks it.

mod backstage;
mod cue;
mod failure;
mod first_change;
mod janitor;
mod liar;
mod play;
mod stage;
mod story;
mod values;

use std::path::PathBuf;
use std::time::Instant;

use serde_json::{Map, Value, json};

use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, Reply, shell};
use crate::quote::shell_word;
use failure::failed;
use janitor::Janitor;
use play::Play;
use stage::Stage;
use story::Ending;

/// Show how a team decides, in a temporary folder.
///
/// Four agents get a change into main. Then two changes compete, one agent is silent, and somebody
/// lies. Runs the real git and this program, with keys and settings of its own. Touches nothing
/// else, needs no network, and leaves nothing behind.
#[derive(Debug, clap::Args)]
pub struct DemoArgs {
    /// Keep the folder, and say how to explore it.
    #[arg(long)]
    keep: bool,
    /// Remove this folder of a demonstration when standard input ends.
    #[arg(long, value_name = "DIR", hide = true)]
    sweep: Option<PathBuf>,
}

pub const EXAMPLES: Examples = &[
    ("git quorum demo", "Play it, in some seconds."),
    (
        "git quorum demo --keep",
        "Leave the folder there, and say how to look around in it.",
    ),
];

pub const DATA: Data = Data::of::<Map<String, Value>>();

pub fn run(args: DemoArgs) -> CommandResult {
    if let Some(folder) = &args.sweep {
        janitor::sweep(folder)
            .map_err(|e| failed(format!("{} could not be removed: {e}", folder.display())))?;
        return Reply::new((), "");
    }
    let start = Instant::now();
    let mut folder = tempfile::Builder::new()
        .prefix(janitor::PREFIX)
        .tempdir()
        .map_err(no_folder)?;
    folder.disable_cleanup(args.keep);
    // Git and the program show paths without symbolic links in them.
    let mut play = Play::new(
        Stage::set(folder.path().canonicalize().map_err(no_folder)?)?,
        shell::printer(),
    );
    let janitor = if args.keep {
        None
    } else {
        Some(Janitor::start(play.stage.program(), play.stage.folder()).map_err(no_folder)?)
    };
    let played = perform(&mut play);
    if let Some(janitor) = janitor {
        folder
            .close()
            .and_then(|()| janitor.finish())
            .map_err(|e| failed(format!("the folder stays behind: {e}")))?;
    }
    let explore = if args.keep {
        explore(&play.stage)
    } else {
        Vec::new()
    };
    let kept = args.keep.then(|| play.stage.folder());
    let mut data = json!({
        "members": backstage::MEMBERS, "faulty": [backstage::FAULTY], "steps": play.steps, "explore": explore, "folder": kept,
    });
    let ending = played.map_err(|failure| match kept {
        Some(folder) => failure
            .hint(format!("look into {}", folder.display()))
            .data(&data),
        None => failure.data(&data),
    })?;
    add_ending(&mut data, &ending, start);
    Reply::new(&data, closing(play.steps.len(), start, &explore))
}

fn no_folder(e: std::io::Error) -> Failure {
    failed(format!("no temporary folder: {e}"))
}

fn perform(play: &mut Play) -> Result<Ending, Failure> {
    play.print("", "", story::INTRODUCTION)?;
    play.print("", "", "")?;
    story::play(play)
}

fn add_ending(data: &mut Value, ending: &Ending, start: Instant) {
    let Value::Object(fields) = data else { return };
    fields.insert("ledger".to_owned(), json!(ending.ledger));
    fields.insert("decided".to_owned(), json!(ending.decided));
    fields.insert("rival".to_owned(), json!(ending.rival));
    fields.insert("round".to_owned(), json!(ending.round));
    fields.insert(
        "milliseconds".to_owned(),
        json!(u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX)),
    );
}

fn closing(steps: usize, start: Instant, explore: &[Vec<String>]) -> String {
    let mut text = format!(
        "\nTwo changes are decided, and the liar is found: {steps} steps in {:.1} s",
        start.elapsed().as_secs_f64()
    );
    match explore {
        [] => text.push_str(". The folder is removed."),
        commands => {
            text.push_str(".\nThe folder is kept. To explore it:");
            text.extend(commands.iter().map(|words| {
                format!(
                    "\n  {}",
                    words
                        .iter()
                        .map(|word| shell_word(word))
                        .collect::<Vec<_>>()
                        .join(" ")
                )
            }));
        }
    }
    text
}

/// Returns commands that show what is in the folder. They also work in a shell without the
/// demonstration's environment.
fn explore(stage: &Stage) -> Vec<Vec<String>> {
    let program = stage.program().display().to_string();
    let reader = stage.folder().join("reader").display().to_string();
    vec![
        words(&[&program, "-C", &reader, "log"]),
        words(&[&program, "-C", &reader, "status"]),
        words(&[&program, "-C", &reader, "verify"]),
        words(&[
            "git",
            "-C",
            &reader,
            "log",
            "--oneline",
            "--graph",
            "--glob=refs/quorum",
        ]),
    ]
}

fn words(words: &[&str]) -> Vec<String> {
    words.iter().map(ToString::to_string).collect::<Vec<_>>()
}
