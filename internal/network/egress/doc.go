// Package egress decides which addresses may be connected to.
//
// A service fetches URLs that its users supply. Its [Policy] denies non-public addresses unless the
// operator has allowed them. The policy is checked twice: for the URL, which permits an early
// rejection, and for every address that a connection is opened to.
package egress
