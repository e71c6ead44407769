// Package webhook sends webhooks and verifies their signatures according to the Standard Webhooks specification.
//
// Requests are subject to a [network.Policy]. They do not follow redirects to other hosts, and
// require https except for addresses the operator has allowed.
package webhook
