// Package progress displays the progress of transfers and syncs, and formats the status text shared by several commands.
package progress

import pb "godwit/protos/godwit/v1"

// Display shows the progress of transfers on standard error. It is safe for
// concurrent use.
type Display interface {
	// Show displays the latest state of a transfer.
	Show(t *pb.Transfer)
	// Note writes a line that stays on the screen.
	Note(line string)
	// Close cleans up the screen. Nothing is shown afterwards.
	Close()
}
