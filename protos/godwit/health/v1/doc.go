// Package healthv1 defines the messages of the gRPC health checking protocol.
package healthv1
