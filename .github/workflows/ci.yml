name: CI

on:
  push:
    branches: [main]
  pull_request:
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
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # tests build the released versions
      - run: .ci/run ${{ inputs.all && 'all' || '' }}
