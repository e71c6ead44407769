package nodes

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	mathrand "math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/chaos/history"
	"godwit/client"
	"godwit/internal/subprocess"
	"godwit/node/config"
)

// StartTimeout bounds how long nodes may take to become ready.
const StartTimeout = 90 * time.Second

// Options configures a cluster.
type Options struct {
	// Binary is the path of the godwit binary.
	Binary string
	// Folder holds all files written by the nodes and the harness.
	Folder string
	// Nodes is the number of nodes, which are named n1, n2 and so on.
	Nodes int
	// Store returns the state store URL for the node with the given number, and the environment needed to reach the
	// store. Each node may use a different address, so that faults can be injected per node.
	Store func(number int) (url string, env []string)
	// Hosts holds the per-host limits. They apply only to simulated nodes.
	Hosts map[string]config.HostLimits
	// Sleepers defines commands that do nothing but sleep. It maps each command name to its duration.
	Sleepers map[string]time.Duration
	// Commands holds additional commands. Simulated nodes cannot run them.
	Commands map[string]subprocess.Config
	// Proxies maps node numbers to HTTP proxy URLs. NoProxy lists the servers that nodes reach directly.
	Proxies map[int]string
	NoProxy []string
	// TLS gives each node a certificate for its API and for the calls between nodes.
	TLS bool
	// Token is the API's root token; "" disables authentication.
	Token string
	// Seed makes the harness's random choices repeatable. It does not affect the behavior of the node processes.
	Seed uint64
	// Driver runs the nodes; nil runs them on loopback.
	Driver Driver
	// Recorder records the events of the nodes; nil records nothing.
	Recorder *history.Recorder
	// Logf logs progress; nil disables logging.
	Logf func(format string, args ...any)
}

// Cluster is a set of nodes that share a state store. Its methods are safe for concurrent use.
type Cluster struct {
	opts Options
	http *http.Client
	// authority is the cluster's CA, and tls is the harness's client configuration. Both are nil if TLS is disabled.
	authority *authority
	tls       *tls.Config

	mu    sync.Mutex // guards the fields below
	nodes []*Node
	route *mathrand.Rand // chooses the node for each request
}

// New starts all nodes and returns when they are ready. The caller must close a non-nil cluster,
// even after an error.
func New(ctx context.Context, opts Options) (*Cluster, error) {
	if opts.Logf == nil {
		opts.Logf = func(string, ...any) {}
	}
	if opts.Driver == nil {
		opts.Driver = Loopback{}
	}
	c := &Cluster{
		opts:  opts,
		route: mathrand.New(mathrand.NewPCG(opts.Seed, 2)),
	}
	if err := c.prepare(); err != nil {
		return nil, err
	}
	if err := c.secure(); err != nil {
		return nil, fmt.Errorf("make certificates: %w", err)
	}
	c.http = &http.Client{Transport: &http.Transport{DialContext: opts.Driver.Dial, TLSClientConfig: c.tls, MaxIdleConnsPerHost: 32}}
	for range opts.Nodes {
		if _, err := c.Add(); err != nil {
			return nil, err
		}
	}
	c.Logf("seed %d: %d nodes start in %s", opts.Seed, opts.Nodes, opts.Folder)
	if err := c.Each(ctx, c.Nodes(), (*Node).Start); err != nil {
		return c, err
	}
	return c, c.AwaitMembers(ctx)
}

