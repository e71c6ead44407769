package s3_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/crc64nvme"

	"godwit/internal/faulttest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
)

const (
	headerCRC = "X-Amz-Checksum-Crc64nvme"
	headerMD5 = "Content-Md5"
	payload   = "hello"
)

// uploads has the ways in which content is sent. Each writes payload to bucket/key.
var uploads = map[string]func(t *testing.T, cfg s3.Config, store *s3.Backend, key string) error{
	"object": func(t *testing.T, _ s3.Config, store *s3.Backend, key string) error {
		return putObject(t, store, "bucket/"+key, backend.CompleteOptions{})
	},
	"part": func(t *testing.T, _ s3.Config, store *s3.Backend, key string) error {
		up, _, _ := putParts(t, store, "bucket/"+key, "t")
		return finishUpload(t, store, up)
	},
	"part after a restart": func(t *testing.T, cfg s3.Config, store *s3.Backend, key string) error {
		up, _, _ := putParts(t, store, "bucket/"+key, "t")
		return finishUpload(t, openObjects(t, cfg), up)
	},
	"record": func(t *testing.T, cfg s3.Config, _ *s3.Backend, key string) error {
		cfg.Bucket = "bucket"
		_, err := openRecords(t, cfg).Create(t.Context(), key, []byte(payload))
		return err
	},
}

func putObject(t *testing.T, store *s3.Backend, name string, opts backend.CompleteOptions) error {
	t.Helper()
	opts.Token = "t"
	opts.Size = int64(len(payload))
	opts.CRC64 = crc64nvme.Checksum([]byte(payload))
	_, err := store.Put(t.Context(), storagetest.At(name), []byte(payload), opts)
	return err
}

func sendPart(t *testing.T, store *s3.Backend, up backend.Upload) (backend.Part, error) {
	sink, err := store.OpenPart(t.Context(), up, 1, 0, int64(len(payload)))
	if err != nil {
		return backend.Part{}, err
	}
	defer sink.Discard()
	if _, err := sink.ReadFrom(strings.NewReader(payload)); err != nil {
		return backend.Part{}, err
	}
	return sink.Commit(t.Context())
}

func finishUpload(t *testing.T, store *s3.Backend, up backend.Upload) error {
	part, err := sendPart(t, store, up)
	if err != nil {
		return err
	}
	_, err = store.Complete(t.Context(), up, []backend.Part{part}, backend.CompleteOptions{Token: "t", Size: part.Size, CRC64: part.CRC64})
	return err
}

func hasContent(c s3test.Call) bool { return c.Op == "PutObject" || c.Op == "UploadPart" }

// echoCRC responds with the CRC of the request, as AWS does.
func echoCRC(c s3test.Call) s3test.Fault {
	return s3test.Fault{Header: http.Header{headerCRC: c.Header.Values(headerCRC)}}
}

func badRequest(code, message string) s3test.Fault {
	return s3test.Fault{Status: 400, Raw: "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>"}
}

func TestDamageIsDetectedIfServerIgnoresCRC(t *testing.T) {
	for name, upload := range uploads {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := s3test.NewFake(t)
			f.Ignore(headerCRC)
			// The first upload succeeds, which must not count as proof that the server verifies the CRC.
			f.SetFaults(func(c s3test.Call) s3test.Fault { return s3test.Fault{Damage: hasContent(c) && c.N == 2} })
			cfg := s3.Config{Endpoint: f.Endpoint}
			store := openObjects(t, cfg)
			for _, key := range []string{"first", "damaged"} {
				err := upload(t, cfg, store, key)
				if got := string(f.Objects()["bucket/"+key]); err != nil || got != payload {
					t.Errorf("%s: stored %q, error %v; want %q", key, got, err, payload)
				}
			}
		})
	}
}

