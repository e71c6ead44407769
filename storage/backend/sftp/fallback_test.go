package sftp_test

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/hostgate"
	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
)

// upload makes one attempt to replace the file "f".
func (d *distant) upload(content []byte) error {
	at := d.at("f")
	up := newSending(d.client, at.URL(), content)
	up.Network = at.Network
	up.Replace = true
	if f := up.once(d.t); f != nil {
		return f.Err
	}
	if got, err := os.ReadFile(filepath.Join(d.dir, "f")); !bytes.Equal(got, content) {
		d.t.Errorf("the copy has %d other bytes: %v", len(got), err)
	}
	return nil
}

// download creates the file "f", and makes one attempt to read it.
func (d *distant) download(content []byte) error {
	write(d.t, filepath.Join(d.dir, "f"), content)
	return d.get(d.t.Context(), "f", len(content), content)
}

// retryable checks that an attempt has failed in a way that is retried.
func (d *distant) retryable(err error) {
	d.t.Helper()
	if !codeOf(d.t, err).Retryable() {
		d.t.Fatal(err)
	}
}

// limitBursts lets overloaded answer the requests beyond so many at the same instant.
func (d *distant) limitBursts(most int, overloaded func(*distant) sftptest.Status) {
	var mu sync.Mutex
	arrived := map[int64]int{}
	d.refuse = func(sftptest.Request) sftptest.Status {
		now := time.Now().UnixNano()
		mu.Lock()
		arrived[now]++
		burst := arrived[now]
		mu.Unlock()
		if burst > most {
			return overloaded(d)
		}
		return sftptest.OK
	}
}

func disconnect(d *distant) sftptest.Status {
	d.Cut()
	return sftptest.Failure
}

func hang(d *distant) sftptest.Status {
	<-d.t.Context().Done()
	return sftptest.Failure
}

func TestFewerRequests(t *testing.T) {
	speedtest.Full(t)
	for name, c := range map[string]struct {
		most, size, failures int
		overloaded           func(*distant) sftptest.Status
	}{
		"64":          {64, 2200_000, 0, disconnect},
		"16":          {16, 600_000, 1, disconnect},
		"one":         {1, 300_000, 2, disconnect},
		"16, hangs":   {16, 600_000, 1, hang},
		"16, refuses": {16, 600_000, 1, func(*distant) sftptest.Status { return sftptest.Failure }},
	} {
		for direction, move := range map[string]func(*distant, []byte) error{"up": (*distant).upload, "down": (*distant).download} {
			t.Run(name+"/"+direction, func(t *testing.T) {
				withDistant(t, false, func(d *distant) {
					if c.failures == 0 {
						faulttest.AllowMisses(t) // the client must stay below the limit
					}
					d.limitBursts(c.most, c.overloaded)
					for range c.failures {
						d.retryable(move(d, pattern(c.size)))
					}
					d.succeed(move(d, pattern(c.size)))
				})
			})
		}
	}
}

func (d *distant) limitWrites(size int) {
	d.refuse = func(r sftptest.Request) sftptest.Status {
		if len(r.Data) > size {
			return sftptest.Failure
		}
		return sftptest.OK
	}
}

func TestSmallerRequestsAreRemembered(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		d.limitWrites(16_350) // packets of 16 KiB
		for range 2 {
			d.retryable(d.upload(pattern(40_000)))
			d.succeed(d.upload(pattern(40_000)))
			d.client.Close()
			d.succeed(d.upload(pattern(40_000)))
			time.Sleep(10 * time.Minute)
		}
	})
}

func TestAnnouncedLimits(t *testing.T) {
	faulttest.AllowMisses(t) // the client must stay below the limits
	for _, openSSH := range []bool{false, true} {
		withDistant(t, openSSH, func(d *distant) {
			d.client.Close()
			d.OpenSSHExtensions.Store(true)
			d.AnnouncedBlock.Store(20_000)
			d.limitWrites(20_000)
			d.succeed(d.upload(pattern(100_000)), d.download(pattern(100_000)))
		})
	}
}

// Neither asking for limits nor a lost connection may cost OpenSSH a round trip or its large blocks.
func TestCostOfNewConnection(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		content := pattern(1 << 20)
		d.limitBursts(2, disconnect)
		d.retryable(d.download(content))
		synctest.Sleep(rtt)
		d.limitBursts(100, disconnect)
		faulttest.Optional(t, d.refuse) // the client must stay below this limit
		d.Accepted.Store(0)
		d.succeed(os.Chmod(filepath.Join(d.dir, "f"), 0o644)) // replacing a private file takes another round trip
		d.costs(14, 21, func() { d.succeed(d.upload(content)) })
	})
}

func TestRefusedChannelsAndConnections(t *testing.T) {
	for name, c := range map[string]struct {
		limit            func(*distant)
		opened, refusals int64
	}{
		"no limit":       {func(*distant) {}, 4, 0},
		"one channel":    {func(d *distant) { d.OneChannel.Store(true) }, 4, 1},
		"one connection": {func(d *distant) { d.MaxConnections.Store(1) }, 2, 1},
		"a second channel ends the connection": {func(d *distant) {
			d.OneChannel.Store(true)
			d.DropsForChannel.Store(true)
		}, 4, 1},
	} {
		withDistant(t, true, func(d *distant) {
			c.limit(d)
			write(d.t, filepath.Join(d.dir, "large"), pattern(300_000))
			gates := hostgate.New()
			var opened int64
			for ; opened < 4; opened++ {
				r, err := d.client.Open(gates.Context(d.t.Context(), hostgate.Call{Host: "sftp://host"}), d.at("large").Request())
				if errcode.Has(err, errcode.Reset) {
					break
				}
				d.succeed(err)
				defer r.Body.Close()
			}
			if refusals := gates.UsageOf("sftp://host").TotalRefusals; opened != c.opened || refusals != c.refusals {
				t.Errorf("%s: %d files were opened with %d refusals, want %d with %d", name, opened, refusals, c.opened, c.refusals)
			}
		})
	}
}
