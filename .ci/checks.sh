# The checks of .ci/full. Each has a function `check_NAME`, which relies on .ci/lib.sh.

share_count=$(.ci/stories count)
mapfile -t shares < <(seq --format share_%g "$share_count")

in_turn=(run "${shares[@]}" panel_searches reftable sha256 git_3 damage kills endurance machines watchers gitea
    mirror users earlier small faulty benchmarks presets sandboxes systemd action ecosystems docs fuzzing packages fresh)
# These yield to the tests, some of which have time limits.
when_idle=(model workflows fuzz_targets macos)

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
program=$target/debug/git-quorum

# With an example, Cargo turns on the features of the tests, and so reuses their build.
build_program() {
    cargo build "${everything[@]}" --bins --example orchestrator
}

check_run() {
    .ci/run
}

# check_share N: one share of the slow stories.
check_share() {
    run_stories share "$1"
}

# The panel's random schedules, with enough cases for every outcome to come up.
check_panel_searches() {
    PANEL_SCHEDULES=60 run_tests --lib -- simulator::{panel,requests}::schedules::
    PANEL_SCHEDULES=12 run_tests --lib -- scenarios::conflict_queue::
}

# End-to-end tests in repositories with SHA-256 and reftable. Other tests tell a story in each format alone.
check_reftable() {
    # These parts depend on formats least.
    local skipped=(answers:: batches:: charter_workflow:: conditions:: earlier_authors:: flow:: hints:: inbox::
        inputs:: landing_account:: last_word:: lost:: mcp:: questions:: quoting:: reviewers:: split:: steps::
        withdrawn:: writers:: evidence::history tampering timeouts:: confinement:: dashboard:: panel::loops
        panel::daemon panel::mirror panel::owner propose_wait::)
    skipped+=(logs:: rate_limits:: solo:: too_large_for_an_http_server) # the stories of newer_git:: cover HTTP
    skipped+=(setup_hints:: watcher_outages::)                          # they take long
    skipped+=(a_sync_that_ends_after_its_fetch)                         # it locks the file of one ref
    GIT_QUORUM_TEST_FORMATS=sha256,reftable run_tests --test program --test long -- \
        e2e:: evidence:: the_doctor_names_stray_files "${skipped[@]/#/--skip=}"
}

# Tests in repositories with SHA-256. The skipped test writes SHA-1 commits by hand.
check_sha256() {
    GIT_QUORUM_TEST_FORMATS=sha256 run_tests --test core --test program --test long -- \
        faults::real solo::start::one_command second_verifier::it_agrees_in_real_clones --skip convicts_nobody
}

# The long stories of hooks and the gate, with the defaults of Git 3.0.
check_git_3() {
    local skipped=(stock_git::)
    # These write the files of refs by hand.
    skipped+=(housekeeping_moves_no_ref a_killed_ref_transaction a_push_to_a_symbolic_ref_that_leads a_deletion_from_packing)
    # These count the program's starts, and reftable adds the phase `preparing`.
    skipped+=(the_program_is_not_started the_scripts_find_the_list)
    # Other users may not be able to run the newer Git in the cache.
    skipped+=(every_user_of_a_shared_repository)
    GIT_QUORUM_TEST_FORMATS=git3 with_git_3 run_tests --test long -- clone:: gate:: "${skipped[@]/#/--skip=}"
}

# Each kind of damage to each kind of file, with refs in files and in tables.
check_damage() {
    export DAMAGE_CASES=1000 GIT_QUORUM_TEST_MINUTES=120
    run_tests --test long -- damage::team::
    DAMAGE_PANELS=6 run_tests --test long -- damage::panel::
    DAMAGE_FILE=reftable GIT_QUORUM_TEST_FORMATS=git3 run_tests --test long -- damage:: --skip packed_refs
}

# Fifty kills of the service.
check_kills() {
    GIT_QUORUM_KILLS=50 run_tests --test long -- after_many_kills
}

# Pull requests: thirty at once, outages, and the story of a team.
check_endurance() {
    GIT_QUORUM_REQUESTS=30 run_tests --test long -- requests::{endurance,team}:: --skip after_many_kills
}

