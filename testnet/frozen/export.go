package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// unexportedPayment is checked right after the first export.
const unexportedPayment = "E-unexported"

// exportBeforeStop saves the position of an export that is one payment behind the node.
func (s *fixtureBuilder) exportBeforeStop(outDir string) {
	s.export(filepath.Join(outDir, stoppedExportFile), 0)
	s.run(hubAppProfile, "", "check", "--transaction-id", unexportedPayment, "--subject", "payee.merchant=0189/8300")
}

// exportAfterKill restarts the killed node, and saves a position with the resulting gap.
func (s *fixtureBuilder) exportAfterKill(outDir string) {
	const exitGaps = 3
	s.run("", "", "testnet", "restart", "--dir", s.networkPath())
	s.export(filepath.Join(outDir, killedExportFile), exitGaps)
}

// export runs the risknet-export next to the released program, and copies its position file.
func (s *fixtureBuilder) export(file string, wantExitCode int) {
	if s.err != nil {
		return
	}
	dir := filepath.Join(s.dir, "warehouse")
	cmd := exec.CommandContext(s.ctx, filepath.Join(filepath.Dir(s.program), "risknet-export"),
		"--profile", s.networkPath("profiles", hubAppProfile+".yaml"), "--dir", dir, "--until-now")
	if output, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != wantExitCode {
		s.err = errors.Join(fmt.Errorf("risknet-export did not exit with code %d: %s", wantExitCode, output), err)
		return
	}
	position, err := os.ReadFile(filepath.Join(dir, "_export", "folder.json"))
	if err == nil {
		err = os.WriteFile(file, position, 0o644)
	}
	s.err = err
}
