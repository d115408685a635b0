package testnet

import (
	"slices"
	"testing"
)

// Chosen ports stay free until the nodes start, so freeAddresses itself must avoid returning a port
// twice.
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
	window, _ := reserveWindow()
	if listener, err := listenOn(window); err == nil {
		_ = listener.Close()
		t.Errorf("the window at port %d is not reserved", window)
	}
}

func TestWindowWithListenerIsInUse(t *testing.T) {
	window, _ := reserveWindow()
	if !isUnusedWindow(window) {
		t.Skip("another program listens in this range")
	}
	nodeListener, err := listenOn(window + 7)
	if err != nil {
		t.Fatal(err)
	}
	defer nodeListener.Close()
	if isUnusedWindow(window) {
		t.Errorf("port %d is in use, but the window at %d counts as unused", window+7, window)
	}
}
