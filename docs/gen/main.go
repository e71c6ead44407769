// Command gen writes docs/errors.md from the table of codes in package
// errcode. Run it from the root of the repository:
//
//	go run ./docs/gen
//
// Its tests fail when the page is not current, and when docs/limits.md says of
// a constant what the code does not.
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

// preface stands before the table of codes.
const preface = `# Errors and exit codes

<!-- Written by go run ./docs/gen. Do not edit. -->

A command that fails prints a message, what to do, and a stable code such as ` + "`http.status`" + ` on standard error (as JSON
with ` + "`-o json`" + `). The API has the same codes, in its errors and in failed transfers. New codes may be added; existing ones
keep their meaning.

## Exit codes

| exit | meaning |
| ---: | --- |
| 0 | done: the result is in place and verified |
| 1 | a transfer failed |
| 2 | the command or the request is wrong |
| 3 | authentication or permission |
| 4 | not found |
| 5 | conflict: the destination exists, the id is taken, or the state does not allow it |
| 6 | no server answers |
| 7 | some members of a list or group failed |
| 9 | the checksum does not match; nothing was published |
| 10 | ` + "`--timeout`" + ` is over; the transfer continues or can be continued |
| 130 | interrupted; the command that continues is printed |

## Codes of transfers and the API

| kind | what a transfer does |
| --- | --- |
| transient | tries again, after 1 s to 5 min, or when the server's ` + "`Retry-After`" + ` says; progress resets the count of ` + "`--retries`" + ` |
| restart | removes what is stored and starts over |
| permanent | uses the next mirror, or fails |
| refused | nothing: the request was not accepted |

**HTTP** is the status of the API's answer. **WebErrorStatus** is the name in Windows.Networking.BackgroundTransfer; an HTTP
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

// commandCodes are the codes that commands and the client give by themselves.
const commandCodes = `
## Codes of the command line

A command failed, not a transfer. The API never answers with these.

| code | when | exit |
| --- | --- | ---: |
| ` + "`usage.invalid`" + ` | the command line, a variable or the configuration is not acceptable | 2 |
| ` + "`file.unreadable`" + ` | a file that a flag or an argument names cannot be read | 2 |
| ` + "`file.exists`" + ` | a file that the command would make is there already | 5 |
| ` + "`file.unwritable`" + ` | a file that the command would make cannot be written | 1 |
| ` + "`client.invalid`" + ` | a server's URL or the token cannot be used | 2 |
| ` + "`transfer.some_failed`" + ` | some transfers of a batch, a watch or a completion group have no result, the group failed, or a sync is incomplete | 7 |
| ` + "`sync.needs_approval`" + ` | the deletions of a sync wait for ` + "`godwit sync approve`" + ` | 5 |
| ` + "`transfer.canceled`" + ` | the transfer waited for was canceled | 1 |
| ` + "`wait.timeout`" + ` | the time to wait was over | 10 |
| ` + "`wait.interrupted`" + `, ` + "`client.interrupted`" + ` | the command was interrupted | 130 |
| ` + "`server.unreachable`" + ` | no server answers, or its certificate is not trusted | 6 |
| ` + "`server.not_ready`" + ` | ` + "`godwit health`" + ` found a server that starts, drains or stops | 1 |
| ` + "`server.incompatible`" + ` | what answers is no godwit, or of another version | 6 |
| ` + "`state.damaged`" + ` | ` + "`godwit state fsck`" + ` found damage, or ` + "`state export`" + ` left damaged records out | 1 |
| ` + "`state.copy_invalid`" + ` | the file is no whole copy of a state store; nothing was written | 9 |
| ` + "`state.not_empty`" + ` | a copy is put back into an empty state store only; nothing was written | 5 |
| ` + "`state.in_use`" + ` | a node runs on the state store, or writes to it while a copy is put back | 5 |
| ` + "`state.not_found`" + ` | there is no state of a cluster, or only half of one that was being put back | 4 |
| ` + "`doctor.unsafe`" + ` | ` + "`godwit doctor`" + ` found an error | 1 |
| ` + "`demo.failed`" + ` | ` + "`godwit demo`" + ` did not show what it should | 1 |
`
