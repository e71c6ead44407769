package submit

import (
	"fmt"
	"os"

	"godwit/cmd/godwit/internal/cli"
)

// controlSuffixes are the extensions of the control files in which aria2, lftp and axel track missing segments.
var controlSuffixes = []string{".aria2", ".lftp-pget-status", ".st"}

// SegmentsWarning returns a warning if the partial file at path was written by a program that downloads
// segments out of order, or "" otherwise. Such a file may contain gaps.
func SegmentsWarning(path string) string {
	for _, suffix := range controlSuffixes {
		if _, err := os.Lstat(path + suffix); err == nil {
			return fmt.Sprintf("cannot resume %s: found control file %s, so the partial download may have gaps",
				cli.Printable(path), cli.Printable(path+suffix))
		}
	}
	return ""
}
