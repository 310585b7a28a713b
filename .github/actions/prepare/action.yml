name: Prepare
description: Prepares a container of the Go image for .ci/install and make.

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    - name: Let root use the checkout, which belongs to the runner's account
      shell: bash
      run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
    - name: Add the programs of .ci/install to the PATH
      shell: bash
      run: echo "$GITHUB_WORKSPACE/.cache/bin" >>"$GITHUB_PATH"
