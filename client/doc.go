// Package client calls godwit servers.
//
// Transfers run in the background: a transfer belongs to the server, not to the program that
// created it. A program creates a transfer, attaches to it, follows its progress, and may exit at
// any time. After a restart, the program lists the unfinished transfers ([Client.Current]) or
// attaches by id ([Client.Attach]), and resumes watching. Ending a wait never ends a transfer; only
// [Client.Cancel] does.
//
// A client may know several servers of one cluster, and every server handles calls about any
// transfer and any node. A call goes to the server that responded last. If that server is
// unreachable, breaks the connection, or is starting or stopping, the call goes to the next server.
// After trying all servers, the client pauses and starts another round, up to a few times.
//
// A call may therefore be executed twice. For most calls this is harmless: reads change nothing,
// [Client.Create] chooses the id before sending the request, and commands name the desired state.
// The exceptions are repeated on another server only if they were certainly not executed.
// [Client.Retry] could retry a transfer that has failed again, and [Client.RetryCompletionGroup]
// and [Client.RedeliverTask] are similar. [Client.Update] and [Client.UpdateGroup] with an etag
// would fail because their first execution changed the etag.
//
// Watches and reads reconnect automatically and resume where they stopped.
//
// Every failure is an *[Error] with the stable code that the server returned, or with one of the
// codes of this package if no server responded.
package client
