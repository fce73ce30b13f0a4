# Runs .ci/run for each change, and .ci/run --full once a week and on request.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # The stages install Debian 12's packages, as root.
      image: node:26-bookworm
      # Tests create namespaces, cgroups and containers. --init collects the processes that they orphan.
      # The volumes are no overlays, unlike the container's own files: overlayfs takes no upper layer from an overlay.
      options: --privileged --init --volume /tmp --volume /var/tmp
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests of compatibility build the released versions from the history.
          fetch-depth: 0
      - name: Let git read the checkout, which another user owns
        run: git config --global --add safe.directory '*'
      - name: Install a newer compiler and CMake than Debian's
        uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tools
          create-args: --channel conda-forge gxx=16 cmake=4.4 ninja
          init-shell: none
      - run: echo "$MAMBA_ROOT_PREFIX/envs/tools/bin" >> "$GITHUB_PATH"
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: .ci/run --full
