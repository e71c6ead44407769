//go:build integration

package helm_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"godwit/internal/seedtest"
)

// checkLargeFolder syncs a folder whose listing is sorted in temporary files.
func (r *release) checkLargeFolder() {
	r.sh("mkdir claims/files/large; cd claims/files/large; seq -f scan-%05g.tif 20000 | xargs touch")
	r.expect("sync /files/large/ /files/copy/ --include scan-2* --retries 0", 0)
	if got := r.sh("ls claims/files/copy"); got != "scan-20000.tif\n" {
		r.Errorf("the sync of a large folder copied %q, want its last file", got)
	}
}

// exports serves the files that the example Jobs download.
type exports struct {
	folder string
	// While stall is set, responses stop at the offset stallOffset, and stalled is set.
	stall, stalled atomic.Bool
	// While blank is set, the first quarter of a file is sent as zeros, so only a resumed download has the right content.
	blank atomic.Bool
}

const (
	exportSize  = 48 << 20
	stallOffset = 32 << 20
)

func (e *exports) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if !strings.HasSuffix(req.URL.Path, ".bin") {
		http.FileServer(http.Dir(e.folder)).ServeHTTP(w, req)
		return
	}
	file, err := os.Open(filepath.Join(e.folder, req.URL.Path))
	if err != nil {
		http.NotFound(w, req)
		return
	}
	defer file.Close()
	info, _ := file.Stat()
	w.Header().Set("ETag", `"1"`)
	http.ServeContent(w, req, "", info.ModTime(), io.NewSectionReader(exportReader{e, file, req}, 0, info.Size()))
}

type exportReader struct {
	*exports
	file *os.File
	req  *http.Request
}

func (e exportReader) ReadAt(p []byte, offset int64) (int, error) {
	if offset >= stallOffset && e.stall.Load() {
		e.stalled.Store(true)
		<-e.req.Context().Done()
		return 0, e.req.Context().Err()
	}
	n, err := e.file.ReadAt(p, offset)
	if offset < exportSize/4 && e.blank.Load() {
		clear(p)
	}
	return n, err
}

// checkExamples runs the Jobs of the manual, in the namespace with the level "restricted".
func (r *release) checkExamples() {
	server := &exports{folder: filepath.Join(r.home, "www")}
	r.sh("mkdir -p www/exports; printf dataset >www/dataset.tar")
	r.serveTLS("public", "example.com", "127.0.0.4:443", server)
	r.checkJob()
	r.checkCronJob(server)
}

// startJobPod starts a pod of a Job, as its controller does.
func (r *release) startJobPod(job, name string) *process {
	manifest := r.sh("kubectl get job " + job + ` --output json | jq '.spec.template + {apiVersion: "v1", kind: "Pod"} | .metadata.name = "` + name + `"'`)
	return start(r.T, r.createPod(manifest, r.images).main.command())
}

func (p *process) awaitSuccess() {
	p.t.Helper()
	p.await("the end of the process", func() bool {
		select {
		case <-p.ended:
			return true
		default:
			return false
		}
	})
	if !p.cmd.ProcessState.Success() {
		p.t.Fatalf("%s: %v, want exit code 0\n%s", p.cmd, p.cmd.ProcessState, p.output())
	}
}

func (r *release) checkJob() {
	r.sh(r.example("Connect a client", 0))
	r.sh(r.example("Connect a client", 1))
	r.sh("kubectl create --validate=strict --filename examples/job.yaml")
	r.startJobPod("fetch-dataset", "first").awaitSuccess()
	r.startJobPod("fetch-dataset", "replacement").awaitSuccess()
	if got := string(r.store.Objects()["lake/dataset.tar"]); got != "dataset" {
		r.Errorf("the Job stored %q", got)
	}
}

// checkCronJob evicts the first pod during a download, and changes the source before the second night.
func (r *release) checkCronJob(server *exports) {
	content := make([]byte, exportSize)
	random := rand.New(rand.NewPCG(uint64(seedtest.Seed()), 0))
	for i := range content {
		content[i] = byte(random.Uint32())
	}
	r.write("www/exports/large.bin", string(content))
	// A sync downloads a recently modified file again to compare it, and would then copy the zeros.
	r.sh("touch -d '1 hour ago' www/exports/large.bin")
	r.write("www/exports/old.csv", "old")
	r.sh("kubectl create --validate=strict --filename examples/cronjob.yaml; kubectl create job night --from cronjob/mirror")
	mirror := filepath.Join(r.claim("mirror"), "exports")

	server.stall.Store(true)
	evicted := r.startJobPod("night", "evicted")
	evicted.await("half of the file on the volume", func() bool {
		partial, _ := filepath.Glob(filepath.Join(mirror, ".*"))
		return server.stalled.Load() && slices.ContainsFunc(partial, func(path string) bool {
			stored, _ := os.ReadFile(path)
			return bytes.HasPrefix(stored, content[:exportSize/2])
		})
	})
	evicted.stop(syscall.SIGTERM)
	if evicted.cmd.ProcessState.Success() {
		r.Errorf("the evicted pod exited with 0:\n%s", evicted.output())
	}
	server.stall.Store(false)
	server.blank.Store(true)
	replacement := r.startJobPod("night", "replacement")
	replacement.awaitSuccess()
	if got, err := os.ReadFile(filepath.Join(mirror, "large.bin")); !bytes.Equal(got, content) {
		r.Errorf("the next pod did not resume: the file differs from its source (error: %v)\n%s\n%s", err, evicted.output(), replacement.output())
	}
	server.blank.Store(false)

	r.sh("rm www/exports/old.csv; echo new >www/exports/new.csv")
	r.startJobPod("night", "second-night").awaitSuccess()
	if got := r.sh("ls -A " + mirror); got != "large.bin\nnew.csv\n" {
		r.Errorf("after the second night, the mirror has %q, want large.bin and new.csv", got)
	}
}

// checkRestore makes a backup, and imports it in the pod that the README describes.
func (r *release) checkRestore() {
	_, export, _ := strings.Cut(r.example("Backup and restore", 0), " -- godwit ")
	export, _, _ = strings.Cut(export, ">")
	r.expect("group create before-backup", 0)
	backup, err := r.pod.main.command(strings.Fields("/usr/local/bin/godwit " + export)...).Output()
	r.must(err)
	r.expect("group create after-backup", 0)
	r.node.stop(syscall.SIGTERM)

	overrides, _, _ := strings.Cut(r.example("Backup and restore", 1), "\nkubectl")
	manifest := r.sh(overrides + "\n" + `kubectl run restore --restart Never --image unused --overrides "$pod" --dry-run=client --output json`)
	if !strings.Contains(manifest, `"restartPolicy": "Never"`) {
		r.Errorf("the pod of the import would be restarted:\n%s", manifest)
	}
	restore := r.createPod(manifest, r.images).main.command()
	restore.Stdin = bytes.NewReader(backup)
	start(r.T, restore).awaitSuccess()

	r.startNode().awaitOutput("node is ready")
	r.expect("group show before-backup", 0)
	r.expect("group show after-backup", 4)
}
