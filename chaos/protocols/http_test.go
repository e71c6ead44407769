//go:build integration

package protocols

import (
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"

	"godwit/actors"
	"godwit/internal/network"
	"godwit/storage/backend/web"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// These methods select the variant of an HTTP server. A server that redirects has a separate URL
// for each of the two versions, but reports the same entity tag and time for both.
func (f *faults) redirects() bool { return f.Variant%3 == 0 }
func (f *faults) sendsETag() bool { return f.Variant%4 != 0 }

// changesToMessage reports whether a later response may be short and lack the validators of the first.
// godwit takes that for an error message, and keeps the stored bytes.
func (f *faults) changesToMessage() bool {
	losesValidators := f.Refuse == "validators" && f.RefuseNth > 1
	return losesValidators && f.changes() && f.NewSize < min(f.Size, webpage.HeadSize)
}

var httpDown = subject{
	name: "http-down",
	draw: func(r *rand.Rand) faults {
		f := drawFaults(r, drawSize(r), []string{"Range", "Range ignored", "validators"})
		f.InPlace = false // nothing in HTTP reveals a change within one response
		return f
	},
	mustComplete: func(f *faults) bool {
		if f.changesToMessage() {
			return false
		}
		return f.SizeLie != larger && (f.TimeLie != unstable || f.sendsETag()) && !(f.Checksum && f.changes())
	},
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		var signatures atomic.Int64
		url := w.serveHTTP(func(rw http.ResponseWriter, r *http.Request, s *scenario) {
			version := s.current()
			tagged := s.current()
			if s.redirects() {
				number, found := strings.CutPrefix(r.URL.Path, "/"+s.name+"/v")
				if !found {
					// In half of the cases, the URLs of both versions end in the same file name.
					name := []string{"", strconv.Itoa(version)}[s.Variant/30]
					http.Redirect(rw, r, fmt.Sprintf("/%s/v%d/file%s?signature=%d", s.name, version, name, signatures.Add(1)), http.StatusFound)
					return
				}
				version = int(number[0] - '0')
				tagged = 0
			}
			serveRange(rw, r, s, version, tagged)
		})
		cfg.Backends.Register(web.New(w.routes()).Bind, "http", "https")
		return func(s *scenario, spec *request.Spec) { spec.Source.Place = place.Of(url + "/" + s.name) }
	},
}

func (w *world) routes() *network.Routes {
	routes, err := network.New(w.network)
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(routes.Close)
	return routes
}

// serveHTTP serves the requests of all cases until the test ends.
func (w *world) serveHTTP(handle func(http.ResponseWriter, *http.Request, *scenario)) (url string) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if s := w.scenarioOf(r.URL.String()); s != nil {
			handle(rw, r, s)
		} else {
			http.NotFound(rw, r)
		}
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.Start()
	w.Cleanup(server.Close)
	return server.URL
}

// serveRange responds with the content of the given version of the source, but with the ETag and
// Last-Modified of the version tagged.
func serveRange(rw http.ResponseWriter, r *http.Request, s *scenario, version, tagged int) {
	size := int64(len(s.versions[version]))
	header := rw.Header()
	if !s.refuses("validators") {
		if s.sendsETag() {
			header.Set("ETag", fmt.Sprintf(`"%d"`, tagged))
		}
		if modified := s.reportedTime(tagged); !modified.IsZero() {
			header.Set("Last-Modified", modified.UTC().Format(http.TimeFormat))
		}
	}
	first := int64(0)
	last := size - 1
	status := http.StatusOK
	condition := r.Header.Get("If-Range")
	holds := condition == "" || condition == header.Get("ETag") || condition == header.Get("Last-Modified")
	if n, _ := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &first, &last); n > 0 && s.refuses("Range") {
		rw.WriteHeader([]int{http.StatusBadRequest, http.StatusRequestedRangeNotSatisfiable, http.StatusNotImplemented}[s.Variant/20])
		return
	} else if n == 0 || !holds || s.refuses("Range ignored") || size == 0 {
		first = 0
		last = size - 1
	} else if first >= size {
		header.Set("Content-Range", fmt.Sprint("bytes */", size))
		rw.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
		return
	} else {
		last = min(last, size-1)
		status = http.StatusPartialContent
		header.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%s", first, last, reportedTotal(s, first, size)))
	}
	header.Set("Content-Type", "application/octet-stream")
	switch {
	case s.SizeLie == larger && status == http.StatusOK:
		header.Set("Content-Length", fmt.Sprint(s.reportedSize(int(size))))
	case s.SizeLie != absent:
		header.Set("Content-Length", fmt.Sprint(last+1-first))
	}
	rw.WriteHeader(status)
	for at := first; r.Method != http.MethodHead; {
		block, cut := s.read(version, at, min(16<<10, last+1-at))
		_, err := rw.Write(block)
		at += int64(len(block))
		if cut || err != nil {
			_ = http.NewResponseController(rw).Flush()
			panic(http.ErrAbortHandler)
		}
		if at > last {
			return
		}
	}
}

