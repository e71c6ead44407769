package nodetest

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"godwit/client"
	"godwit/cluster/clustertest"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// ServersIP is the address of the test's servers in a simulation. ServersRange is the enclosing network, which nodes
// are allowed to reach.
const (
	ServersIP    = "10.0.1.1"
	ServersRange = "10.0.1.0/24"
)

// IP addresses of the first three nodes in a simulation.
const (
	IP1 = "10.0.0.1"
	IP2 = "10.0.0.2"
	IP3 = "10.0.0.3"
)

// Pair holds the settings that the nodes of one cluster share.
type Pair struct {
	State, Key, Root string
}

// NewPair returns the settings of a new cluster, whose state store is a folder.
func NewPair(t *testing.T) Pair {
	t.Helper()
	key := filepath.Join(t.TempDir(), "key")
	secret := make([]byte, 32)
	_, _ = rand.Read(secret)
	if err := os.WriteFile(key, secret, 0o600); err != nil {
		t.Fatal(err)
	}
	return Pair{State: "dir://" + t.TempDir(), Key: key, Root: t.TempDir()}
}

// Config returns the configuration of one node.
func (p Pair) Config(name string, join ...string) config.Config {
	return config.Config{Name: name, StateStore: p.State, SecretsKeyFile: p.Key, FileRoots: []string{p.Root}, Join: join}
}

// Simulation is a cluster in virtual time, with its state store and results in S3.
type Simulation[N Node] struct {
	*testing.T
	Network *clustertest.Network
	// Servers is the simulated host on which the test's own servers and clients run.
	Servers *clustertest.Host
	Store   *s3test.Fake
	Shared  Pair
	// Kills holds a function for each node that kills the node and waits for it to exit.
	Kills map[string]func()
	Nodes map[string]N

	create func(config.Config) (N, error)
}

// Simulate runs test against a simulated cluster inside a synctest bubble.
func Simulate[N Node](t *testing.T, create func(config.Config) (N, error), test func(*Simulation[N])) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &Simulation[N]{
			T:       t,
			Network: clustertest.NewNetwork(t, 1),
			Store:   s3test.NewServer(t),
			Shared:  NewPair(t),
			Kills:   map[string]func(){},
			Nodes:   map[string]N{},
			create:  create,
		}
		s.Servers = s.Network.Host(ServersIP)
		t.Cleanup(func() {
			for _, kill := range s.Kills {
				kill()
			}
			s.Servers.Kill()
			time.Sleep(time.Minute) // for the timers of libraries
		})
		addr, err := s.Servers.Serve(":9000", s.Store)
		if err != nil {
			t.Fatal(err)
		}
		s.Shared.State = "s3://state/cluster?endpoint=http://" + addr
		test(s)
	})
}

// Start starts a node named after its IP address, waits until it is ready, and returns its API address.
func (s *Simulation[N]) Start(ip string, change ...func(*config.Config)) string {
	s.Helper()
	addr, err := s.Try(ip, change...)
	if err != nil {
		s.Fatalf("the node did not start: %v", err)
	}
	return addr
}

// Try is like Start, but returns an error instead of failing the test if the node does not start.
func (s *Simulation[N]) Try(ip string, change ...func(*config.Config)) (string, error) {
	s.Helper()
	host := s.Network.Host(ip)
	cfg := s.Shared.Config(ip, "10.0.0.1:7482")
	cfg.Host = host
	cfg.DataDir = s.TempDir()
	cfg.APIAddr = ip + ":7480"
	cfg.RemoteAddr = ip + ":7481"
	cfg.GossipAddr = ip + ":7482"
	cfg.Insecure = true
	cfg.EgressAllow = []string{ServersRange}
	cfg.Logger = Logger(s.T)
	for _, f := range change {
		f(&cfg)
	}
	n, err := s.create(cfg)
	if err != nil {
		s.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		err = n.Run(context.Background())
	}()
	s.Kills[ip] = func() {
		host.Kill()
		n.Kill()
		<-ended
	}
	s.Nodes[ip] = n
	select {
	case <-n.Ready():
		return n.Addr(), nil
	case <-ended:
		host.Kill()
		return "", err
	}
}

// StartNodes starts a cluster of n nodes, waits for the shards to be assigned, and returns a client.
func (s *Simulation[N]) StartNodes(n int, change ...func(*config.Config)) *client.Client {
	var apis []string
	for i := range n {
		apis = append(apis, s.Start(fmt.Sprint("10.0.0.", i+1), change...))
	}
	time.Sleep(15 * time.Second)
	return s.Client(apis...)
}

// Client returns an API client for the given node addresses.
func (s *Simulation[N]) Client(servers ...string) *client.Client {
	s.Helper()
	c, err := client.New(client.Config{Servers: servers, HTTPClient: s.Servers.Client()})
	if err != nil {
		s.Fatal(err)
	}
	return c
}

// After creates a transfer, sleeps for the given duration, and returns the transfer's state.
func (s *Simulation[N]) After(c *client.Client, wait time.Duration, t *pb.Transfer) *pb.Transfer {
	s.Helper()
	if _, err := c.Create(s.Context(), t, true); err != nil {
		s.Fatal(err)
	}
	time.Sleep(wait)
	return s.Get(c, t.GetId())
}

// Get returns a transfer.
func (s *Simulation[N]) Get(c *client.Client, id string) *pb.Transfer {
	s.Helper()
	t, err := c.Get(s.Context(), id)
	if err != nil {
		s.Fatal(err)
	}
	return t
}

// Check fails the test if err is not nil.
func (s *Simulation[N]) Check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// Must is like Check, but also accepts and discards a result value.
func (s *Simulation[N]) Must(_ any, err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// FolderWith returns a new folder with numbered files.
func (s *Simulation[N]) FolderWith(files int) string {
	folder, err := os.MkdirTemp(s.Shared.Root, "")
	for i := 0; i < files && err == nil; i++ {
		err = os.WriteFile(filepath.Join(folder, fmt.Sprintf("%03d", i)), []byte("content"), 0o600)
	}
	if err != nil {
		s.Fatal(err)
	}
	return folder
}
