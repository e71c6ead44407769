package demo

import (
	"errors"
	"os"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/service"
)

// TestMain runs a node instead of the tests when the demo starts the test binary as a node.
func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != "serve" {
		os.Exit(m.Run())
	}
	serve := service.NewServe(&cli.App{Stdout: os.Stdout, Stderr: os.Stderr, Lookup: os.LookupEnv})
	serve.SetArgs(os.Args[2:])
	if err := serve.Execute(); err != nil {
		os.Exit(1)
	}
}

// codeOf is the code of a command's own error, or "".
func codeOf(err error) string {
	if own, ok := errors.AsType[*cli.Error](err); ok {
		return own.Code
	}
	return ""
}
