//! What the top-level modules of the program may know of each other, and that files import each
//! other in no circle. Nor do the directories inside the large modules. The rules of a panel are
//! pure.
//!
//! The rules are the tables in `docs/internals/layers.md`. This test reads the paths in every file
//! of the modules and compares them with those tables. Test code is left out. It reads all crates
//! as if they were one.

mod purity;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use testutils::proc_macro2::{Delimiter, TokenStream, TokenTree};
use testutils::{SOURCES, project_root};

/// The page with the rules, and the headings of its tables.
const PAGE: &str = "docs/internals/layers.md";
const MODULES: &str = "## What each module may know";
const ORDER: &str = "## The order inside the crate team";
const FLOORS: &str = "## The floors of changes";
const PURE: &str = "## Pure code in the service";
const WORDS: &str = "## Groups of words";

/// The top-level module that exists only in tests.
const SIMULATOR: &str = "simulator";

/// The crates whose modules stand below the name of their crate. `audit` and `gate` have one row each.
const NAMED_CRATES: [&str; 3] = ["audit", "gate", TEAM];

/// The crate that has a row for each of its modules, such as `team/changes`.
const TEAM: &str = "team";

/// The modules in the gate's crate that count as top-level modules too.
const BESIDE_THE_GATE: [&str; 2] = ["doctor", "install"];

/// Where a source file stands in the module tree, such as `["consensus", "tally"]`.
type ModulePath = Vec<String>;

/// A source file, with what this test needs to know of it.
#[derive(Default)]
struct SourceFile {
    /// The code, as [`words`] returns it.
    words: Vec<String>,
    /// The names that the code uses, alone and in pairs such as `std::fs`.
    names: BTreeSet<String>,
    /// Modules that the file declares in files of their own.
    children: BTreeSet<String>,
    /// Names that the file re-exports, with the path that leads to each.
    exports: BTreeMap<String, Vec<String>>,
    /// Paths that the code uses, resolved to absolute ones.
    paths: BTreeSet<Vec<String>>,
    /// The methods that the file adds to `Session`.
    session_methods: BTreeSet<String>,
}

/// One row of the table of modules.
struct Rule {
    allowed: BTreeSet<String>,
    /// Words that must not occur in the code.
    forbidden: Vec<String>,
}

// --- Reading code -------------------------------------------------------------------------------

/// Returns where the root of a crate stands in the module tree. `directory` is one of [`SOURCES`].
fn root_module(directory: &str) -> ModulePath {
    for name in NAMED_CRATES {
        if directory == format!("crates/{name}/src") {
            return vec![name.to_owned()];
        }
    }
    Vec::new()
}

/// Returns the row to which a path belongs.
fn top_module_of(path: &[String]) -> Option<String> {
    match path {
        [first, second, ..] if first == "gate" && BESIDE_THE_GATE.contains(&second.as_str()) => {
            Some(second.clone())
        }
        [first, second, ..] if first == TEAM => Some(format!("{TEAM}/{second}")),
        [only] if only == TEAM => None,
        _ => path.first().cloned(),
    }
}

/// Rewrites each path into our crates to begin with `crate`. `root` belongs to the text's crate.
fn as_one_crate(root: &[String], text: &str) -> String {
    let mut text = match root {
        [name] => text.replace("crate::", &format!("crate::{name}::")),
        _ => text.to_owned(),
    };
    for name in NAMED_CRATES {
        text = text.replace(&format!("git_quorum_{name}"), &format!("crate::{name}"));
    }
    for name in ["core", "repository", "forge_ci", "panel"] {
        text = text.replace(&format!("git_quorum_{name}"), "crate");
    }
    text
}

