package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
)

// maxReason is the maximum number of bytes read from the body of a "not ready" response.
const maxReason = 1 << 10

// Health is the readiness of one server.
type Health struct {
	// Server is the base URL of the server.
	Server string
	// Err is nil if the server is ready. Its code is [CodeNotReady], with the server's reason, if
	// the server is starting, draining or stopping, and [CodeUnreachable] if the server does not
	// respond.
	Err *Error
}

// Health checks the readiness of every server, and returns the results in the order of
// [Config.Servers]. Use ctx to limit the wait: a server that has not responded when ctx ends is
// reported as unreachable.
func (c *Client) Health(ctx context.Context) []Health {
	found := make([]Health, len(c.servers))
	var all sync.WaitGroup
	for i, s := range c.servers {
		all.Go(func() { found[i] = Health{Server: s.base, Err: c.checkReady(ctx, s.base)} })
	}
	all.Wait()
	return found
}

func (c *Client) checkReady(ctx context.Context, base string) *Error {
	failed := func(code, message string, err error) *Error {
		return &Error{Op: "ask for health", Code: code, Message: message, Retryable: code != CodeIncompatible, Err: err}
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, base+"/readyz", nil)
	if err != nil {
		return failed(CodeInvalid, "invalid server URL", err)
	}
	resp, err := c.cfg.HTTPClient.Do(r)
	if err != nil {
		// net/http prefixes the error with the method and the URL, which the caller already knows.
		if within, ok := errors.AsType[*url.Error](err); ok {
			err = within.Err
		}
		return failed(CodeUnreachable, err.Error(), err)
	}
	defer resp.Body.Close()
	reason, err := io.ReadAll(io.LimitReader(resp.Body, maxReason))
	switch {
	case resp.StatusCode == http.StatusOK:
		return nil
	case resp.StatusCode != http.StatusServiceUnavailable:
		return failed(CodeIncompatible, fmt.Sprintf("server responded with status %d", resp.StatusCode), nil)
	case err != nil || len(reason) == 0:
		return failed(CodeNotReady, "not ready", err)
	}
	return failed(CodeNotReady, strings.TrimSpace(string(reason)), nil)
}
