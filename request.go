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

// defaultRetryFor is how long a transfer is retried without progress. It matches the godwit command's default for
// background transfers.
const defaultRetryFor = 14 * 24 * time.Hour

// keepLabel marks transfers started by an application. A node keeps such a transfer until it is acknowledged.
const keepLabel = "godwit/keep"

// Request describes a download of URL to Path, or an upload. ID and Queue begin with a letter or digit. Validate
// untrusted URLs, which may name files.
type Request struct {
	ID           string             // optional: letters, digits and "_.-"; makes Start idempotent
	URL, Path    string             // Path is a file path; a download to "folder/" is named after its source
	Upload       bool               // sends Path or Form to URL; the files must not change during the upload
	Method       string             // defaults to GET, PUT for an upload, or POST (not retried) for a form
	Header       http.Header        // extra headers for requests to URL
	Form         []Part             // a multipart body to send instead of Path
	SHA256       string             // expected checksum in hex; a mismatch fails the transfer
	Overwrite    bool               // replaces an existing file; a download keeps a file that matches SHA256
	HighPriority bool               // runs before other queued transfers
	RandomAccess bool               // prioritizes the ranges read through Transfer.Open
	PauseOn      []int              // HTTP statuses that pause the transfer until Transfer.Renew; it fails after 7 days
	Queue        string             // transfers in the same queue run one at a time, in the order they were started
	Labels       map[string]string  // your own data, up to 256 bytes each
	Edit         func(*pb.Transfer) `json:"-"` // optional hook to set any other API option
}

// Part is a form field whose value is Text or the content of the file at Path.
type Part struct{ Name, Text, Path string }

// message converts a Request to its protobuf form.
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

// isEmptyPut reports whether t is a download that uses PUT without a body, which suggests that the caller forgot to set
// Upload. With Overwrite, the response would even replace the local file. The node does not perform this check, because
// the CLI and the API specify source and destination explicitly.
func isEmptyPut(t *pb.Transfer) bool {
	hasBody := t.GetBody() != nil || t.GetBodySource() != nil
	return strings.EqualFold(t.GetMethod(), http.MethodPut) && pathOf(t.GetDestination()) != "" && !hasBody
}

// options converts everything in a Request except its source and destination.
func (r Request) options() *pb.Transfer {
	t := &pb.Transfer{
		Id:           r.ID,
		Method:       r.Method,
		RandomAccess: r.RandomAccess,
		Group:        r.Queue,
		Labels:       map[string]string{keepLabel: "true"},
	}
	maps.Copy(t.Labels, r.Labels)
	for _, name := range slices.Sorted(maps.Keys(r.Header)) { // sorted, so that a repeated request is identical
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

// endpoint converts a path to a file endpoint. Relative paths are allowed only for a manager created by Open, because a
// service has its own working folder.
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