/// Returns the tokens as words. A group becomes its words between two brackets. Items that exist in
/// tests only are left out.
fn words(tokens: TokenStream) -> Vec<String> {
    let mut found = Vec::new();
    let mut tokens = tokens.into_iter();
    while let Some(token) = tokens.next() {
        let TokenTree::Group(group) = token else {
            found.push(token.to_string());
            continue;
        };
        let inner = words(group.stream());
        let start = inner[..inner.len().min(5)].concat();
        if ["cfg(test)", "cfg(all(test", "cfg(any(test"].contains(&start.as_str()) {
            // The `#` of the attribute goes too.
            found.pop();
            tokens.find(|token| match token {
                TokenTree::Group(body) => body.delimiter() == Delimiter::Brace,
                other => other.to_string() == ";",
            });
        } else if group.delimiter() == Delimiter::Brace {
            found.extend([vec!["{".into()], inner, vec!["}".into()]].concat());
        } else if found.last().is_none_or(|word| word != "pub") {
            // The other case is a visibility. It names a module, but imports nothing.
            found.extend([vec!["(".into()], inner, vec![")".into()]].concat());
        }
    }
    found
}

/// Takes the path at the start of `code`, with its groups unfolded: `a::{b, c::d}` is two paths.
fn take_paths(code: &mut &[&str]) -> Vec<Vec<String>> {
    let first = vec![code[0].to_owned()];
    *code = &code[1..];
    let mut tails = Vec::new();
    if let [":", ":", "{", rest @ ..] = code {
        *code = rest;
        while code[0] != "}" {
            match code[0] {
                "," => *code = &code[1..],
                "as" => *code = &code[2..],
                _ => tails.extend(take_paths(code)),
            }
        }
        *code = &code[1..];
    } else if let [":", ":", rest @ ..] = code {
        *code = rest;
        tails = take_paths(code);
    } else {
        return vec![first];
    }
    tails
        .into_iter()
        .map(|tail| [first.clone(), tail].concat())
        .collect()
}

/// Returns the names in a path, alone and in pairs such as `std::fs`.
fn names_in(path: &[String]) -> impl Iterator<Item = String> {
    let pairs = path.windows(2).map(|pair| pair.join("::"));
    path.iter().cloned().chain(pairs)
}

impl SourceFile {
    fn read(module: &ModulePath, text: &str) -> SourceFile {
        let owned = words(text.parse().unwrap());
        let all: Vec<_> = owned.iter().map(String::as_str).collect();
        let mut file = SourceFile::default();
        for item in all.windows(3) {
            if let ["mod", name, ";"] = item {
                file.children.insert((*name).to_owned());
            }
        }
        let mut is_in_session = false;
        for item in all.windows(3) {
            match item {
                ["}" | ";" | ")", "impl", name] | ["impl", name, "{"] => {
                    is_in_session = *name == "Session"
                }
                ["fn", name, "(" | "<"] if is_in_session => {
                    file.session_methods.insert((*name).to_owned());
                }
                _ => {}
            }
        }
        // The module that the code is in, for each brace that is open.
        let mut scopes = vec![module.clone()];
        let mut code = all.as_slice();
        while let Some(word) = code.first() {
            let before = &all[..all.len() - code.len()];
            let scope = scopes.last().unwrap().clone();
            match (before, *word) {
                ([.., "mod", name], "{") => scopes.push([&scope[..], &[(*name).into()]].concat()),
                (_, "{") => scopes.push(scope.clone()),
                (_, "}") => drop(scopes.pop()),
                _ => {}
            }
            for path in take_paths(&mut code) {
                file.names.extend(names_in(&path));
                let Some(absolute) = file.absolute(&scope, &path) else {
                    continue;
                };
                if before.ends_with(&["pub", "use"]) {
                    file.exports.insert(path.last().unwrap().clone(), absolute);
                } else {
                    file.paths.insert(absolute);
                }
            }
        }
        file.words = owned;
        file
    }

    /// Returns the path from the root of the crate, or `None` if the path leads elsewhere.
    fn absolute(&self, scope: &[String], path: &[String]) -> Option<Vec<String>> {
        match path[0].as_str() {
            _ if path.len() == 1 => None,
            "crate" => Some(path[1..].to_vec()),
            "self" => Some([scope, &path[1..]].concat()),
            "super" => {
                let up = path.iter().take_while(|part| *part == "super").count();
                Some([&scope[..scope.len() - up], &path[up..]].concat())
            }
            child if self.children.contains(child) => Some([scope, path].concat()),
            _ => None,
        }
    }
}

// --- The crate ----------------------------------------------------------------------------------

