// Package godwit transfers files in the background, even after a program exits.
//
// Start submits a transfer. Transfers lists it, even after your program restarts, until you acknowledge the result:
//
//	m, err := godwit.Open(ctx, stateDir, nil) // check each error
//	defer m.Close()
//	_, err = m.Start(ctx, godwit.Request{ID: "film", URL: link, Path: "film.mp4"})
//	for t, err := range m.Transfers(ctx) {
//		t, err = t.Wait(ctx)     // if t.Status.Ended(), err is the transfer's error
//		err = t.Acknowledge(ctx) // only for finished transfers
//	}
//
// An ID refers to the same transfer until you acknowledge it, even if the source changes. If the file is missing or was modified,
// Start creates a new transfer and StartGroup fails with ErrConflict. After Acknowledge, Start creates a new transfer, which keeps
// the earlier download if its size and SHA256 match, unless Overwrite is set. An acknowledged group member keeps its status, even
// if its file is removed, until all members are acknowledged. The group's IDs can then be reused, except by the program it started.
//
// If Start, StartGroup or RetryGroup is interrupted by its context or by a crash, repeating the call
// completes it. Without an ID, repeating a call that already returned creates new transfers, unless it requests the same unfinished
// downloads. With a Manager from New, uploads and finished downloads are matched only by ID after a crash.
//
// While a server is unreachable or responds with 5xx, transfers stay Queued; they fail only after 14 days without
// progress. Canceling a context stops the call but not the transfer. All methods are safe for concurrent use.
//
// Errors from Start and Wait match fs.ErrNotExist (missing source, status 404 or 410),
// fs.ErrPermission (401 or 403) and fs.ErrExist (destination exists). client.CodeOf returns the error code.
//
// For small, urgent responses, use net/http. See docs/adr/go-package.md for the design.
// Only this package, client, embedded and protos/godwit/v1 are stable.
package godwit