func TestMD5IsSentUntilServerEchoesCRC(t *testing.T) {
	const rounds = 5
	for name, test := range map[string]struct {
		respond            func(s3test.Call) s3test.Fault
		wantMD5, wantNoCRC int32
	}{
		"echoes": {respond: echoCRC, wantMD5: 2},
		"ignores": {
			respond: func(s3test.Call) s3test.Fault { return s3test.Fault{} },
			wantMD5: 2 * rounds,
		},
		"echoes only for objects": {
			respond: func(c s3test.Call) s3test.Fault {
				if c.Op == "PutObject" {
					return echoCRC(c)
				}
				return s3test.Fault{}
			},
			wantMD5: 1 + rounds,
		},
		"accepts only one checksum": {
			respond: func(c s3test.Call) s3test.Fault {
				if c.Header.Get(headerCRC) != "" && c.Header.Get(headerMD5) != "" {
					return badRequest("InvalidRequest", "You can only specify one non-default checksum at a time.")
				}
				return echoCRC(c)
			},
			wantMD5: 1,
		},
		"rejects the CRC": {
			respond: func(c s3test.Call) s3test.Fault {
				if c.Header.Get("X-Amz-Checksum-Algorithm") != "" {
					return badRequest("InvalidArgument", "Unsupported header 'x-amz-checksum-crc64nvme' received")
				}
				return s3test.Fault{}
			},
			wantMD5:   2 * rounds,
			wantNoCRC: 2 * rounds,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := s3test.NewFake(t)
			f.Ignore("X-Amz-Checksum-Algorithm") // only respond echoes
			var withMD5, withoutCRC atomic.Int32
			f.SetFaults(func(c s3test.Call) s3test.Fault {
				if hasContent(c) && c.Header.Get(headerMD5) != "" {
					withMD5.Add(1)
				}
				if hasContent(c) && c.Header.Get(headerCRC) == "" {
					withoutCRC.Add(1)
				}
				if !hasContent(c) && c.Op != "CreateMultipartUpload" {
					return s3test.Fault{}
				}
				faulttest.Hit(t)
				return test.respond(c)
			})
			store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
			for i := range rounds {
				up, _, _ := putParts(t, store, fmt.Sprint("bucket/parts", i), "t")
				if _, err := sendPart(t, store, up); err != nil {
					t.Fatal(err)
				}
				if err := putObject(t, store, fmt.Sprint("bucket/object", i), backend.CompleteOptions{}); err != nil {
					t.Fatal(err)
				}
			}
			if withMD5.Load() != test.wantMD5 || withoutCRC.Load() != test.wantNoCRC {
				t.Errorf("%d requests with MD5 and %d without CRC, want %d and %d",
					withMD5.Load(), withoutCRC.Load(), test.wantMD5, test.wantNoCRC)
			}
		})
	}
}

func TestTruncatedRequestIsRetried(t *testing.T) {
	for cause, fault := range map[string]s3test.Fault{
		"MinIO": badRequest("IncompleteBody", "You did not provide the number of bytes"),
		"R2":    badRequest("ClientDisconnect", "Client disconnected"),
		"B2":    badRequest("InvalidRequest", "The request body was too small"),
		"proxy": {Status: 400, Raw: "<html>Bad Request</html>"},
	} {
		for name, upload := range uploads {
			t.Run(cause+"/"+name, func(t *testing.T) {
				t.Parallel()
				f := s3test.NewFake(t)
				var first atomic.Value
				f.SetFaults(func(c s3test.Call) s3test.Fault {
					if !hasContent(c) {
						return s3test.Fault{}
					}
					headers := c.Header.Get(headerCRC) + " " + c.Header.Get(headerMD5)
					if first.CompareAndSwap(nil, headers) {
						return fault
					}
					if headers != first.Load() {
						t.Errorf("retry has the checksums %q, want %q", headers, first.Load())
					}
					return s3test.Fault{}
				})
				cfg := s3.Config{Endpoint: f.Endpoint}
				if err := upload(t, cfg, openObjects(t, cfg), "k"); err != nil || string(f.Objects()["bucket/k"]) != payload {
					t.Errorf("upload failed: %v", err)
				}
			})
		}
	}
}

func TestPermanentRejectionEndsUpload(t *testing.T) {
	for name, test := range map[string]struct {
		fault s3test.Fault
		kind  storage.Kind
		parts int // requests
	}{
		"always truncated": {badRequest("IncompleteBody", ""), storage.ErrInvalid, objstore.Attempts},
		"invalid argument": {badRequest("InvalidArgument", ""), storage.ErrInvalid, 1},
		"too large":        {badRequest("EntityTooLarge", "The body is too large"), storage.ErrInvalid, 1},
		"WORM":             {badRequest("InvalidRequest", "Object is WORM protected"), storage.ErrInvalid, 1},
		"disabled key":     {badRequest("KMS.DisabledException", ""), storage.ErrDenied, 1},
		"locked":           {s3test.Fault{Status: 409, Code: "ObjectLockedByBucketPolicy"}, storage.ErrDenied, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := s3test.NewFake(t)
			store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
			up, _, _ := putParts(t, store, "bucket/k", "t")
			f.SetFaults(func(s3test.Call) s3test.Fault { return test.fault })
			_, err := sendPart(t, store, up)
			wantKind(t, err, test.kind)
			if n := f.Calls("UploadPart"); n != test.parts {
				t.Errorf("sent %d requests, want %d", n, test.parts)
			}
		})
	}
}

func TestLockedObjectIsSentOnce(t *testing.T) {
	f := s3test.NewFake(t)
	store := openObjects(t, s3.Config{Endpoint: f.Endpoint})
	publish(t, store, "bucket/k")
	info, err := store.Stat(t.Context(), storagetest.At("bucket/k"))
	if err != nil {
		t.Fatal(err)
	}
	f.SetFaults(func(c s3test.Call) s3test.Fault {
		if hasContent(c) {
			return s3test.Fault{Status: 409, Code: "ObjectLockedByBucketPolicy"}
		}
		return s3test.Fault{}
	})
	err = putObject(t, store, "bucket/k", backend.CompleteOptions{Replace: true, ReplaceETag: info.ETag})
	// ErrNotPermitted lets a sync continue with its other files.
	if n := f.Calls("PutObject"); n != 1 || !errors.Is(err, backend.ErrNotPermitted) {
		t.Errorf("sent %d requests, error %v; want 1 and ErrNotPermitted", n, err)
	}
}
