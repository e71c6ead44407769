package syncio_test

import (
	"os"
	"testing"

	"godwit/internal/speedtest"
)

func TestMain(m *testing.M) {
	os.Exit(speedtest.RunInMemory(m))
}
