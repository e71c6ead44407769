package webtest_test

import (
	"net"
	"strconv"
	"testing"

	"godwit/storage/backend/webtest"
)

// TestFreePorts requests more ports in total than the process's range has, while one port of the
// range is in use.
func TestFreePorts(t *testing.T) {
	taken, err := net.Listen("tcp", webtest.FreeAddress())
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for range 20 {
		first := webtest.FreePorts(50)
		for port := first; port < first+50; port++ {
			l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
			if err != nil {
				t.Fatal(err)
			}
			_ = l.Close()
		}
	}
}
