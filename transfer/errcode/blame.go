package errcode

// IsResponse reports whether the error describes an HTTP server's response.
func (e *Error) IsResponse() bool {
	switch e.Code {
	case WebPage, RedirectMany, RedirectBody, Downgrade:
		return true
	case Status, StatusRetry: // FTP and SFTP have these codes too, but no status
		return e.Status != 0
	}
	return false
}

// MayConcernOneFile reports whether the error is a response that may be specific to one file rather than affect the
// whole server.
func (e *Error) MayConcernOneFile() bool {
	const tooManyRequests, badGateway, unavailable, gatewayTimeout, loginRequired = 429, 502, 503, 504, 511
	switch e.Status {
	case tooManyRequests, badGateway, unavailable, gatewayTimeout, loginRequired:
		return false
	}
	return e.IsResponse() && e.RetryAfter == 0
}

// Shrunk returns the error for a source that may only grow, but became smaller. The sizes are in bytes.
func Shrunk(from, to int64) *Error {
	return Errorf(SourceChanged, "source shrank from %d to %d bytes during the copy; copy it again to get the current content", from, to)
}
