package hostlimit

import "testing"

func TestWorkIsStricterThanItsHost(t *testing.T) {
	for _, c := range []struct {
		work, host Limits
		want       bool
	}{
		{Limits{Connections: 2}, Limits{Connections: 32}, true},
		{Limits{Connections: 8}, Limits{Connections: 2}, false},
		{Limits{Connections: 8}, Limits{Connections: 32, RequestRate: 5}, false},
		{Limits{RequestRate: 1}, Limits{Connections: 32}, true},
		{Limits{RequestRate: 1}, Limits{Connections: 32, RequestRate: 5}, true},
		{Limits{RequestRate: 9}, Limits{Connections: 32, RequestRate: 5}, false},
		{Limits{RequestRate: 1}, Limits{Connections: 2}, false},
	} {
		work := Status{Allowed: c.work, Connections: 2}
		host := Status{Allowed: c.host, Connections: 2}
		if got := work.IsStricterThan(host); got != c.want {
			t.Errorf("%v at a host with %v and 2 connections in use: got %v, want %v", c.work, c.host, got, c.want)
		}
	}
}
