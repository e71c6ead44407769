package hf_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/hf"
	"godwit/storage/backend/hf/hftest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func TestRepositoryFormats(t *testing.T) {
	const text = "weights"
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	blob := fmt.Sprintf("%x", sha256.Sum256([]byte("blob 7\x00"+text)))
	xet := strings.Repeat("e", 64)
	short := strings.Repeat("1", 40)
	long := strings.Repeat("2", 64)
	lfs := `, "lfs": {"oid": "` + sum + `"}`
	inXet := `, "xetHash": "` + xet + `"`
	for name, tc := range map[string]struct {
		commit, oid, more, linked string
		verified                  bool
	}{
		"SHA-256, small file":       {long, blob, "", blob, true},
		"SHA-256, LFS":              {long, long, lfs, sum, true},
		"SHA-256, LFS in Xet":       {long, long, lfs + inXet, sum, true},
		"SHA-1, LFS in Xet":         {short, short, lfs + inXet, sum, true},
		"Xet, linked by its hash":   {short, short, inXet, xet, false},
		"Xet, linked by pointer":    {short, short, inXet, short, false},
		"Xet, not linked":           {short, short, inXet, "", false},
		"Xet, with SHA-256 pointer": {long, long, inXet, long, false},
	} {
		t.Run(name, func(t *testing.T) {
			hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case strings.Contains(r.URL.Path, "/revision/"):
					fmt.Fprintf(w, `{"sha": %q}`, tc.commit)
				case strings.Contains(r.URL.Path, "/tree/"):
					fmt.Fprintf(w, `[{"type": "file", "path": "a", "size": 7, "oid": %q%s}]`, tc.oid, tc.more)
				default:
					w.Header().Set("X-Repo-Commit", tc.commit)
					w.Header().Set("X-Linked-Etag", tc.linked)
					if tc.more != "" {
						w.Header().Set("X-Linked-Size", "7")
					}
					if strings.Contains(tc.more, inXet) {
						w.Header().Set("X-Xet-Hash", xet)
					}
					http.ServeContent(w, r, "", time.Time{}, strings.NewReader(text))
				}
			}))
			defer hub.Close()
			c := newClient(t, hf.Config{Endpoint: hub.URL})
			req := at(model + "/a").Request()
			r, got := read(t, c, req)
			if (r.Checksum.Digits != "") != tc.verified {
				t.Fatalf("the checksum is %q", r.Checksum)
			}
			if tc.verified {
				proof := content.NewProof(r.Checksum, r.Size)
				_, _ = proof.Write(got)
				if !proof.Holds() {
					t.Errorf("the content does not match %s", r.Checksum)
				}
			}
			for info, err := range c.List(t.Context(), at(model), backend.ListOptions{}) {
				if err != nil || info.ETag == "" || info.ETag != r.Validator.ETag {
					t.Errorf("listed %s, %v, but opened %s", info.ETag, err, r.Validator.ETag)
				}
			}
			req.Validator = r.Validator
			req.Offset = 4
			if _, rest := read(t, c, req); string(rest) != text[4:] {
				t.Errorf("the rest is %q", rest)
			}
		})
	}
}

func TestDownloadAllowance(t *testing.T) {
	_, c := start(t, hftest.Token, hftest.Faults{Before: func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("X-Error-Code", "EgressLimitReached")
		w.WriteHeader(http.StatusPaymentRequired)
		return true
	}})
	_, err := c.Open(t.Context(), at(model+"/weights").Request())
	if e := backend.AsError(err); e.Code != errcode.Status || !strings.Contains(e.Message, "allowance") {
		t.Errorf("got %v", err)
	}
}
