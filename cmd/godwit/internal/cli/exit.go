package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"godwit/client"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// outcome is the exit code and hint for an error.
type outcome struct {
	exit   int
	advice string
}

// outcomes maps error codes to outcomes. It lists the codes specific to the command line, and codes that need a
// different hint there.
var outcomes = map[string]outcome{
	CodeUsage:               {exit: 2},
	CodeUnreadable:          {exit: 2},
	CodeFileExists:          {exit: 5},
	CodeUnwritable:          {exit: 1},
	CodeSomeFailed:          {exit: 7},
	CodeTimedOut:            {exit: 10},
	CodeInterrupted:         {exit: 130},
	CodeStateDamaged:        {exit: 1},
	CodeStateCopy:           {exit: 9},
	CodeStateNotEmpty:       {exit: 5},
	CodeStateInUse:          {exit: 5},
	CodeStateMissing:        {exit: 4},
	CodeDoctor:              {exit: 1},
	CodeDemo:                {exit: 1},
	client.CodeInvalid:      {exit: 2},
	client.CodeInterrupted:  {exit: 130},
	client.CodeCanceled:     {exit: 1},
	client.CodeUnreachable:  {6, "Check that the godwit service is running and that --server has the correct scheme, host and port."},
	client.CodeNotReady:     {1, "Wait for the node to start. If it was drained, run 'godwit node uncordon NAME'."},
	client.CodeAuth:         {3, "Pass a token with --api-token-file, and a certificate with --tls-cert and --tls-key if the service requires one."},
	client.CodeIncompatible: {6, "Check --server: it is not a godwit server, or it needs to be upgraded."},
}

func outcomeOf(code, message string) outcome {
	if known, ok := outcomes[code]; ok {
		return known
	}
	return outcome{errcode.Code(code).Info().Exit, errcode.Code(code).AdviceFor(message)}
}

// ExitOf returns the exit code for an error code.
func ExitOf(code string) int { return outcomeOf(code, "").exit }

// adviceError overrides the default hint for an error.
type adviceError struct {
	error
	advice string
}

func (a *adviceError) Unwrap() error { return a.error }

// WithAdvice wraps err with a hint that overrides the default hint for its code.
func WithAdvice(err error, advice string) error { return &adviceError{err, advice} }

// exitError overrides the default exit code for an error.
type exitError struct {
	error
	exit int
}

func (e *exitError) Unwrap() error { return e.error }

// WithExit wraps err with a different exit code.
func WithExit(err error, exit int) error { return &exitError{err, exit} }

// codelessError wraps an error whose error code is printed in JSON output but not in text output.
type codelessError struct{ error }

func (c codelessError) Unwrap() error { return c.error }

// WithoutCode wraps err so that its code is omitted from text output, where it would be misleading.
func WithoutCode(err error) error { return codelessError{err} }

// WithLocation annotates an error with its position in a list or a form.
func WithLocation(err error, where string) error {
	m := Describe(err)
	return &Error{Code: m.GetCode(), Message: where + ": " + m.GetMessage(), Advice: adviceOf(err, m), Err: err}
}

// adviceOf returns the hint attached to err, or else the default hint for its code. paths lists file names that may
// appear in the message; they are ignored when choosing a hint.
func adviceOf(err error, m *pb.Error, paths ...string) string {
	if own, ok := errors.AsType[*Error](err); ok && own.Advice != "" {
		return own.Advice
	}
	if better, ok := errors.AsType[*adviceError](err); ok {
		return better.advice
	}
	if m.GetCode() == client.CodeUnreachable {
		for _, c := range certificateAdvice {
			if strings.Contains(m.GetMessage(), c.sign) {
				return c.advice
			}
		}
	}
	return outcomeOf(m.GetCode(), errcode.WithoutNames(m.GetMessage(), paths...)).advice
}

// certificateAdvice lists hints for failed TLS handshakes with the service. The first match applies. Errors are matched
// by text because crypto/tls exports no type for server alerts.
var certificateAdvice = []struct{ sign, advice string }{
	{"certificate required", "The service requires a client certificate: pass it with --keys-dir, or with --tls-cert and --tls-key."},
	{"expired certificate", "Your client certificate has expired or is not valid yet: create a new one with 'godwit certs client'."},
	{"certificate has expired", "Renew the server certificate, or check the system clock."},
	{"certificate is valid for", "Set --server to a hostname listed in the certificate, or issue a certificate for this host."},
	{"certificate", "Pass the CA that signed the server certificate with --keys-dir or --tls-ca."},
}

