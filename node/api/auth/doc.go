// Package auth manages API users and the resources their jobs may access. Package apigate uses it to
// authorize requests.
//
// Callers authenticate with a token from the node's token file ([FileTokens]), a namespace token, or
// an OpenID Connect token ([Issuers]) that matches a role binding. [Rules] reject jobs that would
// access addresses or files not allowed by the node configuration or the namespace.
//
// A cluster's namespaces, tokens and bindings are stored in a single state store record, which each
// node caches in its [Registry]. A node that changes the record notifies the others. Since
// notifications can be lost, nodes also refresh the cache periodically while it is in use. An idle
// node does not poll.
//
// See docs/adr/tokens.md for the design rationale.
package auth
