package losses

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/sys/durable"
)

// StateFile is the name of the file in the data directory that holds a state.
const StateFile = "owndata.json"

// state is what a node remembers about its own data. Times are Unix milliseconds.
type state struct {
	// Generation identifies the own data. It changes with each loss.
	Generation string `json:"generation"`
	// LostAtMs is when the node began without its data. A restore resets it to zero.
	LostAtMs int64 `json:"lost_at_ms,omitempty"`
	// IsUndecided is true while the node may just as well be new.
	IsUndecided bool `json:"undecided,omitempty"`
	// OwnServers lists the Raft servers that this node has been while it was undecided.
	OwnServers []string `json:"own_servers,omitempty"`
	// WasRecovered is true from a recovery of the network until the next start.
	WasRecovered bool `json:"recovered,omitempty"`

	Controls controlsState `json:"controls,omitempty"`

	// Files has the first file of each kind that has written it, by kind.
	Files map[string]string `json:"files,omitempty"`
	// FirstServers has the first Raft server of each other node, by institution and name.
	FirstServers map[string]string `json:"first_servers,omitempty"`
	Contacts     []contact         `json:"contacts,omitempty"`
	Incident     *incident         `json:"incident,omitempty"`
}

// incident is a loss or a restore that no operator has acknowledged yet.
type incident struct {
	AtMs       int64    `json:"at_ms"`
	BackupAtMs int64    `json:"backup_at_ms,omitempty"` // zero if nothing was restored
	Kinds      []string `json:"kinds,omitempty"`        // empty if all kinds are concerned
	// IsIntact is true if a backup was restored although nothing was lost.
	IsIntact bool `json:"intact,omitempty"`
	// CopiedUntilMs is the time until which a sibling has given back the copied kinds.
	CopiedUntilMs int64 `json:"copied_until_ms,omitempty"`
	// IsGivenBack is true if a sibling has given them back to the end.
	IsGivenBack bool `json:"given_back,omitempty"`
	// IsFirstStart is true if nothing was lost, but a new node has waited long for its first copy.
	IsFirstStart bool `json:"first_start,omitempty"`
	// Replaces lists the inbox entries of earlier incidents, which this one closes.
	Replaces []string `json:"replaces,omitempty"`
}

func readState(dataDir string) (*state, error) {
	data, err := os.ReadFile(filepath.Join(dataDir, StateFile))
	if err != nil {
		return nil, err
	}
	s := &state{}
	if err := json.Unmarshal(data, s); err != nil || s.Generation == "" {
		return nil, errDamagedState
	}
	return s, nil
}

var errDamagedState = errors.New(StateFile + " is damaged")

func (s *state) encode() []byte {
	data, _ := json.Marshal(s) // strings and numbers cannot fail
	return append(data, '\n')
}

func (s *state) write(dataDir string) error {
	if err := durable.ReplaceFile(filepath.Join(dataDir, StateFile), s.encode()); err != nil {
		return fmt.Errorf("data: %w", err)
	}
	return nil
}

// Evidence is what a node's files show before it writes to a data directory.
type Evidence struct {
	IsNewDir     bool // no node has used the data directory
	HasRunBefore bool // files outside the data directory show that this node has had data
}

// Prepare records whether a data directory is new. Call it before anything else makes the directory look used.
func Prepare(dataDir string, evidence Evidence, nowMs int64) error {
	_, err := readState(dataDir)
	isDamaged := errors.Is(err, errDamagedState)
	if !isDamaged && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s := &state{Generation: rand.Text()}
	switch {
	case isDamaged, evidence.IsNewDir && evidence.HasRunBefore: // a damaged file may have held an incident
		s.LostAtMs, s.Incident = nowMs, &incident{AtMs: nowMs}
	case evidence.IsNewDir:
		s.LostAtMs, s.IsUndecided = nowMs, true
	}
	return s.write(dataDir)
}

// MarkRecovered records that the network continues from this stopped node. The other nodes may have
// forgotten each other, so all nodes in its state count as seen before.
func MarkRecovered(dataDir string) error {
	s, err := readState(dataDir)
	if errors.Is(err, fs.ErrNotExist) {
		s, err = &state{Generation: rand.Text()}, nil
	}
	if errors.Is(err, errDamagedState) {
		return nil // the next start reports a loss
	}
	if err != nil {
		return err
	}
	s.WasRecovered = true
	return s.write(dataDir)
}

// LostAt returns when a stopped node began without its data, or zero.
func LostAt(dataDir string) int64 {
	if s, err := readState(dataDir); err == nil {
		return s.LostAtMs
	}
	return 0
}

// Generation returns the generation of a stopped node's own data, or "".
func Generation(dataDir string) string {
	if s, err := readState(dataDir); err == nil {
		return s.Generation
	}
	return ""
}

// beginIncident replaces the open incident, if there is one.
func (s *state) beginIncident(next *incident, node string) {
	if old := s.Incident; old != nil {
		next.AtMs = max(next.AtMs, old.AtMs+1) // the time is part of the entry's id
		next.Replaces = append(old.Replaces, old.entryID(node))
	}
	s.Incident, s.IsUndecided, s.OwnServers = next, false, nil
	if s.Controls == controlsAwaited {
		s.Controls = controlsLost
	}
}
