# Fourteen linters, each for one reason, and two formatters. A finding is
# repaired; where the code is right and the linter is not, the line says why
# (//nolint:name // reason).
version: "2"

run:
  timeout: 15m
  build-tags: [integration]

linters:
  default: none
  enable:
    - errcheck # an error that nobody looks at is a file that nobody has
    - govet # what the Go authors found to be mistakes
    - staticcheck # the same, deeper: dead branches, misused APIs, deprecated calls
    - ineffassign # a value that is never read was meant for something
    - unused # code that nobody calls is read by everybody
    - revive # every export and every package says what it is for
    - errorlint # errors are wrapped, so they are compared with errors.Is and errors.As
    - sloglint # logs are searched: static messages, typed attributes
    - depguard # actors make no requests; internal/repotest has the layers
    - importas # one name for one package: pb
    - forbidigo # actors neither wait nor lock; only commands print
    - usetesting # temporary folders and contexts of tests end with the test
    - misspell # names and messages are interfaces
    - unparam # a parameter that is always the same is a constant

  settings:
    errcheck:
      check-type-assertions: false
      exclude-functions:
        # Nothing is left to be done when these fail: the answer is a message
        # to a person or a connection that has been read.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (net/http.ResponseWriter).Write
        - (io.ReadCloser).Close
        - (net.Conn).Close
        - (net.Listener).Close
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1008] # names and comments are revive's, taste is ours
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
          msg: actors never wait, a timer is a message to self
        - pattern: ^sync\.
          msg: state of actors belongs to one mailbox, so it needs no lock
        - pattern: ^fmt\.Print(f|ln)?$
          msg: only commands print, all others return or log
    depguard:
      rules:
        actors:
          list-mode: lax
          files: ["**/actors/**/*.go", "!$test"]
          deny:
            - { pkg: net/http, desc: servers are reached through package backend }

  exclusions:
    generated: strict
    rules:
      - path: _test\.go$
        linters: [errcheck, revive, unparam] # a test fails where it looks
      - path: ^actors/systemtest/
        linters: [errcheck, unparam] # the helpers of tests
      - source: '^\s*defer .*\.Close\(\)'
        linters: [errcheck] # what was written is synced, and closed where it is looked at
      - path: ^actors/(system|transferactor/held|taskactor/delivery\w*|syncactor/endings|internal/\w+/(ownership/(lease_guard|nodes|directory|keeper|give|view)|admission/(bandwidth\w*|memory)|owner/scope\w*|entity/(ask|list)))\.go$
        linters: [forbidigo] # no actors: they are called from any goroutine
        text: actors
      - path-except: ^actors/(record/|\w+actor/|internal/\w+/(admission|message|owner|ownership|entity)/)?[^/]+\.go$
        linters: [forbidigo]
        text: actors # the other packages own synchronisation
      - path: _test\.go$
        linters: [forbidigo]
        text: actors # in a synctest bubble sleeping is how time passes
      - path: ^(cmd|chaos|bench|docs|examples|embedded/example)/|_test\.go$
        linters: [forbidigo]
        text: only commands print

formatters:
  enable:
    - gofumpt # one form, stricter than gofmt
    - gci # the order of imports: standard library, others, ours
  settings:
    gofumpt:
      module-path: godwit # without a dot it looks like the standard library
    gci:
      sections: [standard, default, localmodule]
  exclusions:
    generated: strict

issues:
  max-same-issues: 0
  max-issues-per-linter: 0
