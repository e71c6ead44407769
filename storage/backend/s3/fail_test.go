package s3

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/storage"
	"godwit/storage/backend"
)

func TestFailSaysNothingSecret(t *testing.T) {
	_, x := newExchange(context.Background(), "bucket")
	secret := "X-Amz-Signature=canary"
	for _, err := range []error{
		&url.Error{Op: "Put", URL: "http://user:canary@host/b/k?" + secret, Err: errors.New("broken pipe")},
		minio.ErrorResponse{StatusCode: 403, Code: "SignatureDoesNotMatch", Message: "StringToSign canary"},
		minio.ErrorResponse{StatusCode: 500, Code: "500\n" + strings.Repeat("x", 500), RequestID: "id\x1b[31m"},
	} {
		text := x.fail("put", "b/k", kindWrite, err).Error()
		if strings.Contains(text, "canary") || strings.ContainsAny(text, "\n\x1b") || len(text) > 300 {
			t.Errorf("error says %q", text)
		}
	}
}

func TestClockSkewIsNamed(t *testing.T) {
	_, x := newExchange(context.Background(), "bucket")
	err := x.fail("put", "k", kindWrite, minio.ErrorResponse{StatusCode: 403, Code: "RequestTimeTooSkewed"})
	if !errors.Is(err, storage.ErrDenied) || !errors.Is(err, backend.ErrWrongClock) || !strings.Contains(err.Error(), "clock") {
		t.Errorf("got %v", err)
	}
}

func TestKeysArePlaceholders(t *testing.T) {
	cfg := Config{Keys: Keys{ID: "canary", Secret: "canary", Session: "canary"}}
	for _, text := range []string{
		fmt.Sprint(cfg), fmt.Sprintf("%+v", cfg), fmt.Sprintf("%#v", cfg.Keys), cfg.Keys.LogValue().String(),
	} {
		if strings.Contains(text, "canary") {
			t.Errorf("prints %q", text)
		}
	}
}

func TestCompleteOutcome(t *testing.T) {
	opts := backend.CompleteOptions{Token: "ours", Size: 10, CRC64: 7}
	ours := backend.Info{Token: "ours", Size: 10, CRC64: 7, HasCRC64: true}
	other := backend.Info{Token: "theirs", Size: 10}
	kind := func(k storage.Kind) error { return &storage.Error{Op: "x", Kind: k} }
	absent := kind(storage.ErrNotFound)
	hidden := &storage.Error{Kind: storage.ErrDenied, Err: &ResponseError{Status: 403, Code: codeAccessDenied}}
	for name, test := range map[string]struct {
		err     error
		info    backend.Info
		statErr error
		want    storage.Kind
	}{
		"done":                        {nil, ours, nil, ""},
		"done, nobody can look":       {nil, backend.Info{}, kind(storage.ErrUnavailable), storage.ErrUnknown},
		"done, not there yet":         {nil, backend.Info{}, absent, storage.ErrUnknown},
		"done, but another's":         {nil, other, nil, backend.ErrNoUpload},
		"done, may not look":          {nil, backend.Info{}, hidden, ""},
		"412, may not look":           {kind(storage.ErrExists), backend.Info{}, hidden, storage.ErrExists},
		"reply lost, ours":            {kind(storage.ErrUnknown), ours, nil, ""},
		"reply lost, nothing":         {kind(storage.ErrUnknown), backend.Info{}, absent, storage.ErrUnknown},
		"reply lost, another's":       {kind(storage.ErrUnknown), other, nil, storage.ErrUnknown},
		"412, ours":                   {kind(storage.ErrExists), ours, nil, ""},
		"412, another's":              {kind(storage.ErrExists), other, nil, storage.ErrExists},
		"412, gone again":             {kind(storage.ErrExists), backend.Info{}, absent, storage.ErrConflict},
		"412, nobody can look":        {kind(storage.ErrExists), backend.Info{}, kind(storage.ErrUnavailable), storage.ErrUnknown},
		"no upload, ours":             {kind(backend.ErrNoUpload), ours, nil, ""},
		"no upload, nothing":          {kind(backend.ErrNoUpload), backend.Info{}, absent, backend.ErrNoUpload},
		"no upload, another's":        {kind(backend.ErrNoUpload), other, nil, backend.ErrNoUpload},
		"409, nothing":                {kind(storage.ErrConflict), backend.Info{}, absent, storage.ErrConflict},
		"ours, but of another size":   {nil, backend.Info{Token: "ours", Size: 9}, nil, storage.ErrCorrupt},
		"ours, but of other content":  {nil, backend.Info{Token: "ours", Size: 10, CRC64: 8, HasCRC64: true}, nil, storage.ErrCorrupt},
		"ours, checksum not known":    {nil, backend.Info{Token: "ours", Size: 10}, nil, ""},
		"reply lost, ours, corrupted": {kind(storage.ErrUnknown), backend.Info{Token: "ours", Size: 1}, nil, storage.ErrCorrupt},
	} {
		if got, _ := completeOutcome(opts, test.err, test.info, test.statErr); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// If the parts have equal sizes, any two parts are enough to get all offsets right, whichever parts
// are missing.
func TestAssignOffsetsOfEqualParts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.Int64Range(1, 1<<30).Draw(t, "size")
		count := rapid.IntRange(2, 50).Draw(t, "count")
		last := rapid.Int64Range(1, size).Draw(t, "last")
		var all, listed []backend.Part
		for n := 1; n <= count; n++ {
			p := backend.Part{Number: n, Size: size}
			if n == count {
				p.Size = last
			}
			if rapid.Bool().Draw(t, "there") {
				listed = append(listed, p)
				p.Offset = int64(n-1) * size
				all = append(all, p)
			}
		}
		placed := assignOffsets(listed, 0)
		if len(all) >= 2 && len(placed) != len(all) {
			t.Fatalf("placed %d of %d", len(placed), len(all))
		}
		for i, p := range placed {
			if len(all) >= 2 && p != all[i] {
				t.Fatalf("placed %+v, want %+v", p, all[i])
			}
		}
	})
}

