package autoindex

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// jsonEntry has the fields of both the nginx and the Caddy format.
type jsonEntry struct {
	Name jsonName
	Size *int64
	// nginx fields.
	Type, MTime string
	// Caddy fields.
	URL     string
	IsDir   *bool     `json:"is_dir"`
	ModTime time.Time `json:"mod_time"`
}

// jsonName is a JSON string that preserves invalid UTF-8. nginx sends such bytes unchanged, and package json would
// replace them.
type jsonName string

// UnmarshalJSON copies invalid UTF-8 bytes and decodes the text between them. Such bytes are never part of an escape
// sequence.
func (n *jsonName) UnmarshalJSON(quoted []byte) error {
	if utf8.Valid(quoted) {
		return json.Unmarshal(quoted, (*string)(n))
	}
	var name []byte
	part := make([]byte, 0, len(quoted))
	for len(quoted) > 0 {
		r, size := utf8.DecodeRune(quoted)
		char := quoted[:size]
		quoted = quoted[size:]
		if r != utf8.RuneError || size > 1 {
			part = append(part, char...)
			continue
		}
		var text string
		if err := json.Unmarshal(append(part, '"'), &text); err != nil {
			return err
		}
		name = append(name, text...)
		name = append(name, char...)
		part = append(part[:0], '"')
	}
	var last string
	err := json.Unmarshal(part, &last)
	*n = jsonName(string(name) + last)
	return err
}

func parseJSON(r io.Reader, add func(backend.Info) error) error {
	limited := &io.LimitedReader{R: r, N: maxToken}
	unreadable := func(err error) error {
		if limited.N == 0 {
			return tokenTooLong()
		}
		return jsonError(err)
	}
	in := json.NewDecoder(limited)
	if _, err := in.Token(); err != nil {
		return unreadable(err)
	}
	caddyEntries := 0
	for in.More() {
		var raw json.RawMessage
		if err := in.Decode(&raw); err != nil {
			return unreadable(err)
		}
		limited.N = maxToken
		var e jsonEntry
		if json.Unmarshal(raw, &e) != nil {
			return notIndex()
		}
		entry, ok := e.info()
		if !ok {
			return notIndex()
		}
		if err := add(entry); err != nil {
			return err
		}
		if e.IsDir != nil {
			caddyEntries++
		}
	}
	if _, err := in.Token(); err != nil {
		return unreadable(err)
	}
	if _, err := in.Token(); !errors.Is(err, io.EOF) || limited.N == 0 {
		return unreadable(err)
	}
	return checkCaddyLimit(caddyEntries)
}

func jsonError(err error) error {
	_, syntax := errors.AsType[*json.SyntaxError](err)
	switch _, coded := errors.AsType[*errcode.Error](err); {
	case coded:
		return err
	case err == nil, syntax && !strings.Contains(err.Error(), "unexpected end"):
		return notIndex()
	}
	return cutShort()
}

func (e jsonEntry) info() (backend.Info, bool) {
	entry := backend.Info{Path: string(e.Name), Size: content.UnknownSize}
	switch {
	case e.IsDir != nil:
		// Take the name from the URL, because only the URL preserves bytes that are not valid
		// UTF-8.
		name, err := url.PathUnescape(strings.TrimPrefix(e.URL, "./"))
		if err != nil {
			return entry, false
		}
		entry.Path = strings.TrimSuffix(name, "/")
		entry.Dir = *e.IsDir
		entry.ModTime = e.ModTime.Truncate(time.Second)
	case e.Type == "file", e.Type == "directory", e.Type == "other":
		var err error
		if entry.ModTime, err = http.ParseTime(e.MTime); err != nil {
			return entry, false
		}
		entry.Dir = e.Type == "directory"
		entry.Special = e.Type == "other"
	default:
		return entry, false
	}
	entry.Precision = time.Second
	if e.Size != nil && *e.Size >= 0 && !entry.Dir && !entry.Special {
		entry.Size = *e.Size
	}
	return entry, entry.Path != ""
}
