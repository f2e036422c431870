# Runs one suite of .ci/steps.sh. The other workflows call this one.
name: Suite

on:
  workflow_call:
    inputs:
      suite:
        type: string
        required: true
      node:
        type: string
        default: '24'

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.suite }}, Node.js ${{ inputs.node }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build older releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ inputs.node }}
      - name: Install micromamba, with which steps get tools from conda-forge
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/micromamba" \
            --override-channels --channel conda-forge micromamba
          sudo ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" /usr/local/bin/micromamba
      # Steps install packages, and fault injection needs network namespaces and mounts.
      - name: Run the suite as root
        env:
          SUITE: ${{ inputs.suite }}
          # A release must not pass with skipped steps.
          STRICT: ${{ github.ref_type == 'tag' && '--strict' || '' }}
        run: |
          sudo git config --system --add safe.directory '*'
          sudo --set-home env "PATH=$PATH" .ci/run ${STRICT:+"$STRICT"} --suite "$SUITE"
