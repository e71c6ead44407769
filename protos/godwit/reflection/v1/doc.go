// Package reflectionv1 defines the messages of the gRPC server reflection protocol.
package reflectionv1
