// Package outgoing defines the upload protocols and the state of an upload session.
package outgoing
