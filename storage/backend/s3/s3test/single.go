package s3test

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	headerCRC  = "X-Amz-Checksum-Crc64nvme"
	headerTags = "X-Amz-Tagging"
)

// metadata lists the request headers that are stored with an object.
func metadata(h http.Header) http.Header {
	standard := []string{
		"Content-Type", "Content-Encoding", "Content-Disposition", "Content-Language", "Cache-Control", "Expires",
		headerTags, "X-Amz-Storage-Class", "X-Amz-Website-Redirect-Location",
		"X-Amz-Server-Side-Encryption", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id",
	}
	kept := make(http.Header)
	for k, v := range h {
		if strings.HasPrefix(k, "X-Amz-Meta-") || slices.Contains(standard, k) {
			kept[k] = v
		}
	}
	return kept
}

// store builds an object from a request body, checking its checksum.
func (f *Fake) store(req *request) (*object, *failure) {
	o := &object{size: req.size, meta: metadata(req.Header), modified: f.now()}
	if f.discard {
		o.etag = f.nextID("etag")
		return o, nil
	}
	o.body = req.body
	o.crc = req.crc
	o.etag = req.etag
	if want := f.condition(req, headerCRC); want != "" && want != encodeCRC(o.crc) {
		return nil, &failure{http.StatusBadRequest, "BadDigest"}
	}
	if want, _ := base64.StdEncoding.DecodeString(req.Header.Get("Content-Md5")); len(want) > 0 && hex.EncodeToString(want) != o.etag {
		return nil, &failure{http.StatusBadRequest, "BadDigest"}
	}
	return o, nil
}

func encodeCRC(crc uint64) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, crc))
}

func (f *Fake) putObject(req *request) (answer, *failure) {
	if failed := f.check(req); failed != nil {
		return answer{}, failed
	}
	o, failed := f.store(req)
	if failed != nil {
		return answer{}, failed
	}
	f.objects[req.name()] = o
	return answer{header: http.Header{"Etag": {quote(o.etag)}}}, nil
}

func (f *Fake) getObject(req *request) (answer, *failure) {
	o := f.objects[req.name()]
	if o == nil {
		return answer{}, &failure{http.StatusNotFound, "NoSuchKey"}
	}
	a := answer{header: maps.Clone(o.meta), body: o.body, status: http.StatusOK}
	a.header.Del(headerTags)
	if n := len(o.tags()); n > 0 && req.Method == http.MethodGet {
		a.header.Set(headerTags+"-Count", strconv.Itoa(n))
	}
	a.header.Set("ETag", quote(o.etag))
	a.header.Set("Last-Modified", o.modified.UTC().Format(http.TimeFormat))
	if o.checked {
		a.header.Set(headerCRC, encodeCRC(o.crc))
		a.header.Set("X-Amz-Checksum-Type", "FULL_OBJECT")
	}
	if from, ok := strings.CutPrefix(f.condition(req, "Range"), "bytes="); ok {
		offset := int64(0)
		last := o.size - 1
		if n, _ := fmt.Sscanf(from, "%d-%d", &offset, &last); n == 0 || offset >= o.size {
			return answer{}, &failure{http.StatusRequestedRangeNotSatisfiable, "InvalidRange"}
		}
		last = min(last, o.size-1)
		a.status = http.StatusPartialContent
		a.body = o.body[offset : last+1]
		a.header.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", offset, last, o.size))
	}
	a.header.Set("Content-Length", strconv.Itoa(len(a.body)))
	return a, nil
}

func (o *object) tags() url.Values {
	tags, _ := url.ParseQuery(o.meta.Get(headerTags)) // an invalid tag is dropped
	return tags
}

func (f *Fake) getTags(req *request) (answer, *failure) {
	type tag struct{ Key, Value string }
	var set struct {
		XMLName struct{} `xml:"Tagging"`
		Tags    []tag    `xml:"TagSet>Tag"`
	}
	o := f.objects[req.name()]
	if o == nil {
		return answer{}, &failure{http.StatusNotFound, "NoSuchKey"}
	}
	tags := o.tags()
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		set.Tags = append(set.Tags, tag{key, tags.Get(key)})
	}
	return reply(set), nil
}

func (f *Fake) putTags(req *request) (answer, *failure) {
	var set struct {
		Tags []struct{ Key, Value string } `xml:"TagSet>Tag"`
	}
	if err := xml.Unmarshal(req.body, &set); err != nil {
		return answer{}, &failure{http.StatusBadRequest, "MalformedXML"}
	}
	o := f.objects[req.name()]
	if o == nil {
		return answer{}, &failure{http.StatusNotFound, "NoSuchKey"}
	}
	tags := url.Values{}
	for _, tag := range set.Tags {
		tags.Set(tag.Key, tag.Value)
	}
	o.meta.Set(headerTags, tags.Encode())
	return answer{}, nil
}

func (f *Fake) deleteObject(req *request) (answer, *failure) {
	if failed := f.check(req); failed != nil {
		return answer{}, failed
	}
	delete(f.objects, req.name())
	return answer{status: http.StatusNoContent}, nil
}

func (f *Fake) headBucket(*request) (answer, *failure) { return answer{}, nil }

func (f *Fake) listObjects(req *request) (answer, *failure) {
	type entry struct {
		Key          string
		LastModified string
		ETag         string
		Size         int64
	}
	type listing struct {
		XMLName               struct{} `xml:"ListBucketResult"`
		IsTruncated           bool
		NextContinuationToken string
		EncodingType          string `xml:",omitempty"`
		Contents              []entry
	}
	q := req.URL.Query()
	after := max(q.Get("start-after"), q.Get("continuation-token"))
	limit := pageLimit(q.Get("max-keys"))
	var page listing
	for _, name := range slices.Sorted(maps.Keys(f.objects)) {
		key, ok := strings.CutPrefix(name, req.bucket+"/")
		if !ok || !strings.HasPrefix(key, q.Get("prefix")) || key <= after {
			continue
		}
		if len(page.Contents) == limit {
			page.IsTruncated = true
			page.NextContinuationToken = page.Contents[limit-1].Key
			break
		}
		o := f.objects[name]
		page.Contents = append(page.Contents, entry{key, stamp(o.modified), quote(o.etag), o.size})
	}
	if f.EscapesKeys && q.Get("encoding-type") == "url" {
		page.EncodingType = "url"
		for i := range page.Contents {
			page.Contents[i].Key = url.QueryEscape(page.Contents[i].Key)
		}
	}
	return reply(page), nil
}

// pageLimit parses a page size. The default and the maximum in S3 are 1000.
func pageLimit(s string) int {
	n, err := strconv.Atoi(s)
	if err != nil || n < 1 || n > 1000 {
		return 1000
	}
	return n
}
