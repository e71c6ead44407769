package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"godwit/cluster/clustertest"
	"godwit/internal/subprocess"
	"godwit/node"
	"godwit/transfer/errcode"
)

const (
	// simulatedHarness is the address of the harness.
	simulatedHarness = "10.0.0.1"
	// SimulatedS3 is the value that AWS_ENDPOINT_URL must have in a process that runs a [Simulation]. Since all
	// simulated nodes share the environment, each node's requests to this address are redirected to the endpoint in its
	// own [Setup].
	SimulatedS3 = "http://10.0.0.2:9000"
	// spareDisk is the free disk space in bytes below which simulated nodes stop writing.
	spareDisk = 1 << 20
	// probeEvery makes only one in this many simulated node starts run the startup check of the state store. That check
	// would otherwise dominate the cost of a short-lived node.
	probeEvery = 16
)

// Tuning holds settings for simulated nodes. Zero values select godwit's defaults.
type Tuning struct {
	Slots                       int
	ProbeInterval, ProbeTimeout time.Duration
	Suspicion                   int
	Retention                   time.Duration
}

// Simulation runs real nodes inside this process on an in-memory network. It must be created and used in a
// testing/synctest bubble. Only the file system is real. Its nodes cannot be paused or upgraded.
type Simulation struct {
	network      *clustertest.Network
	harness      *clustertest.Host
	tuning       Tuning
	nodes, lives atomic.Int64
	// peerWrites counts the writes on connections between nodes.
	peerWrites atomic.Int64

	// misdirected maps dialed addresses to the addresses that they actually reach.
	misdirected atomic.Pointer[map[string]string]

	mu sync.Mutex // guards cuts
	// cuts counts the active faults on each network link.
	cuts map[[2]int]int
}

// NewSimulation returns a network without nodes.
func NewSimulation(seed uint64, tuning Tuning) *Simulation {
	network := clustertest.NewNetwork(nil, seed)
	return &Simulation{network: network, harness: network.Host(simulatedHarness), tuning: tuning, cuts: map[[2]int]int{}}
}

func simulatedAddress(number int) string { return fmt.Sprintf("10.0.0.%d", 10+number) }

// Addresses implements [Driver].
func (s *Simulation) Addresses(number int) (api, remote, gossip string, err error) {
	s.nodes.Store(int64(number))
	ip := simulatedAddress(number)
	return ip + ":" + networkAPI, ip + ":" + networkRemote, ip + ":" + networkGossip, nil
}

// Prefix implements [Driver].
func (s *Simulation) Prefix() string { return "10.0.0.0/24" }

// Listen implements [Driver].
func (s *Simulation) Listen(port int) (net.Listener, error) {
	return s.harness.Listen(net.JoinHostPort(simulatedHarness, strconv.Itoa(port)))
}

// Dial implements [Driver].
func (s *Simulation) Dial(ctx context.Context, _, addr string) (net.Conn, error) {
	return s.harness.Dial(ctx, addr)
}

// Cut implements [Links].
func (s *Simulation) Cut(_ context.Context, from, to int) (func(context.Context) error, error) {
	link := [2]int{from, to}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cuts[link]++
	s.network.Cut(simulatedAddress(from), simulatedAddress(to))
	return func(context.Context) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.cuts[link]--
		if s.cuts[link] == 0 {
			s.network.Uncut(simulatedAddress(from), simulatedAddress(to))
		}
		return nil
	}, nil
}

// Lose implements [Links]. It affects only gossip datagrams; connections still deliver their data without delay.
func (s *Simulation) Lose(_ context.Context, percent, to int) (func(context.Context) error, error) {
	s.network.DropAt(simulatedAddress(to), float64(percent)/100)
	return func(context.Context) error {
		s.network.DropAt(simulatedAddress(to), 0)
		return nil
	}, nil
}

// Unplug implements [Links].
func (s *Simulation) Unplug(_ context.Context, number int) (func(context.Context) error, error) {
	s.network.Pause(simulatedAddress(number))
	return func(context.Context) error {
		s.network.Resume(simulatedAddress(number))
		return nil
	}, nil
}

// Fill simulates a full disk on a node and returns a function that frees the space again.
func (s *Simulation) Fill(number int) func(context.Context) error {
	s.network.SetFreeSpace(simulatedAddress(number), 0)
	return func(context.Context) error {
		s.network.SetFreeSpace(simulatedAddress(number), 1<<40)
		return nil
	}
}

// Swap redirects new RPC connections for each of the two nodes to the other one, until restore is called. This
// simulates pods that swapped addresses while DNS is stale. Gossip is unaffected because it uses no host names.
func (s *Simulation) Swap(a, b *Node) (restore func()) {
	s.misdirected.Store(&map[string]string{a.Remote: b.Remote, b.Remote: a.Remote})
	return func() { s.misdirected.Store(nil) }
}

// Messages returns the number of datagrams and requests that the nodes sent to each other. A request counts once per
// write. Keepalive pings are not counted.
func (s *Simulation) Messages() int64 {
	packets, _ := s.network.Traffic()
	return packets + s.peerWrites.Load()
}

