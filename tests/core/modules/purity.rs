//! Follows pure code into everything that it uses, and looks for forbidden words there.
//!
//! Many files hold pure functions beside others that need Git, so this search goes item by item.
//! It knows no types: a method counts as used if its type is used, and a method of that name is
//! called anywhere in the code found so far.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{Crate, ModulePath, names_in, take_paths};

/// The words that begin an item with a name.
const KEYWORDS: [&str; 8] = [
    "const", "enum", "fn", "mod", "static", "struct", "trait", "type",
];

/// Methods that run although no code names them.
const IMPLICIT: [&str; 4] = ["deref", "drop", "fmt", "next"];

/// A function, a type, a constant or a method.
struct Item<'a> {
    module: &'a ModulePath,
    name: &'a str,
    /// For a method, the paths in the first line of its `impl`. Empty for any other item.
    owners: Vec<Vec<String>>,
    code: Vec<&'a str>,
}

/// The names that a file defines or imports.
#[derive(Default)]
struct Scope<'a> {
    /// The indexes of its items, without methods.
    items: BTreeMap<&'a str, Vec<usize>>,
    /// Each imported name with its path. The name of a glob is `*`.
    imports: Vec<(String, Vec<String>)>,
}

/// The items of all files.
struct Index<'a> {
    items: Vec<Item<'a>>,
    scopes: BTreeMap<ModulePath, Scope<'a>>,
}

/// Where a path leads.
enum Target {
    /// To the items with these indexes.
    Items(Vec<usize>),
    /// To another crate or to a local name. Imported names are replaced by their paths.
    Elsewhere(Vec<String>),
}

// --- Reading items ------------------------------------------------------------------------------

/// Splits the words of a file, or of the body of an `impl`, into items without their attributes.
fn split_items<'a>(code: &[&'a str]) -> Vec<Vec<&'a str>> {
    let mut items = Vec::new();
    let mut item = Vec::new();
    let mut depth = 0;
    for word in code {
        item.push(*word);
        match *word {
            "{" | "(" => depth += 1,
            "}" | ")" => depth -= 1,
            _ => {}
        }
        if depth > 0 {
            continue;
        }
        match (item.as_slice(), *word) {
            (["#", ..], ")") | (["pub"], _) => item.clear(),
            // The value of a constant may go on after a brace.
            (["const" | "static", name, ..], "}") if *name != "fn" => {}
            (_, "}" | ";") => items.push(std::mem::take(&mut item)),
            _ => {}
        }
    }
    items
}

/// Returns the name that an item defines. It is empty for the call of a macro.
fn name_of<'a>(item: &[&'a str]) -> &'a str {
    match item {
        ["const" | "async", rest @ ..] if rest.first() == Some(&"fn") => name_of(rest),
        ["macro_rules", "!", name, ..] => name,
        [keyword, name, ..] if KEYWORDS.contains(keyword) => name,
        _ => "",
    }
}

/// Returns the paths in some code. The name of a field or of a method is not a path.
fn paths_in(mut code: &[&str]) -> Vec<Vec<String>> {
    let mut paths = Vec::new();
    while !code.is_empty() {
        match code {
            [".", ".", rest @ ..] | [".", _, rest @ ..] => code = rest,
            _ => paths.extend(take_paths(&mut code)),
        }
    }
    paths
}

/// Returns the names in some code that may be those of methods.
fn calls_in<'a>(code: &[&'a str]) -> Vec<&'a str> {
    let mut calls = Vec::new();
    for window in code.windows(3) {
        if let [".", name, "(" | ":"] | [":", ":", name] = window {
            calls.push(*name);
        }
    }
    calls
}

/// Returns the names that a `use` item defines, each with its path.
fn imports_of(item: &[&str]) -> Vec<(String, Vec<String>)> {
    let mut imports = Vec::new();
    for mut path in take_paths(&mut &item[1..]) {
        let last = path.last().unwrap().clone();
        if last == "self" {
            path.pop();
        }
        let name = match item.windows(3).find(|it| it[..2] == [last.as_str(), "as"]) {
            Some(renaming) => renaming[2].to_owned(),
            None => path.last().unwrap().clone(),
        };
        imports.push((name, path));
    }
    imports
}

