use tempfile::TempDir;

use super::*;

const DIRECT: &str = "";
const REQUESTS: &str = "[pull_requests]";
const WITH_BEA: &str = "[pull_requests]\nmaintainers = [{ id = '12', login = 'bea' }]";

const WORKFLOW: &str = ".github/workflows/ci.yml";

/// The keys of a panel, and its charter.
struct Panel {
    directory: TempDir,
    charter: Charter,
}

impl Panel {
    fn new(settings: &str, owners: &[&str]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let key = key_in(&directory.path().join(OWNER)).unwrap();
        let branch = "refs/heads/main".parse().unwrap();
        let charter = with_wishes(&directory, settings, owners, |it| {
            it.first_charter(vec![branch], key).unwrap()
        });
        Self { directory, charter }
    }

    /// Does what a later `start` does, and checks that a repetition changes nothing.
    fn start(&mut self, settings: &str, owners: &[&str]) {
        self.edit(CharterEdit::Several(self.edits(settings, owners).unwrap()));
        let again = self.edits(settings, owners).unwrap();
        assert!(again.is_empty(), "{again:?}");
    }

    fn edits(&self, settings: &str, owners: &[&str]) -> Result<Vec<CharterEdit>> {
        with_wishes(&self.directory, settings, owners, |it| {
            it.edits(&self.charter)
        })
    }

    fn edit(&mut self, edit: CharterEdit) {
        self.charter = edit.apply(&self.charter, None, |_| Vec::new()).unwrap();
    }

    fn edit_owners_requirement(&mut self, change: fn(&mut Condition)) {
        let mut all = self.charter.rules().requirements.iter();
        let mut requirement = all.find(|it| it.name.as_str() == OWNER).unwrap().clone();
        change(&mut requirement);
        self.edit(CharterEdit::Require(requirement));
    }

    /// Names the members who count for all requirements on a request that changes `path`.
    fn approvers(&self, path: &str) -> Vec<&str> {
        let proposer = parse_name(FORGE_MEMBER).unwrap();
        let mut touched = self.charter.rules().requirements.clone();
        touched.retain(|it| !it.charter && (it.paths.is_empty() || it.covers(path.as_bytes())));
        let counts =
            |member: &&Member| touched.iter().all(|it| it.accepts(member, Some(&proposer)));
        let members = self.charter.members().iter().filter(counts);
        members.map(|it| it.name.as_str()).collect()
    }
}

