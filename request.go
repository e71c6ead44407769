package godwit

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	"godwit/internal/abspath"
	pb "godwit/protos/godwit/v1"
)

// defaultRetryFor is how long a transfer is retried without progress, like the background work of the command.
const defaultRetryFor = 14 * 24 * time.Hour

// keepLabel marks the work of an application. A node keeps such a transfer until it is acknowledged.
const keepLabel = "godwit/keep"

// Request describes a download of URL to Path, or an upload. ID and Queue begin with a letter or a digit.
// A URL with the scheme "file" copies a local file, so check the URLs that others give you.
type Request struct {
	ID           string             // optional: letters, digits and "_.-"; an equal request then finds its transfer
	URL, Path    string             // Path is a plain path; a download to "folder/" is named after its source
	Upload       bool               // sends Path or Form to URL; the files must stay unchanged until the end
	Method       string             // by default GET; PUT for an upload; POST, which is not repeated, for a form
	Header       http.Header        // for the server of URL
	Form         []Part             // a multipart body, in place of Path
	SHA256       string             // expected, in hexadecimal; other content fails the transfer
	Overwrite    bool               // permits an existing file, and replaces it; a download keeps one that matches SHA256
	HighPriority bool               // runs before other queued transfers
	RandomAccess bool               // fetches first what is read through Transfer.Open
	PauseOn      []int              // HTTP statuses that pause the transfer for Transfer.Renew; it fails after 7 days
	Queue        string             // the transfers of one queue run one at a time, in the order of their start
	Labels       map[string]string  // your own data, up to 256 bytes each
	Edit         func(*pb.Transfer) `json:"-"` // sets any other option of the API
}

// Part is a field of a form. It has a Text, or else the content of the file at Path.
type Part struct{ Name, Text, Path string }

// message translates a request.
func (m *Manager) message(r Request) (*pb.Transfer, error) {
	t := r.options()
	var file *pb.Endpoint
	var err error
	if r.Path != "" || len(r.Form) == 0 {
		if file, err = m.endpoint(r.Path); err != nil {
			return nil, err
		}
	}
	t.Source = &pb.Endpoint{Url: r.URL}
	t.Destination = file
	if r.Upload || len(r.Form) > 0 {
		t.Source, t.Destination = t.Destination, t.Source
	}
	if len(r.Form) > 0 {
		if t.Upload, err = m.form(r.Form); err != nil {
			return nil, err
		}
	}
	if r.Edit != nil {
		r.Edit(t)
	}
	if isEmptyPut(t) {
		message := "downloading with PUT and no body would truncate the file on the server; set Upload to upload the file at Path"
		return nil, &client.Error{Op: "create transfer", Code: "method.invalid", Field: "Upload", Message: message}
	}
	if t.RetryFor == nil && t.Retries == nil {
		t.RetryFor = durationpb.New(defaultRetryFor)
	}
	return t, nil
}

// isEmptyPut reports whether a request has probably forgotten Upload. With Overwrite, the response would replace the
// local file too. A node cannot tell, because the command and the API name the source and the destination.
func isEmptyPut(t *pb.Transfer) bool {
	hasBody := t.GetBody() != nil || t.GetBodySource() != nil
	return strings.EqualFold(t.GetMethod(), http.MethodPut) && pathOf(t.GetDestination()) != "" && !hasBody
}

// options translates all of a request but its places.
func (r Request) options() *pb.Transfer {
	t := &pb.Transfer{
		Id:           r.ID,
		Method:       r.Method,
		RandomAccess: r.RandomAccess,
		Group:        r.Queue,
		Labels:       map[string]string{keepLabel: "true"},
	}
	maps.Copy(t.Labels, r.Labels)
	for _, name := range slices.Sorted(maps.Keys(r.Header)) { // a repeated request must be equal
		for _, value := range r.Header[name] {
			t.Headers = append(t.Headers, &pb.Header{Name: name, Value: value})
		}
	}
	for _, status := range r.PauseOn {
		t.RecoverableStatuses = append(t.RecoverableStatuses, int32(status))
	}
	if r.SHA256 != "" {
		t.Checksums = &pb.Checksums{Sha256: strings.ToLower(r.SHA256)}
	}
	if r.Overwrite {
		t.IfExists = pb.ExistsPolicy_OVERWRITE
	}
	if r.HighPriority {
		t.Priority = pb.PriorityClass_HIGH
	}
	return t
}

func (m *Manager) form(parts []Part) (_ *pb.Upload, err error) {
	form := &pb.Form{}
	for _, p := range parts {
		part := &pb.FormPart{Name: p.Name, Text: p.Text}
		if p.Path != "" {
			part.FileName = filepath.Base(p.Path)
			if part.Source, err = m.endpoint(p.Path); err != nil {
				return nil, err
			}
		}
		form.Parts = append(form.Parts, part)
	}
	return &pb.Upload{Form: form}, nil
}

// endpoint translates a path. A service has its own folders, so only a manager from Open takes a relative one.
func (m *Manager) endpoint(path string) (*pb.Endpoint, error) {
	if path != "" && m.relay != nil {
		_, name := filepath.Split(path)
		var err error
		if path, err = abspath.Of(path); err != nil {
			return nil, err
		}
		if name == "" || name == "." || name == ".." {
			path = strings.TrimSuffix(path, "/") + "/"
		}
	}
	if !strings.HasPrefix(path, "/") {
		message := fmt.Sprintf("%q is not an absolute path", path)
		return nil, &client.Error{Op: "create transfer", Code: client.CodeInvalid, Field: "Path", Message: message}
	}
	return &pb.Endpoint{Url: (&url.URL{Scheme: "file", Path: path}).String()}, nil
}
