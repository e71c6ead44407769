package s3

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/s3/aws"
)

// tagging is the XML body of GetObjectTagging and PutObjectTagging. minio-go's own type is not used, because it allows
// fewer characters than S3 does.
type tagging struct {
	XMLName xml.Name `xml:"Tagging"`
	Tags    []tag    `xml:"TagSet>Tag"`
}

type tag struct{ Key, Value string }

// errUnreadableTags is the cause reported for an empty response, which Ceph 16 sends for tags that it cannot decode.
var errUnreadableTags = errors.New("failed to read object tags")

var errTagsMissing = errors.New("server did not store the tags")

func hasTags(header http.Header) bool {
	count := header.Get(headerTags + "-Count")
	return count != "" && count != "0"
}

// tags returns an object's tags. A server without tag support may respond with the object itself, which is reported as
// ErrUnsupported.
func (s *Backend) tags(ctx context.Context, name string) (tags map[string]string, err error) {
	bucket, key, _ := strings.Cut(name, "/")
	var set tagging
	var isObject, isEmpty bool
	err = s.retryRead(ctx, "read tags", name, func(ctx context.Context, t *exchange) error {
		t.query = "tagging="
		t.answer = new(bytes.Buffer)
		_, err := s.core.GetObjectTagging(ctx, bucket, key, minio.GetObjectTaggingOptions{})
		if xml.Unmarshal(t.answer.Bytes(), &set) == nil {
			return nil
		}
		isObject = t.received.Get("Last-Modified") != "" && t.received.Get("ETag") != ""
		isEmpty = errors.Is(err, io.EOF) && t.received != nil && len(bytes.TrimSpace(t.answer.Bytes())) == 0
		if isObject || isEmpty {
			return nil
		}
		return err
	})
	if isObject {
		return nil, &storage.Error{Op: "read tags", Name: name, Kind: storage.ErrUnsupported}
	}
	if isEmpty {
		return nil, &storage.Error{Op: "read tags", Name: name, Kind: storage.ErrInvalid, Err: errUnreadableTags}
	}
	tags = map[string]string{}
	for _, tag := range set.Tags {
		tags[tag.Key] = tag.Value
	}
	return tags, err
}

// putTags replaces an object's tags. The caller must read the tags first, because a server without tag support might
// overwrite the object with the request body.
func (s *Backend) putTags(ctx context.Context, name string, tags map[string]string) error {
	bucket, key, _ := strings.Cut(name, "/")
	var set tagging
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		set.Tags = append(set.Tags, tag{key, tags[key]})
	}
	body, err := xml.Marshal(set)
	if err != nil {
		return err
	}
	opts := minio.PutObjectOptions{DisableContentSha256: true, ContentType: "application/xml"}
	return objstore.Retry(ctx, func() error {
		ctx, t, end := newUpload(ctx, bucket, body, nil)
		defer end()
		t.query = "tagging="
		if _, err := s.core.PutObject(ctx, bucket, key, bytes.NewReader(body), int64(len(body)), encodeMD5(body), "", opts); err != nil {
			return t.fail("write tags", name, kindWrite, err)
		}
		return nil
	})
}

// mayDropTags reports whether the server may lose the tags of a multipart upload, or of a copy that replaces the
// metadata. Ceph 16 loses both.
func (s *Backend) mayDropTags() bool { return !aws.IsAWS(s.cfg.Endpoint) }

// restoreTags sets the tags of a newly written object if they are missing. PutObjectTagging has no precondition, so
// isOurs must first confirm that no other writer replaced the object.
func (s *Backend) restoreTags(ctx context.Context, name string, want map[string]string, isOurs func(backend.Info) bool) error {
	if len(want) == 0 || !s.mayDropTags() {
		return nil
	}
	err := s.checkTags(ctx, name, want)
	if !errors.Is(err, errTagsMissing) && !errors.Is(err, errUnreadableTags) {
		return err
	}
	current, _, err := s.head(ctx, name)
	if err != nil {
		return err
	}
	if !isOurs(current) {
		return &storage.Error{Op: "write tags", Name: name, Kind: storage.ErrMismatch, Err: errOtherVersion}
	}
	if err := s.putTags(ctx, name, want); err != nil {
		return err
	}
	return s.checkTags(ctx, name, want)
}

// checkTags returns errTagsMissing if the object does not have all tags in want. Extra tags are allowed.
func (s *Backend) checkTags(ctx context.Context, name string, want map[string]string) error {
	have, err := s.tags(ctx, name)
	if err != nil {
		return err
	}
	for key, value := range want {
		if kept, found := have[key]; !found || kept != value {
			return &storage.Error{Op: "write tags", Name: name, Kind: storage.ErrInvalid, Err: errTagsMissing}
		}
	}
	return nil
}

// tagsToRestore saves an object's tags before it is copied onto itself, on servers that may drop them during the copy.
// It also writes them back once, to fail before the copy if they could not be restored.
func (s *Backend) tagsToRestore(ctx context.Context, name string, tagged bool) (map[string]string, error) {
	if !s.mayDropTags() {
		return nil, nil
	}
	tags, err := s.tags(ctx, name)
	switch {
	case err != nil && (tagged || errors.Is(err, storage.ErrUnavailable)):
		return nil, err
	case len(tags) == 0:
		return nil, nil
	}
	return tags, s.putTags(ctx, name, tags)
}

// restoreRequestedTags calls restoreTags with the tags in opts.Header. It ignores errors, because the object is already
// published and the credentials may be write-only. A move verifies the tags separately.
func (s *Backend) restoreRequestedTags(ctx context.Context, name, etag string, opts backend.CompleteOptions) {
	values, _ := url.ParseQuery(opts.Header.Get(headerTags)) // the server rejects a malformed header
	tags := map[string]string{}
	for key := range values {
		tags[key] = values.Get(key)
	}
	_ = s.restoreTags(ctx, name, tags, func(current backend.Info) bool {
		return current.ETag == etag || current.Token == opts.Token
	})
}
