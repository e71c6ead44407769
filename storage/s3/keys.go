package s3

import (
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"iter"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"godwit/storage"
)

const (
	// maxListing bounds a page of keys in bytes. Some servers ignore max-keys.
	maxListing = 64 << 20
	// maxEmptyPages is how many pages in a row may have no key. S3 sends such pages where many
	// objects were deleted.
	maxEmptyPages = 10_000
)

// ErrBadListing is a cause of storage.ErrInvalid: the responses of a server do not add up to a complete
// listing.
var ErrBadListing = errors.New("the server's listing cannot be used")

// Key is an object or a common prefix in a listing.
type Key struct {
	// Name is the whole key.
	Name string
	// Prefix marks a common prefix, which has only a name.
	Prefix bool
	// Size is in bytes, -1 if the server reports none.
	Size    int64
	ModTime time.Time
	ETag    string
}

// KeyQuery selects the keys of a listing, as the parameters of ListObjectsV2 do.
type KeyQuery struct {
	Bucket, Prefix, Delimiter, After string
}

// Keys yields the keys of a bucket in the order of the server. An error ends the sequence.
func (s *Objects) Keys(ctx context.Context, q KeyQuery) iter.Seq2[Key, error] {
	return func(yield func(Key, error) bool) {
		if err := s.pageThrough(ctx, q, yield); err != nil {
			yield(Key{}, err)
		}
	}
}

func (s *Objects) pageThrough(ctx context.Context, q KeyQuery, yield func(Key, error) bool) error {
	const op = "list"
	if err := ValidateBucket(q.Bucket); err != nil {
		return err
	}
	name := q.Bucket + "/" + q.Prefix
	bad := func(err error) error {
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: fmt.Errorf("%w: %w", ErrBadListing, err)}
	}
	query := q.values()
	seen := map[uint64]bool{}
	for empty := 0; empty < maxEmptyPages; empty++ {
		var body string
		err := s.retryRead(ctx, op, name, func(ctx context.Context, t *exchange) (err error) {
			// Avoid the listing functions of minio-go, which treat any XML or HTML as an empty
			// bucket, and follow a repeating token forever. GetBucketPolicy is its only GET on a
			// bucket that returns the raw body, so call that and replace its query.
			t.query = strings.ReplaceAll(query.Encode(), "+", "%20")
			body, err = s.core.GetBucketPolicy(ctx, q.Bucket)
			return err
		})
		if err != nil {
			return err
		}
		page, err := parseKeyPage(body, q.Prefix)
		if err != nil {
			return bad(err)
		}
		last := ""
		for _, key := range page.keys {
			if last, empty = key.Name, -1; !yield(key, nil) {
				return nil
			}
		}
		if !page.truncated {
			return nil
		}
		position := xxhash.Sum64String(page.token + "\x00" + page.marker + "\x00" + last)
		if seen[position] || cmp.Or(page.token, page.marker, last) == "" {
			return bad(errors.New("it does not advance from one page to the next"))
		}
		seen[position] = true
		page.advance(query, last)
	}
	return bad(fmt.Errorf("%d pages in a row are empty", maxEmptyPages))
}

func (q KeyQuery) values() url.Values {
	query := url.Values{"list-type": {"2"}, "encoding-type": {"url"}, "max-keys": {strconv.Itoa(maxPage)}}
	for name, value := range map[string]string{"prefix": q.Prefix, "delimiter": q.Delimiter, "start-after": q.After} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// keyPage is one response to ListObjects, of either version.
type keyPage struct {
	keys          []Key
	truncated     bool
	token, marker string
}

// advance updates a query to request the next page. A server without tokens supports only the first
// version of ListObjects.
func (p keyPage) advance(query url.Values, last string) {
	query.Del("start-after")
	if p.token != "" {
		query.Set("continuation-token", p.token)
		return
	}
	query.Del("list-type")
	query.Del("continuation-token")
	query.Set("marker", cmp.Or(p.marker, last))
}

// parseKeyPage parses a page of a listing, whose keys must all begin with prefix.
func parseKeyPage(body, prefix string) (keyPage, error) {
	var doc struct {
		XMLName                                         xml.Name
		IsTruncated                                     *bool
		EncodingType, NextContinuationToken, NextMarker string
		Contents                                        []struct {
			Key, LastModified, ETag string
			Size                    *int64
		}
		CommonPrefixes []struct{ Prefix string }
	}
	if err := xml.NewDecoder(strings.NewReader(body)).Decode(&doc); err != nil || doc.IsTruncated == nil && doc.XMLName.Local != "ListBucketResult" {
		return keyPage{}, errors.New("the response is not a list of objects")
	}
	var failure error
	decode := func(name string) string {
		var err error
		if doc.EncodingType == "url" {
			name, err = url.QueryUnescape(name)
		}
		if err != nil || name == "" || !strings.HasPrefix(name, prefix) {
			failure = errors.New("a key is malformed or lacks the requested prefix")
		}
		return name
	}
	page := keyPage{token: doc.NextContinuationToken, truncated: cmp.Or(doc.NextContinuationToken, doc.NextMarker) != ""}
	if doc.IsTruncated != nil {
		page.truncated = *doc.IsTruncated
	}
	if page.truncated && page.token == "" && doc.NextMarker != "" {
		page.marker = decode(doc.NextMarker)
	}
	var prefixes []Key
	for _, p := range doc.CommonPrefixes {
		prefixes = append(prefixes, Key{Name: decode(p.Prefix), Prefix: true, Size: -1})
	}
	for _, object := range doc.Contents {
		key := Key{Name: decode(object.Key), Size: -1, ETag: strings.Trim(object.ETag, `"`)}
		key.ModTime, _ = time.Parse(time.RFC3339Nano, object.LastModified) // zero if the server reports none
		if object.Size != nil {
			key.Size = max(*object.Size, -1)
		}
		// Merge the prefixes into the keys instead of sorting both, so that callers can still
		// detect a server that does not sort.
		for len(prefixes) > 0 && prefixes[0].Name < key.Name {
			page.keys, prefixes = append(page.keys, prefixes[0]), prefixes[1:]
		}
		page.keys = append(page.keys, key)
	}
	page.keys = append(page.keys, prefixes...)
	return page, failure
}
