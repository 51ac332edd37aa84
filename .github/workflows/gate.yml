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
      image: debian:12 # the tests use this release's libraries and programs
      options: --privileged --init # the tests use namespaces and ptrace, and wait until orphans are reaped
    steps:
      - name: Install what the actions need
        run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libatomic1
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the gate builds earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - name: Install GCC, CMake and Python
        run: |
          tools/install_toolchain /opt/toolchain
          echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
      - uses: dtolnay/rust-toolchain@master
        with:
          toolchain: '1.100'
          components: clippy, rustfmt
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - uses: actions/setup-node@v6
        with:
          node-version: '26'
      - name: Run the gate
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: build/test/*.log
