//go:build integration || race

package systemtest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
)

// TestSecretsStaySecret plants a distinct secret in every input that can hold one, and runs the
// commands of testdata/secrets.txtar in every output format, with and without a service. No secret
// may be in output, logs, traces, events, the API, metrics, the state or its export.
func TestSecretsStaySecret(t *testing.T) {
	speedtest.Full(t)
	archive, err := txtar.ParseFile("testdata/secrets.txtar")
	if err != nil {
		t.Fatal(err)
	}
	world := newSecretWorld(t)
	var all sync.WaitGroup
	for _, tc := range []struct{ format, mode string }{
		{cli.Table, "service"}, {cli.JSON, "service"}, {cli.YAML, "service"}, {cli.Table, "alone"}, {cli.JSON, "alone"},
	} {
		all.Go(func() {
			t.Run(tc.format+"-"+tc.mode, func(t *testing.T) { newSecretRun(t, world, tc.format).play(archive, tc.mode == "service") })
		})
	}
	all.Wait()
	world.search(t, "traces", world.traces.String())
	world.search(t, "events", world.events.String())
	if _, served := world.commands.Load("godwit serve"); t.Failed() || !served { // -run may select a single run
		return
	}
	if !strings.Contains(world.traces.String(), "godwit") || !strings.Contains(world.events.String(), "specversion") {
		t.Error("there were no traces or no events to search")
	}
	for _, path := range commandPaths(newRoot(&cli.App{})) {
		if _, ran := world.commands.Load(path); !ran {
			t.Errorf("testdata/secrets.txtar has no line for %q", path)
		}
	}
}

// commandPaths returns the commands without subcommands.
func commandPaths(cmd *cobra.Command) (paths []string) {
	if !cmd.HasSubCommands() {
		return []string{cmd.CommandPath()}
	}
	for _, sub := range cmd.Commands() {
		paths = append(paths, commandPaths(sub)...)
	}
	return paths
}

// secretMarker is the beginning of every planted secret.
const secretMarker = "Zq7Kx9Wv2Jm4"

// plant returns the secret for an input. The secret contains the input's name, so that a failure
// shows the name.
func plant(name string) string { return secretMarker + name + "8Rt" }

// formsOf returns a secret as it is, in hexadecimal, and in Base64 at each of the three offsets
// that it can have in a longer text.
func formsOf(secret string) []string {
	forms := []string{secret, hex.EncodeToString([]byte(secret))}
	for offset := range 3 {
		inner := secret[offset:]
		inner = inner[:len(inner)/3*3]
		forms = append(forms, base64.StdEncoding.EncodeToString([]byte(inner)), base64.URLEncoding.EncodeToString([]byte(inner)))
	}
	return slices.DeleteFunc(forms, func(form string) bool { return len(form) < 6 })
}

var percentEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)

// findSecret returns the approximate position of any of the forms in text, plain or
// percent-encoded, or -1.
func findSecret(text string, forms []string) int {
	contains := func(text string) int {
		for _, form := range forms {
			if i := strings.Index(text, form); i >= 0 {
				return i
			}
		}
		return -1
	}
	if i := contains(text); i >= 0 || !strings.Contains(text, "%") {
		return i
	}
	return contains(percentEscape.ReplaceAllStringFunc(text, func(escape string) string {
		plain, _ := url.PathUnescape(escape)
		return plain
	}))
}

// secretRun is one pass through the commands, with folders of its own.
type secretRun struct {
	*testing.T
	world  *secretWorld
	ctx    context.Context
	format string
	// in is the folder of the files with secrets, out is the folder for results, and data holds the
	// state.
	in, out, data string
	// server is the URL of the service, "" without one.
	server string
	root   *cobra.Command
}

func newSecretRun(t *testing.T, world *secretWorld, format string) *secretRun {
	ctx, cancel := context.WithTimeout(t.Context(), 5*scriptTimeout) // for hundreds of commands
	t.Cleanup(cancel)
	return &secretRun{T: t, world: world, ctx: ctx, format: format, in: t.TempDir(), out: t.TempDir(), data: t.TempDir(), root: newRoot(&cli.App{})}
}

// expand replaces variables and secrets.
func (r *secretRun) expand(text string) string {
	return os.Expand(text, func(name string) string {
		own := map[string]string{"IN": r.in, "OUT": r.out, "RUN": filepath.Base(r.Name())}
		if name == strings.ToLower(name) {
			return plant(name)
		}
		return own[name] + r.world.variables[name]
	})
}