// Describe converts any command error to an API error.
func Describe(err error) *pb.Error {
	var own *Error
	var expired timeoutError
	var remote *client.Error
	var local *errcode.Error
	var config *config.Error
	switch {
	case errors.As(err, &own) && own.Code == CodeTimedOut:
		return &pb.Error{Code: own.Code, Message: own.Message, Retryable: true}
	case errors.As(err, &expired):
		return &pb.Error{Code: CodeTimedOut, Message: expired.Error(), Retryable: true}
	case errors.Is(err, ErrTimedOut):
		return &pb.Error{Code: CodeTimedOut, Message: ErrTimedOut.Error(), Retryable: true}
	case errors.Is(err, ErrInterrupted), errors.Is(err, context.Canceled):
		return &pb.Error{Code: CodeInterrupted, Message: ErrInterrupted.Error(), Retryable: true}
	case errors.As(err, &own):
		return &pb.Error{Code: own.Code, Message: own.Message}
	case errors.As(err, &remote):
		m := &pb.Error{Code: remote.Code, Field: remote.Field, Message: withID(remote), Retryable: remote.Retryable}
		if remote.Reason != "" {
			m.Reason = &remote.Reason
		}
		return m
	case errors.As(err, &local):
		return &pb.Error{
			Code:      string(local.Code),
			Field:     local.Field,
			Message:   local.Message,
			Retryable: local.Code.Retryable(),
		}
	case errors.As(err, &config):
		return &pb.Error{Code: CodeUsage, Field: config.Key, Message: err.Error()}
	default:
		return &pb.Error{Code: client.CodeInternal, Message: err.Error()}
	}
}

// withID returns e's message. If the error is about the state of a specific resource, the message is prefixed with that
// resource's ID.
func withID(e *client.Error) string {
	aboutState := []errcode.Code{errcode.State, errcode.Stale, errcode.IDConflict, errcode.NoResult, errcode.Paused, errcode.Offset}
	if slices.Contains(aboutState, errcode.Code(e.Code)) && e.ID != "" && !slices.Contains(strings.Fields(e.Message), e.ID) {
		return e.ID + ": " + e.Message
	}
	return e.Message
}

// ReportError prints err, if it is not nil, and returns the exit code.
func (a *App) ReportError(err error) int {
	if err == nil {
		return 0
	}
	if errors.Is(err, ErrClosedPipe) {
		return exitClosedPipe
	}
	m := Describe(err)
	m.Message = maskArguments(m.GetMessage(), a.Args)
	if a.Format == JSON || asksForJSON(a.Args, a.Lookup) {
		fmt.Fprintln(a.Stderr, CompactJSON(m))
	} else {
		advice := a.fitAdvice(errcode.Code(m.GetCode()), adviceOf(err, m, a.Args...))
		if own, ok := errors.AsType[*Error](err); ok && own.Command != nil {
			advice += " " + a.CommandLine(own.Command...)
		}
		a.printError(m, advice, !errors.As(err, new(codelessError)))
	}
	if replaced, ok := errors.AsType[*exitError](err); ok {
		return replaced.exit
	}
	return ExitOf(m.GetCode())
}

// ErrClosedPipe makes a command exit silently because the reader of its output is gone.
var ErrClosedPipe = errors.New("output closed")

// exitClosedPipe is the exit code that shells report for a process killed by SIGPIPE.
const exitClosedPipe = 141

// printError writes an error as text: message, code, and advice.
func (a *App) printError(m *pb.Error, advice string, withCode bool) {
	message, advice := a.separateHint(m, advice)
	fmt.Fprintf(a.Stderr, "godwit: %s", Printable(cmp.Or(message, "failed")))
	if withCode && m.GetCode() != CodeUsage && m.GetCode() != CodeInterrupted {
		fmt.Fprintf(a.Stderr, " [%s]", Printable(m.GetCode()))
	}
	fmt.Fprintln(a.Stderr)
	a.printHint(a.TargetNote(message))
	if !strings.Contains(message, advice) {
		a.printHint(advice)
	}
}

// printHint writes the lines of a hint below a message.
func (a *App) printHint(hint string) {
	for line := range strings.Lines(hint) {
		fmt.Fprintf(a.Stderr, "  %s\n", Printable(strings.TrimPrefix(strings.TrimSuffix(line, "\n"), "  ")))
	}
}

// asksForJSON reports whether errors should be printed as JSON. It inspects the raw arguments, so it works even if
// parsing failed.
func asksForJSON(args []string, lookup func(string) (string, bool)) bool {
	for i, arg := range args {
		switch {
		case arg == "--":
			return false
		case arg == "-ojson", arg == "-o=json", arg == "--output=json":
			return true
		case (arg == "-o" || arg == "--output") && i+1 < len(args):
			return args[i+1] == "json"
		}
	}
	v, _ := lookup(EnvVariable("output"))
	return v == "json"
}

// LostAccess reports whether err, returned while waiting for a job, means that the server no longer accepts the token.
func LostAccess(err error) bool {
	codes := []errcode.Code{errcode.Auth, errcode.AuthExpired, errcode.Denied, errcode.NamespaceNotFound}
	return slices.Contains(codes, errcode.Code(client.CodeOf(err)))
}

// StillRunning adds a hint to errors for which [LostAccess] is true, saying that the job is still running and can be
// followed with command. Other errors are returned unchanged.
func StillRunning(err error, job, command string) error {
	if !LostAccess(err) {
		return err
	}
	m := Describe(err)
	hint := "The " + job + " continues on the server. To follow it with a valid token: " + command
	return &Error{Code: m.GetCode(), Message: m.GetMessage(), Advice: hint, Err: err}
}
