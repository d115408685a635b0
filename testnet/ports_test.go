package testnet

import (
	"os"
	"slices"
	"testing"
)

// Nothing listens on a chosen port until its node starts, so the port still looks free. freeAddresses must
// not return it a second time.
func TestFreeAddressesDoesNotRepeatPorts(t *testing.T) {
	first, err := freeAddresses(t.TempDir(), 40)
	if err != nil {
		t.Fatal(err)
	}
	second, err := freeAddresses(t.TempDir(), 40)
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

// planAddresses returns the addresses of a new three-node network in dir.
func planAddresses(t *testing.T, dir string) (addresses []string) {
	t.Helper()
	plan := &Plan{Dir: dir}
	if err := plan.addNodes(Options{Nodes: 3, Institutions: make([]string, 3)}); err != nil {
		t.Fatal(err)
	}
	for _, n := range plan.Nodes {
		addresses = append(addresses, n.Raft, n.API, n.HTTP, n.Redis)
	}
	return addresses
}

func TestStoppedNodesKeepTheirPortsWhileOtherNetworksComeAndGo(t *testing.T) {
	stopped := planAddresses(t, t.TempDir())
	for i := range 3 * windowSize / len(stopped) {
		dir := t.TempDir()
		for _, address := range planAddresses(t, dir) {
			if slices.Contains(stopped, address) {
				t.Fatalf("network %d got %s, which belongs to a stopped node", i, address)
			}
		}
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPortsDoNotRunOutIfOldNetworksAreNeverRemoved(t *testing.T) {
	const portsPerNetwork = 12
	for range 2 * windowSize / portsPerNetwork {
		addresses := planAddresses(t, t.TempDir())
		slices.Sort(addresses)
		if distinct := slices.Compact(addresses); len(distinct) != portsPerNetwork {
			t.Fatalf("got %v, want %d distinct addresses", distinct, portsPerNetwork)
		}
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
