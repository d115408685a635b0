package ask

import (
	"net"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/settings"
)

// readSavedAddresses returns the addresses written by saveAddresses, or nil if the file is
// unreadable. A tampered file cannot leak identifiers, because each node is authenticated before it
// receives a request.
func readSavedAddresses(path string) []string {
	text, err := settings.ReadFile(path, settings.MaxBytes)
	if err != nil {
		return nil
	}
	addresses := slices.DeleteFunc(strings.Fields(string(text)), func(address string) bool {
		_, _, err := net.SplitHostPort(address)
		return err != nil
	})
	return addresses[:min(len(addresses), maxNodes-1)]
}

// saveAddresses caches the addresses for the next start, one per line. Write errors are ignored,
// since the configured address still works.
func saveAddresses(path string, addresses []string) {
	if path != "" && !slices.Equal(addresses, readSavedAddresses(path)) {
		_ = durable.ReplaceFile(path, []byte(strings.Join(addresses, "\n")+"\n"))
	}
}
