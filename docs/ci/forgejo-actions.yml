# A required check for Forgejo and Gitea. It fails if main is, or is about to become, a value that
# no quorum decided. docs/reference/hosting.md says what this check promises and what it cannot promise.
# If you run the server yourself, install the gate instead: the gate refuses such a push.
#
# To set it up:
#  - Copy this file to .forgejo/workflows/quorum.yml on Forgejo, and to .gitea/workflows/quorum.yml
#    on Gitea, which does not read .forgejo. Both read .github/workflows only if no such folder is
#    there.
#  - Fill in where git-quorum comes from (below).
#  - Write the full id of your ledger into LEDGER below. `git quorum status` shows it. It is no
#    secret.
#  - Write a label of your runner into `runs-on`. A runner of Gitea has "ubuntu-latest", unless it
#    was registered with other labels. A job waits for ever if no runner has its label.
#  - Add "git-quorum" to `container.valid_volumes` in the runner's settings. That volume keeps the
#    program, and without it each run builds the program again.
#  - Protect main and require the check "quorum / decided*", for administrators too.
#  - Allow only fast-forward-only merges, or land with `git quorum land`. A renewed change and a
#    batch are no head of a request, so only `git quorum land` lands them. Let members push for that.
name: quorum

on:
  pull_request:
    branches: [main]
  push:
    branches: [main]

jobs:
  decided:
    runs-on: docker
    container:
      image: rust:1-bookworm
      volumes: ["git-quorum:/opt/git-quorum"]
    env:
      LEDGER: "0000000000000000000000000000000000000000000000000000000000000000"
      # The commit to check, and a ref that holds it.
      COMMIT: ${{ github.event.pull_request.head.sha || github.sha }}
      REF: ${{ github.event.pull_request.number && format('refs/pull/{0}/head', github.event.pull_request.number) || github.ref }}
    steps:
      # Install before the proposer's files are here, and in another folder. One of their files
      # could make cargo run something else. Cargo builds nothing if it finds this revision.
      - name: Install git-quorum
        env:
          # git-quorum is not on crates.io yet. Name your copy of the source, at a commit that you
          # have read.
          SOURCE: https://git.example.org/git-quorum.git
          REVISION: "0000000000000000000000000000000000000000"
        run: |
          cd /
          export CARGO_INSTALL_ROOT="/opt/git-quorum/$REVISION"
          cargo install --locked --no-default-features --git "$SOURCE" --rev "$REVISION" git-quorum
          echo "$CARGO_INSTALL_ROOT/bin" >>"$GITHUB_PATH"

      # This uses plain git instead of an action, so it needs no code of others and no node in the
      # image. It fetches the whole history: a shallow or partial clone certifies nothing. `clone`
      # takes over the repository's object format, which `init` would have to be told.
      - name: Get the whole history
        env:
          URL: ${{ github.server_url }}/${{ github.repository }}
          TOKEN: ${{ github.token }}
        run: |
          login="Authorization: Basic $(printf 'token:%s' "$TOKEN" | base64 -w 0)"
          git clone --quiet --no-checkout --config "http.extraHeader=$login" "$URL" .
          git fetch --quiet origin "$REF"

      - name: Get the ledger
        run: git quorum join --genesis "$LEDGER"

      # Add one such line for each protected ref.
      - name: Verify
        run: git quorum verify --backed main --at "$COMMIT"
