//go:build integration

package chaos

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"godwit/chaos/nodes"
	"godwit/internal/faulttest"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/azure/azuretest"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// streamWorld has a bucket, and a data folder that is too small for its dump.
type streamWorld struct {
	*testing.T
	s3   *s3test.Fake
	env  []string
	data string
	dump []byte
	// file has the dump.
	file string
}

const (
	dumpURL  = "s3://bucket/dump"
	dumpSize = 40 * mib
	// pastSpool is an offset in the dump that is reached only by streaming.
	pastSpool = 20 * mib
	// backendAttempts is how often the S3 backend sends a request before it reports a failure.
	backendAttempts = 4
)

func newStreamWorld(t *testing.T) *streamWorld {
	w := &streamWorld{T: t, s3: s3test.NewFake(t), data: t.TempDir(), dump: make([]byte, dumpSize), file: filepath.Join(t.TempDir(), "dump")}
	if err := syscall.Mount("tmpfs", w.data, "tmpfs", 0, "size=24m,mode=700"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(w.data, syscall.MNT_DETACH) })
	_, _ = rand.NewChaCha8([32]byte{1}).Read(w.dump)
	w.check(os.WriteFile(w.file, w.dump, 0o600))
	w.env = environment(t, "AWS_ACCESS_KEY_ID=k", "AWS_SECRET_ACCESS_KEY=s", "AWS_ENDPOINT_URL="+w.s3.Endpoint, "GODWIT_DATA_DIR="+w.data)
	return w
}

func (w *streamWorld) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// shell runs a script in which $0 is the program and $1 is the file with the dump.
func (w *streamWorld) shell(code int, script string) result {
	w.Helper()
	p, err := nodes.Start("bash", []string{"-o", "pipefail", "-c", script, binary(w), w.file}, w.env)
	w.check(err)
	w.Cleanup(p.Kill)
	return w.exits(p, code)
}

func (w *streamWorld) exits(p *nodes.Process, code int) result {
	w.Helper()
	got := wait(w, p)
	if got.code != code {
		w.Fatalf("got exit code %d, want %d: %s", got.code, code, got.stderr)
	}
	return got
}

// fedPut is a "put - URL -- COMMAND" whose command copies what the test writes to input.
type fedPut struct {
	*nodes.Process
	input    *os.File
	producer int
}

