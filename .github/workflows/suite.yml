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
      seed:
        type: string
        default: '1'

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.suite }}, Node.js ${{ inputs.node }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ startsWith(inputs.suite, 'weekly_') && 350 || 150 }}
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
          TEST_SEED: ${{ inputs.seed }}
          # A release must not pass with skipped steps.
          STRICT: ${{ github.ref_type == 'tag' && '--strict' || '' }}
        run: |
          sudo git config --system --add safe.directory '*'
          sudo --set-home env "PATH=$PATH" "TEST_SEED=$TEST_SEED" .ci/run ${STRICT:+"$STRICT"} --suite "$SUITE"
      # An artifact's file names cannot contain the colons of the step names.
      - name: Pack the logs, which name the commit and the seeds that replay a failure
        if: failure() || cancelled()
        run: tar -czf "$RUNNER_TEMP/logs.tar.gz" tmp/ci
      - uses: actions/upload-artifact@v6
        if: failure() || cancelled()
        with:
          name: logs-${{ inputs.suite }}-${{ inputs.node }}
          path: ${{ runner.temp }}/logs.tar.gz
