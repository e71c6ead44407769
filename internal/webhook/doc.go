// Package webhook calls webhooks as Standard Webhooks describes, and checks their signatures.
//
// Requests are subject to a [network.Policy]. They follow no redirect to a different
// host, and need https except at addresses that the operator has allowed.
package webhook
