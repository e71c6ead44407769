// Package client provides a client for the godwit API.
//
// Transfers run on the server, independently of the program that created them. A program can create
// a transfer, watch its progress and exit at any time. After a restart, it can list the unfinished
// transfers ([Client.Current]) or attach to one by ID ([Client.Attach]) and continue watching.
// Canceling a wait does not cancel the transfer; use [Client.Cancel] for that.
//
// A client can be configured with several servers of a cluster, any of which can handle any call.
// Calls go to the server that responded most recently. If that server is unreachable, drops the
// connection, or is starting or stopping, the client fails over to the next one. After trying all
// servers, it backs off and retries a few times.
//
// A call may therefore be executed twice. Most calls are idempotent: reads have no side effects,
// [Client.Create] chooses the ID before sending the request, and commands specify the desired state.
// The others are retried on another server only if they are known not to have been executed:
// [Client.Retry], [Client.RetryCompletionGroup] and [Client.RedeliverTask] could otherwise retry
// something that failed again, and [Client.Update] and [Client.UpdateGroup] with an etag would fail
// because the first attempt changed the etag.
//
// A server of an earlier release rejects calls that create something, and any method or option that it does not know,
// with "node.outdated". Other calls work.
//
// Watches and reads reconnect automatically and resume where they stopped.
//
// All errors are of type *[Error] and carry a stable code: the one returned by the server, or one
// defined in this package if no server responded.
package client