fn with_wishes<T>(
    directory: &TempDir,
    settings: &str,
    owners: &[&str],
    action: impl FnOnce(&Wishes<'_>) -> T,
) -> T {
    let panel = PanelHome(directory.path().to_owned());
    let text = format!("[reviewers.a]\n[mirror]\nurl = 'forge'\n{settings}");
    let with_key = |name: &&str| (name.parse().unwrap(), key_in(&panel.0.join(name)).unwrap());
    action(&Wishes {
        panel: &panel,
        document: &Document::parse(Some(&text), &panel).unwrap(),
        authors: Vec::new(),
        owners: &Vec::from_iter(owners.iter().map(with_key)),
        check: None,
        follows_settings: true,
        commit: None,
    })
}

#[test]
fn a_witness_counts_for_ci_and_agent_files_and_for_nothing_else() {
    let panel = Panel::new(WITH_BEA, &[]);
    for path in [WORKFLOW, "web/AGENTS.md"] {
        assert_eq!(panel.approvers(path), ["forge", "owner"], "{path}");
    }
    for path in [".quorum/ledger", "src/.gitattributes", ".github/REVIEW.md"] {
        assert_eq!(panel.approvers(path), ["owner"], "{path}");
    }
    let forge = parse_name(FORGE_MEMBER).unwrap();
    assert!(!panel.charter.may_override(&forge) && !panel.charter.votes(&forge));
}

#[test]
fn the_files_that_the_program_of_each_preset_obeys_need_the_owner() {
    let panel = Panel::new(DIRECT, &[]);
    let presets: toml::Table = toml::from_str(include_str!("../../reviewer/presets.toml")).unwrap();
    for preset in presets.keys() {
        let obeyed = match preset.as_str() {
            "claude" => "CLAUDE.md CLAUDE.local.md .claude/settings.json .mcp.json",
            "codex" => "AGENTS.override.md .codex/config.toml .agents/skills/a/SKILL.md",
            "copilot" => ".github/copilot-instructions.md .github/hooks/a.json .vscode/mcp.json",
            "gemini" => "GEMINI.md .gemini/settings.json",
            "llm" => "",
            "opencode" => "opencode.json .opencode/plugins/a.js web/CONTEXT.md",
            _ => panic!("list the files of a project that {preset} obeys"),
        };
        for path in obeyed.split_whitespace() {
            assert_eq!(panel.approvers(path), ["owner"], "{path}");
        }
    }
}

#[test]
fn a_pattern_is_unguarded_if_neither_owners_nor_maintainers_must_approve_it() {
    let unguarded = |panel: &Panel| guarded_paths::unguarded_paths(&panel.charter).unwrap();
    let mut panel = Panel::new(REQUESTS, &[]);
    panel.edit_owners_requirement(|it| it.paths.retain(|path| path.as_str() != ".opencode/"));
    panel.start(WITH_BEA, &[]);
    assert_eq!(
        unguarded(&panel),
        [".opencode/".parse::<PathPattern>().unwrap()]
    );
    panel.edit_owners_requirement(|it| it.paths.clear());
    assert!(unguarded(&panel).is_empty());
}

#[test]
fn owners_keep_all_paths_whenever_they_were_added() {
    for earlier in [&[][..], &["ann"]] {
        let mut panel = Panel::new(REQUESTS, earlier);
        panel.start(WITH_BEA, &["ann", "cy"]);
        panel.start(WITH_BEA, &["di"]);
        assert_eq!(
            panel.approvers(WORKFLOW),
            ["ann", "cy", "di", "forge", "owner"]
        );
        assert_eq!(panel.approvers("REVIEW.md"), ["ann", "cy", "di", "owner"]);
    }
}

#[test]
fn her_own_paths_stay_and_the_others_return_after_the_last_maintainer() {
    for later in [REQUESTS, DIRECT] {
        let mut panel = Panel::new(REQUESTS, &[]);
        panel.edit_owners_requirement(|it| {
            it.paths.retain(|path| path.as_str() != "Jenkinsfile");
            it.paths.push("zones/".parse().unwrap());
        });
        let before = panel.charter.rules().requirements.clone();
        panel.start(WITH_BEA, &[]);
        assert_eq!(panel.approvers("zones/a"), ["owner"]);
        panel.start(later, &[]);
        assert_eq!(panel.charter.rules().requirements, before);
    }
}

#[test]
fn a_requirement_that_she_has_tightened_is_not_divided() {
    let changes: [fn(&mut Condition); 4] = [
        |it| it.count = 2,
        |it| it.not_author = true,
        |it| it.by = Holders::Member("ann".parse().unwrap()),
        |it| it.paths.clear(),
    ];
    for change in changes {
        let mut panel = Panel::new(REQUESTS, &["ann"]);
        panel.edit_owners_requirement(change);
        assert!(panel.edits(WITH_BEA, &[]).unwrap().is_empty());
    }
}

#[test]
fn her_own_requirement_named_maintainer_is_neither_replaced_nor_dropped() {
    let mut panel = Panel::new(REQUESTS, &[]);
    panel.edit_owners_requirement(|it| it.name = "maintainer".parse().unwrap());
    assert!(panel.edits(REQUESTS, &[]).unwrap().is_empty());
    assert!(panel.edits(WITH_BEA, &[]).is_err());
}

#[test]
fn the_target_of_a_link_belongs_to_those_who_guard_the_link() {
    let follow_links = |paths: &mut Vec<PathPattern>| {
        for (link, target) in [("REVIEW.md", ".github/rules"), ("AGENTS.md", "docs/bots")] {
            let covers = |path: &str| paths.iter().any(|it| it.covers(path.as_bytes()));
            if covers(link) && !covers(target) {
                paths.push(format!("/{target}").parse().unwrap());
            }
        }
        Ok(())
    };
    let mut panel = Panel::new(REQUESTS, &[]);
    for has_maintainers in [false, true] {
        let mut edits = Vec::new();
        guarded_paths::add_edits(&panel.charter, has_maintainers, &follow_links, &mut edits)
            .unwrap();
        panel.edit(CharterEdit::Several(edits));
    }
    assert_eq!(panel.approvers(".github/rules"), ["owner"]);
    assert_eq!(panel.approvers("docs/bots"), ["forge", "owner"]);
}

#[test]
fn a_charter_has_the_check_ci_in_pull_request_mode_even_if_nothing_is_expected() {
    let mut panel = Panel::new(REQUESTS, &[]);
    assert_eq!(panel.charter.rules().checks[0].name.as_str(), CI_CHECK);
    panel.start(DIRECT, &[]);
    assert_eq!(panel.charter.rules().checks, []);
}
