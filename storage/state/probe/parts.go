package probe

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
)

// Parts checks that multipart uploads work, are published atomically and only once, and can be aborted. It writes to
// the given location, which must be unused, and removes the object afterwards.
func Parts(ctx context.Context, store backend.PartWriter, at backend.Location) Report {
	p := &objectProbe{store: store, at: at}
	defer p.cleanup(ctx)
	report := Report{Safe: true}
	for _, check := range []struct {
		name string
		run  func(context.Context) finding
	}{
		{"publish", p.publish},
		{"publish again", p.publishAgain},
		{"keep what is there", p.keepExisting},
		{"damaged part", p.damaged},
		{"abort", p.abort},
	} {
		f := check.run(ctx)
		report.add(check.name, f)
		if f.outcome == Unknown {
			break
		}
	}
	return report
}

// objectProbe holds the state for one run of the object store checks.
type objectProbe struct {
	store backend.PartWriter
	at    backend.Location
	// published is the upload that was completed by the publish check.
	published testUpload
	uploads   []backend.Upload
}

// testUpload is an upload of a single small part.
type testUpload struct {
	up    backend.Upload
	parts []backend.Part
	opts  backend.CompleteOptions
}

// build starts an upload and stores its only part.
func (p *objectProbe) build(ctx context.Context) (testUpload, error) {
	body := []byte("probe " + rand.Text())
	b := testUpload{opts: backend.CompleteOptions{
		Token: "probe-" + rand.Text(),
		Size:  int64(len(body)),
		CRC64: crc64nvme.Checksum(body),
	}}
	var err error
	b.up, err = p.store.Begin(ctx, p.at, backend.BeginOptions{Token: b.opts.Token, Size: b.opts.Size})
	if err != nil {
		return b, err
	}
	p.uploads = append(p.uploads, b.up)
	w, err := p.store.OpenPart(ctx, b.up, 1, 0, b.opts.Size)
	if err != nil {
		return b, err
	}
	defer w.Discard()
	if _, err := w.ReadFrom(bytes.NewReader(body)); err != nil {
		return b, err
	}
	part, err := w.Commit(ctx)
	b.parts = []backend.Part{part}
	return b, err
}

func (p *objectProbe) publish(ctx context.Context) finding {
	b, err := p.build(ctx)
	if err != nil {
		return unknown(err)
	}
	if _, err := p.store.Stat(ctx, p.at); !errors.Is(err, storage.ErrNotFound) {
		return failed("object was visible before the upload completed")
	}
	if _, err := p.store.Complete(ctx, b.up, b.parts, b.opts); err != nil {
		return unknown(err)
	}
	p.published = b
	info, err := p.store.Stat(ctx, p.at)
	switch {
	case err != nil:
		return unknown(err)
	case info.Size != b.opts.Size || (info.HasCRC64 && info.CRC64 != b.opts.CRC64):
		return failed("stored object does not match the uploaded data")
	case info.Token != b.opts.Token:
		return failed("store does not preserve the object's writer token")
	case !info.HasCRC64 && p.at.Scheme().HasBuckets(): // folders never store checksums
		return warned("store does not keep checksums; to verify copies, use 'godwit check --content'")
	}
	return passed("object became visible only after the upload completed")
}

func (p *objectProbe) publishAgain(ctx context.Context) finding {
	b := p.published
	if _, err := p.store.Complete(ctx, b.up, b.parts, b.opts); err != nil {
		return failed("failed to complete the upload a second time: %v", err)
	}
	return passed("completing an upload is idempotent")
}

func (p *objectProbe) keepExisting(ctx context.Context) finding {
	b, err := p.build(ctx)
	if err != nil {
		return unknown(err)
	}
	b.opts.OnlyCondition = true
	_, err = p.store.Complete(ctx, b.up, b.parts, b.opts)
	if errors.Is(err, storage.ErrUnsupported) {
		return failed("store does not support conditional writes")
	}
	if f, ok := expectRefused(err, storage.ErrExists); !ok {
		return f
	}
	return passed("existing object was not replaced")
}

func (p *objectProbe) damaged(ctx context.Context) finding {
	b, err := p.build(ctx)
	if err != nil {
		return unknown(err)
	}
	b.parts[0].ETag = "0123456789abcdef0123456789abcdef"
	b.opts.Replace = true
	_, err = p.store.Complete(ctx, b.up, b.parts, b.opts)
	if f, ok := expectRefused(err, backend.ErrPartLost, storage.ErrInvalid); !ok {
		return f
	}
	return passed("mismatched part was rejected")
}

func (p *objectProbe) abort(ctx context.Context) finding {
	for _, up := range p.uploads {
		for range 2 {
			if err := p.store.Abort(ctx, up); err != nil {
				return unknown(err)
			}
		}
	}
	last := p.uploads[len(p.uploads)-1]
	if _, err := p.store.ListParts(ctx, last); !errors.Is(err, backend.ErrNoUpload) {
		return failed("aborted upload still has parts")
	}
	return passed("aborted upload was removed")
}

func (p *objectProbe) cleanup(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	for _, up := range p.uploads {
		_ = p.store.Abort(ctx, up)
	}
	if p.published.up.Name != "" {
		_ = p.store.Remove(ctx, p.at)
	}
}
