// Package backend is the contract for every place that holds files: folders, S3, and HTTP, SFTP and
// FTP servers. The packages below it implement the contract, and package backendtest checks them.
//
// Every [Backend] describes and reads files. It writes them in one of two ways, as a [PartWriter] or
// as a [StreamWriter]. Further capabilities are the optional interfaces [Lister], [Remover],
// [FolderRemover], [TimeSetter], [Pinner], [Copier] and [FileSystem].
//
// A [Resolver] is the only way to get a Backend. It returns the backend itself, never a wrapper, so
// a type assertion finds every capability. The backend is bound to a [Guard], which checks the lease
// of the node and the permissions of a remote, and supplies the remote's current login.
//
// docs/adr/backends.md has the reasons for this design.
package backend
