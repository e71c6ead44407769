package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// slowRate is the bandwidth of the slow link in each direction. slowQueue is the longest that its router queues a
// packet.
const (
	slowRate  = "2mbit"
	slowQueue = "100ms"
)

// slowBucket starts versitygw with an empty bucket behind a slow network link.
//
// A relay cannot simulate the link: it acknowledges all packets and never drops any, so the client would not see
// congestion. The server and a router therefore run in network namespaces, which requires root.
func slowBucket(ctx context.Context, s *stage, folder string) (*site, error) {
	if err := s.programs.require("ip", "tc", "sysctl"); err != nil {
		return nil, err
	}
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("%w: a slow link needs root", errSkipped)
	}
	name := fmt.Sprint("gwb", os.Getpid())
	router := name + "router"
	server := name + "server"
	for _, namespace := range []string{router, server} {
		if err := s.configureNetwork(ctx, "ip netns add "+namespace); err != nil {
			return nil, fmt.Errorf("%w: %w", errSkipped, err)
		}
		s.closers = append(s.closers, func() {
			if err := s.configureNetwork(context.WithoutCancel(ctx), "ip netns delete "+namespace); err != nil {
				s.note("left behind: %v", err)
			}
		})
	}
	subnet := fmt.Sprint("198.18.", os.Getpid()%256) // reserved for benchmarks (RFC 2544)
	shaper := " root tbf rate " + slowRate + " burst 4kb latency " + slowQueue
	err := s.configureNetwork(ctx,
		"ip link add "+name+" type veth peer name near netns "+router,
		"ip -n "+router+" link add far type veth peer name uplink netns "+server,
		"ip addr add "+subnet+".1/30 dev "+name,
		"ip -n "+router+" addr add "+subnet+".2/30 dev near",
		"ip -n "+router+" addr add "+subnet+".5/30 dev far",
		"ip -n "+server+" addr add "+subnet+".6/30 dev uplink",
		"ip link set "+name+" up gso_max_segs 1", // keep packets MTU-sized
		"ip -n "+router+" link set near up",
		"ip -n "+router+" link set far up",
		"ip -n "+server+" link set uplink up gso_max_segs 1",
		"ip route add "+subnet+".6 via "+subnet+".2",
		"ip -n "+server+" route add default via "+subnet+".5",
		"ip netns exec "+router+" "+s.programs["sysctl"]+" -w net.ipv4.ip_forward=1",
		"tc -n "+router+" qdisc add dev near"+shaper,
		"tc -n "+router+" qdisc add dev far"+shaper,
	)
	if err != nil {
		return nil, err
	}
	bucket, err := startVersityAt(ctx, s, folder, subnet+".6:9000", []string{s.programs["ip"], "netns", "exec", server})
	if err != nil {
		return nil, err
	}
	bucket.env = append(bucket.env, "NO_PROXY="+subnet+".6", "no_proxy="+subnet+".6")
	return bucket, nil
}

// configureNetwork runs the given ip and tc command lines.
func (s *stage) configureNetwork(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		argv := strings.Fields(line)
		if output, err := exec.CommandContext(ctx, s.programs[argv[0]], argv[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", line, err, output)
		}
	}
	return nil
}
