// Package savednodes keeps the addresses of an institution's other nodes in a file beside a profile.
package savednodes

import (
	"net"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/internal/sys/durable"
)

// Read returns the addresses written by Save, or nil if the file is
// unreadable. A tampered file cannot leak identifiers, because each node is authenticated before it
// receives a request.
func Read(path string) []string {
	text, err := settings.ReadFile(path, settings.MaxBytes)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(strings.Fields(string(text)), func(address string) bool {
		_, _, err := net.SplitHostPort(address)
		return err != nil
	})
}

// Save caches the addresses for the next start, one per line. Write errors are ignored,
// since the configured address still works.
func Save(path string, addresses []string) {
	if path != "" && !slices.Equal(addresses, Read(path)) {
		_ = durable.ReplaceFile(path, []byte(strings.Join(addresses, "\n")+"\n"))
	}
}
