package outgoing

import (
	"net/http"
	"slices"
	"strings"
)

// Protocol is the protocol of an upload.
type Protocol string

// Upload protocols. ProtocolAuto, the default, probes the server.
const (
	ProtocolAuto Protocol = "auto"
	// ProtocolPut and ProtocolPost send everything in one request.
	ProtocolPut  Protocol = "put"
	ProtocolPost Protocol = "post"
	// ProtocolTus is tus 1.0.0 (https://tus.io/protocols/resumable-upload).
	ProtocolTus Protocol = "tus"
	// ProtocolIETF is draft-ietf-httpbis-resumable-upload, interop version 11.
	ProtocolIETF Protocol = "ietf"
	// ProtocolS3 sends the parts of an S3 multipart upload to presigned URLs.
	ProtocolS3 Protocol = "s3-presigned"
	// ProtocolGCS is the resumable upload session of Google Cloud Storage.
	ProtocolGCS Protocol = "gcs"
	// ProtocolRange sends ranges with PUT and Content-Range (RFC 9110, section
	// 14.5).
	ProtocolRange Protocol = "content-range"
	// ProtocolSFTP, ProtocolFTP and ProtocolWebDAV are determined by the URL; see [Protocol.WritesFiles].
	ProtocolSFTP   Protocol = "sftp"
	ProtocolFTP    Protocol = "ftp"
	ProtocolWebDAV Protocol = "webdav"
)

// Protocols are the protocols that users can choose, in the order they are shown.
var Protocols = []Protocol{
	ProtocolAuto, ProtocolPut, ProtocolPost, ProtocolTus, ProtocolIETF, ProtocolS3, ProtocolGCS, ProtocolRange,
}

// ProtocolNames returns [Protocols] as strings.
func ProtocolNames() []string {
	names := make([]string, len(Protocols))
	for i, p := range Protocols {
		names[i] = string(p)
	}
	return names
}

// Resumes reports whether an interrupted upload can resume.
func (p Protocol) Resumes() bool {
	return p.HasSession() || p == ProtocolS3 || p == ProtocolRange
}

// KeepsPartial reports whether the bytes of an unfinished upload are kept and need not be resent. A WebDAV session
// keeps only complete files.
func (p Protocol) KeepsPartial() bool { return p.Resumes() && p != ProtocolWebDAV }

// HasSession reports whether the server creates a resource for each upload that can be queried for progress.
func (p Protocol) HasSession() bool {
	return p == ProtocolTus || p == ProtocolIETF || p == ProtocolGCS || p.WritesFiles()
}

// WritesFiles reports whether p is the protocol of a file server. Such a protocol is named by the
// server's backend rather than chosen by the user, and its session is a temporary file on the
// server.
func (p Protocol) WritesFiles() bool { return p != "" && !slices.Contains(Protocols, p) }

// AppendsName reports whether an upload into a folder appends the file name to the URL. Other protocols send the name
// separately.
func (p Protocol) AppendsName() bool {
	return p == ProtocolPut || p == ProtocolRange || p.WritesFiles()
}

// Idempotent reports whether a method with content may be repeated (RFC 9110, section 9.2.2).
func Idempotent(method string) bool {
	m := strings.ToUpper(method)
	return m == http.MethodPut || m == http.MethodDelete
}