// prepare creates the files that all nodes share.
func (c *Cluster) prepare() error {
	if err := os.MkdirAll(Files(c.opts.Folder), 0o700); err != nil {
		return fmt.Errorf("start a cluster: %w", err)
	}
	if err := os.WriteFile(c.tokenFile(), []byte(c.opts.Token), 0o600); err != nil {
		return fmt.Errorf("start a cluster: %w", err)
	}
	if _, err := os.Stat(c.keyFile()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.WriteFile(c.keyFile(), []byte(rand.Text() + rand.Text())[:32], 0o600); err != nil {
		return fmt.Errorf("start a cluster: %w", err)
	}
	return nil
}

// secure creates the CA if the cluster uses TLS.
func (c *Cluster) secure() (err error) {
	if !c.opts.TLS {
		return nil
	}
	if c.authority, err = newAuthority(c.opts.Folder); err != nil {
		return err
	}
	c.tls, err = c.authority.forHarness()
	return err
}

func (c *Cluster) tokenFile() string { return filepath.Join(c.opts.Folder, "api.token") }

func (c *Cluster) keyFile() string { return filepath.Join(c.opts.Folder, "secrets.key") }

// Add creates a new node without starting it. The running nodes learn about it only when it joins the cluster.
func (c *Cluster) Add() (*Node, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	number := len(c.nodes) + 1
	name := fmt.Sprintf("n%d", number)
	n := &Node{
		Name:   name,
		Number: number,
		folder: c.opts.Folder,
		driver: c.opts.Driver,
		scheme: "http",
		http:   c.http,
		token:  c.opts.Token,
		binary: c.opts.Binary,
		rec:    c.opts.Recorder,
		Log:    filepath.Join(c.opts.Folder, name+".log"),
	}
	var err error
	if n.API, n.Remote, n.Gossip, err = c.opts.Driver.Addresses(number); err != nil {
		return nil, err
	}
	if c.opts.TLS {
		n.scheme = "https"
		if err := c.authority.issue(n, longValidity); err != nil {
			return nil, err
		}
	}
	state, env := c.opts.Store(number)
	n.state = state
	n.env = append([]string{"HOME=" + c.opts.Folder, "XDG_DATA_HOME=" + c.opts.Folder}, env...)
	if n.Client, err = n.NewClient(client.Config{}); err != nil {
		return nil, err
	}
	c.nodes = append(c.nodes, n)
	// Update the configuration of the nodes that have not started yet, so that the initial nodes all know each other's
	// addresses.
	for _, other := range c.nodes {
		if other.Process() == nil {
			other.config = c.config(other)
		}
	}
	return n, nil
}

// config returns the settings of a node, except its data folder. The caller must hold mu.
func (c *Cluster) config(n *Node) config.Config {
	cfg := config.Config{
		Name:           n.Name,
		APIAddr:        n.API,
		RemoteAddr:     n.Remote,
		GossipAddr:     n.Gossip,
		StateStore:     n.state,
		FileRoots:      []string{Files(c.opts.Folder)},
		EgressAllow:    []string{c.opts.Driver.Prefix()},
		SecretsKeyFile: c.keyFile(),
		Hosts:          c.opts.Hosts,
		Proxy:          c.opts.Proxies[n.Number],
		NoProxy:        c.opts.NoProxy,
		Insecure:       true,
		LogLevel:       "debug",
	}
	if c.opts.TLS {
		cfg.TLSCA = c.authority.path("ca")
		cfg.TLSCert = c.authority.path(n.Name)
		cfg.TLSKey = c.authority.path("key")
	}
	cfg.Commands = map[string]subprocess.Config{}
	maps.Copy(cfg.Commands, c.opts.Commands)
	for name, d := range c.opts.Sleepers {
		cfg.Commands[name] = subprocess.Config{Argv: []string{"/bin/sleep", fmt.Sprint(d.Seconds())}}
	}
	if c.opts.Token != "" {
		cfg.APITokenFile = c.tokenFile()
	}
	for _, other := range c.nodes {
		if other != n {
			cfg.Join = append(cfg.Join, other.Gossip)
		}
	}
	return cfg
}

// Each calls do concurrently for each node.
func (c *Cluster) Each(ctx context.Context, nodes []*Node, do func(*Node, context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	g, ctx := errgroup.WithContext(ctx)
	for _, n := range nodes {
		g.Go(func() error { return do(n, ctx) })
	}
	return g.Wait()
}

// Close kills all nodes.
func (c *Cluster) Close() {
	for _, n := range c.Nodes() {
		n.Kill()
	}
	c.http.CloseIdleConnections()
}

// Files returns the file root shared by all nodes.
func (c *Cluster) Files() string { return Files(c.opts.Folder) }

// Logf logs progress.
func (c *Cluster) Logf(format string, args ...any) { c.opts.Logf(format, args...) }

// Nodes returns all nodes, including dead ones.
func (c *Cluster) Nodes() []*Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.nodes)
}

// Node returns the node with the given name, or nil.
func (c *Cluster) Node(name string) *Node {
	for _, n := range c.Nodes() {
		if n.Name == name {
			return n
		}
	}
	return nil
}

// Live returns the running nodes in random order, excluding paused nodes and those removed by [Node.Shun].
func (c *Cluster) Live() []*Node {
	live := slices.DeleteFunc(c.Nodes(), func(n *Node) bool { return !n.Live() || n.shunned.Load() })
	c.mu.Lock()
	defer c.mu.Unlock()
	c.route.Shuffle(len(live), func(i, j int) { live[i], live[j] = live[j], live[i] })
	return live
}

// Tails returns the last lines of every node's log.
func (c *Cluster) Tails() string {
	var all []string
	for _, n := range c.Nodes() {
		all = append(all, n.Tail())
	}
	return strings.Join(all, "\n")
}

// AskAny tries live nodes in random order until one responds.
func AskAny[T any](ctx context.Context, c *Cluster, ask func(context.Context, *Node) (T, error)) (T, error) {
	var none T
	var last error
	for _, n := range c.Live() {
		answer, err := ask(ctx, n)
		if err == nil {
			return answer, nil
		}
		last = fmt.Errorf("%s: %w", n.Name, err)
		if ctx.Err() != nil {
			return none, last
		}
	}
	if last == nil {
		last = errors.New("no node lives")
	}
	return none, last
}
