name: save
description: Stands in for actions/cache/save.
inputs:
  key: { description: The name of the copy. }
  path: { description: The directory. }
runs:
  using: composite
  steps:
    - shell: bash
      run: cp -a "${{ inputs.path }}" "$SEEN/${{ inputs.key }}"
