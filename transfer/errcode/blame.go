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
