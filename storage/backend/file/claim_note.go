package file

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"

	"godwit/transfer/content"
)

// maxNote is the maximum size of a claim file in bytes.
const maxNote = 64 << 10

// claimNote is the content of a claim file.
type claimNote struct {
	// Token names the partial file, or is "".
	Token   string
	Content content.Claim
	// Owner describes the process to users. Kernel is the result of [kernelID].
	Owner, Kernel string
	// Beat is the number of seconds between the owner's heartbeats, or 0 once it has stopped.
	Beat int
}

// claimName returns the name of this user's claim file for base. It ends like the name of a journal, so that all
// releases treat the file as temporary.
func claimName(base string) string {
	return journalName(partialName(base, "user"+strconv.Itoa(os.Geteuid())))
}

// kernelID is the same for processes that are certain to see each other's locks, even in different containers.
var kernelID = sync.OnceValue(func() string { return cmp.Or(bootID(), hostName()) })

var hostName = sync.OnceValue(func() string {
	name, _ := os.Hostname() // only for display on systems that have a boot ID
	return name
})

// readNote returns the note in a claim file, or the zero value if it is empty or invalid.
func readNote(f io.ReaderAt) claimNote {
	var note claimNote
	if json.NewDecoder(io.NewSectionReader(f, 0, maxNote)).Decode(&note) != nil {
		return claimNote{}
	}
	c := note.Content
	validToken := note.Token == "" || checkToken("claim", "", note.Token) == nil
	validParts := c.PartSize == 0 || (min(c.Size, c.PartSize) > 0 && (c.Size-1)/c.PartSize < maxParts)
	if !validToken || !validParts {
		return claimNote{}
	}
	return note
}

// writeNote replaces the note with one write, padded to cover the previous one. It ignores errors and does not sync,
// because without a note other downloads merely start over.
func writeNote(f io.WriterAt, note claimNote) {
	text, _ := json.Marshal(note)
	_, _ = f.WriteAt(fmt.Appendf(nil, "%-1024s", text), 0)
}