struct Crate {
    files: BTreeMap<ModulePath, SourceFile>,
    /// The file that defines each method of `Session`.
    session_methods: BTreeMap<String, ModulePath>,
}

impl Crate {
    /// Returns the sources of this project. Parsing them takes seconds, so all tests share them.
    fn ours() -> &'static Crate {
        static SOURCE_FILES: LazyLock<Crate> = LazyLock::new(Crate::read);
        &SOURCE_FILES
    }

    fn read() -> Crate {
        let mut texts = Vec::new();
        for directory in SOURCES {
            let root = Path::new(env!("CARGO_MANIFEST_DIR")).join(directory);
            let top = root_module(directory);
            let mut found = Vec::new();
            list(&root, &mut found);
            found.retain(|file| !file.starts_with(root.join(SIMULATOR)));
            for file in found {
                let name = file.strip_prefix(&root).unwrap().with_extension("");
                let parts = name.iter().map(|part| part.to_str().unwrap().to_owned());
                let mut module = top.clone();
                if top.is_empty() || name != Path::new("lib") {
                    module.extend(parts.filter(|part| part != "mod"));
                }
                let text = std::fs::read_to_string(&file).unwrap();
                texts.push((module, as_one_crate(&top, &text)));
            }
        }
        Crate::of(texts.into_iter())
    }

    /// Builds the crate from the texts of its files; files of tests only are dropped.
    fn of(texts: impl Iterator<Item = (ModulePath, String)>) -> Crate {
        let mut files: BTreeMap<ModulePath, SourceFile> = BTreeMap::new();
        // Sorted, a module comes before its children.
        for (module, text) in BTreeMap::from_iter(texts) {
            let (name, parent) = module.split_last().unwrap();
            if parent.is_empty()
                || files
                    .get(parent)
                    .is_some_and(|file| file.children.contains(name))
            {
                let file = SourceFile::read(&module, &text);
                files.insert(module, file);
            }
        }
        let mut session_methods = BTreeMap::new();
        for (module, file) in &files {
            for name in &file.session_methods {
                session_methods.insert(name.clone(), module.clone());
            }
        }
        Crate {
            files,
            session_methods,
        }
    }

    /// Returns the file that a path leads to, through any number of re-exports.
    fn file_of(&self, path: &[String]) -> Option<&ModulePath> {
        let mut path = path.to_vec();
        for _ in 0..8 {
            let length = (1..=path.len())
                .rev()
                .find(|length| self.files.contains_key(&path[..*length]))?;
            let (module, file) = self.files.get_key_value(&path[..length])?;
            match path.get(length).and_then(|name| file.exports.get(name)) {
                Some(target) => path = [target.as_slice(), &path[length + 1..]].concat(),
                None => return Some(module),
            }
        }
        None
    }

    /// Returns the row of a path. The root of `team` re-exports items of its modules.
    fn row_of(&self, path: &[String]) -> Option<String> {
        match path.first() {
            Some(first) if first == TEAM => top_module_of(self.file_of(path)?),
            _ => top_module_of(path),
        }
    }

    /// Returns the files that define the methods of `Session` which a file calls on a session.
    /// Such a call needs no import.
    fn homes_of_session_methods(&self, file: &SourceFile) -> Vec<&ModulePath> {
        let mut homes = Vec::new();
        let extends_session = !file.session_methods.is_empty();
        for words in file.words.windows(3) {
            let is_session = words[0] == "session" || (words[0] == "self" && extends_session);
            if is_session && words[1] == "." {
                homes.extend(self.session_methods.get(&words[2]));
            }
        }
        homes
    }

    /// Returns, for each module, the other modules that its files use, with the first file that
    /// does.
    fn top_module_uses(&self) -> BTreeMap<String, BTreeMap<String, String>> {
        let top_modules: BTreeSet<_> = self
            .files
            .keys()
            .filter_map(|module| top_module_of(module))
            .collect();
        let mut uses: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
        for (module, file) in &self.files {
            let Some(top_module) = top_module_of(module) else {
                continue;
            };
            let of_top_module = uses.entry(top_module.clone()).or_default();
            for used in file
                .paths
                .iter()
                .chain(file.exports.values())
                .chain(self.homes_of_session_methods(file))
                .filter_map(|path| self.row_of(path))
            {
                if used != top_module && top_modules.contains(&used) {
                    of_top_module
                        .entry(used.clone())
                        .or_insert_with(|| module.join("/"));
                }
            }
        }
        uses
    }

    /// Returns the uses by which a directory of `parent` reaches up, a line each. `floors` has the
    /// highest directory first.
    fn upward_uses(&self, parent: &str, floors: &[String]) -> Vec<String> {
        let floor_of = |module: &ModulePath| {
            let path = module.join("/");
            let directory = path
                .strip_prefix(&format!("{parent}/"))?
                .split('/')
                .next()?;
            let floor = floors.iter().position(|floor| floor == directory);
            Some(floor.unwrap_or_else(|| panic!("{path} is on no floor of {PAGE}")))
        };
        let mut lines = Vec::new();
        for (module, file) in &self.files {
            let Some(own_floor) = floor_of(module) else {
                continue;
            };
            let paths = file.paths.iter().chain(file.exports.values());
            let imported = paths.filter_map(|path| self.file_of(path));
            for target in imported.chain(self.homes_of_session_methods(file)) {
                if floor_of(target).is_some_and(|floor| floor < own_floor) {
                    lines.push(format!("{} uses {}", module.join("/"), target.join("/")));
                }
            }
        }
        lines
    }

    /// Returns the circles of files inside modules: sets of files that reach each other.
    fn circles(&self) -> BTreeSet<Vec<String>> {
        let mut reached: BTreeMap<&ModulePath, BTreeSet<&ModulePath>> = BTreeMap::new();
        for (module, file) in &self.files {
            let targets = file.paths.iter().filter_map(|path| self.file_of(path));
            let in_top_module =
                targets.filter(|target| *target != module && target.first() == module.first());
            reached.insert(module, in_top_module.collect());
        }
        circles_in(reached)
    }

    /// Returns the imports by which the directories inside `parent` are in a circle, a line each.
    /// A file beside the directories counts as one of them, so that it hides no circle.
    fn imports_in_circles_of(&self, parent: &str) -> Vec<String> {
        let parent = Vec::from_iter(parent.split('/').map(str::to_owned));
        let directory_of = |module: &ModulePath| match module.get(..=parent.len()) {
            Some(directory) if directory.starts_with(&parent) => Some(directory.to_vec()),
            _ => None,
        };
        let mut imports = BTreeSet::new();
        for (module, file) in &self.files {
            for target in file.paths.iter().filter_map(|path| self.file_of(path)) {
                if let (Some(from), Some(to)) = (directory_of(module), directory_of(target))
                    && from != to
                {
                    imports.insert((from, to, module, target));
                }
            }
        }
        let mut uses: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (from, to, ..) in &imports {
            uses.entry(from).or_default().insert(to);
            uses.entry(to).or_default();
        }
        let circles = circles_in(uses);
        let mut lines = Vec::new();
        for (from, to, module, target) in &imports {
            let has_both = |circle: &Vec<String>| {
                circle.contains(&from.join("/")) && circle.contains(&to.join("/"))
            };
            if circles.iter().any(has_both) {
                lines.push(format!("{} uses {}", module.join("/"), target.join("/")));
            }
        }
        lines
    }
}

