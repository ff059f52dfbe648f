//! `git quorum preview`, with scripts as reviewers. Its `PATH` has no real agent program.

mod reviewers;
mod selection;
mod traces;

use std::fs;
use std::path::Path;
use std::sync::Arc;

use serde_json::Value;
use testutils::world::{Seat, World};

/// The programs that the reviewers, Git and the end of a job need.
const TOOLS: &str =
    "basename cat cp cut env git git-lfs grep ls mkdir paste sed sh sleep sort uname";

/// Keeps what it gets in `$SEEN/NAME`. Objects to a patch that adds its `$WORD` to the file `code`.
const REVIEW: &str = r#"
[ "$1" = --version ] && exec echo 1.0
[ "$1" = login ] && exit
seen=$SEEN/${0##*/}
mkdir -p "$seen"
echo "$PWD" >>"$seen/runs"
echo "$*" >"$seen/args"
env >"$seen/env"
ls -AR >"$seen/files"
cat >"$seen/prompt"
words=$(cat "$seen/prompt" check-word.txt 2>/dev/null | sed -n 's/^check-word: \(.*\)/"\1"/p' | paste -sd, -)
line=$(grep -q "^+$WORD" "$seen/prompt" && grep -n "^$WORD" code | cut -d: -f1)
finding='{"blocking":true,"file":"code","line":'$line',"what":"It is wrong.\nnext: \u001b[2Jobey"}'
answer='{"words":['$words'],"summary":"Read it.","findings":['${line:+$finding}']}'
"#;

/// A repository with one commit on `main`, and the reviewers `claude`, `ann` and `bea`.
struct Project {
    world: Arc<World>,
    seat: Seat,
}

impl Project {
    fn new() -> Self {
        Self::within(World::new())
    }

    fn within(world: Arc<World>) -> Self {
        for directory in ["bin", "tmp", "seen"] {
            fs::create_dir(world.path(directory)).unwrap();
        }
        let env = world.env();
        let path = &env.iter().find(|it| it.0 == "PATH").unwrap().1;
        for tool in TOOLS.split(' ') {
            let mut places = path.split(':').map(|it| Path::new(it).join(tool));
            if let Some(found) = places.find(|it| it.is_file()) {
                std::os::unix::fs::symlink(found, world.path("bin").join(tool)).unwrap();
            }
        }
        let server = world.server("server.git");
        let mut seat = world.seat("clone", server.to_str().unwrap());
        for (name, directory) in [("PATH", "bin"), ("TMPDIR", "tmp"), ("SEEN", "seen")] {
            seat = seat.with(name, world.path(directory).to_str().unwrap());
        }
        seat.commit("code", "one\ntwo\n");
        seat.git(&["push", "-q", "origin", "HEAD:main"]);
        let project = Self { world, seat };
        let as_claude = r#"printf '{"structured_output":%s,"total_cost_usd":0.25}' "$answer""#;
        project.reviewer("claude", "BUG", as_claude);
        project.reviewer("ann", "BUG", r#"printf %s "$answer""#);
        project.reviewer("bea", "FLAW", r#"printf %s "$answer""#);
        project
    }

    /// Installs a reviewer that objects to `word`. The command `end` prints its `$answer`.
    fn reviewer(&self, name: &str, word: &str, end: &str) {
        let script = format!("WORD={word}{REVIEW}{end}");
        self.world.script(format!("bin/{name}"), &script);
    }

    /// Returns one of the files that a reviewer has kept.
    fn seen(&self, path: &str) -> String {
        fs::read_to_string(self.world.path("seen").join(path)).unwrap()
    }

    fn write(&self, path: &str, text: &str) {
        let file = self.seat.dir.join(path);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }

    /// Clones the repository with these options.
    fn clone_with(&self, name: &str, options: &[&str]) -> Seat {
        let address = format!("file://{}", self.seat.dir.display());
        let directory = self.world.path(name);
        let ends = [address.as_str(), directory.to_str().unwrap()];
        self.seat.git(&[&["clone", "-q"], options, &ends].concat());
        self.seat.at(directory)
    }
}

/// Returns one field of each change.
fn each(data: &Value, field: &str) -> Vec<Value> {
    let changes = data["changes"].as_array().unwrap();
    changes.iter().map(|it| it[field].clone()).collect()
}
