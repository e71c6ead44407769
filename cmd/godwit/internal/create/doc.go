// Package create has the commands that work on files and folders: get, put, cp, mv, sync, ls, check and rm.
//
// Each command is a type in the file of its name. All are built from the same parts (command.go), which share
// an invocation with the values of the flags. A copy takes these steps:
//
//  1. flag_table.go lists each flag with its field, its commands, its conditions and its help.
//  2. The locator reads the arguments as operands (operand.go), and the matcher expands their wildcards
//     (wildcard.go). The command chooses a route: a download, an upload or a folder. cp and mv take their
//     sources as they are (cp_sources.go). get and put add their short forms: addresses without a scheme,
//     lists, Metalinks, forms and default names.
//  3. The requestBuilder makes the request for two operands (request.go), and the connector adds the login
//     and the settings of each server (server.go).
//  4. The downloader, the uploader or the syncBuilder adds what its route needs (download.go, upload.go,
//     folder.go). The selector makes the filter of a folder (selection.go).
//  5. Package submit runs the requests; the fileCopier hands it those of single files (files.go).
package create
