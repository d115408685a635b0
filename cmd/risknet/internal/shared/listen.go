package shared

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/access/identity"
)

// NoteListenAddresses tells the user if a new node.yaml has listen addresses without a host, or with a name
// that resolves to loopback.
func NoteListenAddresses(cmd *cobra.Command, configPath string) {
	// node.LoadConfig would apply the environment, and create the data directory.
	var file struct {
		Listen struct{ Raft, API, HTTP string }
	}
	text, err := os.ReadFile(configPath)
	if err != nil || yaml.Unmarshal(text, &file) != nil {
		return // the node reports this when it starts
	}
	if warning := identity.LoopbackNameWarning(file.Listen.Raft, file.Listen.API, file.Listen.HTTP); warning != nil {
		cli.Note(cmd, "warning: %v", warning)
	}
	hasHost := func(address string) bool { return !strings.HasPrefix(address, ":") }
	ports := slices.DeleteFunc([]string{file.Listen.Raft, file.Listen.API, file.Listen.HTTP}, hasHost)
	if len(ports) > 0 {
		cli.Note(cmd, "the node's host is not an address of this machine, so the node will listen on all interfaces (%s); to choose one, edit \"listen\" in %s. Behind NAT, the public address may be unreachable from inside, so record a host name (see docs/deploy/firewall.md)",
			strings.Join(ports, ", "), configPath)
	}
}
