//go:build integration

package protocols

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"

	"godwit/actors"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var s3Down = subject{
	name: "s3-down",
	draw: func(r *rand.Rand) faults {
		f := drawFaults(r, drawSize(r), []string{http.MethodHead, "Range ignored"})
		f.InPlace = false // an object is replaced as a whole
		f.Variant |= 1    // and always has an entity tag
		return f
	},
	mustComplete: func(f *faults) bool {
		return f.SizeLie == truthful && f.TimeLie != absent && f.Refuse == "" && !(f.Checksum && f.changes())
	},
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		useS3(w, cfg, w.serveHTTP(func(rw http.ResponseWriter, r *http.Request, s *scenario) {
			if s.refuses(r.Method) {
				rw.WriteHeader(http.StatusMethodNotAllowed)
				return
			}
			version := s.current()
			if r.Method == http.MethodGet {
				// Correct the length: a body that always ends early would look like an outage, and
				// the transfer would keep retrying for a day.
				rw = exactLength{rw, len(s.versions[version])}
			}
			serveRange(rw, r, s, version, version)
		}))
		return func(s *scenario, spec *request.Spec) { spec.Source.Place = place.Of("s3://bucket/" + s.name) }
	},
}

// exactLength corrects the length of responses with the whole content.
type exactLength struct {
	http.ResponseWriter
	size int
}

func (e exactLength) WriteHeader(status int) {
	if status == http.StatusOK {
		e.Header().Set("Content-Length", strconv.Itoa(e.size))
	}
	e.ResponseWriter.WriteHeader(status)
}

func (e exactLength) Unwrap() http.ResponseWriter { return e.ResponseWriter }

func useS3(w *world, cfg *actors.Config, url string) {
	objects, err := s3backend.New(s3backend.Config{Endpoint: url, Keys: s3backend.Keys{ID: "key", Secret: "secret"}, Pool: cfg.Buffers})
	if err != nil {
		w.Fatal(err)
	}
	cfg.Backends.Register(s3backend.Driver(s3backend.DriverConfig{Store: objects}), "s3")
}

var s3Up = subject{
	name: "s3-up", upload: true,
	draw: func(r *rand.Rand) faults {
		size := drawSize(r)
		if r.IntN(50) == 0 {
			size += 5 << 20 // a second part
		}
		return drawFaults(r, size, []string{"HEAD", "ListParts", "ListMultipartUploads", "DELETE", "X-Amz-Checksum-Crc64nvme"})
	},
	mustComplete: func(f *faults) bool {
		return !f.changes() && f.SizeLie == truthful && f.TimeLie != absent && f.Refuse == ""
	},
	start: func(w *world, cfg *actors.Config) func(*scenario, *request.Spec) {
		store := s3test.NewServer(nil)
		useS3(w, cfg, w.serveHTTP(func(rw http.ResponseWriter, r *http.Request, s *scenario) { serveS3(rw, r, s, store) }))
		w.result = func(s *scenario) ([]byte, bool) {
			got := httptest.NewRecorder()
			url := "/" + s.name + "/object"
			store.ServeHTTP(got, httptest.NewRequest(http.MethodGet, url, nil))
			store.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodDelete, url, nil))
			return got.Body.Bytes(), got.Code == http.StatusOK
		}
		// A client remembers which requests a bucket refuses, so each case uses its own bucket.
		return func(s *scenario, spec *request.Spec) { spec.Destination.Place = place.Of("s3://" + s.name + "/object") }
	},
}

var listedSize = regexp.MustCompile(`<Size>\d+</Size>`)

// serveS3 passes a request on to the store. A cut loses the request, or only its response.
func serveS3(rw http.ResponseWriter, r *http.Request, s *scenario, store http.Handler) {
	operation := r.Method
	query := r.URL.Query()
	if r.Method == http.MethodGet && query.Has("uploadId") {
		operation = "ListParts"
	} else if r.Method == http.MethodGet && query.Has("uploads") {
		operation = "ListMultipartUploads"
	}
	if s.refuses(operation) {
		io.Copy(io.Discard, r.Body)
		rw.WriteHeader(http.StatusForbidden)
		io.WriteString(rw, "<Error><Code>AccessDenied</Code></Error>")
		return
	}
	if s.Refuse == "X-Amz-Checksum-Crc64nvme" {
		r.Header.Del(s.Refuse)
	}
	cut := false
	if r.Method == http.MethodPut {
		part, _ := strconv.ParseInt(query.Get("partNumber"), 10, 64)
		var n int64
		if n, cut = s.move(max(part-1, 0)*5<<20, r.ContentLength); cut && s.Variant%2 == 0 {
			io.CopyN(io.Discard, r.Body, n)
			panic(http.ErrAbortHandler)
		}
	}
	got := httptest.NewRecorder()
	store.ServeHTTP(got, r)
	if cut {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(rw.Header(), got.Header())
	if r.Method == http.MethodHead && got.Code == http.StatusOK {
		size, _ := strconv.Atoi(got.Header().Get("Content-Length"))
		rw.Header().Set("Content-Length", fmt.Sprint(max(s.reportedSize(size), 0)))
		rw.Header().Set("Last-Modified", s.reportedTime(0).UTC().Format(http.TimeFormat))
	}
	rw.WriteHeader(got.Code)
	rw.Write(listedSize.ReplaceAllFunc(got.Body.Bytes(), func(element []byte) []byte {
		var size int
		fmt.Sscanf(string(element), "<Size>%d<", &size)
		return fmt.Appendf(nil, "<Size>%d</Size>", max(s.reportedSize(size), 0))
	}))
}