/// Returns the sets of modules that reach each other. `reached` has what each module uses.
fn circles_in(mut reached: BTreeMap<&ModulePath, BTreeSet<&ModulePath>>) -> BTreeSet<Vec<String>> {
    let modules: Vec<_> = reached.keys().copied().collect();
    loop {
        let before: usize = reached.values().map(BTreeSet::len).sum();
        for module in &modules {
            let further: Vec<_> = reached[module]
                .iter()
                .flat_map(|next| reached[next].clone())
                .collect();
            reached.get_mut(module).unwrap().extend(further);
        }
        if before == reached.values().map(BTreeSet::len).sum::<usize>() {
            break;
        }
    }
    let on_circle = modules
        .iter()
        .filter(|module| reached[*module].contains(*module));
    on_circle
        .map(|module| {
            let together = reached[module]
                .iter()
                .filter(|other| reached[*other].contains(module));
            together.map(|other| other.join("/")).collect()
        })
        .collect()
}

fn list(directory: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            list(&path, found);
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            found.push(path);
        }
    }
}

// --- The rules ----------------------------------------------------------------------------------

/// Returns the cells of each row in the table under a heading, without the table's header.
fn table(heading: &str) -> Vec<Vec<String>> {
    let page = std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(PAGE)).unwrap();
    let (_, rest) = page.split_once(heading).expect(heading);
    let section = rest.lines().take_while(|line| !line.starts_with("## "));
    let mut rows = Vec::new();
    for line in section.filter(|line| line.starts_with('|')).skip(2) {
        let cells = line.split('|').skip(1);
        rows.push(cells.map(|cell| cell.trim().to_owned()).collect());
    }
    assert!(!rows.is_empty(), "{PAGE} has no table under {heading}");
    rows
}

