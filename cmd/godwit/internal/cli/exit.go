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

// outcome is the exit code for an error, and what a user can do about it.
type outcome struct {
	exit   int
	advice string
}

// outcomes maps error codes to their outcomes. It lists the codes that only the command line has,
// and those that need different advice on the command line.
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

// ExitOf derives the exit code from a stable code.
func ExitOf(code string) int { return outcomeOf(code, "").exit }

// adviceError is an error whose advice replaces the default advice for its code.
type adviceError struct {
	error
	advice string
}

func (a *adviceError) Unwrap() error { return a.error }

// WithAdvice returns err with advice that replaces the default advice for its code.
func WithAdvice(err error, advice string) error { return &adviceError{err, advice} }

// exitError is an error whose exit code replaces the one for its code.
type exitError struct {
	error
	exit int
}

func (e *exitError) Unwrap() error { return e.error }

// WithExit returns err with another exit code.
func WithExit(err error, exit int) error { return &exitError{err, exit} }

// codelessError is an error whose code is printed only in JSON.
type codelessError struct{ error }

func (c codelessError) Unwrap() error { return c.error }

// WithoutCode keeps the code of an error out of text output, where it would mislead.
func WithoutCode(err error) error { return codelessError{err} }

// WithLocation annotates an error with its position in a list or a form.
func WithLocation(err error, where string) error {
	m := Describe(err)
	return &Error{Code: m.GetCode(), Message: where + ": " + m.GetMessage(), Advice: adviceOf(err, m), Err: err}
}

// adviceOf returns the advice of the error itself or, if it has none, that of its code. The message may name paths.
func adviceOf(err error, m *pb.Error, paths ...string) string {
	if own := (*Error)(nil); errors.As(err, &own) && own.Advice != "" {
		return own.Advice
	}
	if better := (*adviceError)(nil); errors.As(err, &better) {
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

// certificateAdvice has the advice for a failed handshake with the service; the first match applies. The signs
// are texts because crypto/tls exports no type for the alerts of a server.
var certificateAdvice = []struct{ sign, advice string }{
	{"certificate required", "The service requires a client certificate: pass it with --keys-dir, or with --tls-cert and --tls-key."},
	{"expired certificate", "Your client certificate has expired or is not valid yet: create a new one with 'godwit certs client'."},
	{"certificate has expired", "Renew the server certificate, or check the system clock."},
	{"certificate is valid for", "Set --server to a hostname listed in the certificate, or issue a certificate for this host."},
	{"certificate", "Pass the CA that signed the server certificate with --keys-dir or --tls-ca."},
}

// Describe converts any error of a command to an error of the API.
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

// withID returns the message of an error about the state of an object, with the ID of that object.
func withID(e *client.Error) string {
	aboutState := []errcode.Code{errcode.State, errcode.Stale, errcode.IDConflict, errcode.NoResult, errcode.Paused, errcode.Offset}
	if slices.Contains(aboutState, errcode.Code(e.Code)) && e.ID != "" && !slices.Contains(strings.Fields(e.Message), e.ID) {
		return e.ID + ": " + e.Message
	}
	return e.Message
}

// ReportError writes the error, if there is one, and returns the exit code.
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
		a.printError(m, a.fitAdvice(errcode.Code(m.GetCode()), adviceOf(err, m, a.Args...)), !errors.As(err, new(codelessError)))
	}
	if replaced, ok := errors.AsType[*exitError](err); ok {
		return replaced.exit
	}
	return ExitOf(m.GetCode())
}

// ErrClosedPipe ends a command without a message, because the reader of its output exited.
var ErrClosedPipe = errors.New("output closed")

// exitClosedPipe is what a shell reports for a process that SIGPIPE ended.
const exitClosedPipe = 141

// printError writes an error as text: message, code, and advice.
func (a *App) printError(m *pb.Error, advice string, withCode bool) {
	message := cmp.Or(m.GetMessage(), "failed")
	fmt.Fprintf(a.Stderr, "godwit: %s", Printable(a.WithTarget(message)))
	if withCode && m.GetCode() != CodeUsage && m.GetCode() != CodeInterrupted {
		fmt.Fprintf(a.Stderr, " [%s]", Printable(m.GetCode()))
	}
	fmt.Fprintln(a.Stderr)
	if advice != "" && !strings.Contains(message, advice) {
		fmt.Fprintf(a.Stderr, "  %s\n", a.WithTarget(advice))
	}
}

// asksForJSON reports whether errors are wanted as JSON. It looks at the raw arguments, because it
// is also needed when they could not be parsed.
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

// StillRunning adds a hint to an error for which [LostAccess] is true: the job continues, and command follows it.
// It returns other errors unchanged.
func StillRunning(err error, job, command string) error {
	if !LostAccess(err) {
		return err
	}
	m := Describe(err)
	hint := "The " + job + " continues on the server. To follow it with a valid token: " + command
	return &Error{Code: m.GetCode(), Message: m.GetMessage(), Advice: hint, Err: err}
}
