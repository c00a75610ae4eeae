# One job for each suite of scripts/test. This workflow has never run on GitHub.
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  suite:
    name: ${{ matrix.suite }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # This image is Debian, which some suites need. Others need root for network namespaces or for the file systems of other releases.
    container:
      image: gcc:16
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        suite: [gate, extended, lint, gcc, whole, planted, asan, tsan, fuzz, network, postgres, upgrade, services, browser, docs, search, long, install, packages, arm64, debian]
    steps:
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # the gate and the suites lint and upgrade read earlier commits
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: bash
          environment-name: toolchains
          create-args: cmake=4.4 python=3.15 openjdk=25 nodejs=26
      - uses: actions/setup-go@v6
        with:
          go-version-file: bindings/go/go.mod
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: scripts/test ${{ matrix.suite }}
        shell: bash -el {0}
