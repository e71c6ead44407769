// Package godwit downloads and uploads files, and continues after your program has exited.
//
// Start hands a transfer over. In the same run or a later one, Transfers finds it until you acknowledge its end:
//
//	m, err := godwit.Open(ctx, stateDir, nil) // check each error
//	defer m.Close()
//	_, err = m.Start(ctx, godwit.Request{ID: "film", URL: link, Path: "film.mp4"})
//	for t, err := range m.Transfers(ctx) {
//		t, err = t.Wait(ctx)     // t.Status.Ended() tells whether err is that of the transfer
//		err = t.Acknowledge(ctx) // only after the end
//	}
//
// An ID finds its transfer until you acknowledge it, even if the source has changed. If its file is gone or differs, Start is
// new work, and StartGroup fails with ErrConflict. After Acknowledge, Start is new work, but accepts the earlier download
// by its size and SHA256, unless you set Overwrite. An acknowledged member keeps its status, even without its file,
// until all are acknowledged. The group's IDs are then free, except in the program it started.
//
// If Start, StartGroup or RetryGroup is interrupted, by its context or by a crash, the same call finishes its work. Without
// an ID, a call after one that has returned is new work, unless it asks for the same unfinished downloads. With New,
// only an ID finds uploads and ended downloads after a crash.
//
// Transfers are patient: while a server is unreachable or responds with 5xx, they stay Queued, and fail only after 14 days
// without progress. A context ends a call, never a transfer. All methods are safe for concurrent use.
//
// With errors.Is, an error of Start or Wait matches fs.ErrNotExist (no source, status 404 or 410), fs.ErrPermission
// (401 or 403) or fs.ErrExist (the destination exists). client.CodeOf returns its code.
//
// For a small response that you need at once, net/http is the better choice. docs/adr/go-package.md explains the design.
// Other modules may rely on this package, client, embedded and protos/godwit/v1, and on no other.
package godwit
