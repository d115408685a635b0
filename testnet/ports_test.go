package testnet

import (
	"slices"
	"testing"
)

// Nothing listens on a chosen port until its node starts, so the port still looks free. freeAddresses must
// not return it a second time.
func TestFreeAddressesDoesNotRepeatPorts(t *testing.T) {
	first, err := freeAddresses(40)
	if err != nil {
		t.Fatal(err)
	}
	second, err := freeAddresses(40)
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range first {
		if slices.Contains(second, address) {
			t.Errorf("both calls returned %s", address)
		}
	}
	firstReservedPort, _ := reserveWindow()
	if listener, err := listenOn(firstReservedPort); err == nil {
		_ = listener.Close()
		t.Errorf("the port range starting at %d is not reserved", firstReservedPort)
	}
}

// A window is the range of ports that one process reserves for its nodes.
func TestPortRangeWithListenerIsInUse(t *testing.T) {
	firstReservedPort, _ := reserveWindow()
	if !isUnusedWindow(firstReservedPort) {
		t.Skip("another program listens in this range")
	}
	nodeListener, err := listenOn(firstReservedPort + 7)
	if err != nil {
		t.Fatal(err)
	}
	defer nodeListener.Close()
	if isUnusedWindow(firstReservedPort) {
		t.Errorf("port %d is in use, but the range starting at %d counts as unused", firstReservedPort+7, firstReservedPort)
	}
}