/// Returns the words between backticks.
fn code_in(cell: &str) -> Vec<String> {
    let words = cell.split('`').skip(1).step_by(2);
    words.map(str::to_owned).collect()
}

/// Returns the words of the groups that a cell names.
fn words_of_groups(cell: &str) -> Vec<String> {
    let groups = table(WORDS);
    let mut words = Vec::new();
    for name in cell.split_terminator(", ") {
        let Some(row) = groups.iter().find(|row| row[0] == name) else {
            panic!("{PAGE} has no group of words named {name}");
        };
        words.extend(code_in(&row[1]));
    }
    words
}

/// Returns the top-level modules of a crate such as `crates/core`. Any other name is a module.
fn modules_of(name: String) -> Vec<String> {
    if !name.starts_with("crates/") {
        return vec![name];
    }
    let directory = format!("{name}/src");
    let lib = std::fs::read_to_string(project_root().join(&directory).join("lib.rs")).unwrap();
    let mut children = SourceFile::read(&Vec::new(), &lib).children;
    children.remove(SIMULATOR);
    let mut modules = Vec::new();
    for child in children {
        let path = [root_module(&directory), vec![child]].concat();
        modules.extend(top_module_of(&path));
    }
    modules
}

/// Reads the table of modules: each module, the modules that it may know, and the words that it
/// must not use.
fn rules() -> BTreeMap<String, Rule> {
    let mut rules = BTreeMap::new();
    for row in table(MODULES) {
        for top_module in code_in(&row[0]) {
            let allowed = code_in(&row[1]).into_iter().flat_map(modules_of).collect();
            let forbidden = words_of_groups(&row[2]);
            rules.insert(top_module, Rule { allowed, forbidden });
        }
    }
    let lower_crates = ["gate", "audit", "repository", "core"].map(|it| format!("crates/{it}"));
    let mut below = BTreeSet::from_iter(lower_crates.into_iter().flat_map(modules_of));
    for row in table(ORDER).iter().rev() {
        let modules = Vec::from_iter(code_in(&row[0]).iter().map(|it| format!("{TEAM}/{it}")));
        below.extend(modules.clone());
        for module in modules {
            let allowed = below.clone();
            let forbidden = words_of_groups("terminal, user input");
            rules.insert(module, Rule { allowed, forbidden });
        }
    }
    rules
}

/// Returns what breaks the rules, a line each.
fn broken_rules(program: &Crate, rules: &BTreeMap<String, Rule>) -> Vec<String> {
    let mut broken = Vec::new();
    for (top_module, uses) in program.top_module_uses() {
        if ["lib", "main"].contains(&top_module.as_str()) {
            continue;
        }
        let Some(rule) = rules.get(&top_module) else {
            broken.push(format!("{top_module} has no row in {PAGE}"));
            continue;
        };
        let unknown = uses
            .iter()
            .filter(|(used, _)| !rule.allowed.contains(*used));
        broken.extend(unknown.map(|(used, file)| {
            format!("{top_module} must not know {used}, but {file}.rs uses it")
        }));
    }
    for (module, file) in &program.files {
        let Some(rule) = top_module_of(module).and_then(|top_module| rules.get(&top_module)) else {
            continue;
        };
        let used = rule
            .forbidden
            .iter()
            .filter(|word| file.names.contains(*word));
        broken.extend(used.map(|word| format!("{}.rs must not use {word}", module.join("/"))));
    }
    broken
}

