package sftp

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

func TestHandshakeNamesTheCause(t *testing.T) {
	for _, tc := range []struct {
		sent, says string
		code       errcode.Code
	}{
		{"Welcome\r\n" + string(framed(packetVersion, 3, nil)), `printed "Welcome" `, errcode.Protocol},
		{"no\n", `printed "no" `, errcode.Protocol},
		{string(framed(packetVersion, 4, nil)), "version 4", errcode.Protocol},
		{string(framed(packetData, 3, nil)), "invalid SFTP response", errcode.Protocol},
		{"", "connection lost", errcode.Reset},
	} {
		_, err := handshake(bufio.NewWriter(io.Discard), bufio.NewReader(strings.NewReader(tc.sent)))
		if e := network.Describe(t.Context(), err, "host"); e.Code != tc.code || !strings.Contains(e.Message, tc.says) {
			t.Errorf("after %q: %v", tc.sent, e)
		}
	}
}

func TestLockoutIsNotRetried(t *testing.T) {
	for said, want := range map[string]errcode.Code{
		"Account locked, try again later":           errcode.Login,
		"Maximum number of login attempts exceeded": errcode.Login,
		"Invalid password, please try again":        errcode.Login,
		"Maximum number of sessions exceeded":       errcode.StatusRetry,
		"Blocked: too many connections":             errcode.StatusRetry,
	} {
		l := login{tried: []string{thePassword}, keys: &keyring{}}
		if err := l.explain(fmt.Errorf("ssh: disconnect, reason 11: %q", said)); !errcode.Has(err, want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestLimitOnConnectionsCountsAsBusy(t *testing.T) {
	for cause, want := range map[error]bool{
		io.EOF: true,
		errors.New(`ssh: disconnect, reason 12: "Too many connections"`):            true,
		errors.New(`ssh: disconnect, reason 11: "Account locked, try again later"`): false,
	} {
		l := &login{keys: &keyring{}}
		err := network.Describe(t.Context(), noteBusy(t.Context(), l, l.explain(cause)), "host")
		if backend.IsBusy(err) != want {
			t.Errorf("after %v: got %v, want busy = %v", cause, err, want)
		}
	}
}

func TestParseLimits(t *testing.T) {
	for limits, want := range map[[3]int64]int{
		{262144, 261120, 261120}: largeBlock,
		{0, 0, 0}:                largeBlock,
		{34000, 32768, 32768}:    32768,
		{32768, 0, 0}:            32768 - headroom,
		{-1, 4096, -1}:           4096,
	} {
		response := packet{}.offset(limits[0]).offset(limits[1]).offset(limits[2])
		if got := parseLimits([]byte(response)); got != want {
			t.Errorf("%v allow %d bytes, want %d", limits, got, want)
		}
	}
}
