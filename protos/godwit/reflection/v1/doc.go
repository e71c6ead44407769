// Package reflectionv1 has the messages of gRPC server reflection.
//
// This package is not a supported API, and may change in any release.
package reflectionv1