/// Whether a module may know itself by way of others.
fn top_module_circles(rules: &BTreeMap<String, Rule>) -> Vec<String> {
    let reaches = |from: &str| {
        let mut seen = BTreeSet::new();
        let mut pending = vec![from.to_owned()];
        while let Some(top_module) = pending.pop() {
            let next = rules
                .get(&top_module)
                .into_iter()
                .flat_map(|rule| &rule.allowed);
            pending.extend(next.filter(|next| seen.insert((*next).clone())).cloned());
        }
        seen.contains(from)
    };
    rules
        .keys()
        .filter(|top_module| reaches(top_module))
        .cloned()
        .collect()
}

// --- The tests ----------------------------------------------------------------------------------

#[test]
fn no_module_knows_what_the_architecture_forbids() {
    let broken = broken_rules(Crate::ours(), &rules());
    assert!(broken.is_empty(), "\n{}\n", broken.join("\n"));
}

#[test]
fn pure_code_in_the_service_reaches_nothing_impure() {
    let program = Crate::ours();
    let mut found = Vec::new();
    for row in table(PURE) {
        let forbidden = words_of_groups(&row[2]);
        for name in code_in(&row[0]) {
            let module = name.split('/').map(str::to_owned).collect();
            found.extend(purity::impurities(program, &module, &forbidden));
        }
    }
    assert!(found.is_empty(), "\n{}\n", found.join("\n"));
}

#[test]
fn every_module_in_the_table_exists_and_the_table_has_no_circle() {
    let mut rules = rules();
    let program = Crate::ours();
    let top_modules: BTreeSet<_> = program
        .files
        .keys()
        .filter_map(|module| top_module_of(module))
        .collect();
    let named = rules
        .keys()
        .chain(rules.values().flat_map(|rule| &rule.allowed));
    let missing: BTreeSet<_> = named
        .filter(|top_module| !top_modules.contains(*top_module))
        .collect();
    assert!(missing.is_empty(), "not in src/: {missing:?}");
    // The modules of `team` have an order, and may know their own row.
    rules.retain(|top_module, _| !top_module.starts_with("team/"));
    assert_eq!(top_module_circles(&rules), Vec::<String>::new());
}

/// Returns the modules in a directory, at any depth, that no `mod` line of their parent declares.
fn undeclared_modules(directory: &Path, parent: &str) -> Vec<PathBuf> {
    let declarations = std::fs::read_to_string(directory.join(parent)).unwrap();
    let mut found = Vec::new();
    for entry in std::fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        if path.join("mod.rs").exists() {
            found.extend(undeclared_modules(&path, "mod.rs"));
        } else if !name.ends_with(".rs") || name == parent {
            continue;
        }
        if !declarations.contains(&format!("mod {};", name.trim_end_matches(".rs"))) {
            found.push(path);
        }
    }
    found
}

#[test]
fn every_file_of_tests_belongs_to_a_test_program() {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    let forgotten = ["core", "github", "long", "program", "search"]
        .map(|program| undeclared_modules(&tests.join(program), "main.rs"))
        .concat();
    assert!(forgotten.is_empty(), "no test program runs {forgotten:?}");
}

#[test]
fn files_of_a_module_import_each_other_in_no_circle() {
    assert_eq!(Crate::ours().circles(), BTreeSet::new());
}

#[test]
fn directories_of_the_large_modules_import_each_other_in_no_circle() {
    let program = Crate::ours();
    let imports = ["team/detection", "service", "service/forge"]
        .map(|module| program.imports_in_circles_of(module));
    let lines = imports.concat();
    assert!(lines.is_empty(), "\n{}\n", lines.join("\n"));
}

#[test]
fn a_directory_of_changes_uses_only_the_floors_below_it() {
    let floors = Vec::from_iter(table(FLOORS).iter().flat_map(|row| code_in(&row[0])));
    let lines = Crate::ours().upward_uses("team/changes", &floors);
    assert!(lines.is_empty(), "\n{}\n", lines.join("\n"));
}

