package httpupload

import (
	"encoding/xml"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

func TestNginxTakesWhole(t *testing.T) {
	base, files := startNginx(t)
	c := newClient(t, nil)
	for _, size := range []int64{0, 1, 100_000, 20 << 20} {
		for _, expect := range []bool{false, true} {
			name := strconv.FormatInt(size, 10) + strconv.FormatBool(expect)
			d, s := newUpload(outgoing.ProtocolPut, base+"/"+name, size)
			d.Outgoing.Expect = expect
			if _, f := send(t, c, d, s, 0, &noted{}); f != nil {
				t.Fatalf("the upload of %d bytes to nginx (Expect %t) failed: %+v", size, expect, f)
			}
			verify(t, filepath.Join(files, name), s.content)
		}
	}
}

// A truncated upload is not stored.
func TestNginxTakesNothingOfWhatBreaks(t *testing.T) {
	base, files := startNginx(t)
	d, s := newUpload(outgoing.ProtocolPut, base+"/f", 20<<20)
	s.failAt = 10 << 20
	s.err = errcode.Errorf(errcode.SourceChanged, "it is another")
	if _, f := send(t, newClient(t, nil), d, s, 0, &noted{}); failureCode(f) != errcode.SourceChanged || !f.Unknown {
		t.Errorf("the upload whose source changes halfway fails with %+v, want the code %s and Unknown", f, errcode.SourceChanged)
	}
	if _, err := os.Stat(filepath.Join(files, "f")); !os.IsNotExist(err) {
		t.Errorf("it is there: %v", err)
	}
	s.err = nil
	if _, f := send(t, newClient(t, nil), d, s, 0, &noted{}); f != nil {
		t.Errorf("the second attempt, with a readable source, failed: %+v", f)
	}
	verify(t, filepath.Join(files, "f"), s.content)
}

func TestNginxRefuses(t *testing.T) {
	base, _ := startNginx(t)
	c := newClient(t, nil)
	for _, expect := range []bool{false, true} {
		for range 10 {
			d, s := newUpload(outgoing.ProtocolPut, base+"/small/f", 4<<30)
			d.Outgoing.Expect = expect
			_, f := send(t, c, d, s, 0, &noted{})
			if failureCode(f) != errcode.UploadTooLarge || f.Unknown || s.read.Load() > 1<<30 {
				t.Fatalf("the upload of 4 GiB (Expect %t) fails with %+v after reading %d bytes, "+
					"want the code %s, not Unknown and at most 1 GiB read", expect, f, s.read.Load(), errcode.UploadTooLarge)
			}
		}
	}
	d, s := newUpload(outgoing.ProtocolPost, base+"/early", 4<<30)
	if _, f := send(t, c, d, s, 0, &noted{}); failureCode(f) != errcode.UploadIncomplete {
		t.Errorf("after an early success the upload fails with %+v, want the code %s", f, errcode.UploadIncomplete)
	}
	d, s = newUpload(outgoing.ProtocolRange, base+"/ranges", 1000)
	if _, f := send(t, c, d, s, 0, &noted{}); failureCode(f) != errcode.UploadProtocol || f.Err.Status != 501 {
		t.Errorf("the upload in ranges to nginx fails with %+v, want the code %s and status 501", f, errcode.UploadProtocol)
	}
}

// s3Part is the minimum size in bytes of every S3 part but the last.
const s3Part = 5 << 20

// presignS3 begins an upload of key and signs all that it needs.
func presignS3(t *testing.T, s s3Signer, key string, size int64) (*upload.Upload, *source) {
	t.Helper()
	resp, err := call(t, http.MethodPost, s.sign(http.MethodPost, key, url.Values{"uploads": {""}}))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var begun struct{ UploadId string } //nolint:revive // the name of an element
	if err := xml.NewDecoder(resp.Body).Decode(&begun); err != nil || begun.UploadId == "" {
		t.Fatalf("creating a multipart upload gives %s, the ID %q and the decoding error %v; want an ID and no error",
			resp.Status, begun.UploadId, err)
	}
	id := url.Values{"uploadId": {begun.UploadId}}
	d, content := newUpload(outgoing.ProtocolS3, s.sign(http.MethodPut, key, nil), size)
	d.Headers = nil
	d.Session.PartSize = s3Part
	p := &d.Outgoing.Presigned
	for n := range max(1, (size+s3Part-1)/s3Part) {
		p.PartURLs = append(p.PartURLs, s.sign(http.MethodPut, key,
			url.Values{"uploadId": id["uploadId"], "partNumber": {strconv.FormatInt(n+1, 10)}}))
	}
	p.CompleteURL = s.sign(http.MethodPost, key, id)
	p.AbortURL = s.sign(http.MethodDelete, key, id)
	p.ObjectURL = s.sign(http.MethodHead, key, nil)
	return d, content
}

func TestVersityTakesPresigned(t *testing.T) {
	s, dir := startVersity(t)
	c := newClient(t, nil)
	for _, size := range []int64{1, s3Part, 3*s3Part + 12345} {
		key := "o" + strconv.FormatInt(size, 10)
		d, content := presignS3(t, s, key, size)
		if _, f := send(t, c, d, content, 0, &noted{}); f != nil {
			t.Fatalf("the presigned upload of %d bytes failed: %+v; the response body is %s", size, f, f.Answer.Body)
		}
		verify(t, filepath.Join(dir, key), content.content)
	}
}

// The response to the completion is lost, and a second attempt finds the object.
func TestVersityCompletedBefore(t *testing.T) {
	s, dir := startVersity(t)
	c := newClient(t, nil)
	d, content := presignS3(t, s, "o", 2*s3Part+1)
	n := &noted{}
	if _, f := send(t, c, d, content, 0, n); f != nil {
		t.Fatalf("the first presigned upload failed: %+v", f)
	}
	d.Session.Parts = n.parts
	slices.SortFunc(d.Session.Parts, func(a, b outgoing.SessionPart) int { return a.Number - b.Number })
	content.read.Store(0)
	a, f := send(t, c, d, content, 0, &noted{})
	if f != nil || a.Redacted.StatusCode != 200 || content.read.Load() != 0 {
		t.Errorf("repeating a completed upload = %+v, %+v after reading %d bytes; want status 200, no failure and nothing read",
			a, f, content.read.Load())
	}
	verify(t, filepath.Join(dir, "o"), content.content)

	d.Outgoing.Presigned.ObjectURL = ""
	if _, f := send(t, c, d, content, 0, &noted{}); f == nil {
		t.Log("versitygw completes twice")
	} else if f.Err.Code != errcode.MaybeDuplicate {
		t.Errorf("repeating a completed upload without an object URL fails with %+v, want the code %s", f, errcode.MaybeDuplicate)
	}
}

func TestVersityAborts(t *testing.T) {
	s, dir := startVersity(t)
	c := newClient(t, nil)
	d, content := presignS3(t, s, "o", 2*s3Part)
	n := &noted{}
	stop := false
	d.Connections = 1
	d.Finishing = func() bool { was := stop; stop = true; return was }
	if _, f := send(t, c, d, content, 0, n); failureCode(f) != errcode.ShuttingDown || len(n.parts) != 1 {
		t.Fatalf("during a shutdown the upload sends the parts %v and fails with %+v, want one part and the code %s",
			n.parts, f, errcode.ShuttingDown)
	}
	for range 2 {
		if e := c.Discard(t.Context(), d, d.Outgoing.Presigned.AbortURL); e != nil {
			t.Errorf("Discard = %v, want nil, also for an upload that is already aborted", e)
		}
	}
	d.Finishing = nil
	_, f := send(t, c, d, content, 0, &noted{})
	if failureCode(f) != errcode.Status || f.Err.Status != 404 {
		t.Errorf("the upload after an abort fails with %+v, want the code %s and status 404", f, errcode.Status)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, ".sgwtmp", "multipart", "*", "*")); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
}

// An expired or wrong signature results in status 403, from which a resolver may recover.
func TestVersityRefusesSignatures(t *testing.T) {
	s, _ := startVersity(t)
	d, content := presignS3(t, s, "o", 1000)
	d.Outgoing.Presigned.PartURLs[0] += "0"
	_, f := send(t, newClient(t, nil), d, content, 0, &noted{})
	if failureCode(f) != errcode.Status || f.Err.Status != 403 {
		t.Errorf("the upload with a wrong signature fails with %+v, want the code %s and status 403", f, errcode.Status)
	}
}
