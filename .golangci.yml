# Fix each finding. Suppress a false positive with "//nolint:NAME // REASON".
version: "2"

run:
  timeout: 15m
  build-tags: [integration]

linters:
  default: none
  enable:
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - govet
    - importas
    - ineffassign
    - misspell
    - revive
    - sloglint
    - staticcheck
    - unparam
    - unused
    - usetesting

  settings:
    errcheck:
      check-type-assertions: false
      exclude-functions:
        # Callers cannot act on these errors.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (net/http.ResponseWriter).Write
        - (io.ReadCloser).Close
        - (net.Conn).Close
        - (net.Listener).Close
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1008] # revive checks comments; the others are matters of style
    revive:
      rules:
        - name: exported
        - name: package-comments
    sloglint:
      attr-only: true
      static-msg: true
      context: scope
      no-global: all
    importas:
      no-unaliased: true
      alias:
        - pkg: godwit/protos/godwit/v1
          alias: pb
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: actors must not block; schedule a message instead
        - pattern: ^sync\.
          msg: actors handle one message at a time, so their state needs no lock
        - pattern: ^fmt\.Print(f|ln)?$
          msg: only commands print; return or log the text instead
    depguard:
      rules:
        actors:
          list-mode: lax
          files: ["**/actors/**/*.go", "!$test"]
          deny:
            - { pkg: net/http, desc: actors must reach servers through package backend }

  exclusions:
    generated: strict
    rules:
      - path: _test\.go$
        linters: [errcheck, revive, unparam] # tests assert results, and export nothing
      - path: ^actors/systemtest/
        linters: [errcheck, unparam] # this package has only test helpers
      - source: '^\s*defer .*\.Close\(\)'
        linters: [errcheck] # writers also call Sync or Close explicitly, and check that error
      - path: ^actors/(system|fresh_registry|transferactor/(small_file_content|claim)|taskactor/delivery\w*|syncactor/end_signal|internal/\w+/(ownership/(lease_guard|nodes|directory|manager|handover|view)|admission/(bandwidth\w*|clock|memory)|owner/scope\w*|entity/(ask|list)))\.go$
        linters: [forbidigo] # these types are not actors, and are called from any goroutine
        text: actors
      - path-except: ^actors/(record/|\w+actor/|internal/\w+/(admission|message|owner|ownership|entity)/)?[^/]+\.go$
        linters: [forbidigo]
        text: actors # the rules for actors apply only to their packages
      - path: _test\.go$
        linters: [forbidigo]
        text: actors # tests sleep to advance the virtual clock of synctest
      - path: ^(cmd|chaos|bench|docs|examples|embedded/example)/|_test\.go$
        linters: [forbidigo]
        text: only commands print

formatters:
  enable:
    - gci
    - gofumpt
  settings:
    gofumpt:
      module-path: godwit # a path without a dot would be sorted with the standard library
    gci:
      sections: [standard, default, localmodule]
  exclusions:
    generated: strict

issues:
  max-same-issues: 0
  max-issues-per-linter: 0