// Launch implements [Driver].
func (s *Simulation) Launch(number int, log *os.File, setup Setup) (Running, error) {
	own, err := os.OpenFile(log.Name(), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return nil, err
	}
	p := &simulated{Host: s.network.Host(simulatedAddress(number)), simulation: s, log: own, done: make(chan struct{})}
	for _, variable := range setup.Env {
		if addr, ok := strings.CutPrefix(variable, "AWS_ENDPOINT_URL=http://"); ok {
			p.s3 = addr
		}
	}
	cfg := setup.Config
	cfg.Host = p
	p.commands = cfg.Commands
	cfg.Logger = slog.New(slog.NewJSONHandler(own, &slog.HandlerOptions{Level: slog.LevelDebug}))
	// Also skip the state store probe if the node's clock is skewed. Like real S3, the probe would reject such a node,
	// although other state stores accept it.
	cfg.StoreProbed = s.lives.Add(1)%probeEvery != 1 || setup.Ahead != 0
	cfg.MinFreeDisk = spareDisk
	cfg.Slots = s.tuning.Slots
	cfg.Retention = s.tuning.Retention
	cfg.GossipProbeInterval = s.tuning.ProbeInterval
	cfg.GossipProbeTimeout = s.tuning.ProbeTimeout
	cfg.GossipSuspicion = s.tuning.Suspicion
	offsetClock(setup.Ahead) // inherited by the node's goroutines
	defer offsetClock(0)
	if p.node, err = node.New(cfg); err != nil {
		return nil, errors.Join(err, own.Close())
	}
	var ctx context.Context
	ctx, p.terminate = context.WithCancel(context.Background())
	go p.run(ctx)
	return p, nil
}

// simulated is the in-process equivalent of a node's process.
type simulated struct {
	*clustertest.Host
	simulation *Simulation
	// s3 is the host:port at which the node reaches S3.
	s3        string
	commands  map[string]subprocess.Config
	node      *node.Node
	log       *os.File
	terminate context.CancelFunc
	killed    atomic.Bool
	share     atomic.Pointer[brokenShare] // nil while the share works
	done      chan struct{}
	code      int // valid once done is closed
}

// run runs the node as "godwit serve" does, and then releases its resources as the OS would on exit.
func (p *simulated) run(ctx context.Context) {
	defer close(p.done)
	err := p.node.Run(ctx)
	switch {
	case p.killed.Load():
		p.code = -1
	case err != nil && (ctx.Err() == nil || !errors.Is(err, context.Canceled)):
		fmt.Fprintln(p.log, "godwit:", err)
		p.code = 1
	}
	_ = p.log.Close() // Kill may have closed it
	p.Host.Kill()
}

// Dial connects the node to a server.
func (p *simulated) Dial(ctx context.Context, addr string) (net.Conn, error) {
	if "http://"+addr == SimulatedS3 {
		addr = p.s3
	}
	if wrong := p.simulation.misdirected.Load(); wrong != nil {
		addr = cmp.Or((*wrong)[addr], addr)
	}
	conn, err := p.Host.Dial(ctx, addr)
	if err == nil && strings.HasSuffix(addr, ":"+networkRemote) {
		conn = countedConn{conn, &p.simulation.peerWrites}
	}
	return conn, err
}

// Run simulates a command from [Options.Sleepers]. Virtual time would stop while a real process runs.
func (p *simulated) Run(ctx context.Context, req subprocess.Request) subprocess.Result {
	d, err := time.ParseDuration(p.commands[req.Name].Argv[1] + "s")
	if err == nil {
		err = Idle(ctx, d)
	}
	if err != nil {
		return subprocess.Result{Err: errcode.Errorf(errcode.ExecFailed, "the command was killed: %v", err)}
	}
	return subprocess.Result{HasExit: true}
}

// countedConn counts its writes.
type countedConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c countedConn) Write(p []byte) (int, error) {
	const pingLength, pingType = 17, 6 // HTTP/2 PING frame
	if len(p) != pingLength || p[3] != pingType {
		c.writes.Add(1)
	}
	return c.Conn.Write(p)
}

// Kill implements [Running]. Goroutines cannot be killed, so it first closes the node's log and network, and then tells
// the node to stop.
func (p *simulated) Kill() {
	p.killed.Store(true)
	_ = p.log.Close() // the node may have exited
	p.Host.Kill()
	p.node.Kill()
	<-p.done
}

// Signal implements [Running].
func (p *simulated) Signal(sig os.Signal) error {
	if sig == syscall.SIGHUP {
		return p.node.Reload()
	}
	if sig != syscall.SIGTERM {
		return fmt.Errorf("simulate the signal %v: %w", sig, errors.ErrUnsupported)
	}
	p.terminate()
	return nil
}

// Wait implements [Running].
func (p *simulated) Wait(ctx context.Context) (int, error) {
	select {
	case <-p.done:
		return p.code, nil
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

// Ended implements [Running].
func (p *simulated) Ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Pid implements [Running].
func (p *simulated) Pid() int { return 0 }
