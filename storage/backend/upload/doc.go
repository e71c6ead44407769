// Package upload defines the types shared by the backends that upload files as a stream, such as HTTP, SFTP and FTP.
package upload
