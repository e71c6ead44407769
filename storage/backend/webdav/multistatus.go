package webdav

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxElement limits how many bytes of XML may be read without completing an entry.
const maxElement = 1 << 20

// resource is a response element of a multistatus (RFC 4918, section 14.24).
type resource struct {
	Hrefs []string `xml:"DAV: href"`
	// Status is sent instead of the properties if the server cannot provide them.
	Status    string `xml:"DAV: status"`
	Propstats []struct {
		Status string `xml:"DAV: status"`
		Prop   struct {
			Type *struct {
				Collection *struct{} `xml:"DAV: collection"`
			} `xml:"DAV: resourcetype"`
			Length   string `xml:"DAV: getcontentlength"`
			Modified string `xml:"DAV: getlastmodified"`
			ETag     string `xml:"DAV: getetag"`
			FileID   string `xml:"http://owncloud.org/ns fileid"`
		} `xml:"DAV: prop"`
	} `xml:"DAV: propstat"`
}

// visitor is called for each resource in a multistatus response. It reports whether the resource is a listing entry;
// the listed folder itself is not.
type visitor func(*resource) (isEntry bool, err error)

// parseMultistatus calls each for every resource in a document. It returns nil only if the document is complete and has
// no trailing data. Trailing data matters because servers that fail in the middle of a listing close the document and
// then append their error message.
func parseMultistatus(body io.Reader, each visitor) error {
	limited := &io.LimitedReader{R: body, N: maxElement}
	decoder, err := newDecoder(limited)
	if err != nil {
		return unreadable(err)
	}
	var open, closed bool
	for {
		token, err := decoder.Token()
		switch token := token.(type) {
		case xml.StartElement:
			switch {
			case !open && (closed || token.Name != xml.Name{Space: "DAV:", Local: "multistatus"}):
				err = errors.New("root element is not multistatus")
			case !open:
				open = true
			case token.Name.Local == "error":
				err = errors.New("found an error instead of an entry")
			case token.Name.Local != "response":
				err = decoder.Skip()
			default:
				r := &resource{}
				if err = decoder.DecodeElement(r, &token); err != nil {
					break
				}
				isEntry, err := each(r)
				if err != nil {
					return err
				}
				if isEntry {
					limited.N = maxElement
				}
			}
		case xml.EndElement:
			open = false
			closed = true
		case xml.CharData:
			if len(bytes.Trim(token, " \t\r\n\ufeff")) > 0 {
				err = errors.New("unexpected text outside XML elements, possibly an error message")
			}
		}
		switch {
		case err == nil:
		case limited.N == 0:
			return unreadable(fmt.Errorf("more than %d MiB without a complete entry", maxElement>>20))
		case errors.Is(err, io.EOF) && closed:
			return nil
		default:
			return unreadable(err)
		}
	}
}

// unreadable returns the error for a multistatus response that cannot be parsed. Connection errors keep their code.
func unreadable(err error) *errcode.Error {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e
	}
	if errors.Is(err, io.EOF) {
		err = errors.New("response has no entries")
	}
	return errcode.Errorf(errcode.ListFailed, "invalid PROPFIND response: %v", err)
}

// href returns the resource's first href, or "" if it has none.
func (r *resource) href() string { return strings.TrimSpace(cmp.Or(r.Hrefs...)) }

// split returns the clean path of the resource's parent folder, and the resource's name in that
// folder. The name of the root is empty. The href may be a URL or an absolute path, and some
// servers do not escape it.
func (r *resource) split() (parent, name string) {
	href := r.href()
	if place.SchemeOf(href).HasHost() {
		href = strings.TrimPrefix(href, place.OriginOf(href))
	}
	parent, name = path.Split(strings.TrimRight(href, "/"))
	return path.Clean("/" + place.DecodeEscapes(parent)), place.DecodeEscapes(name)
}

// info returns the properties of the resource, leaving Path empty. If the server reports a status
// instead of properties, info returns that status as an error.
func (r *resource) info() (backend.Info, *errcode.Error) {
	info := backend.Info{Dir: strings.HasSuffix(r.href(), "/"), Size: content.UnknownSize, Precision: time.Second}
	status := statusOf(r.Status)
	described := len(r.Propstats) == 0
	for _, p := range r.Propstats {
		if statusOf(p.Status) == http.StatusInsufficientStorage {
			status = http.StatusInsufficientStorage
		}
		if statusOf(p.Status)/100 != 2 {
			continue
		}
		described = true
		if p.Prop.Type != nil {
			info.Dir = p.Prop.Type.Collection != nil
		}
		if size, ok := network.ParseNumber(strings.TrimSpace(p.Prop.Length)); ok {
			info.Size = size
		}
		if modified, ok := parseTime(strings.TrimSpace(p.Prop.Modified)); ok {
			info.ModTime = modified
		}
		if tag := strings.TrimSpace(p.Prop.ETag); tag != "" {
			info.ETag = tag
		}
	}
	if !described { // every resource has at least a type
		status = statusOf(r.Propstats[0].Status)
	}
	if status/100 != 2 {
		return info, network.StatusError(status, nil, time.Time{})
	}
	return info, nil
}

// hasFileID reports whether the resource has the file ID property, which Nextcloud and ownCloud use to track a file's
// shares and versions.
func (r *resource) hasFileID() bool {
	for _, p := range r.Propstats {
		if statusOf(p.Status)/100 == 2 && strings.TrimSpace(p.Prop.FileID) != "" {
			return true
		}
	}
	return false
}

// statusOf returns the status code in an HTTP status line. It returns 200 if the line is empty and 0 if it is invalid.
func statusOf(line string) int {
	fields := strings.Fields(line)
	if len(fields) == 0 {
		return http.StatusOK
	}
	status, _ := strconv.Atoi(fields[min(1, len(fields)-1)])
	return status
}

// parseTime parses an HTTP date, or one of the other forms that servers send for getlastmodified.
func parseTime(text string) (time.Time, bool) {
	for _, layout := range []string{http.TimeFormat, "Mon, _2 Jan 2006 15:04:05 GMT", time.RFC1123Z, time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC(), true
		}
	}
	return time.Time{}, false
}
