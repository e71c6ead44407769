package clustertest

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/faulttest"
)

func TestFilterHoldsLargeWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := NewNetwork(t, 1)
		near, far := newPair(n, "10.0.0.1:1", "10.0.0.2:2")
		remove := n.AddFilter(Filter{Host: "10.0.0.2", Peers: []string{"10.0.0.1"}, Above: 3})
		for _, text := range []string{"abc", "large", "z"} {
			near.Write([]byte(text))
		}
		near.Close()
		far.SetDeadline(time.Now().Add(time.Minute))
		if got, err := io.ReadAll(far); string(got) != "abc" || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("read %q and %v through the filter, want abc and a timeout", got, err)
		}
		far.SetDeadline(time.Time{})
		time.AfterFunc(time.Second, remove)
		if got, err := io.ReadAll(far); string(got) != "largez" || err != nil {
			t.Errorf("read %q and %v after the filter, want largez", got, err)
		}
	})
}

func TestFilterStopsDials(t *testing.T) {
	const server = "10.0.0.2:80"
	for _, tc := range []struct {
		filter Filter
		want   error
	}{
		{Filter{Peers: []string{server}}, os.ErrDeadlineExceeded},
		{Filter{Peers: []string{server}, Unreachable: true}, syscall.ENETUNREACH},
		{Filter{Peers: []string{server}, Above: 1300}, nil},
		{Filter{Peers: []string{"10.0.0.2:81"}}, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			if tc.want == nil {
				faulttest.AllowMisses(t) // the filter must let this dial pass
			}
			n := NewNetwork(t, 1)
			n.Listen(server)
			tc.filter.Host = "10.0.0.1"
			n.AddFilter(tc.filter)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if _, err := n.Dialer(tc.filter.Host)(ctx, server); !errors.Is(err, tc.want) {
				t.Errorf("a dial through %+v returned %v, want %v", tc.filter, err, tc.want)
			}
		})
	}
}
