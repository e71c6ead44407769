package actors_test

import (
	"testing"

	"godwit/internal/speedtest"
)

func TestMain(m *testing.M) {
	speedtest.CollectLess()
	m.Run()
}
