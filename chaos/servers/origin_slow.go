package servers

import (
	"net"
	"net/http"

	"golang.org/x/time/rate"
)

// SlowDown limits all responses to the client with an IP address together, until restore is called.
func (o *Origin) SlowDown(ip string, bytesPerSecond int64) (restore func()) {
	o.slowLinks.Store(ip, rate.NewLimiter(rate.Limit(bytesPerSecond), int(bytesPerSecond/4+1)))
	return func() { o.slowLinks.Delete(ip) }
}

// awaitLink waits until the link of a request's client can carry some of n bytes, and returns how many.
func (o *Origin) awaitLink(r *http.Request, n int) (int, error) {
	ip, _, _ := net.SplitHostPort(r.RemoteAddr) // a client without an address is not slow
	link, slow := o.slowLinks.Load(ip)
	if !slow {
		return n, nil
	}
	limiter := link.(*rate.Limiter)
	n = min(n, limiter.Burst())
	return n, limiter.WaitN(r.Context(), n)
}
