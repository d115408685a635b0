package identity

import (
	"strings"
	"testing"
)

func TestOnlyAForeignHostIsDroppedFromAListenAddress(t *testing.T) {
	isLocal := func(host string) bool { return host == "here" }
	for advertised, want := range map[string]string{
		"here:1 here:2 here:3":                "here:1 here:2 here:3",
		"192.0.2.4:1 [2001:db8::1]:2 there:3": ":1 :2 :3",
		"there:1 there:2 here:3":              ":1 :2 here:3",
		"a:443 b:443 c:3":                     "a:443 b:443 :3",
	} {
		at := strings.Fields(advertised)
		raft, api, http := ListenAddresses(isLocal, at[0], at[1], at[2])
		if got := raft + " " + api + " " + http; got != want {
			t.Errorf("%s: got %s, want %s", advertised, got, want)
		}
	}
}

func TestLoopbackIsLocalAndAForeignAddressIsNot(t *testing.T) {
	want := map[string]bool{"localhost": true, "127.0.0.9": true, "::1": true, "203.0.113.77": false, "2001:db8::77": false}
	for host, isLocal := range want {
		if IsLocalHost(host) != isLocal {
			t.Errorf("%s: want %t", host, isLocal)
		}
	}
}
