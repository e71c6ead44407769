package network

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// The socket itself is checked as well, not only what a name resolved to.
func TestTheSocketsAddressIsChecked(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	d := &dialer{config: Config{Policy: ServerPolicy(nil, nil)}.withDefaults()}
	_, err := d.connect(t.Context(), "tcp", netip.MustParseAddrPort(o.Addr()))
	if denied, ok := errors.AsType[*errcode.Error](err); !ok || denied.Code != errcode.Egress {
		t.Error(err)
	}
	if n, _ := o.Connections(); n != 0 {
		t.Errorf("%d connections", n)
	}
}

// The second address family is tried in parallel if the first does not respond.
func TestDeadAddressDoesNotDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dead := netip.MustParseAddr("2606:4700::1")
		_, open := webtest.Pipe(t, func(far net.Conn, _ *http.Request) {
			_, _ = io.WriteString(far, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		})
		d := &dialer{config: Config{Policy: ForegroundPolicy()}.withDefaults()}
		d.config.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			if netip.MustParseAddrPort(address).Addr() == dead {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return open(ctx, network, address)
		}
		d.config.Lookup = func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{dead, netip.MustParseAddr("2606:4700::2"), netip.MustParseAddr("8.8.8.8")}, nil
		}
		start := time.Now()
		conn, err := d.dial(t.Context(), "tcp", "h.example:80")
		if err != nil || time.Since(start) != fallbackDelay {
			t.Fatalf("%v after %v", err, time.Since(start))
		}
		_ = conn.Close()

		refused := errors.New("refused")
		d.config.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, refused }
		if _, err := d.dial(t.Context(), "tcp", "h.example:80"); !errors.Is(err, refused) {
			t.Error(err)
		}
	})
}

func TestFamiliesTakeTurns(t *testing.T) {
	var all []netip.AddrPort
	for _, s := range []string{"[::1]:1", "[::2]:1", "[::3]:1", "1.1.1.1:1"} {
		all = append(all, netip.MustParseAddrPort(s))
	}
	got := alternate(all)
	if len(got) != 4 || got[0] != all[0] || got[1] != all[3] || got[2] != all[1] || got[3] != all[2] {
		t.Errorf("alternate(%v) = %v, want the IPv4 address second and the others in their order", all, got)
	}
}

func TestStoreDialerAllowsPrivateAddresses(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	conn, err := StoreDialer()(t.Context(), o.Addr())
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
}

// Stores conclude from a dial error that a write was not sent.
func TestStoreDialerReportsFailedLookupAsDialError(t *testing.T) {
	_, err := StoreDialer()(t.Context(), "empty..label:443") // the resolver rejects this name without a query
	op, _ := errors.AsType[*net.OpError](err)
	dns, _ := errors.AsType[*net.DNSError](err)
	if op == nil || op.Op != "dial" || dns == nil || !dns.IsNotFound {
		t.Errorf("got %#v, want a dial error for a name that was not found", err)
	}
}
