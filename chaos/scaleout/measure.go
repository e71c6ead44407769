package scaleout

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/transfer/hostlimit"
)

const (
	// storeLatency is the simulated latency of a state store request.
	storeLatency = 10 * time.Millisecond
	// settleTime is how long new nodes get to distribute their shards.
	settleTime   = 10 * time.Second
	pollInterval = 100 * time.Millisecond
	syncName     = "files"
	// connectionsPerNode is the per-server connection limit for each node. It equals one node's share of the default
	// limit in an eight-node cluster.
	connectionsPerNode = 4
)

// Result holds the measurements for a Case.
type Result struct {
	// Ideal is the time needed at full link utilization, and Took is the time that the cluster took.
	Ideal, Took time.Duration
	// Sent holds the number of content bytes sent to each node.
	Sent []int64
	// Fetched is the ratio of bytes downloaded to the total size of the files. A value above 1 means that some data was
	// downloaded more than once.
	Fetched float64
	// StoreRequests is the total number of state store requests made by all nodes.
	StoreRequests int64
}

// Efficiency returns the fraction of the total link capacity that was used.
func (r Result) Efficiency() float64 { return r.Ideal.Seconds() / r.Took.Seconds() }

// Stage holds the cluster and the servers needed to run one Case.
type Stage struct {
	Case
	cluster *nodes.Cluster
	servers []*http.Server
	links   []*link
	// origin is the host:port in the URLs of the files.
	origin        string
	storeRequests atomic.Int64
}

// linkedDriver routes each node's traffic through its own rate-limited link.
type linkedDriver struct {
	nodes.Driver
	proxies []string
}

// Launch implements [nodes.Driver].
func (d linkedDriver) Launch(number int, log *os.File, setup nodes.Setup) (nodes.Running, error) {
	setup.Config.Proxy = "http://" + d.proxies[number-1]
	if needed := connectionsPerNode * len(d.proxies); needed > hostlimit.ServerConnections {
		setup.Config.HostConnections = needed
	}
	return d.Driver.Launch(number, log, setup)
}

// Start starts the cluster for a case in an empty folder. A simulation needs no binary, but requires the s3test
// credentials in its environment. The caller must close the stage.
func Start(ctx context.Context, c Case, driver nodes.Driver, binary, folder string) (*Stage, error) {
	s := &Stage{Case: c}
	if err := s.start(ctx, driver, binary, folder); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Stage) start(ctx context.Context, driver nodes.Driver, binary, folder string) error {
	var proxies []string
	for _, rate := range s.Rates {
		l := newLink(s.Work, rate)
		addr, err := s.serve(driver, l)
		if err != nil {
			return err
		}
		s.links = append(s.links, l)
		proxies = append(proxies, addr)
	}
	s.origin = proxies[0]
	store, err := s.serve(driver, s.stateStore())
	if err != nil {
		return err
	}
	keys := []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey}
	s.cluster, err = nodes.New(ctx, nodes.Options{
		Binary: binary,
		Folder: folder,
		Nodes:  len(s.Rates),
		Driver: linkedDriver{driver, proxies},
		Store:  func(int) (string, []string) { return "s3://state/cluster?endpoint=http://" + store, keys },
	})
	if err != nil {
		return err
	}
	return nodes.Idle(ctx, settleTime)
}

func (s *Stage) stateStore() http.HandlerFunc {
	store := s3test.NewServer(nil)
	return func(w http.ResponseWriter, r *http.Request) {
		s.storeRequests.Add(1)
		time.Sleep(storeLatency)
		store.ServeHTTP(w, r)
	}
}

// serve starts a server, and returns its host:port.
func (s *Stage) serve(driver nodes.Driver, handler http.Handler) (string, error) {
	l, err := driver.Listen(0)
	if err != nil {
		return "", err
	}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	s.servers = append(s.servers, server)
	go func() { _ = server.Serve(l) }() // returns after Close
	return l.Addr().String(), nil
}

// Close stops the nodes and the servers.
func (s *Stage) Close() {
	if s.cluster != nil {
		s.cluster.Close()
	}
	for _, server := range s.servers {
		_ = server.Close() // best effort
	}
}

// Measure runs the workload and compares every file with its source. It may be called only once.
func (s *Stage) Measure(ctx context.Context) (Result, error) {
	run := s.download
	if s.Work.Sync {
		run = s.sync
	}
	s.storeRequests.Store(0)
	began := time.Now()
	if err := run(ctx, s.cluster.Nodes()[0].Client); err != nil {
		return Result{}, fmt.Errorf("%s: %w", s.Name, err)
	}
	r := Result{Took: time.Since(began), StoreRequests: s.storeRequests.Load()}
	size := float64(s.Work.bytes())
	var capacity float64
	for i, l := range s.links {
		r.Sent = append(r.Sent, l.sent.Load())
		r.Fetched += float64(r.Sent[i]) / size
		capacity += float64(s.Rates[i])
	}
	r.Ideal = time.Duration(size / capacity * float64(time.Second))
	for index := range s.Work.Sizes {
		if err := s.verify(index); err != nil {
			return r, fmt.Errorf("%s: file %d: %w", s.Name, index, err)
		}
	}
	return r, nil
}

// transfer returns a transfer that copies the named file, or the whole folder if name is "".
func (s *Stage) transfer(scheme, name string) *pb.Transfer {
	return &pb.Transfer{
		Id:          name,
		Source:      &pb.Endpoint{Url: scheme + "://" + s.origin + "/files/" + name},
		Destination: &pb.Endpoint{Url: "file://" + s.cluster.Files() + "/" + name},
	}
}

// download downloads all files and waits for them to finish. The transfers have explicit IDs, as they do for a URL
// list, so they are assigned to nodes by hash.
func (s *Stage) download(ctx context.Context, c *client.Client) error {
	var creations errgroup.Group
	creations.SetLimit(4 * len(s.Rates))
	for index := range s.Work.Sizes {
		creations.Go(func() error {
			_, err := c.Create(ctx, s.transfer("http", fileName(index)), true)
			return err
		})
	}
	if err := creations.Wait(); err != nil {
		return err
	}
	for index := 0; index < len(s.Work.Sizes); {
		if _, err := os.Stat(s.result(index)); err == nil {
			index++
		} else if err := nodes.Idle(ctx, pollInterval); err != nil {
			return fmt.Errorf("wait for file %d: %w", index, err)
		}
	}
	return nil
}

func (s *Stage) sync(ctx context.Context, c *client.Client) error {
	settings := &pb.Sync{Name: syncName, Template: s.transfer("webdav", "")}
	if _, err := c.CreateSync(ctx, &pb.CreateSyncRequest{Sync: settings, Run: true}); err != nil {
		return err
	}
	var last *pb.Sync
	for state, err := range c.WatchSync(ctx, syncName, 1) {
		if err != nil {
			return err
		}
		last = state
	}
	if last.GetStatus() != pb.Sync_COMPLETED {
		return fmt.Errorf("the sync has not completed: %v", last)
	}
	return nil
}

func (s *Stage) result(index int) string { return filepath.Join(s.cluster.Files(), fileName(index)) }

func (s *Stage) verify(index int) error {
	f, err := os.Open(s.result(index))
	if err != nil {
		return err
	}
	defer f.Close()
	return s.Work.content(index).Verify(f)
}
