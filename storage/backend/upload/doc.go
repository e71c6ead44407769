// Package upload has the arguments and results of the methods of backend.StreamWriter: an [Upload],
// its [Progress], and the [Answer] or [Failure] with which a call ends.
//
// Package web/httpupload implements these methods for HTTP servers, and package fileserver for SFTP,
// FTP and WebDAV servers.
package upload