func (r *secretRun) play(archive *txtar.Archive, withService bool) {
	for _, f := range slices.Concat(archive.Files, r.world.keys) {
		if err := os.WriteFile(filepath.Join(r.in, f.Name), []byte(r.expand(string(f.Data))), 0o600); err != nil {
			r.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(r.out, "existing"), []byte("content"), 0o600); err != nil {
		r.Fatal(err)
	}
	stop := func() {}
	if withService {
		stop = sync.OnceFunc(r.serve())
		defer stop()
	}
	r.lines(string(archive.Comment))
	if withService {
		r.searchAPI()
	}
	stop()
	r.searchFiles(r.data, "resolved")
	r.server = ""
	r.lines(string(archive.Files[0].Data))
	r.searchFiles(r.out, "resolved")
}

// serve starts the service. The returned function stops it and searches its log.
func (r *secretRun) serve() (stop func()) {
	ctx, cancel := context.WithCancel(r.ctx)
	stdout, announce := io.Pipe()
	var log lockedBuffer
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		run(ctx, []string{"serve", "--config", filepath.Join(r.in, "godwit.yaml"), "--data-dir", r.data, "--log-level", "debug"}, nil, announce, &log)
		_ = announce.Close()
	}()
	line, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		r.Fatalf("the service did not start: %s", log.String())
	}
	r.server = strings.TrimSpace(line)
	return func() {
		cancel()
		<-ended
		r.world.search(r.T, "the log", log.String())
	}
}

// scriptWord matches an argument: text in single quotes, or without spaces.
var scriptWord = regexp.MustCompile(`'[^']*'|\S+`)

// lines runs the commands of a script.
func (r *secretRun) lines(script string) {
	for line := range strings.Lines(script) {
		line = strings.TrimSpace(line)
		command, needsService := strings.CutPrefix(line, "service ")
		command, needsNone := strings.CutPrefix(command, "alone ")
		if line == "" || line[0] == '#' || (needsService && r.server == "") || (needsNone && r.server != "") {
			continue
		}
		command, fails := strings.CutPrefix(command, "! ")
		args := scriptWord.FindAllString(command, -1)
		for i, arg := range args {
			args[i] = r.expand(strings.Trim(arg, "'"))
		}
		switch args[0] {
		case "sent":
			for _, name := range args[1:] {
				r.await("the secret "+name, func() bool { return findSecret(r.world.requests.String(), formsOf(plant(name))) >= 0 })
			}
		case "until":
			r.await(line, func() bool {
				_, output := r.command(line, args[2:])
				return strings.Contains(strings.ToLower(output), args[1])
			})
		default:
			if code, output := r.command(line, args); (code != 0) != fails {
				r.Errorf("%s: exit %d\n%s", line, code, output)
			}
		}
	}
}

// command runs a command and searches its output.
func (r *secretRun) command(line string, args []string) (code int, output string) {
	var out lockedBuffer
	code = run(r.ctx, r.withFlags(args), strings.NewReader(""), &out, &out)
	r.world.search(r.T, line, out.String())
	if r.ctx.Err() != nil {
		r.Fatalf("%s did not end:\n%s", line, out.String())
	}
	return code, out.String()
}

// await returns when a condition holds.
func (r *secretRun) await(what string, holds func() bool) {
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for !holds() {
		select {
		case <-ticker.C:
		case <-r.ctx.Done():
			r.Fatalf("waited in vain for %s", what)
		}
	}
}

// withFlags adds the flags for format, log level, and service or data folder, if the command has
// them.
func (r *secretRun) withFlags(args []string) []string {
	cmd, _, _ := r.root.Find(args)
	r.world.commands.Store(cmd.CommandPath(), true)
	flags := map[string]string{"output": r.format, "log-level": "debug", "data-dir": r.data}
	if r.server != "" && cmd.Flag("server") != nil {
		delete(flags, "data-dir")
		flags["server"] = r.server
		flags["api-token-file"] = filepath.Join(r.in, "token")
	}
	args = slices.Clone(args)
	for name, value := range flags {
		if cmd.Flag(name) != nil && !slices.Contains(args, "--"+name) {
			args = append(args, "--"+name+"="+value)
		}
	}
	return args
}

// searchAPI searches what the web page reads, and the metrics.
func (r *secretRun) searchAPI() {
	for path := range strings.FieldsSeq(`/metrics /v1/summary /v1/transfers /v1/transfers/form /v1/transfers/resolved
		/v1/transfers/failed/explain /v1/groups /v1/completions /v1/completions/c /v1/tasks /v1/warm /v1/warm/w /v1/nodes`) {
		request, err := http.NewRequestWithContext(r.ctx, http.MethodGet, r.server+path, nil)
		if err != nil {
			r.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+plant("token"))
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			r.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if err != nil || response.StatusCode != http.StatusOK {
			r.Errorf("the request for %s = %s, %v; want 200, nil", path, response.Status, err)
		}
		r.world.search(r.T, path, string(body))
	}
}

// searchFiles searches the names and content of the files in a folder. It must find the public
// text, which proves that records are searchable and not, for example, compressed.
func (r *secretRun) searchFiles(folder, public string) {
	readable := false
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		readable = readable || bytes.Contains(content, []byte(public))
		r.world.search(r.T, path, path+string(content))
		return err
	})
	if err != nil || !readable {
		r.Errorf("%s: %v, readable: %v", folder, err, readable)
	}
}