#[test]
fn only_the_edges_of_commands_use_the_json_views_of_evidence() {
    let program = Crate::ours();
    let is_view = |module: &ModulePath| module.join("/").starts_with("team/evidence/json");
    let mut users = Vec::new();
    for (module, file) in &program.files {
        let mut targets = file.paths.iter().filter_map(|path| program.file_of(path));
        if !is_view(module) && targets.any(is_view) {
            users.push(module.join("/"));
        }
    }
    users.retain(|it| !it.starts_with("cli/commands/"));
    // The results of these operations contain such a view.
    let operations = ["compare", "export", "verify"].map(|it| format!("team/evidence/{it}"));
    assert_eq!(users, operations);
}

#[test]
fn only_the_places_that_adr_0053_lists_branch_on_the_kind_of_a_clone() {
    let page = project_root().join("docs/internals/adr/client-layer.md");
    let mut listed = code_in(&std::fs::read_to_string(page).unwrap());
    listed.retain(|it| it.contains("src/") && it.ends_with(".rs"));
    assert!(listed.len() <= 12, "{listed:#?}");

    let mut found = Vec::new();
    for (module, file) in &Crate::ours().files {
        let in_crate = match module.split_first() {
            Some((first, rest)) if NAMED_CRATES.contains(&first.as_str()) => rest,
            _ => module,
        };
        let path = format!("src/{}.rs", in_crate.join("/"));
        for words in file.words.windows(2) {
            if words[0] == "." && ["keeper", "marked_remotes"].contains(&words[1].as_str()) {
                found.push(path.clone());
            }
        }
    }
    found.retain(|path| !path.ends_with("/clone_kind.rs"));
    assert_eq!(found.len(), listed.len(), "{found:#?}");
    for path in found {
        assert!(listed.iter().any(|it| it.ends_with(&path)), "{path}");
    }
}

/// In these modules an error that vanishes can give a wrong verdict.
const JUDGING: [&str; 5] = [
    "crates/audit/src",
    "crates/team/src/evidence",
    "crates/repository/src/confine",
    "crates/gate/src",
    "crates/repository/src/signer",
];

#[test]
fn code_that_judges_says_why_it_discards_a_result() {
    let mut files = Vec::new();
    for module in JUDGING {
        list(&project_root().join(module), &mut files);
    }
    let mut silent = Vec::new();
    for file in files {
        if file.ends_with("testing.rs") || file.to_string_lossy().ends_with("tests.rs") {
            continue;
        }
        let text = std::fs::read_to_string(&file).unwrap();
        let lines = text.lines().map(str::trim);
        let code: Vec<_> = lines.take_while(|line| *line != "mod tests {").collect();
        for (at, line) in code.iter().enumerate() {
            let discards_call = line.starts_with("let _ =") && line.contains('(');
            let above = &code[at.saturating_sub(3)..at];
            if discards_call && !above.iter().any(|line| line.starts_with("// ")) {
                silent.push(format!("{}:{}", file.display(), at + 1));
            }
        }
    }
    assert!(
        silent.is_empty(),
        "handle the error, or say above why it is harmless: {silent:#?}"
    );
}

#[cfg(test)]
mod proofs_that_the_test_can_fail {
    use super::*;

    pub fn program(files: &[(&str, &str)]) -> Crate {
        let split = |name: &str| name.split('/').map(str::to_owned).collect();
        Crate::of(
            files
                .iter()
                .map(|(name, text)| (split(name), (*text).to_owned())),
        )
    }

    fn rules(rows: &[(&str, &[&str], &[&str])]) -> BTreeMap<String, Rule> {
        let owned = |words: &[&str]| {
            words
                .iter()
                .map(|word| (*word).to_owned())
                .collect::<Vec<_>>()
        };
        let rule = |(top_module, allowed, forbidden): &(&str, &[&str], &[&str])| {
            let rule = Rule {
                allowed: owned(allowed).into_iter().collect(),
                forbidden: owned(forbidden),
            };
            ((*top_module).to_owned(), rule)
        };
        rows.iter().map(rule).collect()
    }

