package main

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"os"
	"os/exec"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/internal/testkit/releases"
)

//go:embed paired.py
var pythonCaller string

// pythonWarmUp is the number of checks with which a process opens its connection before it is measured.
const pythonWarmUp = 100

// pythonTurn measures a version of the Python library, with one caller.
func (s *pairedSide) pythonTurn(ctx context.Context, version string, checks int) (turn, error) {
	if _, err := exec.LookPath("python3"); err != nil {
		return turn{}, errMissing{"python3 is not installed"}
	}
	library, err := s.pythonLibrary(ctx, version)
	if err != nil {
		return turn{}, err
	}
	payments := make([]*apiv1.CheckRequest, pythonWarmUp+checks)
	for i := range payments {
		payments[i] = nextPayment(benchload.New(s.customers, 0), i)
	}
	input, err := json.Marshal(payments)
	if err != nil {
		return turn{}, err
	}
	cmd := exec.CommandContext(ctx, "python3", "-c", pythonCaller, s.nodes[0].HTTP, s.path("profiles", "hub"), s.path("ca.pem"), strconv.Itoa(pythonWarmUp))
	cmd.Env = append(os.Environ(), "PYTHONPATH="+library, "PYTHONDONTWRITEBYTECODE=1")
	cmd.Stdin = bytes.NewReader(input)
	out, err := outputOf(cmd)
	if err != nil {
		return turn{}, err
	}
	var report struct {
		Seconds float64
		Answers []pairedAnswer
	}
	if err := json.Unmarshal(out, &report); err != nil {
		return turn{}, err
	}
	_, err = verifyAnswers(payments[pythonWarmUp:], report.Answers)
	return turn{checks: checks, cpuSeconds: report.Seconds}, err
}

// pythonLibrary returns a path from which Python can import a version of the library.
func (s *pairedSide) pythonLibrary(ctx context.Context, version string) (string, error) {
	const source = "sdk/python"
	if version == currentVersion {
		return source, nil
	}
	archive := s.path("python.zip")
	return archive, run(ctx, "git", "archive", "--output", archive, releases.Named(version).Commit+":"+source)
}
