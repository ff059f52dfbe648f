# A check for GitHub. It fails if main has become a value that no quorum decided. docs/reference/hosting.md
# says what this check promises and what it cannot promise.
#
# To set it up:
#  - Copy this file to .github/workflows/quorum.yml. Fill in where git-quorum comes from (below).
#  - Write the full id of your ledger into LEDGER below. `git quorum status` shows it. It is no
#    secret.
#  - Do not make it a required check. GitHub would then refuse every renewed change and every batch:
#    their commits are made by a tool, and this workflow has not run on them. To refuse undecided
#    pushes, use a landing account (docs/guides/forges.md).
#  - Land with `git quorum land`, which pushes the decided commit itself. Every merge button creates
#    a commit that nobody decided.
name: quorum

on:
  push:
    branches: [main]

permissions:
  contents: read

jobs:
  decided:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      LEDGER: "0000000000000000000000000000000000000000000000000000000000000000"
      COMMIT: ${{ github.sha }}
      # git-quorum is not on crates.io yet. Name your copy of the source, at a commit that you have
      # read.
      SOURCE: https://git.example.org/git-quorum.git
      REVISION: "0000000000000000000000000000000000000000"
    steps:
      - name: Keep the program between runs
        uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          key: git-quorum-${{ env.REVISION }}
          path: ${{ runner.temp }}/git-quorum

      # Install before the proposer's files are here, and in another folder. One of their files
      # could make cargo run something else. Cargo builds nothing if it finds this revision.
      - name: Install git-quorum
        working-directory: ${{ runner.temp }}
        env:
          CARGO_INSTALL_ROOT: ${{ runner.temp }}/git-quorum
        run: |
          cargo install --locked --no-default-features --git "$SOURCE" --rev "$REVISION" git-quorum
          echo "$CARGO_INSTALL_ROOT/bin" >>"$GITHUB_PATH"

      - name: Get the whole history
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          ref: ${{ github.sha }}
          # Fetch the whole history: a shallow or partial clone certifies nothing.
          fetch-depth: 0
          # The next step needs the token to fetch the ledger. The token can only read.
          persist-credentials: true # zizmor: ignore[artipacked]

      - name: Get the ledger
        run: git quorum join --genesis "$LEDGER"

      # Add one such line for each protected ref.
      - name: Verify
        run: git quorum verify --backed main --at "$COMMIT"
