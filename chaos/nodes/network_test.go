//go:build integration

package nodes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// helperEnv makes the test binary listen or dial, as in "listen 10.0.0.1:80", so that tests can do
// that inside a network namespace.
const helperEnv = "GODWIT_CHAOS_HELPER"

func TestMain(m *testing.M) {
	if order := os.Getenv(helperEnv); order != "" {
		os.Exit(help(order))
	}
	os.Exit(m.Run())
}

// help does what helperEnv says and returns the exit code.
func help(order string) int {
	verb, addr, _ := strings.Cut(order, " ")
	if verb == "dial" {
		conn, err := net.DialTimeout("tcp", addr, time.Second)
		if err != nil {
			return 1
		}
		conn.Close()
		return 0
	}
	if verb == "start" {
		p, err := Start(os.Args[0], nil, []string{helperEnv + "=listen " + addr})
		if err == nil {
			err = p.AwaitStdout(context.Background(), "listening")
		}
		fmt.Println("started", err)
		select {} // until it is killed
	}
	l, err := net.Listen("tcp", addr)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Println("listening")
	for {
		conn, err := l.Accept()
		if err != nil {
			return 1
		}
		conn.Close()
	}
}

// TestNetworkCuts_Long tests the network without nodes. A cut blocks traffic in one or both directions
// until it is healed.
func TestNetworkCuts_Long(t *testing.T) {
	speedtest.Long(t)
	n, err := NewNetwork(t.Context(), 2)
	if errors.Is(err, ErrNoNetwork) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Close)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	order := func(number int, text string) *Process {
		line := append(n.command(number), self)
		p, err := Start(line[0], line[1:], []string{helperEnv + "=" + text})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Kill)
		return p
	}
	listener, _, _, err := n.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	if err := order(2, "listen "+listener).AwaitStdout(t.Context(), "listening"); err != nil {
		t.Fatal(err)
	}
	var heal, healLoss func(context.Context) error
	for _, step := range []struct {
		name string
		do   func() error
		want bool
	}{
		{"made", func() error { return nil }, true},
		{"a is deaf to b", func() (err error) { heal, err = n.Cut(t.Context(), 2, 1); return err }, false},
		{"all is lost as well", func() (err error) { healLoss, err = n.Lose(t.Context(), 100, 1); return err }, false},
		{"one of the two is healed", func() error { return heal(t.Context()) }, false},
		{"healed", func() error { return healLoss(t.Context()) }, true},
		{"b is deaf to a", func() (err error) { heal, err = n.Cut(t.Context(), 1, 2); return err }, false},
		{"healed again", func() error { return heal(t.Context()) }, true},
	} {
		if err := step.do(); err != nil {
			t.Fatalf("step %q: %v, want no error", step.name, err)
		}
		dial := order(1, "dial "+listener)
		if code, err := dial.Wait(t.Context()); err != nil || (code == 0) != step.want {
			t.Errorf("%s: exit %d %s", step.name, code, dial.Stderr())
		}
	}
}
