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
	"unicode/utf8"

	"github.com/cespare/xxhash/v2"

	"godwit/storage"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/walk"
)

const (
	opList = "list"
	// maxListing is the maximum size of a listing page in bytes. Some servers ignore max-keys.
	maxListing = 64 << 20
	// listTimeout is the default timeout for a listing page. A server backed by hard disks can take minutes for a large
	// folder.
	listTimeout = 5 * time.Minute
	// firstListTimeout is used instead of listTimeout until an attempt times out, so that a lost response does not
	// stall the listing for minutes.
	firstListTimeout = time.Minute
)

// errBadListing is the cause of storage.ErrInvalid when the server's responses do not form a complete listing.
var errBadListing = errors.New("invalid listing from server")

// keyQuery extends objstore.KeyQuery with methods for building S3 requests.
type keyQuery objstore.KeyQuery

// keys yields a bucket's keys in the server's order, possibly including some before q.After. It stops after an error.
func (s *Backend) keys(ctx context.Context, q keyQuery) iter.Seq2[objstore.Key, error] {
	return func(yield func(objstore.Key, error) bool) {
		if err := s.pageThrough(ctx, q, yield); err != nil {
			yield(objstore.Key{}, err)
		}
	}
}

func (s *Backend) pageThrough(ctx context.Context, q keyQuery, yield func(objstore.Key, error) bool) error {
	if err := ValidateBucket(q.Bucket); err != nil {
		return err
	}
	decoder := &keyDecoder{
		prefix: q.Prefix,
		firstKey: func(name string) (string, error) {
			return s.firstKey(ctx, keyQuery{Bucket: q.Bucket, Prefix: name, Timeout: q.Timeout})
		},
	}
	query := q.values()
	seen := map[uint64]bool{}
	var progress walk.Progress
	for {
		if e := progress.Page(); e != nil {
			return q.bad(e)
		}
		var page keyPage
		begun := len(seen) > 0
		err := objstore.KeyQuery(q).RequestPage(ctx, begun, func() (err error) {
			page, err = s.keyPage(ctx, q, query)
			return err
		})
		if err == nil && page.byFolder && query.Has("start-after") {
			q.After = q.startByFolder()
			query = q.values()
			page, err = s.keyPage(ctx, q, query)
		}
		if err != nil {
			return err
		}
		if err := page.decode(decoder); errors.Is(err, errBadKey) {
			return q.bad(err)
		} else if err != nil {
			return err
		}
		last := ""
		for _, key := range page.keys {
			last = key.Name
			if e := progress.Entry(key.Name); e != nil {
				return q.bad(e)
			}
			if q.Ahead && !begun {
				continue // skip the first page; see keyQuery.values
			}
			if !yield(key, nil) {
				return nil
			}
		}
		if !page.truncated {
			return nil
		}
		position := xxhash.Sum64String(page.token + "\x00" + page.marker + "\x00" + last)
		if seen[position] || cmp.Or(page.token, page.marker, last) == "" {
			return q.bad(errors.New("pagination does not advance"))
		}
		seen[position] = true
		page.advance(query, last)
	}
}

// keyPage fetches one page of a listing, without decoding its keys.
func (s *Backend) keyPage(ctx context.Context, q keyQuery, query url.Values) (keyPage, error) {
	var body, server string
	send := func(ctx context.Context, t *exchange) (err error) {
		// Avoid minio-go's listing functions, which treat any XML or HTML response as an empty bucket and loop forever
		// on a repeated continuation token. GetBucketPolicy is its only bucket-level GET that returns the raw body, so
		// call that and override the query string.
		t.query = strings.ReplaceAll(query.Encode(), "+", "%20")
		body, err = s.core.GetBucketPolicy(ctx, q.Bucket)
		server = t.received.Get("Server")
		return err
	}
	timeout := firstListTimeout
	err := objstore.Retry(ctx, func() error {
		err := readWithin(ctx, cmp.Or(q.Timeout, timeout), opList, q.name(), send)
		if errors.Is(err, context.DeadlineExceeded) {
			timeout = listTimeout
		}
		return err
	})
	if err != nil {
		return keyPage{}, err
	}
	page, err := parseKeyPage(body)
	if err != nil {
		return keyPage{}, q.bad(err)
	}
	page.byFolder = strings.HasPrefix(server, "SeaweedFS")
	return page, nil
}

// firstKey returns the first key with the prefix q.Prefix, as encoded by the server. It returns "" if there is none or
// if the server rejects the prefix.
func (s *Backend) firstKey(ctx context.Context, q keyQuery) (string, error) {
	query := q.values()
	query.Set("max-keys", "1")
	page, err := s.keyPage(ctx, q, query)
	if kind := storage.KindOf(err); kind == storage.ErrDenied || kind == storage.ErrInvalid {
		return "", nil
	}
	if len(page.keys) == 0 {
		return "", err
	}
	return page.keys[0].Name, nil
}

func (q keyQuery) name() string { return q.Bucket + "/" + q.Prefix }

