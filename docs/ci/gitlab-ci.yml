# A required check for GitLab. It fails if main is, or is about to become, a value that no quorum
# decided. docs/reference/hosting.md says what this check promises and what it cannot promise.
#
# To set it up:
#  - Copy this job to .gitlab-ci.yml. Fill in where git-quorum comes from (below).
#  - Write the full id of your ledger into LEDGER below. `git quorum status` shows it. It is no
#    secret. A protected variable of the project would be empty for requests of feature branches.
#  - In Settings, Merge requests, choose "Fast-forward merge", squashing "Do not allow", and
#    "Pipelines must succeed".
#  - A renewed change and a batch are no head of a request, so only `git quorum land` lands them.
#    Let members push to main for that.
#
# GitLab runs the pipeline of a request from a fork in the fork, which has no ledger, so the check
# fails there. A member of the project runs it again: in the request, Pipelines, Run pipeline.
decided:
  image: rust:1-bookworm
  needs: []
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $CI_MERGE_REQUEST_TARGET_BRANCH_NAME == "main"
    - if: $CI_PIPELINE_SOURCE != "merge_request_event" && $CI_COMMIT_BRANCH == "main"
  variables:
    LEDGER: "0000000000000000000000000000000000000000000000000000000000000000"
    # Fetch the whole history into an empty folder: a shallow or partial clone certifies nothing.
    GIT_DEPTH: "0"
    GIT_STRATEGY: clone
    # git-quorum is not on crates.io yet. Name your copy of the source, at a commit that you have
    # read.
    SOURCE: https://git.example.org/git-quorum.git
    REVISION: "0000000000000000000000000000000000000000"
  cache:
    key: git-quorum-$REVISION
    paths: [.git-quorum]
    when: always
  script:
    # GitLab keeps only files inside the project, where the proposer could put another program.
    - test -z "$(git ls-files .git-quorum)" || rm -rf .git-quorum
    - export CARGO_INSTALL_ROOT="$PWD/.git-quorum" PATH="$PWD/.git-quorum/bin:$PATH"
    # Install in another folder: one of the proposer's files could make cargo run something else.
    # Cargo builds nothing if it finds this revision.
    - (cd / && cargo install --locked --no-default-features --git "$SOURCE" --rev "$REVISION" git-quorum)
    - git quorum join --genesis "$LEDGER"
    # Add one such line for each protected ref. In a pipeline for merged results, the first variable
    # is the commit of the source branch, and the second is a merge that nobody decided.
    - git quorum verify --backed main --at "${CI_MERGE_REQUEST_SOURCE_BRANCH_SHA:-$CI_COMMIT_SHA}"
