//go:build integration

// Package deploy_test tests the files that this folder ships. It checks that the rules and the
// dashboard use existing metrics, and that both Dockerfiles build the same image. If a container
// engine is available, it checks that three nodes in containers lose nothing when one is killed.
package deploy_test
