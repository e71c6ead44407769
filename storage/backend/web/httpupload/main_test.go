package httpupload

import (
	"testing"

	"go.uber.org/goleak"

	"godwit/internal/speedtest"
)

func TestMain(m *testing.M) {
	speedtest.Parallel(6)
	goleak.VerifyTestMain(m)
}
