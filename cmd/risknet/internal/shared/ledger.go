package shared

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// OpenAuditSession connects to the ledger of the profile's node.
func OpenAuditSession(cmd *cobra.Command) (*audit.Session, error) {
	profile, err := cli.LoadProfile(cmd)
	if err != nil {
		return nil, err
	}
	session, err := audit.Open(profile)
	if profile.Network == "" {
		cli.Note(cmd, "profile: \"network\" is not set, so the audit cannot verify that this ledger belongs to your network")
	}
	return session, err
}

func ReadMissingCommands(path string) ([]admin.LostCommand, error) {
	commands, err := node.ReadMissingCommands(path)
	if err != nil {
		return nil, err
	}
	lostCommands := make([]admin.LostCommand, len(commands))
	for i, c := range commands {
		signed, err := risk.DecodeSigned(c.Signed)
		if err != nil {
			return nil, fmt.Errorf("%s: command %d: %w", path, i+1, err)
		}
		lostCommands[i] = admin.LostCommand{Leaf: c.Leaf, Signed: signed}
	}
	return lostCommands, nil
}
