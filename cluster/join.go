package cluster

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/internal/retry"
)

// Timeouts and limits for joining.
const (
	// otherSeedsTimeout is how long Start keeps waiting for other seeds after joining one.
	otherSeedsTimeout = 500 * time.Millisecond
	// maxRejoins is the maximum number of addresses to rejoin per round, and rejoinsAtOnce is how many are tried
	// concurrently.
	maxRejoins    = 16
	rejoinsAtOnce = 4
	// resolveEvery is how long a seed's resolved addresses are cached. They are not cached while the node has no peers.
	resolveEvery = 30 * time.Second
)

// seed is one entry of Config.Seeds.
type seed struct {
	configured string
	addrs      []string
	resolved   time.Time
}

// resolve returns the seed's addresses in the form ip:port. It fails if the host name cannot be resolved.
func (s *seed) resolve(ctx context.Context) ([]string, error) {
	host, port, err := net.SplitHostPort(s.configured)
	if err != nil {
		return nil, err
	}
	if ip := net.ParseIP(host); ip != nil {
		return []string{net.JoinHostPort(ip.String(), port)}, nil
	}
	if len(s.addrs) > 0 && time.Since(s.resolved) < resolveEvery {
		return s.addrs, nil
	}
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return nil, err
	}
	s.addrs = nil
	s.resolved = time.Now()
	for _, ip := range ips {
		s.addrs = append(s.addrs, net.JoinHostPort(ip, port))
	}
	return s.addrs, nil
}

// joinResult is the result of an attempt to join one address. err is nil if the attempt succeeded
// or the address was unreachable.
type joinResult struct {
	joined bool
	err    error
}

// firstJoin tries all seeds once. It fails if a reachable seed is incompatible with this node and no other node
// accepted it. Reaching no seed is not an error, because the whole cluster may be starting.
func (c *Cluster) firstJoin() error {
	ctx, stop := context.WithTimeout(c.ctx, c.cfg.JoinTimeout)
	defer stop()
	results := make(chan joinResult)
	attempts := 0
	seeds := c.seeds
	if c.cfg.Contact != "" {
		seeds = append(slices.Clip(seeds), seed{configured: c.cfg.Contact})
	}
	for i := range seeds {
		s := &seeds[i]
		addrs, err := s.resolve(ctx)
		if err != nil {
			c.log.Warn("failed to resolve seed node", slog.String("seed", s.configured), slog.String("error", err.Error()))
		}
		for _, addr := range addrs {
			if addr == c.addr {
				continue
			}
			attempts++
			c.wg.Go(func() {
				v := c.tryJoin(ctx, s.configured, addr)
				select {
				case results <- v:
				case <-ctx.Done():
				}
			})
		}
	}
	var refusals []error
	for ; attempts > 0 && ctx.Err() == nil; attempts-- {
		select {
		case v := <-results:
			if v.err != nil {
				refusals = append(refusals, v.err)
			}
			if v.joined {
				time.AfterFunc(otherSeedsTimeout, stop)
			}
		case <-ctx.Done():
		}
	}
	// Fail if a seed refused this node and no other node is known. A successful join is not enough evidence of a peer,
	// because that seed may be this node itself behind a proxy.
	if len(refusals) > 0 && len(c.instances.others(c.id)) == 0 {
		return refusals[0]
	}
	for _, err := range refusals {
		c.log.Warn("ignoring seed node that is not part of the joined cluster", slog.Any("error", err))
	}
	return nil
}

// Join makes one attempt to join the node at a gossip address.
func (c *Cluster) Join(addr string) error {
	if addr == c.addr {
		return errors.New("seed advertises the same address as this node")
	}
	return c.join(addr)
}

// tryJoin joins one address and classifies the result.
func (c *Cluster) tryJoin(ctx context.Context, configured, addr string) joinResult {
	err := c.join(addr)
	if err == nil || ctx.Err() != nil {
		return joinResult{joined: err == nil}
	}
	if foreign := c.foreign(err); foreign != nil {
		return joinResult{err: foreign}
	}
	if isUndecodable(err) && !hasHungUp(err) {
		return joinResult{err: &KeyMismatchError{Seed: configured, Err: err}}
	}
	c.log.InfoContext(ctx, "seed node is unreachable", slog.String("seed", configured), slog.String("addr", addr), slog.String("error", err.Error()))
	return joinResult{}
}

// join exchanges the full state with the node at an address.
func (c *Cluster) join(addr string) error {
	_, err := c.list.Join([]string{addr})
	if err == nil {
		return nil
	}
	// memberlist formats errors over several lines.
	_, text, ok := strings.Cut(err.Error(), "failed to join ")
	if !ok {
		return err
	}
	return errors.New(strings.TrimSpace(text))
}