// reportedTotal returns the size for a Content-Range. The first response never understates the
// size, because a server that consistently omits the end of a file is undetectable.
func reportedTotal(s *scenario, first, size int64) string {
	switch {
	case s.SizeLie == absent:
		return "*"
	case s.SizeLie != larger && first == 0:
		return fmt.Sprint(size)
	}
	return fmt.Sprint(s.reportedSize(int(size)))
}

func (f *faults) speaksTus() bool { return f.Variant%3 != 0 }

var httpUp = subject{
	name: "http-up", upload: true,
	draw: func(r *rand.Rand) faults {
		return drawFaults(r, drawSize(r), []string{http.MethodOptions, http.MethodHead, http.MethodDelete})
	},
	mustComplete: func(f *faults) bool { return !f.changes() && f.SizeLie == truthful && f.Refuse != http.MethodHead },
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		url := w.serveHTTP(func(rw http.ResponseWriter, r *http.Request, s *scenario) {
			switch {
			case s.refuses(r.Method):
				rw.WriteHeader([]int{http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented}[s.Variant/20])
			case s.speaksTus():
				serveTus(rw, r, s)
			case r.Method != http.MethodPut:
				rw.WriteHeader(http.StatusMethodNotAllowed)
			default:
				file := &storedFile{}
				receive(r, s, file)
				s.mu.Lock()
				defer s.mu.Unlock()
				s.files[s.name] = file
			}
		})
		routes := w.routes()
		cfg.Backends.Register(web.New(routes).Bind, "http", "https")
		w.result = func(s *scenario) ([]byte, bool) { return s.uploaded(s.name) }
		return func(s *scenario, spec *request.Spec) {
			spec.Destination.Place = place.Of(url + "/" + s.name)
			spec.Outgoing.Protocol = outgoing.ProtocolPut
			if s.speaksTus() {
				spec.Outgoing.Protocol = outgoing.ProtocolTus
			}
		}
	},
}

// receive appends the body of a request to a file. It aborts the handler at a cut.
func receive(r *http.Request, s *scenario, file *storedFile) {
	block := make([]byte, 16<<10)
	for {
		got, err := r.Body.Read(block)
		n, cut := s.move(int64(len(file.data)), int64(got))
		file.writeAt(block[:n], len(file.data))
		if cut || (err != nil && err != io.EOF) {
			panic(http.ErrAbortHandler)
		}
		if err != nil {
			return
		}
	}
}

// serveTus keeps one session for each upload that is created. The offset that it reports for an
// incomplete upload may be wrong, but never says that the upload is complete.
func serveTus(rw http.ResponseWriter, r *http.Request, s *scenario) {
	s.receiving.Lock()
	defer s.receiving.Unlock()
	header := rw.Header()
	header.Set("Tus-Resumable", "1.0.0")
	session := s.sessions[r.URL.Path]
	switch {
	case r.Method == http.MethodOptions:
		header.Set("Tus-Version", "1.0.0")
		header.Set("Tus-Extension", "creation,termination")
	case r.Method == http.MethodPost:
		session = &tusSession{}
		session.length, _ = strconv.Atoi(r.Header.Get("Upload-Length"))
		location := fmt.Sprintf("/%s/%d", s.name, len(s.sessions))
		s.sessions[location] = session
		session.publish(s)
		header.Set("Location", location)
		rw.WriteHeader(http.StatusCreated)
	case session == nil:
		rw.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodHead:
		offset := int64(len(session.data))
		if offset < int64(session.length) {
			offset = min(s.reportedSize(len(session.data)), int64(session.length-1))
		}
		if offset >= 0 {
			header.Set("Upload-Offset", fmt.Sprint(offset))
		}
		header.Set("Upload-Length", fmt.Sprint(session.length))
	case r.Method == http.MethodPatch && r.Header.Get("Upload-Offset") != fmt.Sprint(len(session.data)):
		rw.WriteHeader(http.StatusConflict)
	case r.Method == http.MethodPatch:
		defer session.publish(s)
		receive(r, s, &session.storedFile)
		header.Set("Upload-Offset", fmt.Sprint(len(session.data)))
		rw.WriteHeader(http.StatusNoContent)
	default:
		rw.WriteHeader(http.StatusNoContent)
	}
}

type tusSession struct {
	storedFile
	length int
}

// publish makes a complete upload visible.
func (t *tusSession) publish(s *scenario) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(t.data) == t.length {
		s.files[s.name] = &storedFile{data: t.data}
	}
}
