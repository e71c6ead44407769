// Package api implements a node's HTTP API. A single handler serves the Connect, gRPC and gRPC-Web services, health
// checks, metrics and the OpenAPI document.
//
// Package apigate validates incoming requests, and package translate converts messages. This package contains no
// business logic: it delegates every call to the [Engine], [Sets] or [Cluster].
//
// The API does not expose secrets: it never returns request headers or bodies, and it strips the query and userinfo
// from URLs. The only exception is a generated webhook secret, which is returned by the call that generated it.
package api
