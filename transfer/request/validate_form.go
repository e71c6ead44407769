package request

import (
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Limits on multipart forms, in bytes unless noted otherwise.
const (
	// maxFormParts and maxPartHeaders are counts.
	maxFormParts   = 1000
	maxPartHeaders = 16
	maxBoundary    = 70
	maxPartName    = 1 << 10
	// maxFormText limits the total size of all parts' texts, names and headers.
	maxFormText = 1 << 20
)

// formField is the field name in errors about a form.
const formField = "upload.form"

// normalizeForm validates a form and normalizes its sources and headers. Errors identify a part by its position,
// starting at 1, and never quote its content.
func normalizeForm(s *Spec) *errcode.Error {
	f := &s.Outgoing.Form
	if len(f.Parts) == 0 {
		if f.Subtype != "" || f.Boundary != "" {
			return errcode.Invalid(errcode.Form, formField, "form must have at least one part")
		}
		return nil
	}
	if !oneOf(&f.Subtype, formData, "related", "mixed") {
		return errcode.Invalid(errcode.Form, formField, "form subtype must be form-data, related or mixed")
	}
	if len(f.Parts) > maxFormParts {
		return errcode.Invalid(errcode.Form, formField, "too many form parts: maximum is %d, got %d", maxFormParts, len(f.Parts))
	}
	if !validBoundary(f.Boundary) {
		return errcode.Invalid(errcode.Form, formField,
			"boundary must be 1 to %d letters, digits, spaces or '()+_,-./:=? and must not end in a space (RFC 2046)", maxBoundary)
	}
	f.Parts = f.TypedParts()
	total := 0
	for i := range f.Parts {
		p := &f.Parts[i]
		if err := p.normalize(f, i+1); err != nil {
			return err
		}
		total += p.textSize()
	}
	if total > maxFormText {
		return errcode.Invalid(errcode.Form, formField, "form text, names and headers must not exceed %d bytes in total", maxFormText)
	}
	return nil
}

// validBoundary reports whether b is a valid multipart boundary (RFC 2046, section 5.1.1). An empty boundary is
// allowed, because one is generated later.
func validBoundary(b string) bool {
	return len(b) <= maxBoundary && chars.Only(b, "'()+_,-./:=? ") && !strings.HasSuffix(b, " ")
}

func (p *FormPart) textSize() int {
	n := len(p.Name) + len(p.FileName) + len(p.Text)
	for _, h := range p.Headers {
		n += len(h.Name) + len(h.Value)
	}
	return n
}

func (p *FormPart) normalize(f *Form, number int) *errcode.Error {
	switch {
	case p.Name == "" && f.Subtype == formData:
		return errcode.Invalid(errcode.Form, formField, "part %d has no name", number)
	case !validPartName(p.Name):
		return errcode.Invalid(errcode.Form, formField, "name of part %d is too long or contains invalid UTF-8 or a control character", number)
	case !validPartName(p.FileName) || strings.ContainsAny(p.FileName, `/\`):
		return errcode.Invalid(errcode.Form, formField, "file name of part %d is too long or contains invalid UTF-8, a slash or a control character", number)
	case !p.Source.IsZero() && p.Text != "":
		return errcode.Invalid(errcode.Form, formField, "part %d cannot have both text and a source", number)
	case f.Boundary != "" && strings.Contains(p.Text, f.Boundary):
		return errcode.Invalid(errcode.Form, formField, "text of part %d contains the boundary", number)
	}
	if err := p.normalizeHeaders(number); err != nil {
		return err
	}
	if p.Source.IsZero() {
		return nil
	}
	parsed, err := place.ParseStored(p.Source.URL(), formField)
	p.Source = parsed
	return err
}

func validPartName(name string) bool {
	return len(name) <= maxPartName && chars.Plain(name)
}

// normalizeHeaders rejects headers that the form sets itself or that are not allowed in any request.
func (p *FormPart) normalizeHeaders(number int) *errcode.Error {
	if len(p.Headers) > maxPartHeaders {
		return errcode.Invalid(errcode.Form, formField, "part %d has more than %d headers", number, maxPartHeaders)
	}
	headers, err := place.NormalizeHeaders(p.Headers)
	if err != nil {
		return errcode.Invalid(errcode.Form, formField, "part %d: %s", number, err.Message)
	}
	for _, h := range headers {
		switch h.Name {
		case "Content-Disposition", "Content-Transfer-Encoding":
			return errcode.Invalid(errcode.Form, formField, "part %d: %s is set by godwit and cannot be overridden", number, h.Name)
		}
	}
	p.Headers = headers
	return nil
}
