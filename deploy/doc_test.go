//go:build integration

// Package deploy_test tests the deployment files. It checks that the alerting rules and the dashboard
// refer to existing metrics and that both Dockerfiles build the same image. If a container engine is
// available, it also checks that a three-node cluster loses no data when a container is killed.
package deploy_test