// foreign returns the *ForeignError that caused a failed join, or nil. It matches by text, because memberlist does not
// wrap errors.
func (c *Cluster) foreign(err error) error {
	for _, f := range c.gossip.joinErrors() {
		if strings.Contains(err.Error(), f.Error()) {
			return f
		}
	}
	return nil
}

// hasHungUp reports whether the peer closed the connection. That does not indicate a key mismatch: a node closes
// connections when it stops, and so does a sidecar proxy while its node is down. A node with a different key sends an
// error first.
func hasHungUp(err error) bool {
	return slices.ContainsFunc([]string{"EOF", "connection reset by peer", "broken pipe"}, func(end string) bool {
		return strings.HasSuffix(err.Error(), end)
	})
}

// isUndecodable reports whether one side could not decode the other's message, because the gossip
// keys differ or only one side has a key.
func isUndecodable(err error) bool {
	return slices.ContainsFunc([]string{
		"no installed keys could decrypt", "encryption is not configured", "encryption is configured but",
		"remote error:", "received invalid msgType", "msgpack decode error",
	}, func(sign string) bool { return strings.Contains(err.Error(), sign) })
}

// nameTaken returns an error if another instance with this node's name responds to a ping. The ping rules out an
// instance that exited but that gossip has not yet declared dead.
func (c *Cluster) nameTaken() error {
	for _, other := range c.instances.others(c.id) {
		if other.name == c.cfg.Name && !other.joining && other.addr() != c.addr && c.sameInstance(other) {
			return &NameTakenError{Name: other.name, Addr: other.addr()}
		}
	}
	return nil
}

// pings is how many times an instance is pinged, because a packet may be lost.
const pings = 2

// sameInstance reports whether the process at an instance's gossip address is still that instance. It waits at most
// ProbeTimeout for each ping.
func (c *Cluster) sameInstance(l instance) bool {
	for range pings {
		if c.ping(l) {
			return true
		}
	}
	return false
}

// ping reports whether an instance responds within ProbeTimeout.
func (c *Cluster) ping(l instance) bool {
	_, err := c.list.Ping(l.id, &net.UDPAddr{IP: l.ip, Port: int(l.port)})
	return err == nil
}

// rejoin periodically joins the seeds and remembered peers that are not alive, because memberlist
// does not heal a partition automatically.
func (c *Cluster) rejoin() {
	for {
		jittered := float64(c.cfg.RejoinInterval) * (0.5 + c.cfg.Random())
		_ = retry.Sleep(c.ctx, time.Duration(jittered))
		for c.ctx.Err() == nil && !c.joinAbsent() {
			// All peers are present. Wait until a node dies, or until it is time to check whether a seed's address has
			// changed.
			select {
			case <-c.ctx.Done():
			case <-c.instances.ended:
			case <-time.After(resolveEvery):
			}
		}
		if c.ctx.Err() != nil {
			return
		}
	}
}

// joinAbsent tries to join the missing peers, or a random subset if there are many. It reports whether any peers are,
// or may be, missing.
func (c *Cluster) joinAbsent() (any bool) {
	absent := c.instances.absent(c.seedAddrs())
	if len(absent) == 0 {
		return c.isAlone()
	}
	rand.Shuffle(len(absent), func(i, j int) { absent[i], absent[j] = absent[j], absent[i] })
	absent = absent[:min(len(absent), maxRejoins)]
	var round errgroup.Group
	round.SetLimit(rejoinsAtOnce)
	for _, addr := range absent {
		round.Go(func() error {
			// An earlier join in this round may already have discovered the node at addr.
			if c.ctx.Err() != nil || c.instances.isAlive(addr) {
				return nil
			}
			if err := c.join(addr); err != nil {
				c.log.Debug("failed to join node", slog.String("addr", addr), slog.String("error", err.Error()))
			}
			return nil
		})
	}
	_ = round.Wait()
	return true
}

// isAlone reports whether the node has seeds but no live peers. The seeds are then resolved again in each round,
// because pods that start together take a few seconds to appear in DNS.
func (c *Cluster) isAlone() bool { return len(c.seeds) > 0 && len(c.instances.others(c.id)) == 0 }

func (c *Cluster) seedAddrs() []string {
	ctx, stop := context.WithTimeout(c.ctx, c.cfg.JoinTimeout)
	defer stop()
	var all []string
	for i := range c.seeds {
		if c.isAlone() {
			c.seeds[i].addrs = nil
		}
		addrs, err := c.seeds[i].resolve(ctx)
		if err != nil {
			c.log.Debug("failed to resolve seed node", slog.String("seed", c.seeds[i].configured), slog.String("error", err.Error()))
		}
		all = append(all, addrs...)
	}
	return all
}

// checkSeed validates an entry of Config.Seeds.
func checkSeed(addr string) error {
	_, port, err := net.SplitHostPort(addr)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	return err
}
