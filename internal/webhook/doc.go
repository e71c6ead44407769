// Package webhook calls webhooks as Standard Webhooks describes, and checks their signatures.
//
// Requests go where the policy of package egress lets them. They follow no redirect to
// another host, and need https except at addresses that the operator has named.
package webhook
