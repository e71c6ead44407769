// Package upload has what all protocols of uploads share: what an [Upload] is, how one of
// its requests is made, and what the answer means.
//
// A [Sender] makes each request once. A [Failure] tells whether the server may have carried
// it out, and whether it has forgotten the upload. Content and headers go only to the origin
// of the upload and to URLs that the user named. An answer counts even if the connection then
// breaks (package network), unless it accepts content that was not sent yet.
package upload
