package groups_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/root"
	"godwit/node"
	"godwit/node/config"
	"godwit/node/nodetest"
)

const (
	originURL = "http://" + nodetest.ServersIP + ":8080/"
	retention = 2 * time.Minute
	// settleTime is enough for all effects of a command, and recoveryTime for those of a crash or a short deadline.
	settleTime   = time.Second
	recoveryTime = 30 * time.Second
)

// world has the nodes, the origin, the webhook receiver and the model of one scenario.
type world struct {
	*nodetest.Simulation[*node.Node]
	model
	options []string
	client  *http.Client
	running []string // IP addresses of the live nodes
	dataDir string
	night   int
	log     []string

	mu       sync.Mutex
	origin   map[string]originFile
	receiver int     // HTTP status for events
	events   []event // not checked yet
}

// originFile is a file on the origin. Its state is "ok", "404" or "slow", for uploads too.
type originFile struct{ state, content string }

// event is a request to the webhook.
type event struct {
	ID, Type, Subject string
	Time              time.Time
	Data              struct {
		Members      struct{ Total, Completed, Failed, Canceled, Unfinished int }
		Transfers    []struct{ ID, Status string }
		Unsuccessful []string
	}
	accepted bool
	received time.Time
	files    map[string]string // the destination at that time
}

// play runs a scenario, and then checks that the user can recover from it.
func play(t *testing.T, scenario string) {
	options, steps, _ := strings.Cut(scenario, ": ")
	began := time.Now()
	nodetest.Simulate(t, node.New, func(s *nodetest.Simulation[*node.Node]) {
		time.Sleep(time.Until(began.Add(24 * time.Hour))) // files get the real time, which must be in the past
		w := &world{
			Simulation: s,
			model:      model{transfers: map[string]*transfer{}, lastID: map[string]string{}},
			options:    strings.Fields(options),
			client:     s.Servers.Client(),
			dataDir:    s.TempDir(),
			origin:     map[string]originFile{},
			receiver:   http.StatusOK,
		}
		defer func() {
			if s.Failed() {
				s.Logf("scenario %q\n%s", scenario, strings.Join(w.log, "\n"))
			}
		}()
		s.Check(os.Mkdir(w.path("dest"), 0o700))
		s.Must(s.Servers.Serve(":8080", w))
		w.startNodes()
		w.run("night; " + steps)
		w.finish()
	})
}

func (w *world) has(option string) bool { return slices.Contains(w.options, option) }

func (w *world) path(names ...string) string {
	return filepath.Join(w.Shared.Root, filepath.Join(names...))
}

// startNodes starts the nodes that are not running.
func (w *world) startNodes() {
	ips := []string{nodetest.IP1}
	if w.has("cluster") {
		ips = append(ips, nodetest.IP2, nodetest.IP3)
	}
	for _, ip := range ips {
		if slices.Contains(w.running, ip) {
			continue
		}
		w.Start(ip, func(c *config.Config) {
			c.DataDir = filepath.Join(w.dataDir, ip)
			c.StateStore = "dir://" + w.dataDir
			c.Retention = retention
			c.Join = w.addresses(":7482")
		})
		w.running = append(w.running, ip)
	}
	if w.has("cluster") {
		time.Sleep(recoveryTime)
	}
}

func (w *world) addresses(port string) (all []string) {
	for _, ip := range w.running {
		all = append(all, ip+port)
	}
	return all
}

// result is the outcome of a command.
type result struct {
	exit           int
	stdout, stderr string
}

// godwit runs a command. It bypasses root.Run, because signal handlers do not work in a bubble.
func (w *world) godwit(args ...string) result {
	var stdout, stderr strings.Builder
	app := &cli.App{
		Stdin:      strings.NewReader(""),
		Stdout:     &stdout,
		Stderr:     &stderr,
		Lookup:     func(string) (string, bool) { return "", false },
		Args:       slices.Concat(args, []string{"--server", strings.Join(w.addresses(":7480"), ",")}),
		HTTPClient: w.client,
	}
	cmd := root.New(app)
	cmd.SetArgs(app.Args)
	ctx, cancel := cli.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	exit := app.ReportError(cmd.ExecuteContext(ctx))
	if exit != 0 || (args[0] != "status" && args[1] != "ls") {
		w.logf("  godwit %s: exit %d %s", strings.Join(args, " "), exit, strings.TrimSpace(stderr.String()))
	}
	return result{exit, stdout.String(), stderr.String()}
}

// decode runs a command, and decodes its output if it succeeds.
func (w *world) decode(out proto.Message, args ...string) result {
	res := w.godwit(append(args, "-o", "json")...)
	if res.exit == 0 {
		w.Check(protojson.Unmarshal([]byte(res.stdout), out))
	}
	return res
}

func (w *world) logf(format string, args ...any) {
	w.log = append(w.log, strings.ReplaceAll(fmt.Sprintf(format, args...), w.Shared.Root, ""))
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) originFile(name string) (f originFile) {
	w.locked(func() { f = w.origin[name] })
	return f
}

// files returns the content of the files at the destination, by name.
func (w *world) files() map[string]string {
	files := map[string]string{}
	entries, _ := os.ReadDir(w.path("dest"))
	for _, e := range entries {
		content, _ := os.ReadFile(w.path("dest", e.Name()))
		files[e.Name()] = string(content)
	}
	return files
}

// ServeHTTP implements the origin and the webhook receiver.
func (w *world) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	name := path.Base(r.URL.Path)
	body, err := io.ReadAll(r.Body)
	for w.originFile(name).state == "slow" && r.Context().Err() == nil {
		time.Sleep(settleTime / 4)
	}
	switch file := w.originFile(name); {
	case err != nil, r.Context().Err() != nil, r.Method == http.MethodOptions:
	case name == "hook":
		e := event{received: time.Now(), files: w.files()}
		if err := json.Unmarshal(body, &e); err != nil {
			w.Errorf("invalid event %s: %v", body, err)
		}
		w.locked(func() {
			e.accepted = w.receiver == http.StatusOK
			w.events = append(w.events, e)
			rw.WriteHeader(w.receiver)
		})
	case w.has("put") && r.Method != http.MethodPut:
		http.ServeFile(rw, r, w.path("dest", name))
	case file.state != "ok":
		http.NotFound(rw, r)
	case r.Method == http.MethodPut:
		os.WriteFile(w.path("dest", name), body, 0o600)
		rw.WriteHeader(http.StatusCreated)
	default:
		rw.Header().Set("ETag", `"`+file.content+`"`)
		http.ServeContent(rw, r, name, time.Time{}, strings.NewReader(file.content))
	}
}
