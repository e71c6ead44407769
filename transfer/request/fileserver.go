package request

import (
	"net/http"
	"reflect"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// checkFileServer rejects options that would have no effect on a file server. For an HTTP server, it rejects a client
// key without a certificate.
func checkFileServer(s *Spec) *errcode.Error {
	scheme := s.Server().Scheme()
	onlyLogin := scheme.HasHost() && !scheme.OverHTTP()
	lacksCertificate := s.Server().Network.Key != "" && s.Server().Network.Certificate == ""
	if !onlyLogin && lacksCertificate {
		return errcode.Invalid(errcode.Network, "network", "private key requires a certificate (--cert), except for sftp:// URLs")
	}
	if !scheme.ServesFiles() {
		return nil
	}
	method := http.MethodGet
	if s.Direction == Upload {
		method = http.MethodPut
	}
	otherMethod := s.Method != "" && s.Method != method
	if otherMethod || s.HasBody() {
		return errcode.Invalid(errcode.Method, "method", "method and body apply only to http:// and https:// URLs")
	}
	headers := s.Server().Headers
	_, _, hasLogin := place.BasicLogin(headers)
	hasOthers := len(headers) > 1 || (len(headers) == 1 && !hasLogin)
	if onlyLogin && hasOthers {
		return errcode.Invalid(errcode.Field, "headers", "SFTP and FTP do not support headers other than credentials (Authorization: Basic)")
	}
	if s.Direction == Upload {
		return checkFileTarget(s)
	}
	return nil
}

// checkFileTarget is the part of checkFileServer that applies only to uploads.
func checkFileTarget(s *Spec) *errcode.Error {
	o := s.Outgoing
	o.SourcePin = Pin{}
	o.Name = ""
	o.InPlace = false
	o.RepeatUnsafe = false
	switch {
	case o.needsHTTP():
		return errcode.Invalid(errcode.Field, "upload", "protocols, forms and idempotency keys apply only to uploads to http:// and https:// URLs")
	case s.Outgoing.Name == "" && strings.HasSuffix(s.Destination.URL(), "/"):
		return errcode.Invalid(errcode.URLInvalid, "destination", "URL refers to a folder; add a file name")
	}
	return nil
}

// needsHTTP reports whether an upload uses an option that only web servers support.
func (o Outgoing) needsHTTP() bool {
	o.Spooled = false
	if o.Protocol == outgoing.ProtocolAuto {
		o.Protocol = ""
	}
	return !reflect.ValueOf(o).IsZero()
}
