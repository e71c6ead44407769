package azuretest

import (
	"os/exec"
	"testing"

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
	client, err := container.NewClientFromConnectionString(ConnectionString(endpoint), containerName, nil)
	if err == nil {
		_, err = client.Create(t.Context(), nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return endpoint
}
