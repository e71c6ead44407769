// Package root builds the command tree and runs it. It is separate from package main so that tests can import it.
package root

import (
	"context"
	"crypto/x509"
	"os"
	"runtime"
	"slices"
	"strings"
	"unsafe"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/subprocess"
	"godwit/node"
	"godwit/transfer/place"
)

// init locks the main goroutine to the main thread when running as PID 1, as [subprocess.ReapOrphans] requires. This
// can be done only during initialization.
func init() {
	if os.Getpid() == 1 {
		runtime.LockOSThread()
	}
}

// Main prepares the process, runs its command line, and exits.
func Main() {
	hideSecrets()
	limitHeap()
	addProcessors()
	preloadCertificates(os.Args[1:])
	if len(os.Args) > 1 && slices.Contains([]string{"get", "put", "cp", "mv"}, os.Args[1]) {
		go node.Preload()
	}
	run := func() { os.Exit(Run(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)) }
	if os.Getpid() == 1 { // in a container
		go run()
		subprocess.ReapOrphans()
	}
	run()
}

// hideSecrets removes secrets from the process list. The strings in os.Args point to the memory that the kernel shows to
// other users, so hideSecrets replaces them with copies and overwrites that memory.
func hideSecrets() {
	for i, shown := range cli.WithoutSecrets(os.Args) {
		original := os.Args[i]
		if shown == original {
			continue
		}
		os.Args[i] = strings.Clone(original)
		copy(unsafe.Slice(unsafe.StringData(original), len(original)), shown+strings.Repeat(" ", len(original)))
	}
}

// addProcessors doubles GOMAXPROCS on machines with one or two CPUs. A goroutine in fsync keeps its processor until the
// runtime retakes it, which often takes longer than the fsync itself. Two such goroutines would block all others.
func addProcessors() {
	if n := runtime.GOMAXPROCS(0); n <= 2 && os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(2 * n)
	}
}

// preloadCertificates starts loading the system's CA certificates if an argument is a URL that
// needs them. Loading takes about as long as starting the node, and would otherwise begin only
// afterwards.
func preloadCertificates(args []string) {
	if slices.ContainsFunc(args, func(arg string) bool { return place.SchemeOf(arg).TLS }) {
		go func() { _, _ = x509.SystemCertPool() }() // package x509 caches the result and the error
	}
}
