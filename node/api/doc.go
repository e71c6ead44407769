// Package api is the HTTP surface of a node. One handler serves the Connect, gRPC and gRPC-Web
// services, health, metrics and the API description.
//
// Package apigate checks requests before they are trusted, and package translate converts messages.
// Package api decides nothing about transfers, groups, tasks or nodes: every call ends in the
// [Engine], the [Sets] or the [Cluster].
//
// The API never reveals a secret. Request headers and bodies are never returned, and URLs are
// returned without query and userinfo. The one exception is a webhook secret that the API
// generated, which is in the response to the call that generated it.
package api
