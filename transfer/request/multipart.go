package request

import (
	"slices"
	"strings"

	"godwit/transfer/place"
)

// Segment is a piece of an upload's content: either literal text or a stored source.
type Segment struct {
	Text []byte
	// Source is the file:// or s3:// URL to read the segment from, or zero if the segment is literal text. Pin is the
	// version that the source must have.
	Source place.Place
	Pin    Pin
}

// Size returns the segment's length in bytes.
func (s Segment) Size() int64 {
	if s.Source.IsZero() {
		return int64(len(s.Text))
	}
	return s.Pin.Size
}

// Content returns the segments that make up an upload's content, in order. The result is deterministic.
func (s *Spec) Content() []Segment {
	if len(s.Outgoing.Form.Parts) > 0 {
		return s.Outgoing.Form.segments()
	}
	return []Segment{{Source: s.Source.Place, Pin: s.Outgoing.SourcePin}}
}

// ContentSize returns the length of an upload's content in bytes.
func (s *Spec) ContentSize() (n int64) {
	for _, segment := range s.Content() {
		n += segment.Size()
	}
	return n
}

// ContentType returns the media type of an upload's content, which is used unless the user's
// headers specify one.
func (s *Spec) ContentType() string {
	if f := &s.Outgoing.Form; len(f.Parts) > 0 {
		return `multipart/` + f.Subtype + `; boundary="` + f.Boundary + `"`
	}
	return BinaryType
}

// BinaryType is the default media type for files.
const BinaryType = "application/octet-stream"

// TypedParts returns a copy of the form's parts with a default Content-Type added to each file that lacks one. A part
// without a type is treated as text (RFC 7578, section 4.4), and some servers then do not store the file.
func (f *Form) TypedParts() []FormPart {
	isType := func(h place.Header) bool { return strings.EqualFold(h.Name, "Content-Type") }
	typed := slices.Clone(f.Parts)
	for i, p := range typed {
		if !p.Source.IsZero() && !slices.ContainsFunc(p.Headers, isType) {
			typed[i].Headers = append(slices.Clip(p.Headers), place.Header{Name: "Content-Type", Value: BinaryType})
		}
	}
	return typed
}

// segments encodes the form according to RFC 2046, section 5.1.1.
func (f *Form) segments() (out []Segment) {
	var text strings.Builder
	for i := range f.Parts {
		p := &f.Parts[i]
		if i > 0 {
			text.WriteString("\r\n")
		}
		text.WriteString("--" + f.Boundary + "\r\n")
		p.writeHeader(&text, f.Subtype)
		if p.Source.IsZero() {
			text.WriteString(p.Text)
			continue
		}
		out = append(out, Segment{Text: []byte(text.String())}, Segment{Source: p.Source, Pin: p.Pin})
		text.Reset()
	}
	text.WriteString("\r\n--" + f.Boundary + "--\r\n")
	return append(out, Segment{Text: []byte(text.String())})
}

func (p *FormPart) writeHeader(w *strings.Builder, subtype string) {
	if subtype == formData {
		w.WriteString(`Content-Disposition: form-data; name="` + escapeQuoted(p.Name) + `"`)
		if p.FileName != "" {
			w.WriteString(`; filename="` + escapeQuoted(p.FileName) + `"`)
		}
		w.WriteString("\r\n")
	} else if p.FileName != "" {
		w.WriteString(`Content-Disposition: attachment; filename="` + escapeQuoted(p.FileName) + "\"\r\n")
	}
	for _, h := range p.Headers {
		w.WriteString(h.Name + ": " + h.Value + "\r\n")
	}
	w.WriteString("\r\n")
}

// formData is the subtype that browsers send (RFC 7578).
const formData = "form-data"

// escapeQuoted writes a name as browsers do (WHATWG HTML, multipart/form-data
// encoding).
func escapeQuoted(name string) string {
	return strings.NewReplacer("\r", "%0D", "\n", "%0A", `"`, "%22").Replace(name)
}
