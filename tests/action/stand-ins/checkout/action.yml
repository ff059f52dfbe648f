name: checkout
description: Stands in for actions/checkout.
inputs:
  fetch-depth: { description: How many commits to fetch. }
  persist-credentials: { description: Ignored. }
runs:
  using: composite
  steps:
    - shell: bash
      env:
        DEPTH: ${{ inputs.fetch-depth }}
      run: |
        git init -q
        git remote add origin "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
        if [ "$DEPTH" = 0 ]; then
          git fetch -q origin "$GITHUB_REF" 'refs/heads/*:refs/remotes/origin/*'
        else
          git fetch -q --depth="$DEPTH" origin "$GITHUB_REF"
        fi
        git checkout -q "$GITHUB_SHA"
