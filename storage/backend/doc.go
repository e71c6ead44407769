// Package backend is the contract for every place that holds files: folders, S3, and HTTP, SFTP and
// FTP servers. The packages below it implement the contract, and package backendtest checks them.
//
// Every [Backend] describes and reads files. Further capabilities are expressed by the optional
// interfaces [PartWriter], [StreamWriter], [Lister], [Pinner], [Remover], [FolderRemover] and
// [Copier]. A [Resolver] is the only way to get a Backend.
package backend
