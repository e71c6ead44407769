// Package create implements the commands that operate on files and folders: get, put, cp, mv, sync, ls, check and rm.
//
// Each command is a type defined in the file of the same name. The commands are built from common components
// (command.go) that share an invocation, which holds the parsed flags. A copy is processed in these steps:
//
//  1. flag_table.go declares each flag: its field, the commands that accept it, its preconditions and its help text.
//  2. The locator parses the arguments into operands (operand.go), and the matcher expands wildcards
//     (wildcard.go). The command then selects a route: download, upload or folder copy. cp and mv use their
//     sources as given (cp_sources.go). get and put also support URLs without a scheme, input lists,
//     Metalinks, forms and default file names.
//  3. The requestBuilder builds a request from a source and a destination (request.go), and the connector adds
//     the credentials and connection settings for each server (server.go).
//  4. The downloader, uploader or syncBuilder adds route-specific options (download.go, upload.go,
//     folder.go). For folders, the selector builds the file filter (selection.go).
//  5. Package submit executes the requests. Single-file requests reach it through the fileCopier (files.go).
package create
