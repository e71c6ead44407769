//go:build integration || race

package systemtest

import (
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/s3/s3test"
)

// situation is a command with all files before and after it. A state lists PATH=CONTENT, where the path may
// be that of an object, as well as EMPTY-FOLDER/ and LINK->TARGET. The content LARGE has two parts of 5 MiB.
type situation struct {
	name, before string
	// commands are separated by semicolons. One that begins with "+" adds a state. code and says are the exit
	// code and a part of the output of the last one; all others must succeed.
	commands string
	code     int
	says     string
	// after is empty if nothing may change.
	after string
	// peer is the equivalent of commands for rclone or rsync. It runs in long tests.
	peer string
}

const bucketList = `<ListAllMyBucketsResult><Buckets>
<Bucket><Name>one</Name></Bucket><Bucket><Name>two</Name></Bucket>
</Buckets></ListAllMyBucketsResult>`

func largeContent() string { return strings.Repeat("0123456789", 600_000) }

func playSituations(t *testing.T, all []situation) {
	for _, s := range all {
		t.Run(s.name, func(t *testing.T) {
			s.play(t, s.commands, func(w *copyWorld, args []string, last bool) {
				if !last {
					w.godwit(t, 0, args...)
					return
				}
				out := w.godwit(t, s.code, args...)
				checkPrintedAdvice(t, args, out)
				if !strings.Contains(out, s.says) {
					t.Errorf("the output lacks %q:\n%s", s.says, out)
				}
			})
		})
		if s.peer == "" || speedtest.Current() < speedtest.TierLong {
			continue
		}
		t.Run(s.name+" by the other tool", func(t *testing.T) {
			s.play(t, s.peer, func(_ *copyWorld, args []string, _ bool) {
				if _, err := exec.LookPath(args[0]); err != nil {
					t.Skip(err)
				}
				out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
				if err != nil && s.code == 0 {
					t.Errorf("%q: %v, want exit code 0\n%s", args, err, out)
				}
			})
		})
	}
}

func (s situation) play(t *testing.T, commands string, execute func(w *copyWorld, args []string, last bool)) {
	w := newCopyWorld(t)
	w.s3.SetFaults(faulttest.Optional(t, func(call s3test.Call) s3test.Fault {
		if strings.HasPrefix(call.Name, "missing/") {
			return s3test.Fault{Status: http.StatusNotFound, Code: "NoSuchBucket"}
		}
		if strings.Trim(call.Name, "/") == "" {
			return s3test.Fault{Status: http.StatusOK, Raw: bucketList}
		}
		return s3test.Fault{}
	}))
	t.Chdir(speedtest.MemoryDir(t))
	w.addState(t, strings.Fields(s.before))
	steps := strings.Split(commands, ";")
	for i, step := range steps {
		if args := strings.Fields(step); args[0] == "+" {
			w.addState(t, args[1:])
		} else {
			execute(w, args, i == len(steps)-1)
		}
	}
	if s.after == "" {
		s.after = s.before
	}
	if got, want := w.state(t), slices.Sorted(strings.FieldsSeq(s.after)); !slices.Equal(got, want) {
		t.Errorf("the end state is\n%.60q, want\n%q", got, want)
	}
}

// addState creates files, all with the same modification time.
func (w *copyWorld) addState(t *testing.T, items []string) {
	for _, item := range items {
		path, content, isFile := strings.Cut(item, "=")
		if content == "LARGE" {
			content = largeContent()
		}
		object, isObject := strings.CutPrefix(path, "s3://")
		link, target, isLink := strings.Cut(item, "->")
		var err error
		switch {
		case isObject:
			w.putObject(object, []byte(content), http.Header{})
		case isLink:
			err = os.Symlink(target, link)
		case isFile:
			writeFiles(t, ".", map[string]string{path: content})
			err = os.Chtimes(path, time.Time{}, time.Unix(1e9, 0))
		default:
			err = os.MkdirAll(path, 0o700)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func (w *copyWorld) state(t *testing.T) (items []string) {
	add := func(path string, content []byte) {
		if len(content) > 1000 && string(content) == largeContent() {
			content = []byte("LARGE")
		}
		items = append(items, path+"="+string(content))
	}
	for name, content := range w.s3.Objects() {
		add("s3://"+name, content)
	}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || path == ".":
			return err
		case d.IsDir():
			entries, err := os.ReadDir(path)
			if len(entries) == 0 {
				items = append(items, path+"/")
			}
			return err
		case d.Type() == fs.ModeSymlink:
			target, err := os.Readlink(path)
			items = append(items, path+"->"+target)
			return err
		}
		content, err := os.ReadFile(path)
		add(path, content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(items)
	return items
}
