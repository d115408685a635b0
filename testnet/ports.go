package testnet

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"sync"

	"github.com/risknet/risknet/internal/problem"
)

// Test networks use ports below the kernel's ephemeral range (32768 and up on Linux). Otherwise an
// outgoing connection could take a port after it was chosen and before the node listens on it.
const (
	firstPort  = 15_000
	lastPort   = 32_000
	windowSize = 500

	windowCount = (lastPort - firstPort) / windowSize
)

// ports records how this process has assigned the ports of its window.
var ports = struct {
	sync.Mutex
	offset int                // of the last port that was tried
	owners [windowSize]string // by offset, the directory of the network that got the port
}{offset: rand.IntN(windowSize)}

// reserveWindow reserves a range of windowSize ports (a window) for this process, and returns its
// first port. The reservation is a listener on that port. Without it, two processes could choose
// the same free port before either has started its nodes.
//
// It prefers a window in which no port is in use. A busy port may belong to a test network that
// outlived its parent process, and that network's stopped nodes will need their ports again.
//
// The listener is returned only to keep the garbage collector from closing it.
var reserveWindow = sync.OnceValues(func() (int, net.Listener) {
	firstWindow := rand.IntN(windowCount)
	for _, isAcceptable := range []func(window int) bool{isUnusedWindow, acceptAnyWindow} {
		for i := range windowCount {
			window := firstPort + (firstWindow+i)%windowCount*windowSize
			reservation, err := listenOn(window)
			if err != nil {
				continue
			}
			if isAcceptable(window) {
				return window, reservation
			}
			_ = reservation.Close()
		}
	}
	return firstPort + firstWindow*windowSize, nil // all windows are taken, so share one
})

// isUnusedWindow reports whether all ports of a window, other than the first, are free.
func isUnusedWindow(window int) bool {
	for port := window + 1; port < window+windowSize; port++ {
		listener, err := listenOn(port)
		if err != nil {
			return false
		}
		_ = listener.Close()
	}
	return true
}

func acceptAnyWindow(int) bool { return true }

// freeAddresses returns n addresses with free ports for the network in dir. A stopped node needs its
// ports again, so a network keeps them while its directory exists, unless no other port is left.
func freeAddresses(dir string, n int) ([]string, error) {
	window, _ := reserveWindow()
	ports.Lock()
	defer ports.Unlock()
	var addresses []string
	for _, skipOwned := range []bool{true, false} {
		for range windowSize - 1 {
			ports.offset = ports.offset%(windowSize-1) + 1 // offset 0 is the reservation
			if _, err := os.Stat(ports.owners[ports.offset]); err == nil && skipOwned {
				continue
			}
			listener, err := listenOn(window + ports.offset)
			if err != nil {
				continue // the port is taken
			}
			defer listener.Close() // keep it open, so that no port is returned twice
			ports.owners[ports.offset] = dir
			addresses = append(addresses, listener.Addr().String())
			if len(addresses) == n {
				return addresses, nil
			}
		}
	}
	return nil, problem.Errorf("failed to find %d free ports between %d and %d on 127.0.0.1; stop the programs that use ports in this range", n, window, window+windowSize)
}

func listenOn(port int) (net.Listener, error) {
	return net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
}
