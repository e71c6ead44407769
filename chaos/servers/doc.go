// Package servers provides test servers for chaos runs: [Origin] serves downloads and [Receiver]
// accepts webhooks. Both record all requests and inject faults on demand.
package servers
