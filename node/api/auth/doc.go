// Package auth knows who the users of a node are and what their work may use. Package apigate applies
// that knowledge to the requests of the API.
//
// A caller is identified by a token of the node's token file ([FileTokens]), by a token of a
// namespace, or by a token of an OpenID Connect provider ([Issuers]) together with a binding.
// [Rules] refuse work that would make a node connect to addresses or use files that its
// configuration or the namespace does not allow.
//
// The namespaces, tokens and bindings of a cluster are stored in a single record in the state store,
// and the [Registry] of each node keeps a copy of that record. The node that changes the record
// notifies the other nodes. Because that message can be lost, a node also rereads the record while
// its copy is in use. A node that gets no calls reads nothing.
//
// docs/adr/tokens.md has the reasons for this design.
package auth
