//go:build integration

package uitest

import (
	"testing"

	"godwit/storage/backend/webtest"
)

func TestHostsNameTheLimitThatHoldsWorkBack(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1 << 10})
	s := newServer(t, "n1", `hosts: {127.0.0.1: {connections: 4, request-rate: 0.002}}`)
	p := visit(t, s, "#/hosts")
	p.shows("main", "No server or bucket is in use.")
	for _, name := range []string{"a", "b"} {
		s.download(t, name, origin.URL("/"+name), name)
	}
	for _, text := range []string{"limit of 0.002 requests per second (request-rate)", "0 of 4", "of 0.002", "default: "} {
		p.shows(".hosts", text)
	}
}