impl<'a> Index<'a> {
    fn of(program: &'a Crate) -> Self {
        let mut items = Vec::new();
        // The root of the crate only leads to the top-level modules.
        let mut scopes = BTreeMap::from([(Vec::new(), Scope::default())]);
        for (module, file) in &program.files {
            let scope = scopes.entry(module.clone()).or_default();
            let words = Vec::from_iter(file.words.iter().map(String::as_str));
            let new_item = |code: Vec<&'a str>, owners| Item {
                module,
                name: name_of(&code),
                owners,
                code,
            };
            for code in split_items(&words) {
                match code.as_slice() {
                    ["mod", _, ";"] => {}
                    ["use", ..] => scope.imports.extend(imports_of(&code)),
                    ["impl", ..] => {
                        let brace = code.iter().position(|word| *word == "{").unwrap();
                        for method in split_items(&code[brace + 1..code.len() - 1]) {
                            items.push(new_item(method, paths_in(&code[..brace])));
                        }
                    }
                    _ => {
                        scope
                            .items
                            .entry(name_of(&code))
                            .or_default()
                            .push(items.len());
                        items.push(new_item(code, Vec::new()));
                    }
                }
            }
        }
        Self { items, scopes }
    }

    /// Follows a path that a module uses. A whole module stands for all items of its file.
    fn resolve(&self, module: &[String], path: &[String]) -> Target {
        let scope = &self.scopes[module];
        let (first, rest) = match path.split_first() {
            Some((first, rest)) if first != "*" => (first, rest),
            _ => return Target::Items(scope.items.values().flatten().copied().collect()),
        };
        match first.as_str() {
            "crate" => return self.resolve(&[], rest),
            "super" => return self.resolve(&module[..module.len() - 1], rest),
            "self" => return self.resolve(module, rest),
            _ => {}
        }
        // A function may have the name of a module. Only the module has a path that goes on.
        let child = [module, &path[..1]].concat();
        let is_child = self.scopes.contains_key(&child);
        if is_child && !rest.is_empty() {
            return self.resolve(&child, rest);
        }
        if let Some(items) = scope.items.get(first.as_str()) {
            return Target::Items(items.clone());
        }
        match scope.imports.iter().find(|(name, _)| name == first) {
            // `use serde;` leads to its own name, and would never end.
            Some((_, full)) if full[0] != *first || is_child => {
                self.resolve(module, &[full, rest].concat())
            }
            _ if is_child => self.resolve(&child, &[]),
            _ => Target::Elsewhere(path.to_vec()),
        }
    }

    /// Returns the paths that an item may use.
    fn paths_of(&self, item: &Item<'_>) -> Vec<Vec<String>> {
        let mut paths = paths_in(&item.code);
        // Alone, these are a value and an operator.
        paths.retain(|path| *path != ["self"] && *path != ["*"]);
        for (name, path) in &self.scopes[item.module].imports {
            // Code uses these imports without naming them.
            if name == "*" || name == "_" {
                paths.push(path.clone());
            }
        }
        paths
    }

    /// Returns the types and traits of each method, by the method's index.
    fn owners(&self) -> BTreeMap<usize, Vec<usize>> {
        let mut owners: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (index, item) in self.items.iter().enumerate() {
            for path in &item.owners {
                if let Target::Items(found) = self.resolve(item.module, path) {
                    owners.entry(index).or_default().extend(found);
                }
            }
        }
        owners
    }
}

// --- The search ---------------------------------------------------------------------------------

struct Search<'a> {
    index: &'a Index<'a>,
    forbidden: &'a [String],
    /// The items to visit, each with the item that uses it. `None` for the pure code itself.
    pending: VecDeque<(usize, Option<usize>)>,
    /// The same for the visited items.
    visited: BTreeMap<usize, Option<usize>>,
    /// The names of the methods that visited items call.
    calls: BTreeSet<&'a str>,
    findings: Vec<String>,
}

impl Search<'_> {
    fn visit(&mut self, at: usize) {
        let items = &self.index.items;
        let calls = calls_in(&items[at].code);
        let mut names = BTreeSet::from_iter(calls.iter().map(|it| (*it).to_owned()));
        let mut used = Vec::new();
        for path in self.index.paths_of(&items[at]) {
            match self.index.resolve(items[at].module, &path) {
                Target::Items(found) => used.extend(found),
                Target::Elsewhere(full) => names.extend(names_in(&full)),
            }
        }
        names.extend(used.iter().map(|it| items[*it].name.to_owned()));
        // Whatever lies behind an impure item would only repeat the finding.
        if let Some(word) = self.forbidden.iter().find(|word| names.contains(*word)) {
            self.findings
                .push(format!("{} uses {word}", self.way_to(at)));
            return;
        }
        self.calls.extend(calls);
        self.pending
            .extend(used.into_iter().map(|it| (it, Some(at))));
    }

    /// Adds the methods of visited types that visited code may call.
    fn add_methods(&mut self, owners: &BTreeMap<usize, Vec<usize>>) {
        for (method, types) in owners {
            let name = self.index.items[*method].name;
            // Our errors convert from those of files and of Git, and `from` only wraps them.
            if self.calls.contains(name)
                && name != "from"
                && !self.visited.contains_key(method)
                && let Some(owner) = types.iter().find(|it| self.visited.contains_key(it))
            {
                self.pending.push_back((*method, Some(*owner)));
            }
        }
    }

    fn way_to(&self, at: usize) -> String {
        let item = &self.index.items[at];
        let place = format!("{}.rs ({})", item.module.join("/"), item.name);
        match self.visited[&at] {
            Some(user) => format!("{} -> {place}", self.way_to(user)),
            None => place,
        }
    }
}

