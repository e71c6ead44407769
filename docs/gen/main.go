// Command gen writes docs/errors.md from the table of codes in package errcode. Run it from the
// root of the repository:
//
//	go run ./docs/gen
//
// Its tests fail if the page is out of date, or if a constant in docs/limits.md differs from the
// code.
package main

import (
	"bytes"
	"fmt"
	"os"
	"strings"

	"godwit/transfer/errcode"
)

// page is where the table goes.
const page = "docs/errors.md"

func main() {
	if err := os.WriteFile(page, errorsPage(errcode.Codes()), 0o644); err != nil {
		fmt.Fprintln(os.Stderr, "gen:", err)
		os.Exit(1)
	}
}

// preface precedes the table of codes.
const preface = `# Errors and exit codes

<!-- Written by go run ./docs/gen. Do not edit. -->

A command that fails prints a message and a stable code such as ` + "`http.status`" + ` on standard error, and at most one piece
of advice. The API uses the same codes, in its errors and in failed transfers. New codes may be added; existing codes keep
their meaning.

Scripts should read the code from ` + "`-o json`" + `, which always has it. Text output omits the code for usage errors, for
interruptions, and for SFTP and FTP errors that share a code with HTTP.

## Exit codes

| exit | meaning |
| ---: | --- |
| 0 | done: the result is in place and verified |
| 1 | a transfer failed; this includes HTTP 401, 403 and 404 from the file server |
| 2 | the command or the request is wrong |
| 3 | a godwit service, a proxy, S3, SFTP, FTP or the file system denied access |
| 4 | a transfer or another object does not exist, or a source on disk, in S3 or on SFTP or FTP |
| 5 | conflict: the destination exists, the ID is taken, or the state does not allow it |
| 6 | no godwit service responds |
| 7 | some members of a list or group failed |
| 9 | the checksum does not match; the destination was not written |
| 10 | ` + "`--timeout`" + ` expired; the transfer continues or can be resumed |
| 130 | interrupted; godwit prints the command that resumes |

## Codes of transfers and the API

| kind | what a transfer does |
| --- | --- |
| transient | retries automatically, after 1 s to 5 min, or when the server's ` + "`Retry-After`" + ` says; progress resets the count of ` + "`--retries`" + ` |
| restart | discards the partial data and starts over |
| permanent | uses the next mirror, or fails |
| refused | nothing: the request was not accepted |

**HTTP** is the status of the API's response. **WebErrorStatus** is the name in Windows.Networking.BackgroundTransfer; an HTTP
status of the origin may give a more exact one (404: ` + "`NOT_FOUND`" + `).

`

// errorsPage is the whole page.
func errorsPage(codes []errcode.Info) []byte {
	var out bytes.Buffer
	out.WriteString(preface)
	fmt.Fprintln(&out, "| code | kind | what to do | exit | HTTP | WebErrorStatus |")
	fmt.Fprintln(&out, "| --- | --- | --- | ---: | ---: | --- |")
	for _, c := range codes {
		fmt.Fprintf(&out, "| `%s` | %s | %s | %d | %d | `%s` |\n",
			c.Code, c.Class, strings.ReplaceAll(c.Advice, "|", `\|`), c.Exit, c.HTTP, c.WebStatus)
	}
	out.WriteString(commandCodes)
	return out.Bytes()
}

// commandCodes are the codes that originate in commands and the client.
const commandCodes = `
## Codes of the command line

A command failed, not a transfer. The API never returns these.

| code | when | exit |
| --- | --- | ---: |
| ` + "`usage.invalid`" + ` | the command line, a variable or the configuration is not acceptable | 2 |
| ` + "`file.unreadable`" + ` | a file that a flag or an argument names cannot be read | 2 |
| ` + "`file.exists`" + ` | a file that the command would create already exists | 5 |
| ` + "`file.unwritable`" + ` | a file that the command would create cannot be written | 1 |
| ` + "`client.invalid`" + ` | a server's URL or the token cannot be used | 2 |
| ` + "`transfer.some_failed`" + ` | some transfers of a batch, a watch or a completion group failed or were canceled, the group failed, or a sync is incomplete | 7 |
| ` + "`sync.needs_approval`" + ` | the deletions of a sync wait for ` + "`godwit sync approve`" + ` | 5 |
| ` + "`transfer.canceled`" + ` | the transfer waited for was canceled | 1 |
| ` + "`wait.timeout`" + ` | ` + "`--timeout`" + ` expired | 10 |
| ` + "`wait.interrupted`" + `, ` + "`client.interrupted`" + ` | the command was interrupted | 130 |
| ` + "`server.unreachable`" + ` | no server responds, or its certificate is not trusted | 6 |
| ` + "`server.not_ready`" + ` | ` + "`godwit health`" + ` found a server that starts, drains or stops | 1 |
| ` + "`server.incompatible`" + ` | the server is not godwit, or runs another version | 6 |
| ` + "`state.damaged`" + ` | ` + "`godwit state fsck` or `state rekey`" + ` found damage, or ` + "`state export`" + ` left damaged records out | 1 |
| ` + "`state.copy_invalid`" + ` | the file is not a complete backup of a state store; nothing was written | 9 |
| ` + "`state.not_empty`" + ` | a backup can be restored only into an empty state store; nothing was written | 5 |
| ` + "`state.in_use`" + ` | a node runs on the state store, or writes to it during a restore | 5 |
| ` + "`state.not_found`" + ` | the store has no state of a cluster, or a restore was interrupted | 4 |
| ` + "`doctor.unsafe`" + ` | ` + "`godwit doctor`" + ` found an error | 1 |
| ` + "`demo.failed`" + ` | ` + "`godwit demo`" + ` failed a check | 1 |
`