// startByFolder returns the After value to use with servers that list one folder at a time instead of in key order.
// Such a server skips the folder "a/" when asked to start after "a" or "a.b", so the result is moved back to sort
// before any folder that could be skipped this way.
func (q keyQuery) startByFolder() string {
	path := strings.TrimPrefix(q.After, q.Prefix)
	if i := strings.IndexFunc(path, func(r rune) bool { return r < '/' }); i >= 0 {
		path = path[:i]
	}
	path = strings.TrimRight(path, "/")
	_, size := utf8.DecodeLastRuneInString(path)
	path = strings.TrimRight(path[:len(path)-size], "/")
	if path == "" {
		return ""
	}
	if strings.HasPrefix(q.After, q.Prefix+path+"/") { // the server would skip the folder containing q.After
		return keyQuery{Prefix: q.Prefix, After: q.Prefix + path}.startByFolder()
	}
	return q.Prefix + path
}

func (q keyQuery) bad(err error) error {
	return &storage.Error{
		Op:   opList,
		Name: q.name(),
		Kind: storage.ErrInvalid,
		Err:  fmt.Errorf("%w: %w", errBadListing, err),
	}
}

// values returns the query parameters for the first page. When prefetching, that page is only used to obtain a
// continuation token, because some servers apply start-after as a filter, which would hide keys that they list out of
// order.
func (q keyQuery) values() url.Values {
	query := url.Values{"list-type": {"2"}, "encoding-type": {"url"}, "max-keys": {strconv.Itoa(maxPage)}}
	for name, value := range map[string]string{"prefix": q.Prefix, "delimiter": q.Delimiter, "start-after": q.After} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if q.Ahead {
		query.Set("max-keys", "1")
	}
	return query
}

// keyPage is one ListObjects or ListObjectsV2 response.
type keyPage struct {
	// prefixes holds the common prefixes until decode merges them into keys.
	keys, prefixes []objstore.Key
	// declared is set if the response declares that its keys are URL-encoded.
	declared, truncated bool
	token, marker       string
	// byFolder is set for a server that lists folder by folder, so that "a/b" comes before "a.b".
	byFolder bool
}

// advance updates query to request the next page. If the server sent no continuation token, it falls back to
// ListObjects V1.
func (p keyPage) advance(query url.Values, last string) {
	query.Del("start-after")
	query.Set("max-keys", strconv.Itoa(maxPage))
	if p.token != "" {
		query.Set("continuation-token", p.token)
		return
	}
	query.Del("list-type")
	query.Del("continuation-token")
	query.Set("marker", cmp.Or(p.marker, last))
}

func parseKeyPage(body string) (keyPage, error) {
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
	err := xml.NewDecoder(strings.NewReader(body)).Decode(&doc)
	isListing := doc.IsTruncated != nil || doc.XMLName.Local == "ListBucketResult"
	if err != nil || !isListing {
		return keyPage{}, errors.New("response is not a valid object listing")
	}
	page := keyPage{
		token:     doc.NextContinuationToken,
		truncated: cmp.Or(doc.NextContinuationToken, doc.NextMarker) != "",
	}
	page.declared = strings.EqualFold(doc.EncodingType, "url")
	if doc.IsTruncated != nil {
		page.truncated = *doc.IsTruncated
	}
	if page.truncated && page.token == "" {
		page.marker = doc.NextMarker
	}
	for _, p := range doc.CommonPrefixes {
		page.prefixes = append(page.prefixes, objstore.Key{Name: p.Prefix, Prefix: true, Size: -1})
	}
	for _, object := range doc.Contents {
		key := objstore.Key{Name: object.Key, Size: -1, ETag: strings.Trim(object.ETag, `"`)}
		key.ModTime, _ = time.Parse(time.RFC3339Nano, object.LastModified) // zero if the server reports none
		if object.Size != nil {
			key.Size = max(*object.Size, -1)
		}
		page.keys = append(page.keys, key)
	}
	return page, nil
}

// decode decodes the names of a page, and merges its common prefixes into its keys.
func (p *keyPage) decode(d *keyDecoder) (err error) {
	for _, keys := range [][]objstore.Key{p.keys, p.prefixes} {
		for i := range keys {
			if keys[i].Name, err = d.decode(keys[i].Name, p.declared); err != nil {
				return err
			}
		}
	}
	// Merge the prefixes into the keys instead of sorting both, so that callers can still
	// detect a server that does not sort.
	merged := make([]objstore.Key, 0, len(p.keys)+len(p.prefixes))
	for _, key := range p.keys {
		for len(p.prefixes) > 0 && p.prefixes[0].Name < key.Name {
			merged = append(merged, p.prefixes[0])
			p.prefixes = p.prefixes[1:]
		}
		merged = append(merged, key)
	}
	p.keys = append(merged, p.prefixes...)
	if p.marker != "" {
		p.marker, err = d.likely(p.marker, p.declared)
	}
	return err
}