# Pull requests: four machines, of which each is down in turn.
check_machines() {
    GIT_QUORUM_TEST_MINUTES=60 run_tests --test long -- requests::machines::
}

# Four watchers of a team go through every kind of outage, in two more orders than in .ci/run.
check_watchers() {
    for seed in 2 3; do
        OUTAGE_SEED=$seed run_tests --test long -- watcher_outages::
    done
}

# Pull requests: the stories of the mock forge hold on Gitea too.
check_gitea() {
    GIT_QUORUM_TEST_FORGE=gitea GIT_QUORUM_TEST_MINUTES=30 run_tests --test program --test long -- \
        requests:: --skip pull_requests:: "${own_checks[@]/#/--skip=}"
}

# A panel mirrors to a real Gitea, with the default intervals.
check_mirror() {
    build_program
    GITEA=$GIT_QUORUM_GITEA GIT_QUORUM_BIN=$program tests/mirror/gitea
}

# A week of a team whose members and server are separate Unix users.
check_users() {
    build_program
    tests/users/run "$program"
}

# The program of the last release works beside this one, as a member, a gate and a panel. It refuses
# a ledger of format 6.
check_earlier() {
    local earlier
    earlier=$(.ci/released-program "$cache/releases")
    build_program
    tests/released/beside-sightings "$earlier" "$program"
    tests/released/in-a-new-team "$earlier" "$program"
    tests/released/in-a-later-format "$earlier" "$program"
    tests/released/with-approvers "$earlier" "$program"
    tests/released/with-a-box "$earlier" "$program"
    tests/released/with-a-watcher "$earlier" "$program"
}

# The program without the panel refuses `start`, serves a team, and verifies every recorded ledger.
check_small() {
    cargo build "${small[@]}" --target-dir "$target/small"
    build_program
    tests/small/run "$target/small/debug/git-quorum" "$program"
}

# Ten changes land beside each misbehaviour of one member, and its removal ends the trouble.
check_faulty() {
    build_program
    bench/teams/faulty/run "$target/debug"
}

# The benchmarks that need nothing from outside still run.
check_benchmarks() {
    GIT_QUORUM_BENCH=quick cargo test "${everything[@]}" --bench={audit,flat,gate,replay,sizes}
}

# The real programs of the presets review against a mock.
check_presets() {
    install_packages iproute2
    build_program
    QUORUM_AGENTS=$cache/agents GIT_QUORUM_BIN=$program tests/presets/run
}

# An agent works in the real sandboxes of Codex and of Claude Code.
check_sandboxes() {
    install_packages bubblewrap iproute2 ripgrep socat
    build_program
    tests/sandboxes/run "$program" "$cache/sandboxes"
}

# The service under a real systemd, in an emulated machine.
check_systemd() {
    install_packages binutils debootstrap e2fsprogs qemu-system-x86
    build_program
    tests/systemd/run "$program" "$cache/systemd"
}

# The action, with act and Gitea.
check_action() {
    build_program
    GIT_QUORUM_BIN=$program tests/action/run
}

# Checks with the build tools of other ecosystems give the results of a fresh clone.
check_ecosystems() {
    .ci/ecosystems "$GIT_QUORUM_ECOSYSTEMS"
    run_tests --test long -- ecosystems::real_tools::
}

check_docs() {
    RUSTDOCFLAGS="-D warnings" cargo doc "${everything[@]}" --no-deps --quiet
}

check_fuzz_targets() {
    CARGO_TARGET_DIR=$cache/fuzz fuzz/run build
}

# Planted faults are found, and short searches find nothing.
check_fuzzing() {
    FUZZ_SECONDS=6 CARGO_TARGET_DIR=$cache/fuzz fuzz/run quick
}

# Each package installs and plays the demo. Then a panel runs in a container, against Gitea.
check_packages() {
    .ci/packages
    .ci/container "$target/packages/dist"
}

# The demo and `cargo test` on minimal machines.
check_fresh() {
    .ci/fresh
}

# The quick form of the TLA+ model.
check_model() {
    QUORUM_MODEL_CACHE=$cache/model ledger-spec/model/check --quick
}

check_workflows() {
    .ci/lint-ci-files "$cache/lint"
}

check_macos() {
    .ci/macos "$cache/macos"
}
