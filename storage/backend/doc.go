// Package backend defines the interfaces for file storage: local folders, object stores, and HTTP, SFTP and
// FTP servers. Its subpackages implement them, and package backendtest provides a conformance suite.
//
// Every [Backend] can stat and read files. A writable backend implements either [PartWriter] or
// [StreamWriter]. Other capabilities are exposed through the optional interfaces [Lister], [Remover],
// [FolderRemover], [TimeSetter], [Pinner], [Copier] and [FileSystem].
//
// Backends are obtained only from a [Resolver]. It never wraps them, so type assertions can detect
// every capability. Each backend is bound to a [Guard], which checks the node's lease and the
// remote's permissions, and supplies the remote's current credentials.
//
// See docs/adr/backends.md for the design rationale.
package backend
