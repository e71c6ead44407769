// Package upload contains the code that all upload protocols share: the [Upload] type, the sending
// of its requests, and the interpretation of responses.
//
// A [Sender] sends each request once. A [Failure] reports whether the server may have executed the
// request, and whether the server has forgotten the upload. Content and headers go only to the
// origin of the upload and to URLs that the user named.
//
// A response is valid even if the connection breaks after it (see package network). However, a
// success response that arrives before all content was sent is not valid.
package upload
