// Package reflectionv1 has the messages of gRPC server reflection.
package reflectionv1
