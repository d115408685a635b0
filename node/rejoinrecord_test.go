package node

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/node/base/config"
)

// Each time a node's data is reset, the node begins a new, numbered incarnation. The number is
// stored both in the data directory and in a separate directory, called the anchor.

// newCommittedRejoin sets up a node whose Rejoin was interrupted right after writing its record.
// The network lacks three of the node's commands, one of them from the node's own institution.
func newCommittedRejoin(t *testing.T) (*config.Config, *rejoinRecord) {
	t.Helper()
	cfg := createNodeDirs(t, 1)
	// These files hold alarms about the old data. "doubt" says that the data is untrusted, and
	// "ahead" says that the network lacks some of its commands.
	for _, name := range []string{"doubt", "ahead"} {
		if err := os.WriteFile(filepath.Join(cfg.Data, name), []byte("why\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	record, err := commitRejoin(cfg, &RejoinInfo{Commands: 3, OwnCommands: []MissingCommand{{Leaf: 7}}, OtherInstitutions: []MissingCount{{Reporter: "other", Commands: 2}}})
	if err != nil {
		t.Fatal(err)
	}
	return cfg, record
}

// verifyRejoined returns an error unless the old data was moved aside and the node is ready to
// start empty.
func verifyRejoined(cfg *config.Config, info RejoinInfo) error {
	for _, name := range incarnationDirs {
		if text, err := os.ReadFile(filepath.Join(info.SavedDir, name, "file")); err != nil || string(text) != name {
			return fmt.Errorf("reading the saved data: got %q, %w", text, err)
		}
	}
	if !strings.HasPrefix(filepath.Base(info.SavedDir), keptPrefix) { // marks directories with old data
		return fmt.Errorf("the data is in %s", info.SavedDir)
	}
	if info.Server == "" || info.Commands != 3 || len(info.OtherInstitutions) != 1 || len(info.OwnCommands) != 1 || info.OwnCommands[0].Leaf != 7 {
		return fmt.Errorf("got unexpected result %+v", info)
	}
	if _, err := os.Stat(info.File); err != nil {
		return err
	}
	anchorIncarnation, err := readIncarnation(cfg.Anchor)
	if err != nil {
		return err
	}
	current, err := readIncarnation(cfg.Data)
	if err != nil || current == nil || anchorIncarnation == nil || *current != *anchorIncarnation || current.Number < 2 {
		return fmt.Errorf("incarnations %v and %v, %w", current, anchorIncarnation, err)
	}
	remaining, err := filepath.Glob(filepath.Join(cfg.Data, "[ad]*")) // matches "ahead", "doubt" and "aside-…"
	if err != nil || len(remaining) > 0 {
		return fmt.Errorf("files of the old incarnation: %v, %w", remaining, err)
	}
	return nil
}

// Rejoin is interrupted after each possible step. Both a second Rejoin and a node start must
// complete it.
func TestInterruptedRejoinIsFinished(t *testing.T) {
	_, example := newCommittedRejoin(t)
	numSteps := len(example.steps(&config.Config{}))
	for stepsDone := range numSteps + 1 {
		for _, startNode := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d of %d steps, start %v", stepsDone, numSteps, startNode), func(t *testing.T) {
				cfg, record := newCommittedRejoin(t)
				for _, step := range record.steps(cfg)[:stepsDone] {
					if err := step(); err != nil {
						t.Fatal(err)
					}
				}
				if _, err := CompareWithNetwork(t.Context(), *cfg); (err != nil) != (stepsDone < numSteps-1) {
					t.Errorf("CompareWithNetwork: unexpected result %v", err)
				}
				if startNode {
					if err := finishRejoin(cfg, slog.New(slog.DiscardHandler)); err != nil {
						t.Fatal(err)
					}
				}
				for range 2 {
					info, err := Rejoin(t.Context(), *cfg)
					if err != nil {
						t.Fatal(err)
					}
					if err := verifyRejoined(cfg, info); err != nil {
						t.Fatal(err)
					}
				}
			})
		}
	}
}

func TestUncommittedRejoinIsCleanedUp(t *testing.T) {
	cfg := createNodeDirs(t, 1)
	staleDir := filepath.Join(cfg.Data, keptPrefix+"0000000000002")
	if err := os.MkdirAll(staleDir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(staleDir, missingCommandsFile), []byte(`{"le`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := commitRejoin(cfg, &RejoinInfo{}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(staleDir); !os.IsNotExist(err) {
		t.Errorf("%s is still there: %v", staleDir, err)
	}
}

// The node was rebuilt after the record was written. The record is obsolete and must not affect the
// new data.
func TestRejoinIsNotRepeatedForALaterIncarnation(t *testing.T) {
	cfg, record := newCommittedRejoin(t)
	if err := testIncarnation(record.Number + 1).write(cfg.Data); err != nil {
		t.Fatal(err)
	}
	if err := finishRejoin(cfg, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	if hasData, err := dirHasData(cfg.Data); err != nil || !hasData {
		t.Errorf("got hasData=%v, %v; want true", hasData, err)
	}
}
