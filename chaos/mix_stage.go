package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	"godwit/chaos/servers"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// memoryHost is the host name of the in-memory S3 server, which only the harness and its proxy can reach.
const memoryHost = "s3.invalid"

// prepare starts the servers, the nodes and everything else that the run needs.
func (m *mix) prepare(ctx context.Context) error {
	if err := os.MkdirAll(nodes.Files(m.opts.Folder), 0o700); err != nil {
		return fmt.Errorf("prepare a mix: %w", err)
	}
	if err := m.drive(ctx); err != nil {
		return err
	}
	// The origin writes whole blocks, so a second of draining may yield up to one block more than its rate.
	drained := min(mixDrain, m.opts.Rate+servers.WriteSize(m.opts.Rate))
	var err error
	m.rec, err = history.Create(filepath.Join(m.opts.Folder, "history.jsonl"), history.Run{
		Scenario:   m.opts.Scenario.Name,
		Seed:       m.opts.Seed,
		Nodes:      m.opts.Nodes,
		Store:      m.opts.Store,
		Waste:      mixWaste,
		Drained:    mixConnections * drained,
		Memory:     mixMemory,
		Serialized: oneByOne,
		Simulated:  m.simulation != nil,

		OriginConnections: m.opts.OriginConnections,
		OriginRate:        m.opts.OriginRate,
	})
	if err != nil {
		return err
	}
	store, err := m.openStore()
	if err != nil {
		return err
	}
	if err := m.openSides(); err != nil {
		return err
	}
	proxies, err := m.openForwards()
	if err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, nodes.StartTimeout)
	defer cancel()
	m.c, err = nodes.New(starting, nodes.Options{
		Binary:   cmp.Or(m.opts.OldBinary, m.opts.Binary),
		Folder:   m.opts.Folder,
		Nodes:    m.opts.Nodes,
		Store:    store,
		Proxies:  proxies,
		NoProxy:  m.direct,
		TLS:      m.opts.Secured,
		Token:    rootToken,
		Hosts:    m.hostLimits(),
		Sleepers: m.sleepers(),
		Seed:     m.opts.Seed,
		Driver:   m.opts.Driver,
		Recorder: m.rec,
		Logf:     m.opts.Logf,
	})
	if m.c != nil {
		m.closers = append(m.closers, m.c.Close)
	}
	if err == nil {
		_, err = m.c.Nodes()[0].CreateGroup(starting, &pb.Group{Name: oneByOne, Behavior: pb.Group_SERIALIZED})
	}
	hasInbox := m.opts.hasTeams() || m.opts.Scenario.Load == mixMoves
	if err == nil && hasInbox {
		err = m.load.openTeams(starting)
	}
	if err == nil && m.opts.hasTeams() {
		err = m.load.openSyncs(starting)
	}
	if err == nil && hasInbox {
		err = m.load.openInbox(starting)
	}
	return err
}

// hostLimits returns the per-host limits to configure on the nodes.
func (m *mix) hostLimits() map[string]config.HostLimits {
	if m.opts.OriginRate == 0 {
		return nil
	}
	limits := config.HostLimits{Connections: m.opts.OriginConnections, RequestRate: float64(m.opts.OriginRate)}
	return map[string]config.HostLimits{m.origin.Addr(): limits}
}

// sleepers returns the commands that nodes must offer to simulate slow tasks, mapped to how long each sleeps. Only the
// maintenance scenario needs any.
func (m *mix) sleepers() map[string]time.Duration {
	if !m.opts.Scenario.maintains() {
		return nil
	}
	return map[string]time.Duration{slowCommand: fragileTime}
}

// drive selects the driver that runs the nodes.
func (m *mix) drive(ctx context.Context) error {
	if m.opts.Driver == nil && m.opts.Scenario.Load == mixMoves {
		m.opts.Driver = nodes.Loopback{} // OpenSSH listens on loopback
	}
	if m.opts.Driver == nil {
		// Reserve an extra address for the node that some faults add to the cluster temporarily.
		network, err := nodes.NewNetwork(ctx, m.opts.Nodes+1)
		switch {
		case errors.Is(err, nodes.ErrNoNetwork):
			m.opts.Logf("nodes run on loopback, nothing cuts them off: %v", err)
			m.opts.Driver = nodes.Loopback{}
		case err != nil:
			return err
		default:
			m.closers = append(m.closers, network.Close)
			m.opts.Driver = network
		}
	}
	m.links, _ = m.opts.Driver.(nodes.Links)
	if machines, ok := m.opts.Driver.(nodes.Machines); ok && machines.CanBreak() == nil {
		m.machines = machines
	}
	m.simulation, _ = m.opts.Driver.(*nodes.Simulation)
	transport := &http.Transport{DialContext: m.opts.Driver.Dial, DisableCompression: true, MaxIdleConnsPerHost: 256}
	m.closers = append(m.closers, transport.CloseIdleConnections)
	m.http = &http.Client{Transport: transport}
	return nil
}

