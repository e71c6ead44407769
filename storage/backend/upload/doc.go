// Package upload defines the argument and result types for backend.StreamWriter methods: [Upload],
// [Progress], [Answer] and [Failure].
//
// Package web/httpupload implements these methods for HTTP servers, and package fileserver for SFTP,
// FTP and WebDAV servers.
package upload
