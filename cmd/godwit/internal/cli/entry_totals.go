package cli

import (
	"fmt"

	pb "godwit/protos/godwit/v1"
)

// CountEntry adds an entry to totals.
func CountEntry(totals *pb.EntryTotals, entry *pb.Entry) {
	if entry.GetDir() {
		totals.Folders++
		return
	}
	totals.Files++
	totals.Bytes += entry.GetSize()
	if entry.Size == nil && !entry.GetLink() && !entry.GetSpecial() {
		totals.UnknownSizes++
	}
}

// TotalsText formats totals, such as "2 files (10 bytes) and 1 folder". If human is set, the size is scaled to a
// readable unit.
func TotalsText(totals *pb.EntryTotals, human bool) string {
	size := Counted(int(totals.GetBytes()), "byte", "bytes")
	if human {
		size = HumanBytes(totals.GetBytes())
	}
	size = JoinParts(size, CountedIf(int(totals.GetUnknownSizes()), "of unknown size"))
	text := fmt.Sprintf("%s (%s)", Counted(int(totals.GetFiles()), "file", "files"), size)
	if totals.GetFolders() > 0 {
		text += " and " + Counted(int(totals.GetFolders()), "folder", "folders")
	}
	return text
}
