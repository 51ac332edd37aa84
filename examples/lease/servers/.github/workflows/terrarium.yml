# Runs `make test` on GitHub Actions, if this folder is the root of your repository.
name: terrarium
on:
  push:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
env:
  # Write here the address from which you have cloned Terrarium. The job uses no secret or variable of the
  # repository, so that it also works for a pull request from a fork.
  TERRARIUM_GIT_URL: ''
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      options: --init --security-opt seccomp=unconfined --security-opt apparmor=unconfined --cap-add SYS_ADMIN
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git make python3
      - uses: mamba-org/setup-micromamba@v2 # Debian's compiler is too old for Terrarium
      - name: Build Terrarium
        run: |
          git clone --depth 1 -- "${TERRARIUM_GIT_URL:?set it in .github/workflows/terrarium.yml}" /opt/terrarium
          /opt/terrarium/tools/install_toolchain /opt/toolchain
          PATH=/opt/toolchain/bin:$PATH /opt/terrarium/dev build
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # Build or install your servers here.
      - name: Test a change, always with the same seeds
        if: github.event_name != 'schedule'
        run: make test TERRARIUM=/opt/terrarium/build/terrarium BUDGET=5m
      - name: Search at night, with new seeds
        if: github.event_name == 'schedule'
        run: make test TERRARIUM=/opt/terrarium/build/terrarium BUDGET=30m SEED="${GITHUB_RUN_NUMBER}000001"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: findings
          path: |
            found/
            smoke-run/output/
