name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: 17 1 * * * # all checks, with fixed seeds
    - cron: 17 3 * * * # the search, with new seeds
  workflow_dispatch:
    inputs:
      tier:
        description: The checks to run
        type: choice
        options: [gate, all, search]

permissions:
  contents: read

env:
  TIER: ${{ inputs.tier || (github.event.schedule == '17 3 * * *' && 'search') || (github.event.schedule && 'all') || 'gate' }}

jobs:
  # Lists the steps, and fills the cache that their jobs share.
  prepare:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages, and its tests make mounts and network namespaces.
    container: &debian
      image: golang:1.27-bookworm
      options: --privileged --init --shm-size 4g
    timeout-minutes: 60
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - &checkout
        uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests build the released versions
      # .ci/run gets the programs that Debian lacks with micromamba.
      - &micromamba
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # The versions of those programs are in .ci/install.sh.
      - &cache
        uses: actions/cache@v5
        with:
          path: |
            /go/bin
            /go/pkg/mod
            ~/.cache/go-build
            ~/.cache/godwit
            ~/.cache/golangci-lint
          key: check-${{ runner.arch }}-${{ hashFiles('**/go.sum', '.ci/install.sh') }}
          restore-keys: check-${{ runner.arch }}-
      - run: .ci/run install compile
      - id: list
        shell: bash
        run: .ci/run list "$TIER" | jq -Rrn '"steps=\([inputs])"' >>"$GITHUB_OUTPUT"

  check:
    name: ${{ matrix.step }}
    needs: prepare
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.prepare.outputs.steps) }}
        exclude:
          - step: deploy
    runs-on: ubuntu-latest
    container: *debian
    timeout-minutes: 360
    steps:
      - *checkout
      - *micromamba
      - *cache
      # The steps of the gate are also steps of all, which does not accept a skipped check.
      - run: .ci/run ${{ env.TIER == 'search' && 'search' || 'all' }} ${{ matrix.step }}

  # This step starts containers and calls them on loopback, so it cannot run in a container.
  deploy:
    needs: prepare
    if: contains(fromJSON(needs.prepare.outputs.steps), 'deploy')
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - *checkout
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: docker version && .ci/run deploy # without an engine, the step would be skipped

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
