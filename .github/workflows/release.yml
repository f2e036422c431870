# Builds a tagged commit, and attaches the files to a draft release once every suite has passed. A maintainer publishes the
# draft. Nothing is sent to npm or to an image registry.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  suites:
    uses: ./.github/workflows/nightly.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: '26'
          package-manager-cache: false
      - run: scripts/release.sh --tag "$GITHUB_REF_NAME" "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error

  # Only this job can write to the repository, and it runs none of the project's code or dependencies.
  draft:
    needs: [suites, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - name: Create the draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          notes="See [the changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Jackdaw ${GITHUB_REF_NAME#v}" --notes "$notes" ./*
