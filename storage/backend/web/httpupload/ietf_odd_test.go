package httpupload

import (
	"context"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// folder keeps the last body of PUT and POST by path, as ordinary servers do.
type folder struct {
	mu      sync.Mutex
	files   map[string]string
	methods []string
	// answers holds the headers of all responses to PUT and POST. offers is the Upload-Limit for
	// OPTIONS.
	answers http.Header
	offers  string
	handle  func(w http.ResponseWriter, r *http.Request) bool
}

func (s *folder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.methods = append(s.methods, r.Method+" "+r.URL.Path)
	switch {
	case r.Method == http.MethodOptions:
		if s.offers != "" {
			w.Header().Set("Upload-Limit", s.offers)
		}
	case s.handle != nil && s.handle(w, r):
	case r.Method == http.MethodPut, r.Method == http.MethodPost:
		s.files[r.URL.Path] = string(body)
		maps.Copy(w.Header(), s.answers)
		w.WriteHeader(http.StatusCreated)
	default:
		w.WriteHeader(http.StatusMethodNotAllowed)
	}
}

// TestIETFLeavesWhatIsThere uploads over an existing file on servers that do not accept a resumable
// upload for that file, or for any file. The existing file is never replaced by an empty one, and
// never deleted.
func TestIETFLeavesWhatIsThere(t *testing.T) {
	const content = "the content"
	open := func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(content[offset : offset+length])), nil
	}
	for name, tc := range map[string]struct {
		offers  string
		answers http.Header
		handle  func(w http.ResponseWriter, r *http.Request) bool
		method  string
		want    string
		code    errcode.Code
		asked   string
	}{
		"below min-size":          {offers: "min-size=1000", want: content, asked: "OPTIONS PUT"},
		"with a Location":         {offers: "min-size=1000", answers: locationHeader("/f"), want: content, asked: "OPTIONS PUT"},
		"POST":                    {offers: "min-size=1000", method: "POST", want: content, asked: "OPTIONS POST"},
		"nothing offered":         {want: content, asked: "OPTIONS PUT"},
		"too large":               {offers: "max-size=5", want: "old", code: errcode.UploadTooLarge, asked: "OPTIONS"},
		"offered without meaning": {offers: "min-size=0", answers: locationHeader("/f"), want: content, asked: "OPTIONS PUT PUT"},
		"done without content": {
			offers: "min-size=0", want: "old", asked: "OPTIONS PUT",
			handle: func(w http.ResponseWriter, _ *http.Request) bool {
				w.Header().Set("Upload-Complete", "?1")
				w.Header().Set("Location", "/result")
				w.WriteHeader(http.StatusOK)
				return true
			},
		},
		"done before the end": {
			offers: "min-size=0", want: "old", asked: "OPTIONS PUT PATCH",
			handle: func(w http.ResponseWriter, r *http.Request) bool {
				w.Header().Set("Upload-Complete", "?0")
				w.Header().Set("Location", "/upload")
				if r.Method == http.MethodPatch {
					w.Header().Set("Upload-Complete", "?1")
					w.Header().Set("Location", "/result")
				}
				w.WriteHeader(http.StatusCreated)
				return true
			},
		},
		"refused for good": {
			offers: "min-size=0", want: "old", code: errcode.Status, asked: "OPTIONS PUT",
			handle: func(w http.ResponseWriter, _ *http.Request) bool {
				w.Header().Set("Upload-Complete", "?1")
				w.Header().Set("Location", "/result")
				w.WriteHeader(http.StatusUnprocessableEntity)
				return true
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := &folder{files: map[string]string{"/f": "old"}, answers: tc.answers, offers: tc.offers, handle: tc.handle}
			server := httptest.NewServer(s)
			defer server.Close()
			u := &sender{c: newClient(t, nil)}
			u.d = upload.Upload{URL: server.URL + "/f", Method: tc.method, Size: int64(len(content)), PartSize: 4, Session: outgoing.Session{Protocol: outgoing.ProtocolIETF}, Open: open}
			if tc.method == "" {
				u.d.Method = http.MethodPut
			}
			answer, f := u.run(t, 1)
			if failureCode(f) != tc.code {
				t.Errorf("the upload fails with %+v, want the code %q", f, tc.code)
			}
			var asked []string
			for _, m := range s.methods {
				asked = append(asked, strings.Fields(m)[0])
			}
			if s.files["/f"] != tc.want || strings.Join(asked, " ") != tc.asked {
				t.Errorf("it is %q after %v", s.files["/f"], s.methods)
			}
			if tc.handle != nil && f == nil && !slices.Contains(answer.Redacted.Headers, place.Header{Name: "Location", Value: server.URL + "/result"}) {
				t.Errorf("the response is shown as %+v, want the header Location: %s/result", answer.Redacted, server.URL)
			}
		})
	}
}