// If the part sizes grow, the parts before the first gap get the right offsets, and the others are
// omitted.
func TestAssignOffsetsOfGrowingParts(t *testing.T) {
	parts := []backend.Part{{Number: 1, Size: 5}, {Number: 2, Size: 5}, {Number: 3, Size: 10}, {Number: 5, Size: 10}}
	placed := assignOffsets(parts, 0)
	if len(placed) != 3 || placed[2].Offset != 10 {
		t.Errorf("placed %+v", placed)
	}
	if placed := assignOffsets([]backend.Part{{Number: 4, Size: 3}}, 0); len(placed) != 0 {
		t.Errorf("placed %+v without knowing any other part", placed)
	}
	if placed := assignOffsets([]backend.Part{{Number: 4, Size: 3}}, 8); len(placed) != 1 || placed[0].Offset != 24 {
		t.Errorf("placed %+v in a known layout", placed)
	}
}

func TestLayouts(t *testing.T) {
	var l layouts
	l.add("u", 1, 0, 3)
	if l.get("u") != 0 {
		t.Error("the first part alone proves a layout")
	}
	l.add("u", 3, 20, 4)
	if l.get("u") != 10 {
		t.Errorf("learnt %d", l.get("u"))
	}
	l.add("u", 4, 35, 4)
	if l.get("u") != unequal {
		t.Errorf("learnt %d from parts that differ", l.get("u"))
	}
	l.forget("u")
	if l.get("u") != 0 {
		t.Error("remembers what it forgot")
	}
	for i := range maxLayouts + 10 {
		l.add(fmt.Sprint(i), 2, 5, 5)
	}
	if len(l.size) > maxLayouts {
		t.Errorf("remembers %d uploads", len(l.size))
	}
}

func TestCRCText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		crc := rapid.Uint64().Draw(t, "crc")
		if got, ok := decodeCRC(encodeCRC(crc)); !ok || got != crc {
			t.Fatalf("%x became %x", crc, got)
		}
	})
	for _, bad := range []string{"", "AAAA", "AAAAAAAAAAA=-3", "not base64"} {
		if _, ok := decodeCRC(bad); ok {
			t.Errorf("%q is read as a checksum", bad)
		}
	}
}
