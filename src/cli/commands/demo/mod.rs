//! `git quorum demo`: plays a story in a temporary directory, with a real server and real pushes. Four
//! agents get a change into `main`. Then they decide between two rivals, although one agent is
//! silent and somebody lies in its name. Each step says what it shows, and checks it.

mod backstage;
mod cue;
mod directory;
mod first_change;
mod janitor;
mod liar;
mod panel;
mod play;
mod stage;
mod story;

use std::path::PathBuf;
use std::time::Instant;

use git_quorum_repository::quote::shell_word;
use serde_json::{Map, Value, json};

use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, Reply, environment, shell};
use directory::STORY_BYTES;
use play::Play;
use stage::{Stage, failed};

/// Show how it works, in a temporary directory.
///
/// Four agents get a change into main. Then two changes compete, one agent is silent, and somebody
/// lies. Runs the real git and this program, with keys and settings of its own. Touches nothing
/// else, needs no network, and leaves nothing behind.
#[derive(Debug, clap::Args)]
pub(crate) struct DemoArgs {
    /// Show one person with her agent and two scripted reviewers instead, and the dashboard.
    #[arg(long)]
    panel: bool,
    /// Keep the directory, and say how to explore it.
    #[arg(long)]
    keep: bool,
    /// Remove this directory of a demonstration when standard input ends.
    #[arg(long, value_name = "DIR", hide = true)]
    sweep: Option<PathBuf>,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum demo", "Play it, in some seconds."),
    (
        "git quorum demo --panel",
        "Play `start`, an objection and a landing.",
    ),
    (
        "git quorum demo --keep",
        "Leave the directory there, and say how to look around in it.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Map<String, Value>>();

pub(crate) fn run(args: DemoArgs) -> CommandResult {
    if let Some(directory) = &args.sweep {
        janitor::sweep(directory)
            .map_err(|e| failed(format!("{} could not be removed: {e}", directory.display())))?;
        return Reply::new((), "");
    }
    if args.panel {
        return run_panel(args.keep);
    }
    let start = Instant::now();
    let (play, played) = on_stage(args.keep, STORY_BYTES, story::play)?;
    let explore = if args.keep {
        explore(&play.stage)
    } else {
        Vec::new()
    };
    let kept = args.keep.then_some(&play.stage.directory);
    let mut data = json!({
        "members": backstage::MEMBERS, "faulty": [backstage::FAULTY], "steps": play.steps, "explore": explore, "folder": kept,
    });
    let ending = played.map_err(|failure| match kept {
        Some(directory) => failure
            .hint(format!("look into {}", directory.display()))
            .data(&data),
        None => failure.data(&data),
    })?;
    if let Value::Object(fields) = &mut data {
        fields.insert("ledger".to_owned(), json!(ending.ledger));
        fields.insert("decided".to_owned(), json!(ending.decided));
        fields.insert("rival".to_owned(), json!(ending.rival));
        fields.insert("round".to_owned(), json!(ending.round));
        let elapsed = u64::try_from(start.elapsed().as_millis()).unwrap_or(u64::MAX);
        fields.insert("milliseconds".to_owned(), json!(elapsed));
    }
    Reply::new(&data, closing(play.steps.len(), start, &explore))
}

/// Performs a story in a new directory, which is removed afterwards unless it is to be kept.
/// `bytes` is the space that the story needs.
fn on_stage<T>(
    keep: bool,
    bytes: u64,
    story: impl FnOnce(&mut Play) -> T,
) -> Result<(Play, T), Failure> {
    let mut directory = directory::create(bytes)?;
    directory.disable_cleanup(keep);
    let stage = Stage::set(directory.path().to_owned())?;
    let janitor = (!keep).then(|| janitor::start(&stage.program, &stage.directory));
    let janitor = janitor.transpose().map_err(no_directory)?;
    let mut play = Play {
        stage,
        steps: Vec::new(),
    };
    let played = story(&mut play);
    if let Some(mut janitor) = janitor {
        directory
            .close()
            .and_then(|()| janitor.wait())
            .map_err(|e| failed(format!("the directory stays behind: {e}")))?;
    }
    Ok((play, played))
}

fn run_panel(keep: bool) -> CommandResult {
    crate::cli::panel::require()?;
    // The service runs a copy of this program.
    let program = std::env::current_exe()
        .and_then(std::fs::metadata)
        .map_err(|e| failed(format!("the size of this program is unknown: {e}")))?;
    let (play, played) = on_stage(keep, STORY_BYTES + program.len(), |play| {
        let url = panel::play(play);
        if !keep {
            if let Ok(url) = &url
                && environment::has_terminal()
                && !shell::is_json()
            {
                play.print("\n", "", &format!("The dashboard shows all of it: {url}"))?;
                play.print(
                    "",
                    "",
                    "Open it, and then press Enter to remove the directory.",
                )?;
                // An input that cannot be read ends the wait too.
                let _ = std::io::stdin().read_line(&mut String::new());
            }
            play.run(&cue::Cue::quorum("", &["stop"]))?;
        }
        url
    })?;
    let (url, kept) = (played?, keep.then_some(&play.stage.directory));
    let text = match kept {
        Some(directory) => format!(
            "\nThe dashboard shows all of it: {url}\nIts service ends when you remove {}",
            directory.display()
        ),
        None => "\nThe directory is removed. With --keep, it stays with its dashboard.".to_owned(),
    };
    let dashboard = keep.then_some(url);
    Reply::new(
        json!({"steps": play.steps, "folder": kept, "dashboard": dashboard}),
        text,
    )
}

fn no_directory(e: std::io::Error) -> Failure {
    failed(format!("no temporary directory: {e}"))
}

fn closing(steps: usize, start: Instant, explore: &[Vec<String>]) -> String {
    let mut text = format!(
        "\nTwo changes are decided, and the liar is found: {steps} steps in {:.1} s",
        start.elapsed().as_secs_f64()
    );
    if explore.is_empty() {
        return text + ". The directory is removed.";
    }
    text.push_str(".\nThe directory is kept. To explore it:");
    for command in explore {
        let words: Vec<_> = command.iter().map(|word| shell_word(word)).collect();
        text.push_str(&format!("\n  {}", words.join(" ")));
    }
    text
}

/// Returns commands that show what is in the directory. They also work in a shell without the
/// demonstration's environment.
fn explore(stage: &Stage) -> Vec<Vec<String>> {
    let program = stage.program.display().to_string();
    let reader = stage.directory.join("reader").display().to_string();
    let command = |program: &str, args: &[&str]| {
        let words = [&[program, "-C", &reader], args].concat();
        words.into_iter().map(str::to_owned).collect()
    };
    vec![
        command(&program, &["log"]),
        command(&program, &["status"]),
        command(&program, &["verify"]),
        command(
            "git",
            &["log", "--oneline", "--graph", "--glob=refs/quorum"],
        ),
    ]
}
