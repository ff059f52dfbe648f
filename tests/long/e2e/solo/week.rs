//! Lives one week twice, in a plain clone and in a protected one. Each command has the same result in
//! both, unless it would put an undecided commit on `main`. Then its hint gets the commit there.

use testutils::fixtures::solo::{PANEL, Solo};

use super::habits::command_in;

/// One command a line. The guard refuses those that begin with `!`.
const WEEK: &str = "
git fetch
git pull
git push
git tag -a v1 -m v1 && git push --follow-tags
git tag light && git push --tags
git pull && git describe
git fetch --all
git fetch --all --prune --prune-tags
! echo typo >>readme && git commit -qam 'Fix a typo'
git switch -c topic
echo a >a && git add a && git commit -qm a
git push -u origin topic
git commit -q --amend -m 'Add a'
git push --force-with-lease
echo b >b && git add b && git stash
git stash pop
git commit -qm 'Add b'
git rebase -q --force-rebase main
git rebase -i --autosquash main
git reset -q --hard HEAD~
git switch main
! git cherry-pick topic
! git revert --no-edit HEAD
git switch -c quick && echo c >c && git add c && git commit -qm 'Add c' && git switch main
! git merge --ff-only quick
git branch -d quick
git switch -c more && echo f >f && git add f && git commit -qm 'Add f' && git switch main
! git rebase more
git branch -m topic old-topic
git push origin --delete topic
git fetch --prune
git bisect start HEAD v1 && git bisect run test ! -e c && git bisect reset
git checkout -q v1
git checkout -q main
git worktree add -q -b side ../side-$NAME
cd ../side-$NAME && echo d >d && git add d && git commit -qm 'Add d'
git worktree remove ../side-$NAME
git rebase -q main side && git switch main
echo junk >junk && git clean -fq
echo edit >>readme && git restore readme
git reset -q --hard origin/main
git pull --rebase
git switch -c parts && git submodule -q add ../library.git && git commit -qm 'Add a library'
git submodule -q deinit library && git submodule -q update --init
git submodule -q deinit library && git switch -q main && rm -rf library
git clone -q --bare . ../upstream-$NAME.git && git remote add upstream ../upstream-$NAME.git
git fetch -q upstream
git pull upstream main
git switch -qc theirs && echo e >e && git add e && git commit -qm 'Add e' && git push -q upstream HEAD:main && git switch -q main
! git pull --ff-only upstream main
git tag -a v2 -m v2 && git push --follow-tags
git tag -d light && git push origin :light
git notes add -m note
git gc -q --prune=now
git pack-refs --all
git fsck
git log --oneline >/dev/null && git blame readme >/dev/null
git pull
";

/// Prints what a person sees of her clone and of her forge.
const STATE: &str = "git status --short --branch; git rev-parse HEAD main; git tag; git stash list; \
                     git ls-remote origin 'refs/heads/*' 'refs/tags/*'; touch \"$RAN\"; cat \"$RAN\"";

#[test]
fn her_habits_work_as_in_a_plain_clone() {
    live("");
}

#[test]
#[ignore = "needs hook managers"]
fn her_habits_work_beside_husky() {
    live(
        "mkdir .husky && echo 'echo commit >>\"$RAN\"' >.husky/pre-commit && \
         \"$MANAGERS/node_modules/.bin/husky\"",
    );
}

#[test]
#[ignore = "needs hook managers"]
fn her_habits_work_beside_pre_commit() {
    live(
        "printf 'repos:\\n- repo: local\\n  hooks:\\n  - {id: a, name: a, language: system, always_run: \
         true, entry: \"sh -c %s\"}' \"'echo commit >>\\$RAN'\" >.pre-commit-config.yaml && \
         git add . && \"$MANAGERS/venv/bin/pre-commit\" install",
    );
}

/// `hooks` installs a hook that adds a line to the file `$RAN` for each commit.
fn live(hooks: &str) {
    let mut guarded = Solo::unstarted();
    let mut plain = Solo::beside(guarded.world.clone(), "plain");
    guarded.works(
        "git config --global fetch.prune true && git config --global fetch.pruneTags true && \
         git config --global protocol.file.allow always && git clone -q --bare . ../library.git",
    );
    for solo in [&mut plain, &mut guarded] {
        let ran = solo.app.dir.with_extension("ran").display().to_string();
        let managers = std::env::var("GIT_QUORUM_MANAGERS").unwrap_or_default();
        solo.app = solo.app.with("RAN", &ran).with("MANAGERS", &managers);
        solo.works(hooks);
        // With these files `start` commits nothing, so both clones have the same commits.
        solo.works(
            "echo 'git quorum propose --wait' >AGENTS.md && \
             mkdir .quorum && touch .quorum/ledger && git add . && \
             git commit -q --amend --reset-author -m First && git push -qf",
        );
    }
    guarded.start(&PANEL[..1]);
    // Nothing in the week is her decision, so nothing may need her key and its passphrase.
    std::fs::remove_file(&guarded.owner_key).unwrap();

    for (number, line) in WEEK.trim().lines().enumerate() {
        if let Some(line) = line.strip_prefix("! ") {
            plain.works(&format!("{line} && git push"));
            let commands = hinted_commands(&guarded.sh(line).err);
            guarded.works(&commands.replace("NAME", &format!("b{number}")));
            guarded.wait(|| guarded.sh("git push").code == 0);
        } else {
            plain.works(line);
            guarded.works(line);
        }
        assert_eq!(guarded.works(STATE), plain.works(STATE), "{line}");
    }
    guarded.assert_sound();
    assert_eq!(guarded.sh("test -s \"$RAN\"").code == 0, !hooks.is_empty());
}

/// Returns the commands with which a refusal gets its commit to `main`.
fn hinted_commands(refusal: &str) -> String {
    // A new commit is kept on a branch. One that exists elsewhere is proposed after an undo.
    if let Some(hint) = refusal.lines().find(|it| it.contains("NAME")) {
        return format!("{} && git switch main", command_in(hint, "git "));
    }
    let undo = command_in(refusal, "next: ").trim_start_matches("next: ");
    format!("{undo} && {}", command_in(refusal, "git quorum propose"))
}
