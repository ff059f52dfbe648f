//! Sessions on pages: commands, and the answers that a page shows. A test runs them as a reader would,
//! and compares.

use std::fs;
use std::path::Path;
use std::process::Command;

/// A block of a page.
#[derive(Debug)]
pub enum Block {
    /// Commands for a shell.
    Commands(String),
    /// The lines of an answer.
    Answer(Vec<String>),
}

/// Commands, and the lines of the answer that the page shows.
pub struct Step {
    pub script: String,
    pub answer: Vec<String>,
}

/// What a script printed, on both channels in order, and whether it succeeded.
pub struct Outcome {
    pub output: String,
    pub succeeded: bool,
}

/// A shell into which readers paste commands.
#[derive(Clone, Copy)]
pub enum Shell {
    Bash,
    Zsh,
}

/// Returns the text of a page.
pub fn page(path: &str) -> String {
    fs::read_to_string(crate::project_root().join(path)).unwrap()
}

/// Returns the `console` block of a page whose first line begins with `start`.
pub fn session_on(path: &str, start: &str) -> String {
    let text = page(path);
    let mut blocks = text.split("```console\n");
    let block = blocks.find(|it| it.starts_with(start)).unwrap();
    block.split_once("```").unwrap().0.to_owned()
}

/// Runs a script as a reader would: in the directory, with the program on the `PATH`.
pub fn run(directory: &Path, script: &str) -> Outcome {
    let mut sh = Command::new("sh");
    sh.args(["-euc", &format!("exec 2>&1\n{script}")]);
    run_as_reader(sh, directory)
}

/// Pastes commands at the prompt of a shell with its default settings. Unlike [`run`], this goes on
/// after a command has failed.
pub fn paste(shell: Shell, directory: &Path, commands: &str) -> Outcome {
    // Without job control and a line editor, the shell leaves the terminal of the tests alone.
    let (program, options) = match shell {
        Shell::Bash => ("bash", "--norc --noediting +m -i"),
        Shell::Zsh => ("zsh", "-f +Z +m +o promptsp +o promptcr -i"),
    };
    let input = directory.join("pasted");
    fs::write(&input, format!("PS1= PS2=\nexec 2>&1\n{commands}")).unwrap();
    let mut command = Command::new(program);
    command.args(options.split(' '));
    command.stdin(fs::File::open(input).unwrap());
    run_as_reader(command, directory)
}

fn run_as_reader(mut shell: Command, directory: &Path) -> Outcome {
    let config = directory.join("gitconfig");
    fs::write(&config, "[user]\nname = Test\nemail = test@example.org\n").unwrap();
    let binary = Path::new(crate::program());
    let programs = binary.parent().unwrap().display();
    let output = shell
        .current_dir(directory)
        .env_clear()
        .env(
            "PATH",
            format!("{programs}:{}", std::env::var("PATH").unwrap()),
        )
        .env("HOME", directory)
        .env("GIT_CONFIG_GLOBAL", &config)
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .output()
        .unwrap();
    Outcome {
        output: String::from_utf8_lossy(&output.stdout).into_owned(),
        succeeded: output.status.success(),
    }
}

/// Reads the blocks of a page: its `sh` blocks are commands, its `text` blocks are answers. Leaves
/// out `shell` and `console` blocks, which are no part of its story.
pub fn blocks(page: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut lines = page.lines();
    while let Some(fence) = lines.next() {
        if !fence.starts_with("```") {
            continue;
        }
        let block: Vec<_> = lines.by_ref().take_while(|line| *line != "```").collect();
        blocks.push(match fence {
            "```sh" => Block::Commands(block.join("\n")),
            "```text" => Block::Answer(block.into_iter().map(str::to_owned).collect()),
            "```shell" | "```console" => continue,
            _ => panic!("{fence}: the page has sh, text, shell and console blocks only"),
        });
    }
    blocks
}

/// Reads the steps of a page: its commands, each with the answers that follow.
pub fn steps(page: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for block in blocks(page) {
        match block {
            Block::Commands(script) => steps.push(Step {
                script,
                answer: Vec::new(),
            }),
            Block::Answer(lines) => {
                let step = steps.last_mut().expect("an answer follows its commands");
                step.answer.extend(lines);
            }
        }
    }
    steps
}

/// Runs all steps in one shell, as a reader copies them, and compares each answer. Returns all
/// that they printed.
pub fn run_steps(directory: &Path, steps: &[Step]) -> String {
    play(steps, |script| run(directory, script))
}

/// Like [`run_steps`], but pastes the steps at the prompt of this shell.
pub fn paste_steps(shell: Shell, directory: &Path, steps: &[Step]) -> String {
    play(steps, |script| paste(shell, directory, script))
}

fn play(steps: &[Step], shell: impl FnOnce(&str) -> Outcome) -> String {
    let separator = "=== the next block";
    let script: String = steps
        .iter()
        .map(|step| format!("echo '{separator}'\n{}\n", step.script))
        .collect();
    let outcome = shell(&script);
    assert!(outcome.succeeded, "{}", outcome.output);
    let outputs = outcome.output.split(separator).skip(1);
    for (step, output) in steps.iter().zip(outputs) {
        compare(&step.answer, output, &step.script);
    }
    outcome.output
}

/// Checks that the output has the shown lines, in this order. A line `…` stands for any lines.
pub fn compare(answer: &[String], output: &str, script: &str) {
    let mut printed = output.lines();
    for shown in answer.iter().filter(|line| *line != "…") {
        let found = printed.any(|line| is_shown_by(line, shown));
        assert!(
            found,
            "{shown:?} is missing after\n{script}\nwhich prints\n{output}"
        );
    }
}

/// Returns whether a line of the page shows this printed line. Ids differ in each run, and `…`
/// stands for parts that the page leaves out.
fn is_shown_by(printed: &str, shown: &str) -> bool {
    let (printed, shown) = (without_ids(printed), without_ids(shown));
    let mut parts = shown.split('…');
    let mut rest = match printed.strip_prefix(parts.next().unwrap_or_default()) {
        Some(rest) => rest,
        None => return false,
    };
    let parts: Vec<_> = parts.collect();
    let Some((last, middle)) = parts.split_last() else {
        return rest.is_empty();
    };
    for part in middle {
        match rest.split_once(part) {
            Some((_, after)) => rest = after,
            None => return false,
        }
    }
    rest.ends_with(last)
}

/// Replaces every id, long or short, by the same sign.
pub fn without_ids(line: &str) -> String {
    let mut words = String::new();
    let mut digits = String::new();
    for letter in line.trim_end().chars().chain(['\n']) {
        if matches!(letter, '0'..='9' | 'a'..='f') {
            digits.push(letter);
            continue;
        }
        words.push_str(if digits.len() < 7 { &digits } else { "#" });
        digits.clear();
        words.push(letter);
    }
    words.trim_end().to_owned()
}