// startPut returns when the command uses the node and has started its producer.
func (w *streamWorld) startPut(url string, flags ...string) fedPut {
	w.Helper()
	fifo := filepath.Join(w.TempDir(), "fifo")
	w.check(syscall.Mkfifo(fifo, 0o600))
	producer := []string{"--", "sh", "-c", `echo $$ >"$0.pid"; exec cat "$0"`, fifo}
	p := start(w, w.env, slices.Concat([]string{"put", "-", url, "--no-progress", "--part-size=6M"}, flags, producer)...)
	input, err := os.OpenFile(fifo, os.O_WRONLY, 0)
	w.check(err)
	w.Cleanup(func() { input.Close() })
	text, err := os.ReadFile(fifo + ".pid")
	w.check(err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	w.check(err)
	return fedPut{Process: p, input: input, producer: pid}
}

func (w *streamWorld) feed(p fedPut, content []byte) {
	w.Helper()
	if _, err := p.input.Write(content); err != nil {
		w.Fatalf("%v: %s", err, p.Stderr())
	}
}

func (w *streamWorld) wantObject(want []byte) {
	w.Helper()
	if got := w.s3.Objects()["bucket/dump"]; !bytes.Equal(got, want) {
		w.Errorf("the object has %d bytes that differ from the %d wanted", len(got), len(want))
	}
}

func (w *streamWorld) wantNoLeftovers() {
	w.Helper()
	if left := w.s3.Uploads(); len(left) > 0 {
		w.Errorf("the bucket has the unfinished uploads %q", left)
	}
	for _, name := range files(w, w.data) {
		if strings.Contains(name, "spool") {
			w.Errorf("the data folder has %s", name)
		}
	}
}

func TestPutStreamsToEveryBucket(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	w := newStreamWorld(t)
	azure := azuretest.Start(t, "bucket")
	google := gcstest.Start(t, "bucket")
	w.env = append(w.env, "AZURE_STORAGE_CONNECTION_STRING="+azuretest.ConnectionString(azure.Endpoint), "STORAGE_EMULATOR_HOST="+google.URL)
	for scheme, get := range map[string]func(name string) []byte{
		"s3": func(name string) []byte { return w.s3.Objects()["bucket/"+name] },
		"az": func(name string) []byte { blob, _ := azure.Get("bucket/" + name); return blob.Data },
		"gs": func(name string) []byte { object, _ := google.Get("bucket", name); return object.Data },
	} {
		put := func(name string) {
			got := w.shell(0, fmt.Sprintf(`cat "$1" | "$0" put - %s://bucket/%s --checksum sha256:%x`, scheme, name, sha256.Sum256(w.dump)))
			if !bytes.Equal(get(name), w.dump) {
				t.Errorf("%s, %s: other content arrived: %s", scheme, name, got.stderr)
			}
		}
		put("alone")
		put("alone") // identical
		w.shell(5, fmt.Sprintf(`{ head -c -1 "$1"; printf x; } | "$0" put - %s://bucket/alone`, scheme))
		host := w.startPut("s3://bucket/host-" + scheme)
		put("guest")
		host.input.Close()
		w.exits(host.Process, 0)
	}
	w.wantNoLeftovers()
}

func TestStreamedPut(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, test := range map[string]func(w *streamWorld){
		"small input is kept for a retry": func(w *streamWorld) {
			w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
				if c.Op != "UploadPart" {
					return s3test.Fault{}
				}
				return s3test.Fault{Status: 403, Code: "AccessDenied"}
			})
			w.shell(3, `head -c 9M "$1" | "$0" put - s3://bucket/dump --id x`)
			w.s3.SetFaults(nil)
			w.shell(0, `"$0" transfer retry x`)
			w.wantObject(w.dump[:9*mib])
		},
		"wrong checksum": func(w *streamWorld) {
			w.shell(9, fmt.Sprintf(`"$0" put - s3://bucket/dump --id x --checksum sha256:%x <"$1"`, sha256.Sum256(nil)))
			if got := w.shell(1, `"$0" transfer retry x`); !strings.Contains(got.stderr, "source.input_lost") {
				w.Errorf("a retry printed %q, want source.input_lost", got.stderr)
			}
			w.wantObject(nil)
		},
		"producer fails": func(w *streamWorld) {
			got := w.shell(1, `"$0" put - s3://bucket/dump -- sh -c 'cat "$0"; exit 3' "$1"`)
			if !strings.Contains(got.stderr, "source.command_failed") || strings.Contains(got.stderr, "restarting") {
				w.Errorf("got %q, want only source.command_failed", got.stderr)
			}
			w.wantObject(nil)
		},
		"advice": func(w *streamWorld) {
			if got := w.shell(9, `"$0" put - s3://bucket/dump --checksum md5:`+strings.Repeat("1", 32)+` <"$1"`); strings.Contains(got.stderr, "is kept") {
				w.Errorf("got %q, although streamed input is not kept", got.stderr)
			}
			w.shell(1, `"$0" put - s3://bucket/dump -- sh -c 'cat "$0"; exit 3' "$1"`)
			if got := w.shell(0, `"$0" status`); strings.Contains(got.stdout, "transfer retry") {
				w.Errorf("status advises a retry of a stream: %s", got.stdout)
			}
			if got := w.shell(1, `"$0" put --detach - s3://bucket/dump <"$1"`); !strings.Contains(got.stderr, "space in the data folder") {
				w.Errorf("got %q, want advice about the data folder", got.stderr)
			}
			putObject(w, w.s3, "bucket/small", []byte("x"))
			if got := w.shell(1, `"$0" cp s3://bucket/small - >/dev/full`); !strings.Contains(got.stderr, "standard output [store.full]") {
				w.Errorf("got %q, want store.full", got.stderr)
			}
		},
		"object exists": func(w *streamWorld) {
			putObject(w, w.s3, "bucket/dump", []byte("old"))
			w.shell(5, `"$0" put - s3://bucket/dump -- cat "$1"`)
			w.shell(0, `cat "$1" | "$0" put - s3://bucket/dump --if-exists skip`)
			w.wantObject([]byte("old"))
		},
		"identical object": func(w *streamWorld) {
			putObject(w, w.s3, "bucket/dump", w.dump)
			w.shell(0, `"$0" put - s3://bucket/dump -- cat "$1"`)
			var reads atomic.Int32
			w.s3.SetFaults(func(c s3test.Call) s3test.Fault { // an outage after the spooled input was compared
				if c.Op != "GetObject" {
					return s3test.Fault{}
				}
				n := reads.Add(1)
				return s3test.Fault{Drop: 4 <= n && n < 4+backendAttempts}
			})
			w.shell(0, `cat "$1" | "$0" put - s3://bucket/dump`)
			w.s3.SetFaults(nil)
			w.shell(5, `"$0" put - s3://bucket/dump --if-exists fail -- cat "$1"`)
			if got := w.shell(1, `"$0" put - s3://bucket/dump -- sh -c 'cat "$0"; exit 3' "$1"`); !strings.Contains(got.stderr, "source.command_failed") {
				w.Errorf("got %q, want source.command_failed", got.stderr)
			}
			w.wantObject(w.dump)
		},
		"different object": func(w *streamWorld) {
			putObject(w, w.s3, "bucket/dump", w.dump)
			for _, script := range []string{
				`{ head -c -1 "$1"; printf x; } | "$0" put - s3://bucket/dump`,
				`"$0" put - s3://bucket/dump -- head -c -1 "$1"`,
				`"$0" put - s3://bucket/dump -- head -c 32M "$1"`, // ends with a block of the comparison
				`{ cat "$1"; printf x; } | "$0" put - s3://bucket/dump`,
				`"$0" put - s3://bucket/dump -- sh -c 'head -c 30M /dev/zero; exec tail -f /dev/null'`, // the end is not awaited
				fmt.Sprintf(`"$0" put - s3://bucket/dump --checksum sha256:%x -- head -c 40M /dev/zero`, sha256.Sum256(w.dump)),
				fmt.Sprintf(`"$0" put - s3://bucket/dump --checksum sha256:%x <"$1"`, sha256.Sum256(nil)),
			} {
				if got := w.shell(5, script); !strings.Contains(got.stderr, "dest.exists") {
					w.Errorf("%s: got %q, want dest.exists", script, got.stderr)
				}
			}
			w.wantObject(w.dump)
			if got := w.shell(0, `"$0" status`); strings.Contains(got.stdout, "failed") {
				w.Errorf("a rejected input left a transfer: %s", got.stdout)
			}
			w.shell(5, `"$0" put - s3://bucket/dump --id x -- head -c 30M "$1"`)
			w.shell(0, `"$0" put - s3://bucket/dump --id x --if-exists overwrite -- head -c 30M "$1"`)
		},
		"interrupt": func(w *streamWorld) {
			p := w.startPut(dumpURL)
			w.feed(p, w.dump[:pastSpool])
			w.check(p.Signal(syscall.SIGINT))
			w.exits(p.Process, 130)
			w.wantObject(nil)
		},
		"short outage": func(w *streamWorld) {
			var attempts atomic.Int32
			w.s3.SetFaults(func(c s3test.Call) s3test.Fault {
				isLast := c.Op == "UploadPart" && c.Header.Get("Content-Length") == strconv.Itoa(14*mib)
				return s3test.Fault{Drop: isLast && attempts.Add(1) <= backendAttempts}
			})
			w.shell(0, `head -c 30M "$1" | "$0" put - s3://bucket/dump`)
			w.wantObject(w.dump[:30*mib])
		},
		"download in the same data folder": func(w *streamWorld) {
			origin := webtest.New(w, webtest.Options{Size: 10 * mib, Seed: 1})
			// The upload starts beside the download, and is streamed because of the dump in front.
			w.shell(0, `"$0" get -q `+origin.URL("/f")+` -O - | { read -rN1; cat "$1" - | "$0" put - s3://bucket/dump; }`)
			if got := len(w.s3.Objects()["bucket/dump"]); got < dumpSize+10*mib-mib {
				w.Errorf("the object has only %d bytes", got)
			}
		},
		"part exceeds the memory budget": func(w *streamWorld) {
			w.shell(0, `"$0" put - s3://bucket/dump --part-size 300M <"$1"`)
			w.wantObject(w.dump)
		},
		"another command finishes first": func(w *streamWorld) {
			host := w.startPut("s3://bucket/other")
			p := w.startPut(dumpURL)
			w.feed(p, w.dump[:pastSpool])
			host.input.Close()
			w.exits(host.Process, 0)
			w.feed(p, w.dump[pastSpool:])
			p.input.Close()
			w.exits(p.Process, 0)
			w.wantObject(w.dump)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newStreamWorld(t)
			test(w)
			w.wantNoLeftovers()
		})
	}
}