// openStore starts the store for state and results, and the proxy in front of it.
func (m *mix) openStore() (func(number int) (string, []string), error) {
	state := "dir://" + filepath.Join(m.opts.Folder, "state")
	if err := os.MkdirAll(strings.TrimPrefix(state, "dir://"), 0o700); err != nil {
		return nil, fmt.Errorf("make a store: %w", err)
	}
	if m.opts.Store == "dir" {
		return func(int) (string, []string) { return state, nil }, nil
	}
	if m.opts.Store == storePostgres {
		if err := m.openDatabase(); err != nil {
			return nil, err
		}
	}
	var err error
	if m.s3, err = m.openServer(); err != nil {
		return nil, err
	}
	options := proxy.Options{Server: m.s3, Transport: m.http.Transport, Seed: m.opts.Seed, Clock: m.rec.Now, Record: m.rec.Add}
	if m.keepsState() {
		options.State = "state/cluster"
	}
	if !m.opts.NearStore {
		options.Latency = m.opts.Latency
	}
	if m.proxy, err = proxy.New(options); err != nil {
		return nil, err
	}
	m.closers = append(m.closers, func() { _ = m.proxy.Close() })
	ways := map[int]string{}
	for number := 1; number <= m.opts.Nodes+1; number++ {
		if ways[number], err = m.proxy.Listen(fmt.Sprintf("n%d", number), m.opts.Driver.Listen); err != nil {
			return nil, err
		}
	}
	if m.opts.Secured {
		for _, endpoint := range append(slices.Collect(maps.Values(ways)), nodes.SimulatedS3) {
			m.direct = append(m.direct, strings.TrimPrefix(endpoint, "http://"))
		}
	}
	return func(number int) (string, []string) {
		env := []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey, "AWS_ENDPOINT_URL=" + ways[number]}
		switch {
		case m.database != nil:
			return m.database.url(number, state), env
		case !m.keepsState():
			return state, env
		case m.simulation != nil:
			return "s3://state/cluster?endpoint=" + nodes.SimulatedS3, env
		}
		return "s3://state/cluster?endpoint=" + ways[number], env
	}, nil
}

// keepsState reports whether the nodes store their state, and not just their results, in S3.
func (m *mix) keepsState() bool { return m.opts.Store == "s3" || m.opts.Store == "memory" }

// openServer starts an S3 server. It uses versitygw if that is installed and the server stores the
// state, and the built-in server otherwise.
func (m *mix) openServer() (endpoint string, err error) {
	if m.opts.Store == "s3" {
		folder := filepath.Join(m.opts.Folder, "s3")
		for _, bucket := range []string{"state", "results"} {
			if err := os.MkdirAll(filepath.Join(folder, bucket), 0o755); err != nil {
				return "", fmt.Errorf("make buckets: %w", err)
			}
		}
		v, err := s3test.OpenVersity(folder)
		if err == nil {
			m.closers = append(m.closers, v.Close)
			m.results = folderResults{filepath.Join(folder, "results")}
			return v.Endpoint, nil
		}
		if !errors.Is(err, s3test.ErrNoVersity) {
			return "", err
		}
		m.opts.Logf("the state is kept in memory: %v", err)
	}
	server := s3test.NewServer(nil)
	if m.opts.Scenario.rollsBack() {
		m.replica = &mixReplica{store: server}
	}
	m.http.Transport = servers.InProcess{Host: memoryHost, Handler: server, Others: m.http.Transport}
	m.results = bucketResults{"http://" + memoryHost, m.http}
	return "http://" + memoryHost, nil
}

// openSides starts the origin, the upload server and the webhook receiver, and creates the load
// generator.
func (m *mix) openSides() (err error) {
	var ports [3]net.Listener
	for i := range ports {
		if ports[i], err = m.opts.Driver.Listen(0); err != nil {
			return fmt.Errorf("start a server: %w", err)
		}
		m.closers = append(m.closers, func() { ports[i].Close() })
	}
	m.origin = servers.StartOrigin(ports[0], m.opts.Rate, m.rec)
	m.closers = append(m.closers, func() { _ = m.origin.Server.Close() })
	m.hooks = servers.StartReceiver(ports[1], m.rec)
	m.closers = append(m.closers, func() { _ = m.hooks.Server.Close() })
	m.far, err = startMixFar(ports[2], m.http, nodes.Files(m.opts.Folder), m.opts.Seed, 2*m.opts.Rate, m.opts.Size/2)
	if err != nil {
		return err
	}
	m.closers = append(m.closers, m.far.Close)
	m.sides = map[string]http.Handler{}
	for i, server := range []http.Handler{m.origin, m.hooks, m.far} {
		m.sides[ports[i].Addr().String()] = server
	}
	m.load = newMixLoad(m)
	return nil
}

// openForwards starts an HTTP proxy for each node if Secured is set, and returns their URLs by node number.
func (m *mix) openForwards() (map[int]string, error) {
	if !m.opts.Secured {
		return nil, nil
	}
	m.forwards = map[int]*servers.ForwardProxy{}
	urls := map[int]string{}
	for number := 1; number <= m.opts.Nodes+1; number++ {
		forward := &servers.ForwardProxy{Listen: m.opts.Driver.Listen, Servers: m.sides}
		if err := forward.Start(); err != nil {
			return nil, fmt.Errorf("start a proxy: %w", err)
		}
		m.closers = append(m.closers, forward.Stop)
		m.forwards[number] = forward
		urls[number] = "http://" + forward.Addr()
	}
	return urls, nil
}
