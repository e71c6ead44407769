package scaleout

import (
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"godwit/storage/backend/webtest"
)

// modified is the modification time of all files.
var modified = time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)

// packetSize is the number of bytes sent over a link at a time.
const packetSize = 16 << 10

// link serves a workload's files to one node over HTTP and WebDAV at a limited rate. The node uses it as a proxy, but
// it serves all requests itself.
type link struct {
	work    Work
	limiter *rate.Limiter
	// sent counts the content bytes sent.
	sent atomic.Int64
}

func newLink(work Work, bytesPerSecond int64) *link {
	return &link{work: work, limiter: rate.NewLimiter(rate.Limit(bytesPerSecond), packetSize)}
}

func fileName(index int) string { return fmt.Sprintf("%06d", index) }

func (w Work) content(index int) webtest.Content {
	return webtest.Content{Seed: uint64(index), Generation: 1, Size: w.Sizes[index]}
}

// ServeHTTP implements [http.Handler].
func (l *link) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	index, err := strconv.Atoi(path.Base(r.URL.Path))
	switch {
	case path.Clean(r.URL.Path) == "/files":
		l.describeFolder(w, r.Header.Get("Depth") != "0")
	case err != nil || index < 0 || index >= len(l.work.Sizes):
		http.NotFound(w, r)
	case r.Method == "PROPFIND":
		multistatus(w, l.describeFile(index))
	default:
		content := l.work.content(index)
		w.Header().Set("ETag", `"1"`)
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(pacedWriter{w, r, l}, r, "", modified, io.NewSectionReader(content, 0, content.Size))
	}
}

func (l *link) describeFolder(w http.ResponseWriter, withFiles bool) {
	responses := []string{describe("", "<resourcetype><collection/></resourcetype>")}
	if withFiles {
		for index := range l.work.Sizes {
			responses = append(responses, l.describeFile(index))
		}
	}
	multistatus(w, responses...)
}

func (l *link) describeFile(index int) string {
	const properties = `<resourcetype/><getetag>"1"</getetag><getcontentlength>%d</getcontentlength><getlastmodified>%s</getlastmodified>`
	return describe(fileName(index), fmt.Sprintf(properties, l.work.Sizes[index], modified.Format(http.TimeFormat)))
}

func describe(name, properties string) string {
	const response = "<response><href>/files/%s</href><propstat><status>HTTP/1.1 200 OK</status><prop>%s</prop></propstat></response>"
	return fmt.Sprintf(response, name, properties)
}

func multistatus(w http.ResponseWriter, responses ...string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(http.StatusMultiStatus)
	fmt.Fprintf(w, `<multistatus xmlns="DAV:">%s</multistatus>`, strings.Join(responses, ""))
}

// pacedWriter sends a response at the rate of a link.
type pacedWriter struct {
	http.ResponseWriter
	request *http.Request
	link    *link
}

func (w pacedWriter) Write(p []byte) (written int, err error) {
	for packet := range slices.Chunk(p, packetSize) {
		if err := w.link.limiter.WaitN(w.request.Context(), len(packet)); err != nil {
			return written, err
		}
		n, err := w.ResponseWriter.Write(packet)
		written += n
		w.link.sent.Add(int64(n))
		if err != nil {
			return written, err
		}
	}
	return written, nil
}
