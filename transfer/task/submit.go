package task

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"maps"
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Vars holds the variable values for a Submit task's template. ID and Destination describe a member, and Name is the
// last segment of that destination. Group and Task are the IDs of the completion group and the task.
type Vars struct{ ID, Name, Destination, Group, Task string }

// VarsOf returns the template variables for a group member, given its ID and canonical destination. The IDs in the
// result have no namespace prefix.
func VarsOf(member, destination, group, task string) Vars {
	return Vars{
		ID:          namespace.Plain(member),
		Name:        lastSegment(destination),
		Destination: destination,
		Group:       namespace.Plain(group),
		Task:        namespace.Plain(task),
	}
}

// lastSegment returns the last segment of a destination's path. It is percent-decoded, unless decoding would introduce
// a slash.
func lastSegment(destination string) string {
	path := place.Literal(destination)
	scheme := place.SchemeOf(destination)
	if scheme.TakesHTTPOptions() {
		path, _, _ = strings.Cut(path, "?")
	}
	name := path[strings.LastIndexByte(path, '/')+1:]
	if plain, err := url.PathUnescape(name); scheme.HasHost() && err == nil && !strings.Contains(plain, "/") {
		return plain
	}
	return name
}

func (v Vars) values() map[string]string {
	return map[string]string{"id": v.ID, "name": v.Name, "destination": v.Destination, "group": v.Group, "task": v.Task}
}

// Expand returns the transfer for one member of a group. It replaces the variables in the template's source, mirrors,
// destination, label values and group, derives the ID from the task and the member, and normalizes the result. In
// server URLs, values are percent-encoded, so that each stays one segment or parameter. Elsewhere they are used
// unchanged, and rejected if the result is invalid.
//
// It fails with template.invalid or an error from request.Normalize.
func Expand(template request.Spec, v Vars) (request.Spec, *errcode.Error) {
	e := expander{values: v.values()}
	out := template
	out.ID = submitID(v.Task, v.ID)
	out.Source.Place = e.expandPlace(template.Source.Place, "submit.transfer.source")
	out.Destination.Place = e.expandPlace(template.Destination.Place, "submit.transfer.destination")
	out.Group = e.expandText(template.Group, "submit.transfer.group")
	out.Mirrors = slices.Clone(template.Mirrors)
	for i, mirror := range template.Mirrors {
		out.Mirrors[i] = e.expandPlace(mirror, "submit.transfer.mirrors")
	}
	out.Labels = maps.Clone(template.Labels)
	for _, key := range slices.Sorted(maps.Keys(template.Labels)) {
		out.Labels[key] = e.expandText(template.Labels[key], "submit.transfer.labels")
	}
	if e.err != nil {
		return request.Spec{}, e.err
	}
	return request.Normalize(out)
}

// submitID returns the id of the transfer that a task creates for a member. It is the same on
// every node and in every attempt.
func submitID(task, member string) string {
	sum := sha256.Sum256([]byte(task + "\x00" + member))
	return "s" + strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:16]))
}

// expander replaces variables and keeps the first error.
type expander struct {
	values map[string]string
	err    *errcode.Error
}

func (e *expander) expandText(text, field string) string { return e.expand(text, field, e.values) }

// expandPlace replaces the variables in a source or a destination.
func (e *expander) expandPlace(template place.Place, field string) place.Place {
	text := template.URL()
	switch scheme := template.Scheme(); {
	case scheme.IsLocal():
		return place.Of(place.FromLiteral(e.expand(place.Literal(text), field, e.values)))
	case !scheme.HasHost():
		return place.Of(e.expand(text, field, e.values))
	}
	_, authority, _ := strings.Cut(text, "://")
	if i := strings.IndexAny(authority, "/?#"); i >= 0 {
		authority = authority[:i]
	}
	if strings.ContainsAny(authority, "{}") && e.err == nil {
		// Variables can hold untrusted file names, which must not control which server is contacted.
		e.err = errcode.Invalid(errcode.Template, field, "URL host must not contain variables")
	}
	encoded := make(map[string]string, len(e.values))
	for name, value := range e.values {
		encoded[name] = percentEncode(value)
	}
	return place.Of(e.expand(text, field, encoded))
}

func (e *expander) expand(text, field string, values map[string]string) string {
	out, err := request.ExpandTemplate(text, field, values)
	e.err = cmp.Or(e.err, err)
	return out
}

// percentEncode encodes all but unreserved characters (RFC 3986, section 2.3).
func percentEncode(s string) string {
	return strings.ReplaceAll(url.QueryEscape(s), "+", "%20")
}

// checkTemplate returns an error if a template cannot produce a valid transfer. It tries the template with a sample
// file, object and web URL, and accepts it if any of them works.
func checkTemplate(template *request.Spec) *errcode.Error {
	if template == nil {
		return errcode.Invalid(errcode.Template, "submit.transfer", "template is required")
	}
	var first *errcode.Error
	for _, destination := range []string{"file:///folder/name", "s3://bucket/name", "https://host/name"} {
		_, err := Expand(*template, VarsOf("member", destination, "group", "task"))
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return first
}
