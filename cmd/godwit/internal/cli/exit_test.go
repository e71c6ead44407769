package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"godwit/client"
	"godwit/transfer/errcode"
)

func environment(pairs map[string]string) func(string) (string, bool) {
	return func(name string) (string, bool) { v, ok := pairs[name]; return v, ok }
}

func TestExitCodes(t *testing.T) {
	for want, errs := range map[int][]error{
		0:   {nil},
		1:   {&client.Error{Code: "http.status"}, &client.Error{Code: client.CodeCanceled}, &client.Error{Code: "code.of_the_future"}, errors.New("disk")},
		2:   {Usagef("x"), &client.Error{Code: client.CodeInvalid}, errcode.Errorf(errcode.URLScheme, "x")},
		3:   {&client.Error{Code: client.CodeAuth}, &client.Error{Code: "egress.denied"}},
		4:   {&client.Error{Code: "transfer.not_found"}},
		5:   {&client.Error{Code: "dest.exists"}, fmt.Errorf("wrapped: %w", errcode.Errorf(errcode.IDConflict, "x"))},
		6:   {&client.Error{Code: client.CodeUnreachable}, &client.Error{Code: client.CodeIncompatible}, &client.Error{Code: "server.stopping"}},
		7:   {&Error{Code: CodeSomeFailed}},
		9:   {&client.Error{Code: "checksum.mismatch"}},
		10:  {ErrTimedOut, &client.Error{Code: client.CodeInterrupted, Err: ErrTimedOut}},
		130: {ErrInterrupted, context.Canceled, &client.Error{Code: client.CodeInterrupted, Err: ErrInterrupted}},
	} {
		for _, err := range errs {
			a := &App{Stderr: new(bytes.Buffer), Lookup: environment(nil)}
			if got := a.ReportError(err); got != want {
				t.Errorf("%v: exit %d, want %d", err, got, want)
			}
		}
	}
}

func TestErrorsAsJSON(t *testing.T) {
	for _, args := range [][]string{{"get", "-o", "json"}, {"get", "-ojson"}, {"get", "--nonsense", "--output=json"}} {
		var out bytes.Buffer
		a := &App{Stderr: &out, Lookup: environment(nil), Args: args}
		a.ReportError(&client.Error{Code: "url.scheme", Field: "source", Message: "no"})
		var got map[string]any
		if err := json.Unmarshal(out.Bytes(), &got); err != nil || got["code"] != "url.scheme" || got["field"] != "source" || got["retryable"] != false {
			t.Errorf("with the arguments %q the error is printed as %s, %v; want JSON with code url.scheme, field source and retryable false",
				args, out.String(), err)
		}
	}
	if asksForJSON([]string{"get", "--", "-ojson"}, environment(nil)) || asksForJSON([]string{"-o", "yaml"}, environment(nil)) ||
		!asksForJSON(nil, environment(map[string]string{"GODWIT_OUTPUT": "json"})) {
		t.Error("asksForJSON")
	}
}

// Every error code has an exit code in the table, and all documented exit codes are used.
func TestEveryCodeHasAnExit(t *testing.T) {
	used := map[int]bool{}
	for _, info := range errcode.Codes() {
		exit := ExitOf(string(info.Code))
		if exit != info.Exit || exit == 0 {
			t.Errorf("%s: exit %d, table %d", info.Code, exit, info.Exit)
		}
		used[exit] = true
	}
	for _, exit := range []int{1, 2, 3, 4, 5, 6, 9} {
		if !used[exit] {
			t.Errorf("no code leads to exit %d", exit)
		}
	}
}
