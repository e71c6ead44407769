package gcstest

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// resource returns the JSON API representation of an object.
func (c *call) resource(o *Object) Object {
	shown := *o
	shown.Data = nil // a session keeps its last reply
	shown.MediaLink = c.origin + "/storage/v1/b/" + o.Bucket + "/o/" + url.PathEscape(o.Name) + "?alt=media"
	return shown
}

func (c *call) get(o *Object) reply {
	switch {
	case c.query.Get("alt") != "media":
		return replyJSON(http.StatusOK, c.resource(o))
	case c.MetadataWithMedia:
		return getXML(o)
	}
	return media(o)
}

// media sends content as the JSON API does, without metadata.
func media(o *Object) reply {
	return func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Type", cmp.Or(o.ContentType, "application/octet-stream"))
		h.Set("X-Goog-Generation", generationOf(o))
		h.Set("X-Goog-Stored-Content-Length", strconv.Itoa(o.Size))
		h.Set("X-Goog-Stored-Content-Encoding", cmp.Or(o.ContentEncoding, "identity"))
		h["X-Goog-Hash"] = []string{"crc32c=" + o.CRC32C, "md5=" + o.MD5}
		if o.ContentEncoding == "gzip" && !strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			if plain, err := gzip.NewReader(bytes.NewReader(o.Data)); err == nil {
				_, _ = io.Copy(w, plain) // the client may be gone
			}
			return
		}
		if o.Size == 0 && r.Header.Get("Range") != "" {
			w.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
			return
		}
		setIfAny(h, "Content-Encoding", o.ContentEncoding)
		http.ServeContent(w, r, "", o.TimeCreated, bytes.NewReader(o.Data))
	}
}

// getXML sends content as the XML API does, with metadata.
func getXML(o *Object) reply {
	return func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Cache-Control", cmp.Or(o.CacheControl, "private, max-age=0"))
		setIfAny(h, "Content-Disposition", o.ContentDisposition)
		setIfAny(h, "Content-Language", o.ContentLanguage)
		setIfAny(h, "X-Goog-Custom-Time", o.CustomTime)
		send := media(o)
		for name, value := range o.Metadata {
			h.Set("x-goog-meta-"+name, value)
			if !httpguts.ValidHeaderFieldName(name) {
				send = verbatim(media(o))
			}
		}
		send(w, r)
	}
}

// verbatim wraps a reply so that its headers are sent unmodified, as the real service does. Package net/http would drop
// headers with invalid names.
func verbatim(send reply) reply {
	return func(w http.ResponseWriter, r *http.Request) {
		resp := httptest.NewRecorder()
		maps.Copy(resp.Header(), w.Header())
		send(resp, r)
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			panic(err)
		}
		defer conn.Close()
		fmt.Fprintf(conn, "HTTP/1.1 %d %s\r\n", resp.Code, http.StatusText(resp.Code))
		for name, values := range resp.Header() {
			fmt.Fprintf(conn, "%s: %s\r\n", name, strings.Join(values, ","))
		}
		fmt.Fprintf(conn, "Connection: close\r\n\r\n%s", resp.Body)
	}
}

func setIfAny(h http.Header, name, value string) {
	if value != "" {
		h.Set(name, value)
	}
}

func (c *call) list(bucket string) reply {
	if refusal := c.admit(bucket, "list"); refusal != nil {
		return refusal
	}
	objects := c.buckets[bucket].objects
	prefix := c.query.Get("prefix")
	delimiter := c.query.Get("delimiter")
	first := max(c.query.Get("startOffset"), c.query.Get("pageToken"))
	page := fields{"kind": "storage#objects"}
	var items []Object
	var prefixes []string
	for _, key := range slices.Sorted(maps.Keys(objects)) {
		rest, below := strings.CutPrefix(key, prefix)
		if !below || key < first || (len(prefixes) > 0 && strings.HasPrefix(key, prefixes[len(prefixes)-1])) {
			continue
		}
		if len(items)+len(prefixes) == c.PageSize {
			page["nextPageToken"] = key
			break
		}
		if folder, _, nested := strings.Cut(rest, delimiter); nested && delimiter != "" {
			prefixes = append(prefixes, prefix+folder+delimiter)
			page["prefixes"] = prefixes
		} else {
			items = append(items, c.resource(objects[key]))
			page["items"] = items
		}
	}
	return replyJSON(http.StatusOK, page)
}

func (c *call) listBuckets() reply {
	if c.query.Get("project") == "" {
		return invalid("Required parameter: project")
	}
	var items []fields
	for _, name := range slices.Sorted(maps.Keys(c.buckets)) {
		items = append(items, fields{"name": name, "timeCreated": "2020-01-01T00:00:00Z"})
	}
	return replyJSON(http.StatusOK, fields{"kind": "storage#buckets", "items": items})
}
