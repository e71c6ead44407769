package webtest

import (
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// These constants define the ports that tests may assign to external programs. They are below the ephemeral port ranges
// of Linux, macOS and Windows, so that an outgoing connection cannot take a port before the program binds it. Each test
// process has its own range, because packages are tested in parallel.
const (
	firstPort = 20_000
	lastPort  = 32_000
	rangeSize = 400
)

var ports struct {
	sync.Mutex
	// held listens on the first port of the range, which reserves the range until the process ends.
	held net.Listener
	next int
}

// FreeAddress returns an unused local address, for a program that cannot pick a free port itself. The same address will
// not be returned again for a while.
func FreeAddress() string { return local(FreePorts(1)) }

// FreePorts returns the first of count consecutive unused ports.
func FreePorts(count int) int {
	ports.Lock()
	defer ports.Unlock()
	for ports.held == nil {
		ports.next = firstPort + rand.IntN((lastPort-firstPort)/rangeSize)*rangeSize
		ports.held, _ = net.Listen("tcp", local(ports.next)) // else another process has the range
	}
	held := ports.held.Addr().(*net.TCPAddr).Port
	for free := 0; free < count; {
		ports.next++
		if ports.next >= held+rangeSize {
			ports.next = held + 1
			free = 0
		}
		if isFree(local(ports.next)) {
			free++
		} else {
			free = 0
		}
	}
	return ports.next - count + 1
}

func isFree(address string) bool {
	tcp, err := net.Listen("tcp", address)
	if err != nil {
		return false
	}
	defer tcp.Close()
	udp, err := net.ListenPacket("udp", address)
	if err != nil {
		return false
	}
	return udp.Close() == nil
}

func local(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
