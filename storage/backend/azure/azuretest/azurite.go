package azuretest

import (
	"net/http"
	"os/exec"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"godwit/storage/backend/backendtest"
)

// Azurite is the name of the emulator's executable.
const Azurite = "azurite-blob"

// AzuriteArgs returns the arguments for an emulator on loopback that keeps its data in a folder and sends no telemetry.
func AzuriteArgs(port, folder string) []string {
	return []string{"--blobHost", "127.0.0.1", "--blobPort", port, "--location", folder, "--disableTelemetry"}
}

// StartAzurite starts the emulator, creates a container, and returns the endpoint. The emulator is stopped when the
// test ends. The test is skipped if the emulator is not installed.
func StartAzurite(t *testing.T, containerName string) (endpoint string) {
	t.Helper()
	if _, err := exec.LookPath(Azurite); err != nil {
		t.Skip(err)
	}
	folder := t.TempDir()
	addr := backendtest.Serve(t, Azurite, func(port string) []string { return AzuriteArgs(port, folder) })
	endpoint = "http://" + addr + "/" + Account
	client, err := NewClient(ConnectionString(endpoint), containerName)
	if err == nil {
		_, err = client.Create(t.Context(), nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return endpoint
}

// NewClient returns an SDK client for a container. It requests an older API version, because Azurite may not know the
// SDK's default yet.
func NewClient(connectionString, containerName string) (*container.Client, error) {
	options := &container.ClientOptions{PerCallPolicies: []policy.Policy{olderVersion{}}}
	return container.NewClientFromConnectionString(connectionString, containerName, options)
}

type olderVersion struct{}

func (olderVersion) Do(req *policy.Request) (*http.Response, error) {
	req.Raw().Header["x-ms-version"] = []string{"2021-12-02"} //nolint:staticcheck // the SDK's key is not canonical
	return req.Next()
}
