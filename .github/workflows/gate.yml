# Runs the gate on GitHub Actions. This workflow is untested: it passes actionlint, but has not yet run on a hosted runner.
name: gate
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12 # the lint needs this release's linters
      options: --privileged --init # the tests use namespaces and ptrace, and wait until orphans are reaped
    steps:
      - name: Install curl and git
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git
      - uses: dtolnay/rust-toolchain@stable # Debian's Rust is too old for the lint
        with:
          components: clippy, rustfmt
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the gate builds earlier releases
          persist-credentials: false
      - name: Run the gate
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: build/test/*.log