/// Returns a line for each item with a forbidden word that a module or its children use, directly
/// or through other items. The line shows the way to the word.
pub fn impurities(program: &Crate, pure: &ModulePath, forbidden: &[String]) -> Vec<String> {
    assert!(program.files.contains_key(pure), "{pure:?} is not in src/");
    let index = Index::of(program);
    let mut owners = index.owners();
    // A trait that pure code declares is how it asks for facts. Its caller chooses who answers.
    for types in owners.values_mut() {
        types.retain(|at| {
            let item = &index.items[*at];
            !(item.module.starts_with(pure) && item.code.first() == Some(&"trait"))
        });
    }
    let own = (0..index.items.len()).filter(|at| index.items[*at].module.starts_with(pure));
    let mut search = Search {
        index: &index,
        forbidden,
        pending: own.map(|at| (at, None)).collect(),
        visited: BTreeMap::new(),
        calls: BTreeSet::from(IMPLICIT),
        findings: Vec::new(),
    };
    while let Some((at, user)) = search.pending.pop_front() {
        if let Entry::Vacant(entry) = search.visited.entry(at) {
            entry.insert(user);
            search.visit(at);
        }
        if search.pending.is_empty() {
            search.add_methods(&owners);
        }
    }
    search.findings
}

#[cfg(test)]
mod proofs_that_the_search_can_fail {
    use super::super::proofs_that_the_test_can_fail::program;
    use super::*;

    const MIXED: &str = "
        use std::fs;
        use std::time::Instant as Moment;
        pub struct Data;
        impl Data {
            pub fn save(&self) { fs::write() }
            pub fn size(&self) -> usize { add() }
        }
        pub struct Disk;
        impl crate::pure::rule::Source for Disk { fn ask(&self) { load() } }
        pub struct Guard;
        impl Drop for Guard { fn drop(&mut self) { load() } }
        pub fn add() {}
        #[cfg(test)] fn helper() {}
        pub fn load() { fs::read() }
        pub(crate) fn indirect() { load() }
        pub fn now() { Moment::now() }
    ";

    fn search(text: &str) -> Vec<String> {
        let program = program(&[
            ("pure", "mod rule;"),
            ("pure/rule", text),
            ("other", "mod mixed; pub use mixed::{add, load};"),
            ("other/mixed", MIXED),
        ]);
        let forbidden = ["std::fs", "Instant", "exists"].map(str::to_owned);
        impurities(&program, &vec!["pure".to_owned()], &forbidden)
    }

    #[test]
    fn a_forbidden_word_is_found_however_pure_code_reaches_it() {
        for text in [
            "fn f() { std::fs::read() }",
            "use std::{fs::{self}}; fn f() { fs::read() }",
            "fn f(path: &Path) { path.exists() }",
            "use crate::other::load; fn f() { load() }",
            "use crate::other::load as get; fn f() { get() }",
            "use crate::other::mixed; fn f() { mixed::now() }",
            "use crate::other::mixed::*; fn f() { load() }",
            "fn f() { use crate::other::mixed; mixed::load() }",
            "fn f(data: crate::other::mixed::Data) { data.save() }",
            "fn f(_: crate::other::mixed::Guard) {}",
            "trait Source {} fn f(disk: crate::other::mixed::Disk) { disk.ask() }",
        ] {
            assert!(!search(text).is_empty(), "{text}");
        }
    }

    #[test]
    fn a_finding_shows_the_way_to_the_word() {
        let way = "pure/rule.rs (f) -> other/mixed.rs (indirect) -> other/mixed.rs (load)";
        let found = search("fn f() { crate::other::mixed::indirect() }");
        assert_eq!(found, [format!("{way} uses std::fs")]);
    }

    #[test]
    fn pure_code_may_use_the_pure_items_of_a_file_that_has_others() {
        for text in [
            "use crate::other::add; fn f() { add() }",
            "fn f(data: crate::other::mixed::Data) { data.size() }",
            "trait Source {} fn f(source: &dyn Source) { source.ask() }",
            "fn f() {} #[cfg(test)] mod tests { fn g() { std::fs::read() } }",
        ] {
            assert_eq!(search(text), Vec::<String>::new(), "{text}");
        }
    }
}