// TestKillStreamedPut_Long sends a signal to the command, its producer or another command, either after
// a part of the input or at a request to the bucket. The object must be the old one or the whole dump.
func TestKillStreamedPut_Long(t *testing.T) {
	speedtest.Long(t)
	random := rand.New(rand.NewPCG(seedtest.Seed(), 0))
	for i := range 50 {
		victim := []string{"command", "producer", "interrupted command", "guest", "host"}[i%5]
		offset := random.IntN(dumpSize + 1)
		request := 0
		if random.IntN(3) == 0 && victim != "producer" {
			offset = dumpSize
			request = 1 + random.IntN(9) // the upload begins, has seven parts, and completes
		}
		replaces := random.IntN(2) == 0
		t.Run(fmt.Sprintf("%s at byte %d or request %d", victim, offset, request), func(t *testing.T) {
			w := newStreamWorld(t)
			var old []byte
			var flags []string
			if replaces {
				old = []byte("old")
				flags = []string{"--if-exists=overwrite"}
				putObject(t, w.s3, "bucket/dump", old)
			}
			var host fedPut
			if victim == "guest" || victim == "host" {
				host = w.startPut("s3://bucket/other")
			}
			p := w.startPut(dumpURL, flags...)
			var killed atomic.Bool
			kill := sync.OnceFunc(func() {
				killed.Store(true)
				switch victim {
				case "producer":
					syscall.Kill(p.producer, syscall.SIGKILL)
				case "interrupted command":
					p.Signal(syscall.SIGINT)
				case "host":
					host.Kill()
				default:
					p.Signal(syscall.SIGKILL)
				}
			})
			var requests atomic.Int32
			w.s3.SetFaults(faulttest.Optional(t, func(c s3test.Call) s3test.Fault {
				writes := slices.Contains([]string{"CreateMultipartUpload", "UploadPart", "CompleteMultipartUpload"}, c.Op)
				if writes && int(requests.Add(1)) == request {
					kill()
				}
				return s3test.Fault{}
			}))
			p.input.Write(w.dump[:offset]) // fails after a kill
			if request == 0 {
				kill()
				p.input.Write(w.dump[offset:])
			}
			p.input.Close()
			got := wait(t, p.Process)
			object := w.s3.Objects()["bucket/dump"]
			switch whole := bytes.Equal(object, w.dump); {
			case !killed.Load():
				t.Fatalf("the command exited with %d before the kill: %s", got.code, got.stderr)
			case !whole && (got.code == 0 || !bytes.Equal(object, old)):
				t.Fatalf("exit code %d with an object of %d bytes: %s", got.code, len(object), got.stderr)
			case victim == "host" && got.code != 0:
				t.Fatalf("exit code %d after another command was killed: %s", got.code, got.stderr)
			case victim == "producer" && (whole || got.code != 1):
				t.Fatalf("exit code %d, want 1 and no upload: %s", got.code, got.stderr)
			}
			// The next night's backup is not blocked.
			w.s3.SetFaults(nil)
			next := w.startPut(dumpURL, flags...)
			io.WriteString(next.input, "next")
			next.input.Close()
			if again := wait(t, next.Process); again.code != 0 && (replaces || !bytes.Equal(w.s3.Objects()["bucket/dump"], w.dump)) {
				t.Errorf("the next upload exited with %d: %s", again.code, again.stderr)
			}
		})
	}
}
