package submit

import (
	"fmt"
	"os"

	"godwit/cmd/godwit/internal/cli"
)

// controlSuffixes end the names of the files in which aria2, lftp and axel record the missing
// segments of a download.
var controlSuffixes = []string{".aria2", ".lftp-pget-status", ".st"}

// SegmentsWarning returns a warning if the partial file at path belongs to a program that downloads segments
// out of order, and otherwise "". The end of such a file says nothing about the bytes before it.
func SegmentsWarning(path string) string {
	for _, suffix := range controlSuffixes {
		if _, err := os.Lstat(path + suffix); err == nil {
			return fmt.Sprintf("%s is not resumed: %s shows that it was downloaded in segments and may have gaps",
				cli.Printable(path), cli.Printable(path+suffix))
		}
	}
	return ""
}
