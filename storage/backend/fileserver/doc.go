// Package fileserver contains the code that the backends of SFTP, FTP and WebDAV servers share.
//
// The client of each protocol embeds a [Backend], which asks the guard before each of its [Operations].
//
// The [Publisher] uploads files for all three: it chooses the temporary name, resumes, checks the
// file and renames it. A protocol supplies the operations of a [Conn], and its [Traits].
//
// [File] describes a file that is read with SFTP or FTP. In both protocols only size and modification
// time identify the version of a file, and the size that a server reports may be wrong.
package fileserver
