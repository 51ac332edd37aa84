# Runs `make test` on GitHub Actions, if this folder is the root of your repository.
# Set the repository variable TERRARIUM_GIT_URL to the address from which you have cloned Terrarium.
name: terrarium
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: debian:12
      options: --init --security-opt seccomp=unconfined --security-opt apparmor=unconfined --cap-add SYS_ADMIN
    steps:
      - name: Build Terrarium
        env:
          TERRARIUM_GIT_URL: ${{ vars.TERRARIUM_GIT_URL }}
        run: |
          apt-get update && apt-get install -y --no-install-recommends ca-certificates git make python3
          git clone --depth 1 -- "${TERRARIUM_GIT_URL:?set this repository variable}" /opt/terrarium
          /opt/terrarium/dev build
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # Build or install your servers here.
      - run: make test TERRARIUM=/opt/terrarium/build/terrarium BUDGET=10m
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: findings
          path: |
            found/
            smoke-run/output/