    #[test]
    fn a_forbidden_module_is_found_however_it_is_named() {
        let rules = rules(&[("a", &[], &["clap"]), ("b", &[], &[])]);
        for text in [
            "use crate::b::X;",
            "use crate::{b::X};",
            "use super::b;",
            "fn f() { crate::b::g() }",
            "pub use crate::b::X;",
            "fn f(x: clap::Args) {}",
            "mod inner { use super::super::b; }",
        ] {
            let found = broken_rules(&program(&[("a", text), ("b", "")]), &rules);
            assert_eq!(found.len(), 1, "{text}: {found:?}");
        }
        for text in [
            "// use crate::b::X;",
            "const X: &str = \"crate::b\";",
            "#[cfg(test)] mod tests { use crate::b::X; }",
            "fn clapper() {}",
            "mod inner { use super::b; }",
        ] {
            let found = broken_rules(&program(&[("a", text), ("b", "")]), &rules);
            assert!(found.is_empty(), "{text}: {found:?}");
        }
    }

    #[test]
    fn a_method_of_the_session_counts_as_an_import_of_its_file() {
        let program = program(&[
            ("team", "mod low; mod high;"),
            ("team/low", "fn f(session: &Session) { session.above() }"),
            ("team/high", "use a::B; impl Session { fn above(&self) {} }"),
        ]);
        let rules = rules(&[("team/low", &[], &[]), ("team/high", &["team/low"], &[])]);
        let expected = "team/low must not know team/high, but team/low.rs uses it";
        assert_eq!(broken_rules(&program, &rules), [expected]);
    }

    #[test]
    fn a_floor_that_uses_a_higher_one_is_found() {
        let program = program(&[
            ("a", "mod low; mod high;"),
            ("a/low", "fn f(session: &Session) { session.above() }"),
            (
                "a/high",
                "use super::low::f; impl Session { fn above() {} }",
            ),
        ]);
        let floors = ["high", "low"].map(str::to_owned);
        assert_eq!(program.upward_uses("a", &floors), ["a/low uses a/high"]);
    }

    #[test]
    fn a_module_without_a_row_is_found() {
        let found = broken_rules(&program(&[("a", "")]), &rules(&[]));
        assert_eq!(found, ["a has no row in docs/internals/layers.md"]);
    }

    #[test]
    fn a_circle_is_found_through_re_exports_and_ends_without_one_of_its_imports() {
        let parent = ("a", "mod x; mod y; mod z; pub use x::X; pub use y::Y;");
        let circle = program(&[
            parent,
            ("a/x", "use super::Y;"),
            ("a/y", "use crate::a::z::{Z};"),
            ("a/z", "use super::x::X;"),
        ]);
        let expected: Vec<_> = ["a/x", "a/y", "a/z"].map(str::to_owned).to_vec();
        assert_eq!(circle.circles(), BTreeSet::from([expected]));
        let line = program(&[
            parent,
            ("a/x", "use super::Y;"),
            ("a/y", "use super::z::Z;"),
            ("a/z", "#[cfg(test)] mod tests { use super::super::X; }"),
        ]);
        assert!(line.circles().is_empty());
    }

    #[test]
    fn a_parent_that_uses_a_child_which_uses_it_is_a_circle() {
        let both = program(&[("a", "mod x; fn f() { x::g() }"), ("a/x", "use super::f;")]);
        assert_eq!(both.circles().len(), 1);
    }

    #[test]
    fn a_circle_of_directories_is_found_although_their_files_are_in_none() {
        let with_last_import = |text| {
            program(&[
                ("a", "mod x; mod y; mod z; pub use x::two::Two;"),
                ("a/x", "mod one; mod two;"),
                ("a/x/one", "use crate::a::y::Y;"),
                ("a/x/two", ""),
                ("a/y", "use super::z::Z;"),
                ("a/z", text),
            ])
        };
        let circle = with_last_import("use super::Two;");
        assert!(circle.circles().is_empty());
        let expected = ["a/x/one uses a/y", "a/y uses a/z", "a/z uses a/x/two"];
        assert_eq!(circle.imports_in_circles_of("a"), expected);
        assert!(with_last_import("").imports_in_circles_of("a").is_empty());
    }

    #[test]
    fn modules_that_allow_each_other_are_found() {
        let circle = rules(&[("a", &["b"], &[]), ("b", &["a"], &[])]);
        assert_eq!(top_module_circles(&circle), ["a", "b"]);
    }
}
