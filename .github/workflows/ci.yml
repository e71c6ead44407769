name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: 17 1 * * * # nightly, with all checks
  workflow_dispatch:
    inputs:
      all:
        description: Also run the checks for a release
        type: boolean

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages, and its tests make mounts and network namespaces.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --shm-size 4g
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests build the released versions
      # .ci/run gets the programs that Debian lacks with micromamba.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # The versions of those programs are in .ci/install.sh.
      - uses: actions/cache@v5
        with:
          path: |
            /go/bin
            /go/pkg/mod
            ~/.cache/go-build
            ~/.cache/godwit
            ~/.cache/golangci-lint
          key: check-${{ runner.arch }}-${{ hashFiles('**/go.sum', '.ci/install.sh') }}
          restore-keys: check-${{ runner.arch }}-
      - run: .ci/run ${{ (inputs.all || github.event_name == 'schedule') && 'all' || '' }}

  macos:
    runs-on: macos-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6 # it caches the modules and what was compiled
        with:
          go-version-file: go.mod
      - run: go vet -tags integration ./...
      - run: go test -timeout 30m ./...
