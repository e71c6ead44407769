package node

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"godwit/node/config"
	"godwit/node/internal/peers"
	"godwit/node/nodetest"
)

// hostWithUser attributes all connections to one user.
type hostWithUser struct {
	config.Host
	uid int
	err error
}

func (h hostWithUser) UserOf(net.Conn) (int, error) { return h.uid, h.err }

func TestPortsWithoutCredentialsServeOnlyOwnUserAndRoot(t *testing.T) {
	other := os.Geteuid() + 1
	for name, tc := range map[string]struct {
		host               hostWithUser
		token, insecure    bool
		wantAPI, wantPeers bool
	}{
		"own user":                  {host: hostWithUser{uid: os.Geteuid()}, wantAPI: true, wantPeers: true},
		"root":                      {wantAPI: true, wantPeers: true},
		"another user":              {host: hostWithUser{uid: other}},
		"unknown user":              {host: hostWithUser{err: errors.ErrUnsupported}},
		"another user with a token": {host: hostWithUser{uid: other}, token: true, wantAPI: true},
		"insecure":                  {host: hostWithUser{uid: other}, insecure: true, wantAPI: true, wantPeers: true},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				tc.host.Host = nodetest.HostOf(t)
				cfg := config.Config{
					Host:       tc.host,
					Insecure:   tc.insecure,
					DataDir:    t.TempDir(),
					APIAddr:    "127.0.0.1:0",
					RemoteAddr: "127.0.0.1:0",
					GossipAddr: "127.0.0.1:0",
				}
				if tc.token {
					cfg = nodetest.WithRootToken(t, cfg)
				}
				n, stop := nodetest.Run(t.Context(), t, New, cfg)
				defer stop()

				client := &http.Client{Transport: &http.Transport{
					DisableKeepAlives: true,
					DialContext:       func(ctx context.Context, _, addr string) (net.Conn, error) { return tc.host.Dial(ctx, addr) },
				}}
				want := map[string]int{"/livez": http.StatusOK, "/readyz": http.StatusOK, "/ui/": http.StatusOK}
				for _, path := range []string{"/metrics", "/openapi.yaml", "/v1/transfers"} {
					want[path] = http.StatusUnauthorized
					if tc.wantAPI {
						want[path] = http.StatusOK
					}
				}
				if !tc.wantAPI {
					want["/v1/transfers/a/content"] = http.StatusUnauthorized
					text := nodetest.Get(t, client, "http://"+n.Addr()+"/metrics", http.StatusUnauthorized)
					if !strings.Contains(text, "--api-token-file") {
						t.Errorf("the refusal %q does not say how to set up a token", text)
					}
				}
				for path, status := range want {
					req := nodetest.Must(http.NewRequest(http.MethodGet, "http://"+n.Addr()+path, nil))(t)
					req.Header.Set("Authorization", "Bearer "+nodetest.RootToken)
					res := nodetest.Must(client.Do(req))(t)
					res.Body.Close()
					if res.StatusCode != status {
						t.Errorf("GET %s: status %d, want %d", path, res.StatusCode, status)
					}
				}

				peer := peers.NewClient("n2", nil, tc.host.Dial)
				defer peer.Close()
				_, err := peer.Call(t.Context(), n.member.remoteAddr, n.member.clusterID, kindUsed, nil)
				if (err == nil) != tc.wantPeers || (err != nil && peers.Unanswered(err) == nil) {
					t.Errorf("call to the port for nodes: %v, want served: %t", err, tc.wantPeers)
				}
			})
		})
	}
}
