// Package fileserver contains code shared by the SFTP, FTP and WebDAV backends.
//
// Each protocol client embeds a [Backend], which checks the guard before running any of its [Operations].
//
// [Publisher] implements uploads for all three protocols: it picks a temporary name, resumes, verifies
// the file and renames it. Each protocol provides a [Conn] implementation and its [Traits].
//
// [File] describes a file read over SFTP or FTP. Both protocols identify a file's version only by size
// and modification time, and the reported size may be wrong.
package fileserver
