package servers

import (
	"net"
	"net/http"

	"golang.org/x/time/rate"
)

// SlowDown limits the combined rate of all responses to the given IP address until restore is called.
func (o *Origin) SlowDown(ip string, bytesPerSecond int64) (restore func()) {
	o.slowLinks.Store(ip, rate.NewLimiter(rate.Limit(bytesPerSecond), int(bytesPerSecond/4+1)))
	return func() { o.slowLinks.Delete(ip) }
}

// awaitLink waits until the client's rate limit allows sending up to n bytes, and returns the number allowed.
func (o *Origin) awaitLink(r *http.Request, n int) (int, error) {
	ip, _, _ := net.SplitHostPort(r.RemoteAddr) // unknown addresses are not throttled
	link, slow := o.slowLinks.Load(ip)
	if !slow {
		return n, nil
	}
	limiter := link.(*rate.Limiter)
	n = min(n, limiter.Burst())
	return n, limiter.WaitN(r.Context(), n)
}
