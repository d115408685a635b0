//go:build guides && upgrade

package main

import (
	"fmt"
	"testing"

	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

func TestUpgradePage(t *testing.T) {
	t.Parallel()
	older := releases.Newest().Program(t)
	env := []string{"PORTS=" + upgradePorts, "OLDER=" + older, fmt.Sprint("PROTOCOL=", risk.ProtocolVersion)}
	compareTypedBlocks(t, runPageScript(t, "upgrade", env))
}

// upgradePorts is the first of 1,000 ports that TestOperatorPages does not use.
const upgradePorts = "13000"
