# Runs one suite of .ci/steps.sh. The other workflows call this one.
name: Suite

on:
  workflow_call:
    inputs:
      suite:
        type: string
        required: true
      seed:
        type: string
        default: '1'

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.suite }}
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
          node-version: '26'
      - uses: actions/setup-python@v6
        with:
          # The last is the default, as in .python-version.
          python-version: |
            3.15
            3.14
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - name: Install micromamba, with which steps get tools from conda-forge
        run: |
          "$CONDA/bin/conda" create --yes --quiet --prefix "$RUNNER_TEMP/micromamba" \
            --override-channels --channel conda-forge micromamba
          sudo ln -s "$RUNNER_TEMP/micromamba/bin/micromamba" /usr/local/bin/micromamba
      - name: Install GCC, Rust and Maven
        run: |
          micromamba create --yes --quiet --prefix "$RUNNER_TEMP/gcc" --override-channels --channel conda-forge gcc=16 gxx=16
          rustup toolchain install 1.100 --profile minimal
          curl -fsSL https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3/apache-maven-3.10.3-bin.tar.gz |
            tar -xz -C "$RUNNER_TEMP"
          printf '%s\n' "$RUNNER_TEMP"/{gcc,apache-maven-3.10.3}/bin "$(dirname "$(rustup which --toolchain 1.100 cargo)")" \
            >> "$GITHUB_PATH"
      # Steps install packages, and fault injection needs network namespaces and mounts.
      - name: Run the suite as root
        env:
          SUITE: ${{ inputs.suite }}
          TEST_SEED: ${{ inputs.seed }}
          # A release must not pass with skipped steps.
          STRICT: ${{ github.ref_type == 'tag' && '--strict' || '' }}
        run: |
          sudo git config --system --add safe.directory '*'
          sudo --set-home env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" "TEST_SEED=$TEST_SEED" \
            .ci/run ${STRICT:+"$STRICT"} --suite "$SUITE"
      # An artifact's file names cannot contain the colons of the step names.
      - name: Pack the logs, which name the commit and the seeds that replay a failure
        if: failure() || cancelled()
        run: tar -czf "$RUNNER_TEMP/logs.tar.gz" tmp/ci
      - uses: actions/upload-artifact@v6
        if: failure() || cancelled()
        with:
          name: logs-${{ inputs.suite }}
          path: ${{ runner.temp }}/logs.tar.gz
